"""`tercet status` reports real faults between regions. The daemons' clocks are advanced, so that the test does not take an hour."""
import pytest

from local_regions import start_regions
from test_status_faults import HOUR_NS, put, take_control
from waiting import let_time_pass, wait_for


@pytest.fixture
def pair(request):
    yield from start_regions(request, 2, env={"TERCET_FLOOR_INTERVAL_MS": "500"})


def metric(region, name):
    return region.metrics("replicator-a").get(f"tercet_replicator_{name}", 0)


def test_a_long_interruption_and_a_wrong_clock(pair):
    east, west = pair
    replicator, scrubber, *stores = (take_control(east, node) for node in ("replicator-a", "scrubber-a", *east.nodes("storage")))
    east.up()
    pair.wait_connected()
    # Each partition sends its own batches, and the alert requires several slow ones.
    pair.make_global("things", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1000, "WriteCapacityUnits": 15_000})
    pair.link("cut")
    wait_for("the link to be cut", 60, lambda: not east.reachable())
    for key in range(100):
        put(east.db, key)
    let_time_pass(5, "a batch counts as slow after 4.3 s")
    pair.link("restore")
    east.expect_alerts("TercetReplicationSlow")

    pair.wait_connected()
    pair.link("cut")
    wait_for("the link to be cut", 60, lambda: not east.reachable())
    put(east.db, 100)
    wait_for("the floor to stand still", 60, lambda: metric(east, "floor_age_seconds") > 0)

    def age_backlog():
        replicator.step("monotonic", 10**9)
        return metric(east, f'backlog_age_seconds{{peer="{west}"}}') > 60
    wait_for("the backlog to be a minute old", 90, age_backlog)
    east.expect_alerts("TercetReplicationBacklog", "TercetGlobalTableStalled")

    east.scrub(east.replicas("things")[0][1]["gid"])
    scrubber.step("monotonic", 2 * HOUR_NS)
    east.expect_alerts("TercetRegionsNotCompared")

    for store in stores:  # the replicator takes the time from the storage nodes
        store.step("realtime", HOUR_NS)
    east.expect_alerts("TercetFloorOld")

    pair.link("restore")
    wait_for("the write to arrive", 60, lambda: len(west.items("things")) == 101)
    east.expect_alerts("TercetRegionClocksDiffer")
