"""Autoadmin's --leader-zone on a real cluster."""
import functools
from collections.abc import Iterator

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from conftest import Cluster, make_table, start
from waiting import wait_for
from workload import Crew


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    yield from start(request, env={"TERCET_LEADER_ZONE": getattr(request, "param", "nowhere")})


def wait_for_leaders(cluster: Cluster, *nodes: str) -> None:
    def lead_everything() -> bool:
        rows = cluster.partitions()
        led = {r["gid"] for r in rows if r["role"] == "leader" and r["node"] in nodes}
        return bool(rows) and led == {r["gid"] for r in rows}
    wait_for(f"{nodes} to lead every group", 180, lead_everything, interval=0.5)


@pytest.mark.parametrize("cluster", ["b"], indirect=True)
def test_clients_of_a_new_table_do_not_notice_the_handover(cluster: Cluster) -> None:
    clients = [cluster.client(router=i % 2, retries={"total_max_attempts": 1}) for i in range(4)]
    counts, errors = [0] * len(clients), []

    def increment(me: int) -> None:
        key = {"pk": {"S": f"{me}-{counts[me] % 50}"}}
        clients[me].update_item(TableName="busy", Key=key, UpdateExpression="ADD n :one SET filler = :filler",
                                ExpressionAttributeValues={":one": {"N": "1"}, ":filler": {"S": "x" * 4000}})
        assert clients[me].get_item(TableName="busy", Key=key, ConsistentRead=True)["Item"]["n"] == {"N": str(counts[me] // 50 + 1)}
        counts[me] += 1

    def work(me: int) -> None:
        try:
            while not crew.stopped.is_set():
                increment(me)
        except (AssertionError, KeyError, BotoCoreError, ClientError) as error:
            errors.append(error)

    wait_for_leaders(cluster, "storage-b")
    make_table(cluster.client(), "busy", BillingMode="PROVISIONED",
               ProvisionedThroughput={"ReadCapacityUnits": 6000, "WriteCapacityUnits": 10000})
    crew = Crew([functools.partial(work, i) for i in range(len(clients))])
    with crew:
        wait_for_leaders(cluster, "storage-b")
        goal = sum(counts) + 200
        wait_for("more writes", 60, lambda: errors or sum(counts) >= goal)
    assert not errors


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
