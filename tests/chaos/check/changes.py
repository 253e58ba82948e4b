"""Checks a stream's records in the order in which a consumer receives them.

Every write stores a unique `write` attribute. Only TTL deletes the keys that start with EXPIRING, and it deletes no others.
"""
from __future__ import annotations

from typing import Any

Json = dict[str, Any]
Write = tuple[str, str]  # the key and its `write` attribute
EXPIRING = "expiring-"
TTL_IDENTITY = {"Type": "Service", "PrincipalId": "dynamodb.amazonaws.com"}
EVENTS = {(False, True): "INSERT", (True, True): "MODIFY", (True, False): "REMOVE"}


class Changes:
    def __init__(self) -> None:
        self.items: dict[str, Json | None] = {}
        self.sequences: dict[str, int] = {}
        self.writes: set[Write] = set()
        self.problems: list[str] = []
        self.count, self.expired = 0, 0

    def add(self, record: Json) -> None:
        change = record["dynamodb"]
        key, sequence = change["Keys"]["pk"]["S"], int(change["SequenceNumber"])
        old, new = change.get("OldImage"), change.get("NewImage")
        expired = new is None and key.startswith(EXPIRING)
        where = f"record {sequence} of {key}"
        if old != self.items.get(key):
            self.problems.append(f"{where} has the old image {old}, but the previous new image is {self.items.get(key)}")
        if sequence <= self.sequences.get(key, 0):
            self.problems.append(f"{where} follows record {self.sequences[key]}")
        if record["eventName"] != EVENTS.get((old is not None, new is not None)):
            self.problems.append(f"{where} is a {record['eventName']} from {old} to {new}")
        if record.get("userIdentity") != (TTL_IDENTITY if expired else None):
            self.problems.append(f"{where} has the wrong identity {record.get('userIdentity')}")
        if new is not None:
            if (key, new["write"]["S"]) in self.writes:
                self.problems.append(f"{where} repeats the write {new['write']['S']}")
            self.writes.add((key, new["write"]["S"]))
        self.items[key], self.sequences[key] = new, sequence
        self.count += 1
        self.expired += expired

    def compare(self, acknowledged: set[Write], rejected: set[Write]) -> None:
        """Call this at the end of the stream."""
        self.problems += [f"the acknowledged write {w} has no record" for w in sorted(acknowledged - self.writes)]
        self.problems += [f"the rejected write {w} has a record" for w in sorted(rejected & self.writes)]
