"""A cluster with a real root key stores no planted value in any file, and comes back from its archive with that key only."""
import gzip
import json
import secrets
import shutil
import struct
import types

import boto3
import pytest

from conftest import REGION, Cluster, file_sizes, start, wait_for
from planted import ARCHIVE_USERS, EAGER, TABLES, catching_files, files_of, plain_objects, plant, scratch_files, search, wait_until_active
from test_archive_owner import wait_for_restore_point, why_not_ready
from test_released import content

NEEDS_KEY = "encrypted and needs the root key file:"
READ_ONLY = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "dynamodb:Scan", "Resource": "*"}]})


def new_key(path):
    path.touch(mode=0o600)
    path.write_text(secrets.token_hex(32))
    return f"file:{path}"


def restart(cluster, nodes, root_key):
    with_key = Cluster(cluster.data, cluster.port, cluster.env | {"TERCET_ROOT_KEY": root_key})
    for node in nodes:
        with_key.tercet("local", "start", node, "--data", cluster.data, check=False)
        with_key.wait_until_listening(node)


@pytest.fixture(scope="module")
def lost(request, tmp_path_factory):
    """The files of a stopped cluster, and what it held."""
    outside = tmp_path_factory.mktemp("outside")
    key, buckets = new_key(outside / "root.key"), outside / "buckets"
    for cluster in start(request, "--root-key", key, env=EAGER | {"TERCET_BUCKETS": f"dir:{buckets}"}):
        iam = cluster.client(service="iam")
        iam.create_user(UserName="reader")
        iam.put_user_policy(UserName="reader", PolicyName="read", PolicyDocument=READ_ONLY)
        user = iam.create_access_key(UserName="reader")["AccessKey"]
        with catching_files(scratch_files(cluster)) as scratch:
            values = plant(cluster, buckets) | {"secret key": user["SecretAccessKey"], "root key": (outside / "root.key").read_text()}
        tables = {name: content(cluster.client(), name) for name in TABLES}
        wait_for_restore_point(cluster.data / "archive")
        cluster.down()
        yield types.SimpleNamespace(data=cluster.data, port=cluster.port, key=key, buckets=buckets, user=user, scratch=scratch,
                                    values=values, tables=tables)


def new_machine(lost, data):
    shutil.copytree(lost.data / "archive", data / "archive")
    return Cluster(data, lost.port, EAGER)


def restore(cluster, *args):
    return cluster.tercet("restore", "--data", cluster.data, "--archive", f"dir:{cluster.data}/archive", "--port", str(cluster.port),
                          *args, check=False)


@pytest.fixture(scope="module")
def restored(lost, tmp_path_factory):
    """A cluster restored from an archive that has lost one copy of its key ring, and the files that the restore wrote."""
    cluster = new_machine(lost, tmp_path_factory.mktemp("restored"))
    shutil.rmtree(cluster.data / "archive/keys")
    with catching_files(lambda: file_sizes(cluster.data / "storage-a")) as written:
        done = restore(cluster, "--root-key", lost.key)
    assert done.returncode == 0, done.stdout + done.stderr
    try:
        cluster.up()
        yield cluster, written
    finally:
        cluster.down()


def test_only_the_export_has_the_values(lost):
    assert search(lost.values, files_of(lost.data)) == {}
    assert any(data for _, data in lost.scratch) and search(lost.values, lost.scratch) == {}
    assert plain_objects(files_of(lost.data / "archive")) == []
    exported = [("export", gzip.decompress(data)) for name, data in files_of(lost.buckets / "output") if name.endswith(".gz")]
    assert "value" in search(lost.values, exported)["export"]


def test_a_restore_without_the_key_changes_nothing(lost, tmp_path):
    cluster = new_machine(lost, tmp_path / "data")
    for args in ((), ("--root-key", new_key(tmp_path / "wrong.key"), "--allow-partial")):
        done = restore(cluster, *args)
        assert done.returncode == 1 and NEEDS_KEY in done.stderr and "--root-key" in done.stderr
        assert "corrupt" not in done.stderr and "damaged" not in done.stderr
    assert not file_sizes(cluster.data / "storage-a")
    assert "wrong.key" not in (cluster.data / "cluster.conf").read_text()
    assert dict(files_of(cluster.data / "archive")) == dict(files_of(lost.data / "archive"))


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def alter(archive, name):
    """Change an object's last encrypted byte, and correct its own checksum and that of its file."""
    data = bytearray((archive / name).read_bytes()[:-20])
    data[-1] ^= 1
    data += struct.pack("<I", crc32c(name.encode() + data))
    (archive / name).write_bytes(data + struct.pack("<4sIQ", b"TOBJ", crc32c(data), len(data)))


def test_a_partial_restore_does_not_skip_what_it_cannot_decrypt(lost, tmp_path):
    cluster, archive = new_machine(lost, tmp_path), tmp_path / "archive"
    name = str(max(archive.glob("groups/*/manifest/*")).relative_to(archive))
    alter(archive, name)
    before = file_sizes(archive)
    done = restore(cluster, "--root-key", lost.key, "--allow-partial")
    assert done.returncode == 1 and f"{name} has a valid checksum but fails authentication" in done.stderr
    assert file_sizes(archive) == before


def test_a_partial_restore_does_not_skip_what_it_cannot_fetch(lost, tmp_path):
    cluster, archive = new_machine(lost, tmp_path), tmp_path / "archive"
    manifest = max(archive.glob("groups/*/manifest/*"))
    manifest.unlink()
    manifest.symlink_to(manifest.name)  # opening it fails, even for root
    done = restore(cluster, "--root-key", lost.key, "--allow-partial")
    assert done.returncode == 1 and "cannot read groups/" in done.stderr, done.stdout + done.stderr


def test_the_archive_and_the_key_bring_everything_back(lost, restored):
    cluster, written = restored
    reader = boto3.client("dynamodb", endpoint_url=cluster.endpoints[0], region_name=REGION, aws_access_key_id=lost.user["AccessKeyId"],
                          aws_secret_access_key=lost.user["SecretAccessKey"])
    assert reader.scan(TableName="imported")["Items"] == [{"pk": {"S": lost.values["imported"]}}]
    with pytest.raises(reader.exceptions.ClientError, match="AccessDenied"):
        reader.delete_table(TableName="imported")
    assert {name: content(cluster.client(), name) for name in TABLES} == lost.tables
    cluster.settle()
    assert written and search(lost.values, written) == {}
    assert search(lost.values, files_of(cluster.data)) == {}
    assert dict(files_of(cluster.data / "archive/keys")) == dict(files_of(lost.data / "archive/keys")), "the lost copy is repaired"


def test_daemons_with_a_wrong_key_wait(lost, restored, tmp_path):
    cluster, db = restored[0], restored[0].client()
    cluster.kill(*ARCHIVE_USERS)
    before = file_sizes(cluster.data / "archive")
    restart(cluster, ARCHIVE_USERS[:2], "")
    restart(cluster, ARCHIVE_USERS[2:], new_key(tmp_path / "wrong.key"))
    db.restore_table_from_backup(BackupArn=db.list_backups()["BackupSummaries"][0]["BackupArn"], TargetTableName="delayed")
    for node in ARCHIVE_USERS:
        wait_for(f"{node} to report the key", 30, lambda node=node: NEEDS_KEY in why_not_ready(cluster, node))
    wait_for("the restore to be postponed", 30, lambda: 'postponed" why="cannot unwrap' in (cluster.data / "log/backup-a.log").read_text())
    [group] = cluster.scrub(1)[1]
    assert not group["findings"] and {c["check"]: c["state"] for c in group["checks"]}["archive"] == "not run"
    assert file_sizes(cluster.data / "archive") == before

    cluster.kill(*ARCHIVE_USERS)
    restart(cluster, ARCHIVE_USERS, lost.key)
    wait_until_active(db, "delayed")
    assert content(db, "delayed") == lost.tables["planted"]


def test_an_archiver_without_a_key_starts_no_plain_archive(restored):
    cluster, archive = restored[0], restored[0].data / "archive"
    cluster.kill(*ARCHIVE_USERS)
    shutil.rmtree(archive)
    cluster.env["TERCET_RESET_LOST_ARCHIVE"] = "true"
    restart(cluster, ["archiver-a"], "")
    cluster.client().put_item(TableName="imported", Item={"pk": {"S": "new"}})
    wait_for("the archiver to refuse", 60, lambda: "nothing is archived in plain" in why_not_ready(cluster, "archiver-a"))
    assert not file_sizes(archive)
