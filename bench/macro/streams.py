#!/usr/bin/env python3
"""What a stream with both images costs, and how quickly its records can be read. Takes about two minutes.

  writes     CPU of all daemons per PutItem of 1 KB. Clusters with and without a stream, and one of OLD_BUILD, take turns of about 100 ms.
  delay      Time from a write's response until a polling consumer has its record, beside other writes and for lone writes.
  consumers  CPU of the leader's process per write, in alternating rounds with and without ten consumers.
  catch-up   Records per second that one consumer reads from one shard at a time, after the replicas have trimmed their logs.

Ratios are the median (least..most) of the rounds. Every write changes its item, because an unchanged item has no record.

Usage: bench/macro/streams.py BUILD [OLD_BUILD] [--rounds 7] [--items 10000]
       OLD_BUILD needs bin/ only.
TERCET_BENCH_PORT: first port; TERCET_BENCH_DIR: where the data goes.
"""
import argparse
import contextlib
import itertools
import json
import math
import os
import pathlib
import random
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from interleave import run_interleaved
from streams_cluster import Client, Cluster, Reader, running_cluster, wait_for

PORT, PORTS_APART = int(os.environ.get("TERCET_BENCH_PORT", "18000")), 300
PARTITION_WRITES_PER_S, STEADY_WRITES_PER_S, STEADY_CONNECTIONS = 1000, 500, 16
CONSUMERS, CONSUMER_POLL_S, DELAY_POLL_S = 10, 0.05, 0.005
LONE_PAUSE_S = (0.2, 0.4)  # longer than a heartbeat interval


def report(name: str, result: str, target: str = "") -> None:
    print(f"{name:<46} {result:<48} {target}", flush=True)


def spread(values: list[float], digits: int) -> str:
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f}..{max(values):.{digits}f})"


def ratios(values: list[float], baseline: list[float]) -> str:
    return spread([a / b for a, b in zip(values, baseline, strict=True)], 3)


def count_writes(done: subprocess.CompletedProcess[str]) -> int:
    if not done.stdout or json.loads(done.stdout)["errors"]:
        sys.exit(f"writes failed: {done.stdout}{done.stderr}")
    return int(json.loads(done.stdout)["requests"])


def write_round(clusters: dict[str, Cluster], items: int) -> dict[str, float]:
    """Returns each cluster's CPU time per write, in microseconds."""
    names = random.sample(list(clusters), len(clusters))
    before = {name: clusters[name].cpu_us() for name in names}
    runs = run_interleaved([clusters[name].write_command("bulk", items) for name in names])
    return {name: (clusters[name].cpu_us() - before[name]) / count_writes(done) for name, done in zip(names, runs, strict=True)}


def measure_writes(clusters: dict[str, Cluster], rounds: int, items: int) -> None:
    rows = [write_round(clusters, items) for _ in range(rounds)]
    costs = {name: [row[name] for row in rows] for name in clusters}
    for name, values in costs.items():
        report(f"CPU per write, {name}", f"{spread(values, 0)} us")
    report("stream / no stream", ratios(costs["stream"], costs["no stream"]), "at most 1.15")
    if "old build" in costs:
        report("no stream / old build", ratios(costs["no stream"], costs["old build"]), "at most 1.02")


def steady_writes(cluster: Cluster, seconds: int) -> list[str]:
    return [*cluster.write_command("live", seconds * STEADY_WRITES_PER_S), "--rate", str(STEADY_WRITES_PER_S), "--connections", str(STEADY_CONNECTIONS)]


def measure_delay(cluster: Cluster, name: str, samples: int, pause_s: tuple[float, float]) -> None:
    client, [reader] = Client(cluster.port), cluster.readers("live", "LATEST")
    delays_ms = []
    for _ in range(samples):
        # The consumer keeps polling between the writes, so that it meets the daemon's cache of empty responses.
        write_at = time.monotonic() + random.uniform(*pause_s)
        while time.monotonic() < write_at:
            reader.read()
            time.sleep(DELAY_POLL_S)
        key = f"probe-{time.time_ns()}"
        client.call("PutItem", TableName="live", Item={"pk": {"S": key}})
        written = time.monotonic()
        while key.encode() not in reader.read():
            if time.monotonic() > written + 60:
                sys.exit(f"the record of {key} did not appear within a minute")
            time.sleep(DELAY_POLL_S)
        delays_ms.append((time.monotonic() - written) * 1000)
    p99 = sorted(delays_ms)[math.ceil(0.99 * samples) - 1]
    report(name, f"p50 {statistics.median(delays_ms):.0f} ms, p99 {p99:.0f} ms, of {samples}", "p99 at most 100 ms")


def measure_delays(cluster: Cluster, rounds: int) -> None:
    measure_delay(cluster, "delay of a lone write", 15 * rounds, LONE_PAUSE_S)
    with subprocess.Popen(steady_writes(cluster, 600), stdout=subprocess.DEVNULL) as load:
        try:
            measure_delay(cluster, f"delay beside {STEADY_WRITES_PER_S} writes/s", 40 * rounds, (0, 0.02))
        finally:
            load.kill()


@contextlib.contextmanager
def consuming(readers: list[Reader]) -> Iterator[None]:
    stopped = threading.Event()

    def consume(reader: Reader) -> None:
        while not stopped.wait(CONSUMER_POLL_S * random.uniform(0.5, 1.5)):
            reader.read()

    with ThreadPoolExecutor(CONSUMERS) as pool:
        results = pool.map(consume, readers)
        try:
            yield
        finally:
            stopped.set()
            list(results)


def leader_cost_us(cluster: Cluster, consumers: int) -> float:
    [leader] = [node for node, replica in cluster.replicas("live") if replica["serving"]]
    readers = [reader for _ in range(consumers) for reader in cluster.readers("live", "LATEST")]
    with consuming(readers):
        before = cluster.cpu_us(leader)
        writes = count_writes(subprocess.run(steady_writes(cluster, 1), capture_output=True, text=True, check=False))
        cost_us = (cluster.cpu_us(leader) - before) / writes
        # The last request of each connection may rewrite an item without changing it.
        wait_for("the consumers to catch up", lambda: all(reader.records >= writes - STEADY_CONNECTIONS for reader in readers))
    return cost_us


def measure_consumers(cluster: Cluster, rounds: int) -> None:
    costs: dict[int, list[float]] = {0: [], CONSUMERS: []}
    for consumers in itertools.islice(itertools.cycle((0, CONSUMERS, CONSUMERS, 0)), 4 * rounds):
        costs[consumers].append(leader_cost_us(cluster, consumers))
    report(f"leader's CPU per write at {STEADY_WRITES_PER_S}/s", f"{spread(costs[0], 0)} us")
    report(f"{CONSUMERS} consumers / none", ratios(costs[CONSUMERS], costs[0]), "under 1.05")


def measure_catch_up(cluster: Cluster, commits: dict[int, int], writes: int) -> None:
    wait_for("the replicas to trim their logs", lambda: all(r["base"] >= commits.get(r["gid"], 0) for _, r in cluster.replicas("bulk")))
    readers, before, began = cluster.readers("bulk", "TRIM_HORIZON"), cluster.pages_by_source(), time.monotonic()
    for reader in readers:
        while reader.records < writes // len(readers):
            if time.monotonic() > began + 300:
                sys.exit(f"a shard returned only {reader.records} records in five minutes")
            reader.read()
    rate = sum(reader.records for reader in readers) / (time.monotonic() - began)
    pages = cluster.pages_by_source() - before
    report("catching up", f"{rate:.0f} records/s, {rate / PARTITION_WRITES_PER_S:.1f} times the write limit", "at least 5 times")
    report("pages read", ", ".join(f"{source} {pages[source]}" for source in ("archive", "replica", "cache")))
    if pages["replica"] * 10 >= pages["archive"]:
        sys.exit("the catch-up rate is invalid, because too few of the pages came from the archive")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("old", type=pathlib.Path, nargs="?")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--items", type=int, default=10_000, help="writes per round")
    args = parser.parse_args()
    if args.rounds < 1 or args.items < 1000:
        parser.error("at least one round and 1000 items are needed")
    load = args.build / "bench/bench_load"
    baselines = {"no stream": args.build} | ({"old build": args.old} if args.old else {})
    with running_cluster(args.build, load, PORT) as cluster:
        with contextlib.ExitStack() as stack:
            clusters = {"stream": cluster} | {name: stack.enter_context(running_cluster(build, load, PORT + n * PORTS_APART))
                                              for n, (name, build) in enumerate(baselines.items(), 1)}
            for each in clusters.values():
                each.create_table("bulk", write_units=20_000, stream=each is cluster)
            write_round(clusters, args.items)  # inserts the items, so that the measured writes have old images
            measure_writes(clusters, args.rounds, args.items)
        commits = {replica["gid"]: replica["commit"] for _, replica in cluster.replicas("bulk")}
        cluster.create_table("live", write_units=900, stream=True)  # one partition
        measure_delays(cluster, args.rounds)
        measure_consumers(cluster, args.rounds)
        # Half of the writes, because the shards differ in size.
        measure_catch_up(cluster, commits, (args.rounds + 1) * args.items // 2)


if __name__ == "__main__":
    main()
