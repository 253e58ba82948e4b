"""What docs/using/test-mode.md promises about the API of a test cluster, and the advice that other clusters give."""
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys
import time
import urllib.error
import urllib.request

import boto3
import botocore.auth
import botocore.config
import pytest
from botocore.exceptions import ClientError

from conftest import BIN, KEY, REGION, SANITIZER_ENV, SECRET, http_get, resend_transactions, start
from test_vector_tables import point, vector, vector_index
from waiting import wait_for

GUIDE = pathlib.Path(__file__).parents[3] / "docs/using/test-mode.md"
HINT = "tercet local up --test"
BY_GROUP = {"IndexName": "by-group", "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}


@pytest.fixture(scope="module")
def mode(request):
    yield from start(request, "--test")


def client(cluster, service="dynamodb", key="fakeMyKeyId", secret="fakeSecretAccessKey", **more):
    return resend_transactions(boto3.client(service, REGION, endpoint_url=cluster.endpoints[0], aws_access_key_id=key, aws_secret_access_key=secret,
                                            config=botocore.config.Config(retries={"total_max_attempts": 1}), **more))


def post(cluster, name, body):
    request = urllib.request.Request(f"{cluster.endpoints[0]}/_tercet/{name}", json.dumps(body).encode())
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as e:
        return e.code, json.load(e)


@pytest.fixture
def db(mode):
    assert post(mode, "Reset", {"DeleteTables": True})[0] == 200
    return client(mode)


def create(db, name, indexed=False, **more):
    names = ["pk", "g"] if indexed else ["pk"]
    more.setdefault("BillingMode", "PROVISIONED" if "ProvisionedThroughput" in more else "PAY_PER_REQUEST")
    return db.create_table(TableName=name, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                           AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in names],
                           **({"GlobalSecondaryIndexes": [BY_GROUP]} if indexed else {}), **more)["TableDescription"]


def units(count):
    return {"ReadCapacityUnits": count, "WriteCapacityUnits": count}


def item(n, **more):
    return {"pk": {"S": str(n)}, "g": {"S": "all"}, **{name: {"S": str(value)} for name, value in more.items()}}


def fill(db, name, count):
    for first in range(0, count, 25):
        done = db.batch_write_item(RequestItems={name: [{"PutRequest": {"Item": item(n)}} for n in range(first, min(first + 25, count))]})
        assert not done["UnprocessedItems"]


def count(db, name, **more):
    return sum(page["Count"] for page in db.get_paginator("scan").paginate(TableName=name, Select="COUNT", **more))


def error(call, **arguments):
    with pytest.raises(ClientError) as caught:
        call(**arguments)
    return caught.value.response["Error"]


def sign_at(monkeypatch, stamp):
    monkeypatch.setattr(botocore.auth, "SIGV4_TIMESTAMP", stamp)


@pytest.mark.parametrize("credentials", [{"key": "DUMMYID", "secret": "DUMMYKEY"}, {"key": KEY, "secret": "wrong"},
                                         {"key": "ASIAIOSFODNN7EXAMPLE", "aws_session_token": "from-a-real-profile"}])
def test_any_credentials(mode, credentials):
    assert "TableNames" in client(mode, **credentials).list_tables()


@pytest.mark.parametrize("stamp", ["19700101T000000Z", "20200229T120000Z", "20991231T235959Z"])
def test_any_clock(mode, monkeypatch, stamp):
    sign_at(monkeypatch, stamp)
    assert "TableNames" in client(mode).list_tables()


def test_issued_keys_are_still_checked(db, mode):
    iam = client(mode, "iam")
    iam.create_user(UserName="reader")
    key = iam.create_access_key(UserName="reader")["AccessKey"]
    assert error(client(mode, key=key["AccessKeyId"], secret="wrong").list_tables)["Code"] == "InvalidSignatureException"
    assert error(client(mode, key=key["AccessKeyId"], secret=key["SecretAccessKey"]).list_tables)["Code"] == "AccessDeniedException"


def test_readiness_probe(mode):
    with pytest.raises(urllib.error.HTTPError) as caught:
        http_get(mode.port, "/")
    assert caught.value.code == 400
    assert http_get(mode.port, "/readyz") == "ready\n"


@pytest.mark.parametrize("more", [{}, {"indexed": True}, {"StreamSpecification": STREAM}])
def test_a_name_is_used_again_at_once(db, more):
    for n in range(5):
        assert create(db, "again", **more)["TableStatus"] == "ACTIVE"
        assert count(db, "again") == 0
        db.put_item(TableName="again", Item=item(n))
        db.delete_table(TableName="again")
        assert db.list_tables()["TableNames"] == []
        assert error(db.get_item, TableName="again", Key={"pk": {"S": str(n)}})["Code"] == "ResourceNotFoundException"


def test_a_table_is_deleted_after_a_split(db, mode):
    create(db, "split", StreamSpecification=STREAM)
    gid = next(r["gid"] for _, r in mode.replicas("split"))
    mode.tercet("split", str(gid), "--data", mode.data)
    db.delete_table(TableName="split")
    assert gid in {r["gid"] for r in mode.partitions()}  # the stores keep it for a while, but the name is free
    create(db, "split")
    db.put_item(TableName="split", Item=item(1))


def test_a_stream_outlives_its_table(db, mode):
    streams, arns = client(mode, "dynamodbstreams"), []
    for n in range(3):
        arns.append(create(db, "brief", StreamSpecification=STREAM)["LatestStreamArn"])
        db.put_item(TableName="brief", Item=item(n))
        db.delete_table(TableName="brief")
    for n, arn in enumerate(arns):
        wait_for("the stream to end", 60, lambda arn=arn: streams.describe_stream(StreamArn=arn)["StreamDescription"]["StreamStatus"] == "DISABLED")
        [shard] = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
        iterator = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
        assert [r["dynamodb"]["NewImage"] for r in streams.get_records(ShardIterator=iterator)["Records"]] == [item(n)]


def test_concurrent_table_operations(db):
    def cycle(n):
        create(db, f"parallel-{n}", indexed=n % 2 == 0)
        db.put_item(TableName=f"parallel-{n}", Item=item(n))
        db.delete_table(TableName=f"parallel-{n}")
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        list(pool.map(cycle, range(40)))
    assert db.list_tables()["TableNames"] == []


def test_updates_are_complete(db):
    create(db, "changed", ProvisionedThroughput=units(100))
    fill(db, "changed", 300)
    table = db.update_table(TableName="changed", AttributeDefinitions=[{"AttributeName": "g", "AttributeType": "S"}],
                            GlobalSecondaryIndexUpdates=[{"Create": {**BY_GROUP, "ProvisionedThroughput": units(1)}}])["TableDescription"]
    assert (table["TableStatus"], table["GlobalSecondaryIndexes"][0]["IndexStatus"]) == ("ACTIVE", "ACTIVE")
    assert count(db, "changed", IndexName="by-group") == 300
    table = db.update_table(TableName="changed", GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-group"}}])["TableDescription"]
    assert "GlobalSecondaryIndexes" not in table
    for enabled in (True, False, True):
        table = db.update_table(TableName="changed", StreamSpecification=STREAM if enabled else {"StreamEnabled": False})["TableDescription"]
        assert table["TableStatus"] == "ACTIVE" and ("StreamSpecification" in table) == enabled


def test_no_cooldowns(db):
    create(db, "restless", ProvisionedThroughput=units(100))
    for n in range(6):
        table = db.update_table(TableName="restless", ProvisionedThroughput=units(99 - n))["TableDescription"]
        assert (table["TableStatus"], table["ProvisionedThroughput"]["ReadCapacityUnits"]) == ("ACTIVE", 99 - n)
    for n in range(6):
        db.update_time_to_live(TableName="restless", TimeToLiveSpecification={"Enabled": n % 2 == 0, "AttributeName": "until"})
        db.update_table(TableName="restless", TableClass="STANDARD" if n % 2 else "STANDARD_INFREQUENT_ACCESS")
        db.update_table(TableName="restless", BillingMode="PAY_PER_REQUEST")
        db.update_table(TableName="restless", BillingMode="PROVISIONED", ProvisionedThroughput=units(1))


def test_nothing_is_throttled(db):
    create(db, "small", ProvisionedThroughput=units(1))

    def write_batch(_):
        return db.batch_write_item(RequestItems={"small": [{"PutRequest": {"Item": item(n, text="x" * 390_000)}} for n in range(25)]})
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        assert [done["UnprocessedItems"] for done in pool.map(write_batch, range(4))] == [{}] * 4
    assert count(db, "small") == 25
    assert db.describe_table(TableName="small")["Table"]["ProvisionedThroughput"]["WriteCapacityUnits"] == 1


def test_reads_are_current(db, mode):
    streams = client(mode, "dynamodbstreams")
    create(db, "other")
    arn = create(db, "current", indexed=True, StreamSpecification=STREAM)["LatestStreamArn"]
    [shard] = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
    iterator = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="LATEST")["ShardIterator"]
    writes = [lambda i: db.put_item(TableName="current", Item=i),
              lambda i: db.batch_write_item(RequestItems={"current": [{"PutRequest": {"Item": i}}]}),
              lambda i: db.transact_write_items(TransactItems=[{"Put": {"TableName": t, "Item": i}} for t in ("other", "current")]),
              lambda i: db.transact_write_items(TransactItems=[{"Put": {"TableName": t, "Item": i}} for t in ("current", "other")])]

    def stream_has(written):
        nonlocal iterator
        page = streams.get_records(ShardIterator=iterator)
        iterator = page["NextShardIterator"]
        return [r["dynamodb"]["NewImage"] for r in page["Records"]] == [written]
    reads = [stream_has,
             lambda i: db.get_item(TableName="current", Key={"pk": i["pk"]})["Item"] == i,
             lambda i: db.scan(TableName="current", IndexName="by-group")["Items"] == [i]]
    for n in range(120):  # each kind of read is sometimes the first
        written = item("only", round=n)
        writes[n % 4](written)
        assert [read(written) for read in reads[n % 3:] + reads[:n % 3]] == [True] * 3, n


def test_item_count_is_current(db):
    create(db, "counted", indexed=True)
    for total in (3, 40):
        fill(db, "counted", total)
        table = db.describe_table(TableName="counted")["Table"]
        assert (table["ItemCount"], table["GlobalSecondaryIndexes"][0]["ItemCount"]) == (total, total)
    db.transact_write_items(TransactItems=[{"Put": {"TableName": "counted", "Item": item(n)}} for n in range(40, 140)])
    assert db.describe_table(TableName="counted")["Table"]["GlobalSecondaryIndexes"][0]["ItemCount"] == 140


def test_a_backup_is_restored_at_once(db):
    create(db, "source", indexed=True)
    fill(db, "source", 50)
    backup = db.create_backup(TableName="source", BackupName="snapshot")["BackupDetails"]
    assert backup["BackupStatus"] == "AVAILABLE"
    db.delete_table(TableName="source")
    assert db.restore_table_from_backup(TargetTableName="source", BackupArn=backup["BackupArn"])["TableDescription"]["TableStatus"] == "ACTIVE"
    assert count(db, "source") == count(db, "source", IndexName="by-group") == 50


def test_reset_empties_every_table(db, mode):
    create(db, "large", indexed=True, WarmThroughput={"ReadUnitsPerSecond": 12000, "WriteUnitsPerSecond": 5000})
    create(db, "streamed", StreamSpecification=STREAM, DeletionProtectionEnabled=True)
    names = ["large", "streamed"] + [create(db, f"small-{n}")["TableName"] for n in range(35)]
    before = [db.describe_table(TableName=name)["Table"] for name in names]
    fill(db, "large", 1000)
    for n in range(8):  # a page of these ends before its limit of items
        db.put_item(TableName="streamed", Item=item(n, text="x" * 390_000))
    for name in names[2:]:
        fill(db, name, 2)
    assert post(mode, "Reset", {}) == (200, {"Tables": len(names)})
    assert [count(db, name) for name in names] == [0] * len(names) and count(db, "large", IndexName="by-group") == 0
    assert [db.describe_table(TableName=name)["Table"] for name in names] == before


def test_vector_indexes_are_current(db, mode):
    def hits():
        return len(db.search_vectors(TableName="points", IndexName="near", SearchVector=vector(0, 0)["L"], TopK=5)["SearchResults"])
    db.create_table(TableName="points", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
    db.put_item(TableName="points", Item=point("a", 1, 1))
    db.update_table(TableName="points", VectorIndexUpdates=[{"Create": vector_index()}])
    assert hits() == 1
    db.transact_write_items(TransactItems=[{"Put": {"TableName": "points", "Item": point("b", 2, 2)}}])
    assert hits() == 2
    assert post(mode, "Reset", {})[0] == 200 and hits() == 0


def test_reset_deletes_every_table(db, mode):
    create(db, "protected", DeletionProtectionEnabled=True, StreamSpecification=STREAM)
    create(db, "recoverable")
    db.update_continuous_backups(TableName="recoverable", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    arn = create(db, "guarded")["TableArn"]
    deny = {"Effect": "Deny", "Principal": "*", "Action": "dynamodb:DeleteTable", "Resource": arn}
    db.put_resource_policy(ResourceArn=arn, Policy=json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
    assert post(mode, "Reset", {"DeleteTables": True}) == (200, {"Tables": 3})
    assert db.list_tables()["TableNames"] == []
    assert db.list_backups(TableName="recoverable", BackupType="ALL")["BackupSummaries"] == []


def test_reset_rejects_a_misspelled_parameter(db, mode):
    create(db, "kept")
    fill(db, "kept", 1)
    status, body = post(mode, "Reset", {"deleteTables": True})
    assert status == 400 and "deleteTables" in body["message"]
    assert count(db, "kept") == 1


def test_deleted_tables_leave_few_files(db, mode):
    assert len(create(db, "wide", ProvisionedThroughput=units(200_000))) and len(mode.replicas("wide")) > 3 * 150
    db.delete_table(TableName="wide")
    assert len(list((mode.data / "storage-a").glob("*.desc"))) < 120


def test_the_guide(tmp_path):
    def blocks(language):
        return re.findall(rf"^```{language}\n(.*?)^```", GUIDE.read_text(), re.M | re.S)
    env = {"PATH": f"{BIN}:{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}", "HOME": str(tmp_path), **SANITIZER_ENV}
    done = subprocess.run(["bash", "-euxc", "".join(blocks("sh"))], cwd=tmp_path, env=env, capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout + "\n" == "".join(blocks("text"))
    data = pathlib.Path(json.loads((tmp_path / "cluster.json").read_text())["data"])
    wait_for("the cluster to end with its shell", 60, lambda: not data.exists())


def test_an_ordinary_cluster_points_to_the_mode(cluster, monkeypatch):
    db = client(cluster, key=KEY, secret=SECRET)
    status, body = post(cluster, "Reset", {})
    assert status == 400 and HINT in body["message"]
    assert HINT in error(client(cluster).list_tables)["Message"]
    create(db, "hinted", ProvisionedThroughput=units(1))
    wait_for("the table", 60, lambda: db.describe_table(TableName="hinted")["Table"]["TableStatus"] == "ACTIVE", interval=0.05)
    assert error(create, db=db, name="hinted")["Message"] == "Table already exists: hinted"
    assert error(db.get_item, TableName="absent", Key={"pk": {"S": "a"}})["Message"] == "Requested resource not found"
    assert HINT in error(lambda: [db.put_item(TableName="hinted", Item=item(n, text="x" * 390_000)) for n in range(50)])["Message"]

    cluster.one("stop", "autoadmin-a")  # tables now stay in their transient states
    create(db, "new")
    assert HINT in error(db.put_item, TableName="new", Item=item(1))["Message"]
    db.delete_table(TableName="hinted")
    assert HINT in error(create, db=db, name="hinted")["Message"]
    cluster.one("start", "autoadmin-a")

    sign_at(monkeypatch, time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() - 86400)))
    assert HINT in error(db.list_tables)["Message"]
