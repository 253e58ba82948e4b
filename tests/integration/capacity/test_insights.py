"""Contributor Insights: the setting on tables and global indexes, and the keys that `tercet hot TABLE` then reports."""
import json
import re
import time

import botocore.exceptions
import pytest

from conftest import make_table, wait_for

LONG = "i" * 200


def index(name, sort=None):
    keys = [{"AttributeName": "city", "KeyType": "HASH"}] + ([{"AttributeName": "n", "KeyType": "RANGE"}] if sort else [])
    return {"IndexName": name, "KeySchema": keys, "Projection": {"ProjectionType": "KEYS_ONLY"}}


def make_indexed(db, name, *indexes, **more):
    """Create a table with the keys pk and sk (a number). Its indexes have the partition key city, and some have the sort key n."""
    attributes = [("pk", "S"), ("sk", "N"), ("city", "S")] + ([("n", "N")] if any(len(i["KeySchema"]) > 1 for i in indexes) else [])
    db.create_table(TableName=name, BillingMode="PAY_PER_REQUEST", GlobalSecondaryIndexes=list(indexes),
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
                    AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in attributes], **more)
    db.get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 1})
    return name


def without_metadata(answer):
    return {k: v for k, v in answer.items() if k != "ResponseMetadata"}


def rules(answer):
    """Return the kind and subject of each rule, and check that all rules have the same timestamp."""
    parts = [re.fullmatch(r"DynamoDBContributorInsights-([A-Z]{3})-(.+)-(\d{13})", r).groups() for r in answer["ContributorInsightsRuleList"]]
    assert len({p[2] for p in parts}) == 1 and int(parts[0][2]) == round(answer["LastUpdateDateTime"].timestamp() * 1000)
    return [p[:2] for p in parts]


def enable(db, name, **more):
    return without_metadata(db.update_contributor_insights(TableName=name, ContributorInsightsAction="ENABLE", **more))


def test_a_table_is_enabled_changed_and_disabled(db):
    make_table(db, "i-plain")
    assert without_metadata(db.describe_contributor_insights(TableName="i-plain")) == {"TableName": "i-plain", "ContributorInsightsStatus": "DISABLED"}
    assert enable(db, "i-plain") == {
        "TableName": "i-plain", "ContributorInsightsStatus": "ENABLING", "ContributorInsightsMode": "ACCESSED_AND_THROTTLED_KEYS"}
    said = db.describe_contributor_insights(TableName="i-plain")
    assert (said["ContributorInsightsStatus"], said["ContributorInsightsMode"]) == ("ENABLED", "ACCESSED_AND_THROTTLED_KEYS")
    assert rules(said) == [("PKC", "i-plain"), ("PKT", "i-plain")]
    enable(db, "i-plain")  # enabling it again keeps the rules
    assert db.describe_contributor_insights(TableName="i-plain")["ContributorInsightsRuleList"] == said["ContributorInsightsRuleList"]
    enable(db, "i-plain", ContributorInsightsMode="THROTTLED_KEYS")
    said = db.describe_contributor_insights(TableName="i-plain")
    assert said["ContributorInsightsMode"] == "THROTTLED_KEYS" and rules(said) == [("PKT", "i-plain")]
    answer = db.update_contributor_insights(TableName="i-plain", ContributorInsightsAction="DISABLE")
    assert without_metadata(answer) == {"TableName": "i-plain", "ContributorInsightsStatus": "DISABLING"}
    said = without_metadata(db.describe_contributor_insights(TableName="i-plain"))
    assert said.pop("LastUpdateDateTime") and said == {"TableName": "i-plain", "ContributorInsightsStatus": "DISABLED"}


def test_an_index_has_its_own_setting(db):
    make_indexed(db, "i-indexed", index("by-city"), index(LONG, sort=True))
    assert enable(db, "i-indexed", IndexName="by-city")["IndexName"] == "by-city"
    said = db.describe_contributor_insights(TableName="i-indexed", IndexName="by-city")
    assert said["IndexName"] == "by-city" and rules(said) == [("PKC", "i-indexed-by-city"), ("PKT", "i-indexed-by-city")]
    assert db.describe_contributor_insights(TableName="i-indexed")["ContributorInsightsStatus"] == "DISABLED"
    enable(db, "i-indexed")
    assert [kind for kind, _ in rules(db.describe_contributor_insights(TableName="i-indexed"))] == ["PKC", "SKC", "PKT", "SKT"]
    enable(db, "i-indexed", IndexName=LONG)
    said = db.describe_contributor_insights(TableName="i-indexed", IndexName=LONG)
    assert [kind for kind, _ in rules(said)] == ["PKC", "SKC", "PKT", "SKT"]
    assert max(len(r) for r in said["ContributorInsightsRuleList"]) <= 128
    for ask in (db.describe_contributor_insights, lambda **k: enable(db, k.pop("TableName"), **k)):
        with pytest.raises(db.exceptions.ResourceNotFoundException, match="Requested resource not found: Index: never not found"):
            ask(TableName="i-indexed", IndexName="never")
        with pytest.raises(db.exceptions.ResourceNotFoundException, match="Requested resource not found: Table: nowhere not found"):
            ask(TableName="nowhere")


def test_enabled_insights_are_listed_in_pages(db):
    for name in ("i-list-a", "i-list-b", "i-list-c"):
        make_indexed(db, name, index("two"), index("one"))
    enable(db, "i-list-a", IndexName="two", ContributorInsightsMode="THROTTLED_KEYS")
    enable(db, "i-list-a", IndexName="one")
    enable(db, "i-list-c")
    enable(db, "i-list-c", IndexName="two")

    def listed(**more):
        names, token = [], {}
        while True:
            page = db.list_contributor_insights(**more, **token)
            assert len(page["ContributorInsightsSummaries"]) <= more.get("MaxResults", 100)
            names += [(s["TableName"], s.get("IndexName"), s["ContributorInsightsMode"]) for s in page["ContributorInsightsSummaries"]
                      if s["TableName"].startswith("i-list-") and s["ContributorInsightsStatus"] == "ENABLED"]
            if "NextToken" not in page:
                return names
            token = {"NextToken": page["NextToken"]}
    both = "ACCESSED_AND_THROTTLED_KEYS"
    a = [("i-list-a", "one", both), ("i-list-a", "two", "THROTTLED_KEYS")]
    c = [("i-list-c", None, both), ("i-list-c", "two", both)]
    assert listed() == listed(MaxResults=1) == listed(MaxResults=3) == a + c
    assert listed(TableName="i-list-a") == listed(TableName="i-list-a", MaxResults=1) == a
    assert listed(TableName="i-list-b") == []
    with pytest.raises(botocore.exceptions.ClientError, match="Invalid NextToken"):
        db.list_contributor_insights(NextToken="no/such/place")
    with pytest.raises(db.exceptions.ResourceNotFoundException):
        db.list_contributor_insights(TableName="nowhere")


def hot(cluster, name, *options):
    return cluster.tercet("hot", name, *options, "--data", cluster.data, check=False)


def told(cluster, name):
    return json.loads(hot(cluster, name, "--json").stdout)


def test_keys_are_reported_under_light_traffic(cluster, db):
    name = make_indexed(db, "i-keys", index("by-city", sort=True))
    off = hot(cluster, name)
    assert off.returncode == 1 and "--table-name i-keys --contributor-insights-action ENABLE" in off.stderr
    enable(db, name)
    enable(db, name, IndexName="by-city")
    item = lambda pk, sk: {"pk": {"S": pk}, "sk": {"N": str(sk)}}  # noqa: E731
    db.put_item(TableName=name, Item=item("Zoë\n", -1.5) | {"city": {"S": "Köln"}, "n": {"N": "7"}})
    wait_for("the other router has the new setting", 10, lambda: (
        cluster.client(1).get_item(TableName=name, Key=item("Zoë\n", -1.5), ConsistentRead=True) and told(cluster, name)["accessed_keys"]))
    for n in range(20):
        db.get_item(TableName=name, Key=item("Zoë\n", -1.5), ConsistentRead=bool(n % 2))
    for n in range(10):
        db.get_item(TableName=name, Key=item("few", n))
    db.transact_get_items(TransactItems=[{"Get": {"TableName": name, "Key": item("once", 1)}}])
    db.batch_get_item(RequestItems={name: {"Keys": [item("batch", 2)]}})
    db.query(TableName=name, KeyConditionExpression="pk = :p", ExpressionAttributeValues={":p": {"S": "asked"}})
    db.query(TableName=name, IndexName="by-city", KeyConditionExpression="city = :c AND n > :n",
             ExpressionAttributeValues={":c": {"S": "Köln"}, ":n": {"N": "1"}}, ScanIndexForward=False)
    all_told = told(cluster, name)
    keys, items = ({k["key"]: k for k in all_told[list_name]} for list_name in ("accessed_keys", "accessed_items"))
    assert list(keys)[:2] == ["Zoë\\x0a", "few"] and set(keys) == {"Zoë\\x0a", "few", "once", "batch", "asked"}
    assert keys["Zoë\\x0a"]["percent"] > 40 and all_told["throttled_keys"] == []
    assert list(items)[0] == "Zoë\\x0a/-1.5" and {"few/3", "once/1", "batch/2"} & set(items) and "asked" not in items
    assert [k["key"] for k in told(cluster, "i-keys/by-city")["accessed_keys"]] == ["Köln"]
    assert re.search(r"SHARE +PER SECOND +ACCESSED PARTITION KEY\n +\d+\.\d% +\d+\.\d\d  Zoë\\x0a\n", hot(cluster, name).stdout)
    assert "no table or global index i-keys/never" in hot(cluster, "i-keys/never").stderr


def exhaust(db, name, key, seconds=30):
    """Write until 50 requests have been throttled."""
    refused, until = 0, time.time() + seconds
    while refused < 50:
        assert time.time() < until, f"{refused} were refused"
        try:
            db.put_item(TableName=name, Item=key)
        except db.exceptions.ProvisionedThroughputExceededException:
            refused += 1


def test_throttled_keys_are_reported(cluster):
    """Routers throttle these requests, and report the keys to the storage nodes along with the requests that they admit."""
    db = cluster.client(retries={"total_max_attempts": 1})
    make_table(db, "i-refused", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 10, "WriteCapacityUnits": 1})
    enable(db, "i-refused", ContributorInsightsMode="THROTTLED_KEYS")
    exhaust(db, "i-refused", {"pk": {"S": "greedy"}})
    db.get_item(TableName="i-refused", Key={"pk": {"S": "modest"}})
    all_told = told(cluster, "i-refused")
    assert [k["key"] for k in all_told["throttled_keys"]] == ["greedy"] and "accessed_keys" not in all_told
    by = all_told["throttled_by"]
    assert by["table"] > 0 and by["partition"] == 0
