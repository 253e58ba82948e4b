"""Run backups and restores while faults are injected. Three threads each repeat one kind of restore and check the new tables.

  backup   a backup of the ledger is restored: it has exactly the writes up to the CreateBackup request
  ledger   the ledger is restored to a random time of the run: it has exactly the writes up to that time
  bank     both tables of the bank are restored to one random time: the accounts of each branch add up to zero

A restore that fails or does not finish is an anomaly, too. Each kind completes at least once in a run.
"""
from __future__ import annotations

import random
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any, Self

from check.ledger import check
from load import bank, ledger
from load.client import OK, Client, make_table
from load.operations import scan

LIMIT_S = 240  # the time limit for one request or restore, including delays caused by faults
REST_S = 10
BEHIND_S = 6  # restore points are at least this old
CLOCK_SLACK_S = 1.0  # allowed difference between this machine's clock and write timestamps, when the client chooses the restore point
GONE_S = 15  # a new table that is missing for this long counts as deleted

Json = dict[str, Any]


class AnomalyError(Exception):
    pass


def error_of(response: Json) -> str:
    return str(response.get("__type", "")).rpartition("#")[2]


def call(client: Client, operation: str, body: Json, done: tuple[str, ...] = ()) -> Json:
    """Retry until the request succeeds, or fails with an error that shows that an earlier attempt did."""
    until = time.monotonic() + LIMIT_S
    while True:
        outcome, response = client.call(operation, body)
        if outcome == OK or error_of(response) in done:
            return dict(response)
        if time.monotonic() > until:
            raise AnomalyError(f"{operation} {body} still fails after {LIMIT_S} s: {response}")
        time.sleep(0.3)


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    until = time.monotonic() + LIMIT_S
    while not condition():
        if time.monotonic() > until:
            raise AnomalyError(f"not within {LIMIT_S} s: {what}")
        time.sleep(0.3)


def status_of(client: Client, table: str) -> str:
    """The table's status, or an empty string if it does not exist."""
    return str(call(client, "DescribeTable", {"TableName": table}, ("ResourceNotFoundException",)).get("Table", {}).get("TableStatus", ""))


def begin_restore(client: Client, operation: str, target: str, source: Json) -> None:
    body = {**source, "TargetTableName": target, "BillingModeOverride": "PAY_PER_REQUEST"}  # reserves none of the account's throughput
    wait_until(f"{operation} {body} is accepted", lambda: client.call(operation, body)[0] == OK or status_of(client, target) != "")


def take_restored(client: Client, table: str) -> dict[str, Json]:
    """Wait until the table is ACTIVE, read its items, and delete it."""
    seen = time.monotonic()
    items: dict[str, Json] = {}

    def read() -> bool:
        nonlocal seen
        status = status_of(client, table)
        if status:
            seen = time.monotonic()
        elif time.monotonic() > seen + GONE_S:
            raise AnomalyError(f"the restore of {table} failed and the table was deleted; the log of the backup daemon says why")
        if status != "ACTIVE":
            return False
        try:
            items.update(scan(client, table))
        except RuntimeError:
            return False
        return True

    wait_until(f"{table} is ACTIVE and can be scanned", read)
    call(client, "DeleteTable", {"TableName": table}, ("ResourceNotFoundException",))
    wait_until(f"{table} is deleted", lambda: not status_of(client, table))
    return items


class Restores:
    """A context manager around the faults. connect(n) returns a client of router n; anomalies are appended to problems."""

    def __init__(self, connect: Callable[[int], Client], seed: int, problems: list[str]) -> None:
        self.connect, self.seed, self.problems = connect, seed, problems
        self.ledger = ledger.Ledger(connect(1), seed)
        self.stopped = threading.Event()
        self.earliest = 0
        kinds = {"backup": self.restore_backup, "ledger": self.restore_ledger, "bank": self.restore_bank}
        self.seconds: dict[str, list[float]] = {name: [] for name in kinds}  # the duration of each correct restore
        self.threads = [threading.Thread(target=self.repeat, args=(name, restore, i % 2), daemon=True) for i, (name, restore) in enumerate(kinds.items())]

    def __enter__(self) -> Self:
        client = self.connect(0)
        make_table(client, ledger.TABLE, ledger.PARTITIONS)
        for table in (ledger.TABLE, *bank.TABLES):
            call(client, "UpdateContinuousBackups", {"TableName": table, "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": True}})
        client.close()
        self.earliest = int(time.time()) + 2
        for thread in (self.ledger, *self.threads):
            thread.start()
        return self

    def __exit__(self, error: object, *_: object) -> None:
        self.stopped.set()
        for thread in self.threads if error is None else ():
            thread.join()
        self.ledger.stopped.set()

    def figures(self) -> dict[str, str]:
        return {f"restores checked ({name})": f"{len(took)}, the longest in {max(took, default=0):.1f} s" for name, took in self.seconds.items()}

    def repeat(self, name: str, restore: Callable[[Client, str, int], None], router: int) -> None:
        client, dice = self.connect(router), random.Random(f"restores/{name}/{self.seed}")
        time.sleep(max(0, self.earliest + BEHIND_S + 1 - time.time()))
        while True:
            began = time.monotonic()
            try:
                restore(client, f"restored-{name}-{len(self.seconds[name])}", dice.randint(self.earliest, int(time.time()) - BEHIND_S))
            except AnomalyError as anomaly:
                self.problems.append(f"restores: {anomaly}")
                break
            except Exception:  # noqa: BLE001 - a thread that ended silently would leave the run clean
                self.problems.append(f"restores: the harness stopped: {traceback.format_exc(limit=4)}")
                break
            self.seconds[name].append(time.monotonic() - began)
            if self.stopped.wait(dice.uniform(0, REST_S)):
                break
        client.close()

    def check_ledger(self, client: Client, target: str, earliest: float, latest: float) -> None:
        copy = {key: item["v"]["S"] for key, item in take_restored(client, target).items()}
        if wrong := check(list(self.ledger.steps), copy, earliest, latest):
            raise AnomalyError(f"{target}, restored to a time between {earliest:.3f} and {latest:.3f}: {wrong}")

    def restore_backup(self, client: Client, target: str, _: int) -> None:
        asked = time.time()
        backup = {"BackupArn": call(client, "CreateBackup", {"TableName": ledger.TABLE, "BackupName": target})["BackupDetails"]["BackupArn"]}
        created = time.time()
        wait_until(f"{backup} is AVAILABLE",
                   lambda: call(client, "DescribeBackup", backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
        begin_restore(client, "RestoreTableFromBackup", target, backup)
        self.check_ledger(client, target, asked, created)
        call(client, "DeleteBackup", backup, ("BackupNotFoundException",))

    def restore_ledger(self, client: Client, target: str, at: int) -> None:
        begin_restore(client, "RestoreTableToPointInTime", target, {"SourceTableName": ledger.TABLE, "RestoreDateTime": at})
        self.check_ledger(client, target, at - CLOCK_SLACK_S, at + CLOCK_SLACK_S)

    def restore_bank(self, client: Client, target: str, at: int) -> None:
        for table in bank.TABLES:
            begin_restore(client, "RestoreTableToPointInTime", f"{target}-{table}", {"SourceTableName": table, "RestoreDateTime": at})
        accounts = {key: bank.state_of(item) for table in bank.TABLES for key, item in take_restored(client, f"{target}-{table}").items()}
        if not accounts:
            raise AnomalyError(f"{target}, restored to {at}, has no accounts")
        for branch in bank.BRANCHES:
            if total := sum(money for key, (money, _) in accounts.items() if key.startswith(branch)):
                raise AnomalyError(f"{target}, restored to {at}: the accounts of branch {branch} add up to {total}, not 0")
