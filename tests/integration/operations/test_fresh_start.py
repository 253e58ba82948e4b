"""When `tercet local up` returns, every operation works and `tercet status` reports no problem, also on a busy machine.

TERCET_TEST_STARTS is the number of fresh starts (default 2), and TERCET_TEST_BUSY_LOOPS the number of busy loops (default: one per core).
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from conftest import Cluster, free_base, make_table, wait_for

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "common"))
from console_check import check_console  # noqa: E402

STARTS = int(os.environ.get("TERCET_TEST_STARTS", "2"))
BUSY_LOOPS = int(os.environ.get("TERCET_TEST_BUSY_LOOPS", len(os.sched_getaffinity(0))))
ITEM = {"pk": {"S": "a"}}


class Operations:
    """No request is retried. The clients are created before the cluster starts, because that takes time."""

    def __init__(self, cluster):
        once = {"retries": {"total_max_attempts": 1}}
        self.port = cluster.port
        self.db, self.second = cluster.client(0, **once), cluster.client(1, **once)
        self.streams, self.iam = cluster.client(0, "dynamodbstreams", **once), cluster.client(1, "iam", **once)
        self.all = [self.identity, self.stream, self.transaction, self.index, self.backup, self.export, self.console]
        self.slowest = 0  # seconds, among the item requests
        self.db.meta.events.register("before-call.dynamodb.PutItem", lambda context, **_: context.update(began=time.monotonic()))
        self.db.meta.events.register("after-call.dynamodb.PutItem", self.note_latency)

    def note_latency(self, context, **_):
        self.slowest = max(self.slowest, time.monotonic() - context["began"])

    def table(self, name, **settings):
        self.db.put_item(TableName=make_table(self.db, name, **settings), Item=ITEM)
        return self.db.describe_table(TableName=name)["Table"]

    def identity(self):
        self.iam.create_user(UserName="first")
        assert self.iam.create_access_key(UserName="first")["AccessKey"]["Status"] == "Active"

    def transaction(self):
        items = [{"pk": {"S": key}} for key in "abcd"]
        make_table(self.second, "transaction", SSESpecification={"Enabled": True})
        self.second.transact_write_items(TransactItems=[{"Put": {"TableName": "transaction", "Item": item}} for item in items])
        read = self.db.transact_get_items(TransactItems=[{"Get": {"TableName": "transaction", "Key": item}} for item in items])
        assert [response["Item"] for response in read["Responses"]] == items

    def index(self):
        self.table("index", GlobalSecondaryIndexes=[
            {"IndexName": "again", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}])
        assert wait_for("the index row", 60, lambda: self.db.scan(TableName="index", IndexName="again")["Items"]) == [ITEM]

    def stream(self):
        arn = self.table("stream", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})["LatestStreamArn"]

        def keys():
            shards = self.streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
            starts = [self.streams.get_shard_iterator(StreamArn=arn, ShardId=s["ShardId"], ShardIteratorType="TRIM_HORIZON") for s in shards]
            return [r["dynamodb"]["Keys"] for s in starts for r in self.streams.get_records(ShardIterator=s["ShardIterator"])["Records"]]
        assert wait_for("the stream record", 60, keys) == [ITEM]

    def backup(self):
        self.table("backup")
        arn = self.db.create_backup(TableName="backup", BackupName="first")["BackupDetails"]["BackupArn"]
        wait_for("the backup", 120, lambda: self.db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
        self.db.restore_table_from_backup(BackupArn=arn, TargetTableName="restored")
        wait_for("the restore", 120, lambda: self.db.describe_table(TableName="restored")["Table"]["TableStatus"] == "ACTIVE")
        assert self.db.scan(TableName="restored", ConsistentRead=True)["Items"] == [ITEM]

    def export(self):
        table = self.table("export")
        self.db.update_continuous_backups(TableName="export", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        arn = self.db.export_table_to_point_in_time(TableArn=table["TableArn"], S3Bucket="dumps")["ExportDescription"]["ExportArn"]
        wait_for("the export", 120, lambda: self.db.describe_export(ExportArn=arn)["ExportDescription"]["ExportStatus"] != "IN_PROGRESS")
        export = self.db.describe_export(ExportArn=arn)["ExportDescription"]
        assert (export["ExportStatus"], export.get("ItemCount")) == ("COMPLETED", 1), export

    def console(self):
        check_console(self.port + 3)


@pytest.fixture
def busy_machine():
    """Each loop has its own session, because the scheduler may share the cores by session. It ends with this process at the latest."""
    loops = [subprocess.Popen(["sh", "-c", "while kill -0 $PPID; do :; done"], start_new_session=True) for _ in range(BUSY_LOOPS)]
    yield
    for loop in loops:
        loop.kill()
        loop.wait()


@pytest.fixture
def unstarted():
    """A cluster with the default settings, not those of run.sh."""
    cluster = Cluster(tempfile.mkdtemp(prefix="tercet-test-"), free_base())
    cluster.env = {name: value for name, value in cluster.env.items() if not name.startswith("TERCET_")}
    (cluster.data / "scrubber-a/buckets/dumps").mkdir(parents=True)
    yield cluster
    cluster.discard()


def findings(cluster):
    status = json.loads(cluster.tercet("status", "--json", "--data", cluster.data, check=False).stdout)
    return {f"{finding['alert']}: {finding['text']}" for finding in status["problems"] + status["warnings"]}


def slow_probes(cluster):
    """Return the number of the canaries' requests that took longer than 0.25 s."""
    signs = {'le="+Inf"': 1, 'le="0.268435456"': -1}
    return sum(sign * value for node in cluster.nodes("canary") for name, value in cluster.metrics(node).items()
               for bound, sign in signs.items() if name.startswith("tercet_canary_request_seconds_bucket") and bound in name)


@pytest.mark.parametrize("number", range(STARTS))
def test_everything_works_at_once(unstarted, busy_machine, number):
    operations = Operations(unstarted)
    print(unstarted.up().splitlines()[0])
    with ThreadPoolExecutor(len(operations.all)) as pool:
        running = {pool.submit(operation): operation.__name__ for operation in operations.all}
        wrong = findings(unstarted)
        while wait(running, timeout=0.1).not_done:
            wrong |= findings(unstarted)
    wrong |= findings(unstarted) | {f"{name}: {result.exception()!r}" for result, name in running.items() if result.exception()}
    if operations.slowest > 0.25 or slow_probes(unstarted):  # the machine is so busy that a report of slow requests is true
        print(f"clients saw slow requests; the findings were {sorted(wrong)}")
        wrong = {text for text in wrong if not text.startswith("TercetRouterSlow")}
    if wrong:
        print(unstarted.logs())
    assert not wrong, "\n".join(sorted(wrong))


def test_a_daemon_that_cannot_start_is_named(unstarted):
    unstarted.env["TERCET_TRIGGER_BUFFER_BYTES"] = "plenty"
    started = unstarted.tercet("local", "up", "--data", unstarted.data, "--port", str(unstarted.port), check=False)
    assert started.returncode == 1 and "Tercet is up" not in started.stdout, started
    assert "has exited" in started.stderr and "log/trigger-a.log" in started.stderr, started
