"""A consumer that replays a stream into another table, by the rules of the Kinesis Client Library and Flink.

It orders shards only by ParentShardId and retries server errors. Those libraries take "not found" and "trimmed" for the end of a
shard and lose its records, so this consumer does the same and reports it.
"""
from __future__ import annotations

import random
import threading
import time
from dataclasses import dataclass

from check.changes import Changes, Json
from load.client import CONDITION, OK, UNKNOWN, Client

POLL_S, LIST_S, RESUME_CHANCE = 0.1, 5.0, 0.05
RETRIED = ("connect:", "LimitExceeded", "Throttling", "ProvisionedThroughputExceeded")


class RejectedError(Exception):
    """A client error. The argument is the response."""


@dataclass
class Shard:
    parent: str | None
    checkpoint: str | None = None
    iterator: str | None = None
    ended: bool = False


class Consumer(threading.Thread):
    """The thread ends when it has read all of a disabled stream, or after an error that no consumer would survive."""

    def __init__(self, clients: list[Client], arn: str, copy: str, seed: int) -> None:
        super().__init__(daemon=True)
        self.clients, self.arn, self.copy, self.rng = clients, arn, copy, random.Random(f"consumer/{seed}")
        self.changes, self.retries, self.status, self.finished = Changes(), 0, "", False
        self.problems, self.last_error = self.changes.problems, ""
        self.shards: dict[str, Shard] = {}

    def run(self) -> None:
        try:
            listed = -LIST_S
            while self.status != "DISABLED" or not all(s.ended for s in self.shards.values()):
                if time.monotonic() > listed + LIST_S:
                    self.list_shards()
                    listed = time.monotonic()
                ready = [(name, s) for name, s in self.shards.items() if not s.ended and (s.parent is None or self.shards[s.parent].ended)]
                for name, shard in ready:
                    self.poll(name, shard)
                time.sleep(POLL_S)
            self.finished = True
        except (RejectedError, KeyError) as e:
            self.problems.append(f"the consumer failed: {e!r}")

    def call(self, operation: str, body: Json) -> Json:
        while True:
            outcome, answer = self.clients[0].call(operation, body)
            if outcome in (OK, CONDITION):
                return dict(answer)
            if outcome != UNKNOWN and not any(name in answer["__type"] for name in RETRIED):
                raise RejectedError(answer)
            self.retries += 1
            self.last_error = f"{operation}: {answer}"
            self.clients.reverse()
            time.sleep(POLL_S)

    def list_shards(self, **request: object) -> list[Json]:
        found: list[Json] = []
        while True:
            page = self.call("DescribeStream", {"StreamArn": self.arn, **request})["StreamDescription"]
            found += page["Shards"]
            if "LastEvaluatedShardId" not in page:
                break
            request["ExclusiveStartShardId"] = page["LastEvaluatedShardId"]
        self.status = page["StreamStatus"]
        for shard in found:
            self.shards.setdefault(shard["ShardId"], Shard(shard.get("ParentShardId")))
        if self.status == "ENABLED" and "ShardFilter" not in request:
            closed = {s["ShardId"] for s in found if "EndingSequenceNumber" in s["SequenceNumberRange"]}
            self.problems += [f"{name} is listed as closed without a child" for name in closed - {s.get("ParentShardId") for s in found}]
        return found

    def poll(self, name: str, shard: Shard) -> None:
        try:
            if shard.iterator is None or self.rng.random() < RESUME_CHANCE:  # as after a restart of the consumer
                start = ({"ShardIteratorType": "AFTER_SEQUENCE_NUMBER", "SequenceNumber": shard.checkpoint} if shard.checkpoint
                         else {"ShardIteratorType": "TRIM_HORIZON"})
                shard.iterator = self.call("GetShardIterator", {"StreamArn": self.arn, "ShardId": name, **start})["ShardIterator"]
            page = self.call("GetRecords", {"ShardIterator": shard.iterator, "Limit": self.rng.choice((1, 7, 1000, 1000))})
        except RejectedError as e:
            if "ExpiredIterator" in str(e):
                shard.iterator = None
                return
            if "ResourceNotFound" not in str(e) and "TrimmedDataAccess" not in str(e):
                raise
            self.problems.append(f"{name} was abandoned after {e}")
            page = {"Records": []}
        for record in page["Records"]:
            self.changes.add(record)
            shard.checkpoint = record["dynamodb"]["SequenceNumber"]
        # Only each key's last change in the page is written, so that one thread can catch up with all the writers.
        for change in {r["dynamodb"]["Keys"]["pk"]["S"]: r["dynamodb"] for r in page["Records"]}.values():
            self.replay(change)
        shard.iterator = page.get("NextShardIterator")
        shard.ended = shard.iterator is None
        if shard.ended and not self.list_shards(ShardFilter={"Type": "CHILD_SHARDS", "ShardId": name}) and self.status == "ENABLED":
            self.problems.append(f"{name} ended before a child was listed")

    def replay(self, change: Json) -> None:
        """An attempt with an unknown outcome may take effect later, so writes are conditional and deletions leave a tombstone."""
        sequence = {"N": change["SequenceNumber"]}
        item = {**change.get("NewImage", {**change["Keys"], "tombstone": {"BOOL": True}}), "replayed": sequence}
        self.call("PutItem", {"TableName": self.copy, "Item": item, "ConditionExpression": "attribute_not_exists(pk) OR replayed < :s",
                              "ExpressionAttributeValues": {":s": sequence}})


def without_bookkeeping(items: dict[str, Json]) -> dict[str, Json]:
    """Return the items of the copy as they should be in the source."""
    return {key: {name: value for name, value in item.items() if name != "replayed"} for key, item in items.items() if "tombstone" not in item}
