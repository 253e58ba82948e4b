"""Tables are created and deleted while one of three zones is down, and the zone catches up when it returns."""
import json
import os
import shutil
import signal

from conftest import connectable, http_get, make_table, wait_for
from test_archive_lost import back_up, restored_keys
from test_archive_owner import keys_of
from test_restore_missing import transfer
from test_split import gone, split
from test_stream_recovery import NO_HISTORY


def test_control_operations_need_only_two_zones(own_cluster):
    cluster, db = own_cluster, own_cluster.client()
    db.put_item(TableName=make_table(db, "debits"), Item={"pk": {"S": "deleted"}})
    old_group = cluster.replicas("debits")[0][1]["gid"]
    cluster.kill("storage-c")

    db.delete_table(TableName="debits")
    wait_for("the deletion", 60, lambda: "debits" not in db.list_tables()["TableNames"])
    for table in ("debits", "credits"):
        make_table(db, table)
    transfer(db, "first")  # creates the table of tokens
    assert restored_keys(db, back_up(db, "credits"), "restored") == {"first"}

    cluster.one("start", "storage-c")
    cluster.wait_until_listening("storage-c")
    cluster.settle()
    assert old_group not in cluster.copies()
    assert cluster.scrub()[0] == 0
    cluster.kill("storage-a")
    transfer(db, "second")
    assert keys_of(db, "debits") == keys_of(db, "credits") == {"first", "second"}


def test_a_zone_stops_right_after_the_bootstrap(own_cluster):
    """Also checks that an archive is collected while a member of the system group is down."""
    cluster, db = own_cluster, own_cluster.client()
    daemons, storage = [d["node"] for d in cluster.ps()], cluster.nodes("storage")
    cluster.kill(*daemons)
    for name in (*storage, "archive"):
        shutil.rmtree(cluster.data / name)
        (cluster.data / name).mkdir()
    cluster.env.update(NO_HISTORY)
    for node in storage:
        cluster.one("start", node)
        cluster.wait_until_listening(node)
    pid, port = next((d["pid"], d["admin_port"]) for d in cluster.ps() if d["node"] == "storage-c")
    cluster.one("start", "autoadmin-a")
    wait_for("the bootstrap", 60, lambda: json.loads(http_get(port, "/status"))["replicas"], interval=0.001)
    os.kill(pid, signal.SIGKILL)
    for node in sorted(set(daemons) - {*storage, "autoadmin-a"}):
        cluster.one("start", node)
    wait_for("the router", 60, lambda: connectable(cluster.port))
    cluster.wait_for_directory()

    archives = {}
    for table in ("kept", "deleted"):
        db.put_item(TableName=make_table(db, table), Item={"pk": {"S": "item"}})
        gid = next(r["gid"] for r in cluster.status("storage-a")["replicas"] if r["table"] == table)
        archives[table] = cluster.data / "archive" / "groups" / f"{gid:016x}"

    def archived():
        return {table for table, path in archives.items() if any(path.glob("manifest/*"))}

    def scrub():
        db.put_item(TableName="kept", Item={"pk": {"S": "item"}})  # ages are measured by the newest write
        cluster.scrub()
        return archived()

    wait_for("both archives", 60, lambda: len(archived()) == 2)
    db.delete_table(TableName="deleted")
    wait_for("the removal of one archive", 90, lambda: scrub() == {"kept"})


def test_a_split_ends_without_one_of_its_nodes(six_nodes):
    cluster, db = six_nodes, six_nodes.client()
    db.put_item(TableName=make_table(db, "halves"), Item={"pk": {"S": "item"}})
    cluster.settle()
    node, parent = cluster.replicas("halves")[0]
    split(cluster, parent["gid"])
    cluster.kill(node)
    wait_for("the end of the split", 90, lambda: gone(cluster, [parent["gid"]]), interval=1)

    cluster.one("start", node)
    cluster.wait_until_listening(node)
    wait_for("the deletion of the last replica", 90, lambda: all(r["gid"] != parent["gid"] for _, r in cluster.replicas("halves")))
    assert keys_of(db, "halves") == {"item"}
