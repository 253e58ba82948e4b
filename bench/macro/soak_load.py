"""The load of soak.py: requests at constant rates, a stream consumer, and a cycle of administrative tasks."""
import collections
import itertools
import pathlib
import queue
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from functools import partial

import orders
from orders import Json, key, order, rng
from regions import Region, add_replica
from streams_cluster import Client, wait_for

ITEMS, TRANSACTED_ITEMS, CHURNED_ITEMS = 5000, 500, 500  # only transactions write the first items, so that nothing conflicts with them
SESSION_S, RETRY_PAUSES_S = 30, (0.05, 0.1, 0.2)


def pick() -> int:
    return rng.randrange(TRANSACTED_ITEMS, ITEMS)


def session() -> Json:
    return {"TableName": "sessions", "Item": {"pk": orders.text(24), "sk": {"S": "cart"}, "expires": orders.number(int(time.time()) + SESSION_S)}}


def transaction() -> Json:
    first = rng.randrange(TRANSACTED_ITEMS // 3)
    return {"ClientRequestToken": orders.text(32)["S"], "TransactItems": [{"Update": orders.update(first + i * (TRANSACTED_ITEMS // 3))} for i in range(3)]}


# The region, the requests per second, the operation and its parameters.
REQUESTS: dict[str, tuple[int, float, str, Callable[[], Json]]] = {
    "get": (0, 20, "GetItem", lambda: orders.get(pick())),
    "query": (0, 2, "Query", lambda: orders.query_customer(pick())),
    "index query": (0, 2, "Query", orders.query_depot),
    "batch get": (0, 1, "BatchGetItem", lambda: orders.batch_get({pick() for _ in range(25)})),
    "scan": (0, 0.5, "Scan", lambda: {"TableName": "shop", "TotalSegments": 16, "Segment": rng.randrange(16)}),
    "PartiQL": (0, 2, "ExecuteStatement", lambda: {"Statement": "SELECT * FROM shop WHERE pk = ? AND sk = ?", "Parameters": list(key(pick()).values())}),
    "put": (0, 5, "PutItem", lambda: {"TableName": "shop", "Item": order(pick())}),
    "update": (0, 2, "UpdateItem", lambda: orders.update(pick())),
    "batch write": (0, 1, "BatchWriteItem", lambda: orders.batch_write(map(order, {pick() for _ in range(25)}))),
    "transaction": (0, 1, "TransactWriteItems", transaction),
    "put with TTL": (0, 2, "PutItem", session),
    "put in region 2": (1, 1, "PutItem", lambda: {"TableName": "shop", "Item": order(pick())}),
}


def failure_of(name: str, action: Callable[[], None]) -> str | None:
    """Run the action and describe its failure, if any. No error may end a long run."""
    try:
        action()
    except (Exception, SystemExit) as error:
        return f"{name}: {error!r}"[:500]
    return None


class Consumer:
    """Reads every shard of the shop's stream."""

    def __init__(self, region: Region) -> None:
        self.port, self.records = region.port, 0
        self.arn = region.client().call("DescribeTable", TableName="shop")["Table"]["LatestStreamArn"]
        self.iterators: dict[str, str | None] = {}  # None once a shard has been read to its end

    def poll(self) -> None:
        client = Client(self.port, "DynamoDBStreams")
        for shard in (each["ShardId"] for each in client.call("DescribeStream", StreamArn=self.arn)["StreamDescription"]["Shards"]):
            if shard not in self.iterators:
                self.iterators[shard] = client.call("GetShardIterator", StreamArn=self.arn, ShardId=shard, ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
            if self.iterators[shard]:
                page = client.call("GetRecords", ShardIterator=self.iterators.pop(shard))
                self.iterators[shard] = page.get("NextShardIterator")
                self.records += len(page["Records"])


class Administrator:
    """Tasks that leave the cluster as they found it. Each uses a new table name, so that a failure does not affect the next cycle."""

    def __init__(self, region: Region) -> None:
        self.region = region
        # The archive keeps the ancestors of short-lived partitions for a day, so only the first cycles split the large table.
        self.split_tables, self.split_table = iter(["shop", "shop"]), ""
        self.tasks = (self.split, self.restore_backup, self.churn, self.merge, self.export, self.restore_point_in_time)

    def groups(self) -> list[int]:
        """Return the partitions of `split_table`, without the parents of a split or merge, which remain for a while."""
        replicas = [replica for _, replica in self.region.replicas(self.split_table)]
        return sorted({r["gid"] for r in replicas if r["serving"]} - {r.get(side) for r in replicas for side in ("parent", "right_parent")})

    def tercet(self, *args: object) -> None:
        done = subprocess.run([self.region.build / "bin/tercet", *map(str, args), "--data", self.region.data], capture_output=True, text=True, timeout=120)
        if done.returncode:
            sys.exit(done.stderr or done.stdout)

    def split(self) -> None:
        self.split_table = next(self.split_tables, "sessions")
        self.tercet("split", self.groups()[0])

    def merge(self) -> None:
        self.tercet("merge", *self.groups()[-2:])

    def churn(self) -> None:
        client, table = self.region.client(), f"churn-{time.time_ns()}"
        orders.create_plain(client, table)
        orders.fill(client, table, map(order, range(CHURNED_ITEMS)))
        orders.backfill(client, table)
        client.call("DeleteTable", TableName=table)

    def restore(self, operation: str, **source: object) -> None:
        client, table = self.region.client(), f"restored-{time.time_ns()}"
        client.call(operation, TargetTableName=table, **source)
        orders.wait_until_active(client, table)
        scan = partial(client.call, "Scan", TableName=table, Select="COUNT", ConsistentRead=True)
        pages = [scan()]
        while "LastEvaluatedKey" in pages[-1]:
            pages.append(scan(ExclusiveStartKey=pages[-1]["LastEvaluatedKey"]))
        client.call("DeleteTable", TableName=table)
        if (count := sum(page["Count"] for page in pages)) != ITEMS:
            sys.exit(f"{count} of {ITEMS} items were restored")

    def restore_backup(self) -> None:
        arn = orders.back_up(self.region.client(), "shop")
        try:
            self.restore("RestoreTableFromBackup", BackupArn=arn)
        finally:
            self.region.client().call("DeleteBackup", BackupArn=arn)

    def set_recovery(self, enabled: bool) -> None:
        self.region.client().call("UpdateContinuousBackups", TableName="shop", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": enabled})

    def restore_point_in_time(self) -> None:
        """Also restart the recovery window, which would otherwise grow for at least a day."""
        try:
            self.restore("RestoreTableToPointInTime", SourceTableName="shop", UseLatestRestorableTime=True)
        finally:
            self.set_recovery(False)
            self.set_recovery(True)

    def export(self) -> None:
        client, bucket = self.region.client(), pathlib.Path(self.region.data, "scrubber-a/buckets/soak")
        bucket.mkdir(parents=True, exist_ok=True)
        table = client.call("DescribeTable", TableName="shop")["Table"]["TableArn"]
        arn = client.call("ExportTableToPointInTime", TableArn=table, S3Bucket=bucket.name)["ExportDescription"]["ExportArn"]
        describe = partial(client.call, "DescribeExport", ExportArn=arn)
        wait_for("the export", lambda: describe()["ExportDescription"]["ExportStatus"] != "IN_PROGRESS")
        shutil.rmtree(bucket)
        if (found := describe()["ExportDescription"]).get("ItemCount") != ITEMS:
            sys.exit(f"the export is incomplete: {found}")


class Load:
    def __init__(self, regions: list[Region]) -> None:
        """Create and fill the tables."""
        client = regions[0].client()
        orders.create_plain(client, "sessions")
        client.call("UpdateTimeToLive", TableName="sessions", TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})
        orders.create_shop(client)
        orders.fill(client, "shop", map(order, range(ITEMS)))
        add_replica(regions[0], regions[1], "shop")
        self.regions, self.consumer, self.administrator = regions, Consumer(regions[0]), Administrator(regions[0])
        self.administrator.set_recovery(True)
        self.outcomes = queue.SimpleQueue[tuple[str, float, str | None]]()  # name, ms, failure
        self.stopping = threading.Event()

    def repeat(self, period_s: float, actions: dict[str, Callable[[], None]]) -> None:
        """Start the next action in each period. A random offset within the period keeps the threads from falling into step."""
        due = time.monotonic()
        for name, action in itertools.cycle(actions.items()):
            if self.stopping.wait(due + rng.uniform(0, min(period_s, 1)) - time.monotonic()):
                return
            began = time.monotonic()
            failure = failure_of(name, action)
            self.outcomes.put((name, 1000 * (time.monotonic() - began), failure))
            due = max(due + period_s, time.monotonic() - period_s)

    def send(self, client: Client, operation: str, parameters: Callable[[], Json]) -> None:
        """Only TransactionInProgressException is retried, because the protocol asks for that when a split delays a transaction."""
        request = client.sign(operation, **parameters())
        try:
            succeeded, body = client.exchange(request)
            for pause_s in RETRY_PAUSES_S:
                if not succeeded and b"TransactionInProgressException" in body:
                    self.outcomes.put(("transaction retries", 0, None))
                    time.sleep(pause_s)
                    succeeded, body = client.exchange(request)
        except Exception:
            client.connection.close()
            raise
        if not succeeded or orders.is_partial(body):
            sys.exit(body.decode())

    def start(self, cycle_s: float) -> None:
        def spawn(period_s: float, actions: dict[str, Callable[[], None]]) -> None:
            threading.Thread(target=self.repeat, args=(period_s, actions), daemon=True).start()

        for name, (region, rate, operation, parameters) in REQUESTS.items():
            spawn(1 / rate, {name: partial(self.send, self.regions[region].client(), operation, parameters)})
        spawn(1, {"stream": self.consumer.poll})
        spawn(cycle_s / len(self.administrator.tasks), {task.__name__: task for task in self.administrator.tasks})

    def collect(self) -> Json:
        """Return the latencies and failures since the last call."""
        latencies, failures = collections.defaultdict(list), []
        while not self.outcomes.empty():
            name, ms, failure = self.outcomes.get()
            if failure:
                failures.append(failure)
            else:
                latencies[name].append(round(ms, 2))
        return {"ms": latencies, "failures": failures}
