"""A region that is restored from its archive is filled again, so the restore undoes no write of a global table."""
import json
import shutil
import time

from conftest import connectable, make_table
from waiting import wait_for, wait_for_restore_point

STORAGE = ("storage-a", "storage-b", "storage-c")


def put(region, key, value, table="shared"):
    region.db.put_item(TableName=table, Item={"pk": {"S": key}, "v": {"S": value}})


def values(items):
    return {item["pk"]["S"]: item["v"]["S"] for item in items}


def deleted_versions(region):
    return sum(value for node in STORAGE for name, value in region.metrics(node).items()
               if name.startswith("tercet_storage_global_versions_deleted_total"))


def launch(region, node):
    """Start a node that may not become ready."""
    region.one("start", node)
    port = next(d["admin_port"] for d in region.ps() if d["node"] == node)
    wait_for(f"{node} to listen", 30, lambda: connectable(port))


def check_rollback(regions):
    """West continues from an old copy that lacks a row which it has acknowledged. Only a fill brings the row back."""
    east, west = regions
    old, data, peers = west.data / "old-b", west.data / "storage-b", west.data / "storage-a" / "peers"
    west.settle()
    west.kill("archiver-a")
    west.kill("storage-b", "storage-c")
    shutil.copytree(data, old)
    launch(west, "storage-b")
    put(east, "rolled-back", "new")
    expected = values(regions.wait_equal("shared"))
    for _ in range(2):
        saved = peers.read_bytes()
        wait_for("A to learn of B's writes", 30, lambda saved=saved: put(west, "kept", "old") or peers.read_bytes() != saved)
    west.kill("storage-b")
    shutil.rmtree(data)
    old.rename(data)
    launch(west, "storage-b")
    wait_for("B to be fenced", 30, lambda: west.metrics("storage-b").get("tercet_storage_replicas_rolled_back"))
    west.kill("storage-a")
    launch(west, "storage-c")
    wait_for("C to open its store", 30, lambda: west.status("storage-c").get("replicas"))
    assert "shared is a global table" in west.run("recover", "--accept-rollback", "storage-b").stderr
    west.one("start", "archiver-a")
    regions.wait_active("shared")
    assert values(west.items("shared")) == expected


def test_a_restored_region_resurrects_no_item(own_regions):
    east, west = regions = own_regions
    make_table(east.db, "regional")
    make_table(east.db, "shared")
    for key in ("kept", "changed", "deleted-here", "deleted-there"):
        put(east, key, "old")
    put(east, "changed", "old", table="regional")
    regions.add_replica("shared", east, west)
    old_stream = east.describe("shared")["LatestStreamArn"]
    restore_point = time.time()
    wait_for_restore_point(lambda: json.loads(east.run("status", "--json", check=False).stdout)["restore_point_age_s"])

    put(east, "changed", "new", table="regional")
    put(east, "changed", "new")
    east.db.delete_item(TableName="shared", Key={"pk": {"S": "deleted-here"}})
    west.db.delete_item(TableName="shared", Key={"pk": {"S": "deleted-there"}})
    wait_for("the tombstones to be deleted", 120, lambda: deleted_versions(west) >= 3)

    east.kill_all()
    for node in STORAGE:
        shutil.rmtree(east.data / node)
    put(west, "added", "new")
    assert "The drill passed" in east.run("restore", "--drill", "--scratch", east.data, "--port", str(east.port + 50)).stdout
    done = east.run("restore", "--until", f"{restore_point:.3f}")
    assert "shared is a global table" in done.stderr and "`tercet region detach shared`" in done.stderr, done.stderr
    east.up()
    regions.wait_active("shared")

    expected = {"kept": "old", "changed": "new", "added": "new"}
    assert values(east.items("shared")) == expected
    assert values(east.items("regional")) == {"changed": "old"}
    assert east.describe("shared")["LatestStreamArn"] != old_stream

    # A fill on request keeps a write that has not left the region yet.
    regions.link("cut", east, west)
    put(east, "unsent", "new")
    assert json.loads(east.run("recover", "--refill", "--json").stdout) == {"global_tables": 1}
    assert east.describe("shared")["TableStatus"] == "CREATING"
    regions.link("restore", east, west)
    regions.wait_active("shared")
    assert values(regions.wait_equal("shared")) == {**expected, "unsent": "new"}

    check_rollback(regions)
