"""Tercet's responses match those recorded from DynamoDB (recorded.py), except in the rows that document a difference."""
import pytest

from conftest import make_table, wait_for
from recorded import HASH_ONLY, N5, ROWS, TABLE, UNITS, index
from recorded_answers import FACTS
from wire import call, exchange


@pytest.fixture(scope="module")
def tables(cluster):
    db = cluster.client()
    db.create_table(TableName=TABLE, BillingMode="PAY_PER_REQUEST",
                    AttributeDefinitions=[{"AttributeName": a, "AttributeType": "S"} for a in ("pk", "sk", "lk", "gk")],
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
                    LocalSecondaryIndexes=[index("lsi", "pk:HASH lk:RANGE", {"ProjectionType": "KEYS_ONLY"})],
                    GlobalSecondaryIndexes=[index("gsi", "gk:HASH", {"ProjectionType": "KEYS_ONLY"})])
    make_table(db, HASH_ONLY)
    make_table(db, UNITS, BillingMode="PROVISIONED", ProvisionedThroughput=N5, DeletionProtectionEnabled=True)
    db.update_time_to_live(TableName=UNITS, TimeToLiveSpecification={"Enabled": True, "AttributeName": "t"})
    wait_for("the table is ACTIVE", 30, lambda: db.describe_table(TableName=TABLE)["Table"]["TableStatus"] == "ACTIVE")
    db.put_item(TableName=TABLE, Item={k: {"S": "a"} for k in ("pk", "sk", "lk", "gk", "secret")})
    yield cluster
    db.update_table(TableName=UNITS, DeletionProtectionEnabled=False)


def answer_of(cluster, row):
    answer = exchange(cluster.port, call(row.operation, row.body))
    return (None, "") if answer.status == 200 else (answer.error[1], answer.error[2])


@pytest.mark.parametrize("row", [pytest.param(r, id=f"{r.operation}: {r.what}") for rows in ROWS.values() for r in rows])
def test_recorded(tables, row):
    error, text = answer_of(tables, row)
    begins, _, ends = row.text.partition("...")
    same = error == row.error and (text == row.text or "..." in row.text and text.startswith(begins) and text.endswith(ends))
    assert same != bool(row.differs), f"\n  answers  {error}: {text}\n  recorded {row.error}: {row.text}"


def member(answer, path):
    for name in path.split("."):
        answer = answer.get(name) if answer is not None else None
    return answer


@pytest.mark.parametrize("fact", [pytest.param(f, id=f"{part}: {f.what}") for part, facts in FACTS.items() for f in facts])
def test_recorded_answer(tables, fact):
    for operation, body in fact.requests:
        answer = exchange(tables.port, call(operation, body))
        assert answer.status == 200, answer.error
    assert {path: member(answer.json, path) for path in fact.answer} == fact.answer
