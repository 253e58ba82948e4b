"""A cluster starts on one machine, is operated there, and grows to three, following docs/operating/one-machine.md."""
import json
import os
import re
import shutil
import time

import pytest
from botocore.exceptions import ClientError
from commands import wait_for

from datacenter import EDGE_HOST, EDGE_IP
from manual import CERTIFICATES, GUIDE, ONE_MACHINE, RESTART_RETRIES, SCALING, UPGRADING, A, B, C, Ledger, blocks, execute, follow, status

STORAGE_UNITS = ("tercet@storage", "tercet@storage-extra1", "tercet@storage-extra2")


@pytest.fixture(scope="module")
def ledger(datacenter):
    datacenter.boot(A)
    follow(datacenter, ONE_MACHINE, "Install")
    ledger = Ledger(datacenter, A)
    yield ledger
    ledger.stop()


def check(datacenter, ledger):
    """The cluster has no problem, every setting is in effect, and no write has failed or is lost."""
    seen = status(datacenter, A, wait=120)
    assert not seen["problems"] and not any("not in effect" in w["text"] for w in seen["warnings"]), (seen["problems"], seen["warnings"])
    ledger.check(A)
    return seen


def query(datacenter, expression):
    done = datacenter.ssh(EDGE_IP, f"promtool query instant -o json http://127.0.0.1:9090 '{expression}'")
    return json.loads(done.stdout) if done.returncode == 0 else []


def assert_prometheus_scrapes(datacenter, seen):
    jobs = sorted(f"tercet-{d['role']}" for d in seen["daemons"])
    wait_for("Prometheus scrapes every daemon", 120, lambda: sorted(s["metric"]["job"] for s in query(datacenter, 'up{machine!=""} == 1')) == jobs)
    probes = 'rate(tercet_canary_balancer_requests_total{outcome="ok"}[1m]) > 0'
    wait_for("every canary reaches the load balancer", 120, lambda: len(query(datacenter, probes)) == jobs.count("tercet-canary"))


def test_install(datacenter, ledger):
    print(execute(datacenter, f"ssh root@{A} tercet status"))
    assert [d["role"] for d in check(datacenter, ledger)["daemons"]].count("storage") == 3
    assert datacenter.ssh(A, "tercet health").stdout == "ready\n"
    with pytest.raises(ClientError, match="UnrecognizedClient"):
        ledger.client(A, access_key=("tercet", "tercet-local-secret")).list_tables()
    ledger.back_up(A, seconds=120)
    follow(datacenter, ONE_MACHINE, "Keep a copy elsewhere")


@pytest.mark.parametrize("unit", STORAGE_UNITS)
def test_a_storage_node_is_down(datacenter, ledger, unit):
    execute(datacenter, f"ssh root@{A} 'systemctl kill --kill-whom=main -s KILL {unit} && systemctl stop {unit}'")
    ledger.check(A)
    execute(datacenter, f"ssh root@{A} 'systemctl start {unit} && tercet heal --watch'")


def test_the_machine_loses_power(datacenter, ledger):
    ledger.use_router(A, retries=RESTART_RETRIES)
    with ledger.paused():
        datacenter.machines[A].power_off()
        datacenter.boot(A)
    check(datacenter, ledger)


def test_upgrade(datacenter, ledger):
    def processes():
        return set(datacenter.ssh(A, "systemctl show --value -p MainPID 'tercet@*'").stdout.split())
    for directory in ("old", "new"):
        (datacenter.home / directory).mkdir()
        shutil.copy(os.environ["TERCET_PACKAGE"], datacenter.home / directory)
    before = processes()
    printed = execute(datacenter, blocks(UPGRADING, "Install the new release")[0])
    assert re.findall(r"(\S+) +replaced in", printed) == ["storage-extra1", "storage-extra2", A]
    assert len(processes() - before) == len(check(datacenter, ledger)["daemons"])


def test_restore_from_the_copy(datacenter, ledger):
    def has_copied():
        elapsed = time.monotonic() - since
        age = re.search(r"^tercet_backup_copy_age_seconds\S* (\S+)", datacenter.ssh(A, "curl -s 127.0.0.1:7208/metrics").stdout, re.M)
        return age and 0 < float(age[1]) < elapsed - 1
    copied, since = set(ledger.acknowledged), time.monotonic()
    wait_for("the copy has the writes so far", 180, has_copied)
    with ledger.paused():
        execute(datacenter, f"ssh root@{A} \"systemctl stop 'tercet@*' && rm -r /var/lib/tercet/storage\"")
        assert "already holds data of storage-extra1" in datacenter.ssh(A, "tercet restore").stderr
        execute(datacenter, f"ssh root@{A} 'rm -r /var/lib/tercet/* /etc/tercet /etc/systemd/system/*.wants/tercet@*'")
        follow(datacenter, ONE_MACHINE, "Restore")
        ledger.acknowledged = copied
    check(datacenter, ledger)


def test_add_a_load_balancer_and_prometheus(datacenter, ledger):
    datacenter.boot(EDGE_IP)
    follow(datacenter, GUIDE, "Add a load balancer")
    ledger.use_router(EDGE_HOST, retries=RESTART_RETRIES)
    follow(datacenter, GUIDE, "Set up Prometheus")
    assert_prometheus_scrapes(datacenter, check(datacenter, ledger))


def test_renew_certificates(datacenter, ledger):
    def presented():
        return execute(datacenter, f"openssl s_client -connect {EDGE_HOST}:443 | openssl x509")
    before = presented()
    follow(datacenter, CERTIFICATES, "Renew the machines' certificates")
    assert before != presented() == (ledger.directory / A / "router.crt").read_text()
    ledger.check(EDGE_HOST)
    check(datacenter, ledger)


def test_grow(datacenter, ledger):
    datacenter.boot(B, C)
    ledger.use_router(EDGE_HOST, retries=1)  # for a connection that a stopping router has just closed
    follow(datacenter, ONE_MACHINE, "Grow to three machines")
    execute(datacenter, f"ssh root@{A} 'rm -r /var/lib/tercet/storage-extra*'")
    wait_for("the extra nodes are forgotten", 120, lambda: "extra" not in datacenter.ssh(B, "tercet nodes").stdout)
    seen = check(datacenter, ledger)
    assert {d["node"] for d in seen["daemons"] if d["role"] == "storage"} == {"storage-a", "storage-b", "storage-c"}
    execute(datacenter, blocks(GUIDE, "Set up Prometheus")[-1])
    assert_prometheus_scrapes(datacenter, seen)


def test_move_the_archive(datacenter, ledger):
    execute(datacenter, blocks(GUIDE, "Install three machines")[1])
    follow(datacenter, SCALING, "Move the archive to S3")
    assert not check(datacenter, ledger)["warnings"]


def test_the_first_machine_is_lost(datacenter, ledger):
    ledger.use_router(EDGE_HOST)
    datacenter.machines[A].power_off()
    ledger.check_backup(B)
    ledger.back_up(B, seconds=120)
    ledger.check(EDGE_HOST)


def test_the_load_balancer_drops_a_router_that_cannot_serve(datacenter, ledger):
    ledger.stop()
    datacenter.machines[B].power_off()
    wait_for("HAProxy drops the last router", 60,
             lambda: re.search("router-c is DOWN.*code: 503.* 0 active", datacenter.ssh(EDGE_IP, "journalctl -u haproxy -n 5 -o cat").stdout))
