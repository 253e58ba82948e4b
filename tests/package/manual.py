"""Check that an installed manual has the pages that the programs and the alerts cite, and that its links work. Usage: manual.py PREFIX"""
import pathlib
import re
import sys

prefix = pathlib.Path(sys.argv[1])
share = prefix / "share/tercet"
citing = [*prefix.glob("bin/tercet*"), share / "docs/alerts/tercet.rules.yml"]
cited = {share / name.decode() for path in citing for name in re.findall(rb"docs/[a-z]+/[\w-]+\.md", path.read_bytes())}
linked = {page.parent / link for page in share.rglob("*.md") for link in re.findall(r"\]\(([\w./-]+)[)#]", page.read_text())}
assert share / "docs/runbooks/lost-node.md" in cited & linked
missing = sorted(str(path) for path in cited | linked if not path.exists())
assert not missing, missing
