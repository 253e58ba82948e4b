"""Format the measurements as a table and as a plot."""
import dataclasses
import pathlib
import statistics
from collections.abc import Callable, Sequence

import matplotlib.pyplot as plt
from matplotlib.axes import Axes

from measure import CORES, Load, Turn
from programs import Program

plt.switch_backend("Agg")  # needs no display

OTHERS_MAX = 10  # percent of the machine; idle programs and kernel threads always use some
GENERATOR_FULL = 0.9  # fraction of a core at which the single-threaded load generator is saturated


@dataclasses.dataclass
class Section:
    """The measurements of every program for one operation and one connection count. The first program is Tercet."""
    operation: str
    load: Load
    turns: dict[Program, list[Turn]]

    def mid(self, program: Program, of: Callable[[Turn], float]) -> float:
        return statistics.median(of(t) for t in self.turns[program])

    def ratios(self, program: Program, of: Callable[[Turn], float]) -> list[float]:
        """Return the program's figures relative to Tercet's, one per round."""
        first = next(iter(self.turns.values()))
        return [of(a) / of(b) for a, b in zip(self.turns[program], first, strict=False) if of(b) > 0]


def connections(load: Load) -> str:
    return f"{load.connections} connection" + "s" * (load.connections > 1)


def figure(value: float) -> str:
    return f"{value:,.0f}" if value >= 99.95 else f"{value:.1f}" if value >= 9.995 else f"{value:.2f}"


def ratio(value: float) -> str:
    return f"{value:.0f}" if value >= 10 else f"{value:.2f}" if value >= 0.1 else f"{value:.1g}"


def cell(section: Section, program: Program, of: Callable[[Turn], float]) -> str:
    text = f"{figure(section.mid(program, of)):>8}"
    ratios = section.ratios(program, of)
    if not ratios or program is next(iter(section.turns)):
        return f"{text:<28}"
    return f"{text} {f'x{ratio(statistics.median(ratios))} ({ratio(min(ratios))}..{ratio(max(ratios))})':<19}"


def table(section: Section) -> str:
    load, rounds = section.load, max(len(t) for t in section.turns.values())
    lines = [f"{section.operation}, {connections(load)}, items of {load.item_bytes} bytes, {rounds} rounds of {load.seconds} s in turns",
             "median, and ratio to Tercet per round: median (min..max)",
             f"{'':<43}{'CPU us/op':<28}{'operations/s':<28}{'p99 ms':<28}{'p50 ms':>7}{'generator':>11}"]
    notes: set[str] = set()
    for program, turns in section.turns.items():
        generator = section.mid(program, lambda t: t.generator)
        marks = "*" * (generator >= GENERATOR_FULL) + "!" * any(t.errors for t in turns)
        notes.update(marks)
        lines.append(f"{program.label:<42}" + cell(section, program, lambda t: t.cpu_us) + cell(section, program, lambda t: t.rate)
                     + cell(section, program, lambda t: t.p99_ms)
                     + f"{figure(section.mid(program, lambda t: t.p50_ms)):>7}{100 * generator / CORES:>9.0f} %{marks}")
    if "*" in notes:
        lines.append("* the load generator was saturated, so the program may be faster than this")
    if "!" in notes:
        lines.append("! some requests failed; they are not counted as operations")
    return "\n".join(lines)


def machine(sections: Sequence[Section]) -> str:
    """Describe how much CPU the load generator and unrelated processes used."""
    turns = [t for s in sections for row in s.turns.values() for t in row if t.generator > 0]
    if not turns:
        return f"{CORES} cores"
    generator, others = [100 * t.generator / CORES for t in turns], [100 * t.others / CORES for t in turns]
    return (f"Of the machine's {CORES} cores the load generator took {min(generator):.0f} to {max(generator):.0f} % (column generator), "
            f"unrelated processes took {statistics.median(others):.0f} %, at most {max(others):.0f} %"
            + (": too much for reliable figures" if statistics.median(others) > OTHERS_MAX else ""))


def draw_bars(axis: Axes, section: Section, programs: Sequence[Program], of: Callable[[Turn], float]) -> None:
    """Draw medians as bars, and the range over the rounds as lines."""
    for place, program in enumerate(programs):
        mid, values = section.mid(program, of), [of(t) for t in section.turns[program]]
        axis.barh(place, mid, color=color(program), xerr=[[mid - min(values)], [max(values) - mid]], ecolor="#555555")
        axis.annotate(figure(mid), (max(values), place), xytext=(4, 0), textcoords="offset points", va="center", fontsize=8)
    axis.margins(x=0.18)


def draw_latency(axis: Axes, section: Section, programs: Sequence[Program]) -> None:
    """Draw the range from p50 to p99, aligned with the bars in the other columns."""
    for place, program in enumerate(programs):
        low, high = section.mid(program, lambda t: t.p50_ms), section.mid(program, lambda t: t.p99_ms)
        axis.plot([low, high], [place, place], color=color(program), linewidth=3)
        axis.plot(low, place, "o", color=color(program))
        axis.plot(high, place, "|", color=color(program), markersize=12, markeredgewidth=2)
        axis.annotate(f"{figure(low)} to {figure(high)}", (high, place), xytext=(6, 0), textcoords="offset points", va="center", fontsize=8)
    axis.set_xscale("log")
    axis.xaxis.set_major_formatter("{x:g}")
    axis.grid(axis="x", alpha=0.3)
    axis.margins(x=0.3)


def color(program: Program) -> str:
    return "#2c5d7c" if program.name == "tercet" else "#b5b5b5"


def draw(path: pathlib.Path, sections: Sequence[Section]) -> None:
    """Draw one row per operation and one column per metric."""
    rows = [(s, [p for p in s.turns if p.pictured][::-1]) for s in sections]
    heights = [0.9 + 0.36 * len(programs) for _, programs in rows]
    fig, axes = plt.subplots(len(rows), 3, figsize=(15, 0.6 + sum(heights)), squeeze=False, gridspec_kw={"height_ratios": heights})
    for row, (section, programs) in zip(axes, rows, strict=True):
        draw_bars(row[0], section, programs, lambda t: t.cpu_us)
        draw_bars(row[1], section, programs, lambda t: t.rate)
        draw_latency(row[2], section, programs)
        row[2].set_ylim(row[0].get_ylim())
        row[0].set_yticks(range(len(programs)), [p.label for p in programs], fontsize=8)
        row[1].set_yticks([])
        row[2].set_yticks([])
        row[0].set_ylabel(section.operation, fontsize=10, fontweight="bold")
        for axis, title in zip(row, ("CPU, µs per operation", "operations per second", "latency, ms: p50 and p99"), strict=True):
            axis.set_title(title, fontsize=9)
    load = sections[0].load
    fig.suptitle(f"{connections(load)}, items of {load.item_bytes} bytes, {CORES} cores shared with the load generator", fontsize=11)
    fig.align_ylabels(axes[:, 0])
    fig.tight_layout()
    fig.savefig(path, dpi=100)
    plt.close(fig)
