"""The tables, items and requests of a shop, which neighbors.py, shop.py and soak.py share. An order is a nested item of about 1 KB."""
import itertools
import json
import random
import time
from collections.abc import Iterable
from typing import Any

from streams_cluster import Client, wait_for

Json = dict[str, Any]

PER_CUSTOMER, DEPOTS = 50, 200
KEY_TYPES = {"pk": "S", "sk": "S", "depot": "S", "placed": "N", "ref": "S"}
rng = random.Random(4)


def text(length: int) -> Json:
    return {"S": rng.randbytes(length // 2).hex()}


def number(value: float) -> Json:
    return {"N": str(value)}


def depot() -> Json:
    return {"S": f"DEPOT#{rng.randrange(DEPOTS)}"}


def key(i: int) -> Json:
    return {"pk": {"S": f"CUSTOMER#{i // PER_CUSTOMER}"}, "sk": {"S": f"ORDER#{i % PER_CUSTOMER:04}"}}


def order(i: int) -> Json:
    lines = [{"M": {"sku": text(12), "count": number(rng.randrange(9)), "price": number(rng.randrange(9999) / 100), "title": text(40)}} for _ in range(6)]
    return {**key(i), "depot": depot(), "placed": number(rng.randrange(10**9)), "ref": text(24), "version": number(1), "paid": {"BOOL": True},
            "tags": {"SS": ["gift", "express"]}, "lines": {"L": lines}, "note": text(120),
            "address": {"M": {field: text(20) for field in ("name", "street", "city", "zip")}}}


def get(i: int, table: str = "shop") -> Json:
    return {"TableName": table, "Key": key(i), "ConsistentRead": True}


def update(i: int) -> Json:
    return {"TableName": "shop", "Key": key(i), "UpdateExpression": "SET note = :n ADD version :one", "ConditionExpression": "attribute_exists(pk)",
            "ExpressionAttributeValues": {":n": text(120), ":one": number(1)}}


def query_customer(i: int) -> Json:
    return {"TableName": "shop", "KeyConditionExpression": "pk = :p", "ExpressionAttributeValues": {":p": key(i)["pk"]}}


def query_depot() -> Json:
    return {"TableName": "shop", "IndexName": "by-depot", "Limit": 20, "ScanIndexForward": False, "KeyConditionExpression": "depot = :d",
            "ExpressionAttributeValues": {":d": depot()}}


def batch_get(numbers: Iterable[int], table: str = "shop") -> Json:
    return {"RequestItems": {table: {"Keys": [key(i) for i in numbers]}}}


def batch_write(items: Iterable[Json], table: str = "shop") -> Json:
    return {"RequestItems": {table: [{"PutRequest": {"Item": item}} for item in items]}}


def is_partial(response: bytes) -> bool:
    return b'"UnprocessedKeys":{"' in response or b'"UnprocessedItems":{"' in response


def schema(*names: str) -> list[Json]:
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"))]


def definitions(*names: str) -> list[Json]:
    return [{"AttributeName": name, "AttributeType": KEY_TYPES[name]} for name in names]


def index(name: str, projection: str, *keys: str) -> Json:
    return {"IndexName": name, "KeySchema": schema(*keys), "Projection": {"ProjectionType": projection}}


def wait_until_active(client: Client, table: str) -> None:
    def is_active() -> bool:
        found = client.call("DescribeTable", TableName=table)["Table"]
        return {found["TableStatus"], *(each["IndexStatus"] for each in found.get("GlobalSecondaryIndexes", []) + found.get("VectorIndexes", []))} == {"ACTIVE"}
    wait_for(f"the table {table}", is_active)


def create_plain(client: Client, table: str) -> None:
    client.call("CreateTable", TableName=table, BillingMode="PAY_PER_REQUEST", KeySchema=schema("pk", "sk"), AttributeDefinitions=definitions("pk", "sk"))
    wait_until_active(client, table)


def create_shop(client: Client) -> None:
    request = client.sign("CreateTable", TableName="shop", BillingMode="PAY_PER_REQUEST", KeySchema=schema("pk", "sk"),
                          AttributeDefinitions=definitions(*KEY_TYPES), StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
                          GlobalSecondaryIndexes=[index("by-depot", "ALL", "depot", "placed"), index("by-ref", "KEYS_ONLY", "ref")])
    wait_for("the cluster to accept a table with a stream", lambda: client.exchange(request)[0])  # older releases need a few seconds
    wait_until_active(client, "shop")


def fill(client: Client, table: str, items: Iterable[Json]) -> None:
    remaining = iter(items)
    while batch := list(itertools.islice(remaining, 25)):
        left = batch_write(batch, table)["RequestItems"]
        while left:
            succeeded, body = client.exchange(client.sign("BatchWriteItem", RequestItems=left))
            if succeeded:
                left = json.loads(body).get("UnprocessedItems")
            elif b"Throttling" in body or b"ThroughputExceeded" in body:
                time.sleep(0.1)
            else:
                raise SystemExit(f"cannot fill {table}: {body.decode()}")


def backfill(client: Client, table: str) -> None:
    """Add the index by-depot to a plain table, and wait until it is complete."""
    client.call("UpdateTable", TableName=table, AttributeDefinitions=definitions("depot", "placed"),
                GlobalSecondaryIndexUpdates=[{"Create": index("by-depot", "ALL", "depot", "placed")}])
    wait_until_active(client, table)


def back_up(client: Client, table: str) -> str:
    arn: str = client.call("CreateBackup", TableName=table, BackupName="bench")["BackupDetails"]["BackupArn"]
    wait_for("the backup", lambda: client.call("DescribeBackup", BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    return arn


def percentile(values: list[float], percent: int) -> float:
    return sorted(values)[len(values) * percent // 100] if values else float("nan")
