"""`tercet restore` with a table whose deletion did not reach the archive."""
import os
import signal
import time

from conftest import make_table, start, unarchived, wait_for
from test_archive_owner import QUICK, wait_for_restore_point, write
from test_disaster import lose_everything
from test_restore_undo import restore


def test_a_table_deleted_while_a_node_is_down_needs_no_consent(request):
    def newest_point():
        return max(int(p.name) for p in cluster.data.glob("archive/moments/0*"))

    def replicas():
        return [r for node in ("storage-a", "storage-b") for r in cluster.status(node)["replicas"]]

    for cluster in start(request, env=QUICK):
        db = cluster.client()
        write(db, make_table(db, "orders"), ["early"])
        cluster.settle()
        cluster.kill("storage-c")
        wait_for_restore_point(cluster.data / "archive")
        os.kill(cluster.pid("scrubber-a"), signal.SIGSTOP)  # so that it has a newer point to record after the deletion
        write(db, "orders", ["late"])
        # A write after the restore point would prove that the log is complete. Any group's unarchived entry holds that point back.
        written_ms = time.time() * 1000
        time.sleep(0.01)
        goals = {r["gid"]: r["last"] for r in sorted(replicas(), key=lambda r: r["last"])}
        wait_for("all groups to be archived", 60, lambda goals=goals: not unarchived(replicas(), goals))
        cluster.kill("archiver-a")
        db.delete_table(TableName="orders")
        wait_for("the replicas to be removed", 60, lambda: not any(r["table"] == "orders" for r in replicas()))
        before = max(written_ms, newest_point())
        os.kill(cluster.pid("scrubber-a"), signal.SIGCONT)
        wait_for("another restore point", 30, lambda before=before: newest_point() > before)
        lose_everything(cluster)
        output = restore(cluster, check=False)
        assert "it was deleted later" in output and "Not verified" in output, output
