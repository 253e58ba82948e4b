"""tercet-backup: concurrent jobs, takeover from a paused daemon, and the scrubber as a fallback."""
import base64
import contextlib
import hashlib
import json
import os
import signal
import subprocess
import threading

import pytest

from conftest import BIN, NO_SYNC_ENV, Cluster, free_base, make_table, start, wait_for
from s3.faults import Plan
from s3.mock_s3 import BUCKET, KEY_ID, SECRET, MockS3
from test_backup_api import creation, switch
from test_released import unpack
from test_restore import available, ended, put, restored, scan


class Hold(Plan):
    """Delays one request until the test releases it, which keeps a job running for as long as the test needs."""

    def __init__(self):
        super().__init__()
        self.kind, self.skip = None, 0
        self.reached, self.released = threading.Event(), threading.Event()

    @contextlib.contextmanager
    def request(self, kind, skip=0):
        self.reached, self.released = threading.Event(), threading.Event()
        self.skip, self.kind = skip, kind
        try:
            yield
        finally:
            self.kind = None
            self.released.set()

    def choose(self, kind):
        with self.lock:
            held = kind == self.kind and self.skip == 0
            self.skip -= kind == self.kind
        if held:
            self.reached.set()
            self.released.wait()
        return ""


@pytest.fixture(scope="module")
def store():
    with MockS3(plan=Hold()) as mock:
        yield mock.store


@pytest.fixture(scope="module")
def cluster(request, store):
    yield from start(request, env={"TERCET_BUCKETS": f"s3:?endpoint=http://127.0.0.1:{store.ports[0]}",
                                   "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET})


@contextlib.contextmanager
def replaced_by_another_daemon(cluster):
    """Pause backup-a and run a second daemon. Afterwards backup-a continues."""
    pid, log = cluster.pid("backup-a"), cluster.data / "log/backup-b.log"
    os.kill(pid, signal.SIGSTOP)
    with log.open("w") as out:
        second = subprocess.Popen([BIN / "tercet-backup", "--node", "backup-b", "--data", cluster.data / "backup-b", "--archive",
                                   f"dir:{cluster.data}/archive", "--storage", f"127.0.0.1:{cluster.port + 100}"], env=cluster.env, stderr=out)
    try:
        yield
        assert "took over a job whose lease expired" in log.read_text()
    finally:
        os.kill(pid, signal.SIGCONT)
        second.terminate()
        assert second.wait(30) == 0


def idle(cluster):
    wait_for("backup-a has no job left", 60, lambda: not (s := cluster.status("backup-a"))["running"] and not s["waiting"])


def start_export(db, table):
    arn = db.describe_table(TableName=table)["Table"]["TableArn"]
    return db.export_table_to_point_in_time(TableArn=arn, S3Bucket=BUCKET, S3Prefix=table)["ExportDescription"]["ExportArn"]


def filled_table(db, name):
    switch(db, make_table(db, name), True)
    put(db, name, range(20))
    return name


def back_up_and_restore(db, table, target):
    arn = db.create_backup(TableName=table, BackupName="copy")["BackupDetails"]["BackupArn"]
    available(db, arn)
    db.restore_table_from_backup(BackupArn=arn, TargetTableName=target)
    assert restored(db, target) == scan(db, table)


def test_a_long_job_blocks_no_other(cluster, db, store):
    table = filled_table(db, "concurrent")
    with store.plan.request("P"):
        export = start_export(db, table)
        assert store.plan.reached.wait(30)
        back_up_and_restore(db, table, "concurrent-copy")
        assert ("export", table) in [(job["kind"], job["table"]) for job in cluster.status("backup-a")["running"]]
    assert ended(db.describe_export, "ExportDescription", ExportArn=export)["ItemCount"] == 20
    scrubber = cluster.metrics("scrubber-a")
    assert scrubber["tercet_scrubber_jobs_enabled"] == 0 and not any("scrubber_jobs_total" in name for name in scrubber)


def test_a_late_manifest_does_not_change_an_export(cluster, db, store):
    table = filled_table(db, "late-manifest")

    def files():
        with store.lock:
            return {key: content for key, (content, _) in store.objects.items() if key.startswith(table)}

    with store.plan.request("P", skip=5):  # after _started, the data, the draft, and the file list with its checksum
        export = start_export(db, table)
        assert store.plan.reached.wait(30)
        with replaced_by_another_daemon(cluster):
            done = ended(db.describe_export, "ExportDescription", ExportArn=export)
            wait_for("the draft is removed", 30, lambda: not any(".draft" in key for key in files()))
            complete, writes = files(), len(store.stored)
    idle(cluster)
    assert (done["ExportStatus"], done["ItemCount"]) == ("COMPLETED", 20)
    wait_for("the former lease holder has written its manifest", 30, lambda: done["ExportManifest"] in store.stored[writes:])
    assert files() == complete
    summary = complete[done["ExportManifest"]]
    assert complete[done["ExportManifest"].replace(".json", ".md5")] == base64.b64encode(hashlib.md5(summary, usedforsecurity=False).digest())
    assert json.loads(summary)["itemCount"] == 20


def test_a_paused_import_does_not_overwrite_later_writes(cluster, db, store):
    store.objects["paused/items.csv"] = (b"pk,n\na,1\nb,2\n", "")
    with store.plan.request("G"):
        arn = db.import_table(S3BucketSource={"S3Bucket": BUCKET, "S3KeyPrefix": "paused/"}, InputFormat="CSV",
                              TableCreationParameters=creation("paused"))["ImportTableDescription"]["ImportArn"]
        assert store.plan.reached.wait(30)
        with replaced_by_another_daemon(cluster):
            assert ended(db.describe_import, "ImportTableDescription", ImportArn=arn)["ImportStatus"] == "COMPLETED"
            db.put_item(TableName="paused", Item={"pk": {"S": "a"}, "n": {"S": "mine"}})
            db.delete_item(TableName="paused", Key={"pk": {"S": "b"}})
    idle(cluster)
    assert scan(db, "paused") == {"a": {"pk": {"S": "a"}, "n": {"S": "mine"}}}


def test_jobs_wait_for_a_daemon_that_is_down(cluster, db):
    table = make_table(db, "daemon-down")
    cluster.kill("backup-a", "scrubber-a")
    arn = db.create_backup(TableName=table, BackupName="waits")["BackupDetails"]["BackupArn"]
    log = cluster.data / "log/scrubber-a.log"
    before = log.read_text().count("leaving jobs to tercet-backup")
    cluster.one("start", "scrubber-a")
    wait_for("the scrubber has read the registration", 30, lambda: log.read_text().count("leaving jobs to tercet-backup") > before)
    assert db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "CREATING"
    cluster.one("start", "backup-a")
    available(db, arn)


def test_the_scrubber_runs_jobs_until_the_daemon_is_added(tmp_path):
    """Start from the data of a release that has no tercet-backup, at first with only the daemons of that release."""
    unpack("3817545", tmp_path)
    cluster = Cluster(tmp_path, free_base(), NO_SYNC_ENV)
    conf = tmp_path / "cluster.conf"
    conf.write_text("".join(f"port = {cluster.port}\n" if line.startswith("port") else line for line in conf.read_text().splitlines(keepends=True)))
    (tmp_path / "run").mkdir(exist_ok=True)
    (tmp_path / "log").mkdir(exist_ok=True)
    try:
        for daemon in cluster.ps():
            if daemon["node"] not in ("backup-a", "streams-a", "trigger-a"):
                cluster.one("start", daemon["node"])
        wait_for("the scrubber runs jobs", 60, lambda: "no tercet-backup has registered" in (tmp_path / "log/scrubber-a.log").read_text())
        db = cluster.client()
        table = filled_table(db, "fallback")
        done = ended(db.describe_export, "ExportDescription", ExportArn=start_export(db, table))
        metrics = cluster.metrics("scrubber-a")
        assert metrics["tercet_scrubber_jobs_enabled"] == 1 and metrics['tercet_scrubber_jobs_total{kind="export"}'] >= 1

        upgraded = cluster.tercet("upgrade", "run", "--data", tmp_path, "--only", "backup,streams,trigger", "--watch", "1", check=False)
        assert upgraded.returncode == 0, upgraded.stdout + upgraded.stderr
        assert all(daemon["running"] for daemon in cluster.ps())
        wait_for("the scrubber leaves the jobs", 30, lambda: cluster.metrics("scrubber-a")["tercet_scrubber_jobs_enabled"] == 0)
        arn = db.import_table(S3BucketSource={"S3Bucket": BUCKET, "S3KeyPrefix": done["ExportManifest"].rsplit("/", 1)[0] + "/data/"},
                              InputFormat="DYNAMODB_JSON", InputCompressionType="GZIP",
                              TableCreationParameters=creation("imported"))["ImportTableDescription"]["ImportArn"]
        assert ended(db.describe_import, "ImportTableDescription", ImportArn=arn)["ImportStatus"] == "COMPLETED"
        assert scan(db, "imported") == scan(db, table)
        assert cluster.metrics("backup-a")['tercet_backup_attempts_total{kind="import"}'] >= 1
    finally:
        cluster.down()
