"""`tercet status` on real daemons. tests/unit/cli/status has a case for every alert rule."""
import json
import os
import signal

import pytest

from conftest import make_table, start, wait_for
from s3.faults import Plan
from s3.mock_s3 import BUCKET, KEY_ID, SECRET, MockS3
from test_backup_api import creation, switch
from test_restore import ended


class Outage(Plan):
    active = False

    def choose(self, kind):
        return "403 AccessDenied" if self.active else ""


@pytest.fixture(scope="module")
def s3():
    with MockS3(plan=Outage()) as mock:
        yield mock


@pytest.fixture(scope="module")
def config(tmp_path_factory):
    path = tmp_path_factory.mktemp("status") / "tercet.conf"
    path.write_text("")
    return path


@pytest.fixture(scope="module")
def cluster(request, s3, config):
    env = {"TERCET_CONFIG": str(config),
           "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET, "TERCET_ALLOWED_BUCKETS": f"other, {BUCKET}", "TERCET_QUICK_INTERVAL_MS": "2s",
           "TERCET_DEEP_INTERVAL_MS": "24h", "TERCET_BUCKETS": f"s3:?endpoint=http://127.0.0.1:{s3.store.ports[0]}"}
    for cluster in start(request, "--archive", s3.url, env=env):
        cluster.env["TERCET_LOCAL_DIR"] = str(cluster.data)
        yield cluster


def problems(cluster):
    done = cluster.tercet("status", "--json", check=False)
    seen = json.loads(done.stdout)
    assert done.returncode == (1 if seen["problems"] else 0) and seen["healthy"] == (not seen["problems"])
    return seen["problems"]


def wait_until_healthy(cluster):
    assert "is healthy" in cluster.tercet("status", "--wait", "100").stdout


def test_a_healthy_cluster_is_found_without_options(cluster):
    wait_until_healthy(cluster)
    assert cluster.tercet("health").stdout == "ready\n"
    cluster.tercet("scrub")
    seen = json.loads(cluster.tercet("status", "--json", check=False).stdout)
    assert len(seen["daemons"]) == len(cluster.ps()) and seen["full_scrub_age_s"] is not None
    partial = cluster.tercet("status", "--storage", f"127.0.0.1:{cluster.port + 100}", check=False)
    assert partial.returncode == 1 and "Only storage nodes were checked" in partial.stdout


def test_settings_that_are_not_in_effect_are_reported(cluster, config):
    def pending():
        return [w["text"] for w in json.loads(cluster.tercet("status", "--json", check=False).stdout)["warnings"] if "in effect" in w["text"]]
    assert not pending()
    config.write_text("[backup]\nworkers = 9\n")
    assert pending() == ["backup-a has changed settings that are not in effect: --workers"]
    config.write_text("[backup]\nworkers = many\n")
    assert any(p["text"].startswith("backup-a would fail to restart") for p in problems(cluster))
    config.write_text("")


def test_exports_and_imports_cannot_reach_the_archive_or_unlisted_buckets(cluster, s3):
    db = cluster.client()
    switch(db, make_table(db, "source"), True)
    table = db.describe_table(TableName="source")["Table"]["TableArn"]

    def export(bucket, prefix):
        arn = db.export_table_to_point_in_time(TableArn=table, S3Bucket=bucket, S3Prefix=prefix)["ExportDescription"]["ExportArn"]
        done = ended(db.describe_export, "ExportDescription", ExportArn=arn)
        return done.get("FailureCode", done["ExportStatus"])

    def load(name, bucket, prefix):
        arn = db.import_table(S3BucketSource={"S3Bucket": bucket, "S3KeyPrefix": prefix}, InputFormat="DYNAMODB_JSON",
                              TableCreationParameters=creation(name))["ImportTableDescription"]["ImportArn"]
        return ended(db.describe_import, "ImportTableDescription", ImportArn=arn)
    assert [export(BUCKET, "demo"), export(BUCKET, "demo/groups"), export("unlisted", "x")] == ["S3AccessDenied"] * 3
    assert load("inside", BUCKET, "demo/groups/")["FailureCode"] == load("foreign", "unlisted", "x")["FailureCode"] == "S3AccessDenied"
    assert load("around", BUCKET, "dem").get("ProcessedSizeBytes", 0) == 0
    assert not any("AWSDynamoDB" in key for key in s3.store.stored)
    assert export(BUCKET, "demonstration") == "COMPLETED"


def test_status_fails_while_the_object_store_rejects_writes(cluster, s3):
    wait_until_healthy(cluster)
    s3.store.plan.active = True
    try:
        wait_for("the archiver is named", 60, lambda: any("AccessDenied" in p["text"] and "archiver-a" in p["text"] for p in problems(cluster)))
    finally:
        s3.store.plan.active = False
    wait_until_healthy(cluster)


def test_a_frozen_daemon_and_a_lost_quorum_are_named(cluster):
    pid = cluster.pid("archiver-a")
    os.kill(pid, signal.SIGSTOP)
    try:
        assert any(p["text"].startswith("archiver-a does not respond") for p in problems(cluster))
    finally:
        os.kill(pid, signal.SIGCONT)
    cluster.kill("storage-a", "storage-b")
    wait_for("the lost quorum is named", 60, lambda: {"TercetGroupsLeaderless", "TercetNothingServed"} <= {p["alert"] for p in problems(cluster)})
    assert problems(cluster)[0]["runbook"] == "docs/runbooks/lost-node.md"
    assert "not ready: storage-a" in cluster.tercet("health", check=False).stdout
    cluster.kill("storage-c")
    healed = cluster.tercet("heal", check=False)
    assert healed.returncode == 1 and "0 of 0" not in healed.stdout and "serves nothing" in healed.stderr
