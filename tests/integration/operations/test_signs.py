"""A cluster reports its state accurately in health checks, logs and reload results, and commands check the cluster's name."""
import os
import signal
import subprocess
import tempfile

import boto3
import pytest
from botocore.exceptions import ClientError

from conftest import BIN, REGION, http_get, make_table, start, wait_for


@pytest.fixture
def strict(request):
    """Provide (cluster, file) for a cluster that reads its access keys from a file."""
    with tempfile.NamedTemporaryFile("w", suffix=".keys") as keys:
        keys.write("tercet:tercet-local-secret\n")
        keys.flush()
        for cluster in start(request, env={"TERCET_AUTH": "strict", "TERCET_CREDENTIALS_FILE": keys.name}):
            yield cluster, keys


def health(cluster, node):
    port = next(d["admin_port"] for d in cluster.ps() if d["node"] == node)
    done = cluster.tercet("health", str(port), check=False)
    return done.returncode == 0, done.stdout.strip()


def log_of(cluster, node):
    return (cluster.data / "log" / f"{node}.log").read_text()


def test_an_outage_is_reported(own_cluster):
    make_table(own_cluster.client(), "signs")
    own_cluster.settle()
    assert health(own_cluster, "router-a") == (True, "ready")
    own_cluster.kill("storage-b")
    wait_for("the two remaining nodes serve", 20, lambda: health(own_cluster, "storage-a") == (True, "ready"))
    assert health(own_cluster, "router-a")[0], "the loss of one storage node made a router unready"
    own_cluster.kill("storage-c")
    wait_for("the routers are not ready", 20, lambda: not health(own_cluster, "router-a")[0] and not health(own_cluster, "router-b")[0])
    assert "no storage leader has responded for" in health(own_cluster, "router-a")[1]
    wait_for("storage-a reports leaderless groups", 20, lambda: "groups on this node have no leader" in health(own_cluster, "storage-a")[1])
    wait_for("storage-a logs the leaderless groups", 20, lambda: 'msg="groups have no leader"' in log_of(own_cluster, "storage-a"))
    assert own_cluster.metrics("storage-a")["tercet_storage_replicas_leaderless"] > 0
    assert own_cluster.metrics("router-a")["tercet_router_serving"] == 0
    port = next(d["admin_port"] for d in own_cluster.ps() if d["node"] == "storage-a")
    assert http_get(port, "/livez") == "ok\n", "liveness must not depend on other daemons"
    tables = own_cluster.tercet("tables", "--data", own_cluster.data, check=False)
    assert tables.returncode == 1 and "storage-b" in tables.stderr and "storage-c" in tables.stderr, tables.stderr
    assert "groups have no leader and" in own_cluster.tercet("nodes", "--data", own_cluster.data, check=False).stdout
    own_cluster.one("start", "storage-b")
    wait_for("the daemons are ready again", 30, lambda: health(own_cluster, "router-a")[0] and health(own_cluster, "storage-a")[0])
    wait_for("storage-a logs the recovery", 20, lambda: 'msg="groups have a leader again"' in log_of(own_cluster, "storage-a"))


def test_a_reload_logs_its_result(strict):
    cluster, keys = strict
    other = boto3.client("dynamodb", endpoint_url=cluster.endpoints[0], region_name=REGION, aws_access_key_id="new",
                         aws_secret_access_key="new-secret")
    with pytest.raises(ClientError, match="UnrecognizedClient|invalid"):
        other.list_tables()
    keys.write("new:new-secret\n")
    keys.flush()
    os.kill(cluster.pid("router-a"), signal.SIGHUP)
    wait_for("two keys are read", 10, lambda: 'msg="reloaded the credentials" keys=2' in log_of(cluster, "router-a"))
    other.list_tables()
    cluster.client().list_tables()
    keys.write("nonsense\n")
    keys.flush()
    os.kill(cluster.pid("router-a"), signal.SIGHUP)
    wait_for("the previous keys are kept", 10, lambda: "keeping the previous ones" in log_of(cluster, "router-a"))
    other.list_tables()


def test_a_command_for_another_cluster_changes_nothing(cluster):
    def system_leaders():
        return [node for node, r in cluster.replicas("system") if r["serving"]]
    cluster.kill("autoadmin-a")  # it moves leaders too
    try:
        before = wait_for("a leader of the system group", 30, system_leaders)
        done = cluster.tercet("transfer", "1", "--cluster", "wrong", "--data", cluster.data, check=False)
        assert done.returncode == 2 and "does not belong to the cluster 'wrong'" in done.stderr
        assert system_leaders() == before
    finally:
        cluster.one("start", "autoadmin-a")


@pytest.mark.parametrize("option, says", [
    ("--rpc-listen=no-such-host.invalid:7000", "--rpc-listen: 'no-such-host.invalid:7000': "),
    ("--admin-listen=no-such-host.invalid:7001", "--admin-listen: 'no-such-host.invalid:7001': "),
    ("--data=/no/such/folder", "'/no/such/folder' does not exist"),
    ("--tls-cert=/no/cert", "set all three or none"),
])
def test_check_config_finds_the_errors_that_would_prevent_a_start(option, says):
    command = [BIN / "tercet-storage", "--check-config", "--data=/tmp/tercet-made-at-the-start", "--rpc-listen=127.0.0.1:0", option]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 2 and says in done.stderr, done.stderr


def test_the_last_log_line_gives_the_reason_for_an_exit(tmp_path):
    """When a daemon exits because of an error, its last line states the reason in plain words."""
    (tmp_path / "store").write_text("no store at all")
    command = [BIN / "tercet-storage", f"--data={tmp_path}", "--rpc-listen=127.0.0.1:0", "--admin-listen=127.0.0.1:0"]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)
    last = done.stderr.strip().splitlines()[-1]
    assert done.returncode != 0 and 'msg="ended: cannot open the store"' in last and "why=" in last, done.stderr
