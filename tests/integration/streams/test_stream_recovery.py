"""Streams through trimming, the limit on shards, a lost quorum and a cluster restore."""
import boto3
import botocore.config
import pytest

from conftest import KEY, REGION, SECRET, make_table, start
from test_archive_owner import wait_for_restore_point, write
from test_disaster import lose_everything
from test_recover import LOST, recover, wait_for_stable_plan
from waiting import wait_for

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
QUICK = {"TERCET_BUNDLE_AGE_MS": "100", "TERCET_RESTORE_POINT_INTERVAL_MS": "200", "TERCET_CHECK_INTERVAL_MS": "1s"}
NO_HISTORY = {"TERCET_SNAPSHOT_BYTES": "1", "TERCET_ARCHIVE_RETENTION_MS": "0", "TERCET_TRIM_DELAY_MS": "0", "TERCET_DELETED_RETENTION_MS": "0",
              "TERCET_IDLE_INTERVAL_MS": "100"}


@pytest.fixture
def quick(request):
    yield from start(request, env=QUICK)


@pytest.fixture
def trimming(request):
    yield from start(request, env=QUICK | NO_HISTORY)


class Stream:
    """The table's latest stream."""

    def __init__(self, cluster, table):
        self.arn = cluster.client().describe_table(TableName=table)["Table"]["LatestStreamArn"]
        self.api = boto3.client("dynamodbstreams", endpoint_url=cluster.endpoints[0], region_name=REGION, aws_access_key_id=KEY,
                                aws_secret_access_key=SECRET, config=botocore.config.Config(retries={"mode": "standard", "max_attempts": 10}))

    def describe(self):
        return self.api.describe_stream(StreamArn=self.arn)["StreamDescription"]

    def wait_until(self, status):
        wait_for(f"the stream to be {status}", 90, lambda: self.describe()["StreamStatus"] == status)

    def read(self, skipped=None):
        """Return (key, sequence number) of the records that are available now, except in the shard with the id `skipped`."""
        records = []
        for shard in self.describe()["Shards"]:
            if shard["ShardId"] == skipped:
                continue
            iterator = self.api.get_shard_iterator(StreamArn=self.arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
            while iterator:
                page = self.api.get_records(ShardIterator=iterator)
                records += [(r["dynamodb"]["Keys"]["pk"]["S"], int(r["dynamodb"]["SequenceNumber"])) for r in page["Records"]]
                iterator = (page["Records"] or "EndingSequenceNumber" in shard["SequenceNumberRange"]) and page.get("NextShardIterator")
        return records

    def expect(self, keys):
        """Wait for exactly these keys, and return their sequence numbers."""
        records = wait_for(f"a record of {keys[-1]}", 90, lambda: keys[-1] in dict(found := self.read()) and found)
        assert [key for key, _ in records] == keys
        return dict(records)


def groups_of(cluster, table):
    return sorted({r["gid"] for _, r in cluster.replicas(table)})


def test_only_a_stream_keeps_the_log_from_being_trimmed(trimming):
    db, keys = trimming.client(), []
    tables = [make_table(db, "captured", StreamSpecification=STREAM), make_table(db, "plain")]
    stream = Stream(trimming, "captured")
    captured, plain = (trimming.data / f"archive/groups/{groups_of(trimming, table)[0]:016x}" for table in tables)

    def write_and_scrub():
        keys.append(f"key-{len(keys)}")
        for table, group in zip(tables, (captured, plain), strict=True):
            write(db, table, keys[-1:])
            trimming.scrub(int(group.name, 16))
        return {path.name for path in plain.glob("log/*")}

    def is_collected(group):
        trimming.scrub()
        return not any(group.glob("manifest/*"))

    first = set()  # each scrub also trims, so the archive may never have three segments at once
    wait_for("archived writes", 90, lambda: first.update(write_and_scrub()) or len(first) > 2)
    wait_for("the table without a stream to be trimmed", 90, lambda: not first & write_and_scrub())
    keys.append("just before the deletion")
    write(db, "captured", keys[-1:])
    for table in tables:
        db.delete_table(TableName=table)
        wait_for(f"{table} to be deleted", 90, lambda t=table: t not in db.list_tables()["TableNames"])
    wait_for("the archive of the table without a stream to be deleted", 90, lambda: is_collected(plain))
    stream.wait_until("DISABLED")
    stream.expect(keys)

    trimming.env["TERCET_RETENTION_MS"] = "1s"
    trimming.kill("streams-a")
    trimming.one("start", "streams-a")
    wait_for("the archive of the expired stream to be deleted", 90, lambda: is_collected(captured))


def capacity(partitions):
    return {"BillingMode": "PROVISIONED", "ProvisionedThroughput": {"ReadCapacityUnits": 1, "WriteCapacityUnits": 1000 * partitions}}


def merge_all(cluster, table, groups):
    merged = groups[0]
    for right in groups[1:]:
        cluster.tercet("merge", str(merged), str(right), "--data", cluster.data)
        merged = groups_of(cluster, table)[-1]
    return merged


def test_splits_and_merges_keep_the_number_of_shards_small(quick):
    db = quick.client()
    table = make_table(db, "wide", StreamSpecification=STREAM, **capacity(17))
    *sixteen, last = groups_of(quick, table)
    done = quick.tercet("merge", str(merge_all(quick, table, sixteen)), str(last), "--data", quick.data, check=False)
    assert done.returncode == 1
    assert "more than 16" in done.stdout + done.stderr
    assert db.scan(TableName=table, ConsistentRead=True)["Count"] == 0  # neither group was sealed

    table = make_table(db, "uneven", StreamSpecification=STREAM, **capacity(1))
    stream = Stream(quick, table)
    quick.tercet("split", str(groups_of(quick, table)[0]), "--key", "1" * 16, "--data", quick.data)
    wait_for("the shards of the split", 90, lambda: len(stream.describe()["Shards"]) == 3)
    merge_all(quick, table, groups_of(quick, table)[-2:])
    db.update_table(TableName=table, **capacity(2))

    def final_shards():
        is_open = ["EndingSequenceNumber" not in s["SequenceNumberRange"] for s in stream.describe()["Shards"]]
        return is_open.count(False) == 5 and is_open.count(True)
    assert wait_for("the shards of an automatic split", 90, final_shards) == 2  # a split in the middle would give 3


def test_a_stream_continues_after_a_lost_quorum(quick):
    """The recovery drops whole shards, together with their journal records."""
    db = quick.client()
    table = make_table(db, "orders", StreamSpecification=STREAM)
    stream = Stream(quick, table)
    quick.settle()
    write(db, table, ["kept"])
    quick.wait_until_archived()
    quick.one("stop", "storage-a")
    quick.kill("archiver-a", "storage-b", "storage-c")
    quick.env["TERCET_SHARD_AGE_MS"] = "2s"
    for node in ("storage-b", "storage-c"):
        quick.one("start", node)
    wait_for("a shard that the survivor does not know", 90, lambda: len(stream.describe()["Shards"]) > 2)
    write(db, table, ["lost"])
    before = stream.expect(["kept", "lost"])
    quick.kill("storage-b", "storage-c")
    del quick.env["TERCET_SHARD_AGE_MS"]
    for node in ("storage-a", "archiver-a"):
        quick.one("start", node)
    wait_for_stable_plan(quick, *LOST)
    code, _, said = recover(quick, *LOST, "--apply", recover(quick, *LOST)[1]["plan"])
    assert code == 0, said

    write(db, table, ["after"])
    after = stream.expect(["kept", "after"])
    assert after["kept"] == before["kept"]
    assert after["after"] > before["lost"]
    parent, child = stream.describe()["Shards"]
    assert child["ParentShardId"] == parent["ShardId"]


def test_a_cluster_restore_replaces_the_stream(quick):
    db = quick.client()
    table = make_table(db, "orders", StreamSpecification=STREAM)
    old = Stream(quick, table)
    write(db, table, ["kept"])
    wait_for_restore_point(quick.data / "archive")
    quick.kill("scrubber-a")  # no later restore point is recorded
    write(db, table, ["lost"])
    old.expect(["kept", "lost"])
    quick.wait_until_archived()
    lose_everything(quick)
    assert "The stream of orders ends at the restore point" in quick.tercet("restore", "--data", quick.data).stderr

    quick.up()
    new = Stream(quick, table)
    assert new.arn > old.arn
    new.wait_until("ENABLED")
    old.wait_until("DISABLED")
    assert new.describe()["StreamViewType"] == STREAM["StreamViewType"]
    write(db, table, ["after"])
    new.expect(["after"])
    old.expect(["kept"])
