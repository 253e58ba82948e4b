"""Backups stay restorable through trimming, deleted tables and weeks of time, and damage to them is reported."""
import contextlib
import json
import pathlib
import subprocess
import sys
import threading

import pytest

from conftest import BIN, Cluster, free_base, make_table, start, wait_for
from test_backup_api import refused, switch
from test_restore import available, put, restored
from waiting import let_time_pass, wait_past_next_second

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(TESTS / "chaos"))
from control import Control  # noqa: E402

DAY = 86400
# The scrubber writes snapshots immediately, retains one second of history, and collects garbage in every scrub run.
HASTY = {"TERCET_SNAPSHOT_BYTES": "1", "TERCET_TRIM_WINDOW_MS": "1s", "TERCET_TRIM_DELAY_MS": "0", "TERCET_TRIM_ENDED_MS": "0",
         "TERCET_IDLE_INTERVAL_MS": "100", "TERCET_MOMENT_INTERVAL_MS": "200", "TERCET_BUNDLE_AGE_MS": "200"}


@pytest.fixture(scope="module")
def hasty(request):
    yield from start(request, env={**HASTY, "TERCET_VERIFY_INTERVAL_MS": "1s"})


def back_up(db, table, name):
    arn = db.create_backup(TableName=table, BackupName=name)["BackupDetails"]["BackupArn"]
    available(db, arn)
    return arn


def report(cluster, table):
    rows = json.loads(cluster.tercet("archive", "--json", "--data", cluster.data, check=False).stdout)
    return next((row for row in rows if row["table"] == table), {"backups": []})


def states(cluster, table):
    return [backup["state"] for backup in report(cluster, table)["backups"]]


def objects(cluster, gid):
    return [p for p in (cluster.data / "archive" / "groups" / f"{gid:016x}").rglob("*") if p.is_file()]


def scrub_until(cluster, what, check):
    wait_for(what, 90, lambda: cluster.scrub() and check())


def group_of(cluster, table):
    return cluster.replicas(table)[0][1]["gid"]


def test_a_backup_survives_trimming_and_table_deletion_until_it_is_deleted(hasty):
    db = hasty.client()
    table = make_table(db, "ledger")
    gid = group_of(hasty, table)
    put(db, table, range(50))
    hasty.scrub(gid)  # a segment ends between the last write and the backup
    arn = back_up(db, table, "for-ever")
    wait_for("the backup is verified", 30, lambda: states(hasty, table) == ["verified"])
    for turn in (1, 2, 3):
        put(db, table, range(50 * turn, 50 * turn + 50))
        hasty.scrub(gid)
        let_time_pass(1.5, "each round of writes must age beyond the trim window")
    scrub_until(hasty, "log is trimmed", lambda: report(hasty, table)["restorable_since_ms"] > 0)
    db.delete_table(TableName=table)
    scrub_until(hasty, "only the backup is left", lambda: not any("manifest" in p.parts for p in objects(hasty, gid)))
    db.restore_table_from_backup(BackupArn=arn, TargetTableName="ledger-back")
    assert sorted(restored(db, "ledger-back")) == sorted(f"k{n}" for n in range(50))
    db.delete_backup(BackupArn=arn)
    scrub_until(hasty, "nothing of the table is left", lambda: objects(hasty, gid) == [])


def test_backups_that_are_planned_together_get_their_own_plans(hasty):
    db = hasty.client()
    table = make_table(db, "many")
    for n in range(40):
        put(db, table, [n])
        db.create_backup(TableName=table, BackupName=f"backup-{n}")
        if n == 0:
            hasty.one("stop", "backup-a")
    hasty.one("start", "backup-a")
    wait_for("every backup is tested", 60, lambda: set(states(hasty, table)) <= {"verified", "DAMAGED"})
    assert states(hasty, table) == ["verified"] * 40
    for backup in db.list_backups(TableName=table)["BackupSummaries"]:
        db.delete_backup(BackupArn=backup["BackupArn"])


def test_a_backup_that_races_with_delete_table_is_complete_or_rejected(hasty):
    db, other = hasty.client(), hasty.client()
    table = make_table(db, "racing")
    other.describe_table(TableName=table)
    hasty.one("stop", "archiver-a")
    try:
        put(db, table, range(5))
        deletion = threading.Timer(0.05, other.delete_table, kwargs={"TableName": table})
        deletion.start()  # CreateBackup takes 200 ms
        arn = None
        with contextlib.suppress(db.exceptions.TableNotFoundException):
            arn = db.create_backup(TableName=table, BackupName="late")["BackupDetails"]["BackupArn"]
        deletion.join()
    finally:
        hasty.one("start", "archiver-a")
    if arn is None:
        assert db.list_backups(TableName=table)["BackupSummaries"] == []
        return
    available(db, arn)
    db.restore_table_from_backup(BackupArn=arn, TargetTableName="racing-back")
    assert sorted(restored(db, "racing-back")) == [f"k{n}" for n in range(5)]
    db.delete_backup(BackupArn=arn)


@pytest.mark.parametrize("harm", ["delete", "corrupt", "plan"])
def test_damage_to_a_backup_is_reported_until_it_is_repaired(hasty, harm):
    db = hasty.client()
    table = make_table(db, f"fragile-{harm}")
    put(db, table, range(20))
    arn = back_up(db, table, f"nightly-{harm}")
    wait_for("the backup is verified", 30, lambda: states(hasty, table) == ["verified"])
    if harm == "plan":
        [victim] = (hasty.data / "archive" / "backups").glob(arn.rsplit("/", 1)[1] + "-*")
    else:
        victim = min(p for p in objects(hasty, group_of(hasty, table)) if "log" in p.parts)
    content = victim.read_bytes()
    if harm == "corrupt":
        victim.write_bytes(content[:40] + bytes([content[40] ^ 1]) + content[41:])
    else:
        victim.unlink()

    def alerts():
        return [name for name in hasty.metrics("scrubber-a") if name.startswith("tercet_scrubber_backup_damaged{")]
    [alert] = wait_for("the damage is found", 30, alerts)
    assert f"nightly-{harm}" in alert and table in alert
    hasty.expect_alerts("TercetBackupDamaged")
    assert db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "DAMAGED"
    listing = hasty.tercet("archive", "--data", hasty.data, check=False)
    assert listing.returncode == 1 and victim.name in listing.stdout
    scrub = hasty.tercet("scrub", "--data", hasty.data, check=False)
    assert scrub.returncode == 1 and "restore    DAMAGED" in scrub.stdout
    victim.write_bytes(content)
    available(db, arn)
    wait_for("the alert ends", 30, lambda: not alerts())


@pytest.mark.parametrize("split", [False, True])
def test_backups_recover_from_a_permanently_lost_object(hasty, split):
    db = hasty.client()
    table = make_table(db, f"scarred-{split}")
    gid = group_of(hasty, table)
    hasty.one("stop", "scrubber-a")  # no snapshot covers the writes
    put(db, table, range(300))
    if split:
        hasty.tercet("split", str(gid), "--data", hasty.data)
    old = back_up(db, table, "before")
    wait_for("the backup has a plan", 30, lambda: states(hasty, table) == ["untested"])
    for victim in wait_for("a segment is stored", 30, lambda: [p for p in objects(hasty, gid) if "log" in p.parts]):
        victim.unlink()
    hasty.one("start", "scrubber-a")
    wait_for("a scrub finds the damage", 30, lambda: "the object is missing" in hasty.tercet("scrub", "--data", hasty.data, check=False).stdout)
    db.restore_table_from_backup(BackupArn=back_up(db, table, "after"), TargetTableName=f"healed-{split}")
    assert len(restored(db, f"healed-{split}")) == 300
    db.delete_backup(BackupArn=old)
    put(db, table, [1])
    wait_for("the damage is trimmed away", 60, lambda: hasty.tercet("scrub", "--data", hasty.data, check=False).returncode == 0)


def test_a_recovery_window_is_verified_and_reaches_the_present(hasty):
    db = hasty.client()
    table = make_table(db, "recent")
    switch(db, table, True)
    wait_for("the window is verified", 30, lambda: (report(hasty, table).get("recovery_window") or {}).get("state") == "verified")
    put(db, table, [1])
    second = wait_past_next_second()
    put(db, table, [2])
    db.restore_table_to_point_in_time(SourceTableName=table, TargetTableName="recent-back", RestoreDateTime=second)
    assert list(restored(db, "recent-back")) == ["k1"]
    refused(db.restore_table_to_point_in_time, "InvalidRestoreTimeException", "An invalid restore time",
            SourceTableName=table, TargetTableName="recent-never", RestoreDateTime=second + 600)


def test_an_operator_deletes_a_system_backup(hasty):
    db = hasty.client()
    table = make_table(db, "secret")
    switch(db, table, True)
    db.delete_table(TableName=table)
    [left] = db.list_backups(TableName=table, BackupType="SYSTEM")["BackupSummaries"]
    wait_for("the backup is deleted", 10,
             lambda: hasty.tercet("archive", "--delete-backup", left["BackupArn"], "--data", hasty.data, check=False).returncode == 0)
    assert db.list_backups(TableName=table, BackupType="ALL")["BackupSummaries"] == []


def long_ago(data, port):
    """Create the backups. This runs in a process whose clock is set back, like the clocks of the daemons."""
    cluster = Cluster(data, port)
    db = cluster.client()
    for table in ("kept", "idle", "dropped"):
        put(db, make_table(db, table), range(30))
    back_up(db, "kept", "old")
    switch(db, "dropped", True)
    db.delete_table(TableName="dropped")
    wait_for("both backups have plans", 30, lambda: [states(cluster, t) for t in ("kept", "dropped")] == [["untested"]] * 2)
    cluster.scrub()


def test_forty_days_later(tmp_path):
    clock = Control(tmp_path / "clock")
    clock.step("realtime", -40 * DAY * 10**9)
    env = {**HASTY, "TERCET_QUICK_INTERVAL_MS": "1h"}
    past = Cluster(tmp_path / "data", free_base(), {**env, "LD_PRELOAD": str(BIN.parent / "chaos/chaos_shim.so"),
                                                    "TERCET_CHAOS_CONTROL": str(clock.path)})
    cluster = Cluster(past.data, past.port, env)
    try:
        past.up()
        shared_modules = str(TESTS / "integration")
        subprocess.run([sys.executable, __file__, past.data, str(past.port)], env={**past.env, "PYTHONPATH": shared_modules}, check=True)
        past.down()
        cluster.up()
        db = cluster.client()
        [old] = db.list_backups(BackupType="ALL")["BackupSummaries"]
        assert old["BackupName"] == "old"
        wait_for("the system backup's record is deleted", 30, lambda: states(cluster, "dropped") == [])
        gid, idle = group_of(cluster, "idle"), back_up(db, "idle", "last")
        db.delete_table(TableName="idle")
        scrub_until(cluster, "the old system tables and the idle table are collected",
                    lambda: report(cluster, "system")["restorable_since_ms"] > 0
                    and not any("manifest" in p.parts for p in objects(cluster, gid)))
        for name, arn in (("kept-back", old["BackupArn"]), ("idle-back", idle)):
            db.restore_table_from_backup(BackupArn=arn, TargetTableName=name)
            assert len(restored(db, name)) == 30
    finally:
        cluster.down()


if __name__ == "__main__":
    long_ago(sys.argv[1], int(sys.argv[2]))
