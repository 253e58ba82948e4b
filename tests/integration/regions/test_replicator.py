"""tercet-replicator: its view of its peers, capacity, cluster ids, certificates, and several daemons in one region."""
import contextlib
import json
import pathlib
import re
import subprocess
import urllib.error

import boto3
import botocore.config
import botocore.exceptions
import pytest

from conftest import KEY, SECRET, connectable, http_get
from waiting import wait_for

NODE = "replicator-a"


def metric(region, name):
    return sum(value for series, value in region.metrics(NODE).items() if re.match(f"tercet_replicator_{name}", series))


def wait_for_problem(region, peer, pattern):
    wait_for(f"{region} to report '{pattern}' for {peer}", 60,
             lambda: re.search(pattern, region.status(NODE)["peers"].get(peer.name, {"problem": "absent"})["problem"]))


def add(region, text, tmp_path):
    (tmp_path / "region").write_text(text)
    region.run("region", "add", tmp_path / "region")


def put(region, table, prefix, count=25, size=1):
    for n in range(count):
        region.db.put_item(TableName=table, Item={"pk": {"S": f"{prefix}{n}"}, "v": {"S": "x" * size}})


@contextlib.contextmanager
def variant_of(region, original, **options):
    """Run a daemon with the arguments of a running one, except for these options."""
    command = pathlib.Path(f"/proc/{region.pid(original)}/cmdline").read_text().split("\0")[:-1]
    for name, value in options.items():
        option = "--" + name.replace("_", "-")
        at = command.index(option) if option in command else len(command)
        command[at:at + 2] = option, str(value)
    with open(region.data / f"log/{options['node']}.log", "ab") as log, subprocess.Popen(command, stderr=log, env=region.env) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def second_replicator(region, **options):
    """Yield the process and its admin port."""
    admin = region.port + 399
    with variant_of(region, NODE, node="replicator-b", rpc_listen="127.0.0.1:0", region_listen=f"127.0.0.1:{admin - 1}",
                    admin_listen=f"127.0.0.1:{admin}", **options) as process:
        wait_for("the second replicator", 60, lambda: connectable(admin))
        yield process, admin


def export_both(region):
    wait_for("two leases", 60, lambda: region.run("region", "export").stdout.count("address =") == 2)
    return region.run("region", "export").stdout


def readiness_problem(admin):
    try:
        http_get(admin, "/readyz")
    except urllib.error.HTTPError as error:
        return error.read().decode()
    return ""


def issue(directory, name, names, days):
    """Write NAME.crt for leaf.key. The first call creates that key and the CA."""
    new = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
    subprocess.run(["sh", "-ec", f"""
        test -e ca.crt || openssl req -x509 {new} -keyout ca.key -out ca.crt -subj /CN=new-ca
        test -e leaf.csr || openssl req {new} -keyout leaf.key -out leaf.csr -subj /CN=leaf
        echo subjectAltName={names} > extensions
        openssl x509 -req -in leaf.csr -CA ca.crt -CAkey ca.key -days {days} -extfile extensions -out new.crt
        mv new.crt {name}.crt"""], cwd=directory, check=True)


def test_another_cluster_with_the_same_name_and_certificates_is_rejected(regions, tmp_path):
    east, west = regions
    true = west.run("region", "export").stdout
    # Only calls on an open connection are counted. A new connection already fails in the TLS handshake.
    wait_for("a connection", 60, lambda: metric(west, "peer_reachable") == 1)
    east.run("region", "remove", west)
    wait_for_problem(west, east, "tercet region add")
    wait_for("a rejected call", 60, lambda: metric(east, "rejected_total") > 0)

    add(east, re.sub("cluster-id = .*", "cluster-id = 00000000000000ff", true), tmp_path)
    wait_for_problem(east, west, f"{east} added cluster 00000000000000ff")
    wait_for_problem(west, east, f"{east} added cluster 00000000000000ff")

    east.run("region", "remove", west)
    add(east, true, tmp_path)
    wait_for_problem(east, west, "^$")
    wait_for_problem(west, east, "^$")


def test_a_black_hole_shows_in_the_metrics_but_not_in_readiness(regions):
    east, west = regions
    table = regions.make_global("t-metrics")
    put(east, table, "before", count=5, size=1500)
    wait_for("two write units for each item", 60, lambda: metric(west, f'replicated_write_units_total{{table="{table}"') >= 10)

    regions.link("drop")
    put(east, table, "during")
    wait_for("a backlog", 60, lambda: metric(east, "peer_reachable") == 0 and metric(east, "backlog_writes") and metric(east, "backlog_age"))
    assert http_get(next(d["admin_port"] for d in east.ps() if d["node"] == NODE), "/readyz")

    regions.link("restore")
    assert len(regions.wait_equal(table)) == 30
    wait_for("no backlog", 60, lambda: metric(east, "peer_reachable") == 1 and metric(east, "backlog_writes") == 0)
    assert metric(east, "replication_latency_seconds_count") > 0


def test_received_writes_wait_for_capacity(regions):
    east, west = regions
    table, keys = regions.make_global("t-capacity"), []

    def restart_with_limit(units):
        west.env["TERCET_ON_DEMAND_UNITS_MAX"] = str(units)
        west.one("stop", NODE)
        west.one("start", NODE)
        west.wait_until_listening(NODE)

    def is_throttled():
        keys.append(f"{len(keys)}-")
        put(east, table, keys[-1], count=1, size=50_000)
        return metric(west, "throttled_total") and metric(west, "replicated_write_units_total")
    restart_with_limit(1)
    wait_for("a throttled batch", 60, is_throttled, interval=0.3)
    restart_with_limit(0)
    assert len(regions.wait_equal(table)) == len(keys)


def test_an_expired_certificate_a_new_ca_and_an_https_endpoint(regions, tmp_path):
    east, west = regions
    table, original = regions.make_global("t-certificates"), east.run("region", "export").stdout
    names, https = f"URI:urn:tercet:region:{east},DNS:{east}.region.tercet", f"127.0.0.1:{east.port + 397}"
    old_ca, key = (east.data / NODE / "ca.crt").read_text(), tmp_path / "leaf.key"
    issue(tmp_path, "region", names, days=-1)
    issue(tmp_path, "https", "IP:127.0.0.1", days=1)
    new_ca = (tmp_path / "ca.crt").read_text()
    (tmp_path / "https-ca.crt").write_text(old_ca)
    forwarding = boto3.client("dynamodb", endpoint_url=west.endpoints[0], region_name=east.name, aws_access_key_id=KEY,
                              aws_secret_access_key=SECRET, config=botocore.config.Config(retries={"total_max_attempts": 1}))
    with (variant_of(east, "router-a", node="router-https", http_listen=https,
                     rpc_listen="127.0.0.1:0", admin_listen=f"127.0.0.1:{east.port + 396}",
                     https_cert=tmp_path / "https.crt", https_key=key),
          second_replicator(east, region_cert=tmp_path / "region.crt", region_key=key, region_ca=tmp_path / "ca.crt",
                            endpoint=f"https://{https}", https_ca=tmp_path / "https-ca.crt") as (process, admin)):
        wait_for("the expiry to be reported", 60, lambda: "--region-cert has expired" in readiness_problem(admin))
        assert east.run("region", "export").stdout == original  # it has no lease, so it gets no work

        east.one("stop", NODE)
        issue(tmp_path, "region", names, days=1)
        wait_for("the renewed certificate", 60, lambda: not readiness_problem(admin))
        add(west, east.run("region", "export").stdout, tmp_path)
        for region in regions:
            put(region, table, region.name, count=1)
        assert len(regions.wait_equal(table)) == 2

        wait_for("the HTTPS router", 60, lambda: connectable(east.port + 396) and not readiness_problem(east.port + 396))
        with pytest.raises(botocore.exceptions.ClientError, match="--https-ca"):
            forwarding.describe_table(TableName=table)
        (tmp_path / "https-ca.crt").write_text(new_ca)
        assert forwarding.describe_table(TableName=table)["Table"]["TableId"] == east.describe(table)["TableId"]
        process.terminate()
        assert process.wait(60) == 0
    east.one("start", NODE)
    add(west, original, tmp_path)
    east.wait_until_listening(NODE)
    wait_for_problem(east, west, "^$")
    wait_for_problem(west, east, "^$")


def test_two_replicators_share_the_work_and_one_takes_over(regions, tmp_path):
    east, west = regions
    two_partitions = {"ReadCapacityUnits": 100, "WriteCapacityUnits": 1500}  # a single partition is never divided
    table, batches = regions.make_global("t-scale", BillingMode="PROVISIONED", ProvisionedThroughput=two_partitions), []
    with second_replicator(east) as (process, admin):
        add(west, export_both(east), tmp_path)

        def write_everywhere():
            for region in regions:
                batches.append(f"{len(batches)}-")
                put(region, table, batches[-1])
            assert len(regions.wait_equal(table)) == 25 * len(batches)

        def both_work():
            before = metric(east, 'rows_total.*"sent"')
            write_everywhere()
            kinds = re.findall(r'rows_total{.*kind="(\w+)"} [1-9]', http_get(admin, "/metrics"))
            return {"sent", "received"} <= set(kinds) and 0 < metric(east, 'rows_total.*"sent"') - before < 25
        wait_for("both replicators to send and receive", 60, both_work, interval=0.5)

        east.kill(NODE)
        listed = east.run("region", "list", check=False)
        has_expired = east.run("region", "export").stdout.count("address =") == 1
        assert has_expired or (listed.returncode == 1 and "backlog is unknown" in listed.stderr)
        write_everywhere()
        assert json.loads(http_get(admin, "/status"))["peers"][west.name]["problem"] == ""

        process.terminate()
        assert process.wait(60) == 0
        assert "address =" not in east.run("region", "export", check=False).stdout  # it has given up its lease
    east.one("start", NODE)


def test_received_statements_wait_for_index_capacity(regions):
    east, west = regions
    table, index = "t-index", {"IndexName": "by-pk", "OnDemandThroughput": {"MaxWriteRequestUnits": 1}}
    layout = {"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    regions.make_global(table, sort="S", GlobalSecondaryIndexes=[{**index, **layout}])
    insert = f"""INSERT INTO "{table}" VALUE {{'pk': 'p', 'sk': ?, 'v': ?}}"""
    # A transaction is admitted as a whole, but its rows need more batches than a partition sends at once.
    east.db.execute_transaction(TransactStatements=[{"Statement": insert, "Parameters": [{"S": str(n)}, {"S": "x" * 390_000}]} for n in range(10)])
    wait_for("a throttled batch", 60, lambda: metric(west, f'throttled_total{{table="{table}"'))

    east.db.update_table(TableName=table, GlobalSecondaryIndexUpdates=[{"Update": {**index, "OnDemandThroughput": {"MaxWriteRequestUnits": -1}}}])
    wait_for("all items", 60, lambda: len(west.items(table)) == 10, interval=0.5)
    west.db.execute_statement(Statement=f"""UPDATE "{table}" SET v = 'small' WHERE pk = 'p' AND sk = '0'""")
    west.db.batch_execute_statement(Statements=[{"Statement": f"""DELETE FROM "{table}" WHERE pk = 'p' AND sk = '{n}'"""} for n in range(1, 10)])
    select = f'SELECT v FROM "{table}"."by-pk"'
    wait_for("the other region's index", 60, lambda: east.db.execute_statement(Statement=select)["Items"] == [{"v": {"S": "small"}}])
