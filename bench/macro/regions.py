#!/usr/bin/env python3
"""How quickly a global table replicates between two regions on this machine. Takes about seven minutes.

  latency   Time from a write's response until a strongly consistent read in the other region returns the item.
  keep-up   The same latency while 64 connections write items of 1 KB as fast as they can, and the backlog when they stop.
  cost      The CPU time of both regions per write, against that of a separate cluster with the same table in one region. The two
            take turns, with 32 connections that write at a fixed rate and then as fast as they can.
  backfill  A replica is added while clients put and delete the table's items. Both regions must then hold exactly what was written.

Partitions have their default throughput limits. The exit status is 1 if a target is missed.
`./dev bench compare OLD_BUILD` measures what regional tables cost against an older build.

Usage: bench/macro/regions.py BUILD [--only latency|keep-up|cost|backfill] [--round-trip-ms 80] [--seconds 30] [--items 1000000] [--bytes 200]
                              [--rate 1000]
TERCET_BENCH_PORT: first port; TERCET_BENCH_DIR: where the data goes.
"""
import argparse
import collections
import itertools
import json
import math
import pathlib
import random
import re
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from streams import LONE_PAUSE_S, PORT, STEADY_WRITES_PER_S, count_writes, report, steady_writes
from streams_cluster import Client, Cluster, running_cluster, wait_for

NAMES, PORTS_APART, REPLICATOR = ("us-east-1", "eu-west-1"), 400, "replicator-a"
POLL_S, ALLOWANCE_MS = 0.005, 200
BATCH_ITEMS, CHANGE_PAUSE_S = 25, 0.02
WRITE_UNITS = 20_000
COST_CONNECTIONS, COST_ROUNDS, COST_RATIO_MAX = 32, 3, 3
FIRST_KEYS = itertools.count(0, 10**8)
PROGRESS_S, STALL_S = 10, 120
BACKLOG_SHARE_MAX = 0.02  # of all writes, in addition to those of the allowed latency


class Region(Cluster):
    def __init__(self, both: Cluster, number: int) -> None:
        super().__init__(both.build, both.load, both.port + number * PORTS_APART, both.data)
        self.name = NAMES[number]
        self.daemons = {daemon["node"]: daemon for daemon in json.loads(self.tercet("ps", "--json", "--region", self.name))}

    def client(self) -> Client:
        return Client(self.port, region=self.name)

    def rows(self, kind: str) -> int:
        """Returns the number of acknowledged rows that were sent, copied or received."""
        return sum(map(int, re.findall(rf'^tercet_replicator_rows_total\{{.*kind="{kind}"\}} (\d+)', self.admin_page(REPLICATOR, "/metrics"), re.M)))

    def peak_memory_mib(self) -> float:
        status = pathlib.Path(f"/proc/{self.daemons[REPLICATOR]['pid']}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) / 1024

    def is_replicated(self, table: str) -> bool:
        found = self.client().call("DescribeTable", TableName=table)["Table"]
        return found["TableStatus"] == "ACTIVE" and [replica["ReplicaStatus"] for replica in found.get("Replicas", [])] == ["ACTIVE"]

    def scan(self, table: str) -> Iterator[tuple[int, str]]:
        client = self.client()
        start: dict[str, object] = {}
        while True:
            page = client.call("Scan", TableName=table, ConsistentRead=True, **start)
            yield from ((int(item["pk"]["S"].removeprefix("user")), item["field"]["S"]) for item in page["Items"])
            if "LastEvaluatedKey" not in page:
                return
            start = {"ExclusiveStartKey": page["LastEvaluatedKey"]}


def add_replica(source: Region, target: Region, table: str) -> None:
    first = copied = source.rows("copied")
    source.client().call("UpdateTable", TableName=table, ReplicaUpdates=[{"Create": {"RegionName": target.name}}])
    printed_at = progressed_at = time.monotonic()
    while not (source.is_replicated(table) and target.is_replicated(table)):
        time.sleep(0.2)
        if time.monotonic() < printed_at + PROGRESS_S:
            continue
        before, copied, printed_at = copied, source.rows("copied"), time.monotonic()
        progressed_at = printed_at if copied > before else progressed_at
        if printed_at > progressed_at + STALL_S:
            sys.exit(f"the replica of {table} has made no progress for {STALL_S} s")
        print(f"{table}: {copied - first} rows copied", file=sys.stderr)


def sample_latencies(source: Region, target: Region, table: str, seconds: float, pause_s: tuple[float, float]) -> Iterator[float]:
    """Yields latencies in milliseconds."""
    writer, reader, end = source.client(), target.client(), time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(random.uniform(*pause_s))
        key = {"pk": {"S": f"probe-{random.getrandbits(64)}"}}
        writer.call("PutItem", TableName=table, Item=key)
        written = time.monotonic()
        while "Item" not in reader.call("GetItem", TableName=table, Key=key, ConsistentRead=True):
            if time.monotonic() > written + STALL_S:
                sys.exit(f"{key} did not reach {target.name} within {STALL_S} s")
            time.sleep(POLL_S)
        yield (time.monotonic() - written) * 1000


def p99(latencies_ms: list[float]) -> float:
    return sorted(latencies_ms)[math.ceil(0.99 * len(latencies_ms)) - 1]


def percentiles(latencies_ms: list[float]) -> str:
    return f"p50 {statistics.median(latencies_ms):.0f} ms, p99 {p99(latencies_ms):.0f} ms, of {len(latencies_ms)}"


def measure_latency(source: Region, target: Region, args: argparse.Namespace) -> bool:
    goal = f"p99 at most {args.round_trip_ms + ALLOWANCE_MS} ms"
    source.create_table("live", write_units=1000, stream=True, read_units=3000)
    add_replica(source, target, "live")
    lone_ms = list(sample_latencies(source, target, "live", args.seconds, LONE_PAUSE_S))
    report("latency of a lone write", percentiles(lone_ms), goal)
    with ThreadPoolExecutor(1) as pool:
        load = pool.submit(subprocess.run, steady_writes(source, args.seconds), capture_output=True, text=True)
        latencies_ms = list(sample_latencies(source, target, "live", args.seconds, (0, 0.02)))
    count_writes(load.result())
    report(f"latency beside {STEADY_WRITES_PER_S} writes/s", percentiles(latencies_ms), goal)
    return max(p99(lone_ms), p99(latencies_ms)) <= int(args.round_trip_ms) + ALLOWANCE_MS


def measure_keep_up(source: Region, target: Region, args: argparse.Namespace) -> bool:
    source.create_table("busy", write_units=WRITE_UNITS, stream=True, read_units=3000)
    add_replica(source, target, "busy")
    # Each key is written once, so the link cannot combine writes.
    command = [*source.write_command("busy", 10**9), "--seconds", str(args.seconds)]
    before, cpu_before = target.rows("received"), [(region.cpu_us(), region.cpu_us(REPLICATOR)) for region in (source, target)]
    halves: dict[str, list[float]] = {"first": [], "second": []}
    with ThreadPoolExecutor(1) as pool:
        sampling = pool.map(lambda half: half.extend(sample_latencies(source, target, "busy", args.seconds / 2, (0, 0.1))), halves.values())
        writes = count_writes(subprocess.run(command, capture_output=True, text=True, check=False))
        expected = before + writes + sum(map(len, halves.values()))
        stopped, backlog = time.monotonic(), max(0, expected - target.rows("received"))
        wait_for("the link to catch up", lambda: target.rows("received") >= expected)
        drained_s = time.monotonic() - stopped
        list(sampling)
    report("full write rate", f"{writes / args.seconds:.0f} writes/s")
    for half, latencies_ms in halves.items():
        report(f"latency in the {half} half", percentiles(latencies_ms), "does not grow")
    backlog_max = int(writes * (BACKLOG_SHARE_MAX + (args.round_trip_ms + ALLOWANCE_MS) / 1000 / args.seconds))
    report("backlog when the writes stop", f"{backlog} writes, delivered in {drained_s:.1f} s", f"at most {backlog_max} writes")
    for region, (all_us, replicator_us) in zip((source, target), cpu_before, strict=True):
        report(f"CPU per write in {region.name}",
               f"{(region.cpu_us() - all_us) / writes:.0f} us, of which the replicator {(region.cpu_us(REPLICATOR) - replicator_us) / writes:.0f}")
    return bool(backlog <= backlog_max)


def write_new_items(cluster: Cluster, seconds: int, rate: int) -> int:
    """Returns the number of writes. No key is repeated, so a link cannot combine them. A rate of 0 means no limit."""
    command = [*cluster.write_command("cost", 10**8), "--first", str(next(FIRST_KEYS)), "--connections", str(COST_CONNECTIONS),
               "--seconds", str(seconds), *(["--rate", str(rate)] if rate else [])]
    return count_writes(subprocess.run(command, capture_output=True, text=True, check=False))


def write_and_replicate(source: Region, target: Region, seconds: int, rate: int) -> int:
    before = target.rows("received")
    writes = write_new_items(source, seconds, rate)
    wait_for("the link to catch up", lambda: target.rows("received") >= before + writes)
    return writes


class Meter:
    """Adds up the CPU time of a cluster's daemons, by kind."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.used_us: collections.Counter[str] = collections.Counter()

    def __enter__(self) -> None:
        self.add(-1)

    def __exit__(self, *_: object) -> None:
        self.add(1)

    def add(self, sign: int) -> None:
        for node in self.cluster.daemons:
            self.used_us[node.split("-")[0]] += sign * round(self.cluster.cpu_us(node))

    def describe(self, writes: int) -> str:
        largest = ", ".join(f"{kind} {us / writes:.0f}" for kind, us in self.used_us.most_common(4))
        return f"{self.used_us.total() / writes:.0f} us: {largest}"


def compare_costs(alone: Cluster, source: Region, target: Region, seconds: int, rate: int) -> bool:
    regional, sending, receiving = Meter(alone), Meter(source), Meter(target)
    turn_s, regional_writes, global_writes = math.ceil(seconds / COST_ROUNDS), 0, 0
    for _ in range(COST_ROUNDS):
        with regional:
            regional_writes += write_new_items(alone, turn_s, rate)
        with sending, receiving:
            global_writes += write_and_replicate(source, target, turn_s, rate)
    ratio = (sending.used_us + receiving.used_us).total() / global_writes / (regional.used_us.total() / regional_writes)
    report("writes/s at a fixed rate" if rate else "writes/s at saturation",
           f"{regional_writes / turn_s / COST_ROUNDS:.0f} to one region, {global_writes / turn_s / COST_ROUNDS:.0f} to two")
    report("  CPU per regional write", regional.describe(regional_writes))
    report(f"  CPU per global write in {source.name}", sending.describe(global_writes))
    report(f"  CPU per global write in {target.name}", receiving.describe(global_writes))
    report("  two regions / one region", f"{ratio:.2f}", f"at most {COST_RATIO_MAX}")
    return ratio <= COST_RATIO_MAX


def measure_cost(source: Region, target: Region, args: argparse.Namespace) -> bool:
    with running_cluster(source.build, source.load, PORT + len(NAMES) * PORTS_APART, limited=True) as alone:
        for cluster in (alone, source):
            cluster.create_table("cost", write_units=WRITE_UNITS, stream=False)
        add_replica(source, target, "cost")
        write_new_items(alone, 1, args.rate)  # to open connections and fill caches
        write_and_replicate(source, target, 1, args.rate)
        met = [compare_costs(alone, source, target, args.seconds, rate) for rate in (args.rate, 0)]
    return all(met)


def change_items(client: Client, items: int, stopped: threading.Event) -> dict[int, str | None]:
    """Puts and deletes random items until it is stopped. Returns their last values, with None for a deleted item."""
    changes: dict[int, str | None] = {}
    while not stopped.wait(CHANGE_PAUSE_S):
        requests: list[object] = []
        for number in random.sample(range(items), BATCH_ITEMS):
            key, value = {"pk": {"S": f"user{number:012}"}}, random.choice((None, str(time.time_ns())))
            requests.append({"PutRequest": {"Item": key | {"field": {"S": value}}}} if value else {"DeleteRequest": {"Key": key}})
            changes[number] = value
        unprocessed = {"large": requests}
        while unprocessed:
            unprocessed = client.call("BatchWriteItem", RequestItems=unprocessed)["UnprocessedItems"]
    return changes


def verify_items(region: Region, changes: dict[int, str | None], args: argparse.Namespace) -> bool:
    loaded = ["".join(chr(ord("a") + (number * 31 + i * 7) % 26) for i in range(args.bytes)) for number in range(26)]  # as in request.c
    missing, wrong, resurrected = {number for number in range(args.items) if changes.get(number, "loaded")}, 0, 0
    for number, value in region.scan("large"):
        resurrected += number not in missing
        wrong += number in missing and value != changes.get(number, loaded[number % 26])
        missing.discard(number)
    report(f"items in {region.name}", f"{len(missing)} missing, {wrong} wrong, {resurrected} resurrected", "none")
    return not (missing or wrong or resurrected)


def wait_until_link_is_idle(target: Region) -> None:
    def is_idle() -> bool:
        before = target.rows("received")
        time.sleep(3)
        return target.rows("received") == before
    wait_for("the link to become idle", is_idle)


def measure_backfill(source: Region, target: Region, args: argparse.Namespace) -> bool:
    source.create_table("large", write_units=WRITE_UNITS, stream=False, read_units=20_000)
    print(f"large: loading {args.items} items", file=sys.stderr)
    command = [*source.write_command("large", args.items // BATCH_ITEMS), "--op", "batch-put", "--bytes", str(args.bytes),
               "--connections", "8", "--seconds", "86400"]
    count_writes(subprocess.run(command, capture_output=True, text=True, check=False))
    stopped, began = threading.Event(), time.monotonic()
    with ThreadPoolExecutor(1) as pool:
        changing = pool.submit(change_items, source.client(), args.items, stopped)
        try:
            add_replica(source, target, "large")
        finally:
            stopped.set()
    seconds, changes = time.monotonic() - began, changing.result()
    report(f"backfill of {args.items} items, until ACTIVE", f"{seconds:.1f} s, {args.items / seconds:.0f} items/s")
    report("items changed meanwhile", f"{len(changes)}, of which {list(changes.values()).count(None)} are deleted")
    wait_until_link_is_idle(target)
    for region in (source, target):
        report(f"replicator's peak memory in {region.name}", f"{region.peak_memory_mib():.0f} MiB")
    return verify_items(source, changes, args) and verify_items(target, changes, args)


def main() -> None:
    parts = {"latency": measure_latency, "keep-up": measure_keep_up, "cost": measure_cost, "backfill": measure_backfill}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--only", choices=parts)
    parser.add_argument("--round-trip-ms", type=int, default=80)
    parser.add_argument("--seconds", type=int, default=30, help="of each measurement except the backfill")
    parser.add_argument("--items", type=int, default=1_000_000, help="in the backfill")
    parser.add_argument("--bytes", type=int, default=200, help="of each value in the backfill")
    parser.add_argument("--rate", type=int, default=1000, help="writes per second at which the costs are compared")
    args = parser.parse_args()
    if args.seconds < 1 or args.rate < 1 or args.items < 1000 or args.items % BATCH_ITEMS:
        parser.error(f"--seconds and --rate must be positive, and --items a multiple of {BATCH_ITEMS} and at least 1000")
    missed = []
    for name in [args.only] if args.only else parts:
        with running_cluster(args.build, args.build / "bench/bench_load", PORT, "--regions", ",".join(NAMES), limited=True) as both:
            if args.round_trip_ms:
                both.tercet("link", "delay", *NAMES, "--round-trip-ms", str(args.round_trip_ms))
            if not parts[name](Region(both, 0), Region(both, 1), args):
                missed.append(name)
    if missed:
        sys.exit(f"missed the target of: {', '.join(missed)}")


if __name__ == "__main__":
    main()
