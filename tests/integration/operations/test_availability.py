"""Per-table availability is recorded, from a client's requests through to `tercet availability`."""
import json

import pytest
from botocore.exceptions import ClientError

from conftest import make_table, start, wait_for

KEY = {"pk": {"S": "k"}}


@pytest.fixture
def cluster(request):
    yield from start(request, env={"TERCET_AVAILABILITY_INTERVAL_MS": "500ms", "TERCET_MOMENT_INTERVAL_MS": "1s"})


def counts(cluster, table, source="router"):
    days = [d for d in json.loads(cluster.tercet("availability", table, "--json", "--data", cluster.data).stdout) if d["source"] == source]
    return sum(d["requests"] for d in days), sum(d["failed"] for d in days)


def test_requests_and_failures_are_counted_exactly(cluster):
    a, b = (cluster.client(router, retries={"total_max_attempts": 1}, read_timeout=30) for router in (0, 1))
    for name in ("orders", "quiet"):
        make_table(cluster.client(), name)
    cluster.settle()
    for db in (a, b):
        db.put_item(TableName="orders", Item=KEY)
    a.batch_get_item(RequestItems={name: {"Keys": [KEY]} for name in ("orders", "quiet")})
    b.transact_get_items(TransactItems=[{"Get": {"TableName": "orders", "Key": {"pk": {"S": k}}}} for k in "xy"])
    with pytest.raises(ClientError, match="ConditionalCheckFailed"):
        a.put_item(TableName="orders", Item=KEY, ConditionExpression="attribute_not_exists(pk)")
    with pytest.raises(ClientError, match="ResourceNotFound"):
        a.get_item(TableName="missing", Key=KEY)
    wait_for("five requests are in the archive", 30, lambda: counts(cluster, "orders") == (5, 0))

    # Counts taken during an outage are kept until the scrubber is back. Counts in the archive survive a router restart.
    cluster.one("stop", "router-b")
    cluster.kill("scrubber-a", "storage-a", "storage-b")
    with pytest.raises(ClientError, match="ServiceUnavailable|InternalServerError"):
        a.put_item(TableName="orders", Item=KEY)
    cluster.expect_alerts("TercetTableUnavailable")
    assert cluster.metrics("router-a")['tercet_router_table_failed_total{table="orders"}'] == 1
    assert "cannot read" in cluster.tercet("availability", "--data", cluster.data, check=False).stderr
    for node in ("storage-a", "storage-b", "scrubber-a"):
        cluster.one("start", node)
    wait_for("the scrubber listens", 30, lambda: cluster.tercet("availability", "--data", cluster.data, check=False).returncode == 0)
    wait_for("the failure is in the archive", 60, lambda: counts(cluster, "orders") == (6, 1))
    assert counts(cluster, "quiet") == (1, 0) and counts(cluster, "missing") == (0, 0)
    wait_for("the canaries' failures are in the archive", 30, lambda: counts(cluster, "tercet-canary-a", "canary")[1] > 0)

    overview, detail = (cluster.tercet("availability", *table, "--data", cluster.data).stdout for table in ((), ("orders",)))
    print(overview, detail)
    assert any(line.split()[:2] == ["100.0000", "%"] and line.endswith("quiet") for line in overview.splitlines())
    assert "#" in detail and "router    1 of " in detail
