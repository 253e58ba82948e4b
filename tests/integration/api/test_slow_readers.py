"""Clients that do not read their responses hold a bounded amount of a router's memory, and other clients are still served."""
import contextlib
import socket

import pytest

import wire
from conftest import make_table, start, wait_for

TABLE, NEIGHBOR, LIMIT = "unread", "neighbor", 64 << 20
KEYS = [{"pk": {"S": str(i)}} for i in range(25)]
VALUE = {"S": "x" * 400_000}
BATCH = {"RequestItems": {TABLE: {"Keys": KEYS, "ConsistentRead": True}}}


@pytest.fixture(scope="module")
def limited(request):
    for cluster in start(request, env={"TERCET_RESPONSE_MEMORY_BYTES": str(LIMIT)}):
        db = cluster.client()
        make_table(db, TABLE)
        make_table(db, NEIGHBOR)
        for key in KEYS:
            db.put_item(TableName=TABLE, Item={**key, "v": VALUE})
        yield cluster


def metric(cluster, name):
    return cluster.metrics("router-a")[f"tercet_router_{name}"]


def send_without_reading(stack, cluster, requests):
    s = stack.enter_context(socket.socket())
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    s.connect(("127.0.0.1", cluster.port))
    s.sendall(requests)


def test_pipelined_batches_wait_for_the_client(limited):
    with contextlib.ExitStack() as stack:
        send_without_reading(stack, limited, wire.call("BatchGetItem", BATCH, close=False) * 16)
        done = 'requests_total{op="BatchGetItem",outcome="ok"}'
        wait_for("the first response is ready", 30, lambda: limited.metrics("router-a").get(f"tercet_router_{done}"))
        assert limited.client().get_item(TableName=TABLE, Key=KEYS[0], ConsistentRead=True)["Item"]["v"] == VALUE
        assert metric(limited, done) == 1
        assert 10_000_000 < metric(limited, "response_memory_bytes") < 11_000_000
    wait_for("the memory is released", 30, lambda: metric(limited, "response_memory_bytes") == 0)


def test_many_clients_share_one_limit(limited):
    """The batches can overload a storage node, which then throttles their table but not its neighbor."""
    db = limited.client(retries={"max_attempts": 0})
    with contextlib.ExitStack() as stack:
        def slow_clients_are_closed():
            for _ in range(4):
                send_without_reading(stack, limited, wire.call("BatchGetItem", BATCH, close=False))
            assert db.get_item(TableName=NEIGHBOR, Key={"pk": {"S": "absent"}}).keys() == {"ResponseMetadata"}
            assert metric(limited, "response_memory_bytes") <= LIMIT + 1_000_000  # a reservation is counted before it is refused
            return metric(limited, "slow_clients_closed_total") and metric(limited, "response_memory_rejections_total")
        wait_for("the router closes a client that does not read", 60, slow_clients_are_closed)

        left, items = BATCH["RequestItems"], []

        def batch_is_complete():
            nonlocal left
            answer = wire.exchange(limited.port, wire.call("BatchGetItem", {"RequestItems": left}))
            assert answer.status in (200, 503) or answer.json["__type"].endswith("#ThrottlingException")
            if answer.status == 200:
                items.extend(answer.json["Responses"][TABLE])
                left = answer.json["UnprocessedKeys"]
            return not left
        wait_for("a client that reads gets every item", 60, batch_is_complete)
        assert sorted(item["pk"]["S"] for item in items) == sorted(key["pk"]["S"] for key in KEYS)
    wait_for("the memory is released", 30, lambda: metric(limited, "response_memory_bytes") == 0)
