"""Tell which pages the alert rules send for a history of metrics, using promtool's simulated time.

    recording = Recording(cluster.ps())
    recording.hold(10)
    cluster.kill("storage-b")
    ...                                 # wait until the daemons have noticed
    recording.hold(30)
    assert recording.pages() == ["TercetReplicasLost"]
"""
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import tempfile
import time
import urllib.request

RULES = pathlib.Path(__file__).resolve().parents[2] / "docs/alerts/tercet.rules.yml"
USED = set(re.findall(r"\b(?:tercet|process)_\w+", RULES.read_text()))
AGE = re.compile(r"_(age|late|leaderless|stalled|overdue|moment)_seconds\{")
COUNTER = re.compile(r"_(total|count|bucket)\{")
FAILURES = re.compile(r'tercet_router_failed_total|tercet_canary_\w*requests_total(?!.*outcome="ok")')
WATCHES_MAX = 8
Snapshot = dict[str, float]


def promtool(tests: list[dict], step_s: int = 60) -> subprocess.CompletedProcess:
    groups = re.findall(r"- name: (\S+)", RULES.read_text())
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as f:  # JSON is valid YAML
        json.dump({"rule_files": [str(RULES)], "evaluation_interval": f"{step_s}s", "group_eval_order": groups, "tests": tests}, f)
        f.flush()
        env = os.environ | {"GOGC": "400", "GOMAXPROCS": "1"}  # promtool spends much of its time collecting garbage
        return subprocess.run(["promtool", "test", "rules", f.name], env=env, capture_output=True, text=True, check=False)


def starts(severity: str, steps: int, step_s: int = 60) -> str:
    """Return a query for how often each alert has started to fire. Each set of labels counts, as it may for an Alertmanager."""
    firing = f'ALERTS{{alertstate="firing", severity="{severity}"}}'
    return f"sum by (alertname) (count_over_time(({firing} unless {firing} offset {step_s}s)[{(steps + 1) * step_s}s:{step_s}s]))"


def rows(history: list[Snapshot]) -> list[dict[str, str]]:
    return [{"series": s, "values": " ".join(f"{at[s]:f}" if s in at else "stale" for at in history)} for s in sorted(set().union(*history))]


def alerts_of(history: list[Snapshot], severity: str, step_s: int = 60) -> list[str]:
    """Return an alert's name for each time that it starts to fire, in alphabetical order."""
    # promtool prints a result only if it is unexpected, so expect none and make sure that there is one.
    query = {"expr": starts(severity, len(history), step_s) + " or vector(0)", "eval_time": f"{(len(history) - 1) * step_s}s"}
    done = promtool([{"interval": f"{step_s}s", "input_series": rows(history), "promql_expr_test": [query]}], step_s)
    output, found, result = (done.stdout + done.stderr).partition("got:")
    if not found:
        raise RuntimeError(f"promtool could not evaluate the rules: {output}")
    return sorted(name for name, count in re.findall(r'alertname="(\w+)"\} ([\d.E+]+)', result) for _ in range(int(float(count))))


def scrape(daemon: dict) -> Snapshot:
    target = f'job="{daemon["daemon"]}",instance="{daemon["node"]}"'
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://{daemon.get('host', '127.0.0.1')}:{daemon['admin_port']}/metrics", timeout=3) as response:
            samples = re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", response.read().decode(), re.M)
    except OSError:
        return {f"up{{{target}}}": 0}
    return {f"up{{{target}}}": 1} | {f"{name}{{{target},{labels}}}": float(value) for name, labels, value in samples if name in USED}


class Recording:
    """The metrics of a local cluster, with one snapshot per simulated minute. `daemons` is the output of `tercet local ps --json`."""

    def __init__(self, daemons: list[dict]):
        self.daemons = daemons
        self.history: list[Snapshot] = []
        self.scraped: Snapshot = {}
        self.counters: Snapshot = {}

    def scrape(self) -> Snapshot:
        with concurrent.futures.ThreadPoolExecutor(len(self.daemons)) as pool:
            return {series: value for one in pool.map(scrape, self.daemons) for series, value in one.items()}

    def watch(self, seconds: float, healthy: bool) -> tuple[Snapshot, Snapshot, float]:
        """Return two scrapes of a steady state and the time between them. One late scrape or probe must not be stretched to minutes."""
        for _ in range(WATCHES_MAX):
            began, first = time.monotonic(), self.scrape()
            time.sleep(seconds)
            took_s, last = time.monotonic() - began, self.scrape()
            unsteady = [s for s in last if s.startswith("up{") and (last[s] != first[s] or (healthy and not last[s]))]
            unsteady += [s for s in last if healthy and FAILURES.match(s) and last[s] > first.get(s, 0)]
            if not unsteady:
                return first, last, took_s
        raise RuntimeError(f"the cluster does not settle: {unsteady}")

    def hold(self, minutes: int, watch_s: float = 4, healthy: bool = False) -> None:
        """Watch the cluster, and record that it stays as it is: counters keep their rates, and ages that were not reset keep growing."""
        first, last, took_s = self.watch(watch_s, healthy)
        added: list[Snapshot] = [{} for _ in range(minutes)]
        for series, value in last.items():
            rise, per_minute = max(value - first.get(series, 0), 0), 0.0
            if COUNTER.search(series):
                before, per_minute = self.scraped.get(series, 0), rise * 60 / took_s
                value = self.counters.get(series, 0) + (value - before if value >= before else value)
                self.counters[series] = value + per_minute * minutes
            elif AGE.search(series) and rise >= took_s / 2:
                per_minute = 60
            elif "certificate_end" in series and value > 0:  # promtool's clock starts at 0
                value = max(value - time.time() + 60 * len(self.history), 1)
            for minute, snapshot in enumerate(added):
                snapshot[series] = value + per_minute * minute
        self.scraped |= last
        self.history += added

    def pages(self) -> list[str]:
        return alerts_of(self.history, "page")

    def tickets(self) -> list[str]:
        return sorted(set(alerts_of(self.history, "ticket")))
