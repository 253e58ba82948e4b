#!/usr/bin/env python3
"""Finds Debian packages by the meaning of their summaries. docs/using/vector-search.md explains how to run it."""
import argparse
import os
import sys
import time
from collections.abc import Iterable
from typing import Any

import botocore.exceptions
import demo
import embeddings

TABLE, INDEX = "packages", "by-meaning"
BATCH = 25


def numbers(vector: Iterable[Any]) -> list[dict[str, str]]:
    return [{"N": str(x)} for x in vector]


def create(db: Any) -> None:
    try:
        db.create_table(
            TableName=TABLE, BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "package", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in [("package", "S"), ("category", "S"), ("installed_kb", "N")]],
            VectorIndexes=[{
                "IndexName": INDEX, "VectorAttribute": {"AttributeName": "embedding"}, "Dimensions": embeddings.DIMENSIONS, "DistanceFunction": "COSINE",
                "SearchSchema": [{"AttributeName": name, "SearchSchemaElementType": "INLINE_FILTER"} for name in ("category", "installed_kb")],
                "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["summary"]}}])
    except db.exceptions.ResourceInUseException:
        if INDEX not in [index["IndexName"] for index in db.describe_table(TableName=TABLE)["Table"].get("VectorIndexes", [])]:
            sys.exit(f"The table {TABLE} exists without the index {INDEX}. Delete the table, or use another cluster.")
    db.get_waiter("table_exists").wait(TableName=TABLE, WaiterConfig={"Delay": 1, "MaxAttempts": 60})


def item(package: dict[str, str], vector: Iterable[Any]) -> dict[str, Any]:
    return {"package": {"S": package["Package"]}, "summary": {"S": embeddings.summary(package)}, "embedding": {"L": numbers(vector)},
            "category": {"S": package.get("Section", "unknown")}, "installed_kb": {"N": package.get("Installed-Size", "0")}}


def load(db: Any, count: int) -> None:
    create(db)
    packages = embeddings.sample(count or None)
    if not packages:
        sys.exit("This machine's package index is empty. Run `sudo apt-get update`.")
    print(f"Embedding the summaries of {len(packages):,} packages with {embeddings.MODEL}.", flush=True)
    pairs = list(zip(packages, embeddings.embed([embeddings.summary(p) for p in packages])))
    for at in range(0, len(pairs), BATCH):
        left = {TABLE: [{"PutRequest": {"Item": item(*pair)}} for pair in pairs[at:at + BATCH]]}
        while left := db.batch_write_item(RequestItems=left)["UnprocessedItems"]:
            time.sleep(0.1)
        embeddings.progress("Wrote", min(at + BATCH, len(pairs)), len(pairs))
    print(f"Loaded {len(pairs):,} packages into the table {TABLE}.")


def find(db: Any, text: str, category: str | None, top: int) -> None:
    condition = {"SearchConditionExpression": "category = :c", "ExpressionAttributeValues": {":c": {"S": category}}} if category else {}
    hits = db.search_vectors(TableName=TABLE, IndexName=INDEX, SearchVector=numbers(embeddings.embed([text])[0]), TopK=top, **condition)["SearchResults"]
    for hit in hits:
        print(f"{hit['Score']:.3f}  {hit['Item']['package']['S']:<28} {hit['Item']['summary']['S']}")
    if not hits:
        print("No package matches.")


def main() -> None:
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument("--endpoint", default=os.environ.get("AWS_ENDPOINT_URL", "http://127.0.0.1:8000"), help="a local cluster (default: %(default)s)")
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    loading = commands.add_parser("load", parents=[common], help="create the table, and write the packages with their vectors")
    loading.add_argument("--count", type=int, default=5000, help="the number of packages, or 0 for all (default: %(default)s)")
    finding = commands.add_parser("find", parents=[common], help="print the packages that are nearest to a text")
    finding.add_argument("text")
    finding.add_argument("--category", help="search only this section of Debian, such as games")
    finding.add_argument("--top", type=int, default=3, help="the number of results (default: %(default)s)")
    options = parser.parse_args()
    db = demo.client(options.endpoint)
    if not hasattr(db, "search_vectors"):
        sys.exit("This version of boto3 has no vector search. Install tools/demo/requirements.txt.")
    try:
        if options.command == "find":
            find(db, options.text, options.category, options.top)
        elif options.count >= 0:
            load(db, options.count)
        else:
            parser.error("--count must not be negative")
    except db.exceptions.ResourceNotFoundException:
        sys.exit(f"The table {TABLE} does not exist. Run the load command first.")
    except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
