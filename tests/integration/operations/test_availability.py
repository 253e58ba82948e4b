"""Per-table availability is recorded, from a client's requests through to `tercet availability`."""
import json
import socket
import subprocess

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from conftest import BIN, make_table, start, wait_for
from test_status_faults import restart

KEY = {"pk": {"S": "k"}}


@pytest.fixture
def cluster(request):
    yield from start(request, env={"TERCET_AVAILABILITY_INTERVAL_MS": "500ms", "TERCET_MOMENT_INTERVAL_MS": "1s"})


def counts(cluster, table, source="router"):
    days = [d for d in json.loads(cluster.tercet("availability", table, "--json", "--data", cluster.data).stdout) if d["source"] == source]
    return sum(d["requests"] for d in days), sum(d["failed"] for d in days)


def wait_for_probes(cluster):
    wait_for("every probe to work", 60, lambda: not any(v for name, v in cluster.metrics("canary-a").items() if "canary_starting" in name))


def test_requests_and_failures_are_counted_exactly(cluster):
    a, b = (cluster.client(router, retries={"total_max_attempts": 1}, read_timeout=30) for router in (0, 1))
    for name in ("orders", "quiet"):
        make_table(cluster.client(), name)
    cluster.settle()
    wait_for_probes(cluster)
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


def test_an_outage_shows_where_the_clients_are(cluster, monkeypatch):
    """router-b serves as the load balancer of canary-a."""
    with socket.socket(type=socket.SOCK_DGRAM) as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    balancer = cluster.endpoints[1]
    restart(cluster, "canary-a", TERCET_LOAD_BALANCER=balancer + "/", TERCET_CSM_LISTEN=f"127.0.0.1:{port}")
    cluster.wait_until_listening("canary-a")
    make_table(cluster.client(), "orders")
    wait_for_probes(cluster)

    def metric(name):
        return cluster.metrics("canary-a").get(f"tercet_canary_{name}", 0)

    def sdk(**credentials):
        return boto3.Session(**credentials).client("dynamodb", cluster.name, endpoint_url=balancer, config=Config(retries={"total_max_attempts": 2}))

    for name, value in {"ENABLED": "true", "HOST": "127.0.0.1", "PORT": str(port), "CLIENT_ID": "web shop"}.items():
        monkeypatch.setenv(f"AWS_CSM_{name}", value)
    db = sdk(aws_access_key_id="tercet", aws_secret_access_key="tercet-local-secret")
    db.put_item(TableName="orders", Item=KEY)
    with pytest.raises(ClientError):
        sdk(aws_access_key_id="PLANTEDKEY", aws_secret_access_key="x", aws_session_token="PLANTEDTOKEN").get_item(TableName="missing", Key=KEY)
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        sender.sendto(b'{"SessionToken":"PLANTED', ("127.0.0.1", port))

    cluster.one("stop", "router-b")
    with pytest.raises(BotoCoreError):
        db.get_item(TableName="orders", Key=KEY)
    wait_for("the SDK's calls are in the archive", 30, lambda: counts(cluster, "web_shop", "sdk") == (3, 1))
    for outcome in ("ok", "client_error", "no_response"):
        assert metric(f'sdk_calls_total{{client="web_shop",outcome="{outcome}"}}') == 1
    assert metric('sdk_retries_total{client="web_shop"}') == 1 and metric('sdk_datagrams_total{result="malformed"}') == 1
    assert "PLANTED" not in f'{cluster.metrics("canary-a")}{cluster.status("canary-a")}{(cluster.data / "log/canary-a.log").read_text()}'

    wait_for("the outage is in the archive", 30, lambda: counts(cluster, "tercet-canary-a", "balancer")[1] and counts(cluster, "*", "cluster")[1])
    assert metric(f'balancer_requests_total{{address="{balancer}",outcome="unreachable"}}') > 0
    assert "unreachable" in cluster.status("canary-a")["load_balancers"][0]["last_error"]
    for table in ((), ("orders",)):
        text = cluster.tercet("availability", *table, "--data", cluster.data).stdout
        print(text)
        assert float(text.removeprefix("Clients could use the cluster ").split()[0]) < 100


@pytest.mark.parametrize("value", ["ftp://127.0.0.1", "http://127.0.0.1/path", "http://", "127.0.0.1:port", "127.0.0.1:1,127.0.0.1:1"])
def test_an_unusable_load_balancer_is_rejected(value):
    done = subprocess.run([BIN / "tercet-canary", "--load-balancer", value], capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode != 0 and "--load-balancer: cannot use" in done.stderr
