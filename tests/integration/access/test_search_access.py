"""A caller who is restricted to certain keys or attributes learns nothing else through SearchVectors."""
from collections.abc import Callable
from typing import Any

import pytest

from callers import OWN_KEYS, Caller, User, allow, denial, deny, document, strings, table_arn
from conftest import Cluster
from principals import make_role
from test_vector_search import Json, Table, create, definition, found, point, where

TABLE = "searched"
KEYS, ATTRIBUTES = "dynamodb:LeadingKeys", "dynamodb:Attributes"
EVERYTHING = allow("SearchVectors")
REQUESTS: dict[str, Json] = {
    "own": {**where("shop = :a"), "ProjectionExpression": "pk"},
    "foreign": {**where(":b = shop"), "ProjectionExpression": "pk"},
    "all-shops": {"IndexName": "whole", "ProjectionExpression": "pk"},
    "unprojected": where("shop = :a"),
    "filter": {**where("shop = :a AND NOT #s = :b"), "ProjectionExpression": "pk", "ExpressionAttributeNames": {"#s": "secret"}},
    "projection": {**where("shop = :a"), "ProjectionExpression": "pk, secret"},
}
OF_OWN_SHOP, WITHOUT_SECRET = {"own", "unprojected", "filter", "projection"}, {"own", "foreign", "all-shops"}


def only_if(operator: str, key: str, *values: str) -> list[Json]:
    return [allow("SearchVectors", condition={operator: {key: values}})]


def unless(operator: str, key: str, *values: str) -> list[Json]:
    return [EVERYTHING, deny("SearchVectors", condition={operator: {key: values}})]


POLICIES = [
    ([allow("Query Scan")], set()),
    ([allow("SearchVectors", f"{table_arn(TABLE)}/index/whole")], {"all-shops"}),
    (only_if("ForAllValues:StringEquals", KEYS, "a"), OF_OWN_SHOP),
    (only_if("StringEqualsIfExists", "dynamodb:FirstPartitionKeyValues", "a"), OF_OWN_SHOP),
    (only_if("StringNotEquals", KEYS, "b"), OF_OWN_SHOP),
    ([*only_if("ForAllValues:StringEquals", KEYS, "a"), EVERYTHING], set(REQUESTS)),
    (unless("ForAnyValue:StringEquals", KEYS, "b"), OF_OWN_SHOP),
    (unless("ForAnyValue:StringNotEquals", KEYS, "a"), OF_OWN_SHOP),
    (only_if("ForAllValues:StringEquals", ATTRIBUTES, "pk", "shop", "v"), WITHOUT_SECRET),
    (only_if("ForAllValues:StringEquals", ATTRIBUTES, "pk", "shop", "secret"), set()),
    (unless("ForAnyValue:StringEquals", ATTRIBUTES, "secret"), WITHOUT_SECRET),
    (unless("ForAnyValue:StringEquals", ATTRIBUTES, "v"), set()),
    (only_if("StringEqualsIfExists", "dynamodb:Select", "SPECIFIC_ATTRIBUTES"), set(REQUESTS) - {"unprojected"}),
]


def body(parameters: Json) -> Json:
    return Table(None, TABLE).request([0] * 300, **{"IndexName": "by-shop", **parameters})


def allowed(may: Callable[..., bool], **options: Any) -> set[str]:
    return {name for name, parameters in REQUESTS.items() if may("SearchVectors", body(parameters), **options)}


@pytest.fixture(scope="module")
def user(cluster: Cluster) -> User:
    indexes = [definition("whole", 300), definition("by-shop", 300, shop="HASH", secret="INLINE_FILTER")]
    items = [point(n, [n] * 300, **strings(shop=shop, secret="s")) for n, shop in enumerate(["b", "a", "ab", "a"])]
    table = create(cluster, TABLE, indexes, items, {"shop": "S", "secret": "S"})
    table.wait_for_keys([1, 3], [0] * 300, IndexName="by-shop", **where("shop = :a"))
    return User(cluster, "a")


def test_identity_policies(user: User) -> None:
    for statements, expected in POLICIES:
        user.grant(*statements)
        assert allowed(user.may) == expected, statements


def test_session_policies(cluster: Cluster, user: User) -> None:
    user.grant(allow("sts:AssumeRole"))
    role, sts = make_role(user.iam, "searcher"), user.client("sts")
    for statements, expected in POLICIES:
        key = sts.assume_role(**role, Policy=document(*statements))["Credentials"]
        assert allowed(Caller(cluster, key["AccessKeyId"], key["SecretAccessKey"]).may, token=key["SessionToken"]) == expected, statements


def test_resource_policies(db: Any, user: User) -> None:
    user.grant()
    for statements, expected in POLICIES:
        db.put_resource_policy(ResourceArn=table_arn(TABLE), Policy=document(*({**s, "Principal": {"AWS": user.arn}} for s in statements)))
        assert allowed(user.may) == expected, statements
    db.delete_resource_policy(ResourceArn=table_arn(TABLE))


def test_results_and_errors_reveal_only_the_own_key(user: User) -> None:
    user.grant(allow("SearchVectors Query", condition=OWN_KEYS))
    response = user.call("SearchVectors", **body(REQUESTS["own"]), ReturnConsumedCapacity="TOTAL")
    assert (found(response["SearchResults"]), response["ConsumedCapacity"]) == ([1, 3], {"VectorSearchRequestBytes": 2 * 300 * 4})
    for condition in ("shop = :a OR shop = :b", "shop = :b AND shop = :a", "shop <> :a", "NOT shop = :a", "secret = :a", "shop = :true", "shop = :a AND"):
        assert denial(user.send("SearchVectors", body(where(condition)))), condition
    for table, index in [(TABLE, "whole"), (TABLE, "missing"), ("missing", "whole")]:
        request = body({**REQUESTS["own"], "TableName": table, "IndexName": index, "KeyConditionExpression": "shop = :a"})
        for operation in ("SearchVectors", "Query"):
            assert denial(user.send(operation, request)) == user.lacks(operation, f"{table_arn(table)}/index/{index}")


def test_an_explanation_tells_any_value_from_none(cluster: Cluster, user: User) -> None:
    user.grant(*only_if("ForAllValues:StringEquals", KEYS, "a"))
    answer = Caller(cluster).send("SearchVectors", body(REQUESTS["all-shops"]), prefix="TercetExplain.", signed=[("x-amz-tercet-principal", user.arn)])
    assert not answer.json["Allowed"] and b'"AnyValue":true' in answer.body
