"""After every disk is lost under load, `tercet restore` restores the cluster from its archive to a single point in time."""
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
from waiting import CLUSTER_TIME_LAG_S, let_time_pass, wait_for_restore_point
from workload import Crew

STORAGE = ("storage-a", "storage-b", "storage-c")
DEFAULTS = {"TERCET_SEGMENT_AGE_MS": "5s", "TERCET_BUNDLE_WAIT_MS": "3s"}  # run.sh overrides these with shorter intervals
LOST_MAX_S = 10


@pytest.fixture
def default_age(request):
    """A cluster with the production archiving intervals."""
    yield from start(request, env=DEFAULTS)


class Shop(Crew):
    """A load of orders in a table with indexes, and of transfers that write one item to each of two tables.

    `written` (orders) and `transfers` map each key to (sent, acknowledged), in wall clock milliseconds.
    """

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
    """Return the table's settings."""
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
    """Kill the restore repeatedly, a little later each time, until one run completes. Return the output of that run."""
    opened = False
    for tenths in range(1, 60):
        run = subprocess.Popen([BIN / "tercet", "restore", "--data", cluster.data], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                               env=cluster.env)
        try:
            said, _ = run.communicate(timeout=tenths / 10)
            print(f"completed in run {tenths}\n{said}")
            assert run.returncode == 0 and (tenths < 4 or "Resuming an earlier run" in said)
            return said
        except subprocess.TimeoutExpired:
            run.kill()
            said, _ = run.communicate()
        unfinished = (cluster.data / "storage-a" / "restoring").exists()
        if not unfinished and any((cluster.data / "storage-a").glob("*")):
            assert "Complete up to" in said, "the restore was killed after its last step and never reported the restore point"
            return said
        if not opened and unfinished:
            cluster.one("start", "storage-a")
            wait_for("the node refuses to start", 10, lambda: "is unfinished" in (cluster.data / "log" / "storage-a.log").read_text())
            wait_for("the daemons to exit", 10, lambda: not any(d["running"] for d in cluster.ps()))
            opened = True
    raise AssertionError("no run of the restore completed")


def complete_ms(text):
    found = re.search(r"(?:Complete up to|Restored as of) +(\S+ \S+) UTC", text)
    return datetime.datetime.strptime(found[1] + "+0000", "%Y-%m-%d %H:%M:%S.%f%z").timestamp() * 1000


def lose_everything(cluster):
    """Kill all daemons together and delete the storage directories. Return the time of the loss in milliseconds."""
    cluster.kill(*[d["node"] for d in cluster.ps()])
    at = time.time() * 1000
    for node in STORAGE:
        shutil.rmtree(cluster.data / node)
    return at


def check_loss(kept, written, until):
    """Check that every write acknowledged by `until` was kept, and none that was sent more than CLUSTER_TIME_LAG_S after it.

    Return the lost keys.
    """
    lost = set(written) - kept
    assert kept and all(written[k][1] > until for k in lost), f"a write before the restore point was lost: {min(written[k][1] for k in lost) - until} ms"
    late_ms = max((written[k][0] - until for k in kept & set(written)), default=0)
    assert late_ms <= CLUSTER_TIME_LAG_S * 1000, "a write after the restore point was kept"
    return lost


def check_restored(cluster, shop, until):
    """Check that all tables match the restore point, indexes match their table, and transactions are atomic. Return the lost keys."""
    db = cluster.client()
    kept = wait_for("the table is readable", 30, lambda: stored(db, "orders", ConsistentRead=True))
    debits, credits = stored(db, "debits", ConsistentRead=True), stored(db, "credits", ConsistentRead=True)
    assert debits == credits, f"partially restored transactions: {sorted(debits ^ credits)[:5]}"
    assert kept == stored(db, "orders", IndexName="by-time", ConsistentRead=True)
    wait_for("the global index equals the table", 10, lambda: stored(db, "orders", IndexName="by-state") == kept)
    return check_loss(kept, shop.written, until) | check_loss(debits, shop.transfers, until)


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
        ages = set()
        for _ in range(4):
            ages.add(cluster.metrics("scrubber-a")["tercet_scrubber_moment_seconds"])
            let_time_pass(0.01, "the age must also grow between the scrubber's rounds")
        assert len(ages) > 2 and all(0.1 < age < LOST_MAX_S for age in ages)
        lost_ms = lose_everything(cluster)
    until = complete_ms(stop_restores(cluster))
    print(f"{len(shop.written)} orders, {len(shop.transfers)} transfers, {(lost_ms - until) / 1000:.1f} s lost")
    assert lost_ms - until < LOST_MAX_S * 1000
    assert "holds data of storage-a" in restore(cluster).stderr

    cluster.up()
    db = cluster.client()
    assert check_restored(cluster, shop, until), "no write was lost, so the restore point was not tested"
    assert settings(db) == before

    db.put_item(TableName="orders", Item={"pk": {"S": "after"}, "sk": {"S": "x"}, "state": {"S": "s1"}, "at": {"N": "1"}})
    make_table(db, "new")
    wait_for("three copies of every group", 90, lambda: all(c == [3, 3] for c in cluster.copies().values()))
    wait_for("a clean scrub", 120, lambda: cluster.scrub()[0] == 0)


def reshape(cluster, stopped):
    """Keep splitting groups and creating and deleting tables, so that the catalog changes about every second."""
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
            continue  # the cluster has just been killed


def statuses(cluster):
    return {t["status"] for t in json.loads(cluster.tercet("tables", "--all", "--json", "--data", cluster.data, check=False).stdout or "[{}]")}


def test_every_restore_point_is_consistent(request, tmp_path):
    """Restore to several points in a busy period, each time from a copy of the archive and into an empty directory."""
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
        archive = other.data / "archive"  # no other cluster can write to this private copy
        shutil.copytree(cluster.data / "archive", archive)
        text = datetime.datetime.fromtimestamp(until, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3]
        done = restore(other, "--archive", f"dir:{archive}", "--until", text, "--port", str(cluster.port), *["--parallel"] * (i % 2))
        assert done.returncode == 0
        complete = complete_ms(done.stdout)
        assert until * 1000 - 3000 < complete <= until * 1000  # slightly earlier if a group was being split at that time
        try:
            other.up()
            check_restored(other, shop, complete)
            wait_for("pending creations and deletions of tables to finish", 60, lambda c=other: statuses(c) == {"ACTIVE"})
            wait_for("a clean scrub", 120, lambda c=other: c.scrub()[0] == 0)
        except BaseException:
            print(other.logs())
            raise
        finally:
            other.down()
    next(run, None)


def test_only_the_bucket_is_left(request, tmp_path, monkeypatch):
    """The machine is lost with all its files, and the object store fails intermittently, as S3 may."""
    monkeypatch.setenv("TERCET_S3_KEY_ID", KEY_ID)
    monkeypatch.setenv("TERCET_S3_SECRET", SECRET)
    with MockS3(plan=Plan(seed=3, rate=0.1)) as mock:
        run = start(request, "--archive", mock.url)
        cluster = next(run)
        make_shop(cluster.client())
        beside = ["restore", "--data", tmp_path / "beside", "--archive", mock.url, "--port", str(cluster.port + 400)]

        def is_seen():
            tried = cluster.tercet(*beside, check=False)
            assert tried.returncode != 0, "a restore succeeded while the cluster was running"
            return "a running cluster is writing to" in tried.stderr
        wait_for("the restore to detect the running cluster", 30, is_seen)
        with Shop(cluster, workers=1) as shop:
            wait_for("100 orders and 20 transfers", 60, lambda: len(shop.written) >= 100 and len(shop.transfers) >= 20)
            wait_for_restore_point(cluster.restore_point_age)
            lose_everything(cluster)
        next(run, None)  # deletes the entire data directory
        other = Cluster(tmp_path / "data", cluster.port, cluster.env)
        with monkeypatch.context() as patch:  # an archive that is unreadable at first may belong to a running cluster
            denied = iter([""] * 5 + ["403 AccessDenied"] * 2)  # the first five requests open the archive
            patch.setattr(mock.store.plan, "choose", lambda kind: next(denied, ""))
            unchecked = restore(other, "--archive", mock.url, "--port", str(cluster.port))
        assert unchecked.returncode == 1, unchecked.stdout
        assert "cannot be read" in unchecked.stderr
        with monkeypatch.context() as patch:  # failed reads during the watch do not prove that the cluster is down
            denied_at = time.monotonic() + 5
            patch.setattr(mock.store.plan, "choose", lambda kind: "403 AccessDenied" if time.monotonic() > denied_at else "")
            unchecked = restore(other, "--archive", mock.url, "--port", str(cluster.port))
        assert unchecked.returncode == 1, unchecked.stdout
        assert "cannot be read" in unchecked.stderr
        done = restore(other, "--archive", mock.url, "--port", str(cluster.port))
        assert done.returncode == 0
        try:
            other.up()
            check_restored(other, shop, complete_ms(done.stdout))
            wait_for("a clean scrub", 120, lambda: other.scrub()[0] == 0)
        finally:
            other.down()
        print(f"{mock.store.requests} requests, {sum(mock.store.plan.met.values())} faults")
