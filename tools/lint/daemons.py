#!/usr/bin/env python3
"""Check the lists of daemons in the package, the Compose files and the Helm chart against the table in lib/daemon/kinds.c."""
import pathlib
import re
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
TABLE = "lib/daemon/kinds.c"
CHART = "deploy/helm/tercet"
PODS = f"{CHART}/templates/statefulsets.yaml"
PRERM = "tools/package/prerm"
SHELL_LOOP = r"for (?:daemon|kind) in ([a-z ]+);"


def find(path: str, pattern: str) -> list[str]:
    """Return the words that the pattern's group matches anywhere in the file."""
    return re.findall(r"\w+", " ".join(re.findall(pattern, (ROOT / path).read_text(), re.M)))


def compare(place: str, found: set[str], expected: set[str]) -> Iterator[str]:
    yield from (f"{place} lacks {name}" for name in sorted(expected - found))
    yield from (f"{place} has {name}, contrary to {TABLE}" for name in sorted(found - expected))


def check(rows: dict[str, str]) -> Iterator[str]:
    """Yield the findings, given the C initializer of each daemon by name."""
    def having(constant: str) -> set[str]:
        return {name for name, row in rows.items() if constant in row}

    every = set(rows)
    lists = [
        (PRERM, "the loop", SHELL_LOOP, every),
        ("tools/package/man.sh", "the loop", SHELL_LOOP, every),
        ("tools/package/tercet.bash", "the completion", r"tercet-\{(.*)\}", every),
        ("tools/reference/generate.py", "DAEMONS", r'^DAEMONS = .* in "(.*)"', every),
        ("docker/certificates.sh", "the loop", SHELL_LOOP, every - {"replicator"}),  # A development cluster is not a region.
        ("docker/docker-compose.yml", "the list of services", r"start\.sh, ([a-z]+)", every),
        ("docker/etc/daemons", "the first column", r"^([a-z]+) ", every),
        (f"{CHART}/templates/_topology.tpl", "tercet.components", r'(?:define "tercet.components" -}}\n|region.name }} )([a-z ]+)', every),
        (f"{CHART}/templates/_options.tpl", "the table of options", r'^  "([a-z]+)" \(dict', every),
        (f"{CHART}/templates/_options.tpl", "the list for --region", r"region.name \(has .component \(list (.*?)\)", having("NEEDS_REGION")),
        (PODS, "$usesS3", r"\$usesS3 := .*\(list (.*)\)", having("NEEDS_ARCHIVE")),
        (PODS, "$usesScratch", r"\$usesScratch := .*\(list (.*)\)", having("NEEDS_DISK") - {"storage"}),  # Storage has a volume claim.
        (PODS, "$usesRootKey", r"\$uses(?:S3|Keys|RootKey) := .*\((?:list|eq \$component) (.*?)\)", having("NEEDS_ROOT_KEY")),
    ]
    for path, what, pattern, expected in lists:
        yield from compare(f"{path}: {what}", set(find(path, pattern)), expected)
    for path, pattern in (f"{CHART}/values.yaml", r"^(\w+):"), (f"{CHART}/values.schema.json", r'^    "(\w+)":'):
        yield from compare(f"{path}: the top level", set(find(path, pattern)) & every, every)
    yield from compare("services: the directory", {main.parent.name for main in ROOT.glob("services/*/main.c")}, every)

    stages = find("lib/daemon/kinds.h", r"^    (DAEMON_STOP_\w+)")
    order = [rank for name in find(PRERM, SHELL_LOOP) for rank, stage in enumerate(stages) if name in having(stage)]
    if order != sorted(order):
        yield f"{PRERM}: the loop does not follow the stop stages of {TABLE}"


def main() -> int:
    rows = dict(re.findall(r'\.name = "(\w+)"([^}]*)', (ROOT / TABLE).read_text()))
    findings = list(check(rows))
    for finding in findings:
        print(finding)
    print(f"daemons: {len(rows)} kinds, {len(findings)} findings")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
