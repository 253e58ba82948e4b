"""The definitions of vector indexes, and writes to tables that have them."""
from typing import Any

import pytest

from conftest import Cluster, count_rows
from test_indexes import UNITS, attributes, describe, index, keys, make, refusal
from waiting import wait_for

Json = dict[str, Any]
INVALID = "One or more parameter values were invalid: "
ONE_AT_A_TIME = ("LimitExceededException", "Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously per table")
ON_DEMAND = "Vector indexes are only supported for PAY_PER_REQUEST tables"
TOO_MANY = "VectorIndex count exceeds the per-table limit of 5"
UNDEFINED = "One element in SearchSchema is not defined in attribute definitions"
DEFINED = "Conflicting attribute definition for '{}'. An attribute cannot be defined in AttributeDefinitions when used as a VectorAttribute."
DIMENSIONS = "Conflicting attribute definition for 'v'. All VectorIndexes on the same vector attribute must use the same dimensions."
ELEMENTS = "Value '{}' at 'SearchSchema' failed to satisfy constraint: Member must have {} count less than or equal to {}"


def elements(kind: str, *names: str) -> list[Json]:
    return [{"AttributeName": name, "SearchSchemaElementType": kind} for name in names]


def vector_index(name: str = "near", attribute: str = "v", **more: Any) -> Json:
    return {"IndexName": name, "VectorAttribute": {"AttributeName": attribute}, "Dimensions": 2, "DistanceFunction": "EUCLIDEAN",
            "Projection": {"ProjectionType": "ALL"}, **more}


FILTERED = vector_index("filtered", DistanceFunction="DOT_PRODUCT", Projection={"ProjectionType": "INCLUDE", "NonKeyAttributes": ["text"]},
                        SearchSchema=elements("INLINE_FILTER", "year") + elements("HASH", "shop") + elements("INLINE_FILTER", "pk"))
TYPES = {"pk": "S", "shop": "S", "year": "N"}


def vector(*numbers: float) -> Json:
    return {"L": [{"N": str(n)} for n in numbers]}


def point(pk: str, *numbers: float) -> Json:
    return {"pk": {"S": pk}, "v": vector(*numbers)}


def invalid(text: str) -> tuple[str, str]:
    return "ValidationException", INVALID + text


def definitions(table: Json) -> list[Json]:
    """Return the vector indexes of a description, without their state."""
    return [{name: x[name] for name in x.keys() - {"IndexStatus", "IndexSizeBytes", "ItemCount", "IndexArn"}} for x in table.get("VectorIndexes", [])]


def settled(db: Any, table: str) -> Json:
    wait_for(f"{table} to be ACTIVE", 120, lambda: describe(db, table)["TableStatus"] == "ACTIVE", interval=0.05)
    return dict(describe(db, table))


def wait_for_nearest(db: Any, table: str, expected: str) -> None:
    """Wait until the index "near" has exactly these one-letter keys, in order of their distance from the origin."""
    def found() -> str:
        results = db.search_vectors(TableName=table, IndexName="near", SearchVector=vector(0, 0)["L"], TopK=100)["SearchResults"]
        return "".join(r["Item"]["pk"]["S"] for r in results)
    wait_for(f"the index of {table} to have {expected!r}", 60, lambda: found() == expected, interval=0.05)


@pytest.fixture(scope="module")
def db(cluster: Cluster) -> Any:
    return cluster.client(parameter_validation=False)


@pytest.fixture(scope="module")
def once(cluster: Cluster) -> Any:
    """A client that does not retry a LimitExceededException."""
    return cluster.client(retries={"total_max_attempts": 1})


@pytest.fixture(scope="module")
def shared(db: Any) -> str:
    return str(make(db, "shared", TYPES, keys("pk"), VectorIndexes=[vector_index(), FILTERED],
                    GlobalSecondaryIndexes=[index("by-shop", keys("shop"))]))


def test_description(db: Any, shared: str) -> None:
    table = describe(db, shared)
    assert definitions(table) == [vector_index(), FILTERED]
    assert [(x["IndexStatus"], x["IndexArn"]) for x in table["VectorIndexes"]] == [
        ("ACTIVE", f"{table['TableArn']}/index/{name}") for name in ("near", "filtered")]
    assert table["AttributeDefinitions"] == attributes(**TYPES)
    assert [x["IndexName"] for x in table["GlobalSecondaryIndexes"]] == ["by-shop"]


@pytest.mark.parametrize(("indexes", "defined", "more", "text"), [
    ([], "", {}, "List of VectorIndexes is empty"),
    ([vector_index()], "", {"BillingMode": "PROVISIONED", "ProvisionedThroughput": UNITS}, ON_DEMAND),
    ([vector_index(f"near{n}") for n in range(6)], "", {}, TOO_MANY),
    *(([vector_index(Dimensions=n)], "", {}, "Number of dimensions must be between 1 and 4096 inclusive.") for n in (4097, 2**32 + 2)),
    ([vector_index()] * 2, "", {}, "Duplicate index name: near"),
    ([vector_index()], "", {"GlobalSecondaryIndexes": [index("near", keys("pk"))]}, "Duplicate index name: near"),
    ([vector_index(), vector_index("other", Dimensions=3)], "", {}, DIMENSIONS),
    ([vector_index()], "v", {}, DEFINED.format("v")),
    ([vector_index()], "a", {}, "Some AttributeDefinitions are not used. AttributeDefinitions: [pk, a], keys used: [pk]"),
    ([vector_index(Projection={})], "", {}, "Unknown ProjectionType: null"),
    ([FILTERED], "", {}, UNDEFINED),
    ([vector_index(SearchSchema=elements("HASH", *"ab"))], "ab", {}, ELEMENTS.format(2, "HASH", 1)),
    ([vector_index(SearchSchema=elements("INLINE_FILTER", *"abcdefghijklmnopqrs"))], "abcdefghijklmnopqrs", {},
     ELEMENTS.format(19, "INLINE_FILTER", 18)),
    ([vector_index(SearchSchema=elements("HASH", "a") + elements("INLINE_FILTER", "a"))], "a", {}, "SearchSchema contains a duplicate AttributeName"),
])
def test_invalid_tables(db: Any, indexes: list[Json], defined: str, more: Json, text: str) -> None:
    assert refusal(db.create_table, TableName="invalid", KeySchema=keys("pk"), AttributeDefinitions=attributes(pk="S", **dict.fromkeys(defined, "S")),
                   VectorIndexes=indexes, **{"BillingMode": "PAY_PER_REQUEST", **more}) == invalid(text)


def test_invalid_updates(once: Any, shared: str) -> None:
    def update(*actions: Json, **more: Any) -> Any:
        return refusal(once.update_table, TableName=shared, VectorIndexUpdates=actions, **more)

    create, delete = {"Create": vector_index("new")}, {"Delete": {"IndexName": "near"}}
    exists = ("ValidationException", "Attempting to create an index which already exists")
    assert update({}) == invalid("One of VectorIndexUpdate.Create, VectorIndexUpdate.Delete must not be null")
    assert update(create | delete) == invalid("Only one vector index action is allowed per VectorIndexUpdate object")
    assert update(create, delete) == update(create, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-shop"}}]) == ONE_AT_A_TIME
    assert update({"Create": vector_index()}) == update({"Create": vector_index("by-shop")}) == exists
    assert update(GlobalSecondaryIndexUpdates=[{"Create": index("near", keys("pk"))}], AttributeDefinitions=attributes(pk="S")) == exists
    assert update({"Create": vector_index("new", Dimensions=3)}) == invalid(DIMENSIONS)
    assert update({"Create": FILTERED | {"IndexName": "new"}}) == invalid(UNDEFINED)
    for name in TYPES:
        assert update({"Create": vector_index("new", name)}) == invalid(DEFINED.format(name))
    scalar = {"AttributeDefinitions": attributes(v="S")}
    assert update({"Create": vector_index("new", "w", SearchSchema=elements("HASH", "v"))}, **scalar) == invalid(DEFINED.format("v"))
    assert update(GlobalSecondaryIndexUpdates=[{"Create": index("new", keys("v"))}], **scalar) == invalid(
        "Attributes cannot be redefined. Please check that your attribute has the same type as previously defined. "
        "Existing schema: VectorIndexSchema:[VectorAttribute: key{v:L:2}] New schema: Schema:[SchemaElement: key{v:S:HASH}]")
    assert update(BillingMode="PROVISIONED", ProvisionedThroughput=UNITS) == invalid("Tables with vector indexes must be in PAY_PER_REQUEST mode")
    assert update({"Delete": {"IndexName": "by-shop"}}) == ("ResourceNotFoundException", "Requested resource not found: Index by-shop for table shared")
    for action in (delete, {"Update": {"IndexName": "near", "OnDemandThroughput": {"MaxReadRequestUnits": 5}}}):
        assert update(GlobalSecondaryIndexUpdates=[action])[0] == "ResourceNotFoundException"


def test_it_is_no_secondary_index(cluster: Cluster, db: Any, shared: str) -> None:
    near = {"TableName": shared, "IndexName": "near"}
    no_scan = ("ValidationException", "Scan operation not supported on this index type")
    assert refusal(db.scan, **near) == refusal(db.execute_statement, Statement="SELECT * FROM shared.filtered WHERE shop = 'a'") == no_scan
    assert refusal(db.query, **near, KeyConditionExpression="pk = :k", ExpressionAttributeValues={":k": {"S": "a"}}) == (
        "ValidationException", "Query operation not supported on this index type.")
    assert refusal(db.update_contributor_insights, **near, ContributorInsightsAction="ENABLE")[0] == "ResourceNotFoundException"
    hot = cluster.tercet("hot", f"{shared}/near", "--data", cluster.data, check=False)
    assert hot.returncode == 1 and "is a vector index" in hot.stderr and "update-contributor-insights" not in hot.stderr
    assert refusal(cluster.client(service="application-autoscaling").register_scalable_target, ServiceNamespace="dynamodb", MinCapacity=1,
                   MaxCapacity=2, ResourceId="table/shared/index/near", ScalableDimension="dynamodb:index:ReadCapacityUnits")[0] == "ValidationException"


def test_an_index_is_added_and_deleted(db: Any) -> None:
    table = make(db, "later", {"pk": "S"}, keys("pk"), "PROVISIONED", ProvisionedThroughput=UNITS)
    for item in (point("a", 2, 2), point("b", 1, 1), point("x", 1), point("y", 1, 1) | {"year": {"S": "old"}}, {"pk": {"S": "z"}}):
        db.put_item(TableName=table, Item=item)
    wanted = vector_index(SearchSchema=elements("INLINE_FILTER", "year"))
    create = {"TableName": table, "VectorIndexUpdates": [{"Create": wanted}], "AttributeDefinitions": attributes(year="N")}
    assert refusal(db.update_table, **create) == invalid(ON_DEMAND)
    started = db.update_table(**create, BillingMode="PAY_PER_REQUEST")["TableDescription"]
    assert (started["TableStatus"], started["VectorIndexes"][0]["IndexStatus"]) == ("UPDATING", "CREATING")
    assert definitions(started) == [wanted | {"Backfilling": False}]
    assert definitions(settled(db, table)) == [wanted]
    wait_for_nearest(db, table, "ba")
    db.update_table(TableName=table, VectorIndexUpdates=[{"Delete": {"IndexName": "near"}}])
    after = settled(db, table)
    assert "VectorIndexes" not in after and after["AttributeDefinitions"] == attributes(pk="S")
    db.put_item(TableName=table, Item=point("a", 1))
    db.batch_write_item(RequestItems={table: [{"PutRequest": {"Item": point("b", 1)}}]})
    db.update_table(TableName=table, BillingMode="PROVISIONED", ProvisionedThroughput=UNITS)


def test_write_capacity(db: Any) -> None:
    table = make(db, "costs", {"pk": "S"}, keys("pk"), OnDemandThroughput={"MaxWriteRequestUnits": 200},
                 VectorIndexes=[vector_index(Dimensions=300, Projection={"ProjectionType": "KEYS_ONLY"})])
    row_bytes = 4 * 300 + len("v") + len("pk") + 1

    def cost(call: Any, detail: str = "INDEXES", **request: Any) -> tuple[float, float]:
        """Return the write units, and the number of index rows that were charged."""
        c = call(**request, ReturnConsumedCapacity=detail)["ConsumedCapacity"]
        [c] = c if isinstance(c, list) else [c]
        assert "GlobalSecondaryIndexes" not in c and c.get("Table", c)["CapacityUnits"] == c["CapacityUnits"]
        return c["CapacityUnits"], c["VectorIndexes"]["near"]["VectorWriteRequestBytes"] / row_bytes if "VectorIndexes" in c else 0

    def put(pk: str) -> Json:
        return {"TableName": table, "Item": point(pk, *[1] * 300)}

    def insert(pk: str) -> Json:
        return {"Statement": f"INSERT INTO costs VALUE {{'pk': '{pk}', 'v': ?}}", "Parameters": [vector(*[1] * 300)]}

    first = {"TableName": table, "Key": {"pk": {"S": "a"}}}
    assert cost(db.put_item, **put("a")) == (1, 1)
    assert cost(db.put_item, "TOTAL", **put("b")) == (1, 0)
    assert cost(db.update_item, **first, UpdateExpression="SET unprojected = pk") == (1, 0)
    assert cost(db.update_item, **first, UpdateExpression="SET v[0] = v[0] + v[1]") == (1, 1)
    assert cost(db.delete_item, **first) == (1, 1)
    assert cost(db.batch_write_item, RequestItems={table: [{"PutRequest": {"Item": put(pk)["Item"]}} for pk in "cd"]}) == (2, 2)
    assert cost(db.transact_write_items, TransactItems=[{"Put": put(pk)} for pk in "ef"]) == (4, 2)
    assert cost(db.execute_statement, **insert("g")) == (1, 1)
    assert cost(db.batch_execute_statement, Statements=[insert(pk) for pk in "hi"]) == (2, 2)
    assert cost(db.execute_transaction, TransactStatements=[insert(pk) for pk in "jk"]) == (4, 2)


@pytest.mark.parametrize(("name", "value", "text"), [
    ("v", vector(1), "Invalid size for parameter v, Expected: 2, Actual: 1 IndexName: filtered"),
    ("v", {"NS": ["1", "2"]}, "Invalid type for parameter v, Expected: 32-bit floating point number list IndexName: filtered"),
    ("v", {"L": [{"N": "1"}, {"S": "2"}]}, "Invalid type for parameter v[1], Expected: 32-bit floating point number, Actual: S. IndexName: filtered"),
    ("v", vector(1, 1e39), "v[1]"),
    ("year", {"S": "old"}, "IndexName: filtered"),
])
def test_an_invalid_write_changes_nothing(db: Any, shared: str, name: str, value: Json, text: str) -> None:
    good, bad = point("good", 1, 2), point("bad", 1, 2) | {name: value}
    update = {"TableName": shared, "Key": {"pk": bad["pk"]}, "UpdateExpression": "SET #a = :v", "ExpressionAttributeNames": {"#a": name},
              "ExpressionAttributeValues": {":v": value}}
    for code, message in (
        refusal(db.put_item, TableName=shared, Item=bad),
        refusal(db.update_item, **update),
        refusal(db.batch_write_item, RequestItems={shared: [{"PutRequest": {"Item": item}} for item in (good, bad)]}),
        refusal(db.execute_statement, Statement=f"INSERT INTO shared VALUE {{'pk': 'bad', '{name}': ?}}", Parameters=[value]),
    ):
        assert code == "ValidationException" and text in message
    for action in ({"Put": {"TableName": shared, "Item": bad}}, {"Update": update}):
        with pytest.raises(db.exceptions.TransactionCanceledException) as e:
            db.transact_write_items(TransactItems=[{"Put": {"TableName": shared, "Item": good}}, action])
        assert text in e.value.response["CancellationReasons"][1]["Message"]
    assert count_rows(db, shared) == 0


def test_an_idle_router_checks_a_batch_against_a_new_index(cluster: Cluster) -> None:
    db, idle = cluster.client(0), cluster.client(1)
    table = make(db, "unseen", {"pk": "S"}, keys("pk"))
    idle.put_item(TableName=table, Item=point("old", 1, 1))
    db.update_table(TableName=table, VectorIndexUpdates=[{"Create": vector_index()}])
    settled(db, table)
    batch = {table: [{"PutRequest": {"Item": item}} for item in (point("good", 1, 2), point("bad", 1))]}
    assert refusal(idle.batch_write_item, RequestItems=batch)[0] == "ValidationException"
    assert "Item" not in db.get_item(TableName=table, Key={"pk": {"S": "good"}}, ConsistentRead=True)


def long(*parts: object) -> str:
    return "-".join(map(str, parts)).ljust(255, "_")


def largest_table() -> Json:
    """Return the CreateTable request with the most indexes and attributes, and the longest names."""
    local = [index(long("local", i), keys(long("pk"), sort=[long("local", i)]), "KEYS_ONLY") for i in range(5)]
    secondary = [index(long("global", i), keys(*(long("hash", i, k) for k in range(4)), sort=[long("sort", i, k) for k in range(4)]),
                       "INCLUDE", [long("included", i, k) for k in range(5)]) for i in range(20)]
    vectors = [vector_index(long("near", i), long("v", i), Dimensions=4096, SearchSchema=(
        elements("INLINE_FILTER", *(long("filter", i, k) for k in range(18))) + elements("HASH", long("shop", i)))) for i in range(5)]
    names = {long("sk")} | {e["AttributeName"] for x in local + secondary + vectors for e in x.get("KeySchema") or x["SearchSchema"]}
    return {"TableName": long("largest"), "KeySchema": keys(long("pk"), sort=[long("sk")]), "BillingMode": "PAY_PER_REQUEST",
            "AttributeDefinitions": attributes(**dict.fromkeys(sorted(names), "S")),
            "LocalSecondaryIndexes": local, "GlobalSecondaryIndexes": secondary, "VectorIndexes": vectors}


def test_the_largest_table(cluster: Cluster, db: Any) -> None:
    request = largest_table()
    table, vectors = request["TableName"], request["VectorIndexes"]
    assert definitions(db.create_table(**request)["TableDescription"]) == vectors
    assert settled(db, table)["AttributeDefinitions"] == request["AttributeDefinitions"]
    assert refusal(db.update_table, TableName=table, VectorIndexUpdates=[{"Create": vector_index()}]) == invalid(TOO_MANY)

    # A zero takes less room in an item than in a packed vector, so the index rows are larger than the largest item.
    item = {a["AttributeName"]: {"S": "x"} for a in request["AttributeDefinitions"]} | {long("v", i): vector(*[0] * 4096) for i in range(5)}
    item["text"] = {"S": "x" * 299_000}
    cost = db.put_item(TableName=table, Item=item, ReturnConsumedCapacity="INDEXES")["ConsumedCapacity"]
    assert cost["Table"]["CapacityUnits"] == 399
    assert [len(cost[kind]) for kind in ("LocalSecondaryIndexes", "GlobalSecondaryIndexes", "VectorIndexes")] == [5, 20, 5]
    assert all(c["VectorWriteRequestBytes"] > 400 * 1024 for c in cost["VectorIndexes"].values())
    moved = {name: {"S": "y"} for name in item if name.startswith(("shop", "hash", "local"))}
    db.transact_write_items(TransactItems=[{"Put": {"TableName": table, "Item": item | moved}}])

    db.update_table(TableName=table, VectorIndexUpdates=[{"Delete": {"IndexName": vectors[4]["IndexName"]}}])
    settled(db, table)
    db.update_table(TableName=table, VectorIndexUpdates=[{"Create": vectors[4]}], AttributeDefinitions=request["AttributeDefinitions"])
    assert definitions(settled(db, table)) == vectors
    wait_for("the rows to be counted", 120, lambda: [x["ItemCount"] for x in describe(db, table)["VectorIndexes"]] == [1] * 5)
    with cluster.all_zones():
        status, groups = cluster.scrub()
    assert status == 0 and all(f"equal: 1 rows of index near-{i}" in str(groups) for i in range(5)), groups
