#!/usr/bin/env python3
"""Compare the CPU cost of a key lookup through PartiQL with that of GetItem. Both are strongly consistent.

Two equal clusters take their loads in alternating slices of about 100 ms, and swap the loads in the middle of each round. The figures are the CPU time of all
daemons per request. The exit status is 1 if a request fails or a median ratio exceeds 1.15.

TERCET_BENCH_PORT: first port of the clusters; TERCET_BENCH_DIR: their data directory.
"""
import argparse
import pathlib
import sys

from paired import filled_clusters, measure_round, report

RATIO_MAX = 1.15
FORMS = {"select": "key as a parameter", "select-literal": "key as a literal"}


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--rounds", type=int, default=5)
    p.add_argument("--seconds", type=int, default=2, help="length of half a round")
    p.add_argument("--connections", type=int, default=64)
    args = p.parse_args()
    options = ["--seconds", str(args.seconds), "--connections", str(args.connections)]
    with filled_clusters(args.build) as sides:
        print(f"CPU in us per request, {args.connections} connections, median of {args.rounds} rounds (min..max)")
        print(f"{'':<20} {'GetItem':>22} {'ExecuteStatement':>22} {'ratio':>22}")
        ratios = [report(label, [measure_round(sides, ["--op", "get", *options], [["--op", form, *options]] * 2) for _ in range(args.rounds)])
                  for form, label in FORMS.items()]
    return int(max(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
