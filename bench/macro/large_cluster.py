#!/usr/bin/env python3
"""A cluster of 100 real stores serves a table of 1,024 partitions on this machine.

Starts a local cluster and adds storage processes to it. Then it creates the table, writes every
item, and runs mixed load. It fails unless no request fails, every store holds replicas, every
partition holds items, a Scan returns exactly what was written, `tercet status` reports a healthy
cluster, and a table restored from a backup has the same items.

Each store sends heartbeats to every store with which it shares a group. Those of a hundred stores
would saturate a small machine, so the lease, of which the heartbeat interval is a fixed share, is
longer than the default.

Usage: bench/macro/large_cluster.py BUILD_DIR [--stores 100] [--partitions 1024] [--items 12000]
       prints each step; writes BUILD_DIR/bench/large-cluster.json
TERCET_BENCH_PORT, TERCET_BENCH_DIR: as for run.py. Needs about 30 MB of disk for each store.
"""
import argparse
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

import boto3
from botocore.config import Config

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
FIRST_STORE_PORT = PORT + 1000
ZONES = "abc"
UNITS_PER_PARTITION = 1000
STEP_LIMIT_S = 600
DISCOVERY_S = 5  # until autoadmin knows the new stores too
TABLE, RESTORED = "large", "restored"

Items = dict[str, dict[str, Any]]


def require(holds: bool, problem: str) -> None:
    if not holds:
        sys.exit(f"FAILED: {problem}")


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + STEP_LIMIT_S
    while not holds():
        require(time.monotonic() < deadline, f"waited {STEP_LIMIT_S} s until {what}")
        time.sleep(1)


class Cluster:
    def __init__(self, build: pathlib.Path, data: pathlib.Path, lease_s: int) -> None:
        self.build, self.data = build, data
        self.added: list[subprocess.Popen[bytes]] = []
        self.daemons: list[dict[str, Any]] = []
        self.env = os.environ | {
            "TERCET_LEASE_MS": f"{lease_s}s",
            "TERCET_REPLACE_AFTER_MS": f"{3 * lease_s}s",
            "TERCET_WAL_SEGMENT_BYTES": "16M",
            "TERCET_TABLE_UNITS_MAX": "1000000000",
            "TERCET_ACCOUNT_UNITS_MAX": "1000000000",
        }
        self.db = boto3.client(
            "dynamodb",
            endpoint_url=f"http://127.0.0.1:{PORT}",
            region_name="us-east-1",
            aws_access_key_id="tercet",
            aws_secret_access_key="tercet-local-secret",
            config=Config(retries={"total_max_attempts": 1}),
        )

    def tercet(self, *args: str) -> subprocess.CompletedProcess[str]:
        command = [str(self.build / "bin/tercet"), *args]
        return subprocess.run(command, capture_output=True, text=True, env=self.env, check=False)

    def local(self, *args: str) -> subprocess.CompletedProcess[str]:
        return self.tercet(*args, "--data", str(self.data))

    def addresses(self, kind: str) -> str:
        named = [d for d in self.daemons if d["node"].startswith(kind)]
        return ",".join(f"127.0.0.1:{d['rpc_port']}" for d in named)

    def ask(self, *args: str) -> subprocess.CompletedProcess[str]:
        """Run a command on the whole cluster, including the stores that were added."""
        return self.tercet(*args, "--config", str(self.data / "tercet.conf"))

    def describe(self) -> None:
        """Write the files that `tercet init` would. Commands discover the other stores."""
        (self.data / "tercet.conf").write_text(
            f"cluster = local\nstorage = {self.addresses('storage')}\n"
        )
        with open(self.data / "daemons", "w") as listing:
            for d in self.daemons:
                role = d["node"].rsplit("-", 1)[0]
                print(role, d["node"], d["zone"], f"127.0.0.1:{d['rpc_port']}", file=listing)

    def report(self, command: str) -> list[dict[str, Any]]:
        rows: list[dict[str, Any]] = json.loads(self.ask(command, "--json").stdout or "[]")
        return rows

    def start(self, stores: int, per_process: int) -> None:
        done = self.local("local", "up", "--port", str(PORT))
        require(done.returncode == 0, done.stderr)
        self.daemons = json.loads(self.local("local", "ps", "--json").stdout)
        self.describe()
        port = FIRST_STORE_PORT
        for number, zone in enumerate(ZONES):
            missing = len(range(number, stores, len(ZONES))) - 1
            while missing > 0:
                count = min(missing, per_process)
                self.add_process(zone, port, count)
                port, missing = port + count + 1, missing - count
        wait_until("all stores are up", lambda: len(self.report("nodes")) == stores)
        time.sleep(DISCOVERY_S)

    def add_process(self, zone: str, port: int, stores: int) -> None:
        options = {
            "zone": zone,
            "store-threads": stores,
            "rpc-listen": f"127.0.0.1:{port}",
            "admin-listen": f"127.0.0.1:{port + stores}",
            "memds": self.addresses("memds"),
            "archiver": self.addresses("archiver"),
        }
        self.add_daemon("storage", f"storage-{zone}{port}", options)

    def add_daemon(self, role: str, node: str, options: dict[str, Any]) -> int:
        """Start a daemon that stop() will end, and return its process id."""
        options = {"cluster": "local", "node": node, "data": self.data / node} | options
        command = [str(self.build / f"bin/tercet-{role}")]
        command += [word for name, value in options.items() for word in (f"--{name}", str(value))]
        with open(self.data / f"{node}.log", "wb") as log:
            self.added.append(subprocess.Popen(command, stdout=log, stderr=log, env=self.env))
        return self.added[-1].pid

    def stop(self) -> None:
        for process in self.added:
            process.kill()
            process.wait()
        self.local("local", "down")

    def usage(self) -> tuple[float, float]:
        """Return the CPU seconds and the megabytes of anonymous memory of all daemons."""
        ticks = kilobytes = 0
        for pid in [d["pid"] for d in self.daemons] + [p.pid for p in self.added]:
            fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
            status = pathlib.Path(f"/proc/{pid}/status").read_text()
            ticks += int(fields[11]) + int(fields[12])
            kilobytes += int(status.split("RssAnon:")[1].split()[0])
        return ticks / os.sysconf("SC_CLK_TCK"), kilobytes / 1024

    def wait_for_table(self, name: str) -> None:
        wait_until(
            f"{name} is active",
            lambda: self.db.describe_table(TableName=name)["Table"]["TableStatus"] == "ACTIVE",
        )

    def load(self, items: int, *args: str) -> dict[str, Any]:
        command = [str(self.build / "bench/bench_load"), "--table", TABLE, "--keys", str(items)]
        command += ["--host", f"127.0.0.1:{PORT},127.0.0.1:{PORT + 1}", "--connections", "16", *args]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        require(done.stdout != "", done.stderr)
        result: dict[str, Any] = json.loads(done.stdout)
        require(result["errors"] == 0, f"{result['errors']} requests failed\n{done.stderr}")
        return result

    def scan(self, table: str, segments: int) -> Items:
        def read(segment: int) -> list[dict[str, Any]]:
            pages = self.db.get_paginator("scan").paginate(
                TableName=table, ConsistentRead=True, Segment=segment, TotalSegments=segments
            )
            return [item for page in pages for item in page["Items"]]

        with ThreadPoolExecutor(segments) as pool:
            rows = [item for part in pool.map(read, range(segments)) for item in part]
        items = {item["pk"]["S"]: item for item in rows}
        require(len(items) == len(rows), f"a Scan of {table} returned an item twice")
        return items


class Steps:
    """Prints and records the duration of each step, and what all daemons used meanwhile."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.results: dict[str, dict[str, Any]] = {}
        print(f"{'step':<20} {'seconds':>8} {'cores':>6} {'MB':>6}")

    @contextmanager
    def step(self, name: str) -> Iterator[dict[str, Any]]:
        facts: dict[str, Any] = {}
        began, cpu_before = time.monotonic(), self.cluster.usage()[0]
        yield facts
        seconds, (cpu, memory) = time.monotonic() - began, self.cluster.usage()
        cores = (cpu - cpu_before) / seconds
        text = ", ".join(f"{key} {value}" for key, value in facts.items())
        print(f"{name:<20} {seconds:8.1f} {cores:6.2f} {memory:6.0f}  {text}", flush=True)
        self.results[name] = {"seconds": seconds, "cores": cores, "megabytes": memory, **facts}


def create_table(cluster: Cluster, partitions: int) -> None:
    units = partitions * UNITS_PER_PARTITION
    cluster.db.create_table(
        TableName=TABLE,
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        ProvisionedThroughput={"ReadCapacityUnits": units, "WriteCapacityUnits": units},
    )
    cluster.wait_for_table(TABLE)


def write_items(cluster: Cluster, count: int) -> Items:
    """Write items whose values differ, in batches that each span many partitions."""
    items = {f"item-{i}": {"pk": {"S": f"item-{i}"}, "n": {"N": str(i * i)}} for i in range(count)}
    puts = [{"PutRequest": {"Item": item}} for item in items.values()]

    def write(first: int) -> None:
        done = cluster.db.batch_write_item(RequestItems={TABLE: puts[first : first + 25]})
        require(not done["UnprocessedItems"], "a batch was not written completely")

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(write, range(0, count, 25)))
    return items


def check_spread(cluster: Cluster, stores: int, partitions: int) -> dict[str, str]:
    table = next(t for t in cluster.report("tables") if t["name"] == TABLE)
    require(table["groups"] == table["led"] == partitions, f"the table is {table}")
    replicas = [r for r in cluster.report("partitions") if r["table_id"] == table["table_id"]]
    with_items = [r for r in replicas if r["items"] > 0]
    groups, nodes = {r["gid"] for r in with_items}, [r["node"] for r in with_items]
    require(len(groups) == partitions, f"only {len(groups)} partitions hold items")
    require(len(set(nodes)) == stores, f"only {len(set(nodes))} stores hold items")
    counts = [nodes.count(node) for node in set(nodes)]
    return {"replicas per store": f"{min(counts)} to {max(counts)}"}


def back_up(cluster: Cluster) -> str:
    details = cluster.db.create_backup(TableName=TABLE, BackupName="large")["BackupDetails"]
    arn: str = details["BackupArn"]

    def is_available() -> bool:
        description = cluster.db.describe_backup(BackupArn=arn)["BackupDescription"]
        return bool(description["BackupDetails"]["BackupStatus"] == "AVAILABLE")

    wait_until("the backup is available", is_available)
    return arn


def run(cluster: Cluster, a: argparse.Namespace) -> dict[str, dict[str, Any]]:
    steps = Steps(cluster)
    with steps.step("start"):
        cluster.start(a.stores, a.stores_per_process)
    with steps.step("create table"):
        create_table(cluster, a.partitions)
    with steps.step("scan empty table"):
        require(cluster.scan(TABLE, 1) == {}, "the new table has items")
    with steps.step("batch writes"):
        written = write_items(cluster, a.items)
    with steps.step("scan"):
        require(cluster.scan(TABLE, 1) == written, "a Scan differs from what was written")
    with steps.step("list partitions") as facts:
        facts.update(check_spread(cluster, a.stores, a.partitions))
    puts = ("--op", "put", "--sequential", "--seconds", str(STEP_LIMIT_S))
    for name, args in (("put", puts), ("mixed", ("--op", "mixed", "--seconds", str(a.seconds)))):
        with steps.step(name) as facts:
            result = cluster.load(a.items // 4, *args)
            facts.update({key: result[key] for key in ("requests", "errors", "p50_us", "p99_us")})
    with steps.step("parallel scan"):
        items = cluster.scan(TABLE, 7)
        require(len(items) == a.items + a.items // 4, f"the table has {len(items)} items")
        require(all(items.get(key) == item for key, item in written.items()), "an item changed")
    with steps.step("status"):
        done = cluster.ask("status", "--wait", "30")
        require(done.returncode == 0, done.stdout + done.stderr)
    with steps.step("backup"):
        arn = back_up(cluster)
    with steps.step("restore"):
        cluster.db.restore_table_from_backup(TargetTableName=RESTORED, BackupArn=arn)
        cluster.wait_for_table(RESTORED)
        require(cluster.scan(RESTORED, 7) == items, "the restored table differs")
    return steps.results


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--stores", type=int, default=100)
    parser.add_argument("--stores-per-process", type=int, default=1)
    parser.add_argument("--partitions", type=int, default=1024)
    parser.add_argument("--items", type=int, default=12000)
    parser.add_argument("--seconds", type=int, default=10, help="duration of the mixed load")
    parser.add_argument("--lease-seconds", type=int, default=20)
    parser.add_argument("--keep", action="store_true", help="keep the data and the logs")
    a = parser.parse_args()
    directory = os.environ.get("TERCET_BENCH_DIR", "/var/tmp")
    data = pathlib.Path(tempfile.mkdtemp(prefix="tercet-bench-", dir=directory))
    cluster = Cluster(a.build.resolve(), data, a.lease_seconds)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    try:
        results = run(cluster, a)
        (a.build / "bench/large-cluster.json").write_text(json.dumps(results, indent=1))
    finally:
        cluster.stop()
        if a.keep:
            print(f"the data is in {data}")
        else:
            shutil.rmtree(data, ignore_errors=True)


if __name__ == "__main__":
    main()
