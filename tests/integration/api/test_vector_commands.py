"""The commands that create, show and copy a table with a vector index."""
import json
import os
import subprocess

import pytest

from conftest import BIN, KEY, REGION, SECRET
from waiting import wait_for

ENV = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | {
    "AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION}
INDEX = {"IndexName": "near", "VectorAttribute": {"AttributeName": "v"}, "Dimensions": 2, "DistanceFunction": "EUCLIDEAN",
         "Projection": {"ProjectionType": "KEYS_ONLY"},
         "SearchSchema": [{"AttributeName": "price", "SearchSchemaElementType": "INLINE_FILTER"}, {"AttributeName": "shop", "SearchSchemaElementType": "HASH"}]}


@pytest.fixture
def tercet(cluster, tmp_path):
    def run(*args, status=0):
        done = subprocess.run([BIN / "tercet", *args, "--endpoint", cluster.endpoints[0]], cwd=tmp_path, env=ENV, capture_output=True, text=True, timeout=120)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stderr if status else done.stdout
    return run


@pytest.fixture
def template(tercet, tmp_path):
    def apply(name, index=INDEX, kind="Table", status=0, **more):
        properties = {"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "VectorIndexes": [index],
                      "AttributeDefinitions": [{"AttributeName": n, "AttributeType": t} for n, t in {"id": "S", "shop": "S", "price": "N"}.items()]}
        (tmp_path / "t.json").write_text(json.dumps({"Resources": {name: {"Type": f"AWS::DynamoDB::{kind}", "Properties": properties | more}}}))
        return tercet("template", "t.json", status=status)
    return apply


def test_templates_create_and_compare_the_index(template, db):
    template("Plain", INDEX | {"Dimensions": "2"})
    template("World", kind="GlobalTable", Replicas=[{"Region": REGION}])
    for name in ("Plain", "World"):
        [index] = db.describe_table(TableName=name)["Table"]["VectorIndexes"]
        assert index == index | INDEX | {"IndexStatus": "ACTIVE"}
    template("Plain", INDEX | {"SearchSchema": INDEX["SearchSchema"][::-1]})
    for change in ({"Dimensions": 3}, {"DistanceFunction": "COSINE"}, {"VectorAttribute": {"AttributeName": "w"}}, {"SearchSchema": []},
                   {"Projection": {"ProjectionType": "ALL"}}):
        assert "the vector index near is v (2 dimensions, EUCLIDEAN), price (N, INLINE_FILTER), shop (S, HASH)" in template("Plain", INDEX | change, status=1)
    assert "absent in the template" in template("Plain", VectorIndexes=[], status=1)


def test_commands_show_the_index(template, tercet, cluster):
    template("Shown")
    assert "near (vector)" in cluster.tercet("tables", "--data", cluster.data).stdout
    assert json.loads(tercet("sql", "--json", r"\describe Shown").splitlines()[1]) == {
        "name": "near", "kind": "vector index", "partition_key": "shop (S)", "projection": "KEYS_ONLY", "vector": "v (2 dimensions, EUCLIDEAN)",
        "filters": "price (N)"}


def test_import_and_export(template, tercet, db, tmp_path):
    template("First")
    template("Second")
    (tmp_path / "good.jsonl").write_text('{"id": "a", "shop": "s", "v": [3, 4]}\n')
    (tmp_path / "bad.jsonl").write_text('{"id": "b", "shop": "s", "v": [3]}\n')
    tercet("import", "good.jsonl", "--table", "First")
    assert "Invalid size for parameter v" in tercet("import", "bad.jsonl", "--table", "First", status=1)
    tercet("export", "First", "--to", "dump")
    tercet("import", "dump", "--table", "Second")
    hits = wait_for("the index", 60, lambda: db.search_vectors(
        TableName="Second", IndexName="near", SearchVector=[{"N": "0"}] * 2, TopK=5,
        SearchConditionExpression="shop = :s", ExpressionAttributeValues={":s": {"S": "s"}})["SearchResults"])
    assert [(hit["Item"]["id"]["S"], hit["Score"]) for hit in hits] == [("a", 5)]


def test_import_into_a_table_with_ninety_filters_that_may_be_empty(template, tercet, db, tmp_path):
    names = [f"f{i:02}" for i in range(90)]
    indexes = [INDEX | {"IndexName": f"near{i}", "SearchSchema": [{"AttributeName": n, "SearchSchemaElementType": "INLINE_FILTER"} for n in names[i::5]]}
               for i in range(5)]
    template("Wide", VectorIndexes=indexes, AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in [*names, "id"]])
    (tmp_path / "wide.jsonl").write_text('{"id": "a", "f00": "", "f89": "", "v": [3, 4]}\n')
    tercet("import", "wide.jsonl", "--table", "Wide")
    assert db.get_item(TableName="Wide", Key={"id": {"S": "a"}}, ConsistentRead=True)["Item"]["f89"] == {"S": ""}
