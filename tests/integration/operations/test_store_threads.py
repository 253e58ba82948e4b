"""Several stores in one storage process. The cluster treats each store as a node, while the operator sees one daemon."""
import json

import pytest

from conftest import make_table, start, wait_for

ITEMS = 300


@pytest.fixture
def two_stores(request):
    yield from start(request, "--store-threads", "2")


def keys(db, table):
    pages = db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
    return {i["pk"]["S"] for page in pages for i in page["Items"]}


def replicas(cluster, node):
    """Return the number of replicas in each store of the daemon."""
    return [len(store["replicas"]) for store in cluster.status(node)["stores"]]


def test_stores_share_a_process(two_stores):
    cluster, db = two_stores, two_stores.client()
    table = make_table(db, "wide", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 6000, "WriteCapacityUnits": 6000})
    for i in range(ITEMS):
        db.put_item(TableName=table, Item={"pk": {"S": f"k{i}"}})
    written = {f"k{i}" for i in range(ITEMS)}
    assert keys(db, table) == written

    nodes = json.loads(cluster.tercet("nodes", "--json", "--data", cluster.data).stdout)
    assert {n["node"] for n in nodes} >= {f"storage-{z}{s}" for z in "abc" for s in ("", ".2")}
    for i in range(20):  # the first tables may be created before the second stores have registered
        if all(all(replicas(cluster, node)) for node in cluster.nodes("storage")):
            break
        make_table(db, f"more-{i}")
    for node in cluster.nodes("storage"):
        assert all(replicas(cluster, node)), "every store must have replicas"
        wait_for("the metric is the sum over the stores", 10, lambda n=node: cluster.metrics(n)["tercet_storage_replicas"] == sum(replicas(cluster, n)))

    cluster.kill("storage-b")
    assert keys(db, table) == written, "two of three replicas must be enough to serve"
    cluster.one("start", "storage-b")
    cluster.down()
    refused = cluster.tercet("local", "up", "--store-threads", "1", "--data", cluster.data, check=False)
    assert refused.returncode == 1 and "cannot shrink" in refused.stderr
    cluster.up()
    assert keys(cluster.client(), table) == written
    for node in cluster.nodes("storage"):
        cluster.wait_until_listening(node)  # two nodes are enough for the cluster to be up
        assert sum(replicas(cluster, node)) > 0
