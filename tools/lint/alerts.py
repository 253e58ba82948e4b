#!/usr/bin/env python3
"""Each alarm names metrics that exist and a runbook that exists; each metric of a disk has an alarm; ranges of rates
cover four scrapes at Prometheus' default interval; and promtool tries every alarm (tests/alerts). The dashboard and the page on metrics
name metrics that exist, too.

Usage: tools/lint/alerts.py    exit 1 and one line per finding
"""
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
RULES = ROOT / "docs/alerts/tercet.rules.yml"
READERS = ROOT / "docs/dashboard/tercet.json", ROOT / "docs/operating/monitoring.md"
SHARED = {"tercet_build_info", "process_"}  # of every daemon; the page's `process_*`
ROW = re.compile(r"X\((COUNTER|GAUGE|HISTOGRAM),\s*(\w+),")
MODULE = re.compile(r'DAEMON_METRICS\(\w+,\s*"(\w+)",')
RANGE_MINUTES_MIN = 4


def metrics():
    """Names as /metrics has them, from every table of the sources."""
    names = set(re.findall(r'"(process_\w+)["\\]', (ROOT / "lib/daemon/metrics/process_metrics.c").read_text()))
    for path in [*ROOT.glob("services/*/metrics.h"), *ROOT.glob("lib/daemon/**/*.h")]:
        text = path.read_text()
        module = MODULE.search(text)
        for kind, name in ROW.findall(text) if module else []:
            full = f"tercet_{module.group(1)}_{name}"
            names |= {full} if kind != "HISTOGRAM" else {f"{full}_{end}" for end in ("bucket", "sum", "count")}
    return names


def check_alarm(name, body):
    runbook = re.search(r"runbook: (\S+)", body)
    if not runbook or not (ROOT / runbook.group(1)).is_file():
        yield f"{name}: its runbook is missing"
    if "severity:" not in body or "summary:" not in body:
        yield f"{name}: severity and summary are needed"
    for count, unit in re.findall(r"\[(\d+)([smhd])\]", body):
        minutes = int(count) * {"s": 1 / 60, "m": 1, "h": 60, "d": 1440}[unit]
        if minutes < RANGE_MINUTES_MIN:
            yield f"{name}: [{count}{unit}] holds fewer than four scrapes at the default interval of a minute"


def check_readers(known):
    known = known | {m.removesuffix("_bucket") for m in known}
    for path in READERS:
        names = set(re.findall(r"\b(?:tercet|process)_\w*", path.read_text())) - SHARED
        yield from (f"{path.relative_to(ROOT)}: {m}: no such metric" for m in sorted(names - known))


def main():
    text = RULES.read_text()
    known = metrics()
    used = set(re.findall(r"\b(?:tercet|process)_\w+", text))
    findings = [f"{RULES.name}: {m}: no such metric" for m in sorted(used - known)]
    findings += [f"{RULES.name}: {m}: no alarm uses it" for m in sorted(known - used)
                 if m.startswith("tercet_storage_disk_") and not m.endswith(("_total", "_permille"))]
    alarms = re.findall(r"- alert: (\w+)\n(.*?)(?=- alert:|- name:|\Z)", text, re.S)
    for name, body in alarms:
        findings += check_alarm(name, body)
    findings += check_readers(known)
    for f in findings:
        print(f)
    print(f"{len(alarms)} alarms on {len(used)} metrics, {len(findings)} findings", flush=True)
    tried = subprocess.run([ROOT / "tests/alerts/run.py"], check=False).returncode
    return 1 if findings or not alarms or tried else 0


if __name__ == "__main__":
    sys.exit(main())
