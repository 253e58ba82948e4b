"""Three regions write the same keys of a global table, under cut links, kills, splits and clocks that are two hours off."""
from __future__ import annotations

import argparse
import collections
import contextlib
import itertools
import json
import pathlib
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import faults
import measure
from check import last_writer
from check.changes import Json
from cluster import Daemon
from faults import orders
from load.client import OK, UNKNOWN, make_table
from load.operations import scan
from load.region_writers import TABLE, Writer, value_of
from net import Host, make_hub
from region import REGION_PORT, Region
from schedule import Episode, Injected

CLOCKS = {"us-east-1": 0.0, "eu-west-1": 7200.0, "ap-south-1": -7200.0}
RATE, WRITERS, GROUPS_MAX, PROBLEMS_MAX = 60.0, 9, 6, 20
SETUP_S, EQUAL_S, HOLD_S, REST_S = 180, 30, (7.0, 14.0), (1.0, 6.0)
RESPONSE_S, MEDIAN_S = 5.0, 0.5  # limits for writes during a cut
REQUEST_PATH = ("storage", "router", "memds")


def wait_for(what: str, condition: Callable[[], object]) -> float:
    """Return the seconds that it took."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() > began + SETUP_S:
            raise RuntimeError(f"timed out after {SETUP_S} s waiting for {what}")
        time.sleep(0.25)
    return time.monotonic() - began


class Regions:
    """Unlike a Scenario, it has its own clusters and clients. It fills in `run`, from which the report is made."""

    def __init__(self, run: Any, options: argparse.Namespace, build: pathlib.Path, work: pathlib.Path, say: Callable[[str], None]) -> None:
        self.run, self.o, self.work, self.say, self.rng = run, options, work, say, random.Random(f"regions/{options.seed}")
        make_hub()
        self.all = [Region(build, work, Host(name, 10 + n), ahead) for n, (name, ahead) in enumerate(CLOCKS.items())]
        self.cuts: list[tuple[str, float, float]] = []  # a region without a fault of its own, and when one of its links was cut
        self.reconnections: list[float] = []

    def seconds(self) -> float:
        return float(time.monotonic_ns() - self.run.start_ns) / 1e9

    def connected(self) -> bool:
        return all(r.reaches(len(self.all) - 1) for r in self.all)

    @staticmethod
    def sees_wrong_clocks(r: Region) -> bool:
        measured = r.metric(r.of("replicator")[0], "tercet_replicator_peer_clock_offset_seconds") or 0  # the sum over its peers
        return bool(abs(measured - sum(abs(ahead - r.clock_ahead_s) for ahead in CLOCKS.values())) < last_writer.CLOCK_ERROR_S)

    # ---- setup

    def start(self) -> None:
        for r in self.all:
            r.up()
        wait_for("the daemons", lambda: all(r.ready(d) for r in self.all for d in r.of("router") + r.of("replicator")))
        for r in self.all:
            (r.work / "region").write_text(r.require("region", "export"))
        for r, other in itertools.permutations(self.all, 2):
            r.require("region", "add", str(other.work / "region"))
        wait_for("the regions to connect", self.connected)
        wait_for("the replicators to measure the wrong clocks", lambda: all(map(self.sees_wrong_clocks, self.all)))
        make_table(self.all[0].client(), TABLE, partitions=2)
        for count in range(2, len(self.all) + 1):
            self.add_replica(self.all[:count])

    @staticmethod
    def add_replica(members: list[Region]) -> None:
        def is_active(r: Region) -> bool:
            table = r.client().call("DescribeTable", {"TableName": TABLE})[1].get("Table", {})
            return [table.get("TableStatus"), *(p["ReplicaStatus"] for p in table.get("Replicas", []))] == ["ACTIVE"] * len(members)

        name = members[-1].name
        outcome, response = members[0].client().call("UpdateTable", {"TableName": TABLE, "ReplicaUpdates": [{"Create": {"RegionName": name}}]})
        if outcome != OK:
            raise RuntimeError(f"cannot create the replica in {name}: {response}")
        wait_for(f"the replica in {name}", lambda: all(map(is_active, members)))

    # ---- faults

    def shuffled_for_ever(self, choices: list[str]) -> Iterator[str]:
        while True:
            yield from self.rng.sample(choices, len(choices))

    def note(self, episode: Episode, fault: object, **params: object) -> None:
        episode.faults.append(Injected(fault, params, began=self.seconds()))
        self.say(f"{self.seconds():7.1f} s  {episode.faults[-1].fault.NAME} {params}")

    def cut(self, episode: Episode, kind: str) -> list[Region]:
        """Return the regions at the ends of the cut links. A one-way cut spares the connections that the other region opens."""
        ends = self.rng.sample(self.all, 3 if kind == "isolate" else 2)
        for other in ends[1:]:
            other.host.rule("INPUT", "-s", ends[0].host.ip, *(("-p", "tcp", "--dport", f"{REGION_PORT}:{REGION_PORT + 1}") if kind == "one-way" else ()))
            if kind in ("isolate", "partial"):
                ends[0].host.drop_from(other.host.ip)
        self.note(episode, faults.ALL[kind](), regions=[r.name for r in ends])
        return ends

    def split(self, episode: Episode, r: Region) -> None:
        groups, choice = list(orders.leaves(r, TABLE, orders.known(r) or [])), self.rng.random()
        if 0 < len(groups) < GROUPS_MAX:
            params = {"groups": [groups[int(choice * len(groups))]], "no_wait": True}
            orders.Split().inject(r, params)
            self.note(episode, orders.Split(), region=r.name, **params)

    def kill(self, episode: Episode, r: Region, d: Daemon) -> None:
        r.kill(d)
        self.note(episode, faults.ALL["kill"](), region=r.name, node=d.node)

    def heal(self, episode: Episode) -> None:
        for r in self.all:
            r.host.heal()
            self.run.exits += [{"node": f"{r.name}/{d.node}", "code": code, "at": self.seconds(), "during": [], "log": r.log_tail(d)}
                               for d, code in r.fallen()]
            r.start(*r.daemons)
        for fault in episode.faults:
            episode.recovered = fault.ended = self.seconds()
        self.run.episodes.append(episode)

    def inject_faults(self, stopped: threading.Event) -> None:
        """The clients stop together with the last faults, so that those leave a backlog."""
        kinds = self.shuffled_for_ever(["isolate", "partial", "one-way", "mute"])
        nodes = self.shuffled_for_ever([d.node for d in self.all[0].daemons])
        for number in itertools.count():
            episode, victim = Episode([], self.rng.uniform(*HOLD_S), self.rng.uniform(*REST_S)), self.rng.choice(self.all)
            ends, killed = self.cut(episode, next(kinds)), victim.named(next(nodes))
            if number % 2 == 0:
                self.split(episode, victim)
            else:
                other = self.rng.choice(self.all)
                self.kill(episode, other, self.rng.choice(other.of("replicator")))
            self.kill(episode, victim, killed)
            time.sleep(episode.hold_s)
            self.cuts += [(r.name, episode.faults[0].began, self.seconds()) for r in ends if r is not victim or killed.kind not in REQUEST_PATH]
            if self.seconds() >= self.o.minutes * 60:
                stopped.set()
            self.heal(episode)
            if stopped.is_set():
                return
            self.reconnections.append(wait_for("the regions to reconnect", self.connected))
            wait_for("the killed daemons", lambda: all(r.ready(d) for r in self.all for d in r.daemons if d.kind in REQUEST_PATH))
            time.sleep(episode.rest_s)

    # ---- checks

    def items_of(self, r: Region) -> dict[str, Json]:
        while self.seconds() < self.run.seconds + EQUAL_S:
            with contextlib.suppress(RuntimeError):  # a killed daemon may still be starting
                return dict(scan(r.client(), TABLE))
            time.sleep(0.25)
        return dict(scan(r.client(), TABLE))

    def await_equal(self) -> dict[str, Json]:
        while True:
            first, *others = copies = [self.items_of(r) for r in self.all]
            differing = sorted({key for other in others for key in {*first, *other} if first.get(key) != other.get(key)})
            took = self.seconds() - self.run.seconds
            if not differing or took > SETUP_S:
                break
            time.sleep(0.5)
        if differing:
            self.run.problems.append(f"{len(differing)} items differ after {took:.0f} s, such as {[c.get(differing[0]) for c in copies]}")
        elif took > EQUAL_S:
            self.run.problems.append(f"the regions became equal only {took:.1f} s after the faults")
        else:
            self.run.judged = f"equal in all regions {took:.1f} s after the faults, with no lost write"
        return dict(first)

    def check_keys(self, writers: list[Writer], items: dict[str, Json]) -> None:
        by_key: dict[str, list[last_writer.Operation]] = collections.defaultdict(list, {key: [] for key in items})
        for key, operation in itertools.chain(*(w.operations for w in writers)):
            by_key[key].append(operation)
        end, self.run.keys = self.seconds(), len(by_key)
        self.run.problems += [f"{key}: {anomaly}" for key, operations in by_key.items()
                              if (anomaly := last_writer.check(operations, value_of(items.get(key)), CLOCKS, end))][:PROBLEMS_MAX]
        contended = self.run.extra["keys written in several regions"] = sum(
            len({o.region for o in operations if o.write and o.outcome == OK}) > 1 for operations in by_key.values())
        if contended < len(by_key) / 4:
            self.run.problems.append(f"only {contended} of {len(by_key)} keys were written in several regions, so conflicts were hardly tested")

    def check_cuts(self, writers: list[Writer]) -> None:
        slowest = 0.0
        for region, began, ended in self.cuts:
            writes = [o for w in writers for _, o in w.operations if o.write and o.region == region and began <= o.began <= ended - RESPONSE_S]
            times = [o.ended - o.began for o in writes if o.outcome == OK]
            slowest = max([slowest, *times])
            if not times or statistics.median(times) > MEDIAN_S or any(o.ended > ended or o.outcome == UNKNOWN for o in writes):
                self.run.problems.append(f"writes in {region} waited or failed while a link was cut, from {began:.1f} s to {ended:.1f} s")
        self.run.extra["slowest write during a cut"] = f"{slowest:.3f} s"

    def perform(self) -> None:
        run, stopped = self.run, threading.Event()
        self.start()
        self.say(f"{len(self.all)} regions share a table; seed {self.o.seed}")
        run.start_ns, run.tables = time.monotonic_ns(), list(CLOCKS)
        writers = [Writer(self.all[n % len(self.all)].client(), f"{self.o.seed}/{n}", self.o.rate or RATE, WRITERS, run.start_ns, stopped)
                   for n in range(WRITERS)]
        for writer in writers:
            writer.start()
        time.sleep(max(REST_S))
        self.inject_faults(stopped)
        run.seconds = self.seconds()
        for writer in writers:
            writer.join()
        run.records = [record for w in writers for record in w.records]
        run.gaps = measure.gaps(run.records, run.start_ns, run.seconds)
        (self.work / "regions.jsonl").write_text("".join(json.dumps(record) + "\n" for record in run.records))
        self.check_keys(writers, self.await_equal())
        self.check_cuts(writers)
        run.extra |= {"successes": measure.kinds(run.records), "time to restart and reconnect": measure.summary(self.reconnections),
                      "partitions": {r.name: len(orders.leaves(r, TABLE, [])) for r in self.all}}

    def stop(self) -> None:
        """The replicators stop first, and must do so cleanly."""
        for r in self.all:
            self.run.problems += [f"{r.name}/{d.node} ended with code {code}" for d, code in r.fallen()]
            self.run.problems += [f"{r.name}/{d.node} did not stop cleanly" for d in r.of("replicator") if not r.stop(d) or d.process.returncode]
            r.kill(*r.daemons)
