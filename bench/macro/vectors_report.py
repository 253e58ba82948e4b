"""The tables, the targets and the plot of vectors.py."""
import dataclasses
import json
import pathlib

from matplotlib.axes import Axes
from matplotlib.figure import Figure

from orders import Json

ROW = "{:<38} {:>6} {:>5} {:>8} {:>28} {:>8} {:>8} {:>7} {:>12}"


def case(row: Json) -> str:
    return f"{'1 % filter' if row['filtered'] else 'no filter'}, {row['connections']} connection{'s' if row['connections'] > 1 else ''}"


@dataclasses.dataclass
class Report:
    """The results of one part. They are printed as they are added."""
    options: Json
    loads: list[Json] = dataclasses.field(default_factory=list)
    searches: list[Json] = dataclasses.field(default_factory=list)
    memory: list[Json] = dataclasses.field(default_factory=list)
    targets: list[Json] = dataclasses.field(default_factory=list)

    def add_load(self, label: str, items: int, copies: int, seconds: float, **details: float) -> None:
        self.loads.append({"label": label, "items": items, "copies": copies, "seconds": seconds, **details})
        print(f"{label}: {items:,} items in {copies} {'copy' if copies == 1 else 'copies'}, searchable after {seconds:.1f} s"
              + "".join(f"; {name} {value:,.2f}" for name, value in details.items()), flush=True)

    def add_searches(self, rows: list[Json]) -> None:
        self.searches += rows
        print(ROW.format("", "filter", "conns", "searches", "per second (least..most)", "p50 ms", "p99 ms", "recall", "client cores"))
        for row in rows:
            print(ROW.format(row["label"], "1 %" if row["filtered"] else "none", row["connections"], row["searches"],
                             f"{row['rate']:,.1f} ({min(row['rates']):,.1f}..{max(row['rates']):,.1f})", f"{row['p50_ms']:.2f}", f"{row['p99_ms']:.2f}",
                             f"{row['recall']:.4f}", f"{row['client_cores']:.2f}"), flush=True)

    def add_memory(self, items: int, node: str, code_bytes: int, anonymous_bytes: int) -> None:
        self.memory.append({"items": items, "node": node, "memory_vector_bytes": code_bytes, "rss_anon_bytes": anonymous_bytes})
        print(f"{node}: codes {code_bytes / 1e6:,.0f} MB, RssAnon {anonymous_bytes / 1e6:,.0f} MB")

    def expect(self, what: str, value: float, least: float | None) -> None:
        """Record a target, or with None a figure that is only published."""
        self.targets.append({"what": what, "value": value, "least": least, "met": least is None or value >= least})

    def finish(self, path: pathlib.Path) -> bool:
        """Print the targets, save the results, and return whether all targets were met."""
        for target in self.targets:
            verdict = "no target" if target["least"] is None else f"{'ok' if target['met'] else 'MISSED'}: at least {target['least']}"
            print(f"{target['what']:<92} {target['value']:>9.3f}  {verdict}")
        path.write_text(json.dumps(dataclasses.asdict(self), indent=1, default=str))
        print(f"results: {path}", flush=True)
        return all(target["met"] for target in self.targets)

    def draw(self, path: pathlib.Path) -> None:
        most = max(row["connections"] for row in self.searches)
        figure = Figure(figsize=(9, 7), layout="constrained")
        loads, *panels = figure.subplots(3)
        draw_bars(loads, "Items loaded per second", {f"{row['label']} (copies: {row['copies']})": row["items"] / row["seconds"] for row in self.loads})
        for panel, filtered in zip(panels, (False, True)):
            rows = [row for row in self.searches if row["connections"] == most and row["filtered"] == filtered]
            draw_bars(panel, f"Searches per second: {case(rows[0])}", {f"{row['label']} (recall {row['recall']:.3f})": row["rate"] for row in rows})
        figure.savefig(path, dpi=110)
        print(f"plot: {path}")


def draw_bars(axes: Axes, title: str, values: dict[str, float]) -> None:
    bars = axes.barh(list(values), list(values.values()), color=["tab:blue" if label.startswith("Tercet") else "tab:gray" for label in values])
    axes.bar_label(bars, [f"{value:,.{1 if value < 100 else 0}f}" for value in values.values()], padding=3)
    axes.set_title(title, loc="left")
    axes.invert_yaxis()
    axes.margins(x=0.12)
    axes.spines[["top", "right"]].set_visible(False)
