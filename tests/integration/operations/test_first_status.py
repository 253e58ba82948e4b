"""The first thing that a new user sees must not be a false alarm."""
from conftest import wait_for


def has_probed(cluster, canary):
    return any('outcome="ok"' in name and count > 0 for name, count in cluster.metrics(canary).items())


def test_the_probes_that_wait_for_a_new_cluster_are_not_timed(own_cluster):
    wait_for("every canary has probed", 60, lambda: all(has_probed(own_cluster, canary) for canary in own_cluster.nodes("canary")))
    metrics = own_cluster.metrics("router-a")
    reads = sum(count for name, count in metrics.items() if name.startswith('tercet_router_requests_total{op="GetItem"'))
    timed = 'tercet_router_request_seconds_count{op="GetItem"}'
    assert metrics.get(timed, 0) < reads
    wait_for("later probes are timed", 60, lambda: own_cluster.metrics("router-a").get(timed, 0) > 0)
