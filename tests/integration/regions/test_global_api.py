"""The API of global tables in two regions, and the commands of docs/using/global-tables.md."""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import time

import boto3
import pytest

from conftest import KEY, SECRET, count_rows, make_table
from local_regions import start_regions
from principals import ROOT, allow, client_as, make_user, outcome
from test_attribute_names import KEYS, SHAPE, nul_key
from test_backup_api import recovery
from test_bulk_puts import Load, endless, lines
from test_streams import Stream, active, enabled, events, fails, item
from trigger_receivers import Webhook
from waiting import wait_for

GUIDE = pathlib.Path(__file__).resolve().parents[3] / "docs/using/global-tables.md"
INVALID, IN_USE, NOT_FOUND = "ValidationException", "ResourceInUseException", "ResourceNotFoundException"
WRONG_ARN = (INVALID, "Invalid AWS region in")


@pytest.fixture(scope="module")
def buckets(tmp_path_factory):
    return tmp_path_factory.mktemp("buckets")


@pytest.fixture(scope="module")
def shared_regions(request, buckets):
    yield from start_regions(request, 2, env={"TERCET_BUCKETS": f"dir:{buckets}", "no_proxy": "127.0.0.1", "TERCET_ACCOUNT_UNITS_MAX": "1000"})


@pytest.fixture(scope="module")
def shared_table(shared_regions):
    return shared_regions.make_global("shared")


def action(table, verb, region, **more):
    return {"TableName": table, "ReplicaUpdates": [{verb: {"RegionName": str(region), **more}}]}


def signed_for(region, at, service="dynamodb"):
    return boto3.client(service, endpoint_url=at.endpoints[1], region_name=str(region), aws_access_key_id=KEY, aws_secret_access_key=SECRET)


def units(reads, writes):
    return {"ProvisionedThroughput": {"ReadCapacityUnits": reads, "WriteCapacityUnits": writes}}


def units_of(description):
    return tuple(description["ProvisionedThroughput"][f"{kind}CapacityUnits"] for kind in ("Read", "Write"))


def new_index(attribute, **more):
    index = {"IndexName": "by-x", "KeySchema": [{"AttributeName": attribute, "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    return {"AttributeDefinitions": [{"AttributeName": attribute, "AttributeType": "S"}], "GlobalSecondaryIndexUpdates": [{"Create": index | more}]}


def retry_in_use(db, operation, **request):
    def attempt():
        with contextlib.suppress(db.exceptions.ResourceInUseException):
            return getattr(db, operation)(**request)
    wait_for(f"{operation} to be accepted", 60, attempt)


@contextlib.contextmanager
def stopped(region, daemon):
    nodes = region.nodes(daemon)
    region.kill(*nodes)
    try:
        yield
    finally:
        for node in nodes:
            region.one("start", node)


@contextlib.contextmanager
def paused(region, daemon):
    pids = [region.pid(node) for node in region.nodes(daemon)]
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def test_the_guide(regions):
    script, expected = ("".join(re.findall(rf"```{language}\n(.*?)```", GUIDE.read_text(), re.S)) for language in ("sh", "text"))
    script = script.replace("http://127.0.0.1:8000", regions[0].endpoints[0]).replace("http://127.0.0.1:8400", regions[1].endpoints[0])
    done = subprocess.run(["bash", "-ec", script], capture_output=True, text=True, timeout=400)
    assert (done.returncode, done.stdout) == (0, expected), done.stderr


def test_description(regions, shared_table):
    for here, there in (regions, reversed(regions)):
        table = signed_for("anywhere", at=here).describe_table(TableName=shared_table)["Table"]
        assert table["Replicas"] == [{"RegionName": there.name, "ReplicaStatus": "ACTIVE"}]
        assert table["GlobalTableVersion"] == "2019.11.21" and table["DisassociationProtectionEnabled"]
        assert table["StreamSpecification"] == enabled()
        assert table["TableArn"].split(":")[3] == table["LatestStreamArn"].split(":")[3] == here.name
        streams = signed_for("anywhere", here, "dynamodbstreams").list_streams(TableName=shared_table)["Streams"]
        assert [s["StreamArn"] for s in streams] == [table["LatestStreamArn"]]


def test_rejected_changes(regions, shared_table, buckets):
    us, eu = regions
    update = us.db.update_table
    fails(INVALID, "already existed as tables", update, **action(shared_table, "Create", eu))
    fails(INVALID, "tercet region add", update, **action(shared_table, "Create", "us-fake-1"))
    fails(INVALID, "Disabling Stream is not allowed", eu.db.update_table, TableName=shared_table, StreamSpecification={"StreamEnabled": False})
    fails(INVALID, "already has an enabled stream", update, TableName=shared_table, StreamSpecification=enabled("KEYS_ONLY"))
    fails(INVALID, "ReplicaUpdates", us.db.create_global_table, GlobalTableName=shared_table, ReplicationGroup=[])
    fails(INVALID, "use BatchWriteItem", Load(us.db, buckets, shared_table, {}).start)
    for region in regions:
        make_table(region.db, "twice")
    fails(INVALID, "already existed as tables", update, **action("twice", "Create", eu))
    fails(INVALID, "only be specified for a replica", update, TableName="twice", DisassociationProtectionEnabled=False)
    assert not {"Replicas", "GlobalTableVersion", "StreamSpecification"} & us.describe("twice").keys()


def test_requests_signed_for_the_other_region(regions, shared_table):
    us, eu = regions
    db, arn = signed_for(eu, at=us), eu.describe(shared_table)["TableArn"]
    assert db.describe_table(TableName=shared_table)["Table"]["TableId"] == eu.describe(shared_table)["TableId"]
    tags = [{"Key": f"key-{n:02}", "Value": "v" * 250} for n in range(10)]
    db.tag_resource(ResourceArn=arn, Tags=tags)
    assert db.list_tags_of_resource(ResourceArn=arn)["Tags"] == eu.db.list_tags_of_resource(ResourceArn=arn)["Tags"] == tags
    assert us.db.list_tags_of_resource(ResourceArn=us.describe(shared_table)["TableArn"])["Tags"] == []
    fails(INVALID, "already disabled", db.update_time_to_live, TableName=shared_table, TimeToLiveSpecification={"Enabled": False, "AttributeName": "t"})
    wrong = (INVALID, "this endpoint serves us-east-1")
    fails(*wrong, db.put_item, TableName=shared_table, Item=item("a"))
    fails(*wrong, db.batch_get_item, RequestItems={shared_table: {"Keys": [item("a")]}})
    fails(*wrong, db.transact_write_items, TransactItems=[{"Put": {"TableName": shared_table, "Item": item("a")}}])
    fails(*wrong, db.execute_statement, Statement=f'SELECT * FROM "{shared_table}"')
    fails(*WRONG_ARN, us.db.delete_table, TableName=arn)
    fails(*WRONG_ARN, us.db.batch_write_item, RequestItems={arn: [{"PutRequest": {"Item": item("a")}}]})
    fails(*WRONG_ARN, us.db.transact_write_items, TransactItems=[
        {"Put": {"TableName": r.describe(shared_table)["TableArn"], "Item": item(r.name)}} for r in (eu, us)])
    fails(*wrong, signed_for(eu, us, "dynamodbstreams").list_streams, TableName=shared_table)
    fails(*WRONG_ARN, us.db.list_exports, TableArn=arn)
    assert us.items(shared_table) == db.list_exports(TableArn=arn)["ExportSummaries"] == []


def test_backups_belong_to_the_signed_region(regions, shared_table):
    us, eu = regions
    local, remote = clients = signed_for("anywhere", at=us), signed_for(eu, at=us)
    arns = [db.create_backup(TableName=shared_table, BackupName="nightly")["BackupDetails"]["BackupArn"] for db in clients]
    assert [arn.split(":")[3] for arn in arns] == [us.name, eu.name]
    for db, arn in zip(clients, arns):
        assert [b["BackupArn"] for b in db.list_backups(TableName=shared_table)["BackupSummaries"]] == [arn]
        assert db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupArn"] == arn
    fails(INVALID, "this endpoint serves", remote.restore_table_from_backup, TargetTableName="restored", BackupArn=arns[1])
    remote.delete_backup(BackupArn=arns[1])
    assert [len(db.list_backups(TableName=shared_table)["BackupSummaries"]) for db in (local, eu.db)] == [1, 0]


def test_a_request_for_a_peer_never_reaches_the_local_table_of_that_name(regions):
    us, eu = regions
    db, table = signed_for(eu, at=us), "namesake"
    for region in regions:
        make_table(region.db, table, StreamSpecification=enabled())
    us.db.put_item(TableName=table, Item=item("a"))
    remote, wrong = eu.describe(table), (INVALID, "this endpoint serves us-east-1")
    for name in (table, remote["TableArn"]):
        fails(*wrong, db.delete_table, TableName=name)
        fails(*wrong, db.describe_table, TableName=name)
        fails(*wrong, db.delete_item, TableName=name, Key=item("a"))
        fails(*wrong, db.batch_write_item, RequestItems={name: [{"DeleteRequest": {"Key": item("a")}}]})
    fails(*wrong, db.batch_execute_statement, Statements=[{"Statement": f"DELETE FROM {table} WHERE pk = 'a'"}])
    fails(*wrong, db.create_table, TableName="misplaced", **SHAPE)
    fails(*wrong, db.delete_table, TableName="misplaced")
    fails(*wrong, db.list_tables)
    fails(*wrong, db.list_backups)
    fails(*WRONG_ARN, us.db.delete_table, TableName=remote["TableArn"])
    fails(*WRONG_ARN, us.db.delete_backup, BackupArn=remote["TableArn"] + "/backup/01700000000000-0a0b0c0d")
    fails(*WRONG_ARN, us.client(service="dynamodbstreams").describe_stream, StreamArn=remote["LatestStreamArn"])
    assert signed_for("anywhere", at=us).scan(TableName=table, ConsistentRead=True)["Items"] == [item("a")]
    assert [r.describe(table)["TableStatus"] for r in regions] == ["ACTIVE", "ACTIVE"]


def test_a_replica_is_created_and_deleted_through_its_own_endpoint(regions):
    """Terraform's aws_dynamodb_table_replica signs these requests for the table's first region."""
    us, eu = regions
    db, table = signed_for(us, at=eu), "pulled"
    fails(NOT_FOUND, table, db.describe_table, TableName=table)
    make_table(us.db, table)
    wrong = (INVALID, "this endpoint serves eu-west-1")
    fails(*wrong, db.update_table, **action(table, "Create", "ap-south-1"))
    fails(*wrong, db.update_table, TableName=table, DeletionProtectionEnabled=True)
    fails(*wrong, db.delete_table, TableName=table)
    create = action(table, "Create", eu)

    # The region that has the table authorizes both requests.
    arn = us.describe(table)["TableArn"]
    denial = {"Effect": "Deny", "Principal": "*", "Action": ["dynamodb:DescribeTable", "dynamodb:UpdateTable"], "Resource": arn}
    us.db.put_resource_policy(ResourceArn=arn, Policy=json.dumps({"Version": "2012-10-17", "Statement": [denial]}))
    fails("AccessDeniedException", "DescribeTable", db.describe_table, TableName=table)
    fails("AccessDeniedException", "UpdateTable", db.update_table, **create)
    us.db.delete_resource_policy(ResourceArn=arn)

    db.update_table(**create)
    regions.wait_active(table)
    db.update_table(**action(table, "Delete", eu))
    wait_for("the replica to be deleted", 60, lambda: not eu.describe(table) and not us.peers(table))
    assert db.describe_table(TableName=table)["Table"]["TableId"] == us.describe(table)["TableId"]
    fails(INVALID, "request was not found", us.db.update_table, **action(table, "Delete", eu))


def test_a_program_without_a_region_means_its_endpoint(regions, shared_table, monkeypatch):
    us, eu = regions
    table = make_table(eu.db, "only-here", StreamSpecification=enabled())
    stream = active(eu.db, table)["LatestStreamArn"]

    def sql(statement):
        return eu.tercet("sql", "--endpoint", eu.endpoints[0], statement, check=False)

    for name in ("AWS_REGION", "AWS_DEFAULT_REGION"):
        monkeypatch.delitem(eu.env, name, raising=False)
    for statement in (f"""INSERT INTO "{table}" VALUE {{'pk': 'a'}}""", f"SELECT * FROM {shared_table} WHERE pk = 'a'"):
        done = sql(statement)
        assert done.returncode == 0, done.stderr
    monkeypatch.setitem(eu.env, "AWS_REGION", us.name)
    assert "this endpoint serves eu-west-1" in sql(f"""DELETE FROM "{table}" WHERE pk = 'a'""").stderr
    assert eu.items(table) == [item("a")]

    # These are the requests of a trigger or a console that has the default region.
    db, streams = signed_for(us, eu), signed_for(us, eu, "dynamodbstreams")
    for client in (db, streams):
        client.meta.events.register("before-sign", lambda request, **_: request.headers.add_header("X-Amz-Tercet-Own-Region", "true"))
    assert streams.describe_stream(StreamArn=stream.replace(eu.name, us.name))["StreamDescription"]["TableName"] == table
    arn = db.describe_table(TableName=table)["Table"]["TableArn"]
    fails(*WRONG_ARN, db.delete_table, TableName=arn.replace(eu.name, us.name))
    db.delete_table(TableName=arn)


def test_attribute_names_with_nul_are_replicated(regions):
    us, eu = regions
    table = "nul-names"
    us.db.create_table(TableName=table, **SHAPE)
    active(us.db, table)
    us.db.put_item(TableName=table, Item=nul_key("a"))
    regions.add_replica(table, us, eu)
    assert eu.describe(table)["KeySchema"] == KEYS and regions.wait_equal(table) == [nul_key("a")]
    retry_in_use(eu.db, "update_time_to_live", TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "\0at"})
    wait_for("the TTL attribute", 60, lambda: us.db.describe_time_to_live(TableName=table)["TimeToLiveDescription"].get("AttributeName") == "\0at")


def test_settings_overrides_and_indexes(regions):
    us, eu = regions
    table = regions.make_global("settings", BillingMode="PROVISIONED", **units(50, 50))
    us.db.put_item(TableName=table, Item=item("a", color="red"))
    eu.db.put_item(TableName=table, Item=item("b", color="blue", shape="round"))

    def change(region, **request):
        region.db.update_table(**{"TableName": table, **request})
        regions.wait_active(table)
        return [r.describe(table) for r in regions]

    def create_index(region, attribute, rows):
        change(region, **new_index(attribute, **units(30, 30)))
        wait_for("the index rows", 60, lambda: [count_rows(r.db, table, "by-x") for r in regions] == [rows, rows])

    make_table(eu.db, "large", BillingMode="PROVISIONED", **units(700, 700))
    make_table(us.db, "too-large", BillingMode="PROVISIONED", **units(1, 251))
    for request in (action("too-large", "Create", eu), {"TableName": table, **units(50, 301)},
                    action(table, "Update", eu, ProvisionedThroughputOverride={"ReadCapacityUnits": 301})):
        fails("LimitExceededException", f"{eu} has a limit of 1000", us.client(retries={"max_attempts": 0}).update_table, **request)

    create_index(eu, "color", rows=2)
    override = {"ProvisionedThroughputOverride": {"ReadCapacityUnits": 70}}
    overrides = {**override, "GlobalSecondaryIndexes": [{"IndexName": "by-x", **override}]}
    tables = change(us, **action(table, "Update", eu, **overrides))
    assert tables[0]["Replicas"] == [{"RegionName": eu.name, "ReplicaStatus": "ACTIVE", **overrides}]
    assert [units_of(t["GlobalSecondaryIndexes"][0]) for t in tables] == [(30, 30), (70, 30)]
    assert [units_of(t) for t in change(eu, **units(70, 60))] == [(50, 60), (70, 60)]
    assert [units_of(t) for t in change(us, **units(80, 60))] == [(80, 60), (80, 60)]
    assert not any("GlobalSecondaryIndexes" in t for t in change(us, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-x"}}]))
    create_index(us, "shape", rows=1)
    assert units_of(eu.describe(table)["GlobalSecondaryIndexes"][0]) == (30, 30)
    assert {t["BillingModeSummary"]["BillingMode"] for t in change(eu, BillingMode="PAY_PER_REQUEST")} == {"PAY_PER_REQUEST"}


def test_streams_triggers_transactions_and_ttl(regions, request):
    us, eu = regions
    table = regions.make_global("changes", StreamSpecification=enabled("KEYS_ONLY"))
    streams = [Stream(r.db, r.client(service="dynamodbstreams"), table) for r in regions]
    webhook = Webhook()
    request.addfinalizer(webhook.close)
    for region in regions:
        region.run("trigger", "create", "hook", "--table", table, "--webhook", webhook.url, "--starting-position", "TRIM_HORIZON")
    expired = item("old") | {"until": {"N": str(int(time.time()) - 60)}}
    eu.db.transact_write_items(TransactItems=[{"Put": {"TableName": table, "Item": i}} for i in (expired, item("kept"))])
    assert len(regions.wait_equal(table)) == 2
    eu.db.update_time_to_live(TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    for region, stream in zip(regions, streams):
        records = stream.read(3)
        assert sorted(events(records)) == [("INSERT", "kept"), ("INSERT", "old"), ("REMOVE", "old")]
        assert ["userIdentity" in r for r in records] == [False, False, region is us]
        assert {(r["awsRegion"], r["dynamodb"]["StreamViewType"]) for r in records} == {(region.name, "KEYS_ONLY")}
    assert regions.wait_equal(table) == [item("kept")]

    def removals():
        return {(r["awsRegion"], r["eventSourceARN"].split(":")[3]): r.get("userIdentity", {}).get("type")
                for r in webhook.records() if r["eventName"] == "REMOVE"}
    wait_for("both triggers", 60, lambda: len(removals()) == 2)
    assert removals() == {(us.name, us.name): "Service", (eu.name, eu.name): None}


def test_a_replica_is_cancelled_and_changes_while_it_is_created_again(regions):
    us, eu = regions
    table = make_table(us.db, "joining")
    us.db.put_item(TableName=table, Item=item("old", color="red"))
    with stopped(eu, "autoadmin"):  # the table can be neither placed nor dropped
        us.db.update_table(**action(table, "Create", eu))
        wait_for("the new table", 60, lambda: eu.describe(table))
        retry_in_use(us.db, "update_table", **action(table, "Delete", eu))
        assert "Replicas" not in active(us.db, table)
        wait_for("the deletion to begin", 60, lambda: eu.describe(table)["TableStatus"] == "DELETING")
        fails(IN_USE, "still being deleted", us.db.update_table, **action(table, "Create", eu))
    wait_for("the replica to be gone", 60, lambda: not eu.describe(table))

    with stopped(us, "archiver"):  # the fill waits for it
        us.db.update_table(**action(table, "Create", eu))
        retry_in_use(us.db, "update_time_to_live", TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
        retry_in_use(us.db, "update_table", TableName=table, **new_index("color"))
        assert us.peers(table) == {eu.name: "CREATING"}
    regions.wait_active(table)
    us.db.put_item(TableName=table, Item=item("new", color="blue"))
    wait_for("the index rows", 60, lambda: count_rows(eu.db, table, "by-x") == 2)
    assert eu.db.describe_time_to_live(TableName=table)["TimeToLiveDescription"]["AttributeName"] == "until"


def test_a_bulk_put_continues_only_after_a_short_delay(regions, buckets):
    us, eu = regions
    table, late, regional = (make_table(us.db, name) for name in ("interrupted", "queued", "unreplicated"))
    us.db.put_item(TableName=table, Item=item("k"))
    began = time.monotonic()
    load = endless(us.db, buckets, table).start().progressed()
    us.db.update_table(**action(table, "Create", eu))
    with stopped(us, "backup"):
        before = load.describe()["ProcessedItemCount"]
    after = wait_for("the takeover", 120, lambda: ("EndTime" in (d := load.describe()) or d["ProcessedItemCount"] > before) and d)
    assert "EndTime" not in after or time.monotonic() - began >= 20  # on a slow machine, the failure is correct

    with paused(us, "backup"):
        queued, unaffected = (Load(us.db, buckets, t, {"a": lines({"Item": item("k", v="loaded")})}).start() for t in (late, regional))
        too_late = time.monotonic() + 21
        us.db.update_table(**action(late, "Create", eu))
        regions.wait_active(table)
        regions.wait_active(late)
        time.sleep(max(too_late - time.monotonic(), 0))
    assert load.result("FailureCode") == ("FAILED", "InterruptedOnGlobalTable")
    assert load.manifest()[0][0] == "PARTIALLY_PROCESSED"
    assert queued.result("FailureCode") == ("FAILED", "InterruptedOnGlobalTable")
    assert us.db.scan(TableName=late, ConsistentRead=True)["Items"] == []
    assert unaffected.result() == ("COMPLETED", 1, 0)
    wait_for("the loaded item", 60, lambda: "v" in eu.db.get_item(TableName=table, Key=item("k")).get("Item", {}))


def test_a_creating_replica_and_disassociation(regions):
    us, eu = regions
    table = make_table(us.db, "leaving")
    us.db.put_item(TableName=table, Item=item("both"))
    other_router = eu.client(router=1)
    with stopped(eu, "streams"):  # the replica stays CREATING until its stream is enabled
        us.db.update_table(**action(table, "Create", eu))
        wait_for("the fill to end", 120, lambda: "LatestStreamArn" in eu.describe(table))
        assert (eu.describe(table)["TableStatus"], us.peers(table)) == ("CREATING", {eu.name: "CREATING"})
        fails(NOT_FOUND, "not found", other_router.get_item, TableName=table, Key=item("both"))
        fails(NOT_FOUND, "not found", eu.db.describe_time_to_live, TableName=table)
        fails("TableNotFoundException", "not found", eu.db.describe_continuous_backups, TableName=table)
        fails(IN_USE, "being created", eu.db.delete_table, TableName=table)
    active(us.db, table)
    assert other_router.get_item(TableName=table, Key=item("both"), ConsistentRead=True)["Item"] == item("both")

    leave = action(table, "Disassociate", eu, DisassociationMode="WAIT_FOR_REPLICATION")
    fails(INVALID, "protected against disassociation", eu.db.update_table, **leave)
    eu.db.update_table(TableName=table, DisassociationProtectionEnabled=False)
    assert [r.describe(table)["DisassociationProtectionEnabled"] for r in regions] == [True, False]
    eu.db.put_item(TableName=table, Item=item("last"))
    eu.db.tag_resource(ResourceArn=eu.db.update_table(**leave)["TableDescription"]["TableArn"], Tags=[{"Key": "copy", "Value": "yes"}])
    for region in regions:
        assert "Replicas" not in active(region.db, table)
        region.db.put_item(TableName=table, Item=item(region.name))
        region.db.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    for region in regions:
        assert {i["pk"]["S"] for i in region.items(table)} == {"both", "last", region.name}


@pytest.mark.parametrize("operation", ["UpdateTable", "DeleteTable"])
def test_a_deleted_replica_leaves_a_system_backup(regions, operation):
    us, eu = regions
    table = regions.make_global(f"deleted-by-{operation}")

    def delete():
        if operation == "UpdateTable":
            eu.db.update_table(**action(table, "Delete", us))
        else:
            assert signed_for(us, at=eu).delete_table(TableName=table)["TableDescription"]["TableStatus"] == "DELETING"
    us.db.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    us.db.update_table(TableName=table, DeletionProtectionEnabled=True)
    fails(INVALID, "protected against deletion", delete)
    assert not eu.describe(table)["DeletionProtectionEnabled"] and recovery(eu.db, table)["PointInTimeRecoveryStatus"] == "DISABLED"
    us.db.update_table(TableName=table, DeletionProtectionEnabled=False)
    us.db.put_item(TableName=table, Item=item("last"))
    delete()
    wait_for("the replica to be gone", 120, lambda: not us.describe(table))
    assert "Replicas" not in active(eu.db, table)
    refusal = "Replica Delete action of the request was not found" if operation == "UpdateTable" else us.name
    fails(INVALID, refusal, delete)  # a repeated request must not delete the remaining table
    fails(*WRONG_ARN, eu.db.delete_table, TableName=eu.describe(table)["TableArn"].replace(eu.name, us.name))
    fails(INVALID, "this endpoint serves", signed_for(us, at=eu).update_table, TableName=table, DeletionProtectionEnabled=True)
    fails(INVALID, "this endpoint serves", signed_for(us, at=eu).get_item, TableName=table, Key=item("last"))
    assert eu.items(table) == [item("last")]
    kept = eu.db.create_backup(TableName=table, BackupName="kept")["BackupDetails"]["BackupArn"]
    fails(INVALID, "no longer has a replica", signed_for(us, at=eu).delete_backup, BackupArn=kept.replace(eu.name, us.name))
    eu.db.delete_backup(BackupArn=kept)
    [backup] = us.db.list_backups(TableName=table, BackupType="SYSTEM")["BackupSummaries"]
    if operation == "UpdateTable":
        arn = backup["BackupArn"]
        wait_for("the backup", 120, lambda: us.db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
        us.db.restore_table_from_backup(TargetTableName=table, BackupArn=arn)
        assert "Replicas" not in active(us.db, table) and us.items(table) == [item("last")]


def test_only_shared_settings_need_the_other_region(regions, shared_table):
    regions.link("cut")
    for region in regions:
        fails(IN_USE, "unreachable", region.db.update_table, TableName=shared_table, OnDemandThroughput={"MaxWriteRequestUnits": 9})
        table = region.db.update_table(TableName=shared_table, DeletionProtectionEnabled=True)["TableDescription"]
        assert table["DeletionProtectionEnabled"] and "OnDemandThroughput" not in table


def test_users_are_regional_and_forwarded_requests_are_audited(regions, shared_table):
    us, eu = regions
    key, named = make_user(us.client(service="iam"), "traveler"), {"TableName": shared_table}
    abroad = boto3.client("dynamodb", endpoint_url=us.endpoints[0], region_name=eu.name, aws_access_key_id=key["AccessKeyId"],
                          aws_secret_access_key=key["SecretAccessKey"])
    arn = eu.describe(shared_table)["TableArn"]
    assert outcome(client_as(us, key).describe_table, **named) == "ok"
    assert outcome(client_as(eu, key).describe_table, **named) == "UnrecognizedClientException"
    fails("InvalidSignatureException", "This endpoint serves us-east-1", abroad.describe_table, **named)
    fails(*WRONG_ARN, client_as(us, key).describe_table, TableName=arn)

    request_id = signed_for(eu, at=us).untag_resource(ResourceArn=arn, TagKeys=["absent"])["ResponseMetadata"]["RequestId"]
    logs = list(pathlib.Path(us.data).glob("log/router-*.log"))
    [record] = wait_for("the audit record", 10, lambda: [line for log in logs for line in log.read_text().splitlines() if request_id in line])
    assert json.loads(record)["resource"] == arn


def test_resource_policies_are_regional(regions, shared_table):
    east, west = regions
    here, there = ({"ResourceArn": r.describe(shared_table)["TableArn"]} for r in regions)
    policy = allow("dynamodb:Scan", Principal={"AWS": ROOT}, Resource="*")
    assert outcome(east.db.put_resource_policy, **there, Policy=policy) == INVALID
    forwarding = signed_for(west, at=east)
    revision = forwarding.put_resource_policy(**there, Policy=policy)["RevisionId"]
    assert [db.get_resource_policy(**there)["RevisionId"] for db in (west.db, forwarding)] == [revision] * 2
    assert outcome(east.db.get_resource_policy, **here) == "PolicyNotFoundException"
    assert forwarding.delete_resource_policy(**there)["RevisionId"] == revision
