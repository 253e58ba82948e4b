#!/usr/bin/env python3
"""Measure an application's requests: nested orders in a table with two global indexes and a stream. Takes about four minutes.

Tercet runs with its default settings, except that partitions have no throughput limit. With an older build, the two clusters take turns. CPU time is
that of all daemons, until the archive has caught up, minus what an idle cluster uses between the turns. Periodic work, such as a checkpoint, counts
for the operation during which it runs.

PostgreSQL runs equivalent statements on three nodes, and also syncs each write on two of them (see shop_postgres.py). Nobody reads the stream or the
logical log. Unlike Tercet, PostgreSQL does not encrypt or archive the data, verify a signature on each request, or fail over by itself. Its indexes
point to the rows instead of copying them, its JSON has no type tags, and all its reads are strongly consistent.

The exit status is 1 if a request to this build fails.
TERCET_BENCH_PORT: first port of the clusters; TERCET_BENCH_DIR: their data directory.
"""
import argparse
import collections
import contextlib
import dataclasses
import itertools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

import orders
from orders import Json, order, percentile
from shop_postgres import Postgres, running_postgres
from streams import PORT
from streams_cluster import Client, Cluster, running_cluster, serialize, wait_for

ITEMS, REWRITTEN_ITEMS, LARGE_ITEMS = 10_000, 2000, 300
PORTS_APART = 400
QUIET_CORES, QUIET_SECONDS = 0.15, 0.3
CURRENT, OLDER = "Tercet", "older build"
# Requests cycle through the keys in a random order, so concurrent transactions do not conflict, and each write to `shop` changes its item.
KEYS = itertools.cycle(orders.rng.sample(range(ITEMS), ITEMS))


@dataclasses.dataclass(frozen=True)
class Operation:
    target: str
    detail: str
    distinct: int  # requests
    parameters: Callable[[], Json]

    @property
    def writes(self) -> bool:
        return self.target not in ("GetItem", "Query", "BatchGetItem", "Scan")


OPERATIONS = {
    "get": Operation("GetItem", ", strongly consistent", 3000, lambda: orders.get(next(KEYS))),
    "query-50": Operation("Query", " of 50 items", 500, lambda: orders.query_customer(next(KEYS))),
    "query-index-20": Operation("Query", " of 20 items in an index", 500, orders.query_depot),
    "batch-get-100": Operation("BatchGetItem", " of 100 items", 100, lambda: orders.batch_get(itertools.islice(KEYS, 100))),
    "scan-1mb": Operation("Scan", " of 1 MB", 1, lambda: {"TableName": "shop"}),
    "put-plain": Operation("PutItem", ", no index or stream", 6000, lambda: {"TableName": "plain", "Item": order(next(KEYS))}),
    "put": Operation("PutItem", "", ITEMS, lambda: {"TableName": "shop", "Item": order(next(KEYS) % REWRITTEN_ITEMS)}),
    "update": Operation("UpdateItem", "", 5000, lambda: orders.update(next(KEYS))),
    "update-one-item": Operation("UpdateItem", ", always the same item", 100, lambda: orders.update(0)),
    "batch-write-25": Operation("BatchWriteItem", " of 25 items", 2 * ITEMS // 25, lambda: orders.batch_write(order(next(KEYS)) for _ in range(25))),
    "transact-3": Operation("TransactWriteItems", " of 3 updates", 3000, lambda: {"TransactItems": [{"Update": orders.update(next(KEYS))} for _ in range(3)]}),
    "put-100kb": Operation("PutItem", " of 100 KB, no index or stream", LARGE_ITEMS,
                           lambda: {"TableName": "plain", "Item": {**orders.key(next(KEYS)), "body": orders.text(100_000)}}),
}


@dataclasses.dataclass
class Result:
    ms: list[float] = dataclasses.field(default_factory=list)  # of the successful requests
    seconds: float = 0
    cpu_us: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    failed: int = 0

    def figures(self) -> tuple[float, float, float, float]:
        """Return the rate, p50, p99 and CPU time per request."""
        return len(self.ms) / self.seconds, percentile(self.ms, 50), percentile(self.ms, 99), self.cpu_us.total() / max(len(self.ms), 1)


def cpu_by_daemon(cluster: Cluster) -> collections.Counter[str]:
    used = collections.Counter[str]()
    for node in cluster.daemons:
        used[node.rsplit("-", 1)[0]] += round(cluster.cpu_us(node))
    return used


def measure_idle(clusters: dict[str, Cluster], seconds: float) -> dict[str, dict[str, float]]:
    """Return the microseconds of CPU per second of each cluster's daemons, as the median of three periods."""
    readings = []
    for pause in (0, seconds, seconds, seconds):
        time.sleep(pause)
        readings.append({name: cpu_by_daemon(cluster) for name, cluster in clusters.items()})
    return {name: {kind: statistics.median(b[name][kind] - a[name][kind] for a, b in itertools.pairwise(readings)) / seconds for kind in kinds}
            for name, kinds in readings[0].items()}


def write_requests(operation: Operation, path: pathlib.Path) -> None:
    client = Client(PORT)
    with path.open("wb") as file:
        for _ in range(operation.distinct):
            file.write(serialize(client.sign(operation.target, **operation.parameters()), PORT) + b"\0")


def take_turn(cluster: Cluster, requests: pathlib.Path, args: argparse.Namespace, result: Result) -> None:
    timeline = requests.with_name("timeline")
    command = [cluster.load, "--host", f"127.0.0.1:{cluster.port}", "--replay", requests, "--first", len(result.ms) + result.failed,
               "--connections", args.connections, "--seconds", args.seconds, "--timeline", timeline]
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=args.seconds + 60)
    if not done.stdout:
        sys.exit(done.stderr)
    if done.stderr and not result.failed:
        print(f"{cluster.build}: {done.stderr.splitlines()[-1][:200]}", file=sys.stderr)
    summary = json.loads(done.stdout)
    result.ms += [int(us) / 1000 for _, us, ok in map(str.split, timeline.read_text().splitlines()) if ok == "1"]
    result.seconds += summary["seconds"]
    result.failed += summary["errors"]


def wait_until_quiet(cluster: Cluster) -> None:
    """Wait for the archiving and compactions that a turn has left behind, which would otherwise slow down the other cluster's turn."""
    def is_quiet() -> bool:
        before = cluster.cpu_us()
        time.sleep(QUIET_SECONDS)
        return cluster.cpu_us() - before < QUIET_CORES * QUIET_SECONDS * 1e6
    wait_for("the cluster's background work", is_quiet)


def measure(operation: Operation, clusters: dict[str, Cluster], idle: dict[str, dict[str, float]], args: argparse.Namespace) -> dict[str, Result]:
    results = {name: Result() for name in clusters}
    with tempfile.TemporaryDirectory() as folder:
        requests = pathlib.Path(folder, "requests")
        write_requests(operation, requests)
        before, began = {name: cpu_by_daemon(cluster) for name, cluster in clusters.items()}, time.monotonic()
        for i in range(args.rounds):
            for name in reversed(clusters) if i % 2 else clusters:
                take_turn(clusters[name], requests, args, results[name])
                if operation.writes and len(clusters) > 1:
                    wait_until_quiet(clusters[name])
    time.sleep(args.settle if operation.writes else 0)
    for name, result in results.items():
        idle_s = time.monotonic() - began - result.seconds
        result.cpu_us = cpu_by_daemon(clusters[name]) - before[name] - collections.Counter({kind: round(us * idle_s) for kind, us in idle[name].items()})
    return results


def print_rows(operation: str, results: dict[str, Result]) -> None:
    for name, result in results.items():
        rate, p50, p99, cpu = result.figures()
        daemons = ", ".join(f"{kind} {us / max(len(result.ms), 1):.0f}" for kind, us in result.cpu_us.most_common(4))
        print(f"{operation:<16} {name:<24} {rate:>8,.0f} {p50:>8.1f} {p99:>8.1f} {cpu:>8,.0f} {result.failed:>7}  {daemons}", flush=True)
    for name, result in results.items():
        if name != CURRENT and result.ms:
            ratios = " ".join(f"{ours / theirs:>8.2f}" for ours, theirs in zip(results[CURRENT].figures(), result.figures()))
            print(f"{operation:<16} {'ratio to ' + name:<24} {ratios}", flush=True)


def print_markdown(results: dict[str, dict[str, Result]], names: list[str]) -> None:
    print("\n| Operation |" + "".join(f" {name}, requests per second | p99 |" for name in names))
    print("|---|" + "---|---|" * len(names))
    for operation, row in results.items():
        cells = "".join(f" {float(f'{rate:.3g}'):,.0f} | {p99:,.0f} ms |" for rate, _, p99, _ in (row[name].figures() for name in names))
        print(f"| `{OPERATIONS[operation].target}`{OPERATIONS[operation].detail} |{cells}")


def fill(clusters: dict[str, Cluster], postgres: Postgres | None) -> None:
    items = [order(i) for i in range(ITEMS)]
    for cluster in clusters.values():
        client = Client(cluster.port)
        orders.create_plain(client, "plain")
        orders.create_shop(client)
        orders.fill(client, "shop", items)
    if postgres:
        postgres.fill(items)


def arguments() -> argparse.Namespace:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("older", type=pathlib.Path, nargs="?", help="an older build: a directory that contains bin/")
    p.add_argument("--only", nargs="+", choices=OPERATIONS, default=list(OPERATIONS), metavar="OPERATION", help="%(choices)s")
    p.add_argument("--no-postgres", action="store_true")
    p.add_argument("--connections", type=int, default=32, choices=range(1, 91), metavar="N")
    p.add_argument("--rounds", type=int, default=4, help="turns of each build; PostgreSQL runs once for the same total time")
    p.add_argument("--seconds", type=int, default=1, help="length of a turn")
    p.add_argument("--settle", type=float, default=5, help="seconds after the last write during which CPU time still counts")
    return p.parse_args()


def main() -> int:
    args = arguments()
    os.environ["TERCET_PARTITION_READ_UNITS"] = "0"
    results = {}
    with contextlib.ExitStack() as stack:
        postgres = None if args.no_postgres else stack.enter_context(running_postgres(PORT + 2 * PORTS_APART))
        clusters = {name: stack.enter_context(running_cluster(build, args.build / "bench/bench_load", port))
                    for name, build, port in ((CURRENT, args.build, PORT), (OLDER, args.older, PORT + PORTS_APART)) if build}
        fill(clusters, postgres)
        sizes = {"items": ITEMS, "rewritten": REWRITTEN_ITEMS, "large_items": LARGE_ITEMS, "connections": args.connections,
                 "page": Client(PORT).call("Scan", TableName="shop")["Count"]}
        time.sleep(args.settle)
        idle = measure_idle(clusters, seconds=1)
        print(f"{'':<41} {'per s':>8} {'p50 ms':>8} {'p99 ms':>8} {'CPU us':>8} {'failed':>7}  CPU us by daemon")
        for name in args.only:
            results[name] = measure(OPERATIONS[name], clusters, idle, args)
            if postgres:
                results[name][postgres.name] = Result(*postgres.measure(name, args.rounds * args.seconds, sizes, OPERATIONS[name].writes))
            print_rows(name, results[name])
    print_markdown(results, [CURRENT, postgres.name] if postgres else [CURRENT])
    return int(any(row[CURRENT].failed for row in results.values()))


if __name__ == "__main__":
    sys.exit(main())
