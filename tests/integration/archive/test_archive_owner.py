"""An archive survives restores of its own cluster while the archiver keeps running, and rejects a second cluster."""
import contextlib
import os
import shutil
import signal
import time
import urllib.error

from conftest import Cluster, commit_indexes, file_sizes, free_base, http_get, make_table, start, unarchived, wait_for

STORAGE = ("storage-a", "storage-b", "storage-c")
QUICK = {"TERCET_BUNDLE_AGE_MS": "300ms", "TERCET_MOMENT_INTERVAL_MS": "300ms"}
FOREIGN = "the archive belongs to another cluster"


def why_not_ready(cluster, node):
    """Return the body of /readyz if the daemon is not ready, and otherwise an empty string."""
    try:
        http_get(next(d["admin_port"] for d in cluster.ps() if d["node"] == node), "/readyz")
        return ""
    except urllib.error.HTTPError as e:
        return e.read().decode()


@contextlib.contextmanager
def paused(pid):
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def write(db, table, keys):
    for key in keys:
        db.put_item(TableName=table, Item={"pk": {"S": key}})


def keys_of(db, table):
    return {i["pk"]["S"] for page in db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True) for i in page["Items"]}


def wait_for_restore_point(archive):
    """Wait until the newest recorded restore point is later than this call."""
    now_ms = time.time() * 1000
    wait_for("a restore point after the writes", 60, lambda: any(int(p.name) > now_ms for p in archive.glob("moments/0*")))


def wait_until_table_is_archived(cluster, table):
    goals = commit_indexes(r for _, r in cluster.replicas(table))
    wait_for(f"the writes of {table} to be archived", 60, lambda: not unarchived([r for _, r in cluster.replicas(table)], goals))


def lose_disks_and_restore(cluster, folder):
    """Follow the runbook for several machines, which stops only storage nodes and autoadmin."""
    cluster.kill("autoadmin-a", *STORAGE)
    for node in STORAGE:
        shutil.rmtree(cluster.data / node)
    port = next(d["rpc_port"] for d in cluster.ps() if d["node"] == "storage-a")
    config = folder / "tercet.conf"
    config.write_text(f"node = storage-a\nzone = a\ndata = {cluster.data / 'storage-a'}\nrpc-listen = 127.0.0.1:{port}\n"
                      f"storage = 127.0.0.1:{port}\narchive = dir:{cluster.data / 'archive'}\n")
    done = cluster.tercet("restore", "--config", config, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    for node in (*STORAGE, "autoadmin-a"):
        cluster.one("start", node)


def test_three_restores_with_the_archiver_left_running(request, tmp_path):
    for cluster in start(request, env=QUICK):
        db, expected = cluster.client(retries={"mode": "standard", "max_attempts": 30}), set()
        survivors = {node: cluster.pid(node) for node in ("archiver-a", "scrubber-a")}
        table = make_table(db, "orders")
        for turn in range(3):
            keys = {f"kept-{turn}-{n}" for n in range(50)}
            write(db, table, keys)
            expected |= keys
            wait_for_restore_point(cluster.data / "archive")
            # While the scrubber is paused no later restore point is recorded, so the restore has archived writes to discard.
            with paused(survivors["scrubber-a"]):
                write(db, table, [f"late-{turn}"])
                wait_until_table_is_archived(cluster, table)
                cluster.kill(*STORAGE)
            lose_disks_and_restore(cluster, tmp_path)
            assert {key for key in keys_of(db, table) if not key.startswith("late-")} == expected
        write(db, table, ["last"])
        wait_for_restore_point(cluster.data / "archive")
        assert survivors == {node: cluster.pid(node) for node in survivors}
        assert cluster.metrics("archiver-a")["tercet_archiver_restores_seen_total"] >= 3
        wait_for("a ready archiver", 30, lambda c=cluster: not why_not_ready(c, "archiver-a"))
        wait_for("a clean scrub", 120, lambda c=cluster: c.scrub()[0] == 0)


def all_groups_are_led(cluster, nodes):
    replicas = [r for node in nodes for r in cluster.status(node)["replicas"]]
    return {r["gid"] for r in replicas} == {r["gid"] for r in replicas if r["role"] == "leader"}


def test_a_second_cluster_is_rejected(request, tmp_path):
    archive = tmp_path / "archive"
    archive.mkdir()
    for first in start(request, "--archive", f"dir:{archive}", env=QUICK):
        for i in range(15):  # the archived system log stays longer than the second cluster's
            make_table(first.client(), f"table{i}")
        write(first.client(), make_table(first.client(), "orders"), ["first"])
        wait_for_restore_point(archive)
        first.down()  # leaves no temporary file in the archive
    before = file_sizes(archive)
    assert archive / "identity" / "owner" in before

    second = Cluster(tmp_path / "second", free_base(), QUICK)
    try:
        second.tercet("local", "up", "--data", second.data, "--port", str(second.port), "--archive", f"dir:{archive}", check=False)
        write(second.client(), make_table(second.client(), "orders"), ["second"])
        wait_for("the archiver to reject the archive", 60, lambda: FOREIGN in why_not_ready(second, "archiver-a"))
        done = second.tercet("scrub", "--data", second.data, check=False)
        assert done.returncode == 1 and FOREIGN in done.stderr
        assert FOREIGN in why_not_ready(second, "scrubber-a")
        db = second.client()
        db.update_continuous_backups(TableName="orders", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        db.restore_table_to_point_in_time(SourceTableName="orders", TargetTableName="stolen", UseLatestRestorableTime=True)
        wait_for("the restore to be postponed", 30, lambda: FOREIGN in (second.data / "log" / "backup-a.log").read_text())
        assert db.describe_table(TableName="stolen")["Table"]["TableStatus"] == "CREATING"
        for node in ("archiver-a", "scrubber-a"):
            assert FOREIGN in (second.data / "log" / f"{node}.log").read_text()
        # The other cluster's entries are no evidence of a rollback: elections still take place.
        leader = wait_for("a leader of the system group", 30, lambda: [n for n, r in second.replicas("system") if r["serving"]])[0]
        others = [node for node in second.nodes("storage") if node != leader]
        second.kill(leader)
        wait_for("two nodes to lead all groups", 60, lambda: all_groups_are_led(second, others))
        for node in others:
            wait_for(f"{node} to report no rollback", 60,
                     lambda node=node: second.metrics(node)["tercet_storage_replicas_behind_archive"] == 0)
        # The same holds for an archive without an identity, which a new archiver cannot reject before there is a leader.
        second.kill("archiver-a", *others)
        (archive / "identity" / "owner").unlink()
        del before[archive / "identity" / "owner"]
        for node in ("archiver-a", leader, *others):
            second.one("start", node)
        for node in ("archiver-a", leader, *others):
            second.wait_until_listening(node)
        wait_for("the new archiver to reject the archive", 40, lambda: FOREIGN in why_not_ready(second, "archiver-a"))
        wait_for("a leader of every group", 40, lambda: all_groups_are_led(second, [leader, *others]))
    finally:
        second.down()
    assert file_sizes(archive) == before
