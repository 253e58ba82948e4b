#!/usr/bin/env python3
"""Compare Tercet with other programs on this machine: CPU, throughput and latency of PutItem, GetItem and a Query of 10 items.

The same load generator drives each program in turn, for several rounds. Writes also have three baselines: etcd's put, raw synced appends, and an HTTP
server that does nothing. The programs are installed from their official registries and cached in ~/.cache/tercet/peers (TERCET_PEERS_CACHE).

Writes peers.json and one plot per connection count to BUILD_DIR/bench.
TERCET_BENCH_PORT: first of 500 ports on loopback; TERCET_BENCH_DIR: where the data goes, removed at the end.
"""
import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import platform
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Iterator

import install
from measure import CORES, Broken, Load, Turn
from programs import GET, PROGRAMS, PUT, QUERY, Program
from report import Section, draw, machine, table
from rulers import RULERS

PORT = int(os.environ.get("TERCET_BENCH_PORT", "18000"))
PORTS_TERCET, PORTS_EACH = 300, 10
FILL_S, SETTLE_S = 120, 0.5
ALL = PROGRAMS + RULERS  # Tercet comes first, because the others are reported relative to it
SKIPPED = {"DynamoDB Local": "it is not under an open-source license, so this command does not fetch it"}


class Field:
    """The running programs. A program that fails is dropped with a one-line message, and the others continue."""

    def __init__(self, build: pathlib.Path, data: pathlib.Path, names: list[str]):
        self.data, self.absent = data, dict(SKIPPED)
        self.standing: list[Program] = [kind(build) for kind in ALL if not names or kind.name in ("tercet", *names)]

    def leave(self, program: Program, why: object) -> None:
        print(f"{program.label} is skipped: {why}", flush=True)
        self.absent[program.label] = str(why)
        self.standing.remove(program)
        self.stop(program)

    def stop(self, program: Program) -> None:
        try:
            program.stop()
        except (Broken, OSError) as e:
            print(f"{program.label}: did not stop: {e}", file=sys.stderr)

    @contextlib.contextmanager
    def spared(self, program: Program) -> Iterator[None]:
        """Drop this program, and no other, if the block fails."""
        try:
            yield
        except (install.Missing, Broken, OSError) as e:
            self.leave(program, e)

    def start(self, load: Load) -> None:
        for program in list(self.standing):
            with self.spared(program):
                program.install()
        for i, program in enumerate(list(self.standing)):
            with self.spared(program):
                program.start(self.data / program.name, PORT + (PORTS_TERCET + PORTS_EACH * i if i else 0))
                program.fill(load)
                print(f"{program.label}: {program.promise}", flush=True)

    def tercet_stands(self) -> bool:
        return any(p.name == "tercet" for p in self.standing)

    def measure(self, operation: str, load: Load, rounds: int) -> Section:
        """Measure one operation. Each round starts with a different program, to reduce the effect of the order."""
        takers = [p for p in self.standing if operation in p.operations and not (p.name == "append-many" and load.connections == 1)]
        turns: dict[Program, list[Turn]] = {p: [] for p in takers}
        for r in range(rounds):
            for program in takers[r % len(takers):] + takers[:r % len(takers)]:
                if program in self.standing:
                    with self.spared(program):
                        turns[program].append(program.measure(operation, load))
                    time.sleep(SETTLE_S)
        return Section(operation, load, {p: t for p, t in turns.items() if t})


def save(path: pathlib.Path, sections: list[Section], absent: dict[str, str]) -> None:
    rows = [{"program": p.name, "label": p.label, "operation": s.operation, **dataclasses.asdict(s.load),
             "rounds": [dataclasses.asdict(t) for t in turns]} for s in sections for p, turns in s.turns.items()]
    path.write_text(json.dumps({"cores": CORES, "kernel": platform.release(), "not_measured": absent, "results": rows}, indent=1))


def arguments() -> argparse.Namespace:
    p = argparse.ArgumentParser(prog="./dev bench peers", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path, help=argparse.SUPPRESS)
    p.add_argument("--connections", type=int, nargs="+", default=[64], metavar="N", help="connection counts; each is reported separately (default 64)")
    p.add_argument("--rounds", type=int, default=5)
    p.add_argument("--seconds", type=int, default=3, help="duration of each measurement (default 3)")
    p.add_argument("--keys", type=int, default=20_000, help="items per table (default 20000)")
    p.add_argument("--bytes", type=int, default=900, help="size of an item (default 900)")
    p.add_argument("--only", nargs="+", default=[], metavar="NAME", choices=[k.name for k in ALL],
                   help="compare Tercet only with these: " + ", ".join(k.name for k in ALL[1:]))
    a = p.parse_args()
    if min(a.rounds, a.seconds, a.keys, a.bytes, *a.connections) < 1 or max(a.connections) > 512 or a.seconds > 9:
        p.error("all numbers must be at least 1, --connections at most 512, and --seconds at most 9")
    return a


def main() -> int:
    a = arguments()
    build = a.build.resolve()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that everything is stopped and removed
    data = pathlib.Path(tempfile.mkdtemp(prefix="tercet-bench-", dir=os.environ.get("TERCET_BENCH_DIR", "/var/tmp")))
    field = Field(build, data, a.only)
    sections: list[Section] = []
    try:
        load = Load(64, a.seconds, a.keys, a.bytes)
        field.start(dataclasses.replace(load, seconds=FILL_S))
        if not field.tercet_stands():
            return 1
        for label, why in SKIPPED.items():
            print(f"{label}: not measured: {why}")
        for connections in a.connections:
            for operation in (PUT, GET, QUERY):
                section = field.measure(operation, dataclasses.replace(load, connections=connections), a.rounds)
                if not field.tercet_stands():
                    return 1  # Tercet could not be measured; the reason has been printed
                sections.append(section)
                print("\n" + table(section), flush=True)
        print("\n" + machine(sections))
        save(build / "bench/peers.json", sections, field.absent)
        for connections in a.connections:
            picture = build / f"bench/peers-{connections}.png"
            draw(picture, [s for s in sections if s.load.connections == connections])
            print(f"picture: {picture}")
    finally:
        for program in field.standing:
            field.stop(program)
        shutil.rmtree(data, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
