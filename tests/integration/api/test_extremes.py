"""The largest legal requests succeed: longest keys and names, 25 indexes, 100 actions, and one huge partition key."""
import json

import pytest

from conftest import count_rows, make_table, put_all, start
from test_split import orders
from waiting import wait_for

PK, SK, LOCAL = (letter * 255 for letter in "psl")
GLOBAL = [str(i) * 255 for i in range(8)]
UNTHROTTLED = {"TERCET_PARTITION_WRITE_UNITS": "1000000", "TERCET_PARTITION_READ_UNITS": "1000000", "TERCET_SNAPSHOT_BYTES": "64K"}


@pytest.fixture(scope="module")
def roomy(request):
    yield from start(request, env=UNTHROTTLED)


@pytest.fixture
def cramped(request):
    yield from start(request, env={**UNTHROTTLED, "TERCET_PARTITION_BYTES": "256K", "TERCET_NODE_INTERVAL_MS": "300"})


def key_schema(hashes, ranges):
    return [{"AttributeName": name, "KeyType": kind} for names, kind in ((hashes, "HASH"), (ranges, "RANGE")) for name in names]


def wait_until_active(db, table):
    wait_for("the table is ACTIVE", 120, lambda: db.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE")


def create(db, table, local_count=0, global_count=0):
    def indexes(prefix, count, keys):
        return [{"IndexName": f"{prefix}{i:0254}", "KeySchema": keys, "Projection": {"ProjectionType": "ALL"}} for i in range(count)]
    more = {"LocalSecondaryIndexes": indexes("l", local_count, key_schema([PK], [LOCAL])),
            "GlobalSecondaryIndexes": indexes("g", global_count, key_schema(GLOBAL[:4], GLOBAL[4:]))}
    names = [PK, SK] + ([LOCAL] if local_count else []) + (GLOBAL if global_count else [])
    db.create_table(TableName=table, BillingMode="PAY_PER_REQUEST", KeySchema=key_schema([PK], [SK]),
                    AttributeDefinitions=[{"AttributeName": name, "AttributeType": "B"} for name in names],
                    StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
                    **{name: value for name, value in more.items() if value})
    wait_until_active(db, table)
    return table


def key(n):
    """Return a key of the greatest stored length. Zero bytes are stored twice, and only the last byte differs."""
    return {PK: {"B": bytes(2048)}, SK: {"B": n.to_bytes(1024, "big")}}


def item(n, letter=b"a", size=0, local=True):
    made = key(n) | {name: {"B": bytes(512) if i < 4 else letter * 256} for i, name in enumerate(GLOBAL)}
    made |= {LOCAL: {"B": letter * 1024}} if local else {}
    used = sum(len(name) + len(value["B"]) for name, value in made.items())
    return made | {"v": {"B": letter * max(size - used - 1, 0)}}


def scan(db, table):
    return [i for page in db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True) for i in page["Items"]]


def transact(db, actions):
    """Resend the transaction while an overloaded node throttles it, which SDKs leave to the application."""
    def send():
        try:
            return db.transact_write_items(TransactItems=actions)
        except db.exceptions.TransactionCanceledException as error:
            if {reason["Code"] for reason in error.response["CancellationReasons"]} - {"None"} != {"ThrottlingError"}:
                raise
    wait_for("the transaction is admitted", 60, send, interval=1)


def assert_scrubs_clean(cluster):
    done = cluster.tercet("scrub", "--data", cluster.data, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_widest_table_is_written_snapshotted_and_restored(roomy):
    db = roomy.client()
    table = create(db, "w" * 255, 5, 20)
    db.put_item(TableName=table, Item=item(0, size=400 << 10, local=False))
    # The first item, its index rows and its old image leave no room for the keys of the other 99 in one log entry.
    items = [item(0, b"b", 200 << 10)] + [item(n) for n in range(1, 100)]
    transact(db, [{"Put": {"TableName": table, "Item": i}} for i in items])
    assert scan(db, table) == items
    wait_for("the last index is complete", 60, lambda: count_rows(db, table, f"g{19:0254}") == 100)

    backup = db.create_backup(TableName=table, BackupName="b" * 255)["BackupDetails"]["BackupArn"]
    wait_for("the backup", 60, lambda: db.describe_backup(BackupArn=backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    assert_scrubs_clean(roomy)
    archives = json.loads(roomy.tercet("archive", "--json", "--data", roomy.data).stdout)
    assert {row["snapshot_bytes"] > 0 for row in archives if row["table"].startswith("www")} == {True}
    db.restore_table_from_backup(TargetTableName="restored", BackupArn=backup)
    wait_until_active(db, "restored")
    assert scan(db, "restored") == items


def test_a_large_put_after_many_index_keys_is_stored(roomy):
    db = roomy.client()
    table = create(db, "crowded", global_count=20)
    items = [item(n) for n in range(68)] + [key(68) | {"v": {"B": bytes(400_000)}}]
    transact(db, [{"Put": {"TableName": table, "Item": i}} for i in items])
    assert scan(db, table) == items


def test_small_updates_of_large_items_lose_nothing(roomy):
    db = roomy.client()
    first, table = make_table(db, "first"), make_table(db, "large")
    keys = [{"pk": {"S": str(n)}} for n in range(24)]
    put_all(db, table, [k | {"v": {"S": "x" * 400_000}} for k in keys])
    update = {"TableName": table, "UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "1"}}}
    transact(db, [{"Put": {"TableName": first, "Item": keys[0]}}] + [{"Update": update | {"Key": k}} for k in keys])
    assert [(i["n"]["N"], len(i["v"]["S"])) for i in scan(db, table)] == [("1", 400_000)] * 24

    check = {"TableName": table, "ConditionExpression": "attribute_not_exists(pk)", "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    with pytest.raises(db.exceptions.TransactionCanceledException) as raised:
        transact(db, [{"ConditionCheck": check | {"Key": k}} for k in keys])
    assert [reason.get("Item", {}).get("pk") for reason in raised.value.response["CancellationReasons"]] == [k["pk"] for k in keys]


def test_one_partition_key_is_split_by_size_or_reported(cramped):
    db = cramped.client()
    table, collection = create(db, "events", global_count=1), create(db, "collection", local_count=1)
    items = [item(n, size=30_000) for n in range(20)]
    for name in (table, collection):
        transact(db, [{"Put": {"TableName": name, "Item": i}} for i in items])

    def sizes(name):
        ended = {gid for order in orders(cramped) if order["step"] in ("retiring", "done") for gid in order["parents"]}
        return [r["bytes"] for r in cramped.partitions() if r["table"].startswith(name) and r["role"] == "leader" and r["gid"] not in ended]
    wait_for("the table and its index are divided", 90, lambda: len(found := sizes(table)) >= 6 and max(found) <= 256 << 10)
    assert 0 not in sizes(table) and len(sizes(table)) <= 10
    cramped.expect_alerts("TercetGroupBlocked")
    assert len(sizes(collection)) == 1
    pages = db.get_paginator("query").paginate(TableName=table, ConsistentRead=True, ScanIndexForward=False, KeyConditionExpression="#k = :k",
                                               ExpressionAttributeNames={"#k": PK}, ExpressionAttributeValues={":k": key(0)[PK]})
    assert [i for page in pages for i in page["Items"]] == items[::-1]
    assert_scrubs_clean(cramped)
    left, right = max(order["children"] for order in orders(cramped))
    cramped.tercet("merge", str(left), str(right), "--data", cramped.data)
    assert scan(db, table) == items and count_rows(db, table, f"g{0:0254}") == 20
