"""Run every command of the runbooks for regions, with the fault that each describes."""
import pathlib
import re
import subprocess

from conftest import BIN, KEY, SECRET
from waiting import wait_for

RUNBOOKS = pathlib.Path(__file__).resolve().parents[3] / "docs/runbooks"


class Runbook:
    """The commands of a page, which must be run in their order."""

    def __init__(self, name, regions, directory):
        self.left = re.findall(r"^ {4,}(\S.*)$", (RUNBOOKS / f"{name}.md").read_text(), re.M)
        self.directory = directory
        self.env = {r.name.upper().replace("-", "_"): r.endpoints[0] for r in regions} | {
            "AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_EC2_METADATA_DISABLED": "true",
            "PATH": f"{BIN}:{regions.all.env['PATH']}"}

    def run(self, words, *regions, expect="", code=0):
        command = self.left.pop(0)
        assert words in command
        for region in regions:
            done = subprocess.run(["sh", "-c", command], cwd=self.directory, capture_output=True, text=True, timeout=120,
                                  env=region.env | self.env | {"TERCET_LOCAL_DIR": str(region.data)})
            assert done.returncode == code and re.search(expect, done.stdout), done


def put(region, *names):
    for name in names:
        region.db.put_item(TableName="orders", Item={"pk": {"S": name}})


def keys(region):
    return {item["pk"]["S"] for item in region.items("orders")}


def backlog(region):
    return sum(link["backlog_writes"] for table in region.replication()["tables"] for link in table["links"])


def wait_regional(region):
    wait_for(f"the table to be regional in {region}", 90,
             lambda: "GlobalTableVersion" not in (table := region.describe("orders")) and table["TableStatus"] == "ACTIVE")


def test_a_lost_region_returns_without_resurrecting_items(three_regions, tmp_path):
    east, west, south = regions = three_regions
    book = Runbook("lost-region", regions, tmp_path)
    regions.make_global("orders", west, east, south)  # the lost region is the sequencer
    put(west, "kept", "deleted")
    regions.wait_equal("orders")
    regions.link("cut", west, east)
    put(west, "reached-one")
    regions.wait_equal("orders", west, south)
    regions.link("cut", west)
    put(west, "reached-none", "deleted")
    west.kill_all()
    regions.link("restore")
    east.db.delete_item(TableName="orders", Key={"pk": {"S": "deleted"}})
    east.expect_alerts("TercetRegionUnreachable")
    book.run("list", east, expect="eu-west-1: unreachable")
    for arguments, reason in (((west,), "still has a replica of orders"), ((east, "--force"), "is this region")):
        refused = east.run("region", "remove", *arguments, check=False)
        assert refused.returncode == 1 and reason in refused.stderr
    assert keys(east) == {"kept"} and west.name in east.peers("orders")

    book.run("--force", east, south, expect="Removed eu-west-1")
    wait_for("the survivors to agree", 90, lambda: keys(east) == keys(south) == {"kept", "reached-one"})

    wait_for("the trust to end", 60, lambda: all(len(r.replication()["regions"]) == 1 for r in (east, south)), interval=0.3)
    regions.all.up()
    wait_for("both regions to reject the returned one", 60,
             lambda: len(re.findall("region .*: unreachable.*region add", west.run("region", "list", check=False).stdout)) == 2, interval=0.3)
    book.run("detach", west)
    wait_regional(west)
    assert keys(west) == {"kept", "deleted", "reached-one", "reached-none"}
    book.run("delete-table", west)
    book.run("export", west)
    book.run("add", east, south)
    regions.wait_connected()
    wait_for("the old table to be gone", 90, lambda: not west.describe("orders"))
    book.run("update-table", east)
    regions.wait_active("orders")
    assert keys(east) == keys(west) == keys(south) == {"kept", "reached-one"}
    assert not book.left


def test_a_backlog_drains_before_a_failover(own_regions, tmp_path):
    east, west = regions = own_regions
    lag, failover = (Runbook(name, regions, tmp_path) for name in ("replication-lag", "failover"))
    regions.make_global("orders")
    regions.link("cut", west, east, "--one-way")
    put(west, "waiting")
    put(east, "arrives")
    wait_for("a backlog in one direction", 60, lambda: backlog(west) > 0 and "arrives" in keys(west), interval=0.3)
    west.expect_alerts("TercetRegionUnreachable")
    lag.run("status", west, expect="to us-east-1: .*backlog [1-9]", code=1)
    lag.run("list", west, expect="table orders: serving, floor age")
    assert keys(east) == {"arrives"}

    regions.link("restore")
    failover.run("list", east, expect="table orders: serving")
    wait_for("the backlog to drain", 60, lambda: backlog(west) == 0, interval=0.3)
    assert keys(east) == {"arrives", "waiting"}
    failover.run("list", west, expect="backlog 0 writes")
    west.down()
    failover.run("scan", east, expect="arrives|waiting")

    lag.run("detach", east, expect="never will be")
    wait_regional(east)
    assert keys(east) == {"arrives", "waiting"}
    assert not lag.left and not failover.left
