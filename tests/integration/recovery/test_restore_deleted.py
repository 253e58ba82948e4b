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

    def replicas(table):
        return [r for node in ("storage-a", "storage-b") for r in cluster.status(node)["replicas"] if r["table"] == table]

    for cluster in start(request, env=QUICK):
        db = cluster.client()
        write(db, make_table(db, "orders"), ["early"])
        cluster.settle()
        cluster.kill("storage-c")
        wait_for_restore_point(cluster.data / "archive")
        os.kill(cluster.pid("scrubber-a"), signal.SIGSTOP)  # so that it has a newer point to record after the deletion
        stopped_ms = time.time() * 1000  # it may still record a point that it computed before this
        for key in "abc":
            write(db, "orders", [key])
            wait_for("the archive to advance", 60, lambda: not unarchived(replicas("orders")))
        cluster.kill("archiver-a")
        db.delete_table(TableName="orders")
        wait_for("the replicas to be removed", 60, lambda: not replicas("orders"))
        before = max(stopped_ms, newest_point())
        os.kill(cluster.pid("scrubber-a"), signal.SIGCONT)
        wait_for("another restore point", 30, lambda before=before: newest_point() > before)
        lose_everything(cluster)
        output = restore(cluster, check=False)
        assert "it was deleted later" in output and "Not verified" in output, output
