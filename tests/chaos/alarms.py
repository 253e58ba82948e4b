#!/usr/bin/env python3
"""Measure which alerts a real Prometheus fires when daemons fail, and how long they take to fire and to resolve.

Usage: tests/chaos/alarms.py [--bin DIR] [--data DIR] [--port N] [--intervals 60,5] [--fault NAME]... [--table FILE]

Each fault gets its own local three-zone cluster and 500 ports, from N upward. One Prometheus per scrape interval watches each
cluster, with the unmodified docs/alerts/tercet.rules.yml. Exits with 1 if a required alert did not fire, if an unexpected one did, or if the fault
did not send exactly its page. Needs the Debian package prometheus. A run takes about half an hour, because alerts have pending periods and rates
cover five minutes.
"""
import argparse
import concurrent.futures
import json
import pathlib
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
RULES = ROOT / "docs/alerts/tercet.rules.yml"
SETTLE_S = 1500  # the time limit for all required alerts to fire, and again for all alerts to resolve
KINDS = ("storage", "memds", "gac", "router", "archiver", "scrubber", "backup", "streams", "trigger", "console", "autoadmin", "canary")

# name: (description, nodes to kill in order, alerts that must fire, other alerts that may fire)
FAULTS = {
    "storage": ("one storage node is killed", ["storage-b"], {"TercetReplicasLost", "TercetDaemonDown", "TercetGroupsShort"}, set()),
    "quorum": ("two storage nodes are killed", ["storage-b", "storage-c"],
               {"TercetNothingServed", "TercetGroupsLeaderless", "TercetCanaryFails", "TercetDaemonDown", "TercetGroupsShort",
                "TercetNoAutoadmin", "TercetOutage"},
               {"TercetHealingHalted", "TercetRouterErrors", "TercetRouterSlow", "TercetDaemonNotReady", "TercetArchiveLate", "TercetMomentOld",
                "TercetNoJobRunner", "TercetIdentitiesStale", "TercetTableUnavailable"}),
    "routers": ("both routers are killed", ["router-a", "router-b"],
                {"TercetNothingServed", "TercetCanaryFails", "TercetKindGone", "TercetDaemonDown", "TercetOutage"}, set()),
    "keepers": ("archiver and autoadmin are killed", ["archiver-a", "autoadmin-a"],
                {"TercetKindGone", "TercetDaemonDown", "TercetNoAutoadmin", "TercetArchiveLate", "TercetServiceLost"},
                {"TercetDaemonNotReady", "TercetMomentOld"}),
}


class Watch:
    """A Prometheus server that monitors one cluster."""

    def __init__(self, folder: pathlib.Path, port: int, interval_s: int, targets: dict[str, list[str]]):
        self.interval_s, self.url = interval_s, f"http://127.0.0.1:{port}"
        self.pages: set[tuple[str, str, str]] = set()  # the name, subject and start of every page seen
        folder.mkdir(parents=True)
        jobs = [{"job_name": f"tercet-{kind}", "static_configs": [{"targets": t}]} for kind, t in targets.items()]
        config = {"global": {"scrape_interval": f"{interval_s}s", "scrape_timeout": f"{min(interval_s, 10)}s",
                             "evaluation_interval": f"{interval_s}s"},
                  "rule_files": [str(RULES)], "scrape_configs": jobs}
        (folder / "prometheus.yml").write_text(json.dumps(config))
        with open(folder / "log", "w") as log:
            self.process = subprocess.Popen(
                ["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb",
                 f"--web.listen-address=127.0.0.1:{port}"], stdout=log, stderr=log)

    def firing(self) -> set[str]:
        try:
            with urllib.request.urlopen(self.url + "/api/v1/alerts", timeout=10) as r:
                alerts = json.load(r)["data"]["alerts"]
        except (urllib.error.URLError, OSError):
            return set()
        self.pages |= {(a["labels"]["alertname"], a["labels"].get("subject", ""), a["activeAt"]) for a in alerts if a["labels"]["severity"] == "page"}
        return {a["labels"]["alertname"] for a in alerts if a["state"] == "firing"}

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


def tercet(args: argparse.Namespace, data: pathlib.Path, *command: str) -> str:
    done = subprocess.run([f"{args.bin}/tercet", "local", *command, "--data", str(data)], capture_output=True, text=True, check=False)
    if done.returncode and command[0] != "ps":
        raise RuntimeError(f"tercet local {' '.join(command)}: {done.stderr}{done.stdout}")
    return done.stdout


def follow(watches: list[Watch], wanted, until_s: float) -> dict[int, dict[str, float]]:
    """Poll until `wanted` is satisfied. Return, for each watch, the seconds after which `wanted` first named each alert."""
    began, seen = time.monotonic(), {w.interval_s: {} for w in watches}
    open_watches = list(watches)
    while open_watches and time.monotonic() < began + until_s:
        for w in list(open_watches):
            names, done = wanted(w.firing(), seen[w.interval_s])
            for name in names:
                seen[w.interval_s].setdefault(name, time.monotonic() - began)
            if done:
                open_watches.remove(w)
        time.sleep(0.5)
    return seen


def run(args: argparse.Namespace, place: int, name: str) -> tuple[list[str], list[str]]:
    """Inject one fault. Return its table rows and the problems found."""
    text, nodes, must, may = FAULTS[name]
    data, port = pathlib.Path(args.data) / name, args.port + place * 500
    tercet(args, data, "up", "--port", str(port))
    daemons = json.loads(tercet(args, data, "ps", "--json"))
    targets = {k: [f"127.0.0.1:{d['admin_port']}" for d in daemons if d["daemon"] == f"tercet-{k}"] for k in KINDS}
    first = port + 400
    watches = [Watch(data / f"prometheus-{s}", first + i, s, targets) for i, s in enumerate(args.intervals)]
    rows, wrong = [], []
    try:
        time.sleep(2 * max(args.intervals) + 10)
        follow(watches, lambda now, _: (set(), not now), SETTLE_S)  # wait until alerts caused by the startup have resolved
        for node in nodes:
            tercet(args, data, "kill", node)
        print(f"{name}: {text}", flush=True)
        fired = follow(watches, lambda now, seen: (now, must <= seen.keys() | now), SETTLE_S)
        last = [w.firing() for w in watches]
        for node in nodes:
            tercet(args, data, "start", node)
        over = follow(watches, lambda now, seen: ((must | may) - now, not now), SETTLE_S)
        still = [w.firing() for w in watches]
        for w, at_end, left in zip(watches, last, still):
            s = w.interval_s
            wrong += [f"{name}, every {s} s: {a} did not fire" for a in sorted(must - fired[s].keys())]
            wrong += [f"{name}, every {s} s: {a} fired unexpectedly" for a in sorted((fired[s].keys() | at_end) - must - may)]
            wrong += [f"{name}, every {s} s: {a} did not resolve" for a in sorted(left)]
            if len(w.pages) != 1:
                wrong.append(f"{name}, every {s} s: expected one page, but got {sorted(w.pages)}")
        for a in sorted(must):
            cells = [f"{seen[w.interval_s][a]:.0f}" if a in seen[w.interval_s] else "never" for w in watches for seen in (fired, over)]
            rows.append(f"| {text} | `{a}` | " + " | ".join(cells) + " |")
    finally:
        for w in watches:
            w.stop()
        tercet(args, data, "down")
    return rows, wrong


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    p.add_argument("--bin", default=str(ROOT / "build/release/bin"))
    p.add_argument("--data", default="/tmp/tercet-alarms")
    p.add_argument("--port", type=int, default=18000)
    p.add_argument("--intervals", type=lambda t: [int(s) for s in t.split(",")], default=[60, 5])
    p.add_argument("--fault", action="append", choices=list(FAULTS))
    p.add_argument("--table", type=pathlib.Path)
    args = p.parse_args()
    if shutil.which("prometheus") is None:
        print("prometheus is missing: apt-get install prometheus")
        return 77
    shutil.rmtree(args.data, ignore_errors=True)
    names = args.fault or list(FAULTS)
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        results = list(pool.map(lambda at: run(args, *at), enumerate(names)))
    heads = [f"{what}, every {s} s" for s in args.intervals for what in ("fires after s", "resolves after s")]
    table = [f"| fault | alarm | {' | '.join(heads)} |", "|---" * (2 + len(heads)) + "|"] + [r for rows, _ in results for r in rows]
    print("\n".join(table))
    if args.table:
        args.table.write_text("\n".join(table) + "\n")
    wrong = [w for _, ws in results for w in ws]
    for w in wrong:
        print(w)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
