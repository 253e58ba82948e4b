"""A Scan makes progress on a slow disk even where it finds no row for longer than a storage node lets it run."""
import struct

import pytest

from conftest import BIN, put_all, start
from waiting import let_time_pass

ITEMS, READ_DELAY_US = 8000, 150_000


@pytest.fixture
def control(tmp_path):
    """The file that bench/macro/slow_disk.c maps. It begins with the delay of each read."""
    with open(tmp_path / "slow-disk", "w+b", buffering=0) as file:
        file.truncate(4096)
        yield file


@pytest.fixture
def slow(request, control):
    yield from start(request, env={"LD_PRELOAD": str(BIN.parent / "bench/bench_slow_disk.so"), "TERCET_SLOW_DISK": control.name,
                                   "TERCET_CHECKPOINT_INTERVAL_MS": "1000", "TERCET_QUICK_INTERVAL_MS": "1h"})


def test_a_nearly_empty_local_index_returns_each_row_once(slow, control):
    db = slow.client()

    def schema(sort):
        return [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": sort, "KeyType": "RANGE"}]

    db.create_table(TableName="cold", KeySchema=schema("sk"), BillingMode="PAY_PER_REQUEST",
                    AttributeDefinitions=[{"AttributeName": name, "AttributeType": "N"} for name in ("pk", "sk", "rare")],
                    LocalSecondaryIndexes=[{"IndexName": "by-rare", "KeySchema": schema("rare"), "Projection": {"ProjectionType": "KEYS_ONLY"}}])
    db.get_waiter("table_exists").wait(TableName="cold", WaiterConfig={"Delay": 1})
    put_all(db, "cold", [{"pk": {"N": str(n)}, "sk": {"N": "1"}, "v": {"S": "x" * 900}} for n in range(ITEMS)])
    rows = [{"pk": {"N": str(n)}, "sk": {"N": "2"}, "rare": {"N": "0"}} for n in (1, 2)]
    for row in rows:
        db.put_item(TableName="cold", Item=row)
    let_time_pass(2, "after a checkpoint, a restart leaves the items out of the cache")
    slow.down()
    slow.up()
    control.write(struct.pack("q", READ_DELAY_US))

    pages = [page for segment in range(2) for page in db.get_paginator("scan").paginate(
        TableName="cold", IndexName="by-rare", ConsistentRead=True, Segment=segment, TotalSegments=2)]
    assert sorted((item for page in pages for item in page["Items"]), key=lambda item: item["pk"]["N"]) == rows
    assert any("LastEvaluatedKey" in page and not page["Items"] for page in pages)
