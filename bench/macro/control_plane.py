#!/usr/bin/env python3
"""Measure autoadmin's work for one CreateTable, and at rest, beside few and beside many tables.

A local three-zone cluster is filled with tables of one partition. At each size, the benchmark creates further tables one at a time, and divides all that
autoadmin did meanwhile, background work included, by their number. It fails if the bytes or the CPU time per table more than double.

Usage: bench/macro/control_plane.py BUILD_DIR [--few 10] [--many 10000] [--made 40] [--idle 10]
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory.
"""
import argparse
import concurrent.futures
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any

import boto3

from create import PORT, make

FILL_THREADS = 4
SETTLE_SECONDS = 12  # autoadmin's rounds are more frequent for ten seconds after an action
RATIO_MAX = 2


def metric(autoadmin: dict[str, Any], name: str) -> float:
    with urllib.request.urlopen(f"http://127.0.0.1:{autoadmin['admin_port']}/metrics") as response:
        lines: list[str] = response.read().decode().splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"tercet_autoadmin_{name} "))


def cpu_ms(autoadmin: dict[str, Any]) -> float:
    return sum(int(p.read_text().split()[0]) for p in pathlib.Path(f"/proc/{autoadmin['pid']}/task").glob("*/schedstat")) / 1e6


def fill(db: Any, first: int, end: int) -> None:
    """Create tables without waiting for each, and then wait for the last one."""
    def create(number: int) -> None:
        db.create_table(TableName=f"before-{number}", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])

    with concurrent.futures.ThreadPoolExecutor(FILL_THREADS) as pool:
        list(pool.map(create, range(first, end - 1)))
    make(db, f"before-{end - 1}")


def measure(db: Any, autoadmin: dict[str, Any], tables: int, made: int, idle_s: float) -> tuple[float, float]:
    """Print one row, and return the bytes and CPU time per new table. Reading a metric costs CPU time, so that is done outside the intervals."""
    time.sleep(SETTLE_SECONDS)
    read, cpu = metric(autoadmin, "read_bytes_total"), cpu_ms(autoadmin)
    time.sleep(idle_s)
    idle_cpu = (cpu_ms(autoadmin) - cpu) / idle_s / 10
    idle_read = (metric(autoadmin, "read_bytes_total") - read) / idle_s
    read, cpu = metric(autoadmin, "read_bytes_total"), cpu_ms(autoadmin)
    times = sorted(make(db, f"made-{tables}-{i}") for i in range(made))
    cpu = (cpu_ms(autoadmin) - cpu) / made
    read = (metric(autoadmin, "read_bytes_total") - read) / made
    print(f"{tables:7} {read / 1000:14.1f} {cpu:14.2f} {times[made // 2]:14.0f} {idle_read / 1000:14.1f} {idle_cpu:14.2f}", flush=True)
    return read, cpu


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--few", type=int, default=10, help="number of tables at the first measurement")
    p.add_argument("--many", type=int, default=10000, help="number of tables at the second measurement")
    p.add_argument("--made", type=int, default=40, help="number of tables to create in each measurement")
    p.add_argument("--idle", type=float, default=10, help="seconds for which to measure the cluster at rest")
    args = p.parse_args()
    if not 0 < args.few < args.many - args.made:
        p.error("--many must exceed the sum of --few and --made")
    tercet = args.build.resolve() / "bin/tercet"
    os.environ["TERCET_TABLES_MAX"] = str(2 * args.many)
    with tempfile.TemporaryDirectory(prefix="control-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        subprocess.run([tercet, "local", "up", "--data", data, "--port", str(PORT)], check=True, stdout=subprocess.DEVNULL)
        try:
            daemons = json.loads(subprocess.run([tercet, "local", "ps", "--data", data, "--json"], check=True, capture_output=True).stdout)
            autoadmin = next(d for d in daemons if d["daemon"].endswith("autoadmin"))
            db: Any = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{PORT}", region_name="us-east-1", aws_access_key_id="tercet",
                                   aws_secret_access_key="tercet-local-secret")
            print(f"{'tables':>7}", *(f"{title:>14}" for title in ("KB per table", "CPU ms each", "ms to ACTIVE", "idle KB/s", "idle CPU %")))
            fill(db, 0, args.few)
            few = measure(db, autoadmin, args.few, args.made, args.idle)
            fill(db, args.few + args.made, args.many)
            many = measure(db, autoadmin, args.many, args.made, args.idle)
            corrections = metric(autoadmin, "corrections_total")
        finally:
            subprocess.run([tercet, "local", "down", "--data", data], check=True, stdout=subprocess.DEVNULL)
    ratios = [b / a for a, b in zip(few, many, strict=True)]
    print(f"from {args.few} to {args.many} tables: {ratios[0]:.2f} times the bytes, {ratios[1]:.2f} times the CPU time, {corrections:.0f} corrections")
    sys.exit(max(ratios) > RATIO_MAX or corrections > 0)


if __name__ == "__main__":
    main()
