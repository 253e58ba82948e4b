"""tercet-storage and its key ring: missing and wrong keys, an unreachable key service, damaged key files and new disks."""
import contextlib
import os
import pathlib
import shutil
import subprocess

import pytest

import damage
from conftest import make_table, start
from key_service import KeyService
from waiting import wait_for

NODE, TABLE, VALUE = "storage-c", "planted-table", "a planted value"


@pytest.fixture(scope="module")
def service(tmp_path_factory):
    with KeyService(tmp_path_factory.mktemp("keys")) as running:
        yield running


@pytest.fixture(scope="module")
def encrypted(request, service):
    """A cluster in which NODE is stopped. `command` starts it without a root key."""
    for cluster in start(request, "--root-key", service.vault_url()):
        make_table(cluster.client(), TABLE)
        cluster.client().put_item(TableName=TABLE, Item={"pk": {"S": VALUE}})
        cluster.settle()
        cluster.command = pathlib.Path(f"/proc/{cluster.pid(NODE)}/cmdline").read_text().split("\0")[:-1]
        cluster.kill(NODE)
        yield cluster


def run_node(cluster, *options):
    return subprocess.run([*cluster.command, *options], capture_output=True, text=True, timeout=60, check=False)


@contextlib.contextmanager
def running_node(cluster, log, root_key):
    with log.open("w") as out, subprocess.Popen([*cluster.command, "--root-key", root_key], stderr=out) as process:
        try:
            yield
        finally:
            process.kill()


def has_table(cluster):
    with contextlib.suppress(OSError, KeyError):
        return any(r["table"] == TABLE and r["state"] == "ok" for r in cluster.status(NODE)["replicas"])
    return False


def files(cluster):
    return [path for path in (cluster.data / NODE).rglob("*") if path.is_file()]


def assert_nothing_plain(cluster):
    assert [path for path in files(cluster) if b"planted" in path.read_bytes()] == []


def test_a_missing_or_wrong_key_changes_no_file(encrypted, tmp_path):
    assert_nothing_plain(encrypted)
    before = {path: path.stat().st_mtime_ns for path in files(encrypted)}
    wrong = tmp_path / "wrong.key"
    wrong.touch(0o600)
    wrong.write_text(os.urandom(32).hex())
    for options in ([], ["--root-key", f"file:{wrong}"]):
        done = run_node(encrypted, *options)
        assert done.returncode == 1 and "a key is missing or wrong" in done.stderr and "vault:" in done.stderr, done.stderr
    assert {path: path.stat().st_mtime_ns for path in files(encrypted)} == before


def test_a_node_waits_for_the_key_service_and_repairs_its_key_file(encrypted, service, tmp_path):
    store, log = encrypted.data / NODE, tmp_path / "log"
    damage.flip(store / "keys", 50)
    service.stop()
    with running_node(encrypted, log, service.vault_url()):
        wait_for("the node to wait", 30, lambda: "waiting for the root key" in log.read_text())
        service.start()
        wait_for("the node to start", 30, lambda: has_table(encrypted))
        wait_for("its metrics", 30, lambda: encrypted.metrics(NODE)["tercet_storage_key_generation"] == 1)
        assert encrypted.metrics(NODE)["tercet_storage_disk_errors_day"] == 0
        wait_for("equal key files", 30, lambda: (store / "keys").read_bytes() == (store / "keys.copy").read_bytes())


def test_a_new_disk_gets_data_only_with_a_key(encrypted, service, tmp_path):
    shutil.rmtree(encrypted.data / NODE)
    for _ in range(2):  # the node first learns that the cluster encrypts, and then remembers it
        done = run_node(encrypted)
        assert done.returncode == 1 and "start it with --root-key" in done.stderr, done.stderr
    assert not list((encrypted.data / NODE).glob("replica-*"))
    with running_node(encrypted, tmp_path / "log", service.vault_url()):
        wait_for("the node to get its replicas", 60, lambda: has_table(encrypted))
    assert_nothing_plain(encrypted)


def test_a_store_that_cannot_create_its_ring_raises_an_alert(encrypted, service):
    shutil.rmtree(encrypted.data / NODE)
    service.stop()
    encrypted.one("start", NODE)
    encrypted.expect_alerts("TercetKeyChangeStalled")
    service.start()
    wait_for("the node to get its replicas", 60, lambda: has_table(encrypted))
    wait_for("the alert to end", 30, lambda: encrypted.metrics(NODE)["tercet_storage_key_rings_failing"] == 0)
