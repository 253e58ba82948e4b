"""A deleted table is kept for the jobs and transactions that need it, and no longer."""
import os
import signal

import pytest

from conftest import make_table, start, unarchived, wait_for
from test_backup_api import switch
from test_recover import recover, wait_for_stable_plan
from test_restore import ended, gap, put, restored, scan
from waiting import let_time_pass


def wait_until_gone(db, *tables):
    wait_for(f"{tables} are gone", 25, lambda: not set(tables) & set(db.list_tables()["TableNames"]))


def test_tables_that_share_transactions_are_deleted_in_any_order(db):
    tables = a, b, c, d = [make_table(db, f"shared-{n}") for n in "abcd"]
    for n in range(4):
        db.transact_write_items(TransactItems=[
            {"Put": {"TableName": table, "Item": {"pk": {"S": str(n)}}}} for table in tables[n:] + tables[:n]])
    for together in ([a, b], [c]):
        for table in together:
            db.delete_table(TableName=table)
        wait_until_gone(db, *together)
    assert sorted(scan(db, d)) == list("0123")


def test_a_new_leader_does_not_delay_a_deletion(cluster, db):
    def leader():
        return wait_for("a leader", 30, lambda: [r for _, r in cluster.replicas(table) if r["role"] == "leader"])[0]
    table, other = make_table(db, "handed-over"), make_table(db, "participant")
    cluster.kill("archiver-a")
    try:
        db.transact_write_items(TransactItems=[{"Put": {"TableName": name, "Item": {"pk": {"S": "k"}}}} for name in (table, other)])
        db.delete_table(TableName=table)
        let_time_pass(1.5, "the group logs its final schema")
        cluster.kill("autoadmin-a")
    finally:
        cluster.one("start", "archiver-a")
    try:
        wait_for("the log is archived", 30, lambda: not unarchived([leader()]))
        node, follower = next((n, r) for n, r in cluster.replicas(table) if r["role"] != "leader")
        cluster.tercet("transfer", str(follower["gid"]), node, "--data", cluster.data)
    finally:
        cluster.one("start", "autoadmin-a")
    wait_until_gone(db, table)


def test_a_running_job_keeps_the_unarchived_writes_of_its_source(cluster, db):
    exported, copied, unused = [make_table(db, name) for name in ("lag-exported", "lag-copied", "lag-unused")]
    for table in (exported, copied):
        switch(db, table, True)
    cluster.kill("archiver-a")
    try:
        for table in (exported, copied):
            put(db, table, range(5))
        arn = db.describe_table(TableName=exported)["Table"]["TableArn"]
        export = db.export_table_to_point_in_time(TableArn=arn, S3Bucket="lag")["ExportDescription"]["ExportArn"]
        db.restore_table_to_point_in_time(SourceTableName=copied, TargetTableName="lag-copy", RestoreDateTime=gap())
        for table in (exported, copied):
            switch(db, table, False)
            db.delete_table(TableName=table)
        db.delete_table(TableName=unused)
        wait_until_gone(db, unused)
        assert {exported, copied} <= set(db.list_tables()["TableNames"])
    finally:
        cluster.one("start", "archiver-a")
    assert ended(db.describe_export, "ExportDescription", ExportArn=export)["ItemCount"] == 5
    assert len(restored(db, "lag-copy")) == 5
    wait_until_gone(db, exported, copied)


def test_backups_can_finish_after_their_table_is_gone(cluster, db):
    table = make_table(db, "gone-first")
    switch(db, table, True)
    put(db, table, range(5))
    cluster.kill("backup-a")
    try:
        db.create_backup(TableName=table, BackupName="last")
        db.delete_table(TableName=table)
        wait_until_gone(db, table)
    finally:
        cluster.one("start", "backup-a")
    wait_for("the user's and the system's backup are available", 60, lambda: ["AVAILABLE"] * 2 == [
        b["BackupStatus"] for b in db.list_backups(TableName=table, BackupType="ALL")["BackupSummaries"]])


def move_away_from_the_system_group(cluster, group, zones="bc"):
    """Return one node for each zone that holds a replica of the group and no replica of the system group."""
    def holders(gid):
        return {r["node"] for r in cluster.partitions() if r["gid"] == gid}
    chosen = []
    for zone in zones:
        pair = {f"storage-{zone}", f"storage-{zone}2"}
        [shared], [free] = pair & holders(1), pair - holders(1)
        if shared in holders(group):
            cluster.tercet("move", str(group), shared, free, "--data", cluster.data)
            wait_for("the move", 60, lambda old=shared: old not in holders(group) and cluster.copies()[group] == [3, 3])
        chosen.append(free)
    return chosen


def make_unarchived_table(cluster, db, name):
    """Stop the archiver and write to a new table. Return it, its only group, and two nodes whose loss spares the system group."""
    table = make_table(db, name, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 100, "WriteCapacityUnits": 100})
    cluster.settle()
    [group] = {r["gid"] for _, r in cluster.replicas(table)}
    nodes = move_away_from_the_system_group(cluster, group)
    cluster.wait_until_archived()
    cluster.kill("archiver-a")
    put(db, table, range(5))
    return table, group, nodes


def test_a_backup_waits_for_the_recovery_of_its_deleted_table(six_nodes):
    cluster, db = six_nodes, six_nodes.client()
    table, group, lost = make_unarchived_table(cluster, db, "doomed")
    arn = db.create_backup(TableName=table, BackupName="last")["BackupDetails"]["BackupArn"]

    def epochs():
        return [r["epoch"] for r in cluster.partitions() if r["gid"] == group]
    epoch = max(epochs())
    logs, autoadmin = list((cluster.data / "log").glob("storage-*.log")), cluster.pid("autoadmin-a")
    db.delete_table(TableName=table)
    wait_for("the final schema is sent", 60, lambda: any(f'"schema change requested" gid={group} ' in log.read_text() for log in logs), 0.002)
    os.kill(autoadmin, signal.SIGSTOP)  # usually before it has recorded the group's new epoch
    try:
        wait_for("every replica has the final schema", 60, lambda: min(epochs()) > epoch)
        cluster.kill(*lost)
    finally:
        os.kill(autoadmin, signal.SIGCONT)
    wait_for("no leader can archive the writes", 30, lambda: all(r["role"] != "leader" for r in cluster.partitions() if r["gid"] == group))
    recover_for_backup(cluster, table, arn, lost)


@pytest.fixture
def patient_cluster(request):
    """Six storage nodes, whose replicas are not replaced while they are down."""
    yield from start(request, "--nodes-per-zone", "2", env={"TERCET_REPLACE_AFTER_MS": "3600000"})


def test_a_backup_waits_for_a_group_with_one_lost_and_one_missing_replica(patient_cluster):
    cluster, db = patient_cluster, patient_cluster.client()

    def replicas(table):
        return [r for r in cluster.partitions() if r["table"] == table]
    cluster.settle()
    [lost] = {"storage-b", "storage-b2"} - {r["node"] for r in cluster.partitions() if r["gid"] == 1}
    cluster.kill("storage-c", "storage-c2")
    capacity = {"BillingMode": "PROVISIONED", "ProvisionedThroughput": {"ReadCapacityUnits": 100, "WriteCapacityUnits": 100}}
    tables = (make_table(db, f"two-copies-{n}", **capacity) for n in range(10))
    table = next(name for name in tables if lost in {r["node"] for r in replicas(name)})
    cluster.kill("archiver-a")
    put(db, table, range(5))
    arn = db.create_backup(TableName=table, BackupName="last")["BackupDetails"]["BackupArn"]
    epoch = max(r["epoch"] for r in replicas(table))
    db.delete_table(TableName=table)
    wait_for("both replicas have the final schema", 60, lambda: min(r["epoch"] for r in replicas(table)) > epoch)
    cluster.kill(lost)
    for node in ("storage-c", "storage-c2"):
        cluster.one("start", node)
    wait_for("no leader can archive the writes", 30, lambda: all(r["role"] != "leader" for r in replicas(table)))
    assert len(replicas(table)) == 1
    recover_for_backup(cluster, table, arn, [lost])


def test_a_backup_waits_for_the_children_of_an_interrupted_split(six_nodes):
    cluster, db = six_nodes, six_nodes.client()
    table, parent, lost = make_unarchived_table(cluster, db, "halved")

    def children():
        return [r for r in cluster.partitions() if r["parent"] == parent]
    log, autoadmin = cluster.data / "log/autoadmin-a.log", cluster.pid("autoadmin-a")
    cluster.tercet("split", str(parent), "--no-wait", "--data", cluster.data)
    wait_for("the split is requested", 60, lambda: f"gid={parent} action=ask step=" in log.read_text(), 0.002)
    os.kill(autoadmin, signal.SIGSTOP)  # usually before it has recorded the children
    try:
        wait_for("the children serve", 60, lambda: len(children()) == 6 and sum(r["role"] == "leader" for r in children()) == 2)
        epoch = max(r["epoch"] for r in children())
        arn = db.create_backup(TableName=table, BackupName="last")["BackupDetails"]["BackupArn"]
        db.delete_table(TableName=table)
    finally:
        os.kill(autoadmin, signal.SIGCONT)
    wait_for("the children have the final schema", 60, lambda: min(r["epoch"] for r in children()) > epoch)
    cluster.kill(*lost)
    wait_for("no leader can archive the writes", 30, lambda: all(r["role"] != "leader" for r in children()))
    recover_for_backup(cluster, table, arn, lost)


def recover_for_backup(cluster, table, arn, lost):
    db = cluster.client()
    cluster.one("start", "archiver-a")
    for node in lost:
        cluster.tercet("drain", node, "--data", cluster.data)

    def status():
        return db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"]
    wait_for("autoadmin keeps the last replica", 30, lambda: "backup" in cluster.status("autoadmin-a")["blocked"])
    cluster.expect_alerts("TercetGroupBlocked")
    assert status() == "CREATING"
    options = [word for node in lost for word in ("--lost", node)]
    wait_for_stable_plan(cluster, *options)
    assert recover(cluster, *options, "--apply", recover(cluster, *options)[1]["plan"])[0] == 0
    wait_for("the backup is available", 90, lambda: status() == "AVAILABLE")
    db.restore_table_from_backup(TargetTableName="rescued", BackupArn=arn)
    assert len(restored(db, "rescued")) == 5
    wait_until_gone(db, table)
