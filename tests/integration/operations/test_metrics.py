"""A table's metrics match what clients did, and promtool accepts the names and the format."""
import subprocess

import pytest
from botocore.exceptions import ClientError

from conftest import http_get, make_table, wait_for

# promtool warns about these names from the first release. They are kept because dashboards and alerts use them.
RELEASED_NAMES = {"tercet_storage_disk_write_outstanding_ms", "tercet_storage_mailbox_count", "tercet_storage_outbox_age_ms"}


def series(cluster, daemon, name, **labels):
    """Return the sum of a metric over all daemons of one kind."""
    want = "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + "}"
    return sum(float(cluster.metrics(node).get(f"tercet_{daemon}_{name}{want}", 0)) for node in cluster.nodes(daemon))


def test_table_metrics_match_the_traffic(cluster):
    db = cluster.client(retries={"total_max_attempts": 1, "mode": "standard"})
    make_table(db, "told-of")
    for n in range(4):
        db.put_item(TableName="told-of", Item={"pk": {"S": f"{n}"}, "v": {"S": "x" * 1500}})
    db.get_item(TableName="told-of", Key={"pk": {"S": "1"}})
    assert db.scan(TableName="told-of", ConsistentRead=True)["Count"] == 4
    with pytest.raises(ClientError):
        db.delete_item(TableName="told-of", Key={"pk": {"S": "1"}}, ConditionExpression="v = :v", ExpressionAttributeValues={":v": {"S": ""}})

    told = {"table": "told-of"}
    assert series(cluster, "router", "consumed_write_units_total", **told, index="") == 4 * 2 + 2
    assert series(cluster, "router", "consumed_read_units_total", **told, index="") == 0.5 + 2
    assert series(cluster, "router", "returned_items_total", **told, op="Scan") == 4
    assert series(cluster, "router", "table_request_seconds_count", **told, op="PutItem") == 4
    assert series(cluster, "router", "table_errors_total", **told, outcome="ConditionalCheckFailedException") == 1
    make_table(db, "told-of-too")  # makes autoadmin scan all tables; when idle it does so once a minute
    wait_for("autoadmin to scan the table", 30, lambda: series(cluster, "autoadmin", "table_items", **told) == 4)


def test_a_throttled_request_is_counted_by_limit(cluster):
    db = cluster.client(retries={"total_max_attempts": 1, "mode": "standard"})
    make_table(db, "one-unit", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
    with pytest.raises(ClientError) as refused:
        for n in range(10):  # the burst capacity is at most 300 units, and each router may overdraw once
            db.put_item(TableName="one-unit", Item={"pk": {"S": f"{n}"}, "v": {"S": "x" * 400_000}})
    reason, = refused.value.response["ThrottlingReasons"]
    assert reason["reason"] == "TableWriteProvisionedThroughputExceeded"
    assert reason["resource"].endswith(":table/one-unit")
    assert series(cluster, "router", "throttled_total", table="one-unit", reason=reason["reason"]) == 1


def test_promtool_accepts_the_metrics(cluster):
    for node in cluster.ps():
        text = http_get(node["admin_port"], "/metrics")
        tried = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True, check=False)
        findings = [line for line in (tried.stdout + tried.stderr).splitlines() if line.split()[0] not in RELEASED_NAMES]
        assert not findings, (node["node"], findings)
