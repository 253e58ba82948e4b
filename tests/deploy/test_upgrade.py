"""A cluster of release 3817545 is upgraded, rolled back and upgraded permanently, following the deployment guide."""
import os
import re
import shutil

import pytest
from commands import wait_for

from datacenter import S3_HOST, S3_KEY_ID, S3_SECRET
from manual import CERTIFICATES, GUIDE, RESTART_RETRIES, UPGRADING, A, B, C, Ledger, assert_healthy, blocks, execute, execute_with_printed, follow

[UPGRADE], [ROLL_BACK], [FINALIZE] = (blocks(UPGRADING, heading) for heading in ("Install the new release", "Roll back", "Finalize the upgrade"))
# That release's own commands leave its files unreadable, and give the daemons no S3 credentials.
REPAIR = ("chmod 750 /etc/tercet && chown tercet /etc/tercet/credentials && chmod 600 /etc/tercet/credentials && "
          "mkdir /etc/systemd/system/tercet@.service.d && "
          f"printf '[Service]\\nEnvironment=TERCET_S3_KEY_ID={S3_KEY_ID} TERCET_S3_SECRET={S3_SECRET}\\n' >/etc/systemd/system/tercet@.service.d/s3.conf")


@pytest.fixture(scope="module")
def ledger(datacenter):
    datacenter.boot(A, B, C)
    for directory, package in (("old", "TERCET_RELEASED_PACKAGE"), ("new", "TERCET_PACKAGE")):
        (datacenter.home / directory).mkdir()
        shutil.copy(os.environ[package], datacenter.home / directory)
    printed = execute(datacenter, f"dpkg-deb -x old/tercet_*.deb old && old/usr/bin/tercet init cluster a={A} b={B} c={C} "
                                  f"--archive 's3://tercet-archive/prod?endpoint=https://{S3_HOST}'")
    for host in (A, B, C):
        execute(datacenter, f"scp old/tercet_*.deb root@{host}:/tmp/ && ssh root@{host} 'apt-get install -y /tmp/tercet_*.deb'")
        execute(datacenter, f"tar c -C cluster/{host} . | ssh root@{host} 'tar x -C /etc/tercet && chgrp -R tercet /etc/tercet && chmod g+r /etc/tercet/*'")
        assert datacenter.ssh(host, REPAIR).returncode == 0
    execute(datacenter, "".join(re.findall(r"^  ssh .* enable --now .*\n", printed, re.M)))
    wait_for("the old cluster serves", 60, lambda: datacenter.ssh(C, "tercet health 7203").returncode == 0)
    ledger = Ledger(datacenter, retries=RESTART_RETRIES)
    yield ledger
    ledger.stop()


def versions(datacenter):
    """Return the versions of the running storage processes, which may differ from the installed files."""
    return {datacenter.ssh(host, "/proc/$(systemctl show --value -p MainPID tercet@storage)/exe --version").stdout for host in (A, B, C)}


def test_upgrade_and_roll_back(datacenter, ledger):
    ledger.check()
    ledger.back_up(C, seconds=120)
    [old] = versions(datacenter)

    execute(datacenter, UPGRADE)
    [new] = versions(datacenter)
    assert new != old
    execute_with_printed(datacenter, "tercet init cluster")
    ledger.check()

    execute(datacenter, ROLL_BACK)
    assert versions(datacenter) == {old}
    ledger.check()
    scrubbed = datacenter.ssh(B, "tercet scrub")
    assert scrubbed.returncode == 0, scrubbed


def test_permanent_upgrade(datacenter, ledger):
    execute(datacenter, UPGRADE)
    execute(datacenter, FINALIZE)
    ledger.check()
    execute(datacenter, blocks(GUIDE, "Install three machines")[1])
    execute_with_printed(datacenter, f"tercet init cluster --buckets 's3:?endpoint=https://{S3_HOST}' --s3-credentials s3-credentials")
    follow(datacenter, CERTIFICATES, "Roles")
    execute_with_printed(datacenter, "tercet init cluster --streams")
    roles = [d["role"] for d in assert_healthy(datacenter)["daemons"]]
    assert len(set(roles)) == 11 and all(roles.count(role) >= 2 for role in roles)
    ledger.check_backup(A)
    ledger.check(A)
