"""A storage node is started from an old copy of its data directory, as after a reverted VM snapshot."""
import json
import shutil
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from conftest import connectable, make_table, start, unarchived, wait_for
from waiting import let_time_pass

TABLE = "ledger"


@pytest.fixture
def archiving(request):
    for cluster in start(request, env={"TERCET_SEGMENT_AGE_MS": "300"}):
        make_table(cluster.client(), TABLE)
        make_table(cluster.client(), "idle")  # the archive has no evidence about this table's group
        cluster.settle()
        yield cluster


def gauge(cluster, node, name):
    return cluster.metrics(node)[f"tercet_storage_replicas_{name}"]


def health(cluster, node):
    port = next(d["admin_port"] for d in cluster.ps() if d["node"] == node)
    return cluster.tercet("health", str(port), check=False).stdout.strip()


def stored(cluster):
    try:
        db = cluster.client(retries={"total_max_attempts": 1, "mode": "standard"}, read_timeout=3)
        return {i["pk"]["S"] for i in db.scan(TableName=TABLE, ConsistentRead=True)["Items"]} or {"nothing"}
    except (ClientError, BotoCoreError):
        return None


def write_and_revert(cluster):
    """A and B acknowledge writes while C is down. Then all three are down, and B has its old data."""
    db, old, data = cluster.client(), cluster.data / "old-b", cluster.data / "storage-b"
    cluster.kill("storage-c")
    cluster.kill("storage-b")
    shutil.copytree(data, old)
    launch(cluster, "storage-b")
    keys = {f"k{i}" for i in range(30)}
    for key in keys:
        db.put_item(TableName=TABLE, Item={"pk": {"S": key}})
    if any(d["running"] for d in cluster.ps() if d["node"] == "archiver-a"):
        wait_for("the archive has the writes", 60, lambda: not unarchived([
            r for node in ("storage-a", "storage-b") for r in cluster.status(node)["replicas"]
            if r["table"] == TABLE and r["role"] == "leader"]))
    peers = cluster.data / "storage-a" / "peers"
    for _ in range(2):
        saved = peers.read_bytes()
        wait_for("A has saved what it knows of B", 30,
                 lambda saved=saved: db.put_item(TableName=TABLE, Item={"pk": {"S": "k0"}}) and peers.read_bytes() != saved)
    cluster.kill("storage-a", "storage-b")
    shutil.rmtree(data)
    old.rename(data)
    return keys


def launch(cluster, *nodes):
    """Start nodes, which may not become ready, and wait until their admin ports are open."""
    for node in nodes:
        cluster.one("start", node)
    ports = [d["admin_port"] for d in cluster.ps() if d["node"] in nodes]
    wait_for("the nodes listen", 30, lambda: all(connectable(port) for port in ports))


def wait_until_healed(cluster):
    wait_for("three copies of every group", 120, lambda: all(c == [3, 3] for c in cluster.copies().values()))
    wait_for("all nodes are ready", 60, lambda: all(health(cluster, n) == "ready" for n in cluster.nodes("storage")))


def test_an_old_copy_does_not_vote_and_is_replaced(archiving):
    replica_ids = {r["gid"]: r["rid"] for r in archiving.status("storage-b")["replicas"] if r["table"] == TABLE}
    keys = write_and_revert(archiving)
    launch(archiving, "storage-b", "storage-c")
    wait_for("the archive stops the election", 30, lambda: gauge(archiving, "storage-c", "behind_archive") > 0)
    assert "rolled-back.md" in health(archiving, "storage-c")
    archiving.expect_alerts("TercetGroupsBehindArchive")
    assert stored(archiving) is None

    archiving.kill("storage-c")
    launch(archiving, "storage-a")
    wait_for("B is fenced", 30, lambda: gauge(archiving, "storage-b", "rolled_back") + gauge(archiving, "storage-b", "diverged") > 0)
    assert gauge(archiving, "storage-b", "diverged") == 0
    assert "rolled-back.md" in health(archiving, "storage-b")
    archiving.expect_alerts("TercetStoreRolledBack")
    assert "old copy" in (archiving.data / "log" / "storage-b.log").read_text()

    launch(archiving, "storage-c")
    assert wait_for("the table is readable", 60, lambda: stored(archiving)) == keys
    wait_until_healed(archiving)
    assert all(r["rid"] != replica_ids[r["gid"]] for r in archiving.status("storage-b")["replicas"] if r["table"] == TABLE)


def test_late_evidence_keeps_the_only_copy(archiving):
    archiving.kill("archiver-a")
    keys = write_and_revert(archiving)
    launch(archiving, "storage-b", "storage-c")
    assert not keys & wait_for("B and C serve the old state", 60, lambda: stored(archiving))

    launch(archiving, "storage-a")
    for node in archiving.nodes("storage"):
        wait_for(f"{node} is fenced", 30, lambda node=node: gauge(archiving, node, "diverged") > 0)
        assert "diverged" in health(archiving, node)
    archiving.expect_alerts("TercetGroupsDiverged")

    archiving.kill("storage-b", "storage-c")
    archiving.one("start", "archiver-a")
    archiving.tercet("recover", "--accept-rollback", "storage-a", "--data", archiving.data)
    recover = ("recover", "--json", "--lost", "storage-b", "--lost", "storage-c", "--data", archiving.data)

    def recovered():
        plan = json.loads(archiving.tercet(*recover, check=False).stdout)
        return plan["possible"] and archiving.tercet(*recover, "--apply", plan["plan"], check=False).returncode == 0
    wait_for("A has recovered without the others", 60, recovered, interval=0.5)
    assert wait_for("the table is readable", 60, lambda: stored(archiving)) == keys
    for node in ("storage-b", "storage-c"):
        shutil.rmtree(archiving.data / node)
        archiving.one("start", node)
    wait_until_healed(archiving)


def test_keeping_the_other_side_skips_ids(archiving):
    def recover(*options):
        return json.loads(archiving.tercet("recover", "--json", *options, "--data", archiving.data).stdout)

    archiving.kill("archiver-a")
    write_and_revert(archiving)
    launch(archiving, "storage-b", "storage-c")
    wait_for("B and C serve the old state", 60, lambda: stored(archiving))
    launch(archiving, "storage-a")
    for node in ("storage-b", "storage-c"):
        wait_for(f"{node} is fenced", 30, lambda node=node: gauge(archiving, node, "diverged") > 0)
    archiving.kill("storage-a")
    assert "next_id" not in recover("--accept-rollback", "storage-b")  # the system group has no quorum yet
    first = recover("--accept-rollback", "storage-c")["next_id"]
    assert first > time.time()
    again = archiving.tercet("recover", "--accept-rollback", "storage-c", "--without-archive", "--data", archiving.data).stderr
    assert "--skip-ids" in again and "no effect" in again

    # The number of skipped IDs depends on the time, so that two recoveries from one copy continue at different IDs.
    began, skipped = int(time.time()), 1 << 20
    distance = recover("--skip-ids")["next_id"] - first
    assert distance in {skipped + now % skipped for now in range(began, int(time.time()) + 1)}
    assert "ids continue at" in archiving.tercet("recover", "--skip-ids", "--data", archiving.data).stdout


def test_a_repeated_apply_skips_ids_when_no_group_is_left(archiving):
    def recover(*options):
        return json.loads(archiving.tercet("recover", *options, "--json", "--data", archiving.data).stdout)

    began, skipped = int(time.time()), 1 << 20
    first = recover("--skip-ids")["next_id"]
    assert recover("--apply", "00000000")["groups"] == []
    distance = recover("--skip-ids")["next_id"] - first
    assert distance >= 2 * min(skipped + now % skipped for now in range(began, int(time.time()) + 1))


@pytest.mark.parametrize("other_writes", [3, 60], ids=["shorter archive", "longer archive"])
def test_the_archive_does_not_replace_the_side_that_is_kept(archiving, other_writes):
    def replicas(node, table):
        return [r for r in archiving.status(node)["replicas"] if r["table"] == table]

    def is_archived(table, *nodes):
        leaders = [r for node in nodes for r in replicas(node, table) if r["role"] == "leader"]
        return leaders and not unarchived(leaders)

    archiving.kill("archiver-a")
    keys = write_and_revert(archiving)
    launch(archiving, "storage-b", "storage-c")
    wait_for("B and C serve the old state", 60, lambda: stored(archiving))
    db = archiving.client()
    for i in range(other_writes):
        db.put_item(TableName=TABLE, Item={"pk": {"S": f"other{i}"}})
    archiving.one("start", "archiver-a")
    wait_for("the archive has the side of B and C", 60, lambda: is_archived(TABLE, "storage-b", "storage-c"))
    launch(archiving, "storage-a")
    wait_for("A is fenced", 30, lambda: gauge(archiving, "storage-a", "diverged") > 0)
    archiving.kill("storage-b", "storage-c")
    archiving.tercet("recover", "--accept-rollback", "storage-a", "--data", archiving.data)
    recover = ("recover", "--json", "--lost", "storage-b", "--lost", "storage-c", "--data", archiving.data)

    def plan(*options):
        return json.loads(archiving.tercet(*recover, *options, check=False).stdout)
    wait_for("the plan is refused", 60,
             lambda: any("other side" in g["why_not"] for g in plan()["groups"] if g["table"] == TABLE))
    committed = {r["gid"]: r["commit"] for r in archiving.status("storage-a")["replicas"]}
    archiving.tercet(*recover, "--without-archive", "--apply", plan("--without-archive")["plan"])
    assert wait_for("the table is readable", 60, lambda: stored(archiving)) == keys
    wait_for("the archive of every group continues the log of A", 60,
             lambda: all(r["archived"] > committed[r["gid"]] for r in archiving.status("storage-a")["replicas"]))

    for node in ("storage-b", "storage-c"):
        shutil.rmtree(archiving.data / node)
        archiving.one("start", node)
    wait_until_healed(archiving)
    make_table(db, "fresh")
    db.put_item(TableName="fresh", Item={"pk": {"S": "new"}})
    assert min(r["gid"] for r in replicas("storage-a", "fresh")) > 1 << 20
    archiving.tercet("scrub", "--data", archiving.data)  # it rebuilds every group from the archive


def test_a_forgotten_system_replica_is_not_created_again(archiving):
    """An empty replica with the old id could form a quorum with a member that lacks acknowledged writes."""
    cluster, data = archiving, ("--data", archiving.data)
    directory, old = cluster.data / "storage-c2", cluster.data / "old-c2"

    def system_nodes():
        return {r["node"] for r in cluster.partitions() if r["gid"] == 1 and r["kind"] == "storage"}

    def planned():
        plan = json.loads(cluster.tercet("recover", "--json", *data, check=False).stdout or '{"groups": []}')
        return [g["absent"] for g in plan["groups"] if g["gid"] == 1]

    cluster.up("--nodes-per-zone", "2")
    cluster.kill("storage-a2", "storage-b2", "storage-c2")
    shutil.copytree(directory, old)
    launch(cluster, "storage-c2")
    wait_for("the move is accepted", 60, lambda: cluster.tercet("move", "1", "storage-c", "storage-c2", *data, check=False).returncode == 0)
    wait_for("the replica has moved", 90, lambda: system_nodes() == {"storage-a", "storage-b", "storage-c2"})
    db, tags = cluster.client(), [{"Key": "owner", "Value": "ella"}]
    arn = db.describe_table(TableName=TABLE)["Table"]["TableArn"]
    cluster.kill("archiver-a", "storage-a", "storage-c")  # no spare node is left to replace A
    wait_for("the table is tagged", 60, lambda: db.tag_resource(ResourceArn=arn, Tags=tags))
    cluster.kill("storage-b", "storage-c2")
    shutil.rmtree(directory)
    old.rename(directory)

    launch(cluster, "storage-a", "storage-c2")
    let_time_pass(10, "autoadmin must have had several rounds to create the replica")
    assert 1 not in {r["gid"] for r in cluster.status("storage-c2")["replicas"]}
    launch(cluster, "archiver-a")
    wait_for("the recovery plan names the node", 60, lambda: planned() == [["storage-c2"]])
    launch(cluster, "storage-b")
    assert wait_for("the tags are readable", 60, lambda: db.list_tags_of_resource(ResourceArn=arn))["Tags"] == tags
