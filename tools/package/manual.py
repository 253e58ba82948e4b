#!/usr/bin/env python3
"""Install docs/ and the pages that it links to, under their paths in the repository.

Links to source code, which is not installed, become plain text. Usage: manual.py DESTINATION
"""
import os
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
LINK = re.compile(r"\[([^\[\]]*)\]\(([^)#:\s]+)(?:#[^)\s]*)?\)")
INSTALLED_SUFFIXES = {".md", ".png", ".svg", ".yaml", ".yml"}


def convert(page: pathlib.Path, files: list[pathlib.Path]) -> str:
    """Return the text to install, and add the files that it links to."""
    def follow(link: re.Match[str]) -> str:
        target = pathlib.Path(os.path.normpath(page.parent / link[2]))
        if target in files or target.is_relative_to(ROOT / "docs") or not target.exists():  # tools/lint/docs.py finds broken links
            return link[0]
        if target.suffix in INSTALLED_SUFFIXES:
            files.append(target)
            return link[0]
        return f"{link[1]} (`{target.relative_to(ROOT)}` in the source)"
    return LINK.sub(follow, page.read_text(encoding="utf-8"))


def install(destination: pathlib.Path) -> None:
    os.umask(0o022)
    files = [path for path in (ROOT / "docs").rglob("*") if path.is_file()]
    for path in files:  # the list grows
        copy = destination / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(convert(path, files).encode() if path.suffix == ".md" else path.read_bytes())


if __name__ == "__main__":
    install(pathlib.Path(sys.argv[1]))
