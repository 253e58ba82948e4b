"""A page of a Scan reads a bounded number of partitions for a bounded time, even if they are empty."""
import concurrent.futures
import contextlib

import pytest

from conftest import make_table, start
from test_archive_owner import paused
from waiting import let_time_pass, wait_for

PARTITIONS = 300  # a page ends after 256
UNITS = {"ProvisionedThroughput": {"ReadCapacityUnits": 3000 * PARTITIONS, "WriteCapacityUnits": 1000}}


@pytest.fixture(scope="module")
def cluster(request):
    yield from start(request, env={"TERCET_TABLE_UNITS_MAX": "1000000", "TERCET_ACCOUNT_UNITS_MAX": "2000000"})


@pytest.mark.parametrize("count", [0, 40])
def test_a_slow_page_ends_between_partitions(cluster, db, count):
    table = make_table(db, f"slow-{count}", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 4000})
    for k in range(count):
        db.put_item(TableName=table, Item={"pk": {"S": str(k)}})
    wait_for("a page with the whole table", 60, lambda: "LastEvaluatedKey" not in db.scan(TableName=table))

    def delayed_page():
        """Return the page if it ended early. On a busy machine, the request may miss the pause or be retried after it."""
        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as pauses:
            for pid in [cluster.pid(node) for node in cluster.nodes("storage")]:
                pauses.enter_context(paused(pid))
            page = pool.submit(db.scan, TableName=table, ConsistentRead=True)
            let_time_pass(4.3, "a page reads no further partition after 4 s")
        return page.result() if "LastEvaluatedKey" in page.result() else None

    first = wait_for("a page that ends early", 60, delayed_page)
    rest = db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True, ExclusiveStartKey=first["LastEvaluatedKey"])
    assert bool(first["Items"]) == bool(count)
    assert sorted(int(item["pk"]["S"]) for page in (first, *rest) for item in page["Items"]) == list(range(count))


def test_a_scan_of_empty_partitions_is_paginated(db):
    table = make_table(db, "sparse", sort="N", BillingMode="PROVISIONED", **UNITS)

    def scan(**options):
        return [[item["pk"]["S"] for item in page["Items"]] for page in db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True, **options)]

    assert scan() == [[], []]
    assert scan(Segment=1, TotalSegments=2) == [[]]
    for k in range(200):
        db.put_item(TableName=table, Item={"pk": {"S": str(k)}, "sk": {"N": "1"}})
    first, second = scan()
    assert second and sorted(first + second, key=int) == [str(k) for k in range(200)]
    for key in first:
        db.delete_item(TableName=table, Key={"pk": {"S": key}, "sk": {"N": "1"}})
    assert scan() == [[], second]
