"""The deployment guide and the certificates runbook work as they are written."""
import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from commands import wait_for

from manual import B2, CERTIFICATES, GUIDE, RESTART_RETRIES, SCALING, SUCCESSOR, A, B, C, assert_healthy, follow, status

FAILOVER_S = 30


def assert_every_role_runs_twice(datacenter):
    roles = [d["role"] for d in assert_healthy(datacenter)["daemons"]]
    packaged = {path.name.removeprefix("tercet-") for path in datacenter.work.glob("package/usr/bin/tercet-*")}
    assert set(roles) == packaged - {"replicator"} and all(roles.count(role) >= 2 for role in roles)


@pytest.fixture(autouse=True)
def ordinary_retries(ledger):
    """Only a step that restarts the client's router may use the long retries, and it asks for them."""
    ledger.use_router(C)


def test_install(datacenter, ledger):
    follow(datacenter, GUIDE, "Check the health")
    assert_every_role_runs_twice(datacenter)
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
    follow(datacenter, SCALING, "Add a machine")
    assert "storage-b2" in [d["node"] for d in assert_healthy(datacenter)["daemons"]]
    ledger.check(B2)


def lose_and_check_failover(datacenter, ledger, host, zone):
    survivor = B if host == C else C
    ledger.use_router(survivor)
    datacenter.machines[host].power_off()
    lost = time.monotonic()

    def has_new_restore_point():
        asked = time.monotonic()
        age = status(datacenter, survivor)["restore_point_age_s"]
        return age is not None and age < asked - lost

    def has_scrubbed():
        return re.search(r"reference +clean", datacenter.ssh(survivor, "tercet scrub --group 1").stdout)
    with ThreadPoolExecutor() as pool:
        checks = [pool.submit(ledger.back_up, survivor, FAILOVER_S),
                  pool.submit(wait_for, "the restore point is later than the loss", FAILOVER_S, has_new_restore_point),
                  pool.submit(wait_for, "a scrub has compared replicas and archive", FAILOVER_S, has_scrubbed)]
    for check in checks:
        check.result()
    print(f"without {host}, backups, archiving and scrubbing resumed within {time.monotonic() - lost:.0f} s")
    report = status(datacenter, survivor)
    silent = {p["text"].split()[0] for p in report["problems"] if "does not respond" in p["text"]}
    assert silent == {d["node"] for d in report["daemons"] if d["node"].endswith(f"-{zone}")} and f"storage-{zone}" in silent
    ledger.check(survivor)


@pytest.mark.parametrize("host, zone", [(B, "b"), (C, "c")])
def test_a_machine_loses_power_and_returns(datacenter, ledger, host, zone):
    lose_and_check_failover(datacenter, ledger, host, zone)
    datacenter.boot(host)
    assert_healthy(datacenter)
    ledger.check(host)


def test_the_first_machine_is_lost(datacenter, ledger):
    lose_and_check_failover(datacenter, ledger, A, "a")


def test_replace_the_first_machine(datacenter, ledger):
    datacenter.boot(SUCCESSOR)
    ledger.use_router(C, retries=RESTART_RETRIES)
    follow(datacenter, SCALING, "Replace a lost machine")
    assert_every_role_runs_twice(datacenter)
    ledger.check_backup(SUCCESSOR)
    ledger.check(SUCCESSOR)


def test_remove_a_machine(datacenter, ledger):
    follow(datacenter, SCALING, "Remove a machine")
    assert "storage-b2" not in [d["node"] for d in assert_healthy(datacenter)["daemons"]]
    ledger.check()


@pytest.mark.parametrize("heading", ["Renew the machines' certificates", "Rotate the certificate authority"])
def test_certificates(datacenter, ledger, heading):
    ledger.use_router(C, retries=RESTART_RETRIES)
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
