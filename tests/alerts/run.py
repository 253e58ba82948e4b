#!/usr/bin/env python3
"""Test each alert in docs/alerts with `promtool test rules`, on series where it must fire and series where it must not.

Each case of cases.py must also page exactly once if one of its alerts is urgent, and each fault of faults.py must send exactly its pages.

Usage: tests/alerts/run.py [--interval SECONDS]    exits with 1 if a case fails or promtool is missing
"""
import argparse
import collections
import re
import shutil
import sys

from cases import BREAK, CASES, healthy
from faults import FAULTS, history
from replay import RULES, promtool, rows, starts

ALERTS = dict(re.findall(r"- alert: (\w+)\n.*?labels: ([^\n]*)", RULES.read_text(), re.S))
PAGE_OF = {name: page[1] for name, labels in ALERTS.items() if (page := re.search(r"page: (\w+)", labels))}
PAGE_DELAY_MINUTES_MAX = 3


def until_the_end(value: str, minutes: int) -> str:
    """Add the repeat count that promtool requires: "0+60" becomes "0+60x30". Single values before it are unchanged."""
    *first, last = value.split()
    if "+" not in last:
        last += "+0"
    return " ".join([*first, f"{last}x{minutes}"])


def values(before: str, after: str | None, minutes: int) -> str:
    return until_the_end(before, BREAK - 1) + " " + (until_the_end(after, minutes) if after else "stale")


def test_of(name: str, changes: dict, expected: dict) -> dict:
    all_series = healthy()
    unknown = set(changes) - set(all_series)
    if unknown:
        sys.exit(f"{name}: no such series: {sorted(unknown)}")
    end = BREAK + max(expected) + PAGE_DELAY_MINUTES_MAX
    inputs = [{"series": s, "values": values(v, changes[s], end - BREAK) if s in changes else until_the_end(v, end)}
              for s, v in all_series.items()]
    firing = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})', "eval_time": f"{BREAK + minute}m",
               "exp_samples": [{"labels": f'{{alertname="{a}"}}', "value": 1} for a in sorted(alarms.split())]}
              for minute, alarms in expected.items()]
    for f in firing: # the number of firing instances is not tested
        f["expr"] = f'{f["expr"]} > bool 0'
    is_urgent = any(a in PAGE_OF for alarms in expected.values() for a in alarms.split())
    pages = {"expr": f"sum({starts('page', end)})", "eval_time": f"{end}m", "exp_samples": [{"labels": "{}", "value": 1}] * is_urgent}
    return named(name, {"interval": "1m", "input_series": inputs, "promql_expr_test": [*firing, pages]})


def test_of_fault(name: str, phases: list, pages: str, step_s: int) -> dict:
    snapshots = history(phases, step_s)
    end = f"{(len(snapshots) - 1) * step_s}s"
    sent = [{"labels": f'{{alertname="{page}"}}', "value": count} for page, count in collections.Counter(pages.split()).items()]
    queries = [{"expr": starts("page", len(snapshots), step_s), "eval_time": end, "exp_samples": sent},
               {"expr": 'ALERTS{severity="page"}', "eval_time": end, "exp_samples": []}]
    return named(name, {"interval": f"{step_s}s", "input_series": rows(snapshots), "promql_expr_test": queries})


def named(name: str, test: dict) -> dict:
    """promtool prints only the query of a failed test, so put the name there."""
    for query in test["promql_expr_test"]:
        query["expr"] += f" # {name}"
    return test


def untested() -> set[str]:
    tested = {a for _, expected in CASES.values() for text in expected.values() for a in text.split()}
    return ALERTS.keys() - tested - {PAGE_OF.get(a) for a in tested}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--interval", type=int, default=60, help="scrape interval; with any but the default, only the faults are tested")
    step_s = parser.parse_args().interval
    missing = untested()
    for alarm in sorted(missing):
        print(f"tests/alerts/cases.py: no case makes {alarm} fire; add one")
    if shutil.which("promtool") is None:
        print("cannot test the alert rules because promtool is missing; install the Debian package prometheus")
        return 1
    tests = [test_of_fault(n, *f, step_s) for n, f in FAULTS.items()] + [test_of(n, *c) for n, c in CASES.items() if step_s == 60]
    done = promtool(tests, step_s)
    if done.returncode:
        print(done.stdout + done.stderr)
    else:
        print(f"{len(tests)} cases: each fires exactly the expected alerts")
    return 1 if done.returncode or missing else 0


if __name__ == "__main__":
    sys.exit(main())
