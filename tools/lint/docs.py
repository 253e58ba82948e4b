#!/usr/bin/env python3
"""Pages and comments name what exists, and pages speak of today's product.

A finding: a link or a path in a page, or a page named in a comment, that leads nowhere; a page that tells of past runs.
"""
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOPS = ("bench", "cli", "deploy", "docker", "docs", "lib", "models", "proto", "services", "tests", "tools")
LINK = re.compile(r"\]\(([^)#\s]+)(?:#[^)]*)?\)")
QUOTED = re.compile(r"`([^`\s]+)`")
PAGE = re.compile(r"\b((?:docs/)?(?:[\w-]+/)*[\w-]+\.md)\b|\b(docs/internals/decisions/\d{4})\b")
DIARY = re.compile(r"\b(the (?:day|session|run|night) before|newest first|what was learnt|found on the way|issue #?\d+|"
                   r"(?:at|since|before|commit) [0-9a-f]{7,40})\b", re.I)
CODE = re.compile(r"\((?:B\d+|I\d+|rule \d+)[^)]*\)")  # of a list that is not here
RELEASED = "1bad699"  # the released version has no other name


def tracked(*patterns: str) -> list[str]:
    listed = subprocess.run(["git", "ls-files", "-c", "-o", "--exclude-standard", *patterns], cwd=ROOT, capture_output=True, text=True, check=True)
    return sorted(f for f in set(listed.stdout.splitlines()) if (ROOT / f).exists())


def variants(path: str) -> list[str]:
    """`a/{b,c}.h` is two paths."""
    found = re.search(r"\{([^{}]*)\}", path)
    if not found:
        return [path]
    return [v for part in found[1].split(",") for v in variants(path[:found.start()] + part + path[found.end():])]


def exists(path: str, base: pathlib.Path) -> bool:
    return any(True for _ in base.glob(path.rstrip("/"))) if re.search(r"[*?\[]", path) else (base / path).exists()


def page_findings(name: str) -> list[str]:
    folder, out = (ROOT / name).parent, []
    for number, line in enumerate((ROOT / name).read_text().splitlines(), 1):
        for link in LINK.findall(line):
            if "://" not in link and not link.startswith("mailto:") and not exists(link, folder):
                out.append(f"{name}:{number}: link: {link} is not there")
        for path in QUOTED.findall(line):
            path = path.rstrip(".,:;")
            if path.split("/")[0] in TOPS and "/" in path and not re.search(r"[<>$A-Z]{3,}|\.\.\.|=", path):
                out += [f"{name}:{number}: path: {p} is not there" for p in variants(path) if not exists(p, ROOT)]
        for word in DIARY.finditer(line):
            if RELEASED not in word[0]:
                out.append(f"{name}:{number}: diary: \"{word[0]}\" tells of a past run; say what holds today")
    return out


def comment_findings(name: str, pages: set[str]) -> list[str]:
    out = []
    for number, line in enumerate((ROOT / name).read_text(errors="replace").splitlines(), 1):
        for page, decision in PAGE.findall(line):
            known = page in pages or ("/" not in page and any(p.endswith("/" + page) for p in pages))
            if (page and not known) or (decision and not any(p.startswith(decision) for p in pages)):
                out.append(f"{name}:{number}: page: {page or decision} is not there")
        if name.startswith(("lib/", "services/")):
            out += [f"{name}:{number}: code: {code} leads nowhere; give the reason in place" for code in CODE.findall(line)]
    return out


def main() -> int:
    pages = tracked("*.md")
    findings = [f for page in pages for f in page_findings(page)]
    for source in tracked("*.[ch]", "*.proto", "*.py", "*.sh", "*.cmake", "dev"):
        findings += comment_findings(source, set(pages))
    print("\n".join([*findings, f"docs: {len(pages)} pages, {len(findings)} findings"]))
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
