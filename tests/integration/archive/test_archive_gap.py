"""With --allow-archive-gaps, writes outlast an archive outage, and whatever lacks them reports it."""
import shutil

import pytest
from botocore.exceptions import ClientError

from conftest import free_base, make_table, start, wait_for
from test_archive_lost import back_up, restored_keys
from test_archive_owner import wait_for_restore_point, write
from test_lost_writes import lose_disks
from test_recover import LOST, recover, wait_for_stable_plan
from test_stream_recovery import QUICK, STREAM, Stream, groups_of

SMALL_LOG = {"TERCET_WAL_MAX_BYTES": "128M", "TERCET_WAL_SEGMENT_BYTES": "16M", "TERCET_ALLOW_ARCHIVE_GAPS": "true"}


@pytest.fixture
def cluster(request):
    yield from start(request, env=QUICK | SMALL_LOG)


def make_orders(db):
    table = make_table(db, "orders", StreamSpecification=STREAM)
    db.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    write(db, table, ["before"])
    return table


def put_when_there_is_room(db, table, key, value=""):
    """A full log keeps each entry for 30 s, which is longer than the SDK retries."""
    def put():
        try:
            return db.put_item(TableName=table, Item={"pk": {"S": key}, "v": {"S": value}})
        except ClientError:
            return None

    wait_for("room in the log", 90, put, interval=0.5)


def overflow_log(cluster, table):
    """Write more than the log holds, which may leave it full. Each entry has the old and the new image."""
    db = cluster.client(retries={"total_max_attempts": 1})
    for n in range(180):
        put_when_there_is_room(db, table, "large", str(n % 10) * 390_000)


def read_shard(stream, shard, **position):
    """Return the keys of a closed shard's records, with None for each reported gap. A gap grows while the replicas trim their logs."""
    keys = []
    try:
        iterator = stream.api.get_shard_iterator(StreamArn=stream.arn, ShardId=shard["ShardId"], **position)["ShardIterator"]
        while iterator:
            page = stream.api.get_records(ShardIterator=iterator)
            keys += [record["dynamodb"]["Keys"]["pk"]["S"] for record in page["Records"]]
            iterator = page.get("NextShardIterator")
    except stream.api.exceptions.TrimmedDataAccessException as gap:
        keys += [None, *read_shard(stream, shard, ShardIteratorType="AFTER_SEQUENCE_NUMBER", SequenceNumber=str(gap).split()[-1])]
    return keys


def test_a_gap_before_a_split_is_reported_by_streams_and_backups(cluster):
    db = cluster.client()
    table = make_orders(db)
    stream = Stream(cluster, table)
    before = back_up(db, table)
    [shard] = stream.describe()["Shards"]

    cluster.kill("archiver-a", "scrubber-a", "autoadmin-a")  # autoadmin would split the hot partition too early
    overflow_log(cluster, table)
    [parent] = groups_of(cluster, table)
    cluster.one("start", "autoadmin-a")

    def split():
        cluster.tercet("split", str(parent), "--data", cluster.data, check=False)
        return len(groups_of(cluster, table)) > 1

    wait_for("the split", 90, split)
    during = db.create_backup(TableName=table, BackupName="during")["BackupDetails"]["BackupArn"]
    cluster.one("start", "archiver-a")
    put_when_there_is_room(db, table, "after")

    def status():
        return db.describe_backup(BackupArn=during)["BackupDescription"]["BackupDetails"]["BackupStatus"]

    wait_for("the backup to end", 90, lambda: status() != "CREATING")
    assert status() == "DAMAGED"
    with pytest.raises(ClientError, match="has a gap"):
        db.restore_table_from_backup(BackupArn=during, TargetTableName="never")
    assert cluster.metrics("archiver-a")["tercet_archiver_gaps_total"] > 0
    cluster.expect_alerts("TercetArchiveGap", "TercetArchiveSkipped")
    keys = read_shard(stream, shard, ShardIteratorType="TRIM_HORIZON")
    assert keys[0] == "before" and None in keys
    wait_for("the record after the gap", 60, lambda: "after" in dict(stream.read(skipped=shard["ShardId"])))

    cluster.one("start", "scrubber-a")
    wait_for_restore_point(cluster.data / "archive")
    assert restored_keys(db, before, "old") == {"before"}
    assert restored_keys(db, back_up(db, table), "new") == {"before", "large", "after"}

    # A scrub tests a random time in the recovery window. Later ones, including the drill's, repeat a time that has failed.
    db.delete_backup(BackupArn=during)
    wait_for("a test restore to meet the gap", 120, lambda: cluster.scrub() and "DAMAGED" in cluster.tercet(
        "archive", "--data", cluster.data, check=False).stdout)
    wait_for_restore_point(cluster.data / "archive")
    drill = cluster.tercet("restore", "--drill", "--data", cluster.data, "--scratch", cluster.data, "--port", str(free_base()), check=False)
    assert drill.returncode == 0 and "Gap             in the recovery window of orders" in drill.stdout, drill.stdout + drill.stderr


def finished_system_backups(db):
    return [b for b in db.list_backups(BackupType="SYSTEM")["BackupSummaries"] if b["BackupStatus"] != "CREATING"]


def test_a_table_that_is_deleted_in_a_gap_keeps_its_items_in_the_system_backup(cluster):
    db = cluster.client()
    table = make_orders(db)
    wait_for_restore_point(cluster.data / "archive")
    cluster.kill("archiver-a")
    write(db, table, ["during"])
    overflow_log(cluster, table)
    db.delete_table(TableName=table)
    cluster.one("start", "archiver-a")
    [backup] = wait_for("the system backup", 120, lambda: finished_system_backups(db))
    assert backup["BackupStatus"] == "AVAILABLE" and cluster.metrics("archiver-a")["tercet_archiver_gaps_total"] > 0
    assert restored_keys(db, backup["BackupArn"], "again") == {"before", "during", "large"}


def test_a_system_backup_with_a_recovery_in_its_gap_can_be_accepted(cluster):
    db = cluster.client()
    table = make_orders(db)
    wait_for_restore_point(cluster.data / "archive")
    cluster.kill("archiver-a")
    overflow_log(cluster, table)
    put_when_there_is_room(db, table, "during")
    writers = ("autoadmin-a", "backup-a", "scrubber-a", "streams-a")
    cluster.kill(*writers)  # a final schema, or any entry after the deletion, would prove the log complete
    db.delete_table(TableName=table)
    cluster.settle()
    lose_disks(cluster, ["storage-b", "storage-c"])
    options = (*LOST, "--without-archive")
    wait_for_stable_plan(cluster, *options)
    assert recover(cluster, *options, "--apply", recover(cluster, *options)[1]["plan"])[0] == 0
    for daemon in ("storage-b", "storage-c", "archiver-a", *writers):
        cluster.one("start", daemon)
    [backup] = wait_for("the system backup", 120, lambda: finished_system_backups(db))
    assert backup["BackupStatus"] == "DAMAGED"
    cluster.tercet("archive", "--accept-backup", backup["BackupArn"], "--data", cluster.data)
    assert restored_keys(db, backup["BackupArn"], "again") == {"before", "during", "large"}


def test_a_split_table_that_is_deleted_after_a_lost_archive_keeps_its_items(cluster):
    db = cluster.client()
    table = make_table(db, "orders")
    db.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    keys = [str(n) for n in range(20)]
    write(db, table, keys)
    parent = min(groups_of(cluster, table))
    cluster.tercet("split", str(parent), "--data", cluster.data)
    wait_for("the parent to be deleted", 90, lambda: parent not in groups_of(cluster, table))
    cluster.kill("archiver-a", "scrubber-a")
    shutil.move(cluster.data / "archive", cluster.data / "lost")
    write(db, table, ["during"])
    db.delete_table(TableName=table)
    cluster.env |= {"TERCET_RESET_LOST_ARCHIVE": "true", "TERCET_QUICK_INTERVAL_MS": "5s"}
    cluster.one("start", "archiver-a")
    cluster.one("start", "scrubber-a")
    [backup] = wait_for("the system backup", 120, lambda: finished_system_backups(db))
    assert backup["BackupStatus"] == "AVAILABLE"
    assert restored_keys(db, backup["BackupArn"], "again") == {*keys, "during"}
