"""The deployment guide and the certificates runbook work as they are written."""
import itertools
import json
import pathlib
import re
import tempfile
import threading
import time

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from datacenter import Datacenter, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]
GUIDE, CERTIFICATES = ROOT / "docs/DEPLOYMENT.md", ROOT / "docs/runbooks/certificates.md"
A, B, C, B2, SUCCESSOR = (f"10.0.0.{n}" for n in range(1, 6))
FAILOVER_S = 30


def blocks(page, heading):
    """The indented blocks of one section."""
    section = re.search(rf"^## {re.escape(heading)}\n(.*?)(?=^## |\Z)", page.read_text(), re.M | re.S)[1]
    found = re.findall(r"(?<=\n\n)(?:    .*\n)+", "\n" + section)
    assert found, f"'{heading}' has no commands"
    return found


def execute(datacenter, script):
    print(script, flush=True)
    done = datacenter.shell(script)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def follow(datacenter, page, heading):
    for block in blocks(page, heading):
        before, *printing = re.split(r"^(?= +tercet (?:init|certificates) )", block, flags=re.M)
        execute(datacenter, before)
        for command in printing:
            printed = re.findall(r"^  \S.*\n", execute(datacenter, command), re.M)
            assert printed
            execute(datacenter, "".join(printed))


class Ledger:
    """Writes all the time through one router, and remembers what was acknowledged."""

    def __init__(self, datacenter):
        self.directory, self.acknowledged, self.errors = datacenter.home / "cluster", set(), []
        self.stopping = threading.Event()
        db = self.client()
        db.create_table(TableName="ledger", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
        db.get_waiter("table_exists").wait(TableName="ledger", WaiterConfig={"Delay": 1})
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def client(self, host=C):
        key, secret = (self.directory / C / "credentials").read_text().split()[0].split(":")
        return boto3.Session().client("dynamodb", endpoint_url=f"https://{host}:8000", verify=str(self.directory / "ca.crt"), region_name="us-east-1",
                                      aws_access_key_id=key, aws_secret_access_key=secret, config=Config(retries={"mode": "standard", "max_attempts": 8}))

    def write(self):
        db = self.client()
        for n in itertools.count():
            if self.stopping.wait(0.1):
                return
            try:
                db.put_item(TableName="ledger", Item={"pk": {"S": str(n)}})
                self.acknowledged.add(str(n))
            except (BotoCoreError, ClientError) as error:
                self.errors.append(error)

    def check(self, host=B, table="ledger", expected=None):
        count = len(self.acknowledged)
        wait_for("a further write is acknowledged", 30, lambda: len(self.acknowledged) > count)
        expected = set(self.acknowledged) if expected is None else expected
        pages = self.client(host).get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
        assert expected <= {item["pk"]["S"] for page in pages for item in page["Items"]}
        assert not self.errors


@pytest.fixture(scope="module")
def datacenter(request):
    with tempfile.TemporaryDirectory(prefix="tercet-deploy-") as work:
        datacenter = Datacenter(pathlib.Path(work))
        try:
            yield datacenter
            if request.session.testsfailed:
                print(datacenter.logs())
        finally:
            datacenter.close()


@pytest.fixture(scope="module")
def ledger(datacenter):
    """The tests use one cluster, in the order of this file."""
    datacenter.boot(A, B, C)
    follow(datacenter, GUIDE, "Install three machines")
    ledger = Ledger(datacenter)
    yield ledger
    ledger.stopping.set()
    ledger.thread.join()


def status(datacenter, wait=0):
    return json.loads(datacenter.ssh(B, f"tercet status --json --wait {wait}").stdout)


def assert_healthy(datacenter):
    seen = status(datacenter, wait=120)
    assert not seen["problems"] and all(w["alert"] == "TercetScrubNotRun" for w in seen["warnings"]), seen
    return seen


def test_install(datacenter, ledger):
    follow(datacenter, GUIDE, "Check the health")
    roles = [d["role"] for d in assert_healthy(datacenter)["daemons"]]
    assert len(set(roles)) == 9 and all(roles.count(role) >= 2 for role in roles)
    assert datacenter.ssh(A, "tercet health").stdout == "ready\n"
    assert datacenter.ssh(A, "stat -c %U /proc/$(systemctl show --value -p MainPID tercet@router)/task").stdout == "tercet\n"
    assert datacenter.ssh(A, "runuser -u nobody -- cat /etc/tercet/node.key").returncode != 0
    ledger.check()


def test_exports_use_only_allowed_buckets(datacenter, ledger):
    db = ledger.client()
    db.update_continuous_backups(TableName="ledger", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    table = db.describe_table(TableName="ledger")["Table"]["TableArn"]

    def export(bucket):
        arn = db.export_table_to_point_in_time(TableArn=table, S3Bucket=bucket)["ExportDescription"]["ExportArn"]
        done = wait_for("the export has ended", 60,
                        lambda: (d := db.describe_export(ExportArn=arn)["ExportDescription"])["ExportStatus"] != "IN_PROGRESS" and d)
        return done.get("FailureCode", done["ExportStatus"])
    assert [export("dumps"), export("unrelated"), export("tercet-archive")] == ["COMPLETED", "S3AccessDenied", "S3AccessDenied"]
    assert not list((datacenter.buckets / "unrelated").iterdir())


def test_change_settings(datacenter, ledger):
    follow(datacenter, GUIDE, "Change settings")
    assert_healthy(datacenter)
    ledger.check()


def test_add_a_machine(datacenter, ledger):
    datacenter.boot(B2)
    follow(datacenter, GUIDE, "Add a machine")
    assert "storage-b2" in [d["node"] for d in assert_healthy(datacenter)["daemons"]]
    ledger.check(B2)


def test_archiving_scrubbing_and_backups_fail_over(datacenter, ledger):
    db, expected = ledger.client(), set(ledger.acknowledged)
    datacenter.machines[A].power_off()
    lost = time.monotonic()

    def has_new_restore_point():
        asked = time.monotonic()
        return status(datacenter)["restore_point_age_s"] < asked - lost
    arn = db.create_backup(TableName="ledger", BackupName="without-a")["BackupDetails"]["BackupArn"]
    wait_for("a backup is available", FAILOVER_S,
             lambda: db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    wait_for("the restore point is later than the loss", FAILOVER_S, has_new_restore_point)
    print(f"backups and archiving resumed within {time.monotonic() - lost:.0f} s")
    problems = [p["text"] for p in status(datacenter)["problems"]]
    assert all(any(p.startswith(f"{role}-a does not respond") for p in problems) for role in ("storage", "archiver", "scrubber", "backup"))
    scrubbed = datacenter.ssh(B, "tercet scrub --group 1")
    assert re.search(r"reference +clean", scrubbed.stdout), scrubbed
    ledger.backup = arn, expected
    ledger.check()


def test_replace_the_first_machine(datacenter, ledger):
    datacenter.boot(SUCCESSOR)
    follow(datacenter, GUIDE, "Replace a lost machine")
    roles = [d["role"] for d in assert_healthy(datacenter)["daemons"]]
    assert len(set(roles)) == 9 and all(roles.count(role) >= 2 for role in roles)
    arn, expected = ledger.backup
    db = ledger.client()
    db.restore_table_from_backup(BackupArn=arn, TargetTableName="copy")
    db.get_waiter("table_exists").wait(TableName="copy", WaiterConfig={"Delay": 1, "MaxAttempts": 90})
    ledger.check(SUCCESSOR, "copy", expected)
    ledger.check(SUCCESSOR)


def test_remove_a_machine(datacenter, ledger):
    follow(datacenter, GUIDE, "Remove a machine")
    assert "storage-b2" not in [d["node"] for d in assert_healthy(datacenter)["daemons"]]
    ledger.check()


@pytest.mark.parametrize("heading", ["Renew the machines' certificates", "Rotate the certificate authority"])
def test_certificates(datacenter, ledger, heading):
    before = datacenter.ssh(B, "cat /etc/tercet/node.crt").stdout
    follow(datacenter, CERTIFICATES, heading)
    assert datacenter.ssh(B, "cat /etc/tercet/node.crt").stdout != before
    assert assert_healthy(datacenter)["certificate_days"] == 364
    for host in (B, C, SUCCESSOR):
        ledger.check(host)


def test_edits_have_survived(datacenter, ledger):
    assert "cache-bytes = 256M" in datacenter.ssh(B, "cat /etc/tercet/tercet.conf").stdout
    assert "data = /srv/tercet/storage" in datacenter.ssh(C, "cat /etc/tercet/tercet.conf").stdout
    assert datacenter.ssh(B, "systemctl restart 'tercet@*'").returncode == 0  # new connections, with the new authority
    assert_healthy(datacenter)
    scrubbed = datacenter.ssh(B, "tercet scrub")
    assert scrubbed.returncode == 0, scrubbed
    ledger.check()
