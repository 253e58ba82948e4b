#!/usr/bin/env python3
"""How a table that is read from a slow disk affects a cached item of another table.

A local cluster with a cache of 64 MB gets a table three times that size. Every read of a B-tree file then takes --read-ms (slow_disk.c). One
connection reads a cached item of a second table: alone, beside 24 connections that read random items of the large table, beside nine clients
that scan it, while single reads hang for 3 s, and while tables are created and deleted with 150 ms per sync of a replica's file.

Usage: bench/macro/cold_reads.py BUILD [OLD_BUILD] [--seconds 8] [--read-ms 50]
       OLD_BUILD needs bin/ only. Writes BUILD/bench/cold_reads.json, and exits with 1 if BUILD misses a target.
TERCET_BENCH_PORT: first port; TERCET_BENCH_DIR: where the data goes.
"""
import argparse
import concurrent.futures
import ctypes
import dataclasses
import json
import mmap
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from typing import Any

import boto3
import botocore.config
import botocore.exceptions

from low_load import PORT, Cluster, running_cluster

ITEMS, ITEM_BYTES, UNITS = 50_000, 3_900, 40_000
COLD_READERS, SCANNERS, SEGMENTS = 24, 9, 64
HOT_RATE = 100
HANG_S, SYNC_MS = 3, 150
RISE_MS_MAX, IN_FLIGHT_MIN = 25, 12


class Control(ctypes.Structure):
    """The memory that slow_disk.c shares."""
    _fields_ = [("delay_us", ctypes.c_int64), ("hang_us", ctypes.c_int64), ("slept_us", ctypes.c_int64), ("sync_us", ctypes.c_int64)]


@dataclasses.dataclass
class Row:
    p50_ms: float
    p90_ms: float
    max_ms: float
    errors: int
    cold_rate: float  # items, Scan pages or tables per second
    in_flight: float  # mean over the phase, on all three disks
    elections: int


def client() -> Any:
    return boto3.session.Session().client("dynamodb", endpoint_url=f"http://127.0.0.1:{PORT}", region_name="us-east-1", aws_access_key_id="tercet",
                                          aws_secret_access_key="tercet-local-secret", config=botocore.config.Config(retries={"max_attempts": 0}))


def load(cluster: Cluster, table: str, op: str, keys: int, *args: str) -> dict[str, Any]:
    command = [str(cluster.load_program), "--host", f"127.0.0.1:{PORT}", "--table", table, "--op", op, "--keys", str(keys), *args]
    result: dict[str, Any] = json.loads(subprocess.run(command, capture_output=True, text=True, check=False).stdout)
    return result


def create_table(cluster: Cluster, name: str, units: int, items: int) -> None:
    db = client()
    db.create_table(TableName=name, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
                    ProvisionedThroughput={"ReadCapacityUnits": units, "WriteCapacityUnits": units})
    db.get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 1})
    put = load(cluster, name, "put", items, "--sequential", "--stored", "--bytes", str(ITEM_BYTES), "--seconds", "300")
    if put["errors"]:
        sys.exit(f"{put['errors']} writes to the table {name} failed")


def count_elections(cluster: Cluster) -> int:
    """Counts the elections that were started because a leader was not heard."""
    count = 0
    for daemon in json.loads(cluster.tercet("ps", "--json")):
        if daemon["node"].startswith("storage"):
            with urllib.request.urlopen(f"http://127.0.0.1:{daemon['admin_port']}/metrics", timeout=30) as page:
                count += sum(int(line.split()[-1]) for line in page.read().decode().splitlines() if line.startswith("tercet_storage_elections_total"))
    return count


def read_cold(cluster: Cluster, seconds: int) -> float:
    return float(load(cluster, "cold", "get", ITEMS, "--connections", str(COLD_READERS), "--seconds", str(seconds))["rate"])


def scan_cold(seconds: int) -> float:
    began = time.monotonic()

    def scan(seed: int) -> int:
        db, segments, pages = client(), random.Random(seed), 0
        while time.monotonic() < began + seconds:
            try:
                db.scan(TableName="cold", Select="COUNT", Segment=segments.randrange(SEGMENTS), TotalSegments=SEGMENTS)
                pages += 1
            except botocore.exceptions.ClientError:
                pass  # a page that fails only lowers the rate
        return pages

    with concurrent.futures.ThreadPoolExecutor(SCANNERS) as pool:
        return sum(pool.map(scan, range(SCANNERS))) / (time.monotonic() - began)


def hang_reads(cluster: Cluster, control: Control, seconds: int) -> float:
    """Makes one read hang in each of the first seconds, so that it hits several nodes."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        rate = pool.submit(read_cold, cluster, seconds)
        for _ in range(max(1, seconds - HANG_S - 1)):
            time.sleep(1)
            control.hang_us = HANG_S * 1_000_000
        return rate.result()


def cycle_tables(cluster: Cluster, control: Control, seconds: int) -> float:
    began, count = time.monotonic(), 0
    control.sync_us = SYNC_MS * 1000
    while time.monotonic() < began + seconds:
        create_table(cluster, f"new-{count}", 3000, 1)
        client().delete_table(TableName=f"new-{count}")
        count += 1
    control.sync_us = 0
    return count / (time.monotonic() - began)


def run_phase(cluster: Cluster, control: Control, seconds: int, beside: Callable[[], float]) -> Row:
    timeline = pathlib.Path(cluster.data) / "timeline"
    elections, slept_us, began = count_elections(cluster), control.slept_us, time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        cold = pool.submit(beside)
        hot = load(cluster, "hot", "get", 1, "--connections", "1", "--rate", str(HOT_RATE), "--seconds", str(seconds), "--timeline", str(timeline))
        cold_rate = cold.result()
    in_flight = (control.slept_us - slept_us) / 1e6 / (time.monotonic() - began)
    time.sleep(2)  # let the reads end and the metrics catch up
    ms = sorted(int(line.split()[1]) / 1000 for line in timeline.read_text().splitlines()) or [seconds * 1000.0]
    return Row(ms[len(ms) // 2], ms[len(ms) * 9 // 10], ms[-1], hot["errors"], cold_rate, in_flight, count_elections(cluster) - elections)


def measure(build: pathlib.Path, bench: pathlib.Path, seconds: int, read_ms: int) -> dict[str, Row]:
    with tempfile.NamedTemporaryFile() as shared:
        shared.truncate(ctypes.sizeof(Control))
        control = Control.from_buffer(mmap.mmap(shared.fileno(), 0))
        os.environ.update(LD_PRELOAD=str(bench / "bench_slow_disk.so"), TERCET_SLOW_DISK=shared.name, TERCET_CACHE_BYTES="64M",
                          TERCET_CHECKPOINT_INTERVAL_MS="2000", TERCET_ACCOUNT_UNITS_MAX="1000000000")
        with running_cluster(build, bench / "bench_load") as cluster:
            create_table(cluster, "cold", UNITS, ITEMS)
            create_table(cluster, "hot", 1000, 1)
            time.sleep(8)  # until the items are checkpointed and the leaders are spread
            control.delay_us = read_ms * 1000
            phases: dict[str, Callable[[], float]] = {
                "alone": lambda: 0.0,
                "cold reads": lambda: read_cold(cluster, seconds),
                "scans": lambda: scan_cold(seconds),
                "hanging reads": lambda: hang_reads(cluster, control, seconds),
                "slow syncs": lambda: cycle_tables(cluster, control, seconds),
            }
            rows = {name: run_phase(cluster, control, seconds, beside) for name, beside in phases.items()}
            control.delay_us = 0
            return rows


def missed_targets(rows: dict[str, Row]) -> list[str]:
    missed = [f"{name}: p90 rose by more than {RISE_MS_MAX} ms" for name, row in rows.items() if row.p90_ms > rows["alone"].p90_ms + RISE_MS_MAX]
    # The groups of new tables begin with an election.
    missed += [f"{name}: {row.elections} elections, {row.errors} errors" for name, row in rows.items()
               if (row.elections and name != "slow syncs") or row.errors]
    if rows["cold reads"].in_flight < IN_FLIGHT_MIN:
        missed.append(f"cold reads: fewer than {IN_FLIGHT_MIN} reads in flight")
    return missed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", type=pathlib.Path, nargs="+")
    parser.add_argument("--seconds", type=int, default=8)
    parser.add_argument("--read-ms", type=int, default=50)
    args = parser.parse_args()
    bench = args.builds[0].resolve() / "bench"
    results = {}
    for build in args.builds:
        rows = results[str(build)] = measure(build.resolve(), bench, args.seconds, args.read_ms)
        print(f"{build}\n{'cached item':14}{'p50 ms':>9}{'p90 ms':>9}{'max ms':>9}{'errors':>8}{'cold/s':>9}{'in flight':>11}{'elections':>11}")
        for name, r in rows.items():
            print(f"{name:14}{r.p50_ms:9.1f}{r.p90_ms:9.1f}{r.max_ms:9.1f}{r.errors:8}{r.cold_rate:9.1f}{r.in_flight:11.1f}{r.elections:11}", flush=True)
    (bench / "cold_reads.json").write_text(json.dumps(results, default=dataclasses.asdict, indent=1))
    missed = missed_targets(results[str(args.builds[0])])
    print("\n".join(missed) or "all targets are met")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
