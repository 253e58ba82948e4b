"""A table with one sequential writer, so that its content at any time is known: puts, deletions, and transactions across partitions.

A step is retried until it is acknowledged. Every key is put once, so a request that arrives late changes nothing. Only keys whose put succeeded at
the first attempt are deleted, because a late put would bring the others back.
"""
from __future__ import annotations

import random
import threading
import time
from typing import Any

from check.ledger import Step
from load.client import OK, Client

TABLE, PARTITIONS, INTERVAL_S = "ledger", 2, 0.1


def request_of(writes: dict[str, str | None]) -> tuple[str, dict[str, Any]]:
    (key, value), *others = writes.items()
    if value is None:
        return "DeleteItem", {"TableName": TABLE, "Key": {"pk": {"S": key}}}
    puts = [{"TableName": TABLE, "Item": {"pk": {"S": k}, "v": {"S": v}}} for k, v in writes.items()]
    return ("TransactWriteItems", {"TransactItems": [{"Put": put} for put in puts]}) if others else ("PutItem", puts[0])


class Ledger(threading.Thread):
    def __init__(self, client: Client, seed: int) -> None:
        super().__init__(daemon=True)
        self.client, self.random = client, random.Random(f"ledger/{seed}")
        self.steps: list[Step] = []
        self.deletable: list[str] = []
        self.stopped = threading.Event()

    def next_writes(self) -> dict[str, str | None]:
        dice = self.random.random()
        if dice < 0.3 and self.deletable:
            return {self.deletable.pop(self.random.randrange(len(self.deletable))): None}
        return {f"{len(self.steps)}.{i}": self.random.randbytes(20).hex() for i in range(3 if dice > 0.8 else 1)}

    def run(self) -> None:
        while not self.stopped.wait(INTERVAL_S):
            step = Step(self.next_writes(), time.time())
            self.steps.append(step)
            retried = False
            while self.client.call(*request_of(step.writes))[0] != OK:
                retried = True
                if self.stopped.wait(INTERVAL_S):
                    return
            step.acknowledged = time.time()
            if not retried:
                self.deletable += [key for key, value in step.writes.items() if value is not None]
