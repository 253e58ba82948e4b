"""A storage node is down while a group's child is split again and retired, and returns before the group itself is retired."""
import json
import os
import signal

import pytest

from conftest import make_table, start, wait_for


@pytest.fixture
def six_nodes(request):
    """The parent is retired one poll after the child, so the interval is the time that the test has to stop autoadmin."""
    yield from start(request, "--nodes-per-zone", "2", env={"TERCET_NODE_INTERVAL_MS": "4s"})


def open_orders(cluster):
    """Return {parent: children} for the splits that have not finished."""
    orders = json.loads(cluster.tercet("orders", "--json", "--all", "--data", cluster.data).stdout)
    return {o["parents"][0]: o["children"] for o in orders if o["step"] != "done"}


def test_both_retired_groups_are_deleted(six_nodes):
    cluster = six_nodes
    table = make_table(cluster.client(), "twice")
    cluster.settle()
    node, replica = cluster.replicas(table)[0]
    parent = replica["gid"]
    cluster.tercet("split", str(parent), "--data", cluster.data)
    child = open_orders(cluster)[parent][0]
    cluster.tercet("split", str(child), "--data", cluster.data)

    def held():
        return {r["gid"] for _, r in cluster.replicas(table)} & {parent, child}
    admins = [cluster.pid(admin) for admin in cluster.nodes("autoadmin")]
    cluster.kill(node)
    wait_for("the child's split to finish", 120, lambda: child not in open_orders(cluster), interval=0.05)
    for pid in admins:
        os.kill(pid, signal.SIGSTOP)
    try:
        assert parent in open_orders(cluster), "the parent was retired before the node returned"
        cluster.one("start", node)
        cluster.wait_until_listening(node)
        wait_for("the node to report the child", 30, lambda: child in held())
    finally:
        for pid in admins:
            os.kill(pid, signal.SIGCONT)
    wait_for("both groups to be deleted", 60, lambda: not held() and not open_orders(cluster), interval=0.5)
    assert any(cluster.scrub()[0] == 0 for _ in range(3))
