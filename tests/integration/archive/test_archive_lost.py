"""A cluster that has lost its entire archive rebuilds it from the replicas (docs/runbooks/archive-down.md)."""
import shutil
import subprocess

from conftest import BIN, connectable, make_table, start, wait_for
from test_archive_owner import QUICK, keys_of, write

ARCHIVE_USERS = ("archiver-a", "scrubber-a", "backup-a", "streams-a")


def test_a_trimmed_group_is_backed_up_again(request):
    for cluster in start(request, env=QUICK | {"TERCET_CHECKPOINT_INTERVAL_MS": "1s"}):
        db, keys = cluster.client(), {str(n) for n in range(300)}
        write(db, make_table(db, "things"), keys)
        wait_for("the log is trimmed", 90, lambda c=cluster: all(r["base"] > 200 for _, r in c.replicas("things")))

        cluster.kill(*ARCHIVE_USERS)
        shutil.rmtree(cluster.data / "archive")
        (cluster.data / "archive").mkdir()
        for node in ARCHIVE_USERS:
            subprocess.run([BIN / "tercet", "local", "start", node, "--data", cluster.data], env=cluster.env | {"TERCET_BEGIN_ANEW": "true"}, check=True)
        write(db, "things", ["later"])
        wait_for("the archiver and the scrubber to listen", 60,
                 lambda c=cluster: all(connectable(d["rpc_port"]) for d in c.ps() if d["node"] in ("archiver-a", "scrubber-a")))
        cluster.scrub()  # stores the snapshots
        assert cluster.scrub()[0] == 0

        arn = db.create_backup(TableName="things", BackupName="new")["BackupDetails"]["BackupArn"]
        wait_for("the backup is available", 60,
                 lambda d=db, a=arn: d.describe_backup(BackupArn=a)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
        db.restore_table_from_backup(BackupArn=arn, TargetTableName="copy")
        db.get_waiter("table_exists").wait(TableName="copy", WaiterConfig={"Delay": 1, "MaxAttempts": 60})
        assert keys_of(db, "copy") == keys | {"later"}
