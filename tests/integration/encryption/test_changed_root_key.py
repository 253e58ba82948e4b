"""After a rolling change of the root key, the new key alone recovers everything. Each test continues from the previous one."""
import datetime
import os
import shutil
import types

import pytest

from conftest import make_table, start, wait_for
from planted import EAGER
from principals import expect_everywhere, make_user
from test_archive_owner import wait_for_restore_point
from test_encryption_guide import run, summary
from test_planted import new_key
from workload import Load

STORAGE = ("storage-a", "storage-b", "storage-c")


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    directory = tmp_path_factory.mktemp("keys")
    return types.SimpleNamespace(old=new_key(directory / "old.key"), new=new_key(directory / "new.key"))


@pytest.fixture(scope="module")
def cluster(request, keys):
    yield from start(request, "--root-key", keys.old, env={**EAGER, "TERCET_ROOT_KEY_PROBE_MS": "1000"})


def restart_by_zone(cluster, urls):
    for zone in "abc":
        nodes = [d["node"] for d in cluster.ps() if d["node"].endswith(f"-{zone}")]
        cluster.kill(*nodes)
        cluster.up("--root-key", urls)
        wait_for("every daemon to be ready", 60, lambda: all(d["ready"] for d in summary(cluster)["daemons"]), interval=0.3)
        yield zone


def lose_disks(cluster):
    cluster.down()
    for node in STORAGE:
        shutil.rmtree(cluster.data / node, ignore_errors=True)


def test_a_rolling_change(cluster, keys, db):
    keys.user = make_user(cluster.client(service="iam"), "app")
    db.put_item(TableName=make_table(db, "early"), Item={"pk": {"S": "kept"}})
    cluster.settle()
    keys.before = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S")
    with Load(cluster, workers=1) as keys.load:
        for zone in restart_by_zone(cluster, f"{keys.new},{keys.old}"):
            if zone == "a":
                assert "same --root-key" in run(cluster, "rewrap", code=1)
            expect_everywhere(cluster, keys.user, "ok")
            keys.load.wait_for_progress()
        run(cluster, "rewrap")
    keys.load.verify(db)
    assert "needs no reset" in run(cluster, "reset-secrets", "--force", code=1)
    wait_for_restore_point(cluster.data / "archive")


def test_an_unreadable_file_affects_only_its_key(cluster, keys):
    def is_failing(role):
        return any(value for name, value in cluster.metrics("storage-a").items()
                   if name.startswith("tercet_root_key_failing{") and f'role="{role}"' in name)

    path = keys.old.removeprefix("file:")
    os.rename(path, f"{path}.away")
    try:
        wait_for("the old key to fail", 90, lambda: is_failing("previous"))
        assert not is_failing("primary")
    finally:
        os.rename(f"{path}.away", path)
    wait_for("the old key to be usable", 30, lambda: not is_failing("previous"))


def test_recover_into(cluster, keys, db):
    lose_disks(cluster)
    into = ("recover", "--into", "storage-a", "--data", cluster.data, "--root-key")
    assert "needs the root key" in cluster.tercet(*into, keys.old, check=False).stderr
    cluster.tercet(*into, keys.new)
    cluster.up("--root-key", keys.new)
    keys.load.verify(db)
    expect_everywhere(cluster, keys.user, "ok")


def test_a_restore_to_a_time_before_the_change(cluster, keys, db):
    wait_for_restore_point(cluster.data / "archive")
    for _ in range(2):  # the first restore discards the change itself from the archive
        lose_disks(cluster)
        done = cluster.tercet("restore", "--data", cluster.data, "--until", keys.before)
        assert "cannot be read" not in done.stdout + done.stderr and "revoked" in done.stdout + done.stderr
    cluster.up()
    assert db.scan(TableName="early")["Count"] == 1
    expect_everywhere(cluster, keys.user, "ok")
    cluster.down()


def test_secrets_whose_key_is_lost(request, keys):
    for plain in start(request, "--no-encryption", env=EAGER):
        plain.down()
        assert "the data is plain" in plain.up("--root-key", keys.old)
        iam = plain.client(service="iam")
        lost = make_user(iam, "app")
        plain.down()
        for daemon in plain.ps():
            plain.tercet("local", "start", daemon["node"], "--data", plain.data, "--root-key", keys.new)
        plain.expect_alerts("TercetIdentitiesUnavailable")
        wait_for_restore_point(plain.data / "archive")
        assert "root-key.md" in run(plain, "rewrap", code=1)
        assert "add --force" in run(plain, "reset-secrets", code=1)
        run(plain, "reset-secrets", "--force")
        expect_everywhere(plain, lost, "UnrecognizedClientException")
        expect_everywhere(plain, iam.create_access_key(UserName="app")["AccessKey"], "ok")
