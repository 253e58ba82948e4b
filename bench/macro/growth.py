#!/usr/bin/env python3
"""Measure a whole storage node while a table grows far beyond its cache.

A local three-zone cluster receives new items of 900 bytes in random order, until the table is --times as large as the cache. The rate of the last
inserts is compared with that of a second table that fits in the cache, in alternating rounds. YCSB workloads A (half updates) and B (5 % updates) then
run with uniformly distributed keys, and their latencies are plotted over time. Finally, nine items in ten are deleted.

Bytes written are those that one storage node passes to write calls, including its log, per byte of items. The operating system's page cache is not
limited, so reads that miss the node's cache may not reach the disk.

Usage: bench/macro/growth.py BUILD_DIR [--times 30] [--cache-mb 64] [--seconds 30]
       exits with 1 if a target is missed; writes BUILD_DIR/bench/growth.png
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory (15 GB with the defaults).
"""
import argparse
import collections
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

from memory import PORT, make_table, read_timeline, storage_pids, tercet

ITEM_BYTES = 900
UNITS = 20_000  # high enough that the table is not throttled
ROUNDS = 5
WRITTEN_MAX, SPACE_MAX, INSERT_RATIO_MIN = 7.0, 3.0, 0.7
CHECKPOINT_SECONDS = 10

Series = list[tuple[int, float, float]]  # second, median and 99th percentile in ms


def arguments() -> argparse.Namespace:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--times", type=float, default=30, help="size of the table as a multiple of the cache")
    p.add_argument("--cache-mb", type=int, default=64, help="at least 64")
    p.add_argument("--seconds", type=int, default=30, help="duration of each YCSB workload")
    p.add_argument("--rate", type=int, default=2000, help="requests per second of each YCSB workload")
    return p.parse_args()


def start_load(build: pathlib.Path, table: str, op: str, keys: int, *more: object) -> subprocess.Popen[str]:
    return subprocess.Popen([build / "bench/bench_load", "--host", f"127.0.0.1:{PORT},127.0.0.1:{PORT + 1}", "--table", table, "--op", op,
                             "--keys", str(keys), *map(str, more)], stdout=subprocess.PIPE, text=True)


def result_of(load: subprocess.Popen[str]) -> dict[str, Any]:
    result: dict[str, Any] = json.loads(load.communicate()[0])
    if result["errors"]:
        sys.exit(f"{result['errors']} requests failed")
    return result


def write_range(build: pathlib.Path, table: str, op: str, first: int, count: int) -> float:
    """Put or delete these items, 25 per request, and return the seconds that it took. Their storage keys are hashes, so the order is random."""
    began = time.monotonic()
    result_of(start_load(build, table, op, count // 25, "--first", first // 25, "--sequential", "--seconds", 100_000, "--connections", 16))
    return time.monotonic() - began


def written_bytes(pid: int) -> int:
    return int(pathlib.Path(f"/proc/{pid}/io").read_text().split("wchar:")[1].split()[0])


def tree_bytes(node: pathlib.Path) -> int:
    """Wait until the last checkpoints and compactions have ended, and return the disk space of the node's trees."""
    time.sleep(CHECKPOINT_SECONDS + 2)
    while list(node.glob("*.part")):
        time.sleep(1)
    return sum(path.stat().st_blocks * 512 for path in node.glob("replica-*.tree*"))


def insert_ratio(build: pathlib.Path, first: int, count: int) -> float:
    """Insert `count` items into each table, and return the large table's rate relative to the small one's."""
    step = count // ROUNDS
    times = [(write_range(build, "small", "batch-put", i * step, step), write_range(build, "large", "batch-put", first + i * step, step))
             for i in range(ROUNDS)]
    return sum(small for small, _ in times) / sum(large for _, large in times)


def series_of(path: pathlib.Path) -> Series:
    answers = read_timeline(path)
    began, seconds = min(at for at, _ in answers), collections.defaultdict(list)
    for at, us in answers:
        seconds[(at - began) // 1000].append(us / 1000)
    return [(second, sorted(ms)[len(ms) // 2], sorted(ms)[len(ms) * 99 // 100]) for second, ms in sorted(seconds.items())]


def run_workload(args: argparse.Namespace, folder: pathlib.Path, name: str, updates: float, items: int) -> dict[str, Series]:
    loads = {kind: start_load(args.build, "large", op, items, "--seconds", args.seconds, "--rate", round(args.rate * share), "--timeline", folder / kind)
             for kind, op, share in (("reads", "get", 1 - updates), ("updates", "put", updates))}
    for kind, load in loads.items():
        result = result_of(load)
        print(f"YCSB {name}, {kind}: {result['rate']}/s, p50 {result['p50_us'] / 1000:.2f} ms, p99 {result['p99_us'] / 1000:.2f} ms", flush=True)
    return {kind: series_of(folder / kind) for kind in loads}


def draw(workloads: dict[str, dict[str, Series]], title: str, path: pathlib.Path) -> None:
    from matplotlib.figure import Figure
    figure = Figure(figsize=(10, 4), layout="constrained")
    figure.suptitle(title)
    for axes, (name, kinds) in zip(figure.subplots(1, len(workloads), sharey=True), workloads.items()):
        for color, (kind, series) in enumerate(kinds.items()):
            seconds, medians, tails = zip(*series)
            axes.plot(seconds, medians, color=f"C{color}", label=f"{kind}, p50")
            axes.plot(seconds, tails, color=f"C{color}", linestyle="--", label=f"{kind}, p99")
        axes.set(title=f"YCSB {name}", xlabel="seconds", ylabel="ms", yscale="log")
        axes.legend()
    figure.savefig(path, dpi=90)


def measure(args: argparse.Namespace, data: pathlib.Path) -> bool:
    small = (args.cache_mb << 20) // ITEM_BYTES // 2 // (250 * ROUNDS) * 250 * ROUNDS
    items = int(2 * args.times) * small
    pid, node = storage_pids(args.build, str(data))["storage-a"], data / "storage-a"
    make_table("large", UNITS)
    before = written_bytes(pid)
    seconds = write_range(args.build, "large", "batch-put", 0, items - small)
    full = tree_bytes(node) / ((items - small) * ITEM_BYTES)
    written = (written_bytes(pid) - before) / ((items - small) * ITEM_BYTES)
    print(f"{items - small:,} inserts at {(items - small) / seconds:,.0f}/s: {written:.1f} bytes written and {full:.2f} on disk per byte", flush=True)
    make_table("small", UNITS)
    ratio = insert_ratio(args.build, items - small, small)
    print(f"inserts at {args.times:g} times the cache: {ratio:.0%} of the rate in the cache", flush=True)
    workloads = {name: run_workload(args, data, name, updates, items) for name, updates in (("A", 0.5), ("B", 0.05))}
    draw(workloads, f"{items:,} items, {args.times:g} times the cache, {args.rate:,} requests per second", args.build / "bench/growth.png")
    write_range(args.build, "small", "batch-delete", 0, small)
    write_range(args.build, "large", "batch-delete", items // 10, items - items // 10)
    space = tree_bytes(node) / (items // 10 * ITEM_BYTES)
    print(f"after deleting 90 %: {space:.2f} bytes on disk per live byte")
    return written <= WRITTEN_MAX and space <= SPACE_MAX and ratio >= INSERT_RATIO_MIN


def main() -> int:
    args = arguments()
    args.build = args.build.resolve()
    os.environ.update(TERCET_CACHE_BYTES=f"{args.cache_mb}M", TERCET_CHECKPOINT_INTERVAL_MS=f"{CHECKPOINT_SECONDS}s", TERCET_PARTITION_READ_UNITS="0",
                      TERCET_PARTITION_WRITE_UNITS="0")
    data = tempfile.mkdtemp(prefix="growth-", dir=os.environ.get("TERCET_BENCH_DIR"))
    tercet(args.build, data, "up", "--port", str(PORT))
    try:
        return 0 if measure(args, pathlib.Path(data)) else 1
    finally:
        tercet(args.build, data, "down")
        shutil.rmtree(data)


if __name__ == "__main__":
    sys.exit(main())
