"""The faults of test mode, as boto3 sees them, and the commands of docs/using/faults.md."""
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import botocore.exceptions
import pytest

import test_vector_search as vectors
from conftest import BIN, SANITIZER_ENV, count_rows, start
from waiting import wait_for

GUIDE = pathlib.Path(__file__).parents[3] / "docs/using/faults.md"
HOUR_MS = 3_600_000
DAY_S = 86_400
KINDS = ["Throttle", "Unprocessed", "Latency", "ErrorAfterWrite", "StaleRead", "Conflict"]


class Rejected(Exception):
    pass


def post(cluster, name, **parameters):
    request = urllib.request.Request(f"{cluster.endpoints[0]}/_tercet/{name}", json.dumps(parameters).encode())
    try:
        with urllib.request.urlopen(request, timeout=120) as response:
            return json.load(response)
    except urllib.error.HTTPError as e:
        raise Rejected(f"{e.code} {e.read().decode()}") from None


def create_table(db, name, *, indexed=False, **more):
    attributes = [{"AttributeName": "pk", "AttributeType": "S"}, {"AttributeName": "sk", "AttributeType": "N"}]
    if indexed:
        attributes.append({"AttributeName": "g", "AttributeType": "S"})
        more["GlobalSecondaryIndexes"] = [
            {"IndexName": "by-g", "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}], "Projection": {"ProjectionType": "KEYS_ONLY"}}]
    if "ProvisionedThroughput" not in more:
        more["BillingMode"] = "PAY_PER_REQUEST"
    db.create_table(TableName=name, AttributeDefinitions=attributes, **more,
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}])
    if indexed:
        db.update_time_to_live(TableName=name, TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})


@pytest.fixture(scope="module")
def mode(request):
    """A cluster in test mode, with the tables `one` (on demand), `two` (provisioned) and `sessions` (index, stream and TTL)."""
    for cluster in start(request, "--test"):
        db = cluster.client()
        create_table(db, "one")
        create_table(db, "two", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
        create_table(db, "sessions", indexed=True, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        yield cluster


@pytest.fixture
def db(mode):
    """A client that does not retry, for empty tables without faults."""
    post(mode, "RemoveFaults")
    post(mode, "Reset")
    return mode.client(retries={"total_max_attempts": 1}, read_timeout=60)


@pytest.fixture
def add(mode, db):
    return lambda kind, **parameters: post(mode, "AddFault", Kind=kind, **parameters)["Fault"]["Id"]


def fired(mode):
    return [fault["Fired"] for fault in post(mode, "ListFaults")["Faults"]]


def key(sk, pk="p"):
    return {"pk": {"S": pk}, "sk": {"N": str(sk)}}


def item(sk, pk="p", **numbers):
    return {**key(sk, pk), **{name: {"N": str(n)} for name, n in numbers.items()}}


def session(sk, expires=None):
    return {**item(sk, f"p{sk}", **({"expires": expires} if expires else {})), "g": {"S": "g"}}


def puts(*sks):
    return [{"PutRequest": {"Item": item(sk)}} for sk in sks]


def stored(db, table):
    return sorted(int(i["sk"]["N"]) for i in db.scan(TableName=table, ConsistentRead=True)["Items"])


def failure(call, **parameters):
    with pytest.raises(botocore.exceptions.ClientError) as caught:
        call(**parameters)
    return caught.value.response


def code(call, **parameters):
    return failure(call, **parameters)["Error"]["Code"]


def reasons(call, **parameters):
    response = failure(call, **parameters)
    assert response["Error"]["Code"] == "TransactionCanceledException"
    return [reason["Code"] for reason in response["CancellationReasons"]]


def insert(table, sk):
    return {"Statement": f"INSERT INTO \"{table}\" VALUE {{'pk': 'p', 'sk': {sk}}}"}


def select(table, sk):
    return {"Statement": f"SELECT * FROM \"{table}\" WHERE pk = 'p' AND sk = {sk}"}


def writes(db, table):
    """{operation: a call that writes the item with sk 1, or for DeleteItem deletes it}"""
    return {
        "PutItem": lambda: db.put_item(TableName=table, Item=item(1)),
        "UpdateItem": lambda: db.update_item(TableName=table, Key=key(1)),
        "DeleteItem": lambda: db.delete_item(TableName=table, Key=key(1)),
        "BatchWriteItem": lambda: db.batch_write_item(RequestItems={table: puts(1)}),
        "TransactWriteItems": lambda: db.transact_write_items(TransactItems=[{"Put": {"TableName": table, "Item": item(1)}}]),
        "ExecuteStatement": lambda: db.execute_statement(**insert(table, 1)),
        "BatchExecuteStatement": lambda: db.batch_execute_statement(Statements=[insert(table, 1)]),
        "ExecuteTransaction": lambda: db.execute_transaction(TransactStatements=[insert(table, 1)]),
    }


def query(db, table, **more):
    values = {":p": {"S": "p"}, **more.pop("values", {})}
    return db.query(TableName=table, KeyConditionExpression="pk = :p", ExpressionAttributeValues=values, **more)


def reads(db, table):
    return {
        "GetItem": lambda: db.get_item(TableName=table, Key=key(1)),
        "Query": lambda: query(db, table),
        "Scan": lambda: db.scan(TableName=table),
        "BatchGetItem": lambda: db.batch_get_item(RequestItems={table: {"Keys": [key(1)]}}),
        "TransactGetItems": lambda: db.transact_get_items(TransactItems=[{"Get": {"TableName": table, "Key": key(1)}}]),
    }


def test_the_guide(mode, tmp_path):
    def blocks(language):
        return re.findall(rf"^```{language}\n(.*?)^```", GUIDE.read_text(), re.M | re.S)
    script = "".join(blocks("sh")).replace("http://127.0.0.1:8000", mode.endpoints[0])
    env = {"PATH": f"{BIN}:{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}", "HOME": str(tmp_path), **SANITIZER_ENV}
    done = subprocess.run(["bash", "-euxc", script], cwd=tmp_path, env=env, capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert len(blocks("text")) == 2
    for expected in blocks("text"):
        assert re.sub(r"fault \d+", "fault", expected) in re.sub(r"fault \d+", "fault", done.stdout), done.stdout


# ---- throttling, and the selection of requests

@pytest.mark.parametrize(("table", "exception", "reason"), [("one", "ThrottlingException", "ThrottlingError"),
                                                            ("two", "ProvisionedThroughputExceededException", "ProvisionedThroughputExceeded")])
def test_every_operation_is_throttled(mode, db, add, table, exception, reason):
    calls = {**writes(db, table), **reads(db, table)}
    for operation, call in calls.items():
        add("Throttle", TableName=table, Operation=operation, Count=1)
        if "Transact" in operation:
            assert reasons(call) == [reason]
        elif operation == "BatchExecuteStatement":
            assert call()["Responses"][0]["Error"]["Code"] == reason
        else:
            assert code(call) == exception
    assert stored(db, table) == []
    assert fired(mode) == [1] * 13


def test_throttling_names_its_reason_and_the_sdk_retries_it(mode, db, add):
    arn = db.describe_table(TableName="two")["Table"]["TableArn"]
    add("Throttle", TableName=arn, Count=2)
    response = failure(db.put_item, TableName=arn, Item=item(1))
    assert response["ThrottlingReasons"] == [{"reason": "TableWriteKeyRangeThroughputExceeded", "resource": arn}]
    db.put_item(TableName="one", Item=item(1))
    assert mode.client().put_item(TableName="two", Item=item(1))["ResponseMetadata"]["RetryAttempts"] == 1


def throttled_of(db, count):
    def is_throttled():
        try:
            db.get_item(TableName="one", Key=key(1))
        except db.exceptions.ClientError:
            return True
        return False
    return [i for i in range(count) if is_throttled()]


def test_skip_count_and_seed_select_the_requests(mode, db, add):
    add("Throttle", Skip=2, Count=3)
    assert throttled_of(db, 8) == [2, 3, 4]
    runs = []
    for seed in 7, 7, 8:
        post(mode, "RemoveFaults")
        add("Throttle", Probability=0.5, Seed=seed)
        runs.append(throttled_of(db, 30))
    assert runs[0] == runs[1] != runs[2] and 5 < len(runs[0]) < 25
    [fault] = post(mode, "ListFaults")["Faults"]
    assert fault == {"Id": fault["Id"], "Kind": "Throttle", "Probability": 0.5, "Seed": 8, "Matched": 30, "Fired": len(runs[2])}


def test_a_count_is_exact_among_concurrent_requests(mode, db, add):
    add("Throttle", Count=25)
    with ThreadPoolExecutor(4) as pool:
        assert sum(len(found) for found in pool.map(lambda _: throttled_of(db, 15), range(4))) == 25


def test_throttling_spares_the_other_tables_of_a_request(db, add):
    add("Throttle", TableName="two")
    assert db.batch_write_item(RequestItems={"one": puts(1), "two": puts(1, 2)})["UnprocessedItems"] == {"two": puts(1, 2)}
    responses = db.batch_execute_statement(Statements=[insert("one", 2), insert("two", 2)])["Responses"]
    assert ["Error" in r for r in responses] == [False, True]
    assert reasons(db.execute_transaction, TransactStatements=[insert("one", 3), insert("two", 3)]) == ["None", "ProvisionedThroughputExceeded"]
    assert stored(db, "one") == [1, 2]


# ---- unprocessed items

def test_unprocessed_writes_are_not_applied_and_a_retry_loop_ends(mode, db, add):
    add("Unprocessed")
    left = db.batch_write_item(RequestItems={"one": puts(1, 2, 3, 4, 5), "two": puts(1, 2, 3)})["UnprocessedItems"]
    assert left == {"one": puts(5), "two": puts(1, 2, 3)}
    assert (stored(db, "one"), stored(db, "two")) == ([1, 2, 3, 4], [])
    while left:
        left = db.batch_write_item(RequestItems=left)["UnprocessedItems"]
    assert stored(db, "two") == [1, 2, 3] and fired(mode) == [3]


def test_unprocessed_keys_keep_their_settings_and_the_arn(db, add):
    arn = db.describe_table(TableName="two")["Table"]["TableArn"]
    db.batch_write_item(RequestItems={"one": puts(1), "two": puts(1, 2, 3)})
    add("Unprocessed", TableName="two", Operation="BatchGetItem", Items=2)
    settings = {"ConsistentRead": True, "ProjectionExpression": "sk"}
    response = db.batch_get_item(RequestItems={arn: {"Keys": [key(1), key(2), key(3)], **settings}, "one": {"Keys": [key(1)]}})
    assert response["Responses"] == {arn: [{"sk": {"N": "1"}}], "one": [item(1)]}
    assert response["UnprocessedKeys"] == {arn: {"Keys": [key(2), key(3)], **settings}}
    assert code(db.batch_get_item, RequestItems=response["UnprocessedKeys"]) == "ProvisionedThroughputExceededException"


# ---- latency

def test_every_operation_is_delayed(mode, db, add):
    add("Latency", TableName="one", DelayMs=60)
    for operation, call in {**writes(db, "one"), **reads(db, "one")}.items():
        if "Execute" in operation:
            db.delete_item(TableName="one", Key=key(1))
        began = time.monotonic()
        assert "Error" not in str(call().get("Responses"))
        assert time.monotonic() - began >= 0.06, operation  # a lower bound holds on any machine
    assert fired(mode) == [16]


def test_a_delayed_write_is_applied_after_the_client_gave_up(mode, db, add):
    add("Latency", Operation="PutItem", DelayMs=1500)
    with pytest.raises(botocore.exceptions.ReadTimeoutError):
        mode.client(retries={"total_max_attempts": 1}, read_timeout=0.05).put_item(TableName="one", Item=item(1))
    wait_for("the write", 60, lambda: stored(db, "one") == [1])


@pytest.mark.parametrize("operation", ["PutItem", "TransactWriteItems"])
def test_a_reset_fails_a_delayed_write(mode, db, add, operation):
    add("Latency", Operation=operation, DelayMs=60_000)
    with ThreadPoolExecutor() as pool:
        response = pool.submit(failure, writes(db, "one")[operation])
        wait_for("the fault", 60, lambda: fired(mode) == [1])
        post(mode, "Reset")
        assert response.result()["ResponseMetadata"]["HTTPStatusCode"] >= 500
    assert stored(db, "one") == []


def test_waiting_requests_do_not_keep_the_router_from_stopping(mode, db, add):
    add("Latency", DelayMs=60_000)
    mode.one("stop", "autoadmin-a")
    with ThreadPoolExecutor() as pool:
        pool.submit(db.put_item, TableName="one", Item=item(1))
        pool.submit(create_table, db, "awaited")
        wait_for("both requests", 60, lambda: fired(mode) == [1] and "awaited" in db.list_tables()["TableNames"])
        mode.one("stop", "router-a")  # this fails if the router does not exit
    mode.up()
    assert stored(db, "one") == []


# ---- an error after the write

def test_every_write_is_applied_before_its_error(mode, db, add):
    for operation, call in writes(db, "one").items():
        post(mode, "Reset")
        if operation == "DeleteItem":
            db.put_item(TableName="one", Item=item(1))
        add("ErrorAfterWrite", Operation=operation, Count=1)
        response = failure(call)
        assert (response["ResponseMetadata"]["HTTPStatusCode"], response["Error"]["Code"]) == (500, "InternalServerError"), operation
        assert stored(db, "one") == ([] if operation == "DeleteItem" else [1])


def test_only_an_applied_write_gets_the_error(mode, db, add):
    add("ErrorAfterWrite", TableName="two")
    assert code(db.put_item, TableName="two", Item=item(1), ConditionExpression="attribute_exists(pk)") == "ConditionalCheckFailedException"
    db.execute_statement(**select("two", 1))
    db.execute_transaction(TransactStatements=[select("two", 1)])
    assert fired(mode) == [0]
    assert code(db.batch_write_item, RequestItems={"one": puts(1), "two": puts(1)}) == "InternalServerError"
    responses = db.batch_execute_statement(Statements=[insert("one", 2), insert("two", 2)])["Responses"]
    assert [r.get("Error", {}).get("Code") for r in responses] == [None, "InternalServerError"]
    both = {"TransactStatements": [insert("one", 3), insert("two", 3)], "ClientRequestToken": f"token-{time.time_ns()}"}
    assert code(db.execute_transaction, **both) == "InternalServerError"
    db.execute_transaction(**both)  # it is replayed
    assert stored(db, "one") == stored(db, "two") == [1, 2, 3] and fired(mode) == [3]


# ---- conflicts

def test_conflicts(mode, db, add):
    add("Conflict", TableName="two")
    calls = writes(db, "two")
    for operation in "PutItem", "UpdateItem", "DeleteItem", "ExecuteStatement":
        assert code(calls[operation]) == "TransactionConflictException"
    assert calls["BatchExecuteStatement"]()["Responses"][0]["Error"]["Code"] == "TransactionConflict"
    assert reasons(reads(db, "two")["TransactGetItems"]) == reasons(calls["ExecuteTransaction"]) == ["TransactionConflict"]
    actions = [{"Put": {"TableName": table, "Item": item(sk)}} for table, sk in (("one", 1), ("two", 1), ("two", 2))]
    assert reasons(db.transact_write_items, TransactItems=actions) == ["None", "TransactionConflict", "None"]
    assert db.execute_statement(**select("two", 1))["Items"] == stored(db, "one") == stored(db, "two") == []
    assert fired(mode) == [8]


def test_the_retry_of_a_committed_transaction_has_no_conflict(db, add):
    request = {"TransactItems": [{"Put": {"TableName": "one", "Item": item(1)}}], "ClientRequestToken": f"token-{time.time_ns()}"}
    db.transact_write_items(**request)
    add("Conflict")
    db.transact_write_items(**request)


# ---- stale reads

def test_a_stale_read_misses_every_kind_of_write(mode, db, add):
    for operation, call in writes(db, "one").items():
        post(mode, "Reset")
        before = None if "Execute" in operation else item(1, v=1)
        if before:
            db.put_item(TableName="one", Item=before)
        rule = add("StaleRead", TableName="one")
        assert "Attributes" not in call()
        assert db.get_item(TableName="one", Key=key(1)).get("Item") == before, operation
        current = db.get_item(TableName="one", Key=key(1), ConsistentRead=True).get("Item")
        assert (current is None) == (operation == "DeleteItem")
        post(mode, "RemoveFaults", Id=rule)
        assert db.get_item(TableName="one", Key=key(1)).get("Item") == current


def test_only_eventually_consistent_reads_are_stale(mode, db, add):
    add("StaleRead")
    for v in 1, 2, 3:
        db.put_item(TableName="one", Item=item(1, v=v))
    for strong, expected in (False, [item(1, v=2)]), (True, [item(1, v=3)]):
        assert db.batch_get_item(RequestItems={"one": {"Keys": [key(1)], "ConsistentRead": strong}})["Responses"]["one"] == expected
        assert query(db, "one", ConsistentRead=strong)["Items"] == db.scan(TableName="one", ConsistentRead=strong)["Items"] == expected
        assert db.execute_statement(**select("one", 1), ConsistentRead=strong)["Items"] == expected
        assert db.execute_statement(Statement="SELECT * FROM one WHERE pk = 'p'", ConsistentRead=strong)["Items"] == expected
        assert [db.batch_execute_statement(Statements=[{**select("one", 1), "ConsistentRead": strong}])["Responses"][0]["Item"]] == expected
    assert db.get_item(TableName="one", Key=key(1), ProjectionExpression="v")["Item"] == {"v": {"N": "2"}}
    assert reads(db, "one")["TransactGetItems"]()["Responses"] == [{"Item": item(1, v=3)}]
    assert fired(mode) == [7]


def test_staleness_ends_with_the_count_or_the_delay(db, add):
    add("StaleRead", TableName="one", Count=2)
    add("StaleRead", TableName="two", DelayMs=100)
    assert "Item" not in db.get_item(TableName="one", Key=key(1))  # nothing to miss, so it does not count
    db.batch_write_item(RequestItems={"one": puts(1), "two": puts(1)})
    assert ["Item" in db.get_item(TableName="one", Key=key(1)) for _ in range(3)] == [False, False, True]
    wait_for("the delay to pass", 60, lambda: "Item" in db.get_item(TableName="two", Key=key(1)))


def all_pages(read):
    pages, start_key = [], {}
    while True:
        page = read(**start_key)
        pages.append({name: value for name, value in page.items() if name != "ResponseMetadata"})
        if "LastEvaluatedKey" not in page:
            return pages
        start_key = {"ExclusiveStartKey": page["LastEvaluatedKey"]}


def split(mode, table):
    gid = next(r["gid"] for r in mode.partitions() if r["table"] == table)
    mode.tercet("split", str(gid), "--data", mode.data)


def test_stale_pages_equal_the_pages_before_the_writes(mode, db, add):
    create_table(db, "pages")
    rng = random.Random(55)
    keys = [(sk, pk) for pk in ("p", "q", "r", "s") for sk in range(10)]
    db.batch_write_item(RequestItems={"pages": [{"PutRequest": {"Item": item(*k, v=rng.randrange(4))}} for k in rng.sample(keys, 25)]})
    split(mode, "pages")
    values = {":v": {"N": "1"}}
    variants = [{}, {"Limit": 1}, {"Limit": 3, "ScanIndexForward": False}, {"Limit": 4, "Select": "COUNT"},
                {"Limit": 2, "FilterExpression": "v > :v", "values": values, "ProjectionExpression": "v"}]

    def read_all(**more):
        more["ReturnConsumedCapacity"] = "TOTAL"
        return ([all_pages(lambda v=v, **start_key: query(db, "pages", **v, **more, **start_key)) for v in variants] +
                [all_pages(lambda n=n, **start_key: db.scan(TableName="pages", Limit=n, **more, **start_key)) for n in (5, 100)])
    before = read_all()
    add("StaleRead", TableName="pages")
    changes = [{"PutRequest": {"Item": item(*k, v=9)}} if rng.random() < 0.6 else {"DeleteRequest": {"Key": key(*k)}} for k in rng.sample(keys, 25)]
    db.batch_write_item(RequestItems={"pages": changes})
    assert read_all() == before
    post(mode, "RemoveFaults")
    assert read_all() != before


# ---- index lag

def test_an_index_is_current_after_a_transaction(db):
    for sk in range(20):
        db.transact_write_items(TransactItems=[{"Put": {"TableName": "one", "Item": item(sk)}}, {"Put": {"TableName": "sessions", "Item": session(sk)}}])
        assert count_rows(db, "sessions", "by-g") == sk + 1


def test_an_index_lags_until_the_lag_is_removed(mode, db):
    db.put_item(TableName="sessions", Item=session(0))
    for sk, remove in enumerate([lambda: post(mode, "SetIndexLag", TableName="sessions", DelayMs=0),
                                 lambda: post(mode, "RemoveFaults", TableName="sessions")], 1):
        assert post(mode, "SetIndexLag", TableName="sessions", DelayMs=HOUR_MS)["Table"]["IndexLagMs"] == HOUR_MS
        db.put_item(TableName="sessions", Item=session(sk))
        assert (count_rows(db, "sessions"), count_rows(db, "sessions", "by-g")) == (sk + 1, sk)
        assert [t["TableName"] for t in post(mode, "ListFaults")["Tables"]] == ["sessions"]
        remove()
        assert len(db.execute_statement(Statement="SELECT * FROM sessions.\"by-g\" WHERE g = 'g'")["Items"]) == sk + 1
        assert post(mode, "ListFaults")["Tables"] == []


def test_a_lag_does_not_hold_back_earlier_writes(mode, db):
    post(mode, "SetIndexLag", TableName="sessions", DelayMs=HOUR_MS)
    for first in range(0, 1000, 25):
        db.batch_write_item(RequestItems={"sessions": [{"PutRequest": {"Item": session(sk)}} for sk in range(first, first + 25)]})
    post(mode, "SetIndexLag", TableName="sessions", DelayMs=0)  # these rows are now on their way to the index
    post(mode, "SetIndexLag", TableName="sessions", DelayMs=HOUR_MS)
    db.put_item(TableName="sessions", Item=session(1000))
    assert count_rows(db, "sessions", "by-g") == 1000


def test_a_search_is_current_unless_it_has_faults(mode, db, add):
    name = vectors.create(mode, "points", [vectors.definition("EUCLIDEAN", 1)], []).name
    table = vectors.Table(db, name)
    for n in range(10):
        db.transact_write_items(TransactItems=[{"Put": {"TableName": "one", "Item": item(n)}}, {"Put": {"TableName": name, "Item": vectors.point(n, [n])}}])
        assert len(table.search([0])) == n + 1
    post(mode, "SetIndexLag", TableName=name, DelayMs=HOUR_MS)
    db.put_item(TableName=name, Item=vectors.point(10, [10]))
    assert len(table.search([0])) == 10
    post(mode, "SetIndexLag", TableName=name, DelayMs=0)
    add("Throttle", Operation="SearchVectors", Count=1)
    reason, = failure(table.search, vector=[0])["throttlingReasons"]
    assert reason["reason"] == "IndexReadKeyRangeThroughputExceeded" and reason["resource"].endswith("/index/EUCLIDEAN")
    add("Latency", DelayMs=1)
    assert len(table.search([0])) == 11
    assert fired(mode) == [1, 1]
    db.delete_table(TableName=name)


def test_a_short_lag_passes_and_a_reset_ends_a_long_one(mode, db):
    post(mode, "SetIndexLag", TableName="sessions", DelayMs=300)
    began = time.monotonic()
    db.put_item(TableName="sessions", Item=session(1))
    wait_for("the row", 60, lambda: count_rows(db, "sessions", "by-g") == 1, interval=0.02)
    assert time.monotonic() - began >= 0.25
    post(mode, "SetIndexLag", TableName="sessions", DelayMs=HOUR_MS)
    post(mode, "Reset")
    assert count_rows(db, "sessions", "by-g") == 0


# ---- the TTL clock

def expiry_records(mode, table):
    streams = mode.client(service="dynamodbstreams")
    arn = mode.client().describe_table(TableName=table)["Table"]["LatestStreamArn"]
    records = []
    for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
        at = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
        while at and (page := streams.get_records(ShardIterator=at))["Records"]:
            records += page["Records"]
            at = page.get("NextShardIterator")
    return [r for r in records if r.get("userIdentity", {}).get("Type") == "Service"]


def test_items_that_are_due_are_gone_on_return(mode, db):
    now = int(time.time())
    earlier = len(expiry_records(mode, "sessions"))
    rows = [session(sk, now + DAY_S) for sk in range(3, 200)] + [session(0), session(1, now + 3 * DAY_S), session(2, now - 6 * 365 * DAY_S)]
    for at in range(0, len(rows), 25):
        db.batch_write_item(RequestItems={"sessions": [{"PutRequest": {"Item": row}} for row in rows[at:at + 25]]})
    post(mode, "SetTtlClock", TableName="sessions", AdvanceSeconds=DAY_S - 3600)
    assert count_rows(db, "sessions") == 200
    assert post(mode, "SetTtlClock", TableName="sessions", AdvanceSeconds=7200)["Table"]["TtlOffsetSeconds"] == DAY_S + 3600
    assert (count_rows(db, "sessions", "by-g"), stored(db, "sessions")) == (3, [0, 1, 2])
    assert len(expiry_records(mode, "sessions")) == earlier + 197
    post(mode, "SetTtlClock", TableName="sessions", Time=now + 10 * 365 * DAY_S)
    assert stored(db, "sessions") == [0, 2]


def test_items_expire_by_themselves_unless_the_clock_is_paused_or_set_back(mode, db):
    now = int(time.time())
    post(mode, "SetTtlClock", TableName="sessions", Paused=True)
    db.put_item(TableName="sessions", Item=session(1, now - 3 * DAY_S))
    db.put_item(TableName="sessions", Item=session(2, now - DAY_S))
    post(mode, "SetTtlClock", TableName="sessions", Time=now - 2 * DAY_S)
    assert stored(db, "sessions") == [2]
    post(mode, "RemoveFaults")
    wait_for("the item to expire", 60, lambda: stored(db, "sessions") == [])


def test_a_split_keeps_the_timing_and_a_restore_does_not(mode, db):
    create_table(db, "timed", indexed=True)
    db.put_item(TableName="timed", Item=session(0))
    post(mode, "SetIndexLag", TableName="timed", DelayMs=HOUR_MS)
    split(mode, "timed")
    db.batch_write_item(RequestItems={"timed": [{"PutRequest": {"Item": session(sk, int(time.time()) + DAY_S)}} for sk in range(1, 21)]})
    assert count_rows(db, "timed", "by-g") == 1
    post(mode, "SetTtlClock", TableName="timed", AdvanceSeconds=2 * DAY_S)
    assert stored(db, "timed") == [0]
    backup = db.create_backup(TableName="timed", BackupName="timed")["BackupDetails"]["BackupArn"]
    wait_for("the backup", 120, lambda: db.describe_backup(BackupArn=backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    db.restore_table_from_backup(TargetTableName="restored", BackupArn=backup)
    wait_for("the restore", 120, lambda: db.describe_table(TableName="restored")["Table"]["TableStatus"] == "ACTIVE")
    assert [t["TableName"] for t in post(mode, "ListFaults")["Tables"]] == ["timed"]
    db.put_item(TableName="restored", Item=session(1))
    assert count_rows(db, "restored", "by-g") == 2


# ---- managing faults

@pytest.mark.parametrize(("name", "parameters", "message"), [
    ("AddFault", {}, "kind"),
    ("AddFault", {"Kind": "Fire"}, "enum value set"),
    ("AddFault", {"Kind": "Throttle", "Table": "one"}, "Unknown parameter Table"),
    ("AddFault", {"Kind": "Throttle", "TableName": "absent"}, "ResourceNotFoundException"),
    ("AddFault", {"Kind": "Throttle", "Operation": "CreateTable"}, "enum value set"),
    ("AddFault", {"Kind": "ErrorAfterWrite", "Operation": "GetItem"}, "cannot happen to GetItem"),
    ("AddFault", {"Kind": "StaleRead", "Operation": "TransactGetItems"}, "cannot happen to TransactGetItems"),
    ("AddFault", {"Kind": "Throttle", "Count": 0}, "greater than or equal to 1"),
    ("AddFault", {"Kind": "Throttle", "Skip": -1}, "greater than or equal to 0"),
    ("AddFault", {"Kind": "Throttle", "Probability": 0}, "Probability must be"),
    ("AddFault", {"Kind": "Throttle", "Probability": 50}, "Probability must be"),
    ("AddFault", {"Kind": "Latency", "DelayMs": 60001}, "less than or equal to 60000"),
    ("ListFaults", {"TableName": "one"}, "Unknown parameter"),
    ("RemoveFaults", {"Id": 999999}, "no fault with the id"),
    ("RemoveFaults", {"Id": 1, "TableName": "one"}, "not both"),
    ("SetIndexLag", {"TableName": "one", "DelayMs": 1}, "no global secondary index"),
    ("SetIndexLag", {"TableName": "sessions"}, "delayMs"),
    ("SetTtlClock", {"TableName": "one"}, "no TTL attribute"),
    ("SetTtlClock", {"TableName": "sessions", "Time": 1, "AdvanceSeconds": 1}, "not both"),
    ("SetTtlClock", {"TableName": "sessions", "Time": 1_700_000_000_000}, "not milliseconds"),
])
def test_bad_requests_are_rejected(mode, name, parameters, message):
    with pytest.raises(Rejected, match=f"^400 .*{message}"):
        post(mode, name, **parameters)


def test_the_number_of_faults_is_bounded_and_a_reset_removes_them(mode, db, add):
    for _ in range(256):
        add("Throttle")
    with pytest.raises(Rejected, match="LimitExceededException"):
        add("Throttle")
    post(mode, "Reset")
    assert post(mode, "ListFaults") == {"Faults": [], "Tables": []}


def test_the_command(mode, db):
    def fault(*args, check=True):
        return mode.tercet("fault", *args, "--data", mode.data, check=check)
    assert fault("list").stdout == "no faults\n"
    added = json.loads(fault("add", "latency", "--table", "one", "--operation", "Scan", "--count", "2", "--skip", "1", "--probability", "0.25",
                             "--seed", "3", "--delay-ms", "5", "--json").stdout)["Fault"]
    assert fault("list").stdout == (f"fault {added['Id']}: latency, table one, Scan, count 2, skip 1, probability 0.25, seed 3, delay 5 ms; "
                                    "matched 0, fired 0\n")
    assert fault("remove", str(added["Id"])).stdout == "faults removed: 1\n"
    for args in ["add"], ["add", "fire"], ["remove"], ["list", "--count", "1"], ["ttl"], ["add", "throttle", "--probability", "half"]:
        assert fault(*args, check=False).returncode == 2, args
    done = fault("add", "unprocessed", "--operation", "PutItem", check=False)
    assert done.returncode == 1 and "cannot happen to PutItem" in done.stderr


def test_everything_is_rejected_outside_test_mode(cluster):
    requests = [("AddFault", {"Kind": kind, **({"DelayMs": 1} if kind == "Latency" else {})}) for kind in KINDS]
    requests += [("ListFaults", {}), ("RemoveFaults", {}), ("SetIndexLag", {"TableName": "one", "DelayMs": 1}), ("SetTtlClock", {"TableName": "one"})]
    for name, parameters in requests:
        with pytest.raises(Rejected, match=f"^400 .*{name} is available only in test mode"):
            post(cluster, name, **parameters)
    done = cluster.tercet("fault", "add", "throttle", "--endpoint", cluster.endpoints[0], check=False)
    assert done.returncode == 1 and "tercet local up --test" in done.stderr
