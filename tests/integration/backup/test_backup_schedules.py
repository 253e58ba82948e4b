"""The periodic work of two backup daemons: scheduled backups, and an off-site copy in S3."""
import json
import shutil
import subprocess

import pytest
from botocore.exceptions import ClientError

from conftest import BIN, Cluster, free_base, make_table, start, wait_for
from s3.faults import Plan
from s3.mock_s3 import BUCKET, KEY_ID, SECRET, MockS3
from test_archive_lost import back_up, restored_keys
from test_archive_owner import QUICK, keys_of, write
from test_backup_api import switch
from test_backup_daemon import start_export

NAME = "scheduled$3s"


@pytest.fixture(scope="module")
def mock():
    with MockS3(plan=Plan(seed=3, rate=0.01)) as server:
        yield server


@pytest.fixture(scope="module")
def cluster(request, mock):
    env = {"TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET, "TERCET_ARCHIVE_COPY": mock.url, "TERCET_ARCHIVE_COPY_INTERVAL_MS": "2s",
           "TERCET_ARCHIVE_COPY_PRUNE_INTERVAL_MS": "4s", "TERCET_BUCKETS": f"s3:?endpoint=http://127.0.0.1:{mock.store.ports[0]}",
           "TERCET_BACKUP_SCHEDULES": "every 3s keep 2 tag env=prod; every 9999d keep 1 table music; every 1d keep 1 table misspelled"}
    for started in start(request, env=QUICK | env):
        db = started.client()
        write(db, make_table(db, "music"), ["song"])
        yield started


@pytest.fixture
def second_daemon(cluster):
    with (cluster.data / "log/backup-b.log").open("w") as log:
        daemon = subprocess.Popen([BIN / "tercet-backup", "--node", "backup-b", "--data", cluster.data / "backup-b", "--archive",
                                   f"dir:{cluster.data}/archive", "--storage", f"127.0.0.1:{cluster.port + 100}"], env=cluster.env, stderr=log)
    yield
    daemon.terminate()
    assert daemon.wait(30) == 0


def status(cluster):
    return json.loads(cluster.tercet("status", "--json", "--data", cluster.data, check=False).stdout)


def logged(cluster, node, text):
    return (cluster.data / f"log/{node}.log").read_text().count(text)


def scheduled(db):
    backups = [b for b in db.list_backups(TableName="tagged")["BackupSummaries"] if b["BackupName"] == NAME]
    assert len({b["BackupCreationDateTime"].timestamp() // 3 for b in backups}) == len(backups)
    return backups


def available(db):
    return [b["BackupArn"] for b in scheduled(db) if b["BackupStatus"] == "AVAILABLE"]


@pytest.mark.parametrize("option", ["--backup-schedules=every 1d keep 7d table music", "--archive-copy=/mnt/copy"])
def test_invalid_options_are_rejected(tmp_path, option):
    done = subprocess.run([BIN / "tercet-backup", "--data", tmp_path, "--archive", f"dir:{tmp_path}/a", "--storage", f"127.0.0.1:{free_base()}",
                           option], capture_output=True, text=True, timeout=30)
    assert done.returncode != 0 and option.split("=")[0] in done.stderr


def test_two_daemons_keep_one_series(cluster, second_daemon):
    db = cluster.client()
    write(db, make_table(db, "tagged"), ["kept"])
    own, table_arn = back_up(db, "tagged"), db.describe_table(TableName="tagged")["Table"]["TableArn"]
    with pytest.raises(ClientError, match="ValidationException"):
        db.create_backup(TableName="tagged", BackupName=NAME)
    db.tag_resource(ResourceArn=table_arn, Tags=[{"Key": "env", "Value": "prod"}])
    first = wait_for("a scheduled backup", 60, lambda: available(db))[0]
    wait_for("retention to delete it", 60, lambda: first not in available(db))
    wait_for("the second daemon to update the copy", 60, lambda: logged(cluster, "backup-b", "updated the off-site copy"))

    cluster.one("stop", "archiver-a")
    overdue = f'tercet_backup_schedule_overdue_seconds{{table="tagged",backup="{NAME}"}}'
    wait_for("two overdue backups", 60, lambda: cluster.metrics("backup-a").get(overdue, 0) > 4)
    assert len(available(db)) >= 2
    db.untag_resource(ResourceArn=table_arn, TagKeys=["env"])
    cluster.one("start", "archiver-a")
    wait_for("the waiting backups", 60, lambda: len(available(db)) == len(scheduled(db)))
    assert restored_keys(db, available(db)[-1], "restored") == {"kept"}
    assert db.describe_backup(BackupArn=own)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE"
    assert any("misspelled selects no table" in w["text"] for w in status(cluster)["warnings"])


def test_a_failing_copy_is_reported_after_a_restart(cluster, mock):
    keys, mock.store.keys = mock.store.keys, {}
    cluster.expect_alerts("TercetCopyFails")
    cluster.one("stop", "backup-a")
    cluster.one("start", "backup-a")
    cluster.expect_alerts("TercetCopyFails")
    assert status(cluster)["off_site_copy_age_s"] is None
    mock.store.keys = keys
    wait_for("the copy to recover", 60, lambda: cluster.metrics("backup-a")["tercet_backup_copy_failing"] == 0)
    assert status(cluster)["off_site_copy_age_s"] >= 0
    assert "\n  off-site copy  " in cluster.tercet("status", "--data", cluster.data, check=False).stdout

    db = cluster.client()
    only, = db.list_backups(TableName="music")["BackupSummaries"]
    assert only["BackupCreationDateTime"] >= db.describe_table(TableName="music")["Table"]["CreationDateTime"]


def test_an_export_cannot_write_to_the_copy(cluster):
    db = cluster.client()
    switch(db, "music", True)
    arn = start_export(db, "music")
    message = wait_for("the export to fail", 60, lambda: db.describe_export(ExportArn=arn)["ExportDescription"].get("FailureMessage"))
    assert f"{BUCKET} is denied: it is reserved for the off-site copy" in message


def test_the_daemon_prunes_the_copy(cluster):
    """Plans are deleted from the archive only a long time after their backups, so the test deletes one."""
    db = cluster.client()
    arn = back_up(db, "music")
    [plan] = wait_for("the plan", 60, lambda: list(cluster.data.glob(f"archive/backups/{arn.split('/')[-1]}*")))
    updates = logged(cluster, "backup-a", "updated the off-site copy")
    wait_for("an entire update", 60, lambda: logged(cluster, "backup-a", "updated the off-site copy") > updates + 1)
    db.delete_backup(BackupArn=arn)
    plan.unlink()
    wait_for("the plan to be pruned", 60, lambda: logged(cluster, "backup-a", "pruned=0") < logged(cluster, "backup-a", "pruned="))


def test_the_copy_outlives_the_archive(cluster, mock, tmp_path):
    """This test destroys the cluster."""
    updates = logged(cluster, "backup-a", "updated the off-site copy")
    wait_for("another update", 60, lambda: logged(cluster, "backup-a", "updated the off-site copy") > updates)
    shutil.move(cluster.data / "archive", cluster.data / "lost")
    cluster.expect_alerts("TercetCopyFails")
    other = Cluster(tmp_path, cluster.port, QUICK | {"TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET})
    (tmp_path / "archive").mkdir()
    cluster.tercet("archive", "copy", mock.url, f"dir:{tmp_path}/archive", "--data", cluster.data)
    cluster.discard()
    try:
        other.tercet("restore", "--data", tmp_path, "--archive", f"dir:{tmp_path}/archive", "--port", str(other.port))
        other.up()
        assert keys_of(other.client(), "music") == {"song"}
    finally:
        other.discard()
