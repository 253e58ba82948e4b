"""A partition near its throughput limit is split only if the split divides its load. `tercet hot` reports the hot keys."""
import itertools
import json
import threading
import time

import pytest

from conftest import count_rows, make_table, start, wait_for
from waiting import stays_true

UNITS = 40  # write units per partition


@pytest.fixture
def narrow(request):
    yield from start(request, env={"TERCET_PARTITION_WRITE_UNITS": str(UNITS), "TERCET_PARTITION_READ_UNITS": str(UNITS // 8)})


class Writer(threading.Thread):
    """Writes at twice a partition's limit. Each request costs four units, so that even a busy machine can sustain the rate."""

    def __init__(self, cluster, table, key):
        super().__init__()
        self.db, self.table, self.key, self.stopped = cluster.client(), table, key, threading.Event()

    def run(self):
        n, began = 0, time.monotonic()
        while not self.stopped.wait(began + 4 * n / (2 * UNITS) - time.monotonic()):
            self.db.put_item(TableName=self.table, Item={**self.key(n), "v": {"S": "x" * 4000}})
            n += 1


def hot(cluster):
    return {row["table"]: row for row in json.loads(cluster.tercet("hot", "--json", "--data", cluster.data).stdout)}


def test_a_partition_is_split_only_if_that_divides_the_load(narrow):
    db = narrow.client()
    make_table(db, "spread")
    make_table(db, "item")
    make_table(db, "front", sort="N")
    writers = [Writer(narrow, "spread", lambda n: {"pk": {"S": f"{n % 1000}"}}),
               Writer(narrow, "item", lambda n: {"pk": {"S": "the one" if n % 10 else f"{n}"}}),
               Writer(narrow, "front", lambda n: {"pk": {"S": "log"}, "sk": {"N": str(n)}})]
    for w in writers:
        w.start()
    try:
        wait_for("the spread load is divided", 60, lambda: len({r["gid"] for _, r in narrow.replicas("spread") if r["serving"]}) >= 2)
        wait_for("the reasons for not splitting", 30, lambda: hot(narrow).get("item", {}).get("then") and hot(narrow).get("front", {}).get("then"))
        stays_true("the other tables are not split", 3, lambda: all(len({r["gid"] for _, r in narrow.replicas(t)}) == 1 for t in ("item", "front")))
        told = hot(narrow)
    finally:
        for w in writers:
            w.stopped.set()
        for w in writers:
            w.join()
    assert told["item"]["then"] == "stays: one item is hot" and told["item"]["top_key"] == "the one" and told["item"]["top_percent"] > 80
    assert told["front"]["then"] == "stays: the load moves on through the keys"
    assert all(len({r["gid"] for _, r in narrow.replicas(t)}) == 1 for t in ("item", "front"))


def test_every_kind_of_load_splits(narrow):
    """Splits are triggered by transactions, by index updates, and by eventually consistent reads that a follower serves."""
    dbs, units = [narrow.client(router=0), narrow.client(router=1)], {"ProvisionedThroughput": {"ReadCapacityUnits": 300, "WriteCapacityUnits": 500}}
    make_table(dbs[0], "read", BillingMode="PROVISIONED", **units)
    dbs[0].create_table(TableName="written", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], **units,
                        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "g")],
                        GlobalSecondaryIndexes=[{"IndexName": "by-g", "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}],
                                                 "Projection": {"ProjectionType": "ALL"}, **units}])
    dbs[0].get_waiter("table_exists").wait(TableName="written", WaiterConfig={"Delay": 1})
    beside_a_follower = dbs[any(node == "storage-a" and r["serving"] for node, r in narrow.replicas("read"))]
    numbers = itertools.count()

    def all_are_split():
        for _ in range(10):
            items = [{"pk": {"S": str(n)}, "g": {"S": str(n % 100)}, "v": {"S": "x" * 1500}} for n in itertools.islice(numbers, 4)]
            dbs[0].transact_write_items(TransactItems=[{"Put": {"TableName": "written", "Item": item}} for item in items])
            beside_a_follower.batch_get_item(RequestItems={"read": {"Keys": [{"pk": item["pk"]} for item in items]}})
            time.sleep(0.05)
        rows = narrow.partitions()
        return all(len({r["gid"] for r in rows if r["table"] == name}) > 1 for name in ("read", "written", "written/by-g"))

    wait_for("both tables and the index are split", 60, all_are_split)
    written = next(numbers)
    wait_for("every row is in the index", 20, lambda: count_rows(dbs[0], "written", "by-g") == written, interval=1)  # a Scan costs many units


@pytest.fixture
def tiny(request):
    """Claiming a request token costs one unit, so a few transactions per second make a partition of the token table hot."""
    yield from start(request, env={"TERCET_PARTITION_WRITE_UNITS": "8"})


def test_the_token_table_splits_and_keeps_its_tokens(tiny):
    """Token claims are not throttled. They survive the split, a restart, and the deletion of the transaction's table."""
    db = tiny.client()
    make_table(db, "first")
    make_table(db, "second")
    numbers = itertools.count()

    def write(table, n):
        db.transact_write_items(TransactItems=[{"Put": {"TableName": table, "Item": {"pk": {"S": str(n)}}}}], ClientRequestToken=f"token-{n}")

    def is_split():
        for n in itertools.islice(numbers, 10):
            write("first", n)
            time.sleep(0.03)
        return len({r["gid"] for r in tiny.partitions() if r["table"] == "tercet-canary-txn.tokens"}) > 1

    wait_for("the token table is split", 60, is_split)
    db.delete_table(TableName="first")
    tiny.down()
    tiny.up()
    for n in range(20):
        with pytest.raises(db.exceptions.IdempotentParameterMismatchException):
            write("second", n)
