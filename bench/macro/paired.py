"""Compare the CPU cost of two loads on two equal clusters, which swap the loads in the middle of each round."""
import contextlib
import os
import pathlib
import statistics
import tempfile
from collections.abc import Iterator

import compare
from interleave import run_interleaved


@contextlib.contextmanager
def filled_clusters(build: pathlib.Path) -> Iterator[list[compare.Side]]:
    """Run two clusters in which the table `plain` has an item for every key."""
    load = build.resolve() / "bench/bench_load"
    with tempfile.TemporaryDirectory(prefix="paired-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        sides = [compare.Side(name, build, data, compare.PORT + i * compare.PORTS_APART, load) for i, name in enumerate("ab")]
        try:
            for side in sides:
                side.up()
                side.require_success(side.load("plain", "--op", "put", "--sequential", "--seconds", "60"))
            yield sides
        finally:
            for side in sides:
                side.tercet("local", "down")


def measure_round(sides: list[compare.Side], baseline: list[str], variants: list[list[str]]) -> list[float]:
    """Return the microseconds of CPU per request of both loads. `variants` has the second load's options for each side."""
    costs = [0.0, 0.0]
    for varied in (0, 1):  # each load starts first once
        before = [side.cpu_seconds() for side in sides]
        runs = run_interleaved([side.load_command("plain", *(variants[i] if i == varied else baseline)) for i, side in enumerate(sides)])
        for i, side in enumerate(sides):
            result = side.parse_result(runs[i])
            side.require_success(result)
            costs[i == varied] += 1e6 * (side.cpu_seconds() - before[i]) / result["requests"] / 2
    return costs


def report(label: str, rounds: list[list[float]]) -> float:
    """Print a row, and return the median ratio."""
    ratios = [variant / baseline for baseline, variant in rounds]
    baseline, variant = (compare.spread(costs, 1) for costs in zip(*rounds))
    print(f"{label:<20} {baseline:>22} {variant:>22} {compare.spread(ratios, 3):>22}", flush=True)
    return statistics.median(ratios)
