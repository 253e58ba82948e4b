#!/usr/bin/env python3
"""Measure how much a busy table delays a quiet one, on a cluster with the default settings.

One client reads one small item about 100 times per second. Meanwhile, 16 connections send heavy requests to another table, or a job works on it.
The busy table takes turns alone and beside the reader. Its throughput is in successful requests per second, or for a job in items per second.
A job is timed until its table is ACTIVE, which for a backfill includes a fixed wait of 1.5 s. The scenario uncached-searches has a cluster of its own,
whose --vector-cache-bytes holds at most a tenth of the codes of an index.

The exit status is 1 if a read fails, if the reader's p99 exceeds four times its p99 alone plus 5 ms, or if the busy table keeps less than 80 % of
the throughput that it has alone. "CPU steal" is the share of the reader's time during which the host did not run this virtual machine. From about 1 %,
those pauses set the p99. A host may count disk writes against the machine's CPU quota, which a data directory in /dev/shm avoids.

TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory.
"""
import argparse
import dataclasses
import http.client
import pathlib
import sys
import time
from collections.abc import Callable
from concurrent.futures import Executor, ProcessPoolExecutor, ThreadPoolExecutor
from functools import partial

import orders
import vectors_table
from orders import Json, key, number, percentile
from saturation import processors
from streams import PORT
from streams_cluster import Client, Cluster, Signed, running_cluster

CONNECTIONS, ITEMS, SAMPLES, TERMS, DIMENSIONS = 16, 120, 2500, 20, 384
READ_PAUSE_S, REJECTED_PAUSE_S = 0.01, 0.1
P99_FACTOR, P99_ALLOWANCE_MS, THROUGHPUT_RATIO_MIN = 4, 5, 0.8
ROW = "{:<17} {:>7} {:>8} {:>8} {:>7} {:>13} {:>9} {:>6} {:>9} {:>10}  {}"


def own_partition(i: int) -> int:
    """Return the number of an item that shares its partition key with no other."""
    return i * orders.PER_CUSTOMER


# The operation of each scenario, and its parameters for a table and a connection. Transactions of different connections do not conflict.
REQUESTS: dict[str, tuple[str, Callable[[str, int], Json]]] = {
    "scans": ("Scan", lambda table, _: {"TableName": table}),
    "filtered-scans": ("Scan", lambda table, _: {"TableName": table, "FilterExpression": " OR ".join(f"contains(samples, :v{i})" for i in range(TERMS)),
                                                 "ExpressionAttributeValues": {f":v{i}": number(-i - 1) for i in range(TERMS)}}),
    "batch-gets": ("BatchGetItem", lambda table, _: orders.batch_get(map(own_partition, range(100)), table)),
    "large-puts": ("PutItem", lambda table, _: {"TableName": table, "Item": {**key(0), "body": orders.text(300_000)}}),
    "transactions": ("TransactWriteItems", lambda table, connection: {"TransactItems": [
        {"Update": {"TableName": table, "Key": key(own_partition(100 * connection + i)), "UpdateExpression": "SET note = :n ADD version :one",
                    "ExpressionAttributeValues": {":n": orders.text(900), ":one": number(1)}}} for i in range(100)]}),
    "partiql": ("ExecuteStatement", lambda table, _: {"Statement": f'SELECT * FROM "{table}" WHERE contains(samples, -1) OR contains(samples, 2499)'}),
}
JOBS = ("backfill", "restore")
UNCACHED = "uncached-searches"
SEARCHES = ("searches", UNCACHED)
SCENARIOS = [*REQUESTS, *JOBS, *SEARCHES]


@dataclasses.dataclass
class Work:
    """What the busy table did in one turn."""
    done: int
    seconds: float
    rejected: int = 0


def succeeds(client: Client, request: Signed) -> bool:
    try:
        succeeded, body = client.exchange(request)
    except (OSError, http.client.HTTPException):
        client.connection.close()
        return False
    return succeeded and not orders.is_partial(body)


class Reads:
    """The reader of the quiet table."""

    def __init__(self) -> None:
        self.ms: list[float] = []
        self.failed = self.ticks = self.stolen_ticks = 0

    def run_until(self, is_done: Callable[[], bool]) -> None:
        client = Client(PORT)
        request = client.sign("GetItem", **orders.get(0, "quiet"))
        client.connection.connect()
        before = processors()
        while not is_done():
            began = time.monotonic()
            self.failed += not succeeds(client, request)
            self.ms.append(1000 * (time.monotonic() - began))
            time.sleep(READ_PAUSE_S)
        after = processors()
        self.ticks += after[0] - before[0]
        self.stolen_ticks += after[1] - before[1]

    def steal(self) -> str:
        return f"{self.stolen_ticks / self.ticks:.1%}"

    def cells(self) -> list[object]:
        return [len(self.ms), f"{percentile(self.ms, 50):.1f}", f"{percentile(self.ms, 99):.1f}", self.failed]


def send_requests(requests: list[Signed], seconds: float) -> Work:
    """Repeat each request on its own connection. The turn lasts until the last response has arrived."""
    def repeat(request: Signed) -> None:
        client = Client(PORT)
        while time.monotonic() < began + seconds:
            outcomes.append(succeeded := succeeds(client, request))
            if not succeeded:
                time.sleep(REJECTED_PAUSE_S)

    outcomes: list[bool] = []
    began = time.monotonic()
    with ThreadPoolExecutor(len(requests)) as pool:
        list(pool.map(repeat, requests))
    return Work(sum(outcomes), time.monotonic() - began, outcomes.count(False))


def backfill(items: int) -> Work:
    began = time.monotonic()
    orders.backfill(Client(PORT), "source")
    return Work(items, time.monotonic() - began)


def restore(items: int, backup: str) -> Work:
    client, began, table = Client(PORT), time.monotonic(), f"busy-{time.time_ns()}"
    client.call("RestoreTableFromBackup", BackupArn=backup, TargetTableName=table)
    orders.wait_until_active(client, table)
    return Work(items, time.monotonic() - began)


def prepare_job(name: str, items: int) -> Callable[[], Work]:
    client = Client(PORT)
    if "source" not in client.call("ListTables")["TableNames"]:
        orders.create_plain(client, "source")
        orders.fill(client, "source", map(orders.order, range(items)))
    return partial(backfill, items) if name == "backfill" else partial(restore, items, orders.back_up(client, "source"))


def prepare_requests(name: str, seconds: float) -> Callable[[], Work]:
    client, table, (operation, parameters) = Client(PORT), f"busy-{time.time_ns()}", REQUESTS[name]
    orders.create_plain(client, table)
    if name not in ("large-puts", "transactions"):
        samples = {"L": [number(n) for n in range(SAMPLES)]}
        orders.fill(client, table, ({**key(own_partition(i)), "samples": samples} for i in range(ITEMS)))
    return partial(send_requests, [client.sign(operation, **parameters(table, i)) for i in range(CONNECTIONS)], seconds)


def prepare_searches(cluster: Cluster, items: int, seconds: float) -> Callable[[], Work]:
    client, table, numbers = Client(PORT), f"busy-{time.time_ns()}", [number(n) for n in range(256)]
    vectors_table.create(client, table, DIMENSIONS, "EUCLIDEAN")
    orders.fill(client, table, ({"id": number(i), "v": {"L": [numbers[n] for n in orders.rng.randbytes(DIMENSIONS)]}} for i in range(items)))
    vectors_table.wait_until_indexed(cluster, table)
    searches = [vectors_table.search(table, orders.rng.randbytes(DIMENSIONS)) for _ in range(CONNECTIONS)]
    return partial(send_requests, [client.sign("SearchVectors", **search) for search in searches], seconds)


def delete_index() -> None:
    client = Client(PORT)
    client.call("UpdateTable", TableName="source", GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-depot"}}])
    orders.wait_until_active(client, "source")


def delete_busy_tables() -> None:
    client = Client(PORT)
    for table in client.call("ListTables")["TableNames"]:
        if table.startswith("busy-"):
            client.exchange(client.sign("DeleteTable", TableName=table))  # the previous scenario's tables may be going already


def measure(name: str, args: argparse.Namespace, cluster: Cluster, worker: Executor, bound_ms: float) -> bool:
    # The turns alone and those beside the reader have separate tables, so that both spend their burst capacity and split at the same pace.
    if name in JOBS:
        turns = [prepare_job(name, args.items)] * 2
    else:
        turns = [prepare_searches(cluster, args.vectors, args.seconds) if name in SEARCHES else prepare_requests(name, args.seconds) for _ in range(2)]
    reads = Reads()
    work: list[list[Work]] = [[], []]
    for i in range(args.rounds):
        for with_reader in (True, False) if i % 2 else (False, True):
            turn = worker.submit(turns[with_reader])
            if with_reader:
                reads.run_until(turn.done)
            work[with_reader].append(turn.result())
            if name == "backfill":
                delete_index()
    delete_busy_tables()
    alone, beside = (sum(each.done for each in side) / sum(each.seconds for each in side) for side in work)
    ratio = beside / alone if alone else 0
    checks = {"reads": reads.failed == 0, "p99": percentile(reads.ms, 99) <= bound_ms, "throughput": ratio >= THROUGHPUT_RATIO_MIN}
    missed = ", ".join(check for check, holds in checks.items() if not holds)
    print(ROW.format(name, *reads.cells(), f"{alone:,.1f}", f"{beside:,.1f}", f"{ratio:.2f}", sum(each.rejected for side in work for each in side),
                     reads.steal(), f"MISSED: {missed}" if missed else "ok"), flush=True)
    return not missed


def measure_on_cluster(names: list[str], args: argparse.Namespace, settings: dict[str, str]) -> bool:
    # The busy clients have their own process, so that the reader does not wait for Python's interpreter lock.
    with running_cluster(args.build, args.build / "bench/bench_load", PORT, limited=True, settings=settings) as cluster, ProcessPoolExecutor(1) as worker:
        orders.create_plain(Client(PORT), "quiet")
        orders.fill(Client(PORT), "quiet", [key(0)])
        alone = Reads()
        alone.run_until(worker.submit(time.sleep, args.rounds * args.seconds).done)
        bound_ms = P99_FACTOR * percentile(alone.ms, 99) + P99_ALLOWANCE_MS
        print(ROW.format("beside", "reads", "p50 ms", "p99 ms", "failed", "busy alone/s", "beside/s", "ratio", "rejected", "CPU steal", ""))
        print(ROW.format("nothing", *alone.cells(), "", "", "", "", alone.steal(), f"p99 may reach {bound_ms:.1f} ms"), flush=True)
        passed = [measure(name, args, cluster, worker, bound_ms) for name in names]
    return alone.failed == 0 and all(passed)


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--only", nargs="+", choices=SCENARIOS, default=SCENARIOS, metavar="SCENARIO", help="%(choices)s")
    p.add_argument("--rounds", type=int, default=3, help="each has one turn alone and one beside the reader")
    p.add_argument("--seconds", type=float, default=1.7, help="length of a turn of requests")
    p.add_argument("--items", type=int, default=20_000, help="size of the table that is backfilled and restored")
    p.add_argument("--vectors", type=int, default=20_000, help="size of the table that is searched")
    args = p.parse_args()
    ordinary = [name for name in args.only if name != UNCACHED]
    passed = not ordinary or measure_on_cluster(ordinary, args, {})
    if UNCACHED in args.only:
        passed &= measure_on_cluster([UNCACHED], args, {"TERCET_VECTOR_CACHE_BYTES": str(args.vectors * DIMENSIONS // 10)})
    return int(not passed)


if __name__ == "__main__":
    sys.exit(main())
