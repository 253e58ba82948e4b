"""`tercet access explain`."""
import json
import subprocess

import pytest

from conftest import BIN, SANITIZER_ENV, make_table
from principals import allow, make_role, make_user

TABLE = "explained"


@pytest.fixture(scope="module")
def key(cluster):
    """Create the table and the principals, and return the user's access key."""
    iam = cluster.client(service="iam")
    key = make_user(iam, "erin", ["dynamodb:ListTables"])
    make_role(iam, "explained")
    own = {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": "${aws:username}"}, "StringEquals": {"aws:ResourceTag/team": "red"}}
    iam.put_user_policy(UserName="erin", PolicyName="own", PolicyDocument=allow("dynamodb:*", Sid="Own", Condition=own))
    deny = allow("dynamodb:PutItem", Sid="Office", Effect="Deny", Principal="*", Resource="*", Condition={"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}})
    make_table(cluster.client(), TABLE, Tags=[{"Key": "team", "Value": "red"}], ResourcePolicy=deny)
    return key


@pytest.fixture
def explain(cluster, key):
    def run(status, *args, **env):
        done = subprocess.run([BIN / "tercet", "access", "explain", "--endpoint", cluster.endpoints[0], *args],
                              env=env | SANITIZER_ENV, capture_output=True, text=True, timeout=60)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stderr if status == 2 else done.stdout
    return run


def put(pk):
    return json.dumps({"TableName": TABLE, "Item": {"pk": {"S": pk}}})


def test_an_allowed_request_is_not_executed(db, explain):
    out = explain(0, "user/erin", "PutItem", put("erin"))
    assert "Allow in identity-based policy user/erin/own, statement 1 (Own)\n    decides: {" in out
    assert 'aws:resourcetag/team = "red"' in out
    assert "the root user needs no policy" in explain(0, "root", "DeleteTable", json.dumps({"TableName": TABLE}))
    assert db.scan(TableName=TABLE, ConsistentRead=True)["Count"] == 0


def test_a_false_condition_is_named_and_its_value_is_escaped(explain):
    out = explain(1, "arn:aws:iam::000000000000:user/erin", "PutItem", put("\x1b[2J\x9b\n"))
    assert "the condition ForAllValues:StringEquals on dynamodb:LeadingKeys is false" in out
    assert "[2J" in out and all(line.isprintable() for line in out.split("\n"))


@pytest.mark.parametrize("principal", ["root", "role/explained", "arn:aws:sts::000000000000:assumed-role/explained/job"])
def test_the_resource_policy_applies(explain, principal):
    explain(0, principal, "PutItem", put("a"))
    [check] = json.loads(explain(1, principal, "PutItem", put("a"), "--source-ip", "192.0.2.7", "--json"))["Checks"]
    assert [(s["PolicyType"], s["Sid"]) for s in check["Statements"] if s["Result"] == "decides"] == [("resource-based policy", "Office")]


def test_unguarded_for_all_values(explain):
    out = explain(0, "user/erin", "Scan", json.dumps({"TableName": TABLE}))
    assert "dynamodb:leadingkeys is absent" in out and "Warning: user/erin/own: Statement 1: ForAllValues" in out


def test_a_transaction_from_a_file(explain, tmp_path):
    path = tmp_path / "request.json"
    body = json.dumps({"TransactItems": [{"Put": json.loads(put(pk))} for pk in ("erin", "bob")]}, indent=2)
    path.write_text(body, encoding="utf-8-sig", newline="\r\n")
    out = explain(1, "user/erin", "TransactWriteItems", f"file://{path}")
    assert "dynamodb:PutItem on" in out and '"bob"' in out and out.count("Warning") == 1
    path.write_text(body, encoding="utf-16")
    assert "save it as UTF-8" in explain(2, "user/erin", "TransactWriteItems", f"file://{path}")


def test_failures_differ_from_denials(explain, key):
    assert "user/nobody cannot be found" in explain(2, "user/nobody", "ListTables")
    assert "must be user/NAME" in explain(2, "erin", "ListTables")
    assert "such as GetItem" in explain(2, "user/erin", "get-item")
    assert "JSON body" in explain(2, "user/erin", "GetItem", "request.json")
    as_erin = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
    assert "iam:SimulatePrincipalPolicy" in explain(2, "user/erin", "ListTables", **as_erin)
