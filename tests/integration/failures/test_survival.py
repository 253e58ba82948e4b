"""What a three-zone cluster must survive: daemons killed under load, everything killed, a lost disk."""
import os
import pathlib
import shutil
import sys
import time

from waiting import let_time_pass, poll, wait_for
from workload import Load

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "tools" / "demo"))
import demo  # noqa: E402

SCALE = int(os.environ.get("TERCET_SCALE", "1500")) or None


def settle(cluster):
    """Wait until both routers answer strongly consistent reads of every partition again."""
    def readable():
        try:
            demo.check(cluster.endpoints[0])
            return True
        except Exception:
            return False
    assert poll(30, readable, interval=0.2), cluster.logs()


def leader_of(cluster, table_prefix="load"):
    """A storage node that leads a group of the table under load."""
    return wait_for("a leader of the table", 30, lambda: [
        node for node in cluster.nodes("storage") for r in cluster.status(node)["replicas"]
        if r["serving"] and r["table"].startswith(table_prefix)])[0]


def test_every_storage_node_killed_in_turn_then_all(own_cluster):
    want = demo.load(own_cluster.endpoints[0], SCALE)
    assert demo.check(own_cluster.endpoints[0]) == want
    with Load(own_cluster) as load:
        for node in own_cluster.nodes("storage"):
            load.wait_for_progress()
            own_cluster.kill(node)
            let_time_pass(3, "the length of the outage")
            load.wait_for_progress()
            own_cluster.one("start", node)
            wait_for(f"{node} to catch up", 60, lambda: all(c == [3, 3] for c in own_cluster.copies().values()))
            load.wait_for_progress()
    db = own_cluster.client()
    print(f"acknowledged {load.verify(db)} puts, longest gap {load.longest_gap():.2f} s, errors {load.errors}")
    assert demo.check(own_cluster.endpoints[0]) == want
    own_cluster.kill(*[d["node"] for d in own_cluster.ps()])
    own_cluster.up()
    settle(own_cluster)
    assert demo.check(own_cluster.endpoints[1]) == want
    load.verify(own_cluster.client())


def test_one_disk_lost(own_cluster):
    want = demo.load(own_cluster.endpoints[0], SCALE)
    own_cluster.kill("storage-b")
    shutil.rmtree(own_cluster.data / "storage-b")
    own_cluster.one("start", "storage-b")
    own_cluster.wait_until_listening("storage-b")
    wait_for("the empty node to get replicas", 60, lambda: own_cluster.status("storage-b")["replicas"])
    settle(own_cluster)
    assert demo.check(own_cluster.endpoints[0]) == want


def test_leader_killed_under_load(own_cluster):
    with Load(own_cluster) as load:
        load.wait_for_progress()
        node = leader_of(own_cluster)
        killed = time.time()
        own_cluster.kill(node)
        load.wait_for_success_after(killed + 4)
    print(f"leader {node} killed: longest gap {load.longest_gap(killed - 0.5):.2f} s, errors {load.errors}")
    assert max(load.successes) > killed + 4
    own_cluster.one("start", node)
    load.verify(own_cluster.client())


def test_memds_gac_and_archiver_may_die(own_cluster):
    with Load(own_cluster) as load:
        load.wait_for_progress()
        own_cluster.kill(*own_cluster.nodes("gac"))
        own_cluster.kill(*own_cluster.nodes("archiver"))
        for node in own_cluster.nodes("memds"):
            own_cluster.kill(node)
            own_cluster.one("start", node)
        own_cluster.kill(*own_cluster.nodes("memds"))
        died = time.time()
        let_time_pass(5, "the length of the outage")
        own_cluster.up()
        load.wait_for_success_after(time.time() + 5)  # clients must not notice the daemons' return either
    assert not load.errors, load.errors
    assert load.longest_gap(died) < 1
    load.verify(own_cluster.client())
    own_cluster.wait_until_archived()
