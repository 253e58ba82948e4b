#!/usr/bin/env python3
"""Measure the memory and latency of storage nodes while a table grows far beyond their memory.

A local three-zone cluster receives ITEMS new items of 900 bytes, as fast as --rate and the machine allow. Nine tenths arrive in storage order, which
is fast, and the rest in random order. Each storage node's memory is sampled every second. Before and after the load, a probe writes random existing
items at PROBE_RATE, which any machine can sustain: the first probe covers a fiftieth of the table, and the second all of it. Finally, random items
are read.

The report compares the peak memory of a node with its budget (--cache-bytes plus --wal-cache-bytes plus BASE_MB for everything else), and shows the
99th percentile of both probes.

Usage: bench/macro/memory.py BUILD_DIR [--items 200000] [--rate 1000] [--cache-mb 128] [--log-cache-mb 32] [--keep]
       exits with 1 if a node exceeded its budget, or the p99 grew by more than RATIO_MAX
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory (7 GB for a million items).
"""
import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from typing import Any

import boto3

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
BASE_MB = 100  # the program, connections, the log index, recent request IDs and per-replica state
READ_SECONDS = 20
PROBE_RATE, PROBE_SECONDS, REST_SECONDS = 200, 60, 30
RATIO_MAX = 1.5
SLOWER_MAX = 4  # the load is cut short if it is this many times slower than --rate


def arguments() -> argparse.Namespace:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--items", type=int, default=200_000)
    p.add_argument("--rate", type=int, default=1000, help="new items per second")
    p.add_argument("--cache-mb", type=int, default=128)
    p.add_argument("--log-cache-mb", type=int, default=32)
    p.add_argument("--connections", type=int, default=32)
    p.add_argument("--keep", action="store_true", help="leave the cluster running")
    return p.parse_args()


def tercet(build: pathlib.Path, data: str, *args: str) -> str:
    done = subprocess.run([build / "bin/tercet", "local", *args, "--data", data], capture_output=True, text=True)
    if done.returncode:
        sys.exit(done.stderr)
    return done.stdout


def storage_pids(build: pathlib.Path, data: str) -> dict[str, int]:
    return {d["node"]: d["pid"] for d in json.loads(tercet(build, data, "ps", "--json")) if d["node"].startswith("storage")}


def memory_mb(pid: int) -> float:
    """Return the resident memory of the process, including the pages of its executable."""
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6


def make_table(name: str, units: int) -> None:
    db: Any = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{PORT}", region_name="us-east-1", aws_access_key_id="tercet",
                           aws_secret_access_key="tercet-local-secret")
    db.create_table(TableName=name, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}], BillingMode="PROVISIONED",
                    ProvisionedThroughput={"ReadCapacityUnits": units, "WriteCapacityUnits": units})
    db.get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 1, "MaxAttempts": 120})


def p99_ms(answers: list[tuple[int, int]]) -> float:
    times = sorted(us for _, us in answers)
    return times[len(times) * 99 // 100] / 1000 if times else float("nan")


def load(build: pathlib.Path, table: str, op: str, seconds: int, timeline: pathlib.Path, items: int, rate: int,
         connections: int, *more: str) -> subprocess.Popen[str]:
    return subprocess.Popen([build / "bench/bench_load", "--host", f"127.0.0.1:{PORT},127.0.0.1:{PORT + 1}", "--table", table, "--op", op,
                             "--seconds", str(seconds), "--keys", str(items), "--rate", str(rate), "--timeline", str(timeline),
                             "--connections", str(connections), *more],
                            stdout=subprocess.PIPE, text=True)


def probe(build: pathlib.Path, folder: pathlib.Path, items: int) -> float:
    """Write random items among the first `items`, and return the 99th percentile latency in ms."""
    timeline = folder / f"probe-{items}"
    time.sleep(REST_SECONDS)  # let the checkpoints of the previous load finish
    load(build, "bench", "put", PROBE_SECONDS, timeline, items, PROBE_RATE, 4).wait()
    return p99_ms(read_timeline(timeline))


def watch(process: subprocess.Popen[str], pids: dict[str, int], most: dict[str, float], timeline: pathlib.Path) -> dict[str, Any]:
    """Sample memory until the load ends, and print progress every minute."""
    began = told = time.monotonic()
    while process.poll() is None:
        time.sleep(1)
        for node, pid in pids.items():
            most[node] = max(most.get(node, 0.0), memory_mb(pid))
        if time.monotonic() - told >= 60:
            told = time.monotonic()
            answers = sum(1 for _ in timeline.open())
            print(f"  {told - began:5.0f} s: {answers:,} answers, memory {max(most.values()):.0f} MB", flush=True)
    result: dict[str, Any] = json.loads(process.stdout.read() if process.stdout else "{}")
    return result


def read_timeline(path: pathlib.Path) -> list[tuple[int, int]]:
    rows = [line.split() for line in path.open()]  # the last line may be incomplete
    return [(int(row[0]), int(row[1])) for row in rows if len(row) == 3 and row[2] == "1"]


def main() -> int:
    args = arguments()
    build = args.build.resolve()
    os.environ.update(TERCET_CACHE_BYTES=f"{args.cache_mb}M", TERCET_WAL_CACHE_BYTES=f"{args.log_cache_mb}M", TERCET_ACCOUNT_UNITS_MAX="1000000000")
    data = tempfile.mkdtemp(prefix="memory-", dir=os.environ.get("TERCET_BENCH_DIR"))
    timeline = pathlib.Path(data) / "timeline"
    tercet(build, data, "up", "--port", str(PORT))
    try:
        make_table("bench", max(4000, 4 * args.rate))
        pids, most = storage_pids(build, data), {}  # type: dict[str, int], dict[str, float]
        idle = max(memory_mb(pid) for pid in pids.values())
        seconds = SLOWER_MAX * -(-args.items // args.rate)  # an upper bound; the load ends with the last item
        few = max(args.items // 50, 1000)
        load(build, "bench", "put", seconds, timeline, few, args.rate, args.connections, "--sequential").wait()
        first = probe(build, pathlib.Path(data), few)
        ordered = args.items * 9 // 10
        put = watch(load(build, "bench", "put", seconds, timeline, ordered, args.rate, args.connections, "--sequential", "--stored"), pids, most, timeline)
        rest = watch(load(build, "bench", "put", seconds, timeline, args.items - ordered, args.rate, args.connections, "--sequential", "--first", str(ordered)),
                     pids, most, timeline)
        last = probe(build, pathlib.Path(data), args.items)
        writing = max(most.values())
        get = watch(load(build, "bench", "get", READ_SECONDS, timeline, args.items, args.rate, args.connections), pids, most, timeline)
    finally:
        if not args.keep:
            tercet(build, data, "down")
            subprocess.run(["rm", "-rf", data], check=True)
    budget = args.cache_mb * 1.048576 + args.log_cache_mb * 1.048576 + BASE_MB
    print(f"{args.items:,} items of 900 bytes, in order {put['rate']}/s, then {rest['rate']}/s; {put['errors'] + rest['errors']} errors")
    print(f"memory of a storage node, MB: budget {budget:.0f}; idle {idle:.0f}; peak while writing {writing:.0f}, and reading "
          f"{max(most.values()):.0f}")
    print(f"p99 of {PROBE_RATE} writes a second, ms: {first:.1f} with {few:,} items, {last:.1f} with all, ratio {last / first:.2f}; of reads at "
          f"full speed {get['p99_us'] / 1000:.1f}")
    return 0 if max(most.values()) <= budget and last / first <= RATIO_MAX else 1


if __name__ == "__main__":
    sys.exit(main())
