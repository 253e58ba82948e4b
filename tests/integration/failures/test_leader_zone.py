"""Autoadmin's --leader-zone on a real cluster."""
from collections.abc import Iterator

import pytest

from conftest import Cluster, make_table, start
from waiting import wait_for


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    yield from start(request, env={"TERCET_LEADER_ZONE": "nowhere"})


def wait_for_leaders(cluster: Cluster, *nodes: str) -> None:
    def lead_everything() -> bool:
        rows = cluster.partitions()
        led = {r["gid"] for r in rows if r["role"] == "leader" and r["node"] in nodes}
        return bool(rows) and led == {r["gid"] for r in rows}
    wait_for(f"{nodes} to lead every group", 180, lead_everything, interval=0.5)


def test_leaders_go_to_the_zone_leave_it_and_return(cluster: Cluster) -> None:
    def is_reported() -> bool:
        done = cluster.tercet("status", "--json", "--data", cluster.data, check=False)
        return done.returncode == 1 and "preferred leader zone nowhere" in done.stdout

    db, item = cluster.client(), {"pk": {"S": "one"}}
    table = make_table(db, "things")
    cluster.settle()
    wait_for("the unknown zone to be reported", 60, is_reported)

    cluster.env["TERCET_LEADER_ZONE"] = "b"
    for node in cluster.nodes("autoadmin"):
        cluster.one("stop", node)
        cluster.one("start", node)
    wait_for_leaders(cluster, "storage-b")
    assert not is_reported()

    cluster.one("stop", "storage-b")
    wait_for_leaders(cluster, "storage-a", "storage-c")
    db.put_item(TableName=table, Item=item)
    cluster.one("start", "storage-b")
    wait_for_leaders(cluster, "storage-b")
    assert db.get_item(TableName=table, Key=item, ConsistentRead=True)["Item"] == item

    cluster.tercet("drain", "storage-b", "--data", cluster.data)
    wait_for_leaders(cluster, "storage-a", "storage-c")
