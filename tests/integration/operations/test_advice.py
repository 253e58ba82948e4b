"""The scaling advice of `tercet status` under real load. tests/unit/cli/load covers each kind of advice."""
import concurrent.futures
import contextlib
import json
import os
import socket
import subprocess
import threading

import pytest

import wire
from conftest import make_table, start
from waiting import let_time_pass, poll

TABLES = [f"load-{i}" for i in range(17)]
KEY = {"pk": {"S": "p"}, "sk": {"N": "0"}}
WINDOW_S = 20


@pytest.fixture(scope="module")
def cluster(request):
    for cluster in start(request, env={"TERCET_PARTITION_READ_UNITS": "0", "TERCET_HTTP_LOOPS": "1"}):
        db = cluster.client()
        for table in TABLES:
            make_table(db, table, sort="N")
            db.put_item(TableName=table, Item={**KEY, "tags": {"L": [{"N": str(i)} for i in range(3000)]}})
        cluster.settle()
        yield cluster


@contextlib.contextmanager
def busy_loops(per_cpu):
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(per_cpu * len(os.sched_getaffinity(0)))]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


@contextlib.contextmanager
def clients(cluster, requests):
    """Repeat signed requests on both routers. An SDK would use more CPU than the cluster."""
    done = threading.Event()

    def run(number):
        served = 0
        with socket.create_connection(("127.0.0.1", cluster.port + number % 2), timeout=60) as s:
            while not done.is_set():
                s.sendall(requests[number % len(requests)])
                answer = wire.receive(s, 1)[0]
                served += answer.status == 200
                if answer.status != 200:
                    assert b"Validation" not in answer.body
                    done.wait(0.05)  # back off, as SDKs do
        return served

    with concurrent.futures.ThreadPoolExecutor(36) as pool:
        results = pool.map(run, range(36))
        try:
            yield
        finally:
            done.set()
            assert sum(results) > 0


def costly_for_routers(table):
    """The router verifies and parses a large body, and storage looks up one missing key."""
    body = json.dumps({"TableName": table, "Key": {**KEY, "sk": {"N": "1"}}}, indent=60000)
    return wire.call("GetItem", body.encode(), close=False)


def costly_for_storage(table):
    """Storage searches a long list many times, and the router returns nothing."""
    return wire.call("Query", {"TableName": table, "ConsistentRead": True, "KeyConditionExpression": "pk = :p",
                               "FilterExpression": " OR ".join(["contains(tags, :n)"] * 140),
                               "ExpressionAttributeValues": {":p": KEY["pk"], ":n": {"N": "-1"}}}, close=False)


def load(cluster):
    return json.loads(cluster.tercet("status", "--json", "--data", cluster.data, check=False).stdout)["load"]


def advice_under(cluster, requests):
    """Return the first advice that is based only on this load."""
    with clients(cluster, requests):
        let_time_pass(WINDOW_S, "the figures are averages over this time")
        advice = poll(30, lambda: load(cluster)["advice"], interval=1)
        text = cluster.tercet("status", "--data", cluster.data, check=False).stdout
    print(text)
    assert advice and f"The {advice['role']} service is the bottleneck" in text
    assert advice["limit"] == "instances" or advice["command"] == ""
    return advice


def test_an_idle_cluster_beside_busy_loops_gets_no_advice(cluster):
    with busy_loops(3):
        assert not poll(WINDOW_S, lambda: load(cluster)["advice"], interval=2)
        services = {s["role"]: s for s in load(cluster)["services"]}
    assert services["storage"]["instances"] == 3 and services["scrubber"]["saturation"] is None
    assert all(s["cpu_cores"] is not None and s["memory_bytes"] > 1 << 20 and not s["saturated"] for s in services.values())


@pytest.mark.parametrize("loops_per_cpu, router_tables", [(0, 1), (1, len(TABLES))])
def test_routers_and_then_storage_are_overloaded(cluster, loops_per_cpu, router_tables):
    with busy_loops(loops_per_cpu):
        assert advice_under(cluster, [costly_for_routers(t) for t in TABLES[:router_tables]])["role"] == "router"
        advice = advice_under(cluster, [costly_for_storage(t) for t in TABLES])
    assert advice["role"] == "storage" and advice["limit"] != "partition"


def test_a_hot_partition_gets_no_further_node(cluster):
    advice = advice_under(cluster, [costly_for_storage(TABLES[0])])
    assert (advice["role"], advice["limit"]) == ("storage", "partition")
