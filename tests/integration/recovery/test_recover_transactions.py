"""`tercet recover` lists the transactions that lost writes have torn, and undoes them when asked to."""
import os
import pathlib
import re
import shutil
import sys
import time

import pytest

from conftest import BIN, Cluster, make_table, start, wait_for
from test_recover import LOST, recover, wait_for_stable_plan

sys.path.append(str(pathlib.Path(__file__).parents[2] / "chaos"))
from control import Control  # noqa: E402


@pytest.fixture
def lagging(request):
    """Entries are archived only when a megabyte of them is waiting, or when a scrub needs them."""
    yield from start(request, env={"TERCET_SEGMENT_AGE_MS": "10m", "TERCET_BUNDLE_AGE_MS": "10m", "TERCET_SEGMENT_BYTES": "1M"})


def transfer(db, source, target):
    db.transact_write_items(TransactItems=[
        {"Update": {"TableName": table, "Key": {"pk": {"S": key}}, "UpdateExpression": "ADD v :v", "ExpressionAttributeValues": {":v": {"N": amount}}}}
        for (table, key), amount in ((source, "-1"), (target, "1"))])


def balances(db):
    return {(t, i["pk"]["S"]): int(i["v"]["N"]) for t in ("kept", "lost") for i in db.scan(TableName=t, ConsistentRead=True)["Items"] if "v" in i}


def lose_the_end_of_one_log(cluster, db):
    cluster.kill("storage-a")
    transfer(db, ("kept", "a"), ("lost", "a"))  # the decision survives
    transfer(db, ("lost", "b"), ("kept", "new"))  # only the other item survives
    transfer(db, ("kept", "c"), ("kept", "d"))
    balances(db)  # a consistent read commits the locks

    def highest(index):
        return max(r[index] for r in cluster.partitions() if r["table"] == "kept")
    needed = highest("commit")
    for _ in range(4):
        db.put_item(TableName="kept", Item={"pk": {"S": "document"}, "body": {"B": os.urandom(390000)}})
    wait_for("one log is archived", 30, lambda: highest("archived") >= needed)
    cluster.kill("storage-b", "storage-c")
    for node in ("storage-b", "storage-c"):
        shutil.rmtree(cluster.data / node)
    cluster.one("start", "storage-a")
    wait_for_stable_plan(cluster, *LOST)


def test_torn_transactions_are_listed_and_undone(lagging):
    cluster, db = lagging, lagging.client()
    for table in ("kept", "lost"):
        make_table(db, table, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 300, "WriteCapacityUnits": 800})
    transfer(db, ("kept", "a"), ("lost", "a"))
    assert cluster.scrub()[0] == 0
    cluster.kill("scrubber-a", "backup-a")
    db.create_backup(TableName="lost", BackupName="waiting")
    cluster.settle()
    lose_the_end_of_one_log(cluster, db)

    code, _, report = recover(cluster, *LOST, "--apply", recover(cluster, *LOST)[1]["plan"])
    assert code == 1 and "2 transactions are applied in part" in report, report
    assert re.search(r"The backup \S+ of lost as of .* is unfinished", report)
    assert balances(db)["kept", "a"] == -2, "a surviving write is discarded only on request"
    outdated = re.search(r"tercet recover --apply (\w+)", report)[1]
    code, plan, _ = recover(cluster, *LOST)
    assert (code, plan["plan"], plan["possible"], plan["groups"], plan["gone"]) == (1, outdated, True, [], []), "the undo is the next plan"

    transfer(db, ("kept", "a"), ("lost", "e"))
    transfer(db, ("kept", "c"), ("lost", "a"))
    before = balances(db)
    code, plan, report = recover(cluster, "--apply", outdated)
    assert code == 1 and "not the current plan" in report and balances(db) == before
    assert [(t["torn"], sorted((i["table"], i["key"], i["applied"]) for i in t["items"])) for t in plan["transactions"]] == [
        (True, [("kept", "a", True), ("lost", "a", False)]),
        (True, [("kept", "new", True), ("lost", "b", False)]),
        (False, [("kept", "a", True), ("lost", "e", True)])]

    db.delete_item(TableName="kept", Key={"pk": {"S": "new"}})
    code, plan, report = recover(cluster, "--apply", plan["plan"])
    assert code == 1 and "not the current plan" in report, "the plan did not show that write"
    assert [i["key"] for t in plan["transactions"] for i in t["items"] if "rewritten_ms" in i] == ["new"]
    code, after, report = recover(cluster, "--apply", plan["plan"])
    assert code == 0 and after["transactions"] == [], report
    assert balances(db) == {("kept", "a"): -1, ("lost", "a"): 2, ("kept", "c"): -2, ("kept", "d"): 1}
    assert "transactions" not in recover(cluster)[1], "the check is no longer pending"

    transfer(db, ("kept", "a"), ("lost", "a"))
    assert recover(cluster, "--transactions", "1", "--apply", plan["plan"])[0] == 0
    assert balances(db)["kept", "a"] == -2, "a repeated undo changes nothing"


def test_a_search_that_cannot_run_stays_pending_until_it_is_accepted(lagging, tmp_path):
    cluster, db = lagging, lagging.client()
    for table in ("kept", "lost"):
        make_table(db, table, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 300, "WriteCapacityUnits": 800})
    transfer(db, ("kept", "a"), ("lost", "a"))
    cluster.kill("scrubber-a")
    cluster.settle()
    lose_the_end_of_one_log(cluster, db)
    code, _, report = recover(cluster, *LOST, "--archive", f"dir:{tmp_path}", "--apply", recover(cluster, *LOST)[1]["plan"])
    assert code == 1 and "were not checked" in report, report
    code, plan, _ = recover(cluster, "--archive", f"dir:{tmp_path}")
    assert (code, plan["possible"], plan["groups"]) == (1, False, [])

    code, plan, report = recover(cluster, "--transactions", str(int(time.time()) + 3600))
    assert (code, plan) == (1, None) and "in the future" in report, report

    assert len(recover(cluster, "--transactions", "1")[1]["transactions"]) == 2
    clock = Control(tmp_path / "clock")
    clock.step("realtime", -600 * 10**9)
    late = Cluster(cluster.data, cluster.port, {"LD_PRELOAD": str(BIN.parent / "chaos/chaos_shim.so"), "TERCET_CHAOS_CONTROL": str(clock.path)})
    code, plan, report = recover(late, "--transactions", "1")
    assert (code, plan) == (1, None) and "ahead of this machine's clock" in report, report

    def status():
        return cluster.tercet("status", "--data", cluster.data, check=False).stdout
    before = balances(db)
    wait_for("the status names the check", 30, lambda: "applied in part" in status())
    assert recover(cluster, "--accept-transactions")[:2] == (0, {"accepted": 1})
    assert recover(cluster)[0] == 0 and "applied in part" not in status() and balances(db) == before
