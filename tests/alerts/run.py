#!/usr/bin/env python3
"""Test each alert in docs/alerts with `promtool test rules`, on series where it must fire and series where it must not.

Usage: tests/alerts/run.py [--keep FILE]    exits with 1 if a case fails or promtool is missing
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from cases import BREAK, CASES, MINUTES, healthy  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
RULES = ROOT / "docs/alerts/tercet.rules.yml"


def until_the_end(value: str, minutes: int) -> str:
    """Add the repeat count that promtool requires: "0+60" becomes "0+60x30". Single values before it are unchanged."""
    *first, last = value.split()
    if "+" not in last:
        last += "+0"
    return " ".join([*first, f"{last}x{minutes}"])


def values(before: str, after: str | None) -> str:
    return until_the_end(before, BREAK - 1) + " " + (until_the_end(after, MINUTES + 20) if after else "stale")


def test_of(name: str, changes: dict, expected: dict) -> dict:
    all_series = healthy()
    unknown = set(changes) - set(all_series)
    if unknown:
        sys.exit(f"{name}: no such series: {sorted(unknown)}")
    rows = [{"series": s, "values": values(v, changes[s]) if s in changes else until_the_end(v, MINUTES + BREAK + 20)}
            for s, v in all_series.items()]
    firing = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{BREAK + minute}m",
               "exp_samples": [{"labels": f'{{alertname="{a}"}}', "value": 1} for a in sorted(alarms.split())]}
              for minute, alarms in expected.items()]
    for f in firing: # the number of firing instances is not tested
        f["expr"] = f'{f["expr"]} > bool 0'
    return {"name": name, "interval": "1m", "input_series": rows, "promql_expr_test": firing}


def untested() -> set[str]:
    alarms = set(re.findall(r"- alert: (\w+)", RULES.read_text()))
    return alarms - {a for _, expected in CASES.values() for text in expected.values() for a in text.split()}


def main() -> int:
    missing = untested()
    for alarm in sorted(missing):
        print(f"tests/alerts/cases.py: no case makes {alarm} fire; add one")
    if shutil.which("promtool") is None:
        print("cannot test the alert rules because promtool is missing; install the Debian package prometheus")
        return 1
    tests = {"rule_files": [str(RULES)], "evaluation_interval": "1m", "tests": [test_of(n, *c) for n, c in CASES.items()]}
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as f:
        json.dump(tests, f) # JSON is valid YAML
        f.flush()
        if len(sys.argv) > 2 and sys.argv[1] == "--keep":
            shutil.copy(f.name, sys.argv[2])
        done = subprocess.run(["promtool", "test", "rules", f.name], capture_output=True, text=True, check=False)
    if done.returncode:
        print(done.stdout + done.stderr)
    else:
        print(f"{len(CASES)} cases: each fires exactly the expected alerts")
    return 1 if done.returncode or missing else 0


if __name__ == "__main__":
    sys.exit(main())
