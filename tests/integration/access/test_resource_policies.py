"""PutResourcePolicy, GetResourcePolicy, DeleteResourcePolicy, and the policy in CreateTable."""
import json

import pytest
from botocore.exceptions import ClientError

from conftest import make_table
from principals import ROOT, allow, client_as, make_user, outcome
from waiting import wait_for

TABLE = "arn:aws:dynamodb:us-east-1:000000000000:table/"
USER = "arn:aws:iam::000000000000:user/"
DENIED, NO_POLICY = "AccessDeniedException", "PolicyNotFoundException"
STREAM = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}


def policy(effect, action, principal="*", **elements):
    return allow(f"dynamodb:{action}", Effect=effect, Principal={"AWS": principal}, Resource="*", **elements)


def stored(db, arn):
    return json.loads(db.get_resource_policy(ResourceArn=arn)["Policy"])


def active(db, table):
    return wait_for("ACTIVE", 90, lambda: (d := db.describe_table(TableName=table)["Table"])["TableStatus"] == "ACTIVE" and d)


@pytest.fixture
def iam(cluster):
    return cluster.client(service="iam")


def test_a_principal_from_another_router(cluster, db, table):
    iam, document = cluster.client(1, "iam"), policy("Deny", "Scan", USER + "just-created")
    for _ in range(2):  # the second user has the name of the first
        iam.create_user(UserName="just-created")
        db.put_resource_policy(ResourceArn=TABLE + table, Policy=document)
        assert stored(cluster.client(1), TABLE + table) == json.loads(document)
        iam.delete_user(UserName="just-created")


def test_revisions(db, table):
    on = {"ResourceArn": TABLE + table}
    document = policy("Allow", "Scan", ROOT, Sid='é "quoted" \\')
    assert outcome(db.get_resource_policy, **on) == NO_POLICY
    first = db.put_resource_policy(**on, Policy=document, ExpectedRevisionId="NO_POLICY")["RevisionId"]
    assert stored(db, TABLE + table) == json.loads(document)
    as_saved = "\ufeff" + json.dumps(json.loads(document), indent=2).replace("\n", "\r\n")
    assert db.put_resource_policy(**on, Policy=as_saved)["RevisionId"] == first
    second = db.put_resource_policy(**on, Policy=policy("Deny", "Scan"), ExpectedRevisionId=first)["RevisionId"]
    assert int(second) > int(first)
    for stale in (first, "NO_POLICY"):
        assert outcome(db.put_resource_policy, **on, Policy=document, ExpectedRevisionId=stale) == NO_POLICY
        assert outcome(db.delete_resource_policy, **on, ExpectedRevisionId=stale) == NO_POLICY
    assert db.get_resource_policy(**on)["RevisionId"] == second
    assert db.delete_resource_policy(**on, ExpectedRevisionId=second)["RevisionId"] == second
    assert "RevisionId" not in db.delete_resource_policy(**on)


def test_invalid_requests(db, table):
    largest = policy("Deny", "Scan", Sid="x" * 20000).ljust(20480)
    db.put_resource_policy(ResourceArn=TABLE + table, Policy=largest)
    for document, message in ((largest + " ", "20480 bytes"), ("", "Invalid JSON"), (allow("dynamodb:*"), "Missing required field Principal"),
                              (policy("Allow", "*", USER + "absent"), "does not exist"), (policy("Allow", "*", "1" * 12), "another account")):
        with pytest.raises(ClientError, match=f"ValidationException.*{message}"):
            db.put_resource_policy(ResourceArn=TABLE + table, Policy=document)
        with pytest.raises(ClientError, match=f"ValidationException.*{message}"):
            make_table(db, "rejected", ResourcePolicy=document)
    assert stored(db, TABLE + table) == json.loads(largest)
    for name in ("rejected", f"{table}/stream/2020-01-01T00:00:00.000", f"{table}/stream/x", "x" * 255 + "/stream/9999-01-01T00:00:00.000"):
        assert outcome(db.put_resource_policy, ResourceArn=TABLE + name, Policy=largest) == "ResourceNotFoundException"
    assert outcome(db.put_resource_policy, ResourceArn=f"{TABLE}{table}/index/i", Policy=largest) == "ValidationException"


def test_a_lockout_needs_confirmation_and_root_can_undo_it(cluster, db, iam, table):
    user, on = client_as(cluster, make_user(iam, "locksmith")), {"ResourceArn": TABLE + table}
    for caller, principal in ((user, USER + "locksmith"), (db, "*")):
        with pytest.raises(ClientError, match="will not allow you to update the resource policy in the future"):
            caller.put_resource_policy(**on, Policy=policy("Deny", "*", principal))
        assert outcome(make_table, db=caller, name="locked", ResourcePolicy=policy("Deny", "*", principal)) == DENIED
    user.put_resource_policy(**on, Policy=policy("Deny", "*"), ConfirmRemoveSelfResourceAccess=True)
    assert outcome(user.delete_resource_policy, **on) == outcome(db.scan, TableName=table) == DENIED
    db.delete_resource_policy(**on)
    user.scan(TableName=table)


def test_a_user_who_is_created_again_inherits_nothing(cluster, db, iam):
    user_id = iam.create_user(UserName="guest")["User"]["UserId"]
    key = iam.create_access_key(UserName="guest")["AccessKey"]
    grant = policy("Allow", "Scan", USER + "guest")
    table = make_table(db, "guests", ResourcePolicy=grant)
    client_as(cluster, key).scan(TableName=table)
    assert stored(db, TABLE + table) == json.loads(grant)

    iam.delete_access_key(UserName="guest", AccessKeyId=key["AccessKeyId"])
    iam.delete_user(UserName="guest")
    key = make_user(iam, "guest", "sts:*")
    assert outcome(client_as(cluster, key).scan, TableName=table) == DENIED
    assert stored(db, TABLE + table) == json.loads(policy("Allow", "Scan", user_id))
    db.put_resource_policy(ResourceArn=TABLE + table, Policy=grant)
    elsewhere = client_as(cluster, key, router=1)
    wait_for("the grant on the other router", 10, lambda: outcome(elsewhere.scan, TableName=table) == "ok")


def test_a_stream_keeps_its_policy_while_it_is_readable(cluster, db, iam):
    reader = client_as(cluster, make_user(iam, "stream-reader"), "dynamodbstreams")
    deny = policy("Deny", "DescribeStream", USER + "stream-reader")
    table = make_table(db, "streamed", StreamSpecification=STREAM)
    old = active(db, table)["LatestStreamArn"]
    db.put_resource_policy(ResourceArn=old, Policy=deny)
    assert outcome(db.get_resource_policy, ResourceArn=TABLE + table) == NO_POLICY
    for specification in ({"StreamEnabled": False}, STREAM):
        db.update_table(TableName=table, StreamSpecification=specification)
        new = active(db, table)["LatestStreamArn"]
        assert outcome(reader.describe_stream, StreamArn=old) == DENIED
        assert stored(db, old) == json.loads(deny)
    reader.describe_stream(StreamArn=new)

    db.put_resource_policy(ResourceArn=new, Policy=deny)
    db.delete_table(TableName=table)
    wait_for("the deletion", 90, lambda: outcome(db.describe_table, TableName=table) == "ResourceNotFoundException")
    assert outcome(reader.describe_stream, StreamArn=new) == DENIED
    assert stored(db, new) == json.loads(deny)
    db.delete_resource_policy(ResourceArn=old)
    reader.describe_stream(StreamArn=old)
    db.put_resource_policy(ResourceArn=old, Policy=deny)
    assert outcome(reader.describe_stream, StreamArn=old) == DENIED


def test_a_restored_table_has_no_policy(db):
    table = make_table(db, "guarded", ResourcePolicy=policy("Deny", "Scan"))
    assert outcome(db.scan, TableName=table) == DENIED
    backup = {"BackupArn": db.create_backup(TableName=table, BackupName="guarded")["BackupDetails"]["BackupArn"]}
    wait_for("the backup", 90, lambda: db.describe_backup(**backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    db.restore_table_from_backup(**backup, TargetTableName="unguarded")
    assert outcome(db.get_resource_policy, ResourceArn=active(db, "unguarded")["TableArn"]) == NO_POLICY


def test_policy_changes_outlive_the_table_without_the_streams_daemon(cluster, db):
    """This test comes last, because it leaves the daemon stopped."""
    tables, deny = ("revoked", "restricted"), policy("Deny", "GetRecords")
    revoked, restricted = (active(db, make_table(db, t, StreamSpecification=STREAM))["LatestStreamArn"] for t in tables)
    db.put_resource_policy(ResourceArn=revoked, Policy=policy("Allow", "GetRecords"))
    cluster.kill(*cluster.nodes("streams"))

    def delete(table):
        db.delete_table(TableName=table)
        wait_for("the deletion", 90, lambda: outcome(db.describe_table, TableName=table) == "ResourceNotFoundException")

    db.delete_resource_policy(ResourceArn=revoked)
    delete("revoked")
    assert outcome(db.get_resource_policy, ResourceArn=revoked) == NO_POLICY
    db.put_resource_policy(ResourceArn=restricted, Policy=deny)
    delete("restricted")
    assert stored(db, restricted) == json.loads(deny)
