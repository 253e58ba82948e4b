"""Work that was in progress when two of three disks were lost is completed after `tercet recover`."""
import json
import shutil

import pytest

from conftest import make_table, start, unarchived, wait_for

LOST = ("--lost", "storage-b", "--lost", "storage-c")


@pytest.fixture
def archiving(request):
    yield from start(request, env={"TERCET_SEGMENT_AGE_MS": "300"})


def tables(cluster):
    listed = cluster.tercet("tables", "--json", "--data", cluster.data, check=False).stdout
    return {t["name"]: t["status"] for t in json.loads(listed or "[]")}


def leaders(cluster):
    return [r for node in ("storage-b", "storage-c") for r in cluster.status(node)["replicas"] if r["role"] == "leader"]


def add_index(db, table):
    index = {"IndexName": "by-owner", "KeySchema": [{"AttributeName": "owner", "KeyType": "HASH"}],
             "Projection": {"ProjectionType": "ALL"}}
    db.update_table(TableName=table, AttributeDefinitions=[{"AttributeName": "owner", "AttributeType": "S"}],
                    GlobalSecondaryIndexUpdates=[{"Create": index}])


def index_status(db, table):
    return db.describe_table(TableName=table)["Table"]["GlobalSecondaryIndexes"][0]["IndexStatus"]


def fill(db, name):
    make_table(db, name)
    for i in range(20):
        db.put_item(TableName=name, Item={"pk": {"S": f"k{i}"}, "owner": {"S": "ann"}})


def lose_two_disks_and_recover(cluster):
    cluster.kill("storage-a", "storage-b", "storage-c")
    for node in ("storage-b", "storage-c"):
        shutil.rmtree(cluster.data / node)
    cluster.one("start", "storage-a")

    def recover(*args):
        return cluster.tercet("recover", "--json", "--data", cluster.data, *LOST, *args, check=False)

    def possible_plan():
        plan = json.loads(recover().stdout or "{}")
        return plan.get("possible") and plan["plan"]
    done = recover("--apply", wait_for("a plan", 30, possible_plan))
    assert done.returncode == 0, done.stderr


def test_a_table_and_an_index_are_created_on_the_new_disks(archiving):
    db = archiving.client()
    fill(db, "indexed")
    archiving.settle()

    # Make every node fail when it creates its next replica, by putting a directory in the place of the descriptor file.
    archiving.one("stop", "autoadmin-a")
    highest = max(r["gid"] for r in archiving.partitions())
    blocked = [archiving.data / node / f"replica-{gid:016x}.desc.new"
               for node in archiving.nodes("storage") for gid in range(highest + 1, highest + 5)]
    for path in blocked:
        path.mkdir()
    make_table(db, "created", wait=False)
    add_index(db, "indexed")
    archiving.one("start", "autoadmin-a")
    wait_for("the storage nodes have failed", 60,
             lambda: not any(d["running"] for d in archiving.ps() if d["daemon"] == "tercet-storage"))
    for path in blocked:
        path.rmdir()

    lose_two_disks_and_recover(archiving)
    assert tables(archiving)["created"] == "CREATING"
    for node in ("storage-b", "storage-c"):
        archiving.one("start", node)
    wait_for("both tables are ACTIVE", 90, lambda: tables(archiving) == {"created": "ACTIVE", "indexed": "ACTIVE"})
    assert "action=unplace " in (archiving.data / "log" / "autoadmin-a.log").read_text()
    db.put_item(TableName="created", Item={"pk": {"S": "first"}})
    wait_for("the index is complete", 60, lambda: index_status(db, "indexed") == "ACTIVE")
    wait_for("every item is in the index", 10, lambda: db.scan(TableName="indexed", IndexName="by-owner")["Count"] == 20)
    wait_for("three copies of every group", 90, lambda: all(c == [3, 3] for c in archiving.copies().values()))


def test_a_split_and_a_deletion_that_the_survivor_missed_are_completed(archiving):
    db = archiving.client()
    fill(db, "split")
    make_table(db, "deleted")
    archiving.settle()
    parent = archiving.replicas("split")[0][1]["gid"]
    archiving.kill("storage-a")
    db.delete_table(TableName="deleted")
    wait_for("all groups have leaders", 30, lambda: {1, parent} <= {r["gid"] for r in leaders(archiving) if r["serving"]})
    done = archiving.tercet("split", str(parent), "--data", archiving.data, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    wait_for("the split is done", 60, lambda: sum(r["table"] == "split" and r["gid"] != parent for r in leaders(archiving)) == 2)
    goals = {r["gid"]: r["commit"] for r in leaders(archiving) if r["gid"] in (1, parent)}
    wait_for("the split is archived", 60, lambda: not unarchived(leaders(archiving), goals))
    wait_for("the deletion", 60, lambda: "deleted" not in tables(archiving))  # the survivor still has its replica

    lose_two_disks_and_recover(archiving)
    assert db.scan(TableName="split", ConsistentRead=True)["Count"] == 20
    for node in ("storage-b", "storage-c"):
        archiving.one("start", node)
    wait_for("the deleted table is gone", 60, lambda: tables(archiving) == {"split": "ACTIVE"})
    wait_for("three copies of both children", 120, lambda: all(c == [3, 3] for g, c in archiving.copies().items() if g != parent))


def test_a_group_that_only_the_lost_disks_had_is_reported(archiving):
    archiving.settle()
    archiving.kill("storage-a")
    old = archiving.data / "old-a"
    shutil.copytree(archiving.data / "storage-a", old)
    archiving.one("start", "storage-a")
    make_table(archiving.client(), "later")
    archiving.settle()
    group = archiving.replicas("later")[0][1]["gid"]

    def system_leader():
        """There is none while the leadership moves back to the restarted node."""
        return wait_for("a leader of the system group", 30, lambda: [
            r for node in archiving.nodes("storage") for r in archiving.status(node)["replicas"] if r["gid"] == 1 and r["serving"]])[0]
    commit = system_leader()["commit"]
    wait_for("the archive has the table's record", 60, lambda: not unarchived([system_leader()], {1: commit}))
    archiving.kill("storage-a", "storage-b", "storage-c")
    shutil.rmtree(archiving.data / "storage-a")
    old.rename(archiving.data / "storage-a")
    archiving.one("start", "storage-a")

    recover = ("recover", "--data", archiving.data, *LOST)

    def possible_plan():
        plan = json.loads(archiving.tercet(*recover, "--json", check=False).stdout or "{}")
        return plan.get("possible") and plan["plan"]
    done = archiving.tercet(*recover, "--apply", wait_for("a plan", 30, possible_plan), check=False)
    assert done.returncode == 1 and f"--group {group}" in done.stdout
