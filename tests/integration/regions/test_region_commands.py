"""`tercet region`, `tercet local up --regions` and `tercet local link`."""
import json
import re
import subprocess

from conftest import BIN, connectable, free_base, make_table
from local_regions import Regions
from waiting import wait_for


def add(region, content):
    done = subprocess.run([BIN / "tercet", "region", "add", "-", "--data", region.data], input=content, capture_output=True, timeout=120)
    return done.returncode, (done.stdout + done.stderr).decode()


def listed(region):
    return json.loads(region.run("region", "list", "--json").stdout)["regions"]


def test_an_exported_file_survives_editors_or_is_rejected_with_the_cause(regions):
    east, west = regions
    before, exported = listed(east), west.run("region", "export")
    text = exported.stdout
    east.run("region", "remove", west)
    assert listed(east) == []
    signature = text.rindex("\n-----END") - 12
    signature -= text[signature] == "\n"
    for content, cause in (
            (b"", "names no region"), (text.encode("utf-16"), "UTF-16"), (text[:-100], "truncated"), (text + text, "only one region"),
            (text[:signature] + "AB"[text[signature] == "A"] + text[signature + 1:], "damaged"),
            (re.sub(r":\d+\n", "\n", text), "line 4, 'address = 127.0.0.1': expected one HOST:PORT"),
            ("\x1b[2J" + text, "line 1, '\\x1b"), (east.run("region", "export").stdout, "itself named us-east-1")):
        code, output = add(east, content if isinstance(content, bytes) else content.encode())
        assert code == 1 and cause in output, output
    assert listed(east) == []
    for variant in ("\ufeff" + text.replace("\n", "\r\n"), text.replace("\n", "\r"), text.replace("\n", " \n\n\u00a0\t"), text.strip(),
                    text + exported.stderr):
        code, output = add(east, variant.encode())
        assert code == 0 and before[0]["ca_fingerprint"] in output, output
        assert listed(east) == before
    regions.wait_connected()


def test_links_can_be_delayed_and_dropped(regions):
    east, west = regions
    links = json.loads(regions.link("delay", east, "--one-way", "--round-trip-ms", 300, "--json").stdout)
    assert [(link["from"], link["state"]) for link in links] == [(east.name, "delayed"), (west.name, "up")]
    regions.link("drop", west, east, "--one-way")
    wait_for("the delay to be measured", 60, lambda: east.replication()["regions"][0]["round_trip_ms"] >= 290, interval=0.3)
    wait_for("requests to time out", 60, lambda: not west.reachable(), interval=0.3)
    regions.link("restore")
    regions.wait_connected()
    for mistake in (("cut", "nowhere"), ("cut", east, east), ("delay",), ("cut", "--round-trip-ms", 5), ("cut", "--one-way"), ("sever",)):
        assert regions.link(*mistake, check=False).returncode == 2


def test_only_force_detaches_an_unfilled_replica(regions):
    east, west = regions
    east.db.put_item(TableName=make_table(east.db, "unfilled"), Item={"pk": {"S": "east"}})
    for name in "unfilled", "missing":
        assert "there is no global table" in east.run("region", "detach", name, check=False).stderr
    regions.link("cut", west, east, "--one-way")  # the replica is created, but cannot join an epoch
    east.db.update_table(TableName="unfilled", ReplicaUpdates=[{"Create": {"RegionName": west.name}}])
    wait_for("the replica to exist", 60, lambda: west.describe("unfilled"))
    assert "add --force" in west.run("region", "detach", "unfilled", check=False).stderr
    west.run("region", "detach", "unfilled", "--force")
    regions.link("restore")
    wait_for("two regional tables", 60, lambda: all(r.describe("unfilled")["TableStatus"] == "ACTIVE" and not r.peers("unfilled") for r in regions))
    west.db.put_item(TableName="unfilled", Item={"pk": {"S": "west"}})
    assert east.items("unfilled") == [{"pk": {"S": "east"}}] and {"pk": {"S": "west"}} in west.items("unfilled")


def test_a_local_cluster_becomes_a_region_and_keeps_its_data(tmp_path):
    east, west = regions = Regions(tmp_path, free_base(2), 2)

    def rejection(*args):
        done = regions.all.tercet(*args, "--data", tmp_path, check=False)
        assert done.returncode == 1
        return done.stderr
    try:
        regions.all.up("--archive", f"dir:{tmp_path}/elsewhere/")
        east.db.put_item(TableName=make_table(east.db, "old"), Item={"pk": {"S": "before"}})
        assert "--regions" in rejection("region", "export")
        assert "local down" in rejection("local", "up", "--regions", "us-east-1,eu-west-1")
        regions.all.down()
        assert west.endpoints[0] in regions.up()
        assert regions.all.tercet("local", "up", "--fresh", west.name, "--data", tmp_path, check=False).returncode == 2
        assert "only append" in rejection("local", "up", "--regions", "eu-west-1,us-east-1")
        assert "different names" in rejection("local", "up", "--regions", "../x")
        assert "no region" in rejection("status", "--region", "nowhere")
        regions.add_replica("old", east, west)
        assert west.items("old") == [{"pk": {"S": "before"}}]
        status = json.loads(east.run("status", "--json", "--region", west, check=False).stdout)["replication"]
        assert (status["region"], status["tables"][0]["table"]) == (west.name, "old")
        impostor = re.sub("cluster-id = .*", "cluster-id = 0123456789abcdef", west.run("region", "export").stdout)
        assert "another cluster named eu-west-1" in add(east, impostor.encode())[1]
        assert any((tmp_path / "elsewhere-eu-west-1").iterdir())
        regions.all.up("--fresh", "--regions", east.name, "--archive", f"dir:{tmp_path}/archive")
        assert not west.data.exists() and not east.describe("old")
    finally:
        regions.all.down()
    assert not any(connectable(r.port + offset) for r in regions for offset in (0, 2, 10))
