"""After a quorum of disks is permanently lost under load, `tercet recover` reports exactly the data loss that clients observe."""
import functools
import itertools
import json
import os
import shutil
import signal
import subprocess
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from conftest import BIN, make_table, start, unarchived, wait_for
from waiting import CLUSTER_TIME_LAG_S, let_time_pass
from workload import Crew

TABLE = "ledger"
LOST = ("--lost", "storage-b", "--lost", "storage-c")


@pytest.fixture
def archiving(request):
    """A cluster whose archive is at most half a second behind."""
    yield from start(request, env={"TERCET_SEGMENT_AGE_MS": "300"})


class Ledger(Crew):
    """Writers of new items. `written` maps each key to (sent, acknowledged), in wall clock milliseconds."""

    def __init__(self, cluster, workers=4):
        self.cluster, self.written = cluster, {}
        super().__init__([functools.partial(self.work, i) for i in range(workers)])

    def work(self, me):
        db = self.cluster.client(router=me % 2, retries={"total_max_attempts": 1, "mode": "standard"}, read_timeout=2)
        n = 0
        while not self.stopped.is_set():
            n += 1
            key, sent = f"w{me}-{n}", time.time()
            try:
                db.put_item(TableName=TABLE, Item={"pk": {"S": key}})
                self.written[key] = (sent * 1000, time.time() * 1000)
            except (ClientError, BotoCoreError):
                time.sleep(0.01)


def recover(cluster, *args):
    done = cluster.tercet("recover", "--json", "--data", cluster.data, *args, check=False)
    return done.returncode, json.loads(done.stdout) if done.stdout else None, done.stderr


def wait_for_stable_plan(cluster, *args):
    """Wait until a recovery is possible and its plan has not changed for a second. The plan changes while the archive catches up."""
    plans = []

    def is_stable():
        plan = recover(cluster, *args)[1]
        plans.append(plan and plan["possible"] and plan["plan"])
        return plans[-1] and plans[-3:] == [plans[-1]] * 3
    wait_for("a stable recovery plan", 60, is_stable, interval=0.5)


def stored(cluster):
    pages = cluster.client().get_paginator("scan").paginate(TableName=TABLE, ConsistentRead=True)
    return {i["pk"]["S"] for page in pages for i in page["Items"]}


def lose_two_disks(cluster, archiver=True):
    """Destroy storage-b and storage-c. storage-a leads no group and misses the last writes; the archive has most of them."""
    survivor = cluster.pid("storage-a")
    for r in cluster.partitions():
        if r["node"] == "storage-a" and r["role"] == "leader":
            cluster.tercet("transfer", str(r["gid"]), "storage-b", "--data", cluster.data, check=False)
    with Ledger(cluster) as ledger:
        wait_for("100 writes", 60, lambda: len(ledger.written) >= 100)
        os.kill(survivor, signal.SIGSTOP)
        let_time_pass(1.5, "the stopped node must fall behind the archive")
        wait_for("100 more writes while storage-a is paused", 60, lambda: len(ledger.written) >= 200)
        if not archiver:
            cluster.kill("archiver-a")
        cluster.kill("storage-b", "storage-c")
        os.kill(survivor, signal.SIGCONT)
        let_time_pass(0.2, "clients keep writing to the node that has lost its quorum")
    for node in ("storage-b", "storage-c"):
        shutil.rmtree(cluster.data / node)
    return ledger.written


def check_loss(cluster, plan, written):
    """Check the kept and the lost writes against the recovery plan, and return both sets."""
    complete = [g["complete_ms"] for g in plan["groups"] if g["table"] == TABLE]
    kept = wait_for("the table is readable", 20, lambda: stored(cluster))
    lost = set(written) - kept
    print(f"{len(written)} acknowledged, {len(lost)} lost, {sum(g['from_archive'] for g in plan['groups'])} entries from the archive")
    assert kept
    assert all(written[k][1] >= min(complete) for k in lost), "a write that the plan reported as kept was lost"
    late_ms = max(written[k][0] for k in kept & set(written)) - max(complete)
    assert late_ms <= CLUSTER_TIME_LAG_S * 1000, "a write that the plan reported as lost was kept"
    return kept, lost


def led(cluster):
    return {r["gid"]: r for r in cluster.status("storage-a")["replicas"] if r["role"] == "leader"}


def test_two_of_three_disks_lost(archiving):
    make_table(archiving.client(), TABLE)
    archiving.settle()
    archiving.wait_until_archived()
    assert recover(archiving)[0] == 0
    written = lose_two_disks(archiving)
    wait_for_stable_plan(archiving, *LOST)

    code, plan, _ = recover(archiving)
    assert code == 1 and not plan["possible"]
    assert all("is unreachable" in g["why_not"] for g in plan["groups"])
    code, plan, _ = recover(archiving, *LOST)
    assert code == 1 and plan["possible"], plan
    code, _, said = recover(archiving, *LOST, "--apply", "00000000")
    assert code == 1 and "is not the current plan" in said
    assert recover(archiving, *LOST)[1]["plan"] == plan["plan"]  # computing a plan changes nothing

    code, _, said = recover(archiving, *LOST, "--apply", plan["plan"])
    assert code == 0, said + archiving.logs()
    kept, _ = check_loss(archiving, plan, written)
    assert any(g["from_archive"] for g in plan["groups"])

    archiving.client().put_item(TableName=TABLE, Item={"pk": {"S": "after"}})
    for node in ("storage-b", "storage-c"):
        archiving.one("start", node)
    wait_for("three copies of every group", 90, lambda: all(c == [3, 3] for c in archiving.copies().values()))
    assert stored(archiving) >= kept | {"after"}
    assert recover(archiving)[0] == 0
    wait_for("a clean scrub", 60, lambda: archiving.scrub()[0] == 0)


def test_all_disks_lost(archiving):
    make_table(archiving.client(), TABLE)
    archiving.settle()  # a table that is created after the wait below would have nothing in the archive
    with Ledger(archiving) as ledger:
        wait_for("100 writes", 60, lambda: len(ledger.written) >= 100)
        gid = min(r["gid"] for _, r in archiving.replicas(TABLE))
        archiving.tercet("split", str(gid), "--data", archiving.data)
    archiving.wait_until_archived()
    archiving.down()
    for node in ("storage-a", "storage-b", "storage-c"):
        shutil.rmtree(archiving.data / node)
    into = ("recover", "--into", "storage-a", "--data", archiving.data)
    (archiving.data / "empty").mkdir()
    elsewhere = archiving.tercet(*into, "--archive", f"dir:{archiving.data}/empty", "--directory", archiving.data / "other", check=False)
    assert elsewhere.returncode == 1 and not (archiving.data / "storage-a").exists(), elsewhere
    (archiving.data / "storage-a/lost+found").mkdir(parents=True)
    done = archiving.tercet(*into, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "is not empty" in archiving.tercet(*into, check=False).stderr
    archiving.up()
    assert wait_for("the table is readable", 20, lambda: stored(archiving)) >= set(ledger.written)
    archiving.client().put_item(TableName=TABLE, Item={"pk": {"S": "after"}})
    wait_for("three copies of every group", 90, lambda: all(c == [3, 3] for c in archiving.copies().values()))
    wait_for("a clean scrub", 60, lambda: archiving.scrub()[0] == 0)


def test_an_interrupted_recovery_without_the_archive_asks_for_a_refill(archiving):
    make_table(archiving.client(), TABLE)
    archiving.settle()
    lose_two_disks(archiving, archiver=False)
    options = (*LOST, "--without-archive")
    wait_for_stable_plan(archiving, *options)
    plan = [BIN / "tercet", "recover", "--data", archiving.data, *options]
    apply = [*plan, "--apply", recover(archiving, *options)[1]["plan"]]
    with subprocess.Popen(apply, stderr=subprocess.PIPE, text=True) as run:
        before = "".join(itertools.takewhile(lambda line: "groups recovered" not in line, run.stderr))
        run.kill()
    assert "tercet recover --refill" in before
    for command in (apply, plan):
        output = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
        assert "tercet recover --refill" in output.splitlines()[-1], output
    assert recover(archiving, "--refill")[0] == 0


def test_archiving_resumes_after_a_recovery_without_the_archive(archiving):
    make_table(archiving.client(), TABLE)
    archiving.settle()
    written = lose_two_disks(archiving, archiver=False)
    wait_for_stable_plan(archiving, *LOST, "--without-archive")
    plan = recover(archiving, *LOST)[1]
    assert not plan["possible"] and all("--without-archive" in g["why_not"] for g in plan["groups"])
    options = (*LOST, "--without-archive")
    plan = recover(archiving, *options)[1]
    code, _, said = recover(archiving, *options, "--apply", plan["plan"])
    assert code == 0, said + archiving.logs()
    assert said.index("recover --refill") < said.index("groups recovered") < said.index("\nGlobal tables were checked\n")
    assert "if an earlier" not in said
    assert check_loss(archiving, plan, written)[1]

    archiving.client().put_item(TableName=TABLE, Item={"pk": {"S": "after"}})
    goals = {gid: r["commit"] for gid, r in led(archiving).items()}
    archiving.one("start", "archiver-a")
    wait_for("the entries written after the recovery are archived", 60, lambda: not unarchived(led(archiving).values(), goals))
    assert archiving.metrics("archiver-a")["tercet_archiver_lines_given_up_total"] > 0
    code, plan, said = recover(archiving)
    assert (code, plan["transactions"]) == (0, []), said
    for node in ("storage-b", "storage-c"):
        archiving.one("start", node)
    wait_for("three copies of every group", 90, lambda: all(c == [3, 3] for c in archiving.copies().values()))
    wait_for("a clean scrub", 60, lambda: archiving.scrub()[0] == 0)
