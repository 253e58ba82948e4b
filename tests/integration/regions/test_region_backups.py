"""Backups, restores and exports of a global table have one replica's items, without its versions and tombstones."""
import json

import pytest

from conftest import make_table
from local_regions import start_regions
from s3.mock_s3 import BUCKET, KEY_ID, SECRET, MockS3
from stray_rows import Replica
from test_backup_api import switch
from test_increments import changes, export, increment, items_of
from test_restore import available, ended, gap, put, restored, scan
from waiting import wait_for

TABLE = "shared"


@pytest.fixture(scope="module")
def store():
    with MockS3() as mock:
        yield mock.store


@pytest.fixture(scope="module")
def world(request, store):
    yield from start_regions(request, 2, env={
        "TERCET_FLOOR_INTERVAL_MS": "500", "TERCET_BUNDLE_AGE_MS": "300", "TERCET_INCREMENT_MIN_MS": "1s",
        "TERCET_BUCKETS": f"s3:?endpoint=http://127.0.0.1:{store.ports[0]}", "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET})


def delete(region, *numbers):
    for n in numbers:
        region.db.delete_item(TableName=TABLE, Key={"pk": {"S": f"k{n}"}})


def refill(world):
    """Fill the first region's replica again. The item k20 reaches it during the fill."""
    east, west = world
    key = Replica(east, TABLE).rows()["k1"][0].hex()
    east.one("stop", "streams-a")  # the fill waits for the old stream to end
    east.run("recover", "--refill")

    def is_fenced():
        return json.loads(east.run("region", "compare", TABLE, key, "--json", check=False).stdout).keys() == {west.name}
    wait_for("the new epoch", 60, is_fenced, interval=0.3)
    put(west.db, TABLE, [20])
    east.one("start", "streams-a")
    world.wait_active(TABLE)


def client_adding(region, **parameters):
    """Return a client that adds parameters to its requests, because boto3 would round times to seconds."""
    def add(params, **_):
        params["body"] = json.dumps(json.loads(params["body"]) | parameters).encode()
    db = region.client()
    db.meta.events.register("before-call.dynamodb", add)
    return db


def test_copies_have_the_items_from_before_and_after_a_fill(world, store):
    east, west = world
    db = east.db
    make_table(db, TABLE, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 500, "WriteCapacityUnits": 500})
    switch(db, TABLE, True)
    put(db, TABLE, range(10))  # these have no version, so a fill deletes and copies them
    world.add_replica(TABLE, east, west)
    Replica(east, TABLE).hold_floor()  # so that the version rows remain
    put(west.db, TABLE, range(10, 20))
    delete(west, 0, 99)
    world.wait_equal(TABLE)
    backup = db.create_backup(TableName=TABLE, BackupName="before")["BackupDetails"]["BackupArn"]
    first, before = gap(), scan(db, TABLE)
    available(db, backup)

    put(west.db, TABLE, [1], v={"S": "new"})
    put(db, TABLE, [2])  # only its version changes
    delete(west, 3, 98)
    refill(world)
    last, after = gap(), scan(db, TABLE)

    db.restore_table_from_backup(BackupArn=backup, TargetTableName="from-backup")
    db.restore_table_to_point_in_time(SourceTableName=TABLE, TargetTableName="from-last", RestoreDateTime=last)
    assert items_of(store, export(db, TABLE, ExportTime=first)) == before
    found, _ = changes(store, increment(db, TABLE, first, last))
    assert {key: (line.get("OldImage"), line.get("NewImage")) for key, line in found.items()} == {
        key: (before.get(key), after.get(key)) for key in ("k1", "k3", "k20")}

    during = int(found["k20"]["Metadata"]["WriteTimestampMicros"]["N"]) // 1000 / 1000
    client_adding(east, RestoreDateTime=during).restore_table_to_point_in_time(SourceTableName=TABLE, TargetTableName="from-fill")
    rejected = client_adding(east, ExportTime=during).export_table_to_point_in_time(TableArn=east.describe(TABLE)["TableArn"], S3Bucket=BUCKET)

    for name, items in (("from-backup", before), ("from-last", after)):
        assert restored(db, name) == items
        assert not {"Replicas", "GlobalTableVersion", "LatestStreamArn"} & east.describe(name).keys()
        groups = [east.scrub(gid)[1][0] for gid in {r["gid"] for _, r in east.replicas(name)}]
        assert sum(g["items"] for g in groups) == len(items)  # this counts internal rows too

    rejected = ended(db.describe_export, "ExportDescription", ExportArn=rejected["ExportDescription"]["ExportArn"])
    assert rejected["FailureCode"] == "InvalidExportTime" and "being filled" in rejected["FailureMessage"], rejected
    wait_for("the failed restore's table to be deleted", 60, lambda: not east.describe("from-fill"))
