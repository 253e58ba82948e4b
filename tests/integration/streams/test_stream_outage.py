"""Streams while the archive is down, and after it was lost."""
import contextlib
import shutil

import pytest
from botocore.exceptions import ClientError

from conftest import KEY, make_table, start
from conftest import SECRET as ROOT_SECRET
from s3.mock_s3 import KEY_ID, SECRET, MockS3
from test_archive_owner import write
from test_stream_recovery import QUICK, STREAM, Stream, capacity, groups_of, merge_all
from trigger_receivers import Webhook
from waiting import wait_for


@pytest.fixture(scope="module")
def cluster(request):
    yield from start(request, env=QUICK | {"TERCET_CHECKPOINT_INTERVAL_MS": "1s"})


@pytest.fixture
def hanging(request):
    """A cluster whose object store has stopped responding."""
    with MockS3() as mock:
        for cluster in start(request, "--archive", mock.url, env=QUICK | {"TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET}):
            cluster.wait_until_archived()
            mock.store.plan.forced = "silence"
            cluster.s3 = mock.store
            yield cluster
            mock.store.plan.forced = ""


def restart(cluster, node):
    cluster.kill(node)
    cluster.one("start", node)
    cluster.wait_until_listening(node)


def test_streams_work_while_the_object_store_hangs(hanging):
    cluster, db, keys = hanging, hanging.client(), [f"{n:02}" for n in range(60)]
    restart(cluster, "streams-a")
    table = make_table(db, "busy", StreamSpecification=STREAM, **capacity(2))
    stream = Stream(cluster, table)
    write(db, table, keys[:20])
    merged = merge_all(cluster, table, groups_of(cluster, table))
    write(db, table, keys[20:40])
    cluster.tercet("split", str(merged), "--data", cluster.data)
    write(db, table, keys[40:])
    db.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    stream.wait_until("DISABLED")
    assert sorted(key for key, _ in stream.read()) == keys

    wait_for("the table to be active", 90, lambda: db.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE")
    old_groups = set(groups_of(cluster, table))
    db.delete_table(TableName=table)
    wait_for("the table to be gone", 90, lambda: not db.list_tables()["TableNames"])
    restart(cluster, "streams-a")
    restart(cluster, "autoadmin-a")
    make_table(db, table, StreamSpecification=STREAM)
    write(db, table, ["new"])
    assert db.scan(TableName=table, ConsistentRead=True)["Count"] == 1
    Stream(cluster, table).expect(["new"])
    assert sorted(key for key, _ in stream.read()) == keys

    def has_tombstone():
        return "deleted:" in cluster.tercet("tables", "--all", "--data", cluster.data).stdout

    assert has_tombstone()
    cluster.s3.plan.forced = ""
    wait_for("the old groups to be archived and deleted", 120, lambda: not has_tombstone())
    assert not old_groups & set(groups_of(cluster, table))
    restart(cluster, "streams-a")
    assert sorted(key for key, _ in stream.read()) == keys


def test_consumers_are_told_of_a_lost_archive_and_continue(cluster, db):
    table = make_table(db, "orders", StreamSpecification=STREAM, **capacity(1))
    stream = Stream(cluster, table)
    write(db, table, [str(n) for n in range(700)])
    wait_for("the log to be trimmed", 90, lambda: all(r["base"] > 200 for _, r in cluster.replicas(table)))
    [shard] = stream.describe()["Shards"]
    api = cluster.client(service="dynamodbstreams", retries={"total_max_attempts": 1})

    def read_start():
        with pytest.raises(ClientError) as raised:
            api.get_records(ShardIterator=api.get_shard_iterator(
                StreamArn=stream.arn, ShardId=shard["ShardId"], ShardIteratorType="AT_SEQUENCE_NUMBER",
                SequenceNumber=shard["SequenceNumberRange"]["StartingSequenceNumber"])["ShardIterator"])
        return raised.value.response["Error"]["Code"]

    def read_after_gap():
        """The gap grows while the replicas trim entries that only the lost archive had, and can overtake a new iterator."""
        with contextlib.suppress(stream.api.exceptions.TrimmedDataAccessException):
            return stream.read()

    cluster.kill("archiver-a")
    shutil.move(cluster.data / "archive", cluster.data / "lost")
    restart(cluster, "streams-a")
    stream.wait_until("ENABLED")
    assert read_start() == "InternalServerError"  # the archive may yet return

    cluster.env["TERCET_RESET_LOST_ARCHIVE"] = "true"
    cluster.one("start", "archiver-a")
    write(db, table, ["after"])
    wait_for("the gap to be reported", 90, lambda: read_start() == "TrimmedDataAccessException")
    assert wait_for("the gap to stop growing", 90, read_after_gap)[-1][0] == "after"
    cluster.env |= {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": ROOT_SECRET, "no_proxy": "127.0.0.1"}
    tail = cluster.tercet("streams", "tail", table, "--from-start", "--limit", "1", "--endpoint", cluster.endpoints[0], check=False)
    assert "are lost" in tail.stderr
    assert "INSERT" in tail.stdout  # the first record varies, because the replicas are still trimming their logs

    webhook = Webhook()
    try:
        cluster.tercet("trigger", "create", "copy", "--table", table, "--webhook", webhook.url, "--starting-position", "TRIM_HORIZON", "--data", cluster.data)
        wait_for("the record after the gap", 90, lambda: any(r["dynamodb"]["Keys"]["pk"]["S"] == "after" for r in webhook.records()))
    finally:
        webhook.close()
    assert cluster.metrics("trigger-a")['tercet_trigger_shards_lost_total{trigger="copy"}'] >= 1
    cluster.expect_alerts("TercetStreamDamaged", "TercetTriggerDropped")
