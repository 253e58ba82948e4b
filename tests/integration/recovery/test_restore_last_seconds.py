"""`tercet restore` after a disaster that interrupts an operation."""
from conftest import make_table, start, wait_for
from test_archive_lost import restored_keys
from test_archive_owner import QUICK, write
from test_restore_undo import restore, stop_when_archived


def test_a_backup_that_was_being_created_becomes_available(request):
    for cluster in start(request, env=QUICK | {"TERCET_JOBS": "never"}):
        db = cluster.client()
        write(db, make_table(db, "orders"), ["early"])
        cluster.settle()
        cluster.kill("backup-a")
        arn = db.create_backup(TableName="orders", BackupName="last")["BackupDetails"]["BackupArn"]

        def status(db=db, arn=arn):
            return db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"]

        assert status() == "CREATING"
        stop_when_archived(cluster)
        assert "Complete up to" in restore(cluster)
        cluster.up()
        write(db, "orders", ["late"])
        wait_for("the backup to end", 60, lambda: status() != "CREATING")
        assert status() == "AVAILABLE"
        assert restored_keys(db, arn, "restored") == {"early"}
