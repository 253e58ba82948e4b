#!/usr/bin/env python3
"""Measure whether thousands of idle tables are served after a restart on a busy machine.

The benchmark creates the tables, stops the cluster, and restarts it alongside busy loops. Each loop has its own session, so that the kernel gives it
as much CPU as a daemon. One client writes to the tables in turn. Later all daemons are killed together and restarted. The benchmark prints and plots
groups with a leader, elections, storage node CPU and write latency, before and after the kill. The daemons use mutual TLS, as in production.

Usage: bench/macro/busy_restart.py BUILD_DIR [--tables 10000] [--loops 24] [--minutes 10] [--data DIR] [--out DIR]
       --data DIR: reuse the cluster data in DIR if it exists, and keep it afterwards
TERCET_BENCH_PORT, TERCET_BENCH_DIR: as for run.py.
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import boto3
import matplotlib
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

import idle_groups

matplotlib.use("Agg")
import matplotlib.pyplot as plt

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/chaos"))
from tls import Certificates

SAMPLE_S = 5.0
os.environ.setdefault("TERCET_TABLES_MAX", "100000")


class Client(threading.Thread):
    """Writes to the tables in turn, and records the end time, duration and success of each write."""

    def __init__(self, tables: int) -> None:
        super().__init__(daemon=True)
        self.tables, self.done, self.rows = tables, False, []  # type: int, bool, list[tuple[float, float, bool]]
        once = Config(retries={"total_max_attempts": 1}, connect_timeout=2, read_timeout=20)
        self.db: Any = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{idle_groups.PORT}", region_name="us-east-1",
                                    aws_access_key_id="tercet", aws_secret_access_key="tercet-local-secret", config=once)  # fmt: skip

    def run(self) -> None:
        number = 0
        while not self.done:
            number, began, well = number + 1, time.monotonic(), True
            try:
                self.db.put_item(TableName=name(number * 37 % self.tables), Item={"pk": {"S": str(number)}})
            except (BotoCoreError, ClientError):
                well = False
            self.rows.append((time.monotonic(), time.monotonic() - began, well))
            time.sleep(0.05)


def name(i: int) -> str:
    return f"t{i:05}"


def create(cluster: Any, tables: int) -> None:
    """Create the missing tables on a few threads. Each thread waits for its table, so that the control plane is not overloaded."""
    there = {t for page in cluster.db.get_paginator("list_tables").paginate() for t in page["TableNames"]}
    missing = [i for i in range(tables) if name(i) not in there]

    def one(i: int) -> None:
        cluster.db.create_table(TableName=name(i), BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                                AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])  # fmt: skip
        while cluster.db.describe_table(TableName=name(i))["Table"]["TableStatus"] != "ACTIVE":
            time.sleep(0.2)

    with ThreadPoolExecutor(16) as pool:
        for i, _ in enumerate(pool.map(one, missing)):
            if i % 500 == 499:
                print(f"  {i + 1} tables", flush=True)


def sample(cluster: Any) -> dict[str, float]:
    """Return metrics summed over the reachable storage nodes."""
    out = {"led": 0.0, "elections": 0.0, "cpu": 0.0, "slow": 0.0, "mb": 0.0}
    for d in cluster.storage().values():
        if not d["running"]:
            continue
        out["cpu"] += idle_groups.cpu_seconds(d["pid"])
        out["mb"] = max(out["mb"], idle_groups.anonymous_mb(d["pid"]))
        try:
            m = idle_groups.metrics(d)
        except (urllib.error.URLError, TimeoutError, ConnectionError):
            continue
        out["led"] += m["tercet_storage_replicas_led"]
        out["elections"] += m["tercet_storage_elections_total"]
        out["slow"] += m["tercet_storage_disk_slow"]
    return out


def watch(cluster: Any, client: Client, seconds: float, phase: str, rows: list[dict[str, Any]]) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(SAMPLE_S)
        row: dict[str, Any] = {"at": time.monotonic(), "phase": phase, **sample(cluster)}
        rows.append(row)
        recent = [r for r in client.rows if r[0] > row["at"] - SAMPLE_S]
        print(f"{phase:>8} {row['led']:7.0f} led {row['elections']:7.0f} elections  writes {sum(r[2] for r in recent):4} ok "
              f"{sum(not r[2] for r in recent):3} failed, slowest {max((r[1] for r in recent), default=0):5.2f} s", flush=True)  # fmt: skip


def draw(path: pathlib.Path, rows: list[dict[str, Any]], writes: list[tuple[float, float, bool]]) -> None:
    fig, (top, middle, bottom) = plt.subplots(3, 1, figsize=(11, 9), sharex=True)
    zero = rows[0]["at"]
    at = [r["at"] - zero for r in rows]
    top.plot(at, [r["led"] for r in rows], color="#2c5d7c")
    top.set_ylabel("groups with a leader")
    pairs = list(itertools.pairwise(rows))
    middle.plot(
        at[1:], [max(b["elections"] - a["elections"], 0) / (b["at"] - a["at"]) for a, b in pairs], label="elections a second", color="#c0392b"
    )
    middle.plot(at[1:], [100 * max(b["cpu"] - a["cpu"], 0) / (b["at"] - a["at"]) for a, b in pairs], label="CPU, % of one core", color="#7aa6c2")
    middle.legend()
    for well, color in ((True, "#2c5d7c"), (False, "#c0392b")):
        some = [w for w in writes if w[2] == well]
        bottom.scatter([w[0] - zero for w in some], [w[1] for w in some], s=4, color=color, label="written" if well else "failed")
    bottom.set_ylabel("write latency, s")
    bottom.set_xlabel("seconds")
    bottom.legend()
    fig.tight_layout()
    fig.savefig(path, dpi=110)


def print_summary(what: str, writes: list[tuple[float, float, bool]]) -> None:
    took = sorted(w[1] for w in writes if w[2])
    if took:
        print(f"{what}: {len(took)} writes, {len(writes) - len(took)} failed, p50 {took[len(took) // 2]:.3f} s, slowest {took[-1]:.2f} s")


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--tables", type=int, default=10_000)
    p.add_argument("--loops", type=int, default=24)
    p.add_argument("--minutes", type=float, default=10)
    p.add_argument("--data", type=pathlib.Path)
    p.add_argument("--out", type=pathlib.Path)
    a = p.parse_args()
    build, out = a.build.resolve(), a.out or a.build / "bench"
    data = a.data or pathlib.Path(tempfile.mkdtemp(prefix="tercet-bench-", dir=os.environ.get("TERCET_BENCH_DIR", "/var/tmp")))
    cluster, rows, busy = idle_groups.Cluster(build, data), [], []  # type: Any, list[dict[str, Any]], list[subprocess.Popen[bytes]]
    client = Client(a.tables)
    os.environ.update(Certificates(out / "tls", ["127.0.0.1"]).environment())
    try:
        cluster.up()
        create(cluster, a.tables)
        cluster.tercet("local", "down")
        busy = [subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True) for _ in range(a.loops)]
        began = time.monotonic()
        cluster.tercet("local", "up", "--port", str(idle_groups.PORT))
        print(f"started alongside {a.loops} busy loops after {time.monotonic() - began:.1f} s", flush=True)
        client.start()
        watch(cluster, client, a.minutes * 60, "started", rows)
        killed = time.monotonic()
        for d in cluster.daemons().values():
            if d["running"]:
                os.kill(d["pid"], signal.SIGKILL)
        cluster.tercet("local", "up", "--port", str(idle_groups.PORT))
        print(f"restarted after kill -9 of all daemons: {time.monotonic() - killed:.1f} s", flush=True)
        watch(cluster, client, a.minutes * 20, "killed", rows)
        client.done = True
        print_summary("after the start", [w for w in client.rows if w[0] < killed])
        print_summary("after kill -9", [w for w in client.rows if w[0] >= killed])
        out.mkdir(parents=True, exist_ok=True)
        draw(out / "busy-restart.png", rows, client.rows)
        (out / "busy-restart.json").write_text(json.dumps({"rows": rows, "writes": client.rows}))
        print(f"picture: {out / 'busy-restart.png'}")
    finally:
        client.done = True
        for loop in busy:
            loop.kill()
        cluster.tercet("local", "down")
        if a.data is None:
            shutil.rmtree(data, ignore_errors=True)


if __name__ == "__main__":
    main()
