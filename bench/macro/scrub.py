#!/usr/bin/env python3
"""Measure what deep scrubs cost, for two sizes of a partition and optionally for an earlier build.

A local cluster gets one partition with ITEMS items of 900 bytes, and then one with ten times as many. The phases are:

  log       one scrub of a partition that has only a log, which also writes its first snapshot
  tenth     one scrub from that snapshot, after a tenth of the items were overwritten
  snapshot  one scrub that writes the next snapshot, after all items were overwritten too
  trickle   all scheduled scrubs while 1 % of the items are overwritten before each of 12 deep runs

The first three are reported per stored byte, and the last per written byte. "scratch" is what the scrubber wrote besides snapshots, "read" what it
read from the archive and from scratch files, and "pages" what the storage nodes read for it. CPU time and peak memory are the scrubber's.
The benchmark exits with 1 if this build writes more than SCRATCH_MAX scratch bytes per stored byte.

Usage: bench/macro/scrub.py BUILD_DIR [--previous OLD_BUILD_DIR] [--items 20000]
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory (about 3 GB for the default size).
"""
import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
ENDPOINT, REGION, CREDENTIALS = f"http://127.0.0.1:{PORT}/", "us-east-1", Credentials("tercet", "tercet-local-secret")
ITEM_BYTES, PAGE_BYTES = 900, 16384
WRITERS, BATCH_ITEMS = 4, 25
SCRATCH_MAX = 1.5
TRICKLE_RUNS = 12
# No scheduled runs, no throttling, and no old log that a scrub on demand would read again.
OPTIONS = {"TERCET_QUICK_INTERVAL_MS": "10h", "TERCET_DEEP_INTERVAL_MS": "10h", "TERCET_SNAPSHOT_BYTES": "1M", "TERCET_ARCHIVE_RETENTION_MS": "0",
           "TERCET_TRIM_DELAY_MS": "0", "TERCET_RESTORE_POINT_INTERVAL_MS": "200ms", "TERCET_BUNDLE_AGE_MS": "200ms", "TERCET_BUNDLE_WAIT_MS": "200ms",
           "TERCET_CHECKPOINT_INTERVAL_MS": "2s", "TERCET_PARTITION_WRITE_UNITS": "0", "TERCET_LOG_LEVEL": "error"}


@dataclasses.dataclass
class Cost:
    scratch: float
    read: float
    pages: float
    cpu_s: float
    memory_mb: float


def write_batch(keys: list[int]) -> None:
    """Write items that compress to half their size. The request is built directly, because boto3 would take most of the CPU."""
    puts = [{"PutRequest": {"Item": {"pk": {"S": f"user{key:012}"}, "v": {"S": os.urandom(ITEM_BYTES // 2).hex()}}}} for key in keys]
    pending = {"data": puts}
    while pending:
        body = json.dumps({"RequestItems": pending}).encode()
        request = AWSRequest("POST", ENDPOINT, {"X-Amz-Target": "DynamoDB_20120810.BatchWriteItem", "Content-Type": "application/x-amz-json-1.0"}, body)
        SigV4Auth(CREDENTIALS, "dynamodb", REGION).add_auth(request)
        with urllib.request.urlopen(urllib.request.Request(ENDPOINT, body, dict(request.headers))) as response:
            pending = json.load(response)["UnprocessedItems"]


class Cluster:
    def __init__(self, build: pathlib.Path, data: pathlib.Path, items: int) -> None:
        self.build, self.data, self.items, self.written = build, data, items, 0
        self.env = {**os.environ, **OPTIONS}

    def tercet(self, *args: str, check: bool = True) -> str:
        done = subprocess.run([self.build / "bin/tercet", *args, "--data", self.data], capture_output=True, text=True, env=self.env)
        if check and done.returncode:
            sys.exit(done.stdout + done.stderr)
        return done.stdout

    def start(self) -> None:
        self.tercet("local", "up", "--port", str(PORT))
        db: Any = boto3.client("dynamodb", endpoint_url=ENDPOINT, region_name=REGION, aws_access_key_id=CREDENTIALS.access_key,
                               aws_secret_access_key=CREDENTIALS.secret_key)
        db.create_table(TableName="data", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}], BillingMode="PAY_PER_REQUEST")
        db.get_waiter("table_exists").wait(TableName="data", WaiterConfig={"Delay": 1, "MaxAttempts": 60})
        (self.group,) = {row["gid"] for row in json.loads(self.tercet("partitions", "--json")) if row["table"] == "data"}
        self.find_scrubber()
        for zone in "abc":  # their tables would be scrubbed too
            self.tercet("local", "stop", f"canary-{zone}")

    def find_scrubber(self) -> None:
        daemons = json.loads(self.tercet("local", "ps", "--json", check=False))  # it fails because of the stopped canaries
        self.scrubber = next(d for d in daemons if d["daemon"] == "tercet-scrubber")

    def write(self, count: int) -> None:
        """Write the next `count` keys, starting again at the first after the last."""
        keys = [(self.written + i) % self.items for i in range(count)]
        self.written += count
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(write_batch, (keys[at:at + BATCH_ITEMS] for at in range(0, count, BATCH_ITEMS))))

    def scrub(self) -> None:
        (result,) = json.loads(self.tercet("scrub", "--json", "--group", str(self.group)))
        assert result["items"] == self.items, result

    def get(self, path: str) -> str:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.scrubber['admin_port']}{path}") as response:
            return str(response.read().decode())

    def metric(self, name: str) -> float:
        return next(float(line.split()[1]) for line in self.get("/metrics").splitlines() if line.startswith(f"tercet_scrubber_{name} "))

    def wait_for_deep_run(self) -> None:
        goal = json.loads(self.get("/status"))["deep_passes"] + 1
        while json.loads(self.get("/status"))["deep_passes"] < goal:
            time.sleep(0.05)

    def totals(self) -> Cost:
        proc = pathlib.Path(f"/proc/{self.scrubber['pid']}")
        values = {line.split(":")[0]: line.split()[1] for name in ("io", "status") for line in (proc / name).read_text().splitlines() if len(line.split()) > 1}
        stat = (proc / "stat").read_text().rsplit(")", 1)[1].split()
        return Cost(scratch=int(values["wchar"]) - self.metric("snapshot_bytes_total"), read=int(values["rchar"]),
                    pages=self.metric("pages_total") * PAGE_BYTES, cpu_s=(int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK"),
                    memory_mb=int(values["VmHWM"]) / 1000)

    @contextlib.contextmanager
    def measure(self, costs: dict[str, Cost], phase: str, items: int, snapshots: int | None = None) -> Iterator[None]:
        """Record the cost of the block per byte of `items` items; CPU time is per GB."""
        pathlib.Path(f"/proc/{self.scrubber['pid']}/clear_refs").write_text("5")  # resets the peak memory
        before, snapshots_before, size = self.totals(), self.metric("snapshots_total"), items * ITEM_BYTES
        yield
        after = self.totals()
        assert snapshots in (None, self.metric("snapshots_total") - snapshots_before), f"{phase}: expected {snapshots} snapshots"
        costs[phase] = Cost((after.scratch - before.scratch) / size, (after.read - before.read) / size, (after.pages - before.pages) / size,
                            (after.cpu_s - before.cpu_s) / size * 1e9, after.memory_mb)


def run_phases(cluster: Cluster) -> dict[str, Cost]:
    costs: dict[str, Cost] = {}
    items = cluster.items
    for phase, writes, snapshots in (("log", items, 1), ("tenth", items // 10, 0), ("snapshot", items, 1)):
        cluster.write(writes)
        with cluster.measure(costs, phase, items, snapshots):
            cluster.scrub()
        if snapshots:
            time.sleep(2)  # until the latest restore point has passed the snapshot
            cluster.scrub()  # trims the log
    cluster.tercet("local", "stop", cluster.scrubber["node"])
    cluster.env |= {"TERCET_QUICK_INTERVAL_MS": "3s", "TERCET_DEEP_INTERVAL_MS": "500ms", "TERCET_ARCHIVE_PAUSE_MS": "0"}
    cluster.tercet("local", "start", cluster.scrubber["node"])
    cluster.find_scrubber()
    time.sleep(1)
    cluster.wait_for_deep_run()
    with cluster.measure(costs, "trickle", TRICKLE_RUNS * (items // 100)):
        for _ in range(TRICKLE_RUNS):
            cluster.write(items // 100)
            cluster.wait_for_deep_run()
    return costs


def measure_build(build: pathlib.Path, items: int) -> dict[str, Cost]:
    with tempfile.TemporaryDirectory(prefix="tercet-scrub-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        cluster = Cluster(build.resolve(), pathlib.Path(data), items)
        try:
            cluster.start()
            return run_phases(cluster)
        finally:
            cluster.tercet("local", "down")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--previous", type=pathlib.Path, help="a directory with the bin/ of another build")
    parser.add_argument("--items", type=int, default=20_000, help="items in the smaller partition")
    args = parser.parse_args()
    worst = 0.0
    print(f"{'MB':>5} {'phase':<9} {'build':<9} {'scratch':>8} {'read':>8} {'pages':>8} {'CPU s/GB':>9} {'memory MB':>10}")
    for items in (args.items, 10 * args.items):
        results = {name: measure_build(build, items) for name, build in (("this", args.build), ("previous", args.previous)) if build}
        for phase in results["this"]:
            for name, costs in results.items():
                c = costs[phase]
                print(f"{items * ITEM_BYTES / 1e6:5.0f} {phase:<9} {name:<9} {c.scratch:8.2f} {c.read:8.2f} {c.pages:8.2f} {c.cpu_s:9.1f} {c.memory_mb:10.0f}",
                      flush=True)
        worst = max(worst, *(c.scratch for phase, c in results["this"].items() if phase != "trickle"))
    print(f"at most {worst:.2f} scratch bytes per stored byte; the limit is {SCRATCH_MAX}")
    return int(worst > SCRATCH_MAX)


if __name__ == "__main__":
    sys.exit(main())
