#!/usr/bin/env python3
"""Compare the CPU cost of a PutItem on an encrypted cluster with that on a plain one.

The clusters take their loads in alternating slices of about 100 ms. The figures are the CPU time of all daemons per request. Every replica
writes a checkpoint in each round, which is more often than by default. The exit status is 1 if a request fails or the median ratio
exceeds 1.12.

TERCET_BENCH_PORT: first port of the clusters; TERCET_BENCH_DIR: their data directory.
"""
import argparse
import os
import pathlib
import statistics
import sys
import tempfile

import compare

RATIO_MAX = 1.12
FORMS = {"plain": ["--no-encryption"], "encrypted": ["--root-key", "development"]}
TREE_MAGICS = {"plain": b"TCBS", "encrypted": b"TCBE"}


def require_form(side: compare.Side) -> None:
    magics = {path.read_bytes()[4:8] for path in pathlib.Path(side.data).glob("*/replica-*.tree")}
    if magics != {TREE_MAGICS[side.name]}:
        sys.exit(f"the trees of the {side.name} cluster have the wrong format: {magics}")


def measure_round(sides: list[compare.Side], seconds: int, connections: int) -> dict[str, float]:
    """Return the microseconds of CPU per PutItem of each cluster."""
    rows = compare.measure_round(sides, "plain", ("--op", "put"), seconds, connections)
    return {side.name: row["cpu_us_per_op"] for side, row in zip(sides, rows)}


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--rounds", type=int, default=7)
    p.add_argument("--seconds", type=int, default=5, help="load on each cluster in one round")
    p.add_argument("--connections", type=int, default=64)
    args = p.parse_args()
    os.environ["TERCET_CHECKPOINT_INTERVAL_MS"] = f"{len(FORMS) * args.seconds}s"
    load = args.build.resolve() / "bench/bench_load"
    with tempfile.TemporaryDirectory(prefix="encryption-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        sides = [compare.Side(name, args.build, data, compare.PORT + i * compare.PORTS_APART, load) for i, name in enumerate(FORMS)]
        try:
            for side in sides:
                side.up(*FORMS[side.name])
                require_form(side)
            for side in sides:
                side.require_success(side.load("plain", "--op", "put", "--sequential", "--seconds", "60"))
            measure_round(sides, args.seconds, args.connections)  # the second cluster is still checkpointing and archiving its items
            rounds = [measure_round(sides[::-1] if i % 2 else sides, args.seconds, args.connections) for i in range(args.rounds)]
        finally:
            for side in sides:
                side.tercet("local", "down")
    ratios = [costs["encrypted"] / costs["plain"] for costs in rounds]
    print(f"CPU in us per PutItem, {args.connections} connections, median of {args.rounds} rounds (min..max)")
    for name in FORMS:
        print(f"{name:<10} {compare.spread([costs[name] for costs in rounds], 1)}")
    print(f"{'ratio':<10} {compare.spread(ratios, 3)}")
    return int(statistics.median(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
