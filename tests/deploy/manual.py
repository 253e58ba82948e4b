"""Helpers that act as an operator: follow the manual, run a client, and check the cluster's health."""
import contextlib
import itertools
import json
import pathlib
import re
import threading

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError
from commands import wait_for

from datacenter import EDGE_HOST

ROOT = pathlib.Path(__file__).resolve().parents[2]
GUIDE, CERTIFICATES = ROOT / "docs/operating/deployment.md", ROOT / "docs/runbooks/certificates.md"
SCALING, UPGRADING = ROOT / "docs/operating/scaling.md", ROOT / "docs/operating/upgrading.md"
ONE_MACHINE, SDKS = ROOT / "docs/operating/one-machine.md", ROOT / "docs/using/sdks.md"
A, B, C, B2, SUCCESSOR = (f"10.0.0.{n}" for n in range(1, 6))
# A client whose only router may restart retries as long as the manual recommends.
RESTART_RETRIES = int(re.findall(r"AWS_MAX_ATTEMPTS=(\d+)", SDKS.read_text())[0]) - 1


def blocks(page, heading, level=2):
    """Return the indented code blocks of one section of a page."""
    section = re.search(rf"^#{{{level}}} {re.escape(heading)}\n(.*?)(?=^#{{2,{level}}} |\Z)", page.read_text(), re.M | re.S)[1]
    found = re.findall(r"(?<=\n\n)(?:    .*\n)+", "\n" + section)
    assert found, f"'{heading}' has no commands"
    return found


def execute(datacenter, script):
    print(script, flush=True)
    done = datacenter.shell(script)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def printed_commands(datacenter, command):
    printed = re.findall(r"^  \S.*\n", execute(datacenter, command), re.M)
    assert printed
    return printed


def execute_with_printed(datacenter, command):
    execute(datacenter, "".join(printed_commands(datacenter, command)))


def follow(datacenter, page, heading):
    for block in blocks(page, heading):
        before, *printing = re.split(r"^(?= +tercet (?:init|certificates) )", block, flags=re.M)
        execute(datacenter, before)
        for command in printing:
            execute_with_printed(datacenter, command)


class Ledger:
    """A client that writes continuously through one router and records the acknowledged writes."""

    def __init__(self, datacenter, host=C, **options):
        self.directory, self.acknowledged, self.errors = datacenter.home / "cluster", set(), []
        self.stopping, self.writing = threading.Event(), threading.Lock()
        self.db = db = self.client(host, **options)
        db.create_table(TableName="ledger", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
        db.get_waiter("table_exists").wait(TableName="ledger", WaiterConfig={"Delay": 1})
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def client(self, host=C, service="dynamodb", access_key=None, retries=8):
        machine, port = (A, 443) if host == EDGE_HOST else (host, 8000)
        key, secret = access_key or (self.directory / machine / "credentials").read_text().split()[0].split(":")
        return boto3.Session().client(service, endpoint_url=f"https://{host}:{port}", verify=str(self.directory / "ca.crt"), region_name="us-east-1",
                                      aws_access_key_id=key, aws_secret_access_key=secret,
                                      config=Config(retries={"mode": "standard", "max_attempts": retries}))

    def write(self):
        for n in itertools.count():
            if self.stopping.wait(0.1):
                return
            try:
                with self.writing:
                    self.db.put_item(TableName="ledger", Item={"pk": {"S": str(n)}})
                    self.acknowledged.add(str(n))
            except (BotoCoreError, ClientError) as error:
                self.errors.append(error)

    @contextlib.contextmanager
    def paused(self):
        """Pause the writes during a step in which the cluster cannot serve."""
        with self.writing:
            yield

    def use_router(self, host, **options):
        with self.writing:
            self.db = self.client(host, **options)

    def stop(self):
        self.stopping.set()
        self.thread.join()

    def check(self, host=B, table="ledger", expected=None):
        count = len(self.acknowledged)
        wait_for("a further write is acknowledged", 30, lambda: len(self.acknowledged) > count)
        expected = set(self.acknowledged) if expected is None else expected
        pages = self.client(host).get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
        assert expected <= {item["pk"]["S"] for page in pages for item in page["Items"]}
        assert not self.errors, self.errors

    def back_up(self, host, seconds):
        db, self.backed_up = self.client(host), set(self.acknowledged)
        self.backup_arn = db.create_backup(TableName="ledger", BackupName="ledger")["BackupDetails"]["BackupArn"]
        wait_for("a backup is available", seconds,
                 lambda: db.describe_backup(BackupArn=self.backup_arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")

    def check_backup(self, host):
        db = self.client(host)
        db.restore_table_from_backup(BackupArn=self.backup_arn, TargetTableName="copy")
        db.get_waiter("table_exists").wait(TableName="copy", WaiterConfig={"Delay": 1, "MaxAttempts": 90})
        self.check(host, "copy", self.backed_up)


def status(datacenter, host=B, wait=0):
    return json.loads(datacenter.ssh(host, f"tercet status --json --wait {wait}").stdout)


def assert_healthy(datacenter):
    seen = status(datacenter, wait=120)
    assert not seen["problems"] and all(w["alert"] == "TercetScrubNotRun" for w in seen["warnings"]), seen
    return seen


def expect_alerts(datacenter, *alerts):
    wait_for(f"status reports {alerts}", 60, lambda: set(alerts) <= {p["alert"] for p in status(datacenter)["problems"]})
