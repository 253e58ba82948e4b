#!/usr/bin/env python3
"""Measure how latency grows with load: YCSB workloads at 10 to 80 % of the machine's peak throughput.

Reads and updates are reported separately, as a table and a plot. The table includes CPU steal time, because on a virtual machine every response is
delayed while the host runs other guests.

The client has its own processor, as it would on a separate machine. With --shared it competes with the daemons' threads, and that delay counts as
server latency. Each load level runs for several rounds; the figures are medians, with the minimum and maximum of p99/p50.

Usage: bench/macro/saturation.py BUILD_DIR [--workloads ab] [--seconds 6] [--rounds 3] [--shared] [--store-threads N]
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory.
"""
import argparse
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
from typing import Any

import boto3

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
PERCENTS = (10, 20, 40, 60, 80)
ANSWER = re.compile(r"(\d+) requests per second.*throttled (\d+), failed (\d+)")
KIND = re.compile(r"^  (\S+) +\d+   median +([\d.]+) ms   p99 +([\d.]+) ms", re.MULTILINE)

Kinds = dict[str, tuple[float, float]]  # reads, updates: median and 99th percentile in ms


def make_table(url: str) -> None:
    """Create a table with enough partitions for this machine's peak throughput, so that none is split during the run."""
    db: Any = boto3.client("dynamodb", endpoint_url=url, region_name="us-east-1", aws_access_key_id="tercet", aws_secret_access_key="tercet-local-secret")
    db.create_table(TableName="tercet-bench", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}, {"AttributeName": "sk", "AttributeType": "N"}],
                    ProvisionedThroughput={"ReadCapacityUnits": 36000, "WriteCapacityUnits": 12000})
    db.get_waiter("table_exists").wait(TableName="tercet-bench")


def run_workload(tercet: pathlib.Path, url: str, workload: str, seconds: int, rate: int | None) -> tuple[int, Kinds]:
    """Run a workload. Return its requests per second and its latencies."""
    limit = ["--rate", str(rate)] if rate else []
    done = subprocess.run([tercet, "bench", workload, "--endpoint", url, "--seconds", str(seconds), "--records", "50000", *limit],
                          check=True, capture_output=True, text=True)
    found = ANSWER.search(done.stdout)
    assert found, done.stdout
    if int(found[2]) + int(found[3]):
        print(f"  throttled {found[2]}, failed {found[3]}")
    return int(found[1]), {kind: (float(p50), float(p99)) for kind, p50, p99 in KIND.findall(done.stdout)}


def processors() -> tuple[int, int]:
    """Return the CPU ticks since boot: the total, and those stolen by the host."""
    ticks = [int(n) for n in pathlib.Path("/proc/stat").read_text(encoding="ascii").split("\n", 1)[0].split()[1:9]]
    return sum(ticks), ticks[7]


def measure(tercet: pathlib.Path, url: str, workload: str, rate: int, args: argparse.Namespace) -> Kinds:
    """Measure one load level, and print the remaining columns of its row."""
    before = processors()
    rounds = [run_workload(tercet, url, workload, args.seconds, rate) for _ in range(args.rounds)]
    ticks, taken = (now - then for now, then in zip(processors(), before))
    print(f"{statistics.median(served for served, _ in rounds):>9.0f} {taken / ticks:>9.1%}", end="")
    medians = {}
    for kind in rounds[0][1]:
        times = [kinds[kind] for _, kinds in rounds]
        ratios = [slow / usual for usual, slow in times]
        p50, p99 = medians[kind] = statistics.median(t[0] for t in times), statistics.median(t[1] for t in times)
        print(f"   {kind} {p50:.2f} {p99:.2f} {statistics.median(ratios):.1f} ({min(ratios):.1f}..{max(ratios):.1f})", end="")
    print(flush=True)
    return medians


def draw(rows: dict[str, list[Kinds]], path: pathlib.Path) -> None:
    import matplotlib
    matplotlib.use("Agg")
    import matplotlib.pyplot as plt
    _, axes = plt.subplots(1, len(rows), figsize=(6 * len(rows), 4), squeeze=False)
    for ax, (workload, points) in zip(axes[0], rows.items()):
        for color, kind in zip(("tab:green", "tab:blue"), points[0]):
            for column, (label, style) in enumerate((("median", "-"), ("99 of 100", "--"))):
                ax.plot(PERCENTS, [p[kind][column] for p in points], style, color=color, marker="o", label=f"{kind}, {label}")
        ax.set(title=f"workload {workload}", xlabel="% of saturation", ylabel="ms", ylim=(0, None))
        ax.legend()
    plt.tight_layout()
    plt.savefig(path)


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--workloads", default="ab")
    p.add_argument("--seconds", type=int, default=6, help="duration of each run")
    p.add_argument("--rounds", type=int, default=3)
    p.add_argument("--shared", action="store_true", help="client and daemons use all processors")
    p.add_argument("--store-threads", type=int, default=1)
    args = p.parse_args()
    tercet, url = args.build.resolve() / "bin/tercet", f"http://127.0.0.1:{PORT}"
    rows: dict[str, list[Kinds]] = {}
    cpus = sorted(os.sched_getaffinity(0))
    apart = len(cpus) > 1 and not args.shared
    os.sched_setaffinity(0, cpus[:-1] if apart else cpus)  # children inherit it
    with tempfile.TemporaryDirectory(prefix="saturation-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        subprocess.run([tercet, "local", "up", "--data", data, "--port", str(PORT), "--store-threads", str(args.store_threads)], check=True,
                       stdout=subprocess.DEVNULL)
        try:
            os.sched_setaffinity(0, cpus[-1:] if apart else cpus)
            make_table(url)
            for workload in args.workloads:
                run_workload(tercet, url, workload, 3, None)
                full = max(run_workload(tercet, url, workload, args.seconds, None)[0] for _ in range(2))
                print(f"\nworkload {workload}: {full} per second\n{'load':>5} {'req/s':>9}  {'CPU steal':>9}  p50 ms, p99 ms, p99/p50")
                rows[workload] = []
                for percent in PERCENTS:
                    print(f"{percent:>4}% ", end="")
                    rows[workload].append(measure(tercet, url, workload, full * percent // 100, args))
        finally:
            subprocess.run([tercet, "local", "down", "--data", data], check=True, stdout=subprocess.DEVNULL)
    picture = args.build.resolve() / "bench/saturation.png"
    draw(rows, picture)
    print(f"\n{picture}")


if __name__ == "__main__":
    main()
