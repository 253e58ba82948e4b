"""Successful responses recorded from Amazon DynamoDB in 2026. test_recorded.py sends the same requests to Tercet.

A fact is a sequence of requests and the expected members of the last response. None means that the member is absent.
"""
import dataclasses
from typing import Any

from recorded import ARN, HASH_ONLY, TABLE, UNITS

Request = tuple[str, dict[str, Any]]


@dataclasses.dataclass(frozen=True)
class Fact:
    what: str
    requests: list[Request]
    answer: dict[str, Any]


def text(length: int) -> dict[str, str]:
    return {"S": "x" * length}


def key_of(pk: str) -> dict[str, Any]:
    return {"pk": {"S": pk}, "sk": {"S": "1"}}


def put(pk: str, item: dict[str, Any] | None = None, table: str = TABLE, **more: Any) -> Request:
    return "PutItem", {"TableName": table, "Item": {**key_of(pk), **(item or {})}, **more}


def update(pk: str, expression: str, **more: Any) -> Request:
    values = {k: v for k, v in {":a": {"N": "1"}, ":b": {"N": "2"}, ":x": {"S": "x"}, ":s": {"SS": ["a"]}}.items() if k in expression}
    return "UpdateItem", {"TableName": TABLE, "Key": key_of(pk), "UpdateExpression": expression, **({"ExpressionAttributeValues": values} if values else {}),
                          **more}


def get(pk: str, projection: str | None = None, **more: Any) -> Request:
    return "GetItem", {"TableName": TABLE, "Key": key_of(pk), "ConsistentRead": True, **({"ProjectionExpression": projection} if projection else {}), **more}


def query(pk: str, index: str | None = None, **more: Any) -> Request:
    return "Query", {"TableName": TABLE, "KeyConditionExpression": "gk = :k" if index == "gsi" else "pk = :k", "ExpressionAttributeValues": {":k": {"S": pk}},
                     **({"IndexName": index} if index else {}), **more}


ALL = {"ReturnConsumedCapacity": "INDEXES"}
NEW = {"ReturnValues": "UPDATED_NEW"}


def units(table: float, lsi: float | None = None, gsi: float | None = None) -> dict[str, Any]:
    used: dict[str, Any] = {"TableName": TABLE, "CapacityUnits": table + (lsi or 0) + (gsi or 0), "Table": {"CapacityUnits": table}}
    if lsi is not None:
        used["LocalSecondaryIndexes"] = {"lsi": {"CapacityUnits": lsi}}
    if gsi is not None:
        used["GlobalSecondaryIndexes"] = {"gsi": {"CapacityUnits": gsi}}
    return {"ConsumedCapacity": used}


BOTH = {"lk": {"S": "l"}, "gk": {"S": "g"}}
LIST = {"l": {"L": [{"M": {"x": {"N": str(i)}, "y": {"N": "9"}}} for i in range(3)]}}

VALUES = [
    *(Fact(f"{sent} is stored as {kept}", [put("number", {"n": {"N": sent}}), get("number", "n")], {"Item": {"n": {"N": kept}}})
      for sent, kept in (("+5", "5"), (".5", "0.5"), ("5.", "5"), ("1.e5", "100000"), ("0010", "10"), ("1.50", "1.5"))),
    Fact("the last member of a set", [put("set", {"s": {"SS": ["a"]}}), update("set", "DELETE s :s"), get("set", "s")], {"Item": {}}),
    Fact("strings of a set in order", [put("order", {"s": {"SS": ["b", "a", "c"]}}), get("order", "s")], {"Item": {"s": {"SS": ["a", "b", "c"]}}}),
    Fact("numbers of a set in order", [put("order", {"s": {"NS": ["10", "9", "-1"]}}), get("order", "s")], {"Item": {"s": {"NS": ["-1", "9", "10"]}}}),
]

EXPRESSIONS = [
    Fact("clauses read the item as it was", [put("was", {"a": {"N": "7"}}), update("was", "SET a = :a, b = a", **NEW)],
         {"Attributes": {"a": {"N": "1"}, "b": {"N": "7"}}}),
    Fact("elements are removed together", [put("list", LIST), update("list", "REMOVE l[0], l[1]"), get("list", "l")],
         {"Item": {"l": {"L": [LIST["l"]["L"][2]]}}}),
    Fact("elements beyond the end", [put("ends", {"l": {"L": []}}), update("ends", "SET l[9] = :b, l[5] = :a", ReturnValues="ALL_NEW"), get("ends", "l")],
         {"Item": {"l": {"L": [{"N": "1"}, {"N": "2"}]}}}),
    Fact("UPDATED_NEW of a path", [put("path", {"a": {"M": {"c": {"N": "3"}}}}), update("path", "SET a.b = :a", **NEW)],
         {"Attributes": {"a": {"M": {"b": {"N": "1"}}}}}),
    Fact("UPDATED_NEW of REMOVE", [put("gone", {"a": {"N": "1"}}), update("gone", "REMOVE a", **NEW)], {"Attributes": None}),
    Fact("ALL_OLD of an item that is made", [update("made-all", "SET a = :a", ReturnValues="ALL_OLD")], {"Attributes": None}),
    Fact("UPDATED_OLD of an item that is made", [update("made-some", "SET a = :a", ReturnValues="UPDATED_OLD")], {"Attributes": None}),
    Fact("elements in their order", [put("list", LIST), get("list", "l[2].x, l[0].x")],
         {"Item": {"l": {"L": [{"M": {"x": {"N": "0"}}}, {"M": {"x": {"N": "2"}}}]}}}),
    Fact("two members of an element", [put("list", LIST), get("list", "l[0].x, l[0].y")], {"Item": {"l": {"L": [LIST["l"]["L"][0]]}}}),
    Fact("projection that matches nothing", [put("none"), get("none", "nope")], {"Item": {}}),
    Fact("<> of what is not there", [put("none"), update("none", "SET a = :a", ConditionExpression="nope <> :a", **NEW)], {"Attributes": {"a": {"N": "1"}}}),
]

PAGES = [
    Fact("a batch names its table by ARN", [put("arn"), ("BatchGetItem", {"RequestItems": {ARN + TABLE: {"Keys": [key_of("arn")]}}})],
         {"Responses": {ARN + TABLE: [key_of("arn")]}, "UnprocessedKeys": {}}),
    Fact("Limit that the last item fills", [put("page"), query("page", Limit=1)], {"Count": 1, "LastEvaluatedKey": None}),
    *(Fact(f"the same, {what}", [put("page"), query("page", Limit=1, **more)], {"LastEvaluatedKey": key_of("page")})
      for what, more in (("descending", {"ScanIndexForward": False}), ("filtered", {"FilterExpression": "attribute_not_exists(nope)"}))),
    Fact("the same, from below", [put("page"), query("page", Limit=1, KeyConditionExpression="pk = :k AND sk > :s",
         ExpressionAttributeValues={":k": {"S": "page"}, ":s": {"S": "0"}})], {"LastEvaluatedKey": key_of("page")}),
    Fact("the same of a Scan", [put("page", table=UNITS), ("Scan", {"TableName": UNITS, "Limit": 1})], {"LastEvaluatedKey": {"pk": {"S": "page"}}}),
    Fact("a start that is no table", [("ListTables", {"ExclusiveStartTableName": "recorded-a", "Limit": 1})], {"TableNames": [HASH_ONLY]}),
]

TABLES = [
    Fact("capacity of an on-demand table", [("DescribeTable", {"TableName": TABLE})], {"Table.ProvisionedThroughput.ReadCapacityUnits": 0,
         "Table.BillingModeSummary.BillingMode": "PAY_PER_REQUEST", "Table.WarmThroughput.ReadUnitsPerSecond": 12000,
         "Table.WarmThroughput.WriteUnitsPerSecond": 4000, "Table.DeletionProtectionEnabled": False, "Table.SSEDescription": None,
         "Table.TableClassSummary": None, "Table.StreamSpecification": None, "Table.Tags": None}),
    Fact("definitions in order", [("DescribeTable", {"TableName": TABLE})],
         {"Table.AttributeDefinitions": [{"AttributeName": a, "AttributeType": "S"} for a in ("gk", "lk", "pk", "sk")]}),
    Fact("warm throughput of a provisioned table", [("DescribeTable", {"TableName": UNITS})], {"Table.WarmThroughput.ReadUnitsPerSecond": 5}),
    Fact("attribute of expiry times", [("DescribeTimeToLive", {"TableName": UNITS})],
         {"TimeToLiveDescription": {"TimeToLiveStatus": "ENABLED", "AttributeName": "t"}}),
    Fact("no expiry times", [("DescribeTimeToLive", {"TableName": TABLE})], {"TimeToLiveDescription": {"TimeToLiveStatus": "DISABLED"}}),
]

CAPACITY = [
    Fact("TOTAL", [put("total", ReturnConsumedCapacity="TOTAL")], {"ConsumedCapacity": {"TableName": TABLE, "CapacityUnits": 1}}),
    Fact("put held by two indexes", [put("two", BOTH, **ALL)], units(1, 1, 1)),
    Fact("the larger of old and new", [put("larger", {"v": text(2900)}), put("larger", {"v": text(100)}, **ALL)], units(3)),
    Fact("an index whose entry stays", [put("stays", BOTH), put("stays", {**BOTH, "other": text(1)}, **ALL)], units(1)),
    Fact("an index whose key moves", [put("moves", {"gk": {"S": "g"}}), put("moves", {"gk": {"S": "h"}}, **ALL)], units(1, gsi=2)),
    Fact("an index that loses its entry", [put("loses", {"gk": {"S": "g"}}), put("loses", **ALL)], units(1, gsi=1)),
    Fact("GetItem before its projection", [put("read", {"v": text(9000)}), get("read", "pk", **ALL)], units(3)),
    Fact("GetItem of nothing", [get("nothing", **ALL)], units(1)),
    Fact("Query before its filter", [put("read", {"v": text(9000)}), query("read", FilterExpression="attribute_exists(nope)", **ALL)], units(1.5)),
    Fact("Query of an index", [put("index", {"gk": {"S": "only"}}), query("only", "gsi", **ALL)], units(0, gsi=0.5)),
    Fact("local index that fetches three items", [*(("PutItem", {"TableName": TABLE, "Item": {"pk": {"S": "fetch"}, "sk": {"S": str(i)}, "lk": {"S": "l"},
         "v": text(1)}}) for i in range(3)), query("fetch", "lsi", Select="ALL_ATTRIBUTES", **ALL)], units(1.5, lsi=0.5)),
]

FACTS = {"Values": VALUES, "Expressions": EXPRESSIONS, "Pages": PAGES, "Tables": TABLES, "Capacity": CAPACITY}
