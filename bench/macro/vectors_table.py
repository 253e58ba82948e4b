"""The table with a vector index that vectors.py and neighbors.py share. An item has a number `id`, a `tag` to filter by, and a vector `v`."""
import itertools
from collections.abc import Iterable

from orders import Json, number, schema, wait_until_active
from streams_cluster import Client, Cluster, wait_for

TOP, TAGS = 10, 100


def create(client: Client, table: str, dimensions: int, distance: str) -> None:
    index = {"IndexName": "nearest", "VectorAttribute": {"AttributeName": "v"}, "Dimensions": dimensions, "DistanceFunction": distance,
             "Projection": {"ProjectionType": "KEYS_ONLY"}, "SearchSchema": [{"AttributeName": "tag", "SearchSchemaElementType": "INLINE_FILTER"}]}
    client.call("CreateTable", TableName=table, BillingMode="PAY_PER_REQUEST", KeySchema=schema("id"), VectorIndexes=[index],
                AttributeDefinitions=[{"AttributeName": name, "AttributeType": "N"} for name in ("id", "tag")])
    wait_until_active(client, table)


def search(table: str, vector: Iterable[float], tag: int | None = None) -> Json:
    request = {"TableName": table, "IndexName": "nearest", "SearchVector": [number(x) for x in vector], "TopK": TOP}
    if tag is not None:
        request |= {"SearchConditionExpression": "tag = :t", "ExpressionAttributeValues": {":t": number(tag)}}
    return request


def wait_until_indexed(cluster: Cluster, table: str) -> None:
    """Wait until the table's outboxes are empty, and every replica of the table and its index has applied its log."""
    def is_indexed() -> bool:
        replicas = [replica for _, replica in cluster.replicas(table)]
        return (not any(replica.get("outbox") for replica in replicas)
                and all(a["applied"] >= b["commit"] for a, b in itertools.product(replicas, repeat=2) if a["gid"] == b["gid"]))
    wait_for(f"the index of {table}", is_indexed)
