"""Tables that autoadmin places in one round are spread by all their partitions and by their throughput."""
import json
import subprocess

import pytest

from conftest import BIN, make_table
from test_addresses import ByHand, begin, client, end, wait_for_table
from waiting import wait_for

ZONE_A = ["storage-a", "storage-a2", "storage-a3", "storage-a4"]


@pytest.fixture
def hand(tmp_path):
    cluster = ByHand(tmp_path)
    try:
        begin(cluster)
        wait_for_table(client(cluster), "first")
        for node in ZONE_A[1:]:
            cluster.storage(node)
        wait_for("the new nodes", 60, lambda: set(ZONE_A) <= set(cluster.nodes(cluster.rpc["storage-b"])))
        yield cluster
    finally:
        end(cluster)


@pytest.mark.parametrize("write_units", [(1900, 1900), (900, 1, 1, 900, 1, 1, 900, 900)], ids=["partitions", "throughput"])
def test_each_node_gets_one_of_four_heavy_partitions(hand, write_units):
    db = client(hand)
    tables = {f"table{i}": units for i, units in enumerate(write_units)}
    stores = ",".join(address for node, address in hand.rpc.items() if node.startswith("storage"))
    hand.stop("autoadmin-a")
    for name, units in tables.items():
        make_table(db, name, wait=False, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": units})
    hand.start("autoadmin", "autoadmin-a", "--storage", stores)

    def heavy_nodes():
        rows = json.loads(subprocess.run([BIN / "tercet", "partitions", "--json", "--storage", stores], capture_output=True).stdout)
        return sorted(r["node"] for r in rows if tables.get(r["table"], 0) > 1 and r["node"] in ZONE_A)

    wait_for("the replicas", 60, lambda: len(heavy_nodes()) >= len(ZONE_A))
    assert heavy_nodes() == ZONE_A
