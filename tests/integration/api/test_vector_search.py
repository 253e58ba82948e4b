"""SearchVectors, compared with NumPy."""
import os
import re
import signal
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

import numpy as np
import pytest

import wire
from conftest import Cluster
from test_indexes import describe, index, keys, make, refusal
from waiting import wait_for

Json = dict[str, Any]
FUNCTIONS = ["COSINE", "EUCLIDEAN", "DOT_PRODUCT"]
VECTORS = np.random.default_rng(1).normal(size=(300, 12)).astype(np.float32)
QUERIES = np.random.default_rng(2).normal(size=(3, 12)).astype(np.float32)
VALUES: Json = {":a": {"S": "a"}, ":b": {"S": "b"}, ":2": {"N": "2"}, ":5": {"N": "5.000000000000000000001"}, ":bin": {"B": b"\1"},
                ":empty": {"S": ""}, ":long": {"S": "x" * 30_000}, ":true": {"BOOL": True}}
SHOP_A = "8961e9b7059597d701610000"  # the start of the storage keys with this HASH value; the item's key follows
PARAMETER = "SearchConditionExpression"
INVALID = f"Invalid {PARAMETER}: "
MISPLACED = f"{PARAMETER} must use = on the HASH attribute, not inside OR or NOT; HASH attribute: shop"
NO_FLOAT = "Search vector contains invalid values. All values in the search vector must be a 32-bit floating-point number attribute"
CONSTRAINT = "1 validation error detected: Value at '{}' failed to satisfy constraint: Member must have {} than or equal to {}"


def numbers(vector: Iterable[Any]) -> list[Json]:
    return [{"N": str(x)} for x in vector]


def point(pk: int, vector: Iterable[Any], **more: Json) -> Json:
    return {"pk": {"N": str(pk)}, "v": {"L": numbers(vector)}, **more}


def definition(name: str, dimensions: int, projection: Json | None = None, **schema: str) -> Json:
    """The index is Euclidean unless it has the name of another function."""
    elements = [{"AttributeName": attribute, "SearchSchemaElementType": kind} for attribute, kind in schema.items()]
    return {"IndexName": name, "VectorAttribute": {"AttributeName": "v"}, "Dimensions": dimensions, "Projection": projection or {"ProjectionType": "ALL"},
            "DistanceFunction": name if name in FUNCTIONS else "EUCLIDEAN", **({"SearchSchema": elements} if schema else {})}


def where(condition: str) -> Json:
    values = {token: VALUES[token] for token in re.findall(r":\w+", condition) if token in VALUES}
    return {PARAMETER: condition, **({"ExpressionAttributeValues": values} if values else {})}


def found(results: list[Json]) -> list[int]:
    return [int(r["Item"]["pk"]["N"]) for r in results]


@dataclass
class Table:
    db: Any
    name: str

    def request(self, vector: Iterable[Any] = QUERIES[0], **more: Any) -> Json:
        return {"TableName": self.name, "IndexName": "EUCLIDEAN", "SearchVector": numbers(vector), "TopK": 100, **more}

    def search(self, vector: Iterable[Any] = QUERIES[0], **more: Any) -> list[Json]:
        return list(self.db.search_vectors(**self.request(vector, **more))["SearchResults"])

    def error(self, vector: Iterable[Any] = QUERIES[0], **more: Any) -> str:
        code, message = refusal(self.db.search_vectors, **self.request(vector, **more))
        assert code == "ValidationException", message
        return str(message)

    def examined(self, **more: Any) -> float:
        return float(self.db.search_vectors(**self.request(ReturnConsumedCapacity="TOTAL", **more))["ConsumedCapacity"]["VectorSearchRequestBytes"])

    def wait_for_keys(self, expected: Iterable[int], vector: list[int], **more: Any) -> None:
        wait_for(f"the hits {expected}", 60, lambda: found(self.search(vector, ProjectionExpression="pk", **more)) == list(expected))


def create(cluster: Cluster, name: str, indexes: list[Json], items: Iterable[Json], types: Json | None = None, **more: Any) -> Table:
    db = cluster.client(parameter_validation=False)
    make(db, name, {"pk": "N", **(types or {})}, keys("pk"), VectorIndexes=indexes, **more)
    for item in items:
        request = wire.call("PutItem", {"TableName": name, "Item": item})  # the SDK is slow with long lists
        wait_for("a write that is not throttled", 60, lambda request=request: wire.exchange(cluster.port, request).status == 200)
    return Table(db, name)


def product(n: int) -> Json:
    return point(n, VECTORS[n], shop={"S": "abc"[n % 3]}, notes={"L": numbers([7, 8, 9])}, **({"price": {"N": str(n % 10)}} if n % 7 else {}),
                 **({"brand": {"S": "abc"[n % 4 - 1]}} if n % 4 else {}), **({"code": {"B": "AQ=="}} if n % 5 == 0 else {}))


def create_products(cluster: Cluster, name: str, functions: list[str]) -> Table:
    filters = dict.fromkeys(["brand", "price", "code"], "INLINE_FILTER")
    projections: Json = {"DOT_PRODUCT": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["v"]}}
    indexes = [definition(f, 12, projections.get(f), price="INLINE_FILTER") for f in functions]
    indexes.append(definition("by-shop", 12, {"ProjectionType": "KEYS_ONLY"}, shop="HASH", **filters))
    table = create(cluster, name, indexes, map(product, range(len(VECTORS))), {"shop": "S", "brand": "S", "price": "N", "code": "B"},
                   GlobalSecondaryIndexes=[index("ordinary", keys("shop"), "KEYS_ONLY")])
    wait_for("all rows", 60, lambda: all(table.examined(IndexName=f) == VECTORS.nbytes for f in functions) and
             len(table.search(IndexName="by-shop", **where("shop = :a"))) == 100)
    return table


@pytest.fixture(scope="module")
def products(cluster: Cluster) -> Table:
    return create_products(cluster, "vs-products", FUNCTIONS)


def expect_nearest(results: list[Json], function: str = "EUCLIDEAN", query: Any = QUERIES[0], rows: Iterable[int] = range(300), top: int = 100) -> None:
    vectors, q = VECTORS.astype(np.float64), query.astype(np.float64)
    scores = {"COSINE": 1 - vectors @ q / np.linalg.norm(vectors, axis=1) / np.linalg.norm(q),
              "EUCLIDEAN": np.linalg.norm(vectors - q, axis=1), "DOT_PRODUCT": vectors @ q}[function]
    best = sorted(rows, key=lambda n: scores[n], reverse=function == "DOT_PRODUCT")[:top]
    assert found(results) == best
    assert [r["Score"] for r in results] == pytest.approx(list(scores[best]), rel=1e-12)


@pytest.mark.parametrize("function", FUNCTIONS)
def test_scores(products: Table, function: str) -> None:
    for query, top in zip(QUERIES, [1, 10, 100], strict=True):
        expect_nearest(products.search(query, IndexName=function, TopK=top), function, query, top=top)


def test_extreme_scores(products: Table) -> None:
    def best(function: str, vector: Iterable[Any]) -> str:
        return repr(products.search(vector, IndexName=function, TopK=1)[0]["Score"])
    assert best("COSINE", VECTORS[5]) == best("EUCLIDEAN", VECTORS[5]) == best("DOT_PRODUCT", [0] * 12) == "0.0"
    assert best("COSINE", [0] * 12) == "1.0"
    assert best("EUCLIDEAN", [3e38] * 12) == best("DOT_PRODUCT", [3e38] * 12) == repr(float(np.finfo(np.float32).max))


CONDITIONS: dict[str, Callable[[Json], bool]] = {
    "brand = :a": lambda p: p["brand"] == "a",
    "brand <> :a": lambda p: p["brand"] != "a",
    "brand IN (:a, :b, :empty, :long)": lambda p: p["brand"] in ("a", "b"),
    "brand = :empty": lambda p: False,
    "code = :bin": lambda p: p["code"] is not None,
    "price = :5": lambda p: p["price"] == 5,
    "price < :5": lambda p: p["price"] < 5,
    "price <= :2": lambda p: p["price"] <= 2,
    "price > :2": lambda p: p["price"] > 2,
    "price >= :5": lambda p: p["price"] >= 5,
    ":2 > price": lambda p: p["price"] < 2,
    "price BETWEEN :2 AND :5": lambda p: 2 <= p["price"] <= 5,
    "NOT price BETWEEN :2 AND :5": lambda p: not 2 <= p["price"] <= 5,
    "attribute_exists(brand) AND attribute_not_exists(code)": lambda p: p["brand"] is not None and p["code"] is None,
    "brand = :a OR brand = :b AND NOT price > :2 OR price = :5": lambda p: p["brand"] == "a" or (p["brand"] == "b" and not p["price"] > 2) or p["price"] == 5,
    "price BETWEEN :2 AND :2 OR (" * 48 + "price BETWEEN :5 AND :5" + ")" * 48: lambda p: p["price"] in (2, 5),
}


@pytest.mark.parametrize("condition", CONDITIONS, ids=lambda text: text[:60])
def test_conditions(products: Table, condition: str) -> None:
    def matches(n: int) -> bool:
        p = product(n)
        return CONDITIONS[condition]({"brand": p.get("brand", {}).get("S"), "code": p.get("code"), "price": float(p.get("price", {"N": "nan"})["N"])})
    for text in (f"shop = :a AND ({condition})", f"(({condition}) AND shop = :a)"):
        expect_nearest(products.search(IndexName="by-shop", **where(text)), rows=filter(matches, range(0, 300, 3)))
    if "brand" not in condition and "code" not in condition:
        expect_nearest(products.search(**where(condition)), rows=filter(matches, range(300)))


@pytest.mark.parametrize(("condition", "message"), [
    ("", INVALID + "The expression can not be empty;"),
    ("shop = :a AND", INVALID + 'Syntax error; token: "<EOF>", near: "AND"'),
    ("#x = :a", INVALID + "An expression attribute name used in the document path is not defined; attribute name: #x"),
    ("shop = :x", INVALID + "An expression attribute value used in expression is not defined; attribute value: :x"),
    ("bucket = :a", INVALID + "Attribute name is a reserved keyword; reserved keyword: bucket"),
    ("shop[0] = :a", f"{INVALID}{PARAMETER} cannot have conditions on nested attributes"),
    ("shop = brand", f"{INVALID}Invalid condition in {PARAMETER}: Multiple attribute names used in one condition"),
    (":a = :b", f"{INVALID}Invalid condition in {PARAMETER}: No key attribute specified"),
    ("begins_with(brand, :a)", INVALID + "The function is not allowed in a search condition; function: begins_with"),
    (":2 = size(brand)", INVALID + "The function is not allowed in a search condition; function: size"),
    ("brand IN (:a, shop.x)", INVALID + "The IN operator list must contain only expression attribute values (:value), not attribute names"),
    (f"brand IN ({':a,' * 100}:a)", INVALID + "The IN operator is provided with too many operands; number of operands: 101"),
    (f"brand IN ({':long,' * 99}:a)", INVALID + "Expression size has exceeded the maximum allowed size;"),
    ("price BETWEEN :2 AND code", INVALID + "The BETWEEN operator bounds must be expression attribute values (:value), not attribute names"),
    ("price BETWEEN :b AND :a", INVALID + "The BETWEEN operator requires upper bound to be greater than or equal to lower bound; "
                                          "lower bound operand: AttributeValue: {S:b}, upper bound operand: AttributeValue: {S:a}"),
    ("price BETWEEN :2 AND :a", INVALID + "The BETWEEN operator requires same data type for lower and upper bounds; "
                                          "lower bound operand: AttributeValue: {N:2}, upper bound operand: AttributeValue: {S:a}"),
    (" OR ".join(["price = :2"] * 51), INVALID + "The expression contains too many conditions; number of conditions: 51, maximum: 50"),
    (" OR ".join(["NOT (" * 149 + "price = :2" + ")" * 149] * 2), INVALID + "The expression contains too many operators; operator count: 301"),
    ("x = :a", f"{PARAMETER} must have all HASH attributes in configured SearchSchema"),
    *[(text, MISPLACED) for text in ("shop <> :a", "shop IN (:a)", "NOT shop = :a", "shop = :a AND x = :a OR price = :2", "attribute_exists(shop)")],
    ("shop = :a AND shop = :a", f"{PARAMETER} must contain only one condition on the HASH attribute; "
                                "to search more than one HASH value, make one SearchVectors call for each value"),
    ("x = :a AND shop = :2", f"{PARAMETER} must not contain any attributes that is not in SearchSchema. Invalid attribute: x"),
    ("shop = :a AND brand < :2", f"{PARAMETER} allows this operator only on Number (N) attributes; operator: <, attribute: brand, attribute type: S"),
    ("shop = :true AND x = :a", f"Type of 'shop' attribute in {PARAMETER} (BOOL) does not match type in search schema (S)"),
    ("shop = :a AND price IN (:2, :a)", f"Type of 'price' attribute in {PARAMETER} (S) does not match type in search schema (N)"),
    ("shop = :empty", "One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty string value. Key: shop"),
    ("shop = :long", "One or more parameter values were invalid: Size of hashkey has exceeded the maximum size limit of2048 bytes"),
], ids=lambda text: text[:30])
def test_invalid_conditions(products: Table, condition: str, message: str) -> None:
    assert products.error(IndexName="by-shop", **where(condition)) == message


@pytest.mark.parametrize(("parameters", "message"), [
    ({"TopK": 0}, CONSTRAINT.format("TopK", "value greater", 1)),
    ({"IndexName": "ab"}, CONSTRAINT.format("IndexName", "length greater", 3)),
    ({"SearchVector": []}, CONSTRAINT.format("SearchVector", "length greater", 1)),
    ({"SearchVector": numbers([1] * 4097)}, CONSTRAINT.format("SearchVector", "length less", 4096)),
    ({"TopK": 101, "SearchVector": [{"S": "1"}]}, "Provided TopK value '101' is out of valid range. The value must be between 1 and 100 inclusive"),
    *[({"SearchVector": [{"N": "1"}, element]}, NO_FLOAT) for element in ({"S": "1"}, {"N": "NaN"}, {"N": "3.5e38"}, {"L": numbers([1])})],
    ({"ExpressionAttributeNames": {}}, "ExpressionAttributeNames must not be empty"),
    ({"ExpressionAttributeValues": {":a": {"S": "a"}}, "ProjectionExpression": "pk"}, "ExpressionAttributeValues can only be specified when using expressions"),
    ({**where("a = :a"), "ExpressionAttributeNames": {"#x": "x"}}, "Value provided in ExpressionAttributeNames unused in expressions: keys: {#x}"),
    ({**where(":a :b"), PARAMETER: "a = :a"}, "Value provided in ExpressionAttributeValues unused in expressions: keys: {:b}"),
    ({"ProjectionExpression": ""}, "Invalid ProjectionExpression: The expression can not be empty;"),
])
def test_errors_that_precede_the_lookup(products: Table, parameters: Json, message: str) -> None:
    assert products.error(TableName="vs-missing", **parameters) == message


def test_errors_that_depend_on_the_table(products: Table) -> None:
    assert refusal(products.search, TableName="vs-missing")[0] == "ResourceNotFoundException"
    for name in ("missing", "ordinary"):
        assert products.error(IndexName=name) == f"The table does not have the specified index: {name}"
    assert products.error([1], IndexName="by-shop") == "Input search vector dimension 1 does not match vector index dimension 12"
    assert products.error(IndexName="by-shop") == f"{PARAMETER} must be provided when SearchSchema has a HASH key"


def test_projections(products: Table) -> None:
    def item(**more: Any) -> Json:
        return dict(products.search(VECTORS[3], TopK=1, **more)[0]["Item"])
    whole, by_shop = product(3), {"IndexName": "by-shop", **where("shop = :a")}
    assert item() == {name: value for name, value in whole.items() if name != "v"}
    assert item(ProjectionExpression="pk, #v", ExpressionAttributeNames={"#v": "v"}) == point(3, VECTORS[3])
    assert item(ProjectionExpression="v[3], notes[2], v[1], v[12]") == {"v": {"L": numbers(VECTORS[3][[1, 3]])}, "notes": {"L": numbers([9])}}
    assert item(ProjectionExpression="v.x") == item(ProjectionExpression="x") == {}
    assert item(IndexName="DOT_PRODUCT", ProjectionExpression="v, notes").keys() == {"v"}
    assert item(**by_shop).keys() == {"pk", "shop", "brand", "price"}
    assert item(**by_shop, ProjectionExpression="pk, v, notes").keys() == {"pk", "v"}


def test_capacity_and_metrics(cluster: Cluster, products: Table) -> None:
    def consumed(**more: Any) -> Any:
        return products.db.search_vectors(**products.request(**more)).get("ConsumedCapacity")
    assert consumed() is consumed(ReturnConsumedCapacity="NONE") is None
    assert consumed(ReturnConsumedCapacity="INDEXES", TableName=describe(products.db, products.name)["TableArn"]) == {"VectorSearchRequestBytes": 14400}
    assert products.examined(IndexName="by-shop", **where("shop = :a")) == 4800
    assert products.examined(IndexName="by-shop", **where("shop = :a AND brand = :empty")) == 1024
    series = [name for node in cluster.nodes("router") for name in cluster.metrics(node) if products.name in name]
    assert any("returned_items" in name and "SearchVectors" in name for name in series)
    assert any("consumed_read_units" in name and "by-shop" in name for name in series)


def test_searches_follow_writes(cluster: Cluster) -> None:
    table = create(cluster, "vs-writes", [definition("EUCLIDEAN", 1)], [point(n, [n]) for n in range(6)])
    db, on = table.db, {"TableName": table.name}
    db.update_time_to_live(**on, TimeToLiveSpecification={"Enabled": True, "AttributeName": "due"})
    table.wait_for_keys(range(6), [0])
    db.put_item(**on, Item=point(0, ["16777217.1"]))
    db.delete_item(**on, Key={"pk": {"N": "1"}})
    db.update_item(**on, Key={"pk": {"N": "2"}}, UpdateExpression="REMOVE v")
    table.wait_for_keys([3, 4, 5, 0], [0])
    assert table.search([0], ProjectionExpression="v")[-1] == {"Item": {"v": {"L": numbers([16777218])}}, "Score": 16777218}
    db.transact_write_items(TransactItems=[{"Put": {**on, "Item": point(6, [1])}}, {"Delete": {**on, "Key": {"pk": {"N": "3"}}}}])
    db.put_item(**on, Item=point(4, [4], due={"N": str(int(time.time()) - 5)}))
    table.wait_for_keys([6, 5, 0], [0])


def test_another_router_notices_a_replaced_index(cluster: Cluster) -> None:
    table = create(cluster, "vs-replaced", [definition("EUCLIDEAN", 1)], [point(1, [1])])
    other = Table(cluster.client(1, retries={"total_max_attempts": 1}), table.name)
    other.wait_for_keys([1], [0])

    def update(change: Json, statuses: list[str]) -> None:
        table.db.update_table(TableName=table.name, VectorIndexUpdates=[change])
        wait_for("the update", 60, lambda: (d := describe(table.db, table.name))["TableStatus"] == "ACTIVE" and
                 [x["IndexStatus"] for x in d.get("VectorIndexes", [])] == statuses)
    update({"Delete": {"IndexName": "EUCLIDEAN"}}, [])
    assert table.error([0]) == "The table does not have the specified index: EUCLIDEAN"
    table.db.put_item(TableName=table.name, Item=point(2, [3, 4]))
    update({"Create": definition("EUCLIDEAN", 2)}, ["ACTIVE"])
    other.wait_for_keys([2], [0, 0])
    # This time, the search is also valid for the index that the other router has cached.
    update({"Delete": {"IndexName": "EUCLIDEAN"}}, [])
    update({"Create": definition("EUCLIDEAN", 2)}, ["ACTIVE"])
    other.wait_for_keys([2], [0, 0])


def test_splits_and_merges_under_searches(cluster: Cluster) -> None:
    table, done = create_products(cluster, "vs-moving", ["EUCLIDEAN"]), threading.Event()

    def groups(name: str) -> set[int]:
        return {p["gid"] for p in cluster.partitions() if p["table"] == f"{table.name}/{name}"}

    def change(name: str, *command: str | int) -> list[int]:
        before = groups(name)
        wait_for(command, 60, lambda: cluster.tercet(*map(str, command), "--data", cluster.data, check=False).returncode == 0)
        return sorted(groups(name) - before)

    def followers_are_current() -> bool:
        gids = groups("EUCLIDEAN") | groups("by-shop")
        replicas = [r for d in cluster.ps() if d["daemon"] == "tercet-storage" and d["running"] for r in cluster.status(d["node"])["replicas"]]
        return len({(r["gid"], r["applied"]) for r in replicas if r["gid"] in gids}) == len(gids)

    def search(router: int) -> None:
        through = Table(cluster.client(router), table.name)
        while not done.wait(0.02):
            expect_nearest(through.search(ProjectionExpression="pk"))
            expect_nearest(through.search(ProjectionExpression="pk", IndexName="by-shop", **where("shop = :a")), rows=range(0, 300, 3))
            assert through.examined(TopK=1) == VECTORS.nbytes

    wait_for("the followers to have all rows", 60, followers_are_current)
    with ThreadPoolExecutor() as pool:
        searches = [pool.submit(search, router) for router in (0, 1)]
        try:
            for name, bounds in [("EUCLIDEAN", [b * 8 for b in ("90", "a8", "c0")]), ("by-shop", [f"{SHOP_A}02ff{b}" for b in ("83", "84", "8415")])]:
                halves = sorted(groups(name))
                for key in bounds:
                    halves = change(name, "split", halves[-1], "--key", key)
                for node in cluster.nodes("router"):
                    os.kill(cluster.pid(node), signal.SIGHUP)  # flushes the route cache
                change(name, "merge", *halves)
        finally:
            done.set()
        for finished in searches:
            finished.result()
    expect_nearest(table.search())


def test_the_most_hits_with_the_most_dimensions(cluster: Cluster) -> None:
    base = np.random.default_rng(3).normal(size=4095).astype(np.float32)
    rest = numbers(format(Decimal(str(x)), "f") for x in base)
    items = [{"pk": {"N": str(n)}, "v": {"L": numbers([n]) + rest}} for n in range(101)]
    table = create(cluster, "vs-wide", [definition("EUCLIDEAN", 4096)], items)
    table.wait_for_keys(range(100), [0, *base])
    answer = wire.exchange(cluster.port, wire.call("SearchVectors", table.request([0, *base], ProjectionExpression="pk, v")))
    assert [n for n, r in enumerate(answer.json["SearchResults"]) if r == {"Item": items[n], "Score": n}] == list(range(100))


def test_the_largest_items(cluster: Cluster) -> None:
    table = create(cluster, "vs-large", [definition("EUCLIDEAN", 1)], (point(n, [n], body={"S": "x" * 409_000}) for n in range(42)))
    table.wait_for_keys(range(42), [0])
    assert [len(r["Item"]["body"]["S"]) for r in table.search([0], TopK=41)] == [409_000] * 41
    assert table.error([0], TopK=42).startswith("The search results exceed the maximum response size of 16 MB")
