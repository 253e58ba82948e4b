#!/usr/bin/env python3
"""Check the references in Markdown pages and source comments.

Reports broken links, anchors and paths in pages, comments that name a missing page, and pages that describe past runs.
"""
import functools
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOPS = ("bench", "cli", "deploy", "docker", "docs", "lib", "models", "proto", "services", "tests", "tools")
LINK = re.compile(r"\]\(([^)#\s]*)(?:#([^)]*))?\)")  # target and anchor; either may be empty
FENCED = re.compile(r"^ *```.*?^ *```", re.M | re.S)
HEADING = re.compile(r"^#{1,6} +(.+?) *$", re.M)
QUOTED = re.compile(r"`([^`\s]+)`")
PAGE = re.compile(r"\b((?:docs/)?(?:[\w-]+/)*[\w-]+\.md)\b|\b(docs/internals/decisions/\d{4})\b")
DIARY = re.compile(r"\b(the (?:day|session|run|night) before|newest first|what was learnt|found on the way|issue #?\d+|"
                   r"(?:at|since|before|commit) [0-9a-f]{7,40})\b", re.I)
CODE = re.compile(r"\((?:B\d+|I\d+|rule \d+)[^)]*\)")  # refers to a list outside the repository
RELEASES = ("1bad699", "3817545", "1cac357")  # releases are named by their commit


def tracked(*patterns: str) -> list[str]:
    listed = subprocess.run(["git", "ls-files", "-c", "-o", "--exclude-standard", *patterns], cwd=ROOT, capture_output=True, text=True, check=True)
    return sorted(f for f in set(listed.stdout.splitlines()) if (ROOT / f).exists())


def variants(path: str) -> list[str]:
    """Expand braces: `a/{b,c}.h` yields two paths."""
    found = re.search(r"\{([^{}]*)\}", path)
    if not found:
        return [path]
    return [v for part in found[1].split(",") for v in variants(path[:found.start()] + part + path[found.end():])]


def is_generated(path: str) -> bool:
    """Pages may name the files that a command creates in the clone."""
    return subprocess.run(["git", "check-ignore", "--quiet", f"{path}/"], cwd=ROOT, check=False).returncode == 0


def exists(path: str, base: pathlib.Path) -> bool:
    return any(True for _ in base.glob(path.rstrip("/"))) if re.search(r"[*?\[]", path) else (base / path).exists()


@functools.cache
def anchors(page: pathlib.Path) -> set[str]:
    """Return the anchors of a page's headings, as GitHub generates them. Repeated headings get the suffixes -1, -2 and so on."""
    found: set[str] = set()
    for heading in HEADING.findall(FENCED.sub("", page.read_text())):
        anchor = base = re.sub(r"[^\w\- ]", "", LINK.sub("", heading).lower()).replace(" ", "-")
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{base}-{repeats}"
        found.add(anchor)
    return found


def link_problem(page: pathlib.Path, link: str, anchor: str) -> str | None:
    if "://" in link or link.startswith("mailto:"):
        return None
    if link and not exists(link, page.parent):
        return f"link: {link} does not exist"
    target = page.parent / link if link else page
    if anchor and target.suffix == ".md" and anchor not in anchors(target.resolve()):
        return f"anchor: {link or page.name} has no heading for #{anchor}"
    return None


def page_findings(name: str) -> list[str]:
    out = []
    for number, line in enumerate((ROOT / name).read_text().splitlines(), 1):
        for link, anchor in LINK.findall(line):
            if problem := link_problem(ROOT / name, link, anchor):
                out.append(f"{name}:{number}: {problem}")
        for path in QUOTED.findall(line):
            path = path.rstrip(".,:;")
            if path.split("/")[0] in TOPS and "/" in path and not re.search(r"[<>$A-Z]{3,}|\.\.\.|=", path):
                out += [f"{name}:{number}: path: {p} does not exist" for p in variants(path) if not exists(p, ROOT) and not is_generated(p)]
        for word in DIARY.finditer(line):
            if not any(release in word[0] for release in RELEASES):
                out.append(f"{name}:{number}: diary: \"{word[0]}\" describes a past run; describe the current state instead")
    return out


def comment_findings(name: str, pages: set[str]) -> list[str]:
    out = []
    for number, line in enumerate((ROOT / name).read_text(errors="replace").splitlines(), 1):
        for page, decision in PAGE.findall(line):
            known = page in pages or any(p.endswith("/" + page) for p in pages)
            if (page and not known) or (decision and not any(p.startswith(decision) for p in pages)):
                out.append(f"{name}:{number}: page: {page or decision} does not exist")
        if name.startswith(("lib/", "services/")):
            out += [f"{name}:{number}: code: {code} refers to a list outside the repository; give the reason in place" for code in CODE.findall(line)]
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
