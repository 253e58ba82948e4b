"""Judge and plot the samples of soak.py."""
import collections
import dataclasses
import itertools
import math
import pathlib
import statistics

from orders import Json, percentile
from soak_load import REQUESTS

Series = dict[str, list[tuple[float, float]]]  # minute and value, by name


@dataclasses.dataclass
class Panel:
    title: str
    growth: float  # a flat series rises by at most this share, plus the allowance
    allowance: float
    series: Series


def gauges(samples: list[Json], field: str) -> Series:
    series = collections.defaultdict(list)
    for sample in samples:
        for name, value in sample.get(field, {}).items():
            series[name].append((sample["seconds"] / 60, value))
    return series


def cycles_of(samples: list[Json]) -> list[list[Json]]:
    return [list(cycle) for _, cycle in itertools.groupby(samples, lambda sample: sample["cycle"])]


def means(samples: list[Json], field: str) -> Series:
    """Return one point for each cycle of administrative tasks, because the tasks make the values rise and fall within a cycle."""
    series = collections.defaultdict(list)
    for cycle in cycles_of(samples):
        for name, points in gauges(cycle, field).items():
            series[name].append((points[-1][0], statistics.fmean(value for _, value in points)))
    return series


def latencies(samples: list[Json], percent: int) -> Series:
    """Return one point for each cycle of administrative tasks."""
    return {name: [(cycle[-1]["seconds"] / 60, percentile(values, percent)) for cycle in cycles_of(samples)
                   if (values := [ms for sample in cycle for ms in sample["ms"].get(name, [])])] for name in REQUESTS}


def panels_of(samples: list[Json]) -> list[Panel]:
    return [Panel("Latency, p50 (ms)", 0.5, 0.5, latencies(samples, 50)), Panel("Latency, p99 (ms)", 1, 5, latencies(samples, 99)),
            Panel("Anonymous memory of each daemon (MiB)", 0.1, 4, means(samples, "memory_mib")),
            Panel("Open files of each daemon", 0.1, 4, means(samples, "files")),
            Panel("Stores: bytes on disk per live byte", 0.15, 0, means(samples, "stores")),
            Panel("Archive: bytes per live byte", 0.15, 0, means(samples, "archive"))]


def judge(panel: Panel, warm_up: float, end: float) -> bool:
    print(f"\n{panel.title}: may rise by {panel.growth:.0%} plus {panel.allowance}")
    third, passed = (end - warm_up) / 3, bool(panel.series)
    for name, points in panel.series.items():
        early, late = (statistics.median([value for at, value in points if since <= at <= until] or [math.nan])
                       for since, until in ((warm_up, warm_up + third), (end - third, end)))
        if late <= early * (1 + panel.growth) + panel.allowance:
            verdict = "flat"
        else:
            verdict, passed = "TOO FEW SAMPLES" if math.isnan(early + late) else "NOT FLAT", False
        print(f"  {name:<28} {early:>8.1f} {late:>8.1f}  {verdict}")
    return passed


def draw(panels: list[Panel], warm_up: float, title: str, path: pathlib.Path) -> None:
    import matplotlib
    from matplotlib.figure import Figure
    matplotlib.rcParams.update({"svg.fonttype": "none", "font.size": 9, "font.family": "sans-serif", "path.simplify_threshold": 0.5})
    palette = matplotlib.colormaps["tab20"].colors
    figure = Figure(figsize=(12, 9), layout="constrained")
    figure.suptitle(title)
    for axes, panel in zip(figure.subplots(3, 2).flat, panels):
        colors: dict[str, object] = {}
        for name, points in panel.series.items():
            kind = name.split("/")[-1].rsplit("-", 1)[0]  # daemons of one kind share a color
            label = None if kind in colors else kind
            color = colors.setdefault(kind, (palette[::2] + palette[1::2])[len(colors) % len(palette)])
            axes.plot([at for at, _ in points], [value for _, value in points], color=color, label=label, linewidth=1)
        axes.axvspan(0, warm_up, color="0.93", zorder=0)
        axes.set(title=panel.title, xlabel="minutes", xlim=(0, None), ylim=(0, None))
        axes.legend(loc="upper left", bbox_to_anchor=(1, 1), fontsize=8, frameon=False)
    figure.savefig(path)


def report(samples: list[Json], warm_up: float | None, plot: pathlib.Path) -> bool:
    """Print the early and the late median of each series, draw the plot, and return whether the run passed."""
    end, panels = samples[-1]["seconds"] / 60, panels_of(samples)
    warm_up = end / 2 if warm_up is None else warm_up
    flat = all([judge(panel, warm_up, end) for panel in panels])
    done = collections.Counter(name for sample in samples for name, values in sample["ms"].items() for _ in values)
    failures = collections.Counter(failure for sample in samples for failure in sample["failures"])
    totals = {name: points[-1][1] for name, points in gauges(samples, "totals").items()}
    print("\nCompleted: " + ", ".join(f"{name} {count:,.0f}" for name, count in {**done, **totals}.items()))
    failures.update(f"no {name}" for name, count in totals.items() if count == 0)
    for failure, count in failures.most_common(20):
        print(f"FAILED ({count}): {failure}")
    summary = f"{sum(done[name] for name in REQUESTS):,} requests in {end:.0f} minutes, {failures.total():,} failures"
    draw(panels, warm_up, f"{summary} (the warm-up is shaded)", plot)
    print(f"{summary}; {'every' if flat else 'not every'} series is flat; the plot is {plot}")
    return flat and not failures
