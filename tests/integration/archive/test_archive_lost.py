"""A cluster that has lost its entire archive rebuilds it from the replicas, by the steps in docs/runbooks/archive-down.md alone."""
import shutil

import pytest

from conftest import make_table, start, wait_for
from test_archive_owner import QUICK, keys_of, wait_for_restore_point, why_not_ready, write


def restart_archiver(cluster, resets):
    cluster.one("stop", "archiver-a")
    cluster.env["TERCET_RESET_LOST_ARCHIVE"] = str(resets).lower()
    cluster.one("start", "archiver-a")
    cluster.wait_until_listening("archiver-a")


def back_up(db, table):
    arn = db.create_backup(TableName=table, BackupName="new")["BackupDetails"]["BackupArn"]
    wait_for("the backup is available", 60,
             lambda: db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    return arn


def restored_keys(db, arn, table):
    db.restore_table_from_backup(BackupArn=arn, TargetTableName=table)
    db.get_waiter("table_exists").wait(TableName=table, WaiterConfig={"Delay": 1, "MaxAttempts": 60})
    return keys_of(db, table)


@pytest.fixture
def trimming(request):
    yield from start(request, env=QUICK | {"TERCET_CHECKPOINT_INTERVAL_MS": "1s"})


def test_trimmed_groups_and_children_of_a_split_are_backed_up_again(trimming):
    cluster, db, keys = trimming, trimming.client(), {str(n) for n in range(700)}
    tables = [make_table(db, "whole"), make_table(db, "divided")]
    cluster.tercet("split", str(cluster.replicas("divided")[0][1]["gid"]), "--data", cluster.data)
    for table in tables:
        write(db, table, keys)
    old_backup = back_up(db, "divided")
    wait_for("the backup's plan", 30, lambda: any(cluster.data.glob("archive/backups/*")))
    assert cluster.scrub()[0] == 0  # the scrubber has read the bundles
    wait_for("the logs are trimmed", 90, lambda: all(r["base"] > 200 for t in tables for _, r in cluster.replicas(t)))

    cluster.one("stop", "archiver-a")
    shutil.move(cluster.data / "archive", cluster.data / "lost")
    cluster.one("start", "archiver-a")
    cluster.wait_until_listening("archiver-a")
    for table in tables:
        write(db, table, ["later"])
    wait_for("the archiver to reject the empty archive", 60, lambda: "storage nodes know" in why_not_ready(cluster, "archiver-a"))

    restart_archiver(cluster, resets=True)
    db.delete_backup(BackupArn=old_backup)
    assert any(cluster.scrub()[0] == 0 for _ in range(3)), cluster.tercet("scrub", "--data", cluster.data, check=False).stdout
    restart_archiver(cluster, resets=False)
    for table in tables:
        assert restored_keys(db, back_up(db, table), f"{table}-copy") == keys | {"later"}
    # A plan that is stored in the second after the loss still has the lost archive's key.
    shutil.copytree(cluster.data / "lost/backups", cluster.data / "archive/backups", dirs_exist_ok=True)
    cluster.kill("scrubber-a")
    cluster.one("start", "scrubber-a")
    cluster.wait_until_listening("scrubber-a")
    assert cluster.scrub()[0] == 0
    wait_for_restore_point(cluster.data / "archive")
    (cluster.data / "copy").mkdir()
    cluster.tercet("archive", "copy", f"dir:{cluster.data}/archive", f"dir:{cluster.data}/copy", "--data", cluster.data)


def test_the_off_site_copy_takes_over_with_its_backups_while_a_node_is_down(trimming):
    cluster, db, keys = trimming, trimming.client(), {str(n) for n in range(400)}
    archive, copy = cluster.data / "archive", cluster.data / "copy"
    write(db, make_table(db, "things"), ["early"])
    old_backup = back_up(db, "things")
    wait_for("the backup's plan", 30, lambda: any(archive.glob("backups/*")))
    wait_for_restore_point(archive)
    copy.mkdir()
    cluster.tercet("archive", "copy", f"dir:{archive}", f"dir:{copy}", "--data", cluster.data)
    write(db, "things", keys)
    wait_for("the log is trimmed", 90, lambda: all(r["base"] > 200 for _, r in cluster.replicas("things")))

    cluster.kill("storage-c", "archiver-a", "scrubber-a", "backup-a")
    shutil.rmtree(archive)
    shutil.move(copy, archive)
    write(db, "things", ["later"])
    cluster.one("start", "archiver-a")
    cluster.wait_until_listening("archiver-a")
    wait_for("the archiver to reject the copy", 60, lambda: "names a copy" in why_not_ready(cluster, "archiver-a"))
    restart_archiver(cluster, resets=True)
    cluster.expect_alerts("TercetArchiveGap")
    for node in ("scrubber-a", "backup-a"):
        cluster.one("start", node)
    wait_for_restore_point(archive)
    assert any(archive.glob("groups/*/snapshot/*/index")), "the restore point waits for a snapshot"
    assert restored_keys(db, old_backup, "old") == {"early"}
    assert restored_keys(db, back_up(db, "things"), "new") == keys | {"early", "later"}


def test_a_complete_copy_stays_the_archive(trimming):
    cluster, db = trimming, trimming.client()
    archive, copy = cluster.data / "archive", cluster.data / "copy"
    write(db, make_table(db, "things"), ["early"])
    wait_for_restore_point(archive)
    cluster.kill("archiver-a", "scrubber-a", "backup-a")
    copy.mkdir()
    cluster.tercet("archive", "copy", f"dir:{archive}", f"dir:{copy}", "--data", cluster.data)
    shutil.rmtree(archive)
    shutil.move(copy, archive)
    for node in ("archiver-a", "scrubber-a", "backup-a"):
        cluster.one("start", node)
    restart_archiver(cluster, resets=True)
    # A new restore point would not show that the archiver has accepted the copy, because a complete copy needs no upload for it.
    assert any(cluster.scrub()[0] == 0 for _ in range(3)), cluster.tercet("scrub", "--data", cluster.data, check=False).stdout
    restart_archiver(cluster, resets=False)
    write(db, "things", ["later"])
    assert restored_keys(db, back_up(db, "things"), "new") == {"early", "later"}


def test_a_missing_mount_does_not_mark_backups_as_damaged(trimming):
    cluster, db, archive = trimming, trimming.client(), trimming.data / "archive"
    write(db, make_table(db, "things"), ["early"])
    cluster.kill("scrubber-a")
    arn = back_up(db, "things")
    wait_for("the backup's plan", 30, lambda: any(archive.glob("backups/*")))
    cluster.kill("archiver-a")
    archive.rename(cluster.data / "unmounted")
    cluster.one("start", "scrubber-a")
    wait_for("a test restore", 60, lambda: "test restore" in (cluster.data / "log/scrubber-a.log").read_text())
    assert db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE"
