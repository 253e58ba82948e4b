"""`tercet migrate check`, and the definition that `tercet migrate copy` gives to a target."""
import json

import pytest

from conftest import put_all
from gate import Gate
from migration import MARK, STREAM, Migration, create, describe, index, key_schema, stream_view, tags, ttl_attribute
from migration_servers import Dynoxide
from waiting import wait_for

ITEM = {"pk": {"S": "a"}}


class Disguise(Gate):
    """A proxy that makes Tercet respond as DynamoDB may. `rules` maps an operation to a function of its body and of the real call."""

    def __init__(self, side, **rules):
        super().__init__(side)
        self.rules = rules

    def forward(self, request, connection=None):
        def real():
            status, body = Gate.forward(self, request, connection)
            return status, json.loads(body or "{}")
        rule = self.rules.get(request.operation)
        if rule is None:
            return super().forward(request, connection)
        status, body = rule(json.loads(request.body), real)
        return status, json.dumps(body).encode()


def error(name):
    return 400, {"__type": f"com.amazonaws.dynamodb.v20120810#{name}", "message": "from the test"}


def described_with(**members):
    def rule(_, real):
        status, body = real()
        return status, {"Table": body["Table"] | members} if status == 200 else body
    return rule


@pytest.fixture
def migration(tmp_path):
    with Migration(tmp_path) as commands:
        yield commands


def check(migration, *tables, source, target=None, code=0, options=()):
    to = ("--to", target.endpoints[0]) if target else ()
    return json.loads(migration.run("check", *tables, "--from", source.endpoints[0], *to, "--json", *options, code=code).stdout)


def copy(migration, table, source, target):
    return migration.run("copy", table, "--from", source.endpoints[0], "--to", target.endpoints[0], "--enable-stream", "--no-follow")


def findings(table, kind):
    return {finding["subject"]: finding["text"] for finding in table["findings"] if finding["kind"] == kind}


def enable_ttl(db, table):
    db.update_time_to_live(TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})


def test_reports_settings_and_changes_nothing(cluster, db, migration):
    capacity = {"ProvisionedThroughput": {"ReadCapacityUnits": 50, "WriteCapacityUnits": 5}}
    create(db, "settings", indexed={"g": "N"}, GlobalSecondaryIndexes=[index("by-g", "g") | capacity], BillingMode="PROVISIONED", **capacity,
           StreamSpecification=STREAM, Tags=[{"Key": "team", "Value": "a"}], DeletionProtectionEnabled=True)
    arn = describe(db, "settings")["TableArn"]
    statement = {"Effect": "Allow", "Principal": {"AWS": arn.split(":")[4]}, "Action": "dynamodb:GetItem", "Resource": arn}
    db.put_resource_policy(ResourceArn=arn, Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
    db.update_continuous_backups(TableName="settings", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    db.update_contributor_insights(TableName="settings", IndexName="by-g", ContributorInsightsAction="ENABLE")
    db.create_backup(TableName="settings", BackupName="nightly")
    enable_ttl(db, "settings")
    create(db, "plain")
    with Gate(cluster) as gate:
        report = check(migration, "settings=settings-copy", "plain=plain-copy", source=gate, target=gate)
    settings, plain = report["tables"]
    assert findings(settings, "carried").keys() == {"key", "global index", "deletion protection", "tags", "TTL", "stream"}
    assert findings(settings, "not-carried").keys() == {"provisioned throughput", "resource policy", "point-in-time recovery", "backups",
                                                        "Contributor Insights", "stream consumers"}
    assert {"read capacity", "TTL"} <= findings(settings, "note").keys()
    assert findings(plain, "carried") == {"key": "pk (S)"} and not findings(plain, "not-carried") and not findings(plain, "unknown")
    assert [(t["needs_enable_stream"], t["target_state"]) for t in report["tables"]] == [(False, "absent"), (True, "absent")]
    assert report["ok"] and report["needs_enable_stream"]
    operations = {name for name in gate.counts if not name.endswith("Exception")}
    assert "Scan" in operations and all(name.startswith(("Describe", "List", "Get", "Scan")) for name in operations), operations
    assert not (migration.directory / "tercet-migration").exists()


def test_what_only_dynamodb_has_and_the_estimates(cluster, db, migration):
    create(db, "large", StreamSpecification=STREAM)
    description = described_with(ItemCount=10_000_000, TableSizeBytes=40_960_000_000, Replicas=[{"RegionName": "eu-west-1"}],
                                 SSEDescription={"KMSMasterKeyArn": "arn:aws:kms:key\x1b[2J"},
                                 OnDemandThroughput={"MaxWriteRequestUnits": 10})
    with Disguise(cluster, DescribeTable=description, GetResourcePolicy=lambda *_: error("AccessDeniedException"),
                  DescribeKinesisStreamingDestination=lambda *_: (200, {"KinesisDataStreamDestinations": [{"DestinationStatus": "ACTIVE"}]})) as source:
        report = check(migration, "large", source=source, options=("--read-units", "500"))
        text = migration.run("check", "large", "--from", source.endpoints[0], "--read-units", "500").stdout
        assert check(migration, "large", source=source, options=("--read-units", "0"))["seconds"] is None
    table, = report["tables"]
    assert findings(table, "not-carried").keys() == {"replicas", "KMS key", "maximum throughput",
                                                     "Kinesis destination", "stream consumers"}
    assert findings(table, "unknown").keys() == {"resource policy"}
    assert report["read_units"] == {"copy": 10_000_000, "verify": 20_000_000} and report["seconds"] == 60_000
    assert report["target"] is None and table["target_state"] is None
    assert all(part in text for part in ("eu-west-1", "30,000,000", "16:40:00", "six hours", r"key\x1b[2J")), text


def test_the_estimate_matches_what_a_copy_consumes(cluster, db, migration):
    def metered(_, real):
        status, body = real()
        consumed = body.get("ConsumedCapacity", [])
        units.extend(each["CapacityUnits"] for each in (consumed if isinstance(consumed, list) else [consumed]))
        return status, body
    units = []
    create(db, "metered")
    put_all(db, "metered", [{"pk": {"S": f"{n:098}"}} for n in range(1000)])
    with Disguise(cluster, DescribeTable=described_with(ItemCount=1000, TableSizeBytes=100_000), Scan=metered, BatchGetItem=metered) as source:
        estimate = sum(check(migration, "metered", source=source)["read_units"].values())
        copy(migration, "metered=metered-copy", source, cluster)
    assert estimate == pytest.approx(sum(units), rel=0.1)


def test_states_of_the_target(cluster, db, migration):
    create(db, "origin")
    for name in ("empty", "filled", "expiring", "marked", "begun"):
        create(db, name)
    create(db, "other-key", {"pk": "N"})
    create(db, "indexed", indexed={"g": "S"}, GlobalSecondaryIndexes=[index("by-g", "g")])
    enable_ttl(db, "expiring")
    for name in ("filled", "begun"):
        db.put_item(TableName=name, Item=ITEM)
    for name, value in (("marked", "another-id"), ("begun", describe(db, "origin")["TableId"])):
        db.tag_resource(ResourceArn=describe(db, name)["TableArn"], Tags=[{"Key": MARK, "Value": value}])

    for name, state in (("absent", "absent"), ("empty", "empty"), ("begun", "migrating")):
        assert check(migration, f"origin={name}", source=cluster, target=cluster)["tables"][0]["target_state"] == state
    for pair, reason in (("origin=filled", "not empty"), ("origin=expiring", "has TTL"), ("origin=marked", "another migration"),
                         ("begun=origin", "other direction"), ("origin=other-key", "pk (S) in the source, but pk (N)"),
                         ("origin=indexed", "by-g exists only in the target"), ("origin", "itself")):
        table, = check(migration, pair, source=cluster, target=cluster, code=1)["tables"]
        assert table["target_state"] == "in-the-way" and not table["ok"] and reason in findings(table, "problem")["target"]


def test_problems_of_the_source(cluster, db, migration):
    create(db, "denied", StreamSpecification=STREAM)
    missing, denied = check(migration, "missing", "denied", source=cluster, code=1)["tables"]
    assert "does not exist" in findings(missing, "problem")["source"] and denied["ok"]
    for operation in ("Scan", "DescribeStream", "ListTagsOfResource", "DescribeTimeToLive"):
        with Disguise(cluster, **{operation: lambda *_: error("AccessDeniedException")}) as source:
            assert findings(check(migration, "denied", source=source, code=1)["tables"][0], "problem")
        assert operation in migration.commands[-1].stderr
    indexes = [index(f"index-{n}", "pk") for n in range(21)]
    for members, reason in (({"GlobalSecondaryIndexes": indexes}, "21 global indexes"), ({"TableStatus": "ARCHIVED"}, "ARCHIVED"),
                            ({"KeySchema": 1}, "invalid response")):
        with Disguise(cluster, DescribeTable=described_with(**members)) as source:
            assert reason in migration.run("check", "denied", "--from", source.endpoints[0], code=1).output


def test_all_tables_of_a_server_that_lacks_operations(migration):
    with Dynoxide() as source:
        names = [create(source.client(), f"table-{n:03}") for n in range(101)]  # two pages of ListTables
        report = check(migration, source=source)
    assert [table["source"] for table in report["tables"]] == names
    assert not any(findings(table, "unknown") for table in report["tables"])


def definition(db, table):
    d = describe(db, table)
    kinds = ("LocalSecondaryIndexes", "GlobalSecondaryIndexes")
    indexes = {(kind, i["IndexName"]): (i["KeySchema"], i["Projection"]) for kind in kinds for i in d.get(kind, [])}
    return (d["KeySchema"], {a["AttributeName"]: a["AttributeType"] for a in d["AttributeDefinitions"]}, indexes,
            d["TableClassSummary"]["TableClass"], d["DeletionProtectionEnabled"], {k: v for k, v in tags(db, table).items() if k != MARK})


def test_the_widest_definition_carries_over(cluster, db, migration):
    def name(label):  # 255 bytes that differ only after a zero byte
        return f'\0"\\é\n{label}'.ljust(254, "x")

    def projection(n):
        return {"ProjectionType": "INCLUDE", "NonKeyAttributes": [name(f"p{n}-{k}") for k in (3, 1, 2, 0)]}
    keys = {name("pk"): "B", name("sk"): "N"}
    local = [{"IndexName": f"local-{n}".ljust(255, "x"), "KeySchema": key_schema(name("pk"), name(f"l{n}")), "Projection": projection(n)}
             for n in range(5)]
    wide = [{"IndexName": f"global-{n}".ljust(255, "x"), "Projection": projection(5 + n),
             "KeySchema": [{"AttributeName": name(f"g{n}-{7 - k}"), "KeyType": "HASH" if k < 4 else "RANGE"} for k in range(8)]} for n in range(20)]
    indexed = {key["AttributeName"]: "SNB"[k % 3] for i in local + wide for k, key in enumerate(i["KeySchema"]) if key["AttributeName"] not in keys}
    create(db, "widest", keys, indexed, LocalSecondaryIndexes=local, GlobalSecondaryIndexes=wide, TableClass="STANDARD_INFREQUENT_ACCESS",
           DeletionProtectionEnabled=True, Tags=[{"Key": f"é {n}".ljust(128, "k"), "Value": "v" * (256 if n else 0)} for n in range(50)],
           StreamSpecification=STREAM)
    enable_ttl(db, "widest")
    target = "w" * 255
    table, = check(migration, f"widest={target}", source=cluster, target=cluster)["tables"]
    assert "no room" in findings(table, "note")["tags"]
    copy(migration, f"widest={target}", cluster, cluster)
    assert definition(db, target) == definition(db, "widest")
    assert stream_view(db, target) is None and ttl_attribute(db, target) is None


def test_paged_tags_and_eventually_consistent_descriptions(cluster, db, migration):
    create(db, "lagging")
    before = describe(db, "lagging")
    stale = {"lagging": 0, "lagging-copy": 0}
    refusals = [error("ResourceInUseException")] * 2

    def list_tags(body, real):
        if body["ResourceArn"] != before["TableArn"]:
            return real()
        pages = [{"Tags": [{"Key": "aws:stack", "Value": "s"}, {"Key": "a", "Value": "1"}], "NextToken": "1"},
                 {"Tags": [], "NextToken": "2"}, {"Tags": [{"Key": "b", "Value": "2"}]}]
        return 200, pages[int(body.get("NextToken", 0))]

    def change(body, real):
        if refusals and "StreamSpecification" in body:
            return refusals.pop()
        stale[body["TableName"]] = 3
        return real()

    def describe_table(body, real):
        stale[body["TableName"]] -= 1
        if stale[body["TableName"]] < 0:
            return real()
        return (200, {"Table": json.loads(json.dumps(before, default=str))}) if body["TableName"] == "lagging" else error("ResourceNotFoundException")

    with Disguise(cluster, ListTagsOfResource=list_tags, CreateTable=change, UpdateTable=change, DescribeTable=describe_table) as side:
        copy(migration, "lagging=lagging-copy", side, side)
    assert tags(db, "lagging-copy") == {"a": "1", "b": "2", MARK: before["TableId"]}
    assert stream_view(db, "lagging") and side.counts["UpdateTable"] == 3


@pytest.mark.parametrize("is_refused", [False, True])
def test_a_large_table_gets_warm_throughput_if_the_target_allows_it(cluster, db, migration, is_refused):
    source = create(db, f"warm-{is_refused}", StreamSpecification=STREAM)

    def create_table(body, real):
        return error("LimitExceededException") if is_refused and "WarmThroughput" in body else real()
    with Disguise(cluster, DescribeTable=described_with(ItemCount=700_000), CreateTable=create_table) as side:
        command = copy(migration, f"{source}={source}-copy", side, side)
    assert ("without warm throughput" in command.stderr) == is_refused
    expected = 4000 if is_refused else 6000
    wait_for(f"{expected} warm write units", 60, lambda: describe(db, f"{source}-copy")["WarmThroughput"]["WriteUnitsPerSecond"] == expected)
