"""Every disk lost under load: `tercet restore` brings the cluster back from its archive, at one moment."""
import datetime
import functools
import json
import os
import re
import shutil
import subprocess
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from conftest import BIN, Cluster, make_table, start, wait_for
from s3.faults import Plan
from s3.mock_s3 import KEY_ID, SECRET, MockS3
from waiting import let_time_pass, wait_for_restore_point
from workload import Crew

STORAGE = ("storage-a", "storage-b", "storage-c")
DEFAULTS = {"TERCET_SEGMENT_AGE_MS": "5s", "TERCET_BUNDLE_WAIT_MS": "3s"}  # which run.sh shortens
LOST_MAX_S = 10


@pytest.fixture
def default_age(request):
    """A cluster that archives as often as one in production."""
    yield from start(request, env=DEFAULTS)


class Shop(Crew):
    """Orders with indexes, and transfers that write one item in each of two tables.

    written: {(table, key): (sent, acknowledged)} in wall time, ms; transfers: the same of both items"""

    def __init__(self, cluster, workers=3):
        self.cluster, self.written, self.transfers = cluster, {}, {}
        super().__init__([functools.partial(self.order, i) for i in range(workers)] + [functools.partial(self.transfer, i) for i in range(workers)])

    def repeat(self, me, write, into):
        db = self.cluster.client(router=me % 2, retries={"total_max_attempts": 1, "mode": "standard"}, read_timeout=2)
        n = 0
        while not self.stopped.is_set():
            n += 1
            key, sent = f"w{me}-{n}", time.time()
            try:
                write(db, key, n)
                into[key] = (sent * 1000, time.time() * 1000)
            except (ClientError, BotoCoreError):
                time.sleep(0.01)

    def order(self, me):
        def write(db, key, n):
            db.put_item(TableName="orders", Item={"pk": {"S": key}, "sk": {"S": "x"}, "state": {"S": f"s{n % 7}"}, "at": {"N": str(n)},
                                                  "gone": {"N": str(int(time.time()) + 86400)}})
        self.repeat(me, write, self.written)

    def transfer(self, me):
        def write(db, key, _):
            db.transact_write_items(TransactItems=[{"Put": {"TableName": t, "Item": {"pk": {"S": key}}}} for t in ("debits", "credits")])
        self.repeat(me, write, self.transfers)


def make_shop(db):
    index = {"Projection": {"ProjectionType": "ALL"}}
    db.create_table(TableName="orders", BillingMode="PAY_PER_REQUEST",
                    AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in (("pk", "S"), ("sk", "S"), ("state", "S"), ("at", "N"))],
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
                    GlobalSecondaryIndexes=[{"IndexName": "by-state", "KeySchema": [{"AttributeName": "state", "KeyType": "HASH"}], **index}],
                    LocalSecondaryIndexes=[{"IndexName": "by-time", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"},
                                                                                  {"AttributeName": "at", "KeyType": "RANGE"}], **index}],
                    Tags=[{"Key": "team", "Value": "shop"}], DeletionProtectionEnabled=True)
    db.get_waiter("table_exists").wait(TableName="orders", WaiterConfig={"Delay": 1})
    make_table(db, "debits")
    make_table(db, "credits")
    db.update_time_to_live(TableName="orders", TimeToLiveSpecification={"Enabled": True, "AttributeName": "gone"})
    db.update_continuous_backups(TableName="orders", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True, "RecoveryPeriodInDays": 7})


def settings(db):
    """What is said of the table besides its items."""
    table = db.describe_table(TableName="orders")["Table"]
    recovery = db.describe_continuous_backups(TableName="orders")["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
    return {"keys": table["KeySchema"], "protected": table["DeletionProtectionEnabled"], "arn": table["TableArn"], "id": table["TableId"],
            "indexes": sorted(i["IndexName"] for i in table["GlobalSecondaryIndexes"] + table["LocalSecondaryIndexes"]),
            "tags": db.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"],
            "ttl": db.describe_time_to_live(TableName="orders")["TimeToLiveDescription"],
            "days": recovery["RecoveryPeriodInDays"],
            "backups": [b["BackupName"] for b in db.list_backups(TableName="orders")["BackupSummaries"]]}


def stored(db, table, **how):
    pages = db.get_paginator("scan").paginate(TableName=table, **how)
    return {i["pk"]["S"] for page in pages for i in page["Items"]}


def restore(cluster, *args):
    done = cluster.tercet("restore", "--data", cluster.data, *args, check=False)
    print(done.stdout, done.stderr)
    return done


def stop_restores(cluster):
    """Killed again and again, each time a little later, until one run is done; what the last one said."""
    opened = False
    for tenths in range(1, 60):
        run = subprocess.Popen([BIN / "tercet", "restore", "--data", cluster.data], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                               env=cluster.env)
        try:
            said, _ = run.communicate(timeout=tenths / 10)
            print(f"done in the run number {tenths}\n{said}")
            assert run.returncode == 0 and (tenths < 4 or "Resuming an earlier run" in said)
            return said
        except subprocess.TimeoutExpired:
            run.kill()
            said, _ = run.communicate()
        unfinished = (cluster.data / "storage-a" / "restoring").exists()
        if not unfinished and any((cluster.data / "storage-a").glob("*")):
            assert "Complete up to" in said, "killed after its last step, and it never said what was lost"
            return said
        if not opened and unfinished:
            cluster.one("start", "storage-a")
            wait_for("the node refuses", 10, lambda: "is unfinished" in (cluster.data / "log" / "storage-a.log").read_text())
            wait_for("its end", 10, lambda: not any(d["running"] for d in cluster.ps()))
            opened = True
    raise AssertionError("no run was ever done")


def complete_ms(text):
    found = re.search(r"Complete up to +(\S+ \S+) UTC", text)
    return datetime.datetime.strptime(found[1] + "+0000", "%Y-%m-%d %H:%M:%S.%f%z").timestamp() * 1000


def lose_everything(cluster):
    """Every daemon at once, then the disks; when that was, ms."""
    cluster.kill(*[d["node"] for d in cluster.ps()])
    at = time.time() * 1000
    for node in STORAGE:
        shutil.rmtree(cluster.data / node)
    return at


def judge(kept, written, until):
    """All that was acknowledged by then is there, and nothing that was sent later."""
    lost = set(written) - kept
    assert kept and all(written[k][1] > until for k in lost), f"lost, though it was said to be there: {min(written[k][1] for k in lost) - until} ms"
    assert all(written[k][0] <= until + 1 for k in kept & set(written)), "there, though it was said to be lost"
    return lost


def check_whole(cluster, shop, until):
    """Every table as of that moment, indexes equal to it, transactions whole; returns what is lost."""
    db = cluster.client()
    kept = wait_for("the table answers", 30, lambda: stored(db, "orders", ConsistentRead=True))
    debits, credits = stored(db, "debits", ConsistentRead=True), stored(db, "credits", ConsistentRead=True)
    assert debits == credits, f"half of a transaction: {sorted(debits ^ credits)[:5]}"
    assert stored(db, "orders", IndexName="by-state") == kept == stored(db, "orders", IndexName="by-time", ConsistentRead=True)
    return judge(kept, shop.written, until) | judge(debits, shop.transfers, until)


def test_everything_is_lost_under_load(default_age):
    cluster, db = default_age, default_age.client()
    make_shop(db)
    backup = db.create_backup(TableName="orders", BackupName="first")["BackupDetails"]["BackupArn"]
    wait_for("the backup", 60, lambda: db.describe_backup(BackupArn=backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    before = settings(db)
    with Shop(cluster) as shop:
        let_time_pass(8, "a live cluster is recognized by several updates of its restore point")
        assert "this cluster is running" in restore(cluster).stderr
        let_time_pass(12, "the data loss is measured in a steady state, after more than LOST_MAX_S of load")
        assert 0.1 < cluster.metrics("scrubber-a")["tercet_scrubber_moment_seconds"] < LOST_MAX_S
        lost_ms = lose_everything(cluster)
    until = complete_ms(stop_restores(cluster))
    print(f"{len(shop.written)} orders, {len(shop.transfers)} transfers, {(lost_ms - until) / 1000:.1f} s lost")
    assert lost_ms - until < LOST_MAX_S * 1000
    assert "holds data of storage-a" in restore(cluster).stderr

    cluster.up()
    db = cluster.client()
    assert check_whole(cluster, shop, until), "the test loses nothing: it proves little"
    assert settings(db) == before

    db.put_item(TableName="orders", Item={"pk": {"S": "after"}, "sk": {"S": "x"}, "state": {"S": "s1"}, "at": {"N": "1"}})
    make_table(db, "new")
    wait_for("three copies of every group", 90, lambda: all(c == [3, 3] for c in cluster.copies().values()))
    wait_for("a clean scrub", 120, lambda: cluster.scrub()[0] == 0)


def reshape(cluster, stopped):
    """Groups are split and merged again, tables come and go: what the records say is seldom what it was a second ago."""
    db, n = cluster.client(), 0
    while not stopped.is_set():
        n += 1
        groups = sorted({r["gid"] for r in cluster.partitions() if r["table"] in ("orders", "debits")})
        cluster.tercet("split", str(groups[n % len(groups)]), "--data", cluster.data, check=False)
        try:
            make_table(db, f"passing-{n}", wait=False)
            stopped.wait(1)
            if n > 2:
                db.delete_table(TableName=f"passing-{n - 2}")
        except (ClientError, BotoCoreError):
            continue  # it has just gone


def statuses(cluster):
    return {t["status"] for t in json.loads(cluster.tercet("tables", "--all", "--json", "--data", cluster.data, check=False).stdout or "[{}]")}


def test_any_moment_is_whole(request, tmp_path):
    """Restored to several moments of a busy time, each from a copy of the archive and on a machine that had no cluster."""
    run = start(request, env={"TERCET_SEGMENT_AGE_MS": "1s"})
    cluster = next(run)
    make_shop(cluster.client())
    with Shop(cluster) as shop, Crew([functools.partial(reshape, cluster, shop.stopped)]):
        began = time.time()
        let_time_pass(20, "the restore points below are spread over this period")
        lose_everything(cluster)
        shop.stopped.set()
    moments = int(os.environ.get("TERCET_MOMENTS", "2"))
    for i in range(moments):
        until = int(began + 4 + 14 * (i + 1) / (moments + 1)) + 0.999
        other = Cluster(tmp_path / f"data-{i}", cluster.port, cluster.env)
        archive = other.data / "archive"  # in its own folder nobody else can write to it
        shutil.copytree(cluster.data / "archive", archive)
        text = datetime.datetime.fromtimestamp(until, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3]
        done = restore(other, "--archive", f"dir:{archive}", "--until", text, "--port", str(cluster.port))
        assert done.returncode == 0
        complete = complete_ms(done.stdout)
        assert until * 1000 - 3000 < complete <= until * 1000  # a little before, if a group was being split just then
        try:
            other.up()
            check_whole(other, shop, complete)
            wait_for("tables that were coming or going to be there or gone", 60, lambda c=other: statuses(c) == {"ACTIVE"})
            wait_for("a clean scrub", 120, lambda c=other: c.scrub()[0] == 0)
        except BaseException:
            print(other.logs())
            raise
        finally:
            other.down()
    next(run, None)


def test_only_the_bucket_is_left(request, tmp_path, monkeypatch):
    """The machine is gone with all that was on it; the object store fails now and then, as S3 may."""
    monkeypatch.setenv("TERCET_S3_KEY_ID", KEY_ID)
    monkeypatch.setenv("TERCET_S3_SECRET", SECRET)
    with MockS3(plan=Plan(seed=3, rate=0.1)) as mock:
        run = start(request, "--archive", mock.url)
        cluster = next(run)
        make_shop(cluster.client())
        beside = ["restore", "--data", tmp_path / "beside", "--archive", mock.url, "--port", str(cluster.port + 400)]

        def is_seen():
            tried = cluster.tercet(*beside, check=False)
            assert tried.returncode != 0, "a restore ran beside the living cluster"
            return "a running cluster is writing to" in tried.stderr
        wait_for("its first writes to be archived, and seen", 30, is_seen)
        with Shop(cluster, workers=1) as shop:
            wait_for("100 orders and 20 transfers", 60, lambda: len(shop.written) >= 100 and len(shop.transfers) >= 20)
            wait_for_restore_point(cluster.restore_point_age)
            lose_everything(cluster)
        next(run, None)  # the whole folder goes
        other = Cluster(tmp_path / "data", cluster.port, cluster.env)
        with monkeypatch.context() as patch:  # an archive that could not be read at first may belong to a living cluster
            denied = iter(["403 AccessDenied"] * 2)
            patch.setattr(mock.store.plan, "choose", lambda kind: next(denied, ""))
            unchecked = restore(other, "--archive", mock.url, "--port", str(cluster.port))
        assert unchecked.returncode == 1, unchecked.stdout
        assert "cannot be read" in unchecked.stderr
        with monkeypatch.context() as patch:  # reads that fail while the archive is watched show neither a living nor a dead cluster
            denied_at = time.monotonic() + 5
            patch.setattr(mock.store.plan, "choose", lambda kind: "403 AccessDenied" if time.monotonic() > denied_at else "")
            unchecked = restore(other, "--archive", mock.url, "--port", str(cluster.port))
        assert unchecked.returncode == 1, unchecked.stdout
        assert "cannot be read" in unchecked.stderr
        done = restore(other, "--archive", mock.url, "--port", str(cluster.port))
        assert done.returncode == 0
        try:
            other.up()
            check_whole(other, shop, complete_ms(done.stdout))
            wait_for("a clean scrub", 120, lambda: other.scrub()[0] == 0)
        finally:
            other.down()
        print(f"{mock.store.requests} requests met {sum(mock.store.plan.met.values())} faults")
