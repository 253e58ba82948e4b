"""Trace context reaches every hop, and sampled requests are exported over OTLP. The last tests disturb the shared cluster."""
import contextlib
import hashlib
import os
import secrets
import signal
import ssl
import subprocess
import threading
import time

import boto3
import botocore.exceptions
import pytest

from conftest import BIN, KEY, SECRET, make_table
from issuers import Server, make_certificate, trust_issuer
from local_regions import start_regions
from otlp_collector import TOKEN, Collector
from waiting import wait_for

PARENT, STATE = "00f067aa0ba902b7", "vendor=a b,other=1"
TABLE, ITEM = "traced", {"pk": {"S": "confidential"}}


@pytest.fixture(scope="module")
def collector():
    with Collector() as server:
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def regions(request, collector, tmp_path_factory):
    headers = tmp_path_factory.mktemp("otlp") / "headers"
    headers.write_text(f"\ufeff# saved on Windows\r\nAuthorization: {TOKEN}\r\n\r\n", encoding="utf-8")
    yield from start_regions(request, 2, env={"TERCET_OTLP_ENDPOINT": collector.url, "TERCET_OTLP_HEADERS_FILE": str(headers),
                                              "TERCET_TRACE_SAMPLE_PPM": "0", "no_proxy": "127.0.0.1"})


@pytest.fixture(scope="module")
def home(regions):
    make_table(regions[0].db, TABLE, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
    regions[0].db.put_item(TableName=TABLE, Item=ITEM)
    return regions[0]


@contextlib.contextmanager
def traced(client, flags="01"):
    """Yield the id of a new trace, whose headers the client signs and sends."""
    trace_id = secrets.token_hex(16)

    def add_headers(params, **_):
        params["headers"].update(traceparent=f"00-{trace_id}-{PARENT}-{flags}", tracestate=STATE)
    client.meta.events.register("before-call", add_headers)
    try:
        yield trace_id
    finally:
        client.meta.events.unregister("before-call", add_headers)


def traced_get(db, flags="01"):
    with traced(db, flags) as trace_id:
        db.get_item(TableName=TABLE, Key=ITEM, ConsistentRead=True)
    return trace_id


def names(spans, service):
    return [span.name for span in spans if span.tags["service.name"] == f"tercet-{service}"]


def dropped(home, reason):
    return home.metrics(home.nodes("router")[0]).get(f'tercet_router_spans_dropped_total{{reason="{reason}"}}', 0)


def calls(spans, name):
    return [span for span in spans if span.name == name and span.pb.kind == span.pb.SPAN_KIND_CLIENT]


def traced_miss(home, collector):
    with traced(home.db) as trace_id, pytest.raises(home.db.exceptions.ResourceNotFoundException):
        home.db.get_item(TableName="absent", Key=ITEM)
    return collector.wait(trace_id)


def leader_of_item(home, collector):
    address = collector.wait(traced_get(home.db))[-1].tags["service.instance.id"]
    return home.nodes("storage")[int(address.split(":")[1]) - home.port - 100]


def test_a_write_is_a_tree_below_the_callers_span(home, collector):
    before = time.time_ns()
    with traced(home.db) as trace_id:
        response = home.db.put_item(TableName=TABLE, Item={**ITEM, "value": {"S": "confidential"}})
    root, *others = spans = collector.wait(trace_id)
    assert (root.name, root.parent, root.pb.kind) == ("PutItem", PARENT, root.pb.SPAN_KIND_SERVER)
    assert (root.tags["db.collection.name"], root.tags["aws.request_id"]) == (TABLE, response["ResponseMetadata"]["RequestId"])
    assert before < root.pb.start_time_unix_nano < root.pb.end_time_unix_nano < time.time_ns()
    by_id = {span.id: span.pb for span in spans}
    assert len(by_id) == len(spans) and {span.pb.trace_state for span in spans} == {STATE}
    for span in others:
        parent = by_id[span.parent]
        assert parent.start_time_unix_nano <= span.pb.start_time_unix_nano <= span.pb.end_time_unix_nano <= parent.end_time_unix_nano
    assert {"Storage/Put", "execute"} <= set(names(spans, "storage"))
    assert not any(b"confidential" in body for body in collector.bodies)


def test_unsampled_invalid_and_unauthenticated_requests_are_not_exported(home, collector):
    stranger = boto3.client("dynamodb", home.name, endpoint_url=home.endpoints[0], aws_access_key_id=KEY, aws_secret_access_key="wrong")
    with traced(stranger) as refused, pytest.raises(botocore.exceptions.ClientError):
        stranger.list_tables()
    absent = [refused, traced_get(home.db, "00"), traced_get(home.db, "01-junk")]
    collector.wait(traced_get(home.db))
    assert not any(map(collector.find, absent))


def test_batches_transactions_and_statements(home, collector):
    keys = [{"pk": {"S": str(i)}} for i in range(100)]
    other = make_table(home.db, "traced-other")
    with traced(home.db) as batch:
        home.db.batch_get_item(RequestItems={TABLE: {"Keys": keys}})
    with traced(home.db) as transaction:
        home.db.transact_write_items(TransactItems=[{"Put": {"TableName": name, "Item": keys[0]}} for name in (TABLE, other)])
    with traced(home.db) as statement:
        home.db.execute_statement(Statement=f"SELECT * FROM {TABLE}")
    assert names(collector.wait(batch), "storage").count("Storage/Get") >= len(keys)
    assert {"Transaction/Prepare", "Transaction/Decide"} <= set(names(collector.wait(transaction), "storage"))
    assert "Storage/Range" in names(collector.wait(statement), "storage")


def test_a_cache_miss_shows_the_lookup(home, collector):
    spans = traced_miss(home, collector)
    assert "find table in memds" in names(spans, "memds")
    assert spans[0].tags["error.type"] == "ResourceNotFoundException" and not spans[0].pb.HasField("status")


def test_a_management_request_names_its_table(home, collector):
    arn = home.describe(TABLE)["TableArn"]
    with traced(home.db) as trace_id:
        home.db.describe_table(TableName=arn)
    assert collector.wait(trace_id)[0].tags["db.collection.name"] == TABLE


def test_iam_and_sts_calls(home, collector):
    iam, sts = home.client(service="iam"), home.client(service="sts")
    with traced(iam) as unsupported, pytest.raises(botocore.exceptions.ClientError, match="InvalidAction"):
        iam.create_virtual_mfa_device(VirtualMFADeviceName="device")
    with traced(iam) as change:
        iam.create_user(UserName="confidential")
    with traced(iam) as failure, pytest.raises(iam.exceptions.NoSuchEntityException):
        iam.get_role(RoleName="confidential")
    with traced(sts) as identity:
        sts.get_caller_identity()
    assert names(collector.wait(identity), "router") == ["GetCallerIdentity", "authenticate and decode"]
    assert collector.wait(failure)[0].tags["error.type"] == "NoSuchEntity"
    spans = collector.wait(change)
    assert (spans[0].name, spans[0].parent) == ("CreateUser", PARENT) and "Storage/Put" in names(spans, "storage")
    assert {"wait in queue", "wait for the key service"} <= set(names(spans, "router"))
    assert not collector.find(unsupported) and not any(b"confidential" in body for body in collector.bodies)


def test_a_web_identity_is_traced_only_if_its_token_is_valid(home, collector, tmp_path):
    iam, sts = home.client(service="iam"), home.client(service="sts")
    with Server(*make_certificate(tmp_path)) as issuer:
        role = trust_issuer(home, "traced", issuer.publish("main"))
        thumbprint = hashlib.sha1(ssl.PEM_cert_to_DER_cert(issuer.certificate.read_text())).hexdigest()
        provider, = iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]
        iam.update_open_id_connect_provider_thumbprint(OpenIDConnectProviderArn=provider["Arn"], ThumbprintList=[thumbprint])
        with traced(sts) as invalid, pytest.raises(sts.exceptions.InvalidIdentityTokenException):
            sts.assume_role_with_web_identity(**role, WebIdentityToken=issuer.token("main", aud="other"))
        with traced(sts) as valid:
            sts.assume_role_with_web_identity(**role, WebIdentityToken=issuer.token("main"))
    assert "verify web identity token" in names(collector.wait(valid), "router") and not collector.find(invalid)


def test_streams(home, collector):
    streams = home.client(service="dynamodbstreams")
    with traced(streams) as trace_id:
        streams.describe_stream(StreamArn=home.describe(TABLE)["LatestStreamArn"])
    assert "execute" in names(collector.wait(trace_id), "streams")


def test_a_forwarded_request_continues_in_the_other_region(regions, collector):
    us, eu = regions
    regions.wait_connected()
    table = regions.make_global("traced-global")
    client = boto3.client("dynamodb", eu.name, endpoint_url=us.endpoints[0], aws_access_key_id=KEY, aws_secret_access_key=SECRET)
    with traced(client) as trace_id:
        client.describe_table(TableName=table)
    wait_for("both regions", 30, lambda: len({span.tags["cloud.region"] for span in collector.find(trace_id)}) == 2)
    spans = collector.find(trace_id)
    remote = next(span for span in spans if span.tags["cloud.region"] == eu.name)
    assert (remote.name, remote.parent, remote.pb.trace_state) == ("DescribeTable", calls(spans, "Replicator/Forward")[-1].id, STATE)
    assert {"Replicator/Forward", "execute"} <= set(names(spans, "replicator"))


def test_only_temporary_failures_of_the_collector_are_retried(home, collector):
    collector.script += [(503, 0), (200, 2)]
    collector.wait(traced_get(home.db))
    wait_for("the partial success to be counted", 10, lambda: dropped(home, "rejected") == 2)
    collector.script.append((400, 0))
    lost = traced_get(home.db)
    wait_for("the rejection to be counted", 10, lambda: dropped(home, "rejected") > 2)
    collector.wait(traced_get(home.db))
    assert not collector.find(lost)


def test_a_hung_memds_is_named(home, collector):
    pids = [home.pid(node) for node in home.nodes("memds")]

    def shows_both_attempts():
        """Lookups go to the nodes in turn, so only some reach the hung one."""
        pid = secrets.choice(pids)
        os.kill(pid, signal.SIGSTOP)
        try:
            lookups = calls(traced_miss(home, collector), "find table in memds")
        finally:
            os.kill(pid, signal.SIGCONT)
        first, last = lookups[0], lookups[-1]
        return first.seconds > 0.4 and first.pb.HasField("status") and first.tags["tercet.address"] != last.tags["tercet.address"]
    wait_for("a lookup that tried two nodes", 60, shows_both_attempts)


def test_slow_followers_appear_as_replication(home, collector):
    followers = [home.pid(node) for node in set(home.nodes("storage")) - {leader_of_item(home, collector)}]

    def send(number):
        for pid in followers:
            os.kill(pid, number)

    def shows_both_waits():
        """On a busy machine, the write may arrive only after the pause."""
        resume = threading.Timer(0.2, send, [signal.SIGCONT])
        send(signal.SIGSTOP)
        resume.start()
        with traced(home.db) as trace_id:
            home.db.put_item(TableName=TABLE, Item={**ITEM, "value": {"S": trace_id}})
        resume.join()
        seconds = {span.name: span.seconds for span in collector.wait(trace_id)}
        return seconds.get("wait for replication", 0) > 0.1 > seconds.get("write log to disk", 1)
    wait_for("a write that waited for its followers", 20, shows_both_waits)


def test_a_failover_shows_each_attempt(home, collector):
    os.kill(home.pid(leader_of_item(home, collector)), signal.SIGKILL)
    spans = collector.wait(traced_get(home.db))
    first, *_, last = calls(spans, "Storage/Get")
    assert first.pb.status.code == first.pb.status.STATUS_CODE_ERROR and "error.type" not in last.tags
    assert first.tags["tercet.address"] != last.tags["tercet.address"] and "wait to retry" in names(spans, "router")


def test_requests_succeed_while_a_hung_collector_overflows_the_queue(home, collector):
    request = {TABLE: {"Keys": [{"pk": {"S": f"absent-{i}"}} for i in range(100)], "ConsistentRead": True}}

    def overflows():
        for _ in range(100):
            home.db.batch_get_item(RequestItems=request)
        return dropped(home, "queue_full") > 0
    collector.responsive.clear()
    with traced(home.db):
        wait_for("the queue to overflow", 60, overflows, interval=0)
    collector.script += [(400, 0)] * 1000  # spares decoding the backlog
    collector.responsive.set()


def test_invalid_options_are_explained(collector, tmp_path):
    (tmp_path / "headers").write_text("token=hidden\n")
    for args, message in ((["127.0.0.1:4318"], "must be an http or https URL"),
                          ([collector.url, "--otlp-ca", tmp_path / "absent"], "--otlp-ca: cannot read"),
                          ([collector.url, "--otlp-headers-file", tmp_path / "headers"], "NAME: VALUE")):
        done = subprocess.run([BIN / "tercet-router", "--check-config", "--otlp-endpoint", *args], capture_output=True, text=True, timeout=30)
        assert done.returncode != 0 and message in done.stderr and "hidden" not in done.stderr, done.stderr
