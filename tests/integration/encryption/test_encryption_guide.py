"""Follows docs/operating/encryption.md with one cluster. Each test continues from the previous one."""
import json
import pathlib
import types

import pytest
from botocore.exceptions import ClientError

from conftest import make_table, start
from key_service import KeyService, key_arn
from principals import client_as, make_user
from test_root_keys import encryption, make_recovery_key
from test_sse import key_of, named
from waiting import wait_for
from workload import Load

PLANTED = "planted-0f3a9c51e7"


@pytest.fixture(scope="module")
def cluster(request):
    yield from start(request, "--no-encryption", env={"TERCET_ROOT_KEY_PROBE_MS": "1000", "TERCET_KMS_KEY_NAMES": "alias/orders",
                                                      "TERCET_BUNDLE_AGE_MS": "500", "TERCET_RESTORE_POINT_INTERVAL_MS": "500"})


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    directory = tmp_path_factory.mktemp("keys")
    encryption("generate-key", directory / "root.key")
    private, public = make_recovery_key(directory)
    with KeyService(directory) as service:
        yield types.SimpleNamespace(service=service, old_file=directory / "root.key", old=f"file:{directory}/root.key",
                                    new=f"{service.kms_url()},recovery:{public}", recovery=f"recovery:{private}")


def run(cluster, *args, code=0):
    done = cluster.tercet("encryption", *args, "--data", cluster.data, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def status(cluster, code=0):
    return json.loads(run(cluster, "status", "--json", code=code))


def summary(cluster):
    return json.loads(cluster.tercet("status", "--json", "--data", cluster.data, check=False).stdout)


def restart(cluster, urls):
    cluster.down()
    cluster.up("--root-key", urls)
    wait_for("every daemon to be ready", 60, lambda: all(d["ready"] for d in summary(cluster)["daemons"]), interval=0.3)


def has_planted_value(cluster):
    def holds(path):
        try:
            return PLANTED.encode() in path.read_bytes()
        except (FileNotFoundError, IsADirectoryError):
            return False
    return any(map(holds, cluster.data.rglob("*")))


def test_a_plain_cluster_says_so(cluster, keys, db):
    db.put_item(TableName=make_table(db, "planted"), Item={"pk": {"S": PLANTED}})
    cluster.wait_until_archived()
    assert has_planted_value(cluster) and not status(cluster, code=1)["enabled"] and summary(cluster)["encryption"] == "off"
    assert "there is no root key" in run(cluster, "enable", code=1)
    assert "wraps with no key" in run(cluster, "enable", "--root-key", keys.old, code=1)
    restart(cluster, keys.old)
    assert "not encrypted" in run(cluster, "rotate", code=1)
    with pytest.raises(ClientError, match="tercet encryption enable"):
        make_table(db, "refused", SSESpecification={"Enabled": True})
    assert pathlib.Path(f"/proc/{cluster.pid('storage-a')}/coredump_filter").read_text() == "00000000\n"


def test_enable_and_rotate_under_load(cluster, keys, db, tmp_path):
    keys.user = make_user(cluster.client(service="iam"), "app")
    assert "has not written to it" in run(cluster, "enable", "--archive", f"dir:{tmp_path}", code=1)
    assert "archiver-a is running" in run(cluster, "enable", "--archive-offline", code=1)
    with Load(cluster, workers=2) as load:
        load.wait_for_progress()
        assert "no plain data is left" in run(cluster, "enable")
        assert not has_planted_value(cluster)
        run(cluster, "rotate")
        load.wait_for_progress()
    assert not load.errors
    load.verify(db)
    keys.load = load
    generations = {(r["kind"], r["oldest_generation"], r["generation"]) for r in status(cluster)["rings"]}
    assert generations == {("store", 2, 2), ("archive", 1, 2), ("identities", 1, 2)}
    wait_for("the gauges to follow the key rings", 30, lambda: summary(cluster)["encryption"] == "on")


def test_change_the_root_key(cluster, keys, db):
    restart(cluster, f"{keys.new},{keys.old}")
    assert "the archive is still wrapped by file:" in run(cluster, "status", code=1)
    assert "same --root-key" in run(cluster, "rewrap", "--root-key", f"{keys.service.kms_url()},{keys.old}", code=1)
    assert "the change is incomplete" in run(cluster, "rewrap", "--timeout", "1", code=1)  # a restore point takes longer
    with Load(cluster, name="during-rewrap", workers=1) as load:
        assert "destroy that key" in run(cluster, "rewrap")
    assert not load.errors
    keys.old_file.unlink()
    cluster.expect_alerts("TercetRootKeyUnusable")
    restart(cluster, keys.new)
    keys.load.verify(db)
    load.verify(db)
    assert all(r["wrapped_by"].startswith(f"aws-kms:{key_arn()},recovery:") for r in status(cluster)["rings"])
    assert client_as(cluster, keys.user, service="sts").get_caller_identity()["Arn"].endswith("user/app")


def test_tables_name_only_the_root_key(db):
    assert key_of(db, make_table(db, "by-id", SSESpecification=named("tercet"))) == key_arn()
    assert key_of(db, make_table(db, "by-alias", SSESpecification=named("alias/orders"))).endswith(":alias/orders")
    with pytest.raises(ClientError, match="--kms-key-names"):
        make_table(db, "refused", SSESpecification=named(key_arn("other")))


def test_an_outage_of_the_key_service(cluster, keys, db):
    keys.service.stop()
    cluster.expect_alerts("TercetRootKeyUnusable")
    for _ in range(2):  # a waiting daemon can also be stopped
        cluster.one("stop", "storage-c")
        cluster.one("start", "storage-c")
        wait_for("the reason", 30, lambda: "waiting for the root key" in cluster.tercet("local", "ps", "--data", cluster.data).stdout)
    db.put_item(TableName="planted", Item={"pk": {"S": "during the outage"}})
    assert "storage-c is unreachable" in run(cluster, "rotate", code=1)
    keys.service.renew_credentials()
    keys.service.start()

    def has_recovered():
        now = summary(cluster)
        return all(d["ready"] for d in now["daemons"]) and "TercetRootKeyUnusable" not in {p["alert"] for p in now["problems"]}
    wait_for("the daemons to recover", 60, has_recovered, interval=0.3)


def test_the_recovery_key_replaces_a_lost_root_key(cluster, keys, db):
    keys.service.disabled.add("tercet")
    restart(cluster, f"{keys.service.vault_url('next')},{keys.recovery}")
    run(cluster, "rewrap")
    assert all(r["wrapped_by"].startswith("vault:transit/next,recovery:") for r in status(cluster)["rings"])
    keys.load.verify(db)
