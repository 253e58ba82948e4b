#!/usr/bin/env python3
"""Compare transactions with PutItem and GetItem in alternating rounds: CPU of all daemons, p50 and p99.

Usage: bench/macro/transactions.py BUILD_DIR [--rounds 5] [--seconds 3] [--connections 16]
"near" puts all items in one partition. "far" puts each item in a different partition, as long as there are enough partitions.
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory.
"""
import argparse
import os
import pathlib
import statistics
import tempfile
from typing import Any

import compare

ROWS = [("PutItem", "plain", ["--op", "put"]), ("GetItem strong", "plain", ["--op", "get"])]
for verb, op in (("write", "transact-put"), ("read", "transact-get")):
    ROWS += [(f"{verb} 2 items, near", "ranged", ["--op", op, "--actions", "2", "--ranged"]),
             (f"{verb} 10 items, near", "ranged", ["--op", op, "--actions", "10", "--ranged"])]
    ROWS += [(f"{verb} {n} items, far", "plain", ["--op", op, "--actions", str(n)]) for n in (2, 10, 100)]
ROWS += [(f"{name}, token", table, [*options, "--tokens"]) for name, table, options in ROWS if name.startswith(("write 2 ", "write 10 "))]


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--rounds", type=int, default=5)
    p.add_argument("--seconds", type=int, default=3)
    p.add_argument("--connections", type=int, default=16)
    args = p.parse_args()
    results: dict[str, list[dict[str, Any]]] = {name: [] for name, _, _ in ROWS}
    with tempfile.TemporaryDirectory(prefix="transactions-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        side = compare.Side("new", args.build, data, compare.PORT, args.build.resolve() / "bench/bench_load")
        try:
            side.up()
            side.fill()
            for _ in range(args.rounds):
                for name, table, options in ROWS:
                    results[name].append(side.measure(table, options, args.seconds, args.connections))
        finally:
            side.tercet("local", "down")
    put = statistics.median(r["cpu_us_per_op"] for r in results["PutItem"])
    print(f"{args.connections} connections, median of {args.rounds} rounds (min..max)")
    print(f"{'':<28} {'req/s':>8} {'p50 ms':>7} {'p99 ms':>7} {'CPU us':>22} {'x PutItem':>9} {'failed':>6}")
    for name, rounds in results.items():
        def median(key: str, rounds: list[dict[str, Any]] = rounds) -> float:
            return float(statistics.median(r[key] for r in rounds))
        cpu = compare.spread([r["cpu_us_per_op"] for r in rounds], 0)
        print(f"{name:<28} {median('rate'):>8.0f} {median('p50_us') / 1e3:>7.1f} {median('p99_us') / 1e3:>7.1f} {cpu:>22} "
              f"{median('cpu_us_per_op') / put:>9.1f} {sum(r['errors'] for r in rounds):>6}")


if __name__ == "__main__":
    main()
