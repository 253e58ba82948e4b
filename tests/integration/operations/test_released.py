"""Data written by released versions opens intact, even at other addresses, and the released interface still exists."""
import datetime
import hashlib
import json
import pathlib
import re
import subprocess
import sys

import botocore.auth
import pytest

from conftest import BIN, Cluster, free_base, wait_for
from test_backup_api import creation
from test_vector_tables import vector_index

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos"))
from control import Control  # noqa: E402

RELEASED = pathlib.Path(__file__).resolve().parents[2] / "compat/released"
COMMITS = sorted(p.parent.name for p in RELEASED.glob("*/data.tar.zst"))


def plain(value):
    """Return the value as JSON, with sets sorted."""
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, list):
        return [plain(v) for v in value]
    if isinstance(value, dict):
        return {k: sorted(map(str, map(plain, v))) if k in ("SS", "NS", "BS") else plain(v) for k, v in value.items()}
    return value


def content(db, name):
    """Return the number of items and their checksum. `name` is TABLE or TABLE/INDEX."""
    table, _, index = name.partition("/")
    description = db.describe_table(TableName=table)["Table"]
    is_global = index in [i["IndexName"] for i in description.get("GlobalSecondaryIndexes", [])]
    query = {"TableName": table, "ConsistentRead": not is_global, **({"IndexName": index} if index else {})}
    rows = sorted(json.dumps(plain(i), sort_keys=True) for p in db.get_paginator("scan").paginate(**query) for i in p["Items"])
    return {"count": len(rows), "sha256": hashlib.sha256("\n".join(rows).encode()).hexdigest()}


def unpack(commit, data):
    """Unpack a release's data directory. Returns the expected content of its tables and indexes, and that of its backups."""
    subprocess.run(["tar", "-C", data, "-I", "zstd -d --long=27", "-xf", RELEASED / commit / "data.tar.zst"], check=True)
    conf = data / "cluster.conf"
    conf.write_text(conf.read_text().replace("@DATA@", str(data)))
    expected = json.loads((RELEASED / commit / "content.json").read_text())
    backups = {name.removeprefix("backup:"): expected.pop(name) for name in list(expected) if name.startswith("backup:")}
    return expected, backups


def check_new_jobs_are_rejected(db):
    """A daemon of the release would skip these jobs, or run them without regard to their format, filter or vector index."""
    export = {"TableArn": db.describe_table(TableName="orders")["Table"]["TableArn"], "S3Bucket": "dumps"}
    load = {"S3BucketSource": {"S3Bucket": "dumps"}, "TableCreationParameters": creation("imported")}
    bulk = {"InputS3Configuration": {"S3Bucket": "dumps", "InputFormat": "DYNAMODB_JSON"}, "OutputS3Configuration": {"OutputType": []}}
    vectors = creation("vectors", VectorIndexes=[vector_index()])
    for call, parameters in ((db.export_table_to_point_in_time, {**export, "ExportFormat": "ION"}),
                             (db.export_table_to_point_in_time, {**export, "FilterSpecification": {"ProjectionExpression": "a"}}),
                             (db.start_bulk_put_items, {**bulk, "TableName": "orders"}),
                             (db.put_resource_policy, {"ResourceArn": export["TableArn"], "Policy": "{}"}),
                             (db.create_table, vectors),
                             (db.update_table, {"TableName": "orders", "VectorIndexUpdates": [{"Create": vector_index()}]}),
                             (db.import_table, {**load, "InputFormat": "DYNAMODB_JSON", "TableCreationParameters": vectors}),
                             (db.import_table, {**load, "InputFormat": "ION"})):
        with pytest.raises(db.exceptions.ClientError, match=r"ValidationException.*tercet upgrade finalize"):
            call(**parameters)


def check_backups(db, backups, prefix):
    """Restore every backup into a new table and compare its content."""
    arns = {b["BackupName"]: b["BackupArn"] for b in db.list_backups(BackupType="USER")["BackupSummaries"]}
    assert arns.keys() == backups.keys()
    for name, arn in arns.items():
        db.restore_table_from_backup(BackupArn=arn, TargetTableName=f"{prefix}-{name}")
    for name, expected in backups.items():
        table = f"{prefix}-{name}"
        wait_for(f"{table} is restored", 120, lambda t=table: db.describe_table(TableName=t)["Table"]["TableStatus"] == "ACTIVE")
        assert content(db, table) == expected, name


@pytest.mark.parametrize("commit", COMMITS)
def test_released_data_opens_intact(commit, tmp_path):
    """Check the data at the release's format level, and again after `tercet upgrade finalize` and a restart."""
    tables, backups = unpack(commit, tmp_path)
    cluster = Cluster(tmp_path, free_base())
    assert f"port = {cluster.port}\n" not in (tmp_path / "cluster.conf").read_text()
    key = {"customer": {"S": "new"}, "number": {"N": "1"}}
    try:
        for phase in ("opened", "finalized"):
            cluster.up()
            db = cluster.client()
            for name, expected in tables.items():
                wait_for(f"{name} has the expected content", 20, lambda d=db, n=name, e=expected: content(d, n) == e)
            check_backups(db, backups, phase)
            if phase == "opened":
                with pytest.raises(db.exceptions.ClientError, match=r"ValidationException.*require format level 4"):
                    db.update_time_to_live(TableName="orders", TimeToLiveSpecification={"Enabled": True, "AttributeName": "at\0end"})
                with pytest.raises(db.exceptions.ClientError, match=r"ValidationException.*tercet upgrade finalize"):
                    db.update_table(TableName="orders", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
                with pytest.raises(db.exceptions.ClientError, match=r"Auto scaling settings require format level 4"):
                    cluster.client(service="application-autoscaling").register_scalable_target(
                        ServiceNamespace="dynamodb", ResourceId="table/orders", ScalableDimension="dynamodb:table:ReadCapacityUnits")
                check_new_jobs_are_rejected(db)
            db.put_item(TableName="orders", Item={**key, "state": {"S": "new"}, "day": {"S": "2027-01-01"}})
            db.delete_item(TableName="orders", Key=key)
            with cluster.all_zones():
                cluster.tercet("upgrade", "finalize", "--data", tmp_path)
                status = json.loads(cluster.tercet("upgrade", "status", "--json", "--data", tmp_path).stdout)
            assert {node["format_level"] for node in status["nodes"]} == {status["format_level"]}
            cluster.down()
    finally:
        cluster.down()


def test_backups_restore_years_later(tmp_path, monkeypatch):
    """The cluster runs twice with its wall clock years ahead. The first scrub writes snapshots. By the second they are older than every
    retention period, so only the backups still need what precedes them."""
    step, data = datetime.timedelta(days=500), tmp_path / "data"
    data.mkdir()
    _, backups = unpack("3817545", data)
    clock = Control(tmp_path / "clock")
    now = botocore.auth.get_current_datetime
    monkeypatch.setattr(botocore.auth, "get_current_datetime", lambda: now() + 2 * step)
    cluster = Cluster(data, free_base(), {"LD_PRELOAD": str(BIN.parent / "chaos/chaos_shim.so"), "TERCET_CHAOS_CONTROL": str(clock.path),
                                          "TERCET_SNAPSHOT_BYTES": "1", "TERCET_TRIM_DELAY_MS": "0", "TERCET_SEGMENT_AGE_MS": "200"})
    try:
        for _ in range(2):
            cluster.down()
            clock.step("realtime", int(step.total_seconds()) * 10**9)
            cluster.up()
            with cluster.all_zones():
                cluster.tercet("upgrade", "finalize", "--data", data)
                status, groups = cluster.scrub()
            assert status == 0, groups
        check_backups(cluster.client(), backups, "later")
    finally:
        cluster.down()


def sections(commit):
    """Return the released output lines of each command, keyed by command, such as "tercet-memds --list-options"."""
    parts = re.split(r"^## (.*)\n", (RELEASED / commit / "interface.txt").read_text(), flags=re.M)
    return {command: text.splitlines() for command, text in zip(parts[1::2], parts[2::2])}


def rows(lines):
    """Parse a tab-separated table into {name: {column: cell}}."""
    head = lines[0].split("\t")
    return {line.split("\t")[0]: dict(zip(head, line.split("\t"))) for line in lines[1:]}


def amount(text):
    return int(text) if text else 0


@pytest.mark.parametrize("commit", sorted(p.parent.name for p in RELEASED.glob("*/interface.txt")))
def test_the_released_interface_still_exists(commit):
    missing = []
    for command, lines in sections(commit).items():
        now = subprocess.run([BIN / command.split()[0], *command.split()[1:]], capture_output=True, text=True).stdout
        if command.endswith("--help"):
            options = set(re.findall(r"--[a-z][a-z-]+", "\n".join(lines)))
            missing += [f"{command}: {o}" for o in options if o not in now]
            continue
        old, new = rows(lines), rows(now.splitlines())
        for name, was in old.items():
            same = ("type",) if "type" in was else ("kind", "unit", "labels")
            fits = name in new and all(new[name][c] == was[c] for c in same)
            if fits and "type" in was:  # values that the release accepted must still be accepted
                fits = amount(new[name]["min"]) <= amount(was["min"]) and amount(new[name]["max"]) >= amount(was["max"])
            missing += [] if fits else [f"{command}: {name}"]
    assert not missing
