"""Every operation of DynamoDB, Streams, IAM and STS, as a user who may read only her own partition key of one table."""
import dataclasses
import pathlib
import re

import pytest
from botocore.exceptions import ClientError

from callers import ACCOUNT, ARN, CONSOLE, OWN_KEYS, Caller, User, allow, denial, deny, document, indexed_table, new_table, strings, table_arn
from conftest import start

OPERATIONS = pathlib.Path(__file__).parents[3] / "lib/schema/operations.inc"
KINESIS = f"arn:aws:kinesis:us-east-1:{ACCOUNT}:stream/out"
READS = ["GetItem", "BatchGetItem", "Query", "TransactGetItems", "ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction"]
NO_ID = "01700000000000-00000000"


@dataclasses.dataclass
class Things:
    """What a request refers to. The defaults do not exist."""
    table: str
    key: str = "bob"
    key_name: str = "pk"
    index: str = "no-index"
    backup: str = NO_ID
    export: str = NO_ID
    imported: str = f"no-table/import/{NO_ID}"
    bulk: str = NO_ID
    label: str = "2024-01-01T00:00:00.000"
    shard: str = "shardId-00000001700000000000-00000000"
    token: str = "00" * 40
    created: str = ""  # the name for a new table; by default each row has its own


def item_rows(t):
    arn, name, key = table_arn(t.table), {"TableName": t.table}, {t.key_name: {"S": t.key}}
    one, where = {**name, "Key": key}, f"WHERE {t.key_name} = '{t.key}'"
    select = {"Statement": f'SELECT * FROM "{t.table}" {where}'}
    exists = {**one, "ConditionExpression": "attribute_exists(pk)", "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    query = {**name, "KeyConditionExpression": f"{t.key_name} = :k", "ExpressionAttributeValues": {":k": {"S": t.key}}}
    index = f"{arn}/index/{t.index}"
    return {
        "GetItem": (one, arn),
        "GetItem by ARN": ({**one, "TableName": arn}, arn),
        "PutItem": ({**name, "Item": key, "ReturnValues": "ALL_OLD"}, arn),
        "UpdateItem": (exists, arn),
        "DeleteItem": (exists, arn),
        "Query": (query, arn),
        "Query legacy": ({**name, "KeyConditions": {t.key_name: {"ComparisonOperator": "EQ", "AttributeValueList": [{"S": t.key}]}}}, arn),
        "Query index": ({**query, "IndexName": t.index, "KeyConditionExpression": "g = :k"}, index),
        "Scan": (name, arn),
        "Scan index": ({**name, "IndexName": t.index}, index),
        "SearchVectors": ({**name, "IndexName": t.index, "SearchVector": [{"N": "1"}], "TopK": 1}, index),
        "BatchGetItem": ({"RequestItems": {t.table: {"Keys": [key]}}}, arn),
        "BatchWriteItem": ({"RequestItems": {arn: [{"DeleteRequest": {"Key": key}}]}}, arn),
        "TransactGetItems": ({"TransactItems": [{"Get": one}]}, ("GetItem", arn)),
        "TransactWriteItems": ({"TransactItems": [{"Put": {**name, "Item": key}}]}, ("PutItem", arn)),
        "TransactWriteItems update": ({"TransactItems": [{"Update": {**one, "UpdateExpression": "REMOVE v"}}]}, ("UpdateItem", arn)),
        "TransactWriteItems delete": ({"TransactItems": [{"Delete": one}]}, ("DeleteItem", arn)),
        "TransactWriteItems check": ({"TransactItems": [{"ConditionCheck": exists}]}, ("ConditionCheckItem", arn)),
        "ExecuteStatement": (select, ("PartiQLSelect", arn)),
        "ExecuteStatement scan": ({"Statement": f'SELECT * FROM "{t.table}"'}, ("PartiQLSelect", arn)),
        "ExecuteStatement index": ({"Statement": f'SELECT * FROM "{t.table}"."{t.index}" WHERE g = \'alice\''}, ("PartiQLSelect", index)),
        "ExecuteStatement insert": ({"Statement": f'INSERT INTO "{t.table}" VALUE {{\'pk\': \'{t.key}\'}}'}, ("PartiQLInsert", arn)),
        "ExecuteStatement update": ({"Statement": f'UPDATE "{t.table}" SET v = 1 {where}'}, ("PartiQLUpdate", arn)),
        "ExecuteStatement delete": ({"Statement": f'DELETE FROM "{t.table}" {where}'}, ("PartiQLDelete", arn)),
        "BatchExecuteStatement": ({"Statements": [select]}, ("PartiQLSelect", arn)),
        "ExecuteTransaction": ({"TransactStatements": [select]}, ("PartiQLSelect", arn)),
        "ExecuteTransaction exists": ({"TransactStatements": [{"Statement": f"EXISTS({select['Statement']} AND v IS NOT MISSING)"}]}, ("PartiQLSelect", arn)),
    }


def copy_needs(arn):
    return [(action, arn) for action in ("Scan", "Query", "GetItem", "PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem")]


def table_rows(t):
    arn, name, created = table_arn(t.table), {"TableName": t.table}, t.created or "created"
    tags, policy = [{"Key": "a", "Value": "b"}], document(deny("DescribeLimits", Principal="*"))
    replica, old = arn.replace("us-east-1", "eu-west-1"), f"arn:aws:dynamodb::{ACCOUNT}:global-table/{t.table}"
    no_read_scaling = {"RegionName": "eu-west-1", "ReplicaProvisionedReadCapacityAutoScalingUpdate": {"AutoScalingDisabled": True}}

    def replicas(verb, **more):
        return {**name, "ReplicaUpdates": [{verb: {"RegionName": "eu-west-1", **more}}]}
    return {
        "DescribeLimits": ({}, "*"),
        "ListTables": ({}, table_arn("*")),
        "ListGlobalTables": ({}, "*"),
        **{op: (name, arn) for op in ("DeleteTable", "DescribeTable", "DescribeTimeToLive", "DescribeContributorInsights",
                                      "DescribeTableReplicaAutoScaling")},
        "UpdateTableReplicaAutoScaling": ({**name, "ReplicaUpdates": [no_read_scaling]}, arn, replica),
        **{op: ({"GlobalTableName": t.table}, old) for op in ("DescribeGlobalTable", "DescribeGlobalTableSettings", "UpdateGlobalTableSettings")},
        "CreateGlobalTable": ({"GlobalTableName": t.table, "ReplicationGroup": []}, old),
        "UpdateGlobalTable": ({"GlobalTableName": t.table, "ReplicaUpdates": []}, old),
        "CreateTable": (new_table(created), table_arn(created)),
        "CreateTable with more": ({**new_table(created), "Tags": tags, "ResourcePolicy": policy},
                                  *[(a, table_arn(created)) for a in ("CreateTable", "TagResource", "PutResourcePolicy")]),
        "UpdateTable": ({**name, "TableClass": "STANDARD"}, arn),
        "UpdateTable create replica": (replicas("Create"), arn, ("CreateTable", replica), ("CreateTableReplica", replica), *copy_needs(replica)),
        "UpdateTable update replica": (replicas("Update", TableClassOverride="STANDARD"), arn, replica),
        "UpdateTable delete replica": (replicas("Delete"), arn, ("DeleteTable", replica), ("DeleteTableReplica", replica)),
        "UpdateTable disassociate": (replicas("Disassociate", DisassociationMode="WAIT_FOR_REPLICATION"), arn, ("DisassociateTableReplica", replica)),
        "UpdateTimeToLive": ({**name, "TimeToLiveSpecification": {"Enabled": True, "AttributeName": "ttl"}}, arn),
        "ListContributorInsights": (name, arn),
        "ListContributorInsights all": ({}, "*"),
        "UpdateContributorInsights": ({**name, "IndexName": t.index, "ContributorInsightsAction": "ENABLE"}, f"{arn}/index/{t.index}"),
        "TagResource": ({"ResourceArn": arn, "Tags": tags}, arn),
        "UntagResource": ({"ResourceArn": arn, "TagKeys": ["a"]}, arn),
        "PutResourcePolicy": ({"ResourceArn": arn, "Policy": policy}, arn),
        **{op: ({"ResourceArn": arn}, arn) for op in ("ListTagsOfResource", "GetResourcePolicy", "DeleteResourcePolicy")},
    }


def stream_rows(t):
    arn, name = table_arn(t.table), {"TableName": t.table}
    stream, kinesis = f"{arn}/stream/{t.label}", {**name, "StreamArn": KINESIS}
    return {
        "ListStreams": (name, f"{arn}/stream/*"),
        "ListStreams all": ({}, table_arn("*/stream/*")),
        "DescribeStream": ({"StreamArn": stream}, stream),
        "GetShardIterator": ({"StreamArn": stream, "ShardId": t.shard, "ShardIteratorType": "LATEST"}, stream),
        "GetRecords": ({"ShardIterator": f"{stream}|1|{t.token}"}, stream),
        "GetResourcePolicy stream": ({"ResourceArn": stream}, stream),
        "TagResource stream": ({"ResourceArn": stream, "Tags": [{"Key": "a", "Value": "b"}]}, stream),
        "UntagResource stream": ({"ResourceArn": stream, "TagKeys": ["a"]}, stream),
        "ListTagsOfResource stream": ({"ResourceArn": stream}, stream),
        "DescribeKinesisStreamingDestination": (name, arn),
        "EnableKinesisStreamingDestination": (kinesis, arn, ("kinesis:PutRecords", KINESIS)),
        "UpdateKinesisStreamingDestination": ({**kinesis, "UpdateKinesisStreamingConfiguration": {"ApproximateCreationDateTimePrecision": "MICROSECOND"}}, arn),
        "DisableKinesisStreamingDestination": (kinesis, arn),
    }


def job_rows(t):
    arn, name, created = table_arn(t.table), {"TableName": t.table}, t.created or "loaded"
    backup, export, bulk = f"{arn}/backup/{t.backup}", f"{arn}/export/{t.export}", f"{ARN}bulk-operation/{t.bulk}"
    source, read, write = {"S3Bucket": "data", "S3KeyPrefix": "in/"}, ("s3:GetObject", "arn:aws:s3:::data/in/*"), ("s3:PutObject", "arn:aws:s3:::data/out/*")
    return {
        "DescribeContinuousBackups": (name, arn),
        "UpdateContinuousBackups": ({**name, "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": True}}, arn),
        "CreateBackup": ({**name, "BackupName": "backup"}, arn),
        "ListBackups": (name, f"{arn}/backup/*"),
        "ListBackups by ARN": ({"TableName": arn}, f"{arn}/backup/*"),
        "ListBackups all": ({}, table_arn("*/backup/*")),
        "DescribeBackup": ({"BackupArn": backup}, backup),
        "RestoreTableFromBackup": ({"BackupArn": backup, "TargetTableName": created}, backup, *copy_needs(table_arn(created))),
        "DeleteBackup": ({"BackupArn": backup}, backup),
        "RestoreTableToPointInTime": ({"SourceTableName": t.table, "TargetTableName": created, "UseLatestRestorableTime": True},
                                      arn, *copy_needs(table_arn(created))),
        "ExportTableToPointInTime": ({"TableArn": arn, "S3Bucket": "data", "S3Prefix": "out"}, arn, write),
        "DescribeExport": ({"ExportArn": export}, export),
        "ListExports": ({"TableArn": arn}, arn),
        "ListExports all": ({}, "*"),
        "ImportTable": ({"S3BucketSource": source, "InputFormat": "DYNAMODB_JSON", "TableCreationParameters": new_table(created)}, table_arn(created), read),
        "DescribeImport": ({"ImportArn": table_arn(t.imported)}, table_arn(t.imported)),
        "ListImports": ({"TableArn": arn}, arn),
        "StartBulkPutItems": ({**name, "InputS3Configuration": {**source, "InputFormat": "DYNAMODB_JSON"},
                               "OutputS3Configuration": {"S3Bucket": "data", "S3KeyPrefix": "out", "OutputType": ["ERROR"]}},
                              ("BulkPutItems", arn), read, write, ("StartBulkOperation", f"{ARN}bulk-operation/*")),
        "DescribeBulkOperation": ({"BulkOperationArn": bulk}, bulk),
        "CancelBulkOperation": ({"BulkOperationArn": bulk}, bulk),
        "ListBulkOperations": ({}, "*"),
    }


def rows(t):
    """Return {label: (operation, request, [(action, resource)])}. Above, a resource alone stands for the operation's own action."""
    merged = {**item_rows(t), **table_rows(t), **stream_rows(t), **job_rows(t)}
    return {label: (label.split()[0], body, [n if isinstance(n, tuple) else (label.split()[0], n) for n in needs]) for label, (body, *needs) in merged.items()}


LABELS = list(rows(Things("any")))


@pytest.fixture(scope="module")
def cluster(request, tmp_path_factory):
    yield from start(request, env={"TERCET_BUCKETS": f"dir:{tmp_path_factory.mktemp('buckets')}"})


def populate(root, name):
    stream = root.create(indexed_table(name, "g"), DeletionProtectionEnabled=True)["LatestStreamArn"]
    for owner in ("alice", "bob"):
        root.call("PutItem", TableName=name, Item=strings(pk=owner, g=owner, v=f"data of {owner}"))
    requests, position = rows(Things(name, created=f"{name}-import")), root.iterator_request(stream)
    root.call("UpdateContinuousBackups", **requests["UpdateContinuousBackups"][1])

    def run(op, member):
        (description,) = root.call(op, **requests[op][1]).values()
        return description[member].split("/")[-1]
    return Things(name, index="idx", backup=run("CreateBackup", "BackupArn"), export=run("ExportTableToPointInTime", "ExportArn"),
                  imported=f"{name}-import/import/{run('ImportTable', 'ImportArn')}", bulk=run("StartBulkPutItems", "BulkOperationArn"),
                  label=stream.split("/")[-1], shard=position["ShardId"], token=root.call("GetShardIterator", **position)["ShardIterator"].split("|")[-1])


@pytest.fixture(scope="module")
def root(cluster):
    return Caller(cluster)


@pytest.fixture(scope="module")
def alice(cluster):
    user = User(cluster, "alice")
    user.grant(allow("GetItem BatchGetItem Query PartiQLSelect", table_arn("shared"), OWN_KEYS))
    return user


@pytest.fixture(scope="module")
def shared(root):
    return populate(root, "shared")


@pytest.fixture(scope="module")
def hidden(root, alice):
    """Its resource policies deny alice explicitly, which the messages must not reveal."""
    things = populate(root, "hidden")
    for arn in (table_arn("hidden"), table_arn(f"hidden/stream/{things.label}")):
        root.call("PutResourcePolicy", ResourceArn=arn, Policy=document(deny("dynamodb:*", Principal={"AWS": alice.arn})))
    return things


def test_every_operation_has_a_row(cluster):
    """test_auto_scaling.py covers the operations of Application Auto Scaling."""
    routed = set(re.findall(r"^OP(?:_LIKE)?\((\w+),", OPERATIONS.read_text(), re.MULTILINE))
    modeled = {op for service in ("dynamodb", "dynamodbstreams") for op in cluster.client(service=service).meta.service_model.operation_names}
    assert {label.split()[0] for label in LABELS} | {"DescribeEndpoints"} == routed - CONSOLE - {"DescribeKey"} == modeled


def test_describe_endpoints_needs_only_a_signature(cluster, alice):
    assert alice.call("DescribeEndpoints")["Endpoints"]
    assert Caller(cluster, alice.key, "wrong").send("DescribeEndpoints", {}).error[1] == "InvalidSignatureException"


def test_the_console_operations_reveal_only_her_identity(alice, shared, hidden):
    assert alice.arn in alice.call("SignIn").values()
    assert_denied(alice, "ViewCluster", {}, ("tercet:ViewCluster", "*"))
    for table in ("shared", "hidden", "no-table"):
        assert_denied(alice, "ViewTable", {"TableName": table}, ("tercet:ViewTable", table_arn(table)))


@pytest.mark.parametrize("op", READS)
def test_she_reads_her_own_item(alice, shared, op):
    answer = alice.send(op, rows(Things("shared", key="alice"))[op][1])
    assert b"data of alice" in answer.body and b"bob" not in answer.body


def assert_denied(user, op, body, need):
    """The complete response follows from the request alone."""
    answer, message = user.send(op, body), user.lacks(*need)
    if op == "BatchExecuteStatement":
        assert answer.json == {"Responses": [{"TableName": need[1].split("/")[1], "Error": {"Code": "AccessDenied", "Message": message}}]}
    elif op == "ExecuteTransaction":
        reasons = [{"Code": "None"}] * (len(body["TransactStatements"]) - 1) + [{"Code": "AccessDenied", "Message": message}]
        text = f"Transaction cancelled, please refer cancellation reasons for specific reasons [{', '.join(r['Code'] for r in reasons)}]"
        assert answer.json == {"__type": "com.amazonaws.dynamodb.v20120810#TransactionCanceledException", "Message": text, "CancellationReasons": reasons}
    else:
        assert (answer.status, answer.json) == (400, {"__type": "com.amazon.coral.service#AccessDeniedException", "Message": message}), body


def test_everything_else_is_denied_alike_and_has_no_effect(cluster, root, alice, shared, hidden):
    def state():
        reads = ("Scan", "DescribeTimeToLive", "ListTagsOfResource", "GetResourcePolicy", "DescribeKinesisStreamingDestination")
        return [root.send(op, {**rows(t)[op][1], "ConsistentRead": True}).body for t in (shared, hidden) for op in reads]

    def consumed():
        metrics = cluster.metrics(cluster.nodes("router")[0])
        return {name: value for name, value in metrics.items() if re.search("consumed.*(shared|hidden)", name)}
    before, units = state(), consumed()
    existing = [shared, hidden, dataclasses.replace(hidden, key="alice", created="hidden")]
    missing = [Things("shared", key="nobody"), Things("shared", key_name="wrong"), Things("hidden", key_name="wrong"), Things("no-table", key="alice")]
    for things in existing + missing:
        for op, body, needs in rows(things).values():
            assert_denied(alice, op, body, needs[0])
    own_reads = {*READS, "GetItem by ARN", "Query legacy", "ExecuteTransaction exists"}
    for label, (op, body, needs) in rows(dataclasses.replace(shared, key="alice")).items():
        if label not in own_reads:
            assert_denied(alice, op, body, needs[0])
    assert units and consumed() == units
    assert state() == before
    assert not {"created", "loaded"} & set(root.call("ListTables")["TableNames"])


@pytest.mark.parametrize(("table", "key"), [("shared", "bob"), ("shared", "nobody"), ("hidden", "alice"), ("no-table", "alice")])
def test_her_own_key_does_not_carry_another(alice, shared, hidden, table, key):
    parts = [("shared", "alice"), (table, key)]
    batch = {t: {"Keys": [strings(pk=k) for other, k in parts if other == t]} for t, _ in parts}
    gets = [{"Get": {"TableName": t, "Key": strings(pk=k)}} for t, k in parts]
    selects = [{"Statement": f'SELECT * FROM "{t}" WHERE pk = ?', "Parameters": [{"S": k}]} for t, k in parts]
    assert_denied(alice, "BatchGetItem", {"RequestItems": batch}, ("BatchGetItem", table_arn(table)))
    assert_denied(alice, "TransactGetItems", {"TransactItems": gets}, ("GetItem", table_arn(table)))
    assert_denied(alice, "ExecuteTransaction", {"TransactStatements": selects}, ("PartiQLSelect", table_arn(table)))
    own, other = alice.call("BatchExecuteStatement", Statements=selects)["Responses"]
    assert own["Item"]["v"] == {"S": "data of alice"}
    assert other == {"TableName": table, "Error": {"Code": "AccessDenied", "Message": alice.lacks("PartiQLSelect", table_arn(table))}}


@pytest.mark.parametrize("where", ["pk IN ['alice', 'bob']", "pk = 'alice' OR pk = 'bob'", "pk = 'alice' OR v > ''", "NOT pk = 'alice'", "pk >= 'alice'"])
def test_a_statement_cannot_widen_her_key(alice, shared, where):
    assert not alice.may("ExecuteStatement", {"Statement": f"SELECT * FROM shared WHERE {where}"})


def test_a_page_cannot_start_outside_her_key(root, alice, shared):
    own, scan = rows(Things("shared", key="alice")), {"Statement": "SELECT * FROM shared", "Limit": 1}
    token = root.call("ExecuteStatement", **scan)["NextToken"]
    assert not alice.may("ExecuteStatement", {**scan, "NextToken": token})
    assert alice.send("ExecuteStatement", {**own["ExecuteStatement"][1], "NextToken": token}).error[1] == "ValidationException"
    existing, missing = (alice.send("Query", {**own["Query"][1], "ExclusiveStartKey": strings(pk=k)}).error for k in ("bob", "nobody"))
    assert existing == missing


def required_parameters(shape, name):
    """Return a valid request that refers to the entities with this name."""
    iam = f"arn:aws:iam::{ACCOUNT}:"
    values = {"PolicyArn": f"{iam}policy/{name}", "PermissionsBoundary": f"{iam}policy/{name}", "RoleArn": f"{iam}role/{name}",
              "PolicySourceArn": f"{iam}user/{name}", "OpenIDConnectProviderArn": f"{iam}oidc-provider/127.0.0.1/{name}", "Url": f"https://127.0.0.1/{name}",
              "PolicyDocument": document(allow()), "AssumeRolePolicyDocument": document(allow()), "PolicyInputList": [document(allow())],
              "Tags": [{"Key": "a", "Value": "b"}], "TagKeys": ["a"], "ActionNames": ["dynamodb:Scan"], "ThumbprintList": ["0" * 40],
              "AccessKeyId": "TKIA" + "A" * 16, "Status": "Inactive", "VersionId": "v1", "WebIdentityToken": "not.a.token"}
    members = {m: s for m, s in shape.members.items() if m in shape.required_members or m in ("UserName", "RoleSessionName")} if shape else {}
    return {m: values.get(m, name) for m, s in members.items() if m in values or s.type_name == "string"}


@pytest.fixture(scope="module")
def entities(alice):
    trust = document({"Effect": "Deny", "Action": "sts:*", "Principal": {"AWS": alice.arn}})
    alice.iam.create_user(UserName="existing", Path="/secret/")
    alice.iam.create_group(GroupName="existing", Path="/secret/")
    alice.iam.create_role(RoleName="existing", AssumeRolePolicyDocument=trust)
    alice.iam.create_policy(PolicyName="existing", PolicyDocument=document(allow()))
    alice.iam.create_open_id_connect_provider(Url="https://127.0.0.1/existing", ClientIDList=["sts"])


@pytest.mark.parametrize("service", ["iam", "sts"])
def test_every_identity_action_is_denied_alike(alice, entities, service):
    """The actions come from the service model, so one that Tercet adds is covered without a new row."""
    client, outcomes = alice.client(service), {}

    def attempt(method, action, name):
        try:
            getattr(client, method)(**required_parameters(client.meta.service_model.operation_model(action).input_shape, name))
        except ClientError as e:
            return e.response["Error"]["Code"], e.response["Error"]["Message"].replace(name, "NAME")
        return "allowed", ""
    for method, action in client.meta.method_to_api_mapping.items():
        existing, missing = (attempt(method, action, name) for name in ("existing", "not-there"))
        assert existing == missing, action
        outcomes[action] = existing[0]
    unrestricted = {"GetCallerIdentity": "allowed", "GetSessionToken": "allowed",  # the SDK does not sign the next two
                    "AssumeRoleWithWebIdentity": "InvalidIdentityToken", "AssumeRoleWithSAML": "MissingAuthenticationToken"}
    assert {a: o for a, o in outcomes.items() if o not in ("AccessDenied", "InvalidAction")} == (unrestricted if service == "sts" else {})
    assert outcomes["AssumeRole" if service == "sts" else "CreateAccessKey"] == "AccessDenied"


@pytest.fixture(scope="module")
def worker(cluster):
    return User(cluster, "worker")


@pytest.fixture(scope="module")
def scratch(root):
    return populate(root, "scratch")


@pytest.mark.parametrize("label", LABELS)
def test_exactly_the_documented_permissions_suffice(worker, scratch, label):
    op, body, needs = rows(scratch)[label]
    for need in needs:
        worker.grant(*[allow(*other) for other in needs if other != need])
        assert_denied(worker, op, body, need)
    worker.grant(allow(), deny(*needs[0]))
    assert "explicit deny" in denial(worker.send(op, body))
    worker.grant(*[allow(*need) for need in needs])
    answer = worker.send(op, body)
    assert answer.status < 500 and not denial(answer), answer.body


def test_describing_a_key_needs_a_permission_and_a_signature(cluster):
    user, need = User(cluster, "key-reader"), ("kms:DescribeKey", f"arn:aws:kms:us-east-1:{ACCOUNT}:alias/orders")
    user.grant(allow("dynamodb:*"))
    with pytest.raises(ClientError, match=re.escape(user.lacks(*need))):
        user.client("kms").describe_key(KeyId="alias/orders")
    user.grant(allow(*need))
    assert user.client("kms").describe_key(KeyId="alias/orders")["KeyMetadata"]["Enabled"]
    user.secret = "wrong"
    with pytest.raises(ClientError, match="InvalidSignatureException"):
        user.client("kms").describe_key(KeyId="alias/orders")
