#!/usr/bin/env python3
"""Draw the dashboard of docs/dashboard from real Prometheus data, without Grafana. The data shows a hot table and then a dead node.

Usage: $(tools/python.sh) tests/chaos/dashboard.py [--bin DIR] [--data DIR] [--port N] [--seconds N] [--picture FILE]

Exits with 1 if Prometheus rejects a panel's query or a panel has no data. Needs Debian's prometheus and the Python of tools/python.sh.
"""
import argparse
import json
import pathlib
import re
import shutil
import sys
import threading
import time
import urllib.parse
import urllib.request

import matplotlib

matplotlib.use("Agg")
import matplotlib.pyplot as plt  # noqa: E402

from alarms import KINDS, ROOT, Watch, tercet  # noqa: E402
from load.client import OK, Client  # noqa: E402

DASHBOARD = ROOT / "docs/dashboard/tercet.json"
INTERVAL_S = 5
TABLES = {"orders": 0.002, "sessions": 0.02, "events": 0.05}  # seconds between requests; the first table is limited to 50 units
UNITS = {"percentunit": ("%", 100.0), "bytes": ("MiB", 2.0**-20), "s": ("s", 1.0), "reqps": ("/s", 1.0), "decbytes": ("MB", 1e-6)}
EMPTY_MAY_BE = {"Replicas behind their leaders", "Exceptions"}


class Source:
    """A client for the queries to one Prometheus server."""

    def __init__(self, url: str, began: float, end: float):
        self.url, self.began, self.end = url, began, end

    def ask(self, query: str, instant: bool) -> list[dict]:
        query = query.replace("$__rate_interval", f"{4 * INTERVAL_S}s").replace("$table", ".*")
        about = {"query": query, "time": self.end} if instant else {"query": query, "start": self.began, "end": self.end, "step": INTERVAL_S}
        path = "query" if instant else "query_range"
        with urllib.request.urlopen(f"{self.url}/api/v1/{path}?{urllib.parse.urlencode(about)}", timeout=30) as r:
            return json.load(r)["data"]["result"]


def legend(target: dict, labels: dict[str, str]) -> str:
    return re.sub(r"{{(\w+)}}", lambda m: labels.get(m.group(1), ""), target.get("legendFormat", "")).strip()


def unit_of(panel: dict) -> tuple[str, float]:
    return UNITS.get(panel["fieldConfig"]["defaults"].get("unit", ""), ("", 1.0))


def draw_stat(ax, panel: dict, found: list[dict]) -> None:
    value = float(found[0]["value"][1]) if found else 0.0
    steps = panel["fieldConfig"]["defaults"]["thresholds"]["steps"]
    color = [s["color"] for s in steps if s["value"] is None or value >= s["value"]][-1]
    text, factor = unit_of(panel)
    ax.set_facecolor({"green": "#3a8f5c", "red": "#b5363c"}.get(color, color))
    ax.text(0.5, 0.45, f"{value * factor:,.4g} {text}", ha="center", va="center", fontsize=20, color="white", transform=ax.transAxes)
    ax.set_xticks([])
    ax.set_yticks([])


def draw_states(ax, target: dict, found: list[dict], began: float) -> None:
    rows = sorted(found, key=lambda s: legend(target, s["metric"]))
    for y, series in enumerate(rows):
        for at, value in series["values"]:
            ax.broken_barh([(at - began, INTERVAL_S)], (y - 0.4, 0.8), color="#3a8f5c" if float(value) else "#b5363c", lw=0)
    ax.set_yticks(range(len(rows)), [legend(target, s["metric"]) for s in rows], fontsize=7)
    ax.invert_yaxis()
    ax.set_xlabel("seconds", fontsize=7)


def draw_lines(ax, panel: dict, target: dict, found: list[dict], began: float) -> None:
    text, factor = unit_of(panel)
    for series in sorted(found, key=lambda s: -max(float(v) for _, v in s["values"])):
        times, values = zip(*series["values"])
        ax.plot([at - began for at in times], [float(v) * factor for v in values], lw=1.3, label=legend(target, series["metric"]))
    ax.set_ylabel(text, fontsize=7)
    if found:
        ax.set_ylim(0, 1.1 * max(ax.get_ylim()[1], 1e-6))
        ax.legend(fontsize=6, loc="center left", bbox_to_anchor=(1, 0.5), frameon=False)


def draw(source: Source, picture: pathlib.Path) -> list[str]:
    """Draw the panels and return the problems found."""
    panels = json.loads(DASHBOARD.read_text())["panels"]
    rows = max(p["gridPos"]["y"] + p["gridPos"]["h"] for p in panels)
    figure, wrong = plt.figure(figsize=(18, rows * 0.42)), []
    for p in (p for p in panels if p["type"] != "row"):
        at, wide = p["gridPos"], 0.27 if p["type"] == "timeseries" else 0.01
        left = (at["x"] + (0.3 if p["type"] == "stat" else 1.2)) / 24
        ax = figure.add_axes((left, 1 - (at["y"] + at["h"] - 0.8) / rows, at["w"] / 24 * (1 - wide) - left + at["x"] / 24, (at["h"] - 1.8) / rows))
        ax.set_title(p["title"], fontsize=9, loc="left")
        ax.tick_params(labelsize=7)
        for target in p["targets"]:
            try:
                found = source.ask(target["expr"], p["type"] == "stat")
            except OSError as e:
                wrong.append(f"{p['title']}: Prometheus rejects the query: {e}")
                continue
            if not found and p["title"] not in EMPTY_MAY_BE:
                wrong.append(f"{p['title']}: no data")
            if p["type"] == "stat":
                draw_stat(ax, p, found)
            elif p["type"] == "state-timeline":
                draw_states(ax, target, found, source.began)
            else:
                draw_lines(ax, p, target, found, source.began)
    figure.savefig(picture, dpi=80)
    return wrong


def keep_asking(port: int, table: str, pause_s: float, until: float) -> None:
    client, n = Client("127.0.0.1", port), 0
    while time.monotonic() < until:
        key = {"pk": {"S": str(n % 1000)}}
        client.call("PutItem", {"TableName": table, "Item": {**key, "v": {"S": "x" * 500}}})
        client.call("GetItem", {"TableName": table, "Key": key})
        n += 1
        time.sleep(pause_s)
    client.close()


def make_tables(port: int) -> None:
    client = Client("127.0.0.1", port)
    for name in TABLES:
        capacity: dict = {"BillingMode": "PAY_PER_REQUEST"}
        if name == "orders":
            capacity = {"ProvisionedThroughput": {"ReadCapacityUnits": 50, "WriteCapacityUnits": 50}}
        client.call("CreateTable", {"TableName": name, "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
                                    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}], **capacity})
    for name in TABLES:
        while True:
            outcome, answer = client.call("DescribeTable", {"TableName": name})
            if outcome == OK and answer["Table"]["TableStatus"] == "ACTIVE":
                break
            time.sleep(0.2)
    outcome, answer = client.call("UpdateTable", {"TableName": "sessions", "ReplicaUpdates": [{"Create": {"RegionName": "eu-west-1"}}]})
    assert outcome == OK, answer


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    p.add_argument("--bin", default=str(ROOT / "build/release/bin"))
    p.add_argument("--data", type=pathlib.Path, default=pathlib.Path("/tmp/tercet-dashboard"))
    p.add_argument("--port", type=int, default=18000)
    p.add_argument("--seconds", type=int, default=240)
    p.add_argument("--picture", type=pathlib.Path, default=pathlib.Path("dashboard.png"))
    args = p.parse_args()
    shutil.rmtree(args.data, ignore_errors=True)
    cluster = args.data / "cluster"
    tercet(args, cluster, "up", "--regions", "us-east-1,eu-west-1", "--port", str(args.port))
    daemons = json.loads(tercet(args, cluster, "ps", "--json", "--region", "us-east-1"))
    targets = {k: [f"127.0.0.1:{d['admin_port']}" for d in daemons if d["daemon"] == f"tercet-{k}"] for k in (*KINDS, "replicator")}
    watch = Watch(args.data / "prometheus", args.port + 800, INTERVAL_S, targets)
    began, end = time.time(), time.monotonic() + args.seconds
    try:
        make_tables(args.port)
        clients = [threading.Thread(target=keep_asking, args=(args.port, name, pause, end)) for name, pause in TABLES.items() for _ in range(2)]
        for c in clients:
            c.start()
        time.sleep(args.seconds * 2 / 3)
        tercet(args, cluster, "kill", "storage-b")
        for c in clients:
            c.join()
        wrong = draw(Source(watch.url, began, time.time()), args.picture)
    finally:
        watch.stop()
        tercet(args, cluster, "down")
    print("\n".join([*wrong, f"picture: {args.picture}"]))
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
