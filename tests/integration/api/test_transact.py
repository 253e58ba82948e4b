"""TransactWriteItems and TransactGetItems: all or nothing, and what is said when it is nothing."""
import json
import os
import signal
import socket
import threading
import time
from pathlib import Path
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from conftest import DOWN_ZONE, make_table, start, wait_for
from test_bad_input import signed_head


@pytest.fixture(scope="module")
def db(cluster):
    client = cluster.client()
    make_table(client, "transact", sort="S")
    make_table(client, "other")
    return client


def key(n="1"):
    return {"pk": {"S": n}, "sk": {"S": "s"}}


def put(n="1", **rest):
    return {"Put": {"TableName": "transact", "Item": {**key(n), **rest.pop("attributes", {})}, **rest}}


def get(n="1", **rest):
    return {"Get": {"TableName": "transact", "Key": key(n), **rest}}


def update(n, expression, **values):
    return {"Update": {"TableName": "transact", "Key": key(n), "UpdateExpression": expression,
                       "ExpressionAttributeValues": {f":{k}": {"N": str(v)} for k, v in values.items()}}}


def refusal(call, actions, **rest):
    with pytest.raises(ClientError) as e:
        call(TransactItems=actions, **rest)
    return e.value.response


def said(response):
    return response["Error"]["Code"], response["Error"]["Message"]


def item(db, n):
    return db.get_item(TableName="transact", Key=key(n), ConsistentRead=True).get("Item")


def test_all_kinds_at_once(db):
    for n in ("a2", "a3", "a4"):
        db.put_item(TableName="transact", Item={**key(n), "v": {"N": "1"}})
    db.transact_write_items(TransactItems=[
        put("a1", ConditionExpression="attribute_not_exists(pk)"),
        {"Delete": {"TableName": "transact", "Key": key("a2")}},
        update("a3", "ADD v :a", a=4),
        {"ConditionCheck": {"TableName": "transact", "Key": key("a4"), "ConditionExpression": "attribute_exists(pk)"}},
        {"Put": {"TableName": "other", "Item": {"pk": {"S": "o"}}}}])
    assert item(db, "a1") and item(db, "a2") is None and item(db, "a3")["v"] == {"N": "5"} and item(db, "a4")["v"] == {"N": "1"}
    read = db.transact_get_items(TransactItems=[get("a3", ProjectionExpression="v"), get("a2"), {"Get": {"TableName": "other", "Key": {"pk": {"S": "o"}}}}])
    assert read["Responses"] == [{"Item": {"v": {"N": "5"}}}, {}, {"Item": {"pk": {"S": "o"}}}]


def test_nothing_is_written_when_one_condition_fails(db):
    db.put_item(TableName="transact", Item={**key("b2"), "v": {"N": "7"}})
    failing = put("b2", ConditionExpression="attribute_not_exists(pk)", ReturnValuesOnConditionCheckFailure="ALL_OLD")
    elsewhere = {"Put": {"TableName": "other", "Item": {"pk": {"S": "b"}}, "ConditionExpression": "attribute_exists(pk)"}}
    response = refusal(db.transact_write_items, [put("b1"), failing, elsewhere])
    assert said(response) == ("TransactionCanceledException", "Transaction cancelled, please refer cancellation reasons for specific reasons "
                              "[None, ConditionalCheckFailed, ConditionalCheckFailed]")
    failed = {"Code": "ConditionalCheckFailed", "Message": "The conditional request failed"}
    assert response["CancellationReasons"] == [{"Code": "None"}, {**failed, "Item": {**key("b2"), "v": {"N": "7"}}}, failed]
    assert item(db, "b1") is None
    db.put_item(TableName="transact", Item=key("b1"))  # no lock stays behind


def test_a_token_counts_once(db):
    db.put_item(TableName="transact", Item={**key("c"), "v": {"N": "0"}})
    actions = [update("c", "ADD v :a", a=1), put("c2", attributes={"v": {"S": "x" * 1500}})]
    first = db.transact_write_items(TransactItems=actions, ClientRequestToken="once", ReturnConsumedCapacity="TOTAL")
    assert first["ConsumedCapacity"] == [{"TableName": "transact", "CapacityUnits": 6.0, "WriteCapacityUnits": 6.0}]
    again = db.transact_write_items(TransactItems=actions, ClientRequestToken="once", ReturnConsumedCapacity="TOTAL")
    assert again["ConsumedCapacity"] == [{"TableName": "transact", "CapacityUnits": 4.0, "ReadCapacityUnits": 4.0}]
    assert item(db, "c")["v"] == {"N": "1"}
    assert said(refusal(db.transact_write_items, [update("c", "ADD v :a", a=2)], ClientRequestToken="once"))[0] == "IdempotentParameterMismatchException"
    assert said(refusal(db.transact_write_items, [put("c3")], ClientRequestToken="once"))[0] == "IdempotentParameterMismatchException"


def test_a_token_counts_once_although_its_conditions_do_not_hold_any_more(db):
    """Over two tables, whichever of them has the condition."""
    new = {"ConditionExpression": "attribute_not_exists(pk)"}
    for n, token in enumerate(("first", "second")):
        actions = [put(f"t{n}", **(new if n == 0 else {})), {"Put": {"TableName": "other", "Item": {"pk": {"S": f"t{n}"}}, **(new if n else {})}}]
        for _ in range(2):
            db.transact_write_items(TransactItems=actions, ClientRequestToken=token)
        assert said(refusal(db.transact_write_items, actions))[0] == "TransactionCanceledException"


def outcome_of(client, token, actions):
    """The error code of a write transaction, or "ok"."""
    try:
        client.transact_write_items(TransactItems=actions, ClientRequestToken=token)
    except ClientError as e:
        return e.response["Error"]["Code"]
    return "ok"


def put_other(n, **rest):
    return {"Put": {"TableName": "other", "Item": {"pk": {"S": n}}, **rest}}


def test_a_token_is_recognized_wherever_its_items_are(cluster, db):
    actions = [update("w", "ADD v :a", a=1), put_other("w", ConditionExpression="attribute_not_exists(pk)")]
    assert outcome_of(db, "anywhere", actions) == "ok"
    for client in (db, cluster.client(1)):
        assert outcome_of(client, "anywhere", actions[::-1]) == "IdempotentParameterMismatchException"
        assert outcome_of(client, "anywhere", [put_other("w2")]) == "IdempotentParameterMismatchException"
        assert outcome_of(client, "anywhere", [put_other("w2"), put("w2")]) == "IdempotentParameterMismatchException"
        assert outcome_of(client, "anywhere", actions) == "ok"
    assert item(db, "w")["v"] == {"N": "1"}
    assert item(db, "w2") is None
    assert "Item" not in db.get_item(TableName="other", Key={"pk": {"S": "w2"}}, ConsistentRead=True)
    assert not [name for name in db.list_tables()["TableNames"] if name.startswith("tercet-")]


def test_a_cancelled_request_keeps_its_token(db):
    actions = [put_other("k", ConditionExpression="attribute_exists(pk)")]
    assert outcome_of(db, "kept", actions) == "TransactionCanceledException"
    assert outcome_of(db, "kept", [put("k")]) == "IdempotentParameterMismatchException"
    db.put_item(TableName="other", Item={"pk": {"S": "k"}})
    assert outcome_of(db, "kept", actions) == "ok"


def test_a_throttled_request_checks_its_token_without_claiming_it(db):
    make_table(db, "transact-slow", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
    large = [{"Put": {"TableName": "transact-slow", "Item": {"pk": {"S": "a"}, "v": {"S": "x" * 390000}}}}]
    assert outcome_of(db, "used", [put("used")]) == "ok"
    throttled = next(token for token in (f"slow-{n}" for n in range(20)) if outcome_of(db, token, large) == "TransactionCanceledException")
    assert outcome_of(db, "used", large) == "IdempotentParameterMismatchException"
    assert outcome_of(db, throttled, [put("used")]) == "ok"


def test_one_of_two_concurrent_requests_gets_the_token(cluster, db):
    clients = [db, cluster.client(1)]
    with ThreadPoolExecutor(2) as pool:
        for n in range(20):
            outcomes = pool.map(outcome_of, clients, [f"race-{n}"] * 2, [[put(f"race-{n}")], [put_other(f"race-{n}")]])
            assert sorted(outcomes) == ["IdempotentParameterMismatchException", "ok"]


def test_a_consistent_query_of_a_local_index_sees_the_transaction(db):
    def schema(sort):
        return [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": sort, "KeyType": "RANGE"}]
    db.create_table(TableName="transact-local", BillingMode="PAY_PER_REQUEST", KeySchema=schema("sk"),
                    AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "day")],
                    LocalSecondaryIndexes=[{"IndexName": "by-day", "KeySchema": schema("day"), "Projection": {"ProjectionType": "ALL"}}])
    db.get_waiter("table_exists").wait(TableName="transact-local", WaiterConfig={"Delay": 1})
    for n in range(50):
        written = {**key(), "day": {"S": str(n)}}
        db.transact_write_items(TransactItems=[put_other("local"), {"Put": {"TableName": "transact-local", "Item": written}}])
        assert db.query(TableName="transact-local", IndexName="by-day", ConsistentRead=True, KeyConditionExpression="pk = :p",
                        ExpressionAttributeValues={":p": written["pk"]})["Items"] == [written]


def test_what_is_not_in_order_is_told(db):
    write, read = db.transact_write_items, db.transact_get_items
    assert said(refusal(write, [put("1"), put("1")])) == ("ValidationException", "Transaction request cannot include multiple operations on one item")
    none = {"Put": {"TableName": "transact-none", "Item": key()}}
    assert said(refusal(write, [put("1"), none])) == ("ResourceNotFoundException", "Requested resource not found")
    assert said(refusal(read, [{"Get": {"TableName": "transact-none", "Key": key()}}])) == ("ResourceNotFoundException", "Requested resource not found")
    both = {**put("1"), "Delete": {"TableName": "transact", "Key": key("2")}}
    assert said(refusal(write, [both])) == ("ValidationException", "TransactItems can only contain one of Check, Put, Update or Delete")
    assert said(refusal(read, [get(ProjectionExpression="!!!")])) == ("ValidationException", 'Invalid ProjectionExpression: Syntax error; token: "!", near: "!!"')
    unused = put("1", ConditionExpression="attribute_exists(pk)", ExpressionAttributeValues={":x": {"S": "x"}})
    assert said(refusal(write, [unused]))[1].startswith("Value provided in ExpressionAttributeValues unused in expressions")
    assert said(refusal(write, [put(str(n)) for n in range(101)]))[1].endswith("Member must have length less than or equal to 100")


def test_reasons_stand_in_the_place_of_their_action(db):
    response = refusal(db.transact_get_items, [get(), {"Get": {"TableName": "transact", "Key": {}}}])
    assert said(response) == ("TransactionCanceledException", "Transaction cancelled, please refer cancellation reasons for specific reasons [None, ValidationError]")
    assert response["CancellationReasons"] == [{"Code": "None"}, {"Code": "ValidationError", "Message": "The provided key element does not match the schema"}]
    missing = refusal(db.transact_write_items, [put("d"), update("d2", "SET a.b = :v", v=1)])["CancellationReasons"]
    assert missing[1] == {"Code": "ValidationError", "Message": "The document path provided in the update expression is invalid for update"}
    assert item(db, "d") is None


def test_a_hundred_items_and_four_megabytes(db):
    def sized(total):
        """Puts of that many bytes together: names and keys of an item take 6 + n's digits + 1 bytes."""
        rest, actions = total, []
        for n in range(11):
            share = min(rest, 400 * 1024)
            actions.append(put(f"{n:02}", attributes={"v": {"S": "x" * (share - len("pk") - 2 - len("sk") - 1 - len("v"))}}))
            rest -= share
        assert rest == 0
        return actions
    db.transact_write_items(TransactItems=sized(4 << 20))
    read = db.transact_get_items(TransactItems=[get(f"{n:02}") for n in range(11)])["Responses"]
    assert sum(len(r["Item"]["v"]["S"]) for r in read) == (4 << 20) - 11 * 8
    assert said(refusal(db.transact_write_items, sized((4 << 20) + 1)))[0] == "ValidationException"
    db.put_item(TableName="transact", Item={**key("one-more"), "v": {"S": "x" * 1000}})
    assert said(refusal(db.transact_get_items, [get("one-more"), *(get(f"{n:02}") for n in range(11))])) == ("ValidationException", "Payload in response is too large.")
    db.transact_write_items(TransactItems=[put(f"h{n}") for n in range(100)])
    assert all("Item" in r for r in db.transact_get_items(TransactItems=[get(f"h{n}") for n in range(100)])["Responses"])


def test_indexes_follow(db):
    """A local and a global index see what a transaction wrote."""
    db.create_table(TableName="transact-indexed", BillingMode="PAY_PER_REQUEST",
                    AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in ("pk", "sk", "l", "g")],
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
               LocalSecondaryIndexes=[{"IndexName": "local", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "l", "KeyType": "RANGE"}],
                                       "Projection": {"ProjectionType": "ALL"}}],
               GlobalSecondaryIndexes=[{"IndexName": "global", "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}])
    db.get_waiter("table_exists").wait(TableName="transact-indexed", WaiterConfig={"Delay": 1, "MaxAttempts": 20})
    items = [{"pk": {"S": "p"}, "sk": {"S": str(n)}, "l": {"S": str(n)}, "g": {"S": "g"}} for n in range(20)]
    done = db.transact_write_items(TransactItems=[{"Put": {"TableName": "transact-indexed", "Item": i}} for i in items], ReturnConsumedCapacity="INDEXES")
    consumed = done["ConsumedCapacity"][0]
    assert consumed["CapacityUnits"] == 80.0 and consumed["Table"]["WriteCapacityUnits"] == 40.0
    assert consumed["LocalSecondaryIndexes"]["local"]["CapacityUnits"] == consumed["GlobalSecondaryIndexes"]["global"]["CapacityUnits"] == 20.0

    def count(index, condition, value):
        return db.query(TableName="transact-indexed", IndexName=index, KeyConditionExpression=condition, ExpressionAttributeValues={":v": {"S": value}})["Count"]
    assert count("local", "pk = :v", "p") == 20
    wait_for("all rows in the global index", 30, lambda: count("global", "g = :v", "g") >= 20)
    assert count("global", "g = :v", "g") == 20


def test_money_moves_and_none_is_lost(cluster, db):
    """Transfers between accounts of two tables in several partitions, with reads of all of them at one moment."""
    for name in ("spread", "spread-2"):
        make_table(db, name, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 4000, "WriteCapacityUnits": 4000})
    names = [("spread", {"pk": {"S": f"account{n}"}}) for n in range(6)] + [("spread-2", {"pk": {"S": f"account{n}"}}) for n in range(6)]
    reader = cluster.client(retries={"max_attempts": 0}, read_timeout=6)  # nothing but a conflict may end a read, and that within 2 s
    for table, k in names:
        db.put_item(TableName=table, Item={**k, "money": {"N": "100"}})
    faults, done = [], []

    def move(seed):
        client = cluster.client()
        for n in range(40):
            (t1, k1), (t2, k2) = names[(seed + n) % 12], names[(seed * 5 + n * 7 + 1) % 12]
            if (t1, k1) == (t2, k2):
                continue
            change = [{"Update": {"TableName": t, "Key": k, "UpdateExpression": "ADD money :a", "ExpressionAttributeValues": {":a": {"N": a}}}} for t, k, a in ((t1, k1, "-3"), (t2, k2, "3"))]
            try:
                client.transact_write_items(TransactItems=change)
                done.append(1)
            except client.exceptions.TransactionCanceledException as e:
                if any(r["Code"] not in ("None", "TransactionConflict") for r in e.response["CancellationReasons"]):
                    faults.append(e.response["CancellationReasons"])
    threads = [threading.Thread(target=move, args=(n,)) for n in range(6)]
    for t in threads:
        t.start()
    while any(t.is_alive() for t in threads):
        try:
            read = reader.transact_get_items(TransactItems=[{"Get": {"TableName": t, "Key": k}} for t, k in names])["Responses"]
        except reader.exceptions.TransactionCanceledException:
            continue
        if sum(int(r["Item"]["money"]["N"]) for r in read) != 1200:
            faults.append(read)
    for t in threads:
        t.join()
    assert not faults and len(done) > 100
    final = db.transact_get_items(TransactItems=[{"Get": {"TableName": t, "Key": k}} for t, k in names])["Responses"]
    assert sum(int(r["Item"]["money"]["N"]) for r in final) == 1200


def test_a_router_that_dies_leaves_no_half(request):
    """Transactions write one number to three items of three tables while their router is killed; the items are free again soon."""
    for cluster in start(request):
        tables, sent = [make_table(cluster.client(), f"third{n}") for n in range(3)], set()
        killed = kill_a_router(cluster, tables, sent)
        conflicts, last = touch_all(cluster.client(retries={"max_attempts": 0}), tables, sorted(sent), killed)
        for name in sorted(sent):
            read = cluster.client().transact_get_items(TransactItems=[{"Get": {"TableName": t, "Key": {"pk": {"S": name}}}} for t in tables])["Responses"]
            assert len({r["Item"].get("n", {}).get("N") for r in read}) == 1, read
        print(f"{len(sent)} times three items, {conflicts} conflicts, the last {last:.1f} s after the router's end")
        assert last < 15
        wait_for("no item is locked any more", 30, lambda: not left_locked(cluster, tables))


def test_a_request_that_was_given_up_before_it_was_read_is_not_begun(cluster):
    """Its router stood still; another one may have answered "cancelled" meanwhile."""
    name = make_table(cluster.client(), "given-up")
    body = json.dumps({"ClientRequestToken": "given-up", "TransactItems": [{"Put": {"TableName": name, "Item": {"pk": {"S": "a"}}}}]}).encode()
    for waits in (False, True):
        pid = cluster.pid("router-a")
        os.kill(pid, signal.SIGSTOP)
        try:
            wait_for("every thread has stopped", 30, lambda pid=pid: all(
                "(stopped)" in Path(f"/proc/{pid}/task/{task}/status").read_text() for task in os.listdir(f"/proc/{pid}/task")))
            s = socket.create_connection(("127.0.0.1", cluster.port), timeout=15)
            s.sendall(signed_head(cluster, "TransactWriteItems", body).encode() + body)
            if not waits:
                s.shutdown(socket.SHUT_WR)
        finally:
            os.kill(cluster.pid("router-a"), signal.SIGCONT)
        answer = b"".join(iter(lambda s=s: s.recv(65536), b""))
        s.close()
        assert (b"TransactionInProgressException" in answer) != waits, answer
        assert ("Item" in cluster.client(1).get_item(TableName=name, Key={"pk": {"S": "a"}}, ConsistentRead=True)) == waits


def kill_a_router(cluster, tables, sent):
    """Kill the second router while it holds locks for some of 32 clients. Return the time at which it last ran."""
    doomed = cluster.client(1, retries={"max_attempts": 0}, max_pool_connections=32)

    def write(thread):
        for n in range(10000):
            name = f"{thread}-{n % 20}"
            sent.add(name)
            try:
                doomed.transact_write_items(TransactItems=[{"Put": {"TableName": t, "Item": {"pk": {"S": name}, "n": {"N": str(n)}}}} for t in tables])
            except doomed.exceptions.TransactionCanceledException:
                continue
            except Exception:  # the router is gone
                return
    threads = [threading.Thread(target=write, args=(t,)) for t in range(32)]
    for t in threads:
        t.start()
    pid = cluster.pid("router-b")

    def pause_with_locks():
        os.kill(pid, signal.SIGSTOP)
        paused = time.monotonic()
        # The first listing may include locks whose release the router has already requested.
        if left_locked(cluster, tables) and left_locked(cluster, tables):
            return paused
        os.kill(pid, signal.SIGCONT)
    try:
        wait_for("transactions are under way", 60, lambda: len(sent) > 64)
        return wait_for("the router is paused in the middle of a transaction", 60, pause_with_locks, interval=0.01)
    finally:
        cluster.kill("router-b")
        for t in threads:
            t.join()


def left_locked(cluster, tables):
    done = cluster.tercet("transactions", "--json", "--data", cluster.data, check=False)
    assert done.returncode == (1 if DOWN_ZONE else 0), done.stderr  # 1 reports an unreachable node
    locked = json.loads(done.stdout)
    assert {r["table"] for r in locked} <= set(tables) and all("-" in r["item"] for r in locked)
    return locked


def touch_all(db, tables, names, killed):
    """A plain write to every item, again and again while a transaction has it: (refusals, when the last one was)."""
    conflicts, last = 0, 0.0
    for name in names:
        for table in tables:
            while True:
                try:
                    db.update_item(TableName=table, Key={"pk": {"S": name}}, UpdateExpression="SET touched = :t", ExpressionAttributeValues={":t": {"BOOL": True}})
                    break
                except db.exceptions.TransactionConflictException:
                    conflicts, last = conflicts + 1, time.monotonic() - killed
    return conflicts, last
