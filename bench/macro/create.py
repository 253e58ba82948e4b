#!/usr/bin/env python3
"""Measure the time from CreateTable to ACTIVE in a local three-zone cluster that already has other tables.

Usage: bench/macro/create.py BUILD_DIR [--tables 100] [--made 50]
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory.
"""
import argparse
import os
import pathlib
import subprocess
import tempfile
import time
from typing import Any

import boto3

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
LOOK_SECONDS = 0.005


def make(db: Any, name: str) -> float:
    """Create a table and return the milliseconds until it is ACTIVE."""
    began = time.monotonic()
    db.create_table(TableName=name, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
    while db.describe_table(TableName=name)["Table"]["TableStatus"] != "ACTIVE":
        time.sleep(LOOK_SECONDS)
    return (time.monotonic() - began) * 1000


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--tables", type=int, default=100, help="number of tables to create before measuring")
    p.add_argument("--made", type=int, default=50, help="number of tables to create and measure, one at a time")
    args = p.parse_args()
    tercet = args.build.resolve() / "bin/tercet"
    with tempfile.TemporaryDirectory(prefix="create-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        subprocess.run([tercet, "local", "up", "--data", data, "--port", str(PORT)], check=True, stdout=subprocess.DEVNULL)
        try:
            db: Any = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{PORT}", region_name="us-east-1", aws_access_key_id="tercet",
                                   aws_secret_access_key="tercet-local-secret")
            for i in range(args.tables):
                make(db, f"before-{i}")
            times = sorted(make(db, f"made-{i}") for i in range(args.made))
        finally:
            subprocess.run([tercet, "local", "down", "--data", data], check=True)
    p50, p99 = times[len(times) // 2], times[len(times) * 99 // 100]
    print(f"{args.made} new tables, {args.tables} existing: ms until ACTIVE p50 {p50:.0f}, p99 {p99:.0f}, max {times[-1]:.0f}")


if __name__ == "__main__":
    main()
