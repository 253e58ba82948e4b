"""Oversized items, keys and values get the same ValidationException at every size up to the request limit."""
import pytest

import wire
from conftest import make_table

TABLE, KEY = "oversized", {"pk": {"S": "a"}, "sk": {"S": "b"}}
ITEM_SIZE = "Item size has exceeded the maximum allowed size"
UPDATE_SIZE = "Item size to update has exceeded the maximum allowed size"
HASH_SIZE = "One or more parameter values were invalid: Size of hashkey has exceeded the maximum size limit of2048 bytes"
RANGE_SIZE = "One or more parameter values were invalid: Aggregated size of all range keys has exceeded the size limit of 1024 bytes"
VALUES_SIZE = "ExpressionAttributeValues exceeds max size"
CONDITIONS_SIZE = "One or more parameter values were invalid: Conditions have exceeded the maximum allowed size"
COUNTED = "1 validation error detected: "


@pytest.fixture(scope="module")
def served(cluster):
    make_table(cluster.client(), TABLE, sort="S")
    return cluster


def check(cluster, cases):
    for op, body, message in cases:
        answer = wire.exchange(cluster.port, wire.call(op, {"TableName": TABLE, **body}))
        assert (answer.status, *answer.error[1:3]) == (400, "ValidationException", message), (op, list(body))


@pytest.mark.parametrize("size", [500_000, 2_200_000, 15_000_000])
def test_items_and_keys(served, size):
    big = {"S": "x" * size}
    item, key = {**KEY, "photo": big, "z": {"N": "1"}}, {**KEY, "pk": big}
    check(served, [
        ("PutItem", {"Item": item}, ITEM_SIZE),
        ("BatchWriteItem", {"RequestItems": {TABLE: [{"PutRequest": {"Item": item}}]}}, ITEM_SIZE),
        ("TransactWriteItems", {"TransactItems": [{"Put": {"TableName": TABLE, "Item": item}}]}, ITEM_SIZE),
        ("GetItem", {"Key": key}, HASH_SIZE),
        ("DeleteItem", {"Key": {**KEY, "sk": big}}, RANGE_SIZE),
        ("BatchGetItem", {"RequestItems": {TABLE: {"Keys": [key]}}}, HASH_SIZE),
        ("Query", {"KeyConditions": {"pk": {"ComparisonOperator": "EQ", "AttributeValueList": [big]}}}, HASH_SIZE),
        ("Scan", {"ExclusiveStartKey": key}, "The provided starting key is invalid"),
    ])


def test_values(served):
    big = {"S": "x" * 2_200_000}
    check(served, [
        ("UpdateItem", {"Key": KEY, "UpdateExpression": "SET a = :v", "ExpressionAttributeValues": {":v": big}}, COUNTED + VALUES_SIZE),
        ("Scan", {"FilterExpression": "a = :v", "ExpressionAttributeValues": {":v": big}}, VALUES_SIZE),
        ("UpdateItem", {"Key": KEY, "AttributeUpdates": {"a": {"Value": big}}}, COUNTED + UPDATE_SIZE),
        ("PutItem", {"Item": KEY, "Expected": {"a": {"Value": big}}}, COUNTED + CONDITIONS_SIZE),
        ("Scan", {"ScanFilter": {"a": {"ComparisonOperator": "EQ", "AttributeValueList": [big]}}}, CONDITIONS_SIZE),
    ])


def test_transaction_payload(served):
    puts = [{"Put": {"TableName": TABLE, "Item": {"pk": {"S": f"{i:02}"}, "sk": {"S": "b"}, "v": {"S": "x" * 399_992}}}} for i in range(11)]
    check(served, [("TransactWriteItems", {"TransactItems": puts}, "Transaction payload size cannot exceed 4MB. Payload Size: 4400000")])


def test_placeholders_that_are_used_many_times(served):
    """Each action has 100 KB and compiles to 8 MB."""
    action = {"TableName": TABLE, "ConditionExpression": f"a IN ({','.join([':v'] * 80)})", "ExpressionAttributeValues": {":v": {"S": "x" * 100_000}}}
    checks = [{"ConditionCheck": {**action, "Key": {**KEY, "pk": {"S": str(i)}}}} for i in range(10)]
    check(served, [("TransactWriteItems", {"TransactItems": checks}, "Expression size has exceeded the maximum allowed size")])
