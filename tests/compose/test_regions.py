"""The two regions of docker/regions.yml, started with the commands of docker/README.md."""
import json
import re

from commands import ROOT, run, wait_for
from compose_cluster import PORT, Load, client


def test_a_recreated_region_catches_up(cluster, tmp_path):
    cluster.env["TERCET_COMPOSE_FILE"] = "regions.yml"
    (tmp_path / "docker").symlink_to(cluster.directory)
    script = re.search(r"^    regions\(\).*?\n\n", (ROOT / "docker/README.md").read_text(), re.M | re.S)[0]
    run("bash", "-ec", script, cwd=tmp_path, env=cluster.env, timeout=300)

    def is_connected(region):
        listed = json.loads(run("docker", "exec", cluster.containers(region)[0], "tercet", "region", "list", "--json"))
        return [peer["reachable"] for peer in listed["replication"]["regions"]] == [True]
    wait_for("the regions are connected", 120, lambda: is_connected("us-east-1") and is_connected("eu-west-1"))
    east, west = Load(PORT, 1), client(PORT + 1, "eu-west-1")
    table, = east.tables
    east.step(1)
    east.db.update_table(TableName=table, ReplicaUpdates=[{"Create": {"RegionName": "eu-west-1"}}])
    west.get_waiter("table_exists").wait(TableName=table, WaiterConfig={"Delay": 1, "MaxAttempts": 120})

    cluster.compose("rm", "--stop", "--force", "eu-west-1")
    east.step(2)
    cluster.compose("up", "-d", "eu-west-1")
    wait_for("the region is up", 120, lambda: "Tercet is up" in cluster.compose("logs", "eu-west-1"))
    west.put_item(TableName=table, Item={"k": {"N": "3"}})
    wait_for("both regions have all items", 120, lambda: all(db.scan(TableName=table)["Count"] == 3 for db in (east.db, west)))
