"""Migrates tables with vector indexes from Tercet and from dynoxide."""
import random
import uuid

import pytest

from conftest import put_all, start
from migration import READY, STREAM, Migration, create, describe, difference, scan, sides
from migration_servers import Dynoxide
from waiting import wait_for

PLAIN = {"IndexName": "anywhere", "VectorAttribute": {"AttributeName": "v"}, "Dimensions": 3, "DistanceFunction": "COSINE",
         "Projection": {"ProjectionType": "KEYS_ONLY"}}
BY_SHOP = PLAIN | {"IndexName": "by-shop", "DistanceFunction": "EUCLIDEAN", "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["title"]},
                   "SearchSchema": [{"AttributeName": "price", "SearchSchemaElementType": "INLINE_FILTER"},
                                    {"AttributeName": "shop", "SearchSchemaElementType": "HASH"}]}


@pytest.fixture(scope="module")
def target(request):
    yield from start(request, "--test")


@pytest.fixture(scope="module", params=["tercet", "dynoxide"])
def source(request, target):
    if request.param == "tercet":
        yield from start(request, "--test")
    else:
        with Dynoxide() as dynoxide:
            yield dynoxide


@pytest.fixture
def migration(tmp_path):
    with Migration(tmp_path) as commands:
        yield commands


@pytest.fixture
def name():
    """A short name, because dynoxide puts it in a shard's ID, which the API limits to 65 characters."""
    return f"vectors-{uuid.uuid4().hex[:8]}"


def item(n, dimensions=3):
    rng = random.Random(n)
    return {"pk": {"S": str(n)}, "shop": {"S": "ab"[n % 2]}, "price": {"N": str(n)}, "title": {"S": f"Item {n}"},
            "v": {"L": [{"N": str(rng.randrange(1000))} for _ in range(dimensions)]}}


def nearest(db, table):
    searches = [{"IndexName": "anywhere"}, {"IndexName": "by-shop", "SearchConditionExpression": "shop = :s", "ExpressionAttributeValues": {":s": {"S": "a"}}}]
    return [(hit["Item"], f"{hit['Score']:.4g}") for search in searches
            for hit in db.search_vectors(TableName=table, SearchVector=item(-99)["v"]["L"], TopK=10, **search)["SearchResults"]]


def test_the_indexes_carry_over(migration, source, target, name):
    old, new = source.client(), target.client()
    create(old, name, indexed={"shop": "S", "price": "N"}, VectorIndexes=[PLAIN, BY_SHOP], StreamSpecification=STREAM)
    put_all(old, name, [item(n) for n in range(60)])
    report = " ".join(migration.run("check", name, *sides(source, target)).stdout.split())
    assert "by-shop on v (3 dimensions, EUCLIDEAN), price (N, filter), shop (S), projecting INCLUDE title" in report
    assert READY in migration.run("copy", name, *sides(source, target), "--no-follow").stdout
    for found, wanted in zip(describe(new, name)["VectorIndexes"], [PLAIN, BY_SHOP], strict=True):
        assert found == found | wanted
    wait_for("equal search results", 60, lambda: len(hits := nearest(new, name)) == 20 and hits == nearest(old, name))


def test_a_target_with_another_index_is_refused(migration, source, target, name):
    create(source.client(), name, VectorIndexes=[PLAIN], StreamSpecification=STREAM)
    create(target.client(), name, VectorIndexes=[PLAIN | {"Dimensions": 4}])
    for command in (["check"], ["copy", "--no-follow"]):
        assert "but v (4 dimensions, COSINE)" in " ".join(migration.run(*command, name, *sides(source, target), code=1).output.split())


def test_an_invalid_vector_is_rejected_until_it_is_corrected(migration, source, target, name):
    old, new = source.client(), target.client()
    create(old, name, StreamSpecification=STREAM)
    put_all(old, name, [item(n, dimensions=2 if n == 7 else 3) for n in range(30)])
    old.update_table(TableName=name, VectorIndexUpdates=[{"Create": PLAIN}])
    copy = migration.run("copy", name, *sides(source, target), "--no-follow", code=1)
    assert ("rejected", name, {"pk": {"S": "7"}}) in copy.findings and "Invalid size for parameter v" in copy.stdout
    assert len(scan(new, name)) == 29 and not migration.status()["ready"]
    old.put_item(TableName=name, Item=item(7))
    assert READY in migration.run("copy", "--no-follow").stdout
    assert not difference(scan(old, name), scan(new, name))
