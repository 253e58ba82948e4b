"""Clients that change a table in every way that produces stream records (check/changes.py)."""
from __future__ import annotations

import random
import threading
import time

from check.changes import EXPIRING, Json, Write
from load.client import OK, UNKNOWN, Client

KEYS, EXPIRING_KEYS, INTERVAL_S = 200, 500, 0.15


class Writer(threading.Thread):
    def __init__(self, client: Client, table: str, name: str, stopped: threading.Event) -> None:
        super().__init__(name=name, daemon=True)
        self.client, self.table, self.stopped, self.rng = client, table, stopped, random.Random(name)
        self.acknowledged: set[Write] = set()
        self.rejected: set[Write] = set()
        self.number, self.transactions = 0, 0

    def run(self) -> None:
        while not self.stopped.wait(self.rng.uniform(0, 2 * INTERVAL_S)):
            self.number += 1
            operation, body, keys = self.choose()
            outcome, answer = self.client.call(operation, body)
            if outcome != UNKNOWN and not answer.get("UnprocessedItems"):
                (self.acknowledged if outcome == OK else self.rejected).update((key, self.write_id()) for key in keys)
            self.transactions += outcome == OK and operation == "TransactWriteItems"
        self.client.close()

    def write_id(self) -> str:
        return f"{self.name}/{self.number}"

    def choose(self) -> tuple[str, Json, list[str]]:
        """Return a request, and the keys in which it stores its id."""
        a, b, c = (f"key-{n}" for n in self.rng.sample(range(KEYS), 3))
        expiring = f"{EXPIRING}{self.rng.randrange(EXPIRING_KEYS)}"
        actions: list[Json] = [{"Put": self.put(a)}, {"Update": self.update(b)}]
        check = {**self.address(c), "ConditionExpression": "attribute_exists(pk)"}
        requests: list[tuple[str, Json, list[str]]] = [
            ("PutItem", self.put(a), [a]),
            ("PutItem", self.put(expiring, expires={"N": str(int(time.time()) + self.rng.randrange(-2, 5))}), [expiring]),
            ("UpdateItem", self.update(a), [a]),
            ("DeleteItem", self.address(a), []),
            ("BatchWriteItem", {"RequestItems": {self.table: [{"PutRequest": {"Item": self.put(k)["Item"]}} for k in (a, b)]}}, [a, b]),
            ("TransactWriteItems", {"TransactItems": [*actions, {"Delete": self.address(c)}]}, [a, b]),
            ("TransactWriteItems", {"TransactItems": [*actions, {"ConditionCheck": check}]}, [a, b])]
        return self.rng.choice(requests)

    def address(self, key: str) -> Json:
        return {"TableName": self.table, "Key": {"pk": {"S": key}}}

    def put(self, key: str, **attributes: Json) -> Json:
        return {"TableName": self.table, "Item": {"pk": {"S": key}, "write": {"S": self.write_id()}, **attributes}}

    def update(self, key: str) -> Json:
        return {**self.address(key), "UpdateExpression": "SET #w = :w ADD updates :one", "ExpressionAttributeNames": {"#w": "write"},
                "ExpressionAttributeValues": {":w": {"S": self.write_id()}, ":one": {"N": "1"}}}
