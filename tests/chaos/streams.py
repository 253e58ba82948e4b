"""A consumer replays one table into another, under random faults and through splits, merges and shard rotations."""
from __future__ import annotations

import random
import threading
import time
from collections.abc import Iterator
from typing import Any

import faults
import schedule
from check.changes import EXPIRING, Json
from cluster import OPTIONS, Cluster
from faults import orders
from load.client import OK, Client, make_table
from load.operations import scan
from load.stream_consumer import Consumer, without_bookkeeping
from load.stream_writers import Writer
from runner import Runner
from scenario import Scenario

SOURCE, COPY = "stream-source", "stream-copy"
WRITERS, GROUPS_MAX, END_S, PROBLEMS_MAX = 16, 4, 240, 20


def require(client: Client, operation: str, **body: object) -> Json:
    outcome, answer = client.call(operation, {"TableName": SOURCE, **body})
    if outcome != OK:
        raise RuntimeError(f"{operation} of {SOURCE} failed: {answer}")
    return dict(answer)


class Streams(Scenario):
    RATE = 60.0

    def prepare(self, cluster: Cluster) -> None:
        OPTIONS["storage"] += ["--shard-age-ms", "20s"]
        cluster.add("streams", "b", "streams-b", None)
        self.results: Json = {}
        self.orders: dict[tuple[int, ...], Json] = {}

    def run(self, runner: Runner) -> None:
        load, stopped = runner.load, threading.Event()
        consumer = Consumer([load.client(0), load.client(1)], self.create_tables(load.client(0)), COPY, self.o.seed)
        writers = [Writer(load.client(n % 2), SOURCE, f"{self.o.seed}/{n}", stopped) for n in range(WRITERS)]
        runner.cluster.tables = [SOURCE]  # the faults that choose a leader choose one of this table
        for thread in (consumer, *writers):
            thread.start()
        try:
            runner.run(self.plan(runner.cluster), until_s=self.o.minutes * 60)
        finally:
            stopped.set()
        for writer in writers:
            writer.join()
        self.await_orders(runner)
        runner.say(f"{load.seconds():7.1f} s  waiting for the copy, after {consumer.changes.count} records")
        self.compare_tables(load.client(0), consumer)
        runner.say(f"{load.seconds():7.1f} s  disabling the stream, after {consumer.changes.count} records")
        self.end_stream(load.client(0), consumer, writers)
        runner.problems += consumer.problems[:PROBLEMS_MAX]

    @staticmethod
    def create_tables(client: Client) -> str:
        """Return the ARN of the stream."""
        make_table(client, COPY)
        make_table(client, SOURCE, partitions=2, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
        require(client, "UpdateTimeToLive", TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})
        return str(require(client, "DescribeTable")["Table"]["LatestStreamArn"])

    def read_orders(self, cluster: Cluster) -> list[Json]:
        self.orders.update((tuple(o["parents"]), o) for o in orders.known(cluster) or [])
        return list(self.orders.values())

    def plan(self, cluster: Cluster) -> Iterator[schedule.Episode]:
        """Every second fault begins with a split or merge. The others also kill or pause a tercet-streams."""
        rng = random.Random(f"plan/{self.o.seed}/streams")
        for n, episode in enumerate(schedule.random_plan(self.o.seed, cluster, self.names())):
            if n % 2:
                extra = schedule.Injected(faults.ALL[rng.choice(("kill", "pause"))](), {"node": rng.choice(cluster.of("streams")).node})
            else:
                groups = list(orders.leaves(cluster, SOURCE, self.read_orders(cluster)))
                random.Random(rng.random()).shuffle(groups)
                merges = len(groups) >= GROUPS_MAX or (len(groups) > 1 and n % 4 == 2)
                extra = schedule.Injected(orders.Merge() if merges else orders.Split(), {"table": SOURCE, "groups": groups, "no_wait": True})
            needs_all_daemons = isinstance(episode.faults[0].fault, faults.keys.KeyRotation)
            episode.faults.insert(1 if needs_all_daemons else 0, extra)
            yield episode

    def await_orders(self, runner: Runner) -> None:
        until = time.monotonic() + END_S
        while (unfinished := [o for o in self.read_orders(runner.cluster) if o["step"] not in ("done", "refused")]) and time.monotonic() < until:
            time.sleep(2.0)
        runner.problems += [f"the {o['kind']} of {o['parents']} is still at {o['step']}: {o['waits']}" for o in unfinished]
        done = [o["kind"] for o in self.orders.values() if o["step"] == "done"]
        self.results["splits and merges"] = f"{done.count('split')} and {done.count('merge')}"

    def compare_tables(self, client: Client, consumer: Consumer) -> None:
        """Wait until TTL has deleted its items and the consumer has caught up."""
        until = time.monotonic() + END_S
        while True:
            source, copy = scan(client, SOURCE), without_bookkeeping(scan(client, COPY))
            wrong = [key for key in sorted({*source, *copy}) if source.get(key) != copy.get(key) or key.startswith(EXPIRING)]
            if not wrong or not consumer.is_alive() or time.monotonic() > until:
                break
            time.sleep(1.0)
        if wrong:
            key = wrong[0]
            consumer.problems.append(f"{len(wrong)} items differ or have not expired: {key} is {source.get(key)}, and {copy.get(key)} in the copy")
        self.results["items in the source and the copy"] = f"{len(source)} and {len(copy)}"

    def end_stream(self, client: Client, consumer: Consumer, writers: list[Writer]) -> None:
        require(client, "UpdateTable", StreamSpecification={"StreamEnabled": False})
        consumer.join(END_S)
        changes, transactions = consumer.changes, sum(w.transactions for w in writers)
        if not consumer.finished:
            consumer.problems.append(f"the consumer did not reach the end of the stream; its last retry was for {consumer.last_error}")
        if not transactions or not changes.expired:
            consumer.problems.append("the run had no transaction or no TTL deletion")
        changes.compare({x for w in writers for x in w.acknowledged}, {x for w in writers for x in w.rejected})
        self.results |= {"stream records": changes.count, "TTL deletions": changes.expired, "transactions": transactions,
                         "shards": len(consumer.shards), "requests that the consumer retried": consumer.retries}

    def figures(self, runner: Runner, run: Any) -> Json:
        return self.results
