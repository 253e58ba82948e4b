#!/usr/bin/env python3
"""Run the scale simulation (tests/sim/scale), and tabulate and plot its results.

Usage: bench/macro/scale.py BUILD_DIR [--out DIR] [--replay FILE] [options of tercet-sim-scale]
       prints a table; writes DIR/scale.png and DIR/scale.jsonl (default BUILD_DIR/bench)
The default is 1,000 stores and 1,000,000 groups, which takes some minutes and 2 GB of memory.
"""
import argparse
import json
import pathlib
import subprocess
from typing import Any

import matplotlib

matplotlib.use("Agg")
import matplotlib.pyplot as plt

PLOTTED = ("lose a store", "lose a zone", "add stores")
POINTS = 50  # each shows the peak of its interval
CHANGES_MAX = "256"  # autoadmin's default suits a small cluster
ROWS = (
    ("groups", (("unhealthy", "without three storage replicas"), ("copying", "copying"))),
    ("messages per second", (("calls", "from autoadmin"), ("pushes", "to memds"))),
    ("replicas per store", (("most", "most"), ("fewest", "fewest"))),
)


def print_table(lines: list[dict[str, Any]]) -> None:
    print("| Phase | Healthy after | Settled after | Copies | Peak copies | Transfers | Peak calls/s | Peak pushes/s | MB/s | CPU | Stale routes "
          "| Replicas per store | Leaders per store |")
    print("|---" * 13 + "|")
    for p in (line for line in lines if "phase" in line):
        print(f"| {p['phase']} | {p['healthy_s']:,.0f} s | {p['settled_s']:,.0f} s | {p['copies']:,} | {p['copying_max']:,} | {p['transfers']:,} "
              f"| {p['calls_max']:,} | {p['pushes_max']:,} | {p['bytes'] / p['s'] / 1e6:.1f} | {p['cpu_s'] / p['s']:.1%} | {p['stale'] / p['requests']:.1%} "
              f"| {p['replicas'][0]:,} to {p['replicas'][1]:,} | {p['leaders'][0]:,} to {p['leaders'][1]:,} |")
    print(f"\nBytes per partition: autoadmin {lines[-1]['autoadmin']}, memds {lines[-1]['memds']}")


def draw(path: pathlib.Path, lines: list[dict[str, Any]]) -> None:
    figure, axes = plt.subplots(len(ROWS), len(PLOTTED), figsize=(13, 8), sharex="col")
    for column, phase in enumerate(PLOTTED):
        samples = [line for line in lines if line.get("sample") == phase]
        step = 1 + len(samples) // POINTS
        windows = [samples[i:i + step] for i in range(0, len(samples), step)]
        for row, (unit, series) in enumerate(ROWS):
            for key, label in series:
                axes[row][column].plot([w[0]["s"] for w in windows], [max(s[key] for s in w) for w in windows], label=label)
            if series[0][0] != "most":
                axes[row][column].set_yscale("symlog", linthresh=100)
            axes[row][column].set_ylim(0, axes[row][column].get_ylim()[1] * 1.15)
            axes[row][0].set_ylabel(unit)
            axes[row][0].legend()
        axes[0][column].set_title(phase)
        axes[-1][column].set_xlabel("simulated seconds")
    figure.tight_layout()
    figure.savefig(path, dpi=80)


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--out", type=pathlib.Path, help="directory for the plot and the samples")
    p.add_argument("--replay", type=pathlib.Path, help="use the samples of an earlier run")
    args, options = p.parse_known_args()
    out: pathlib.Path = args.out or args.build / "bench"
    out.mkdir(parents=True, exist_ok=True)
    samples: pathlib.Path = args.replay or out / "scale.jsonl"
    if not args.replay:
        with samples.open("w") as file:
            subprocess.run([args.build / "bin/tercet-sim-scale", "--membership-changes-max", CHANGES_MAX, *options], check=True, stdout=file)
    lines = [json.loads(line) for line in samples.read_text().splitlines()]
    print_table(lines)
    draw(out / "scale.png", lines)


if __name__ == "__main__":
    main()
