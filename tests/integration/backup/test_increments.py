"""Full and incremental exports to an S3-compatible store.

An incremental export lists the changes between two points in time, in DynamoDB's file format, and can be applied to an earlier export.
"""
import contextlib
import datetime
import gzip
import json
import random
import subprocess
import threading

import pytest

from conftest import BIN, make_table, start
from s3.mock_s3 import BUCKET, KEY_ID, SECRET, MockS3
from test_backup_api import creation, refused, switch
from test_restore import ended, gap, put, reshape, restored, scan
from test_split import leaves, split
from waiting import wait_until


@pytest.fixture(scope="module")
def store():
    """The S3 server that holds the buckets."""
    with MockS3() as mock:
        yield mock.store


@pytest.fixture(scope="module")
def cluster(request, store):
    """A cluster that allows short export periods."""
    yield from start(request, env={"TERCET_INCREMENT_MIN_MS": "1s", "TERCET_BUCKETS": f"s3:?endpoint=http://127.0.0.1:{store.ports[0]}",
                                   "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET})


def export(db, table, **more):
    """Run an export to its end and return its description."""
    arn = db.describe_table(TableName=table)["Table"]["TableArn"]
    started = db.export_table_to_point_in_time(TableArn=arn, S3Bucket=BUCKET, **more)["ExportDescription"]
    done = ended(db.describe_export, "ExportDescription", ExportArn=started["ExportArn"])
    assert done["ExportStatus"] == "COMPLETED", done
    return done


def increment(db, table, first, last, **more):
    return export(db, table, ExportType="INCREMENTAL_EXPORT",
                  IncrementalExportSpecification={"ExportFromTime": first, "ExportToTime": last, **more})


def load(db, prefix, table):
    """Run an import to its end and return the result."""
    started = db.import_table(S3BucketSource={"S3Bucket": BUCKET, "S3KeyPrefix": prefix}, InputFormat="DYNAMODB_JSON", InputCompressionType="GZIP",
                              TableCreationParameters=creation(table))["ImportTableDescription"]
    return ended(db.describe_import, "ImportTableDescription", ImportArn=started["ImportArn"])


def contents(store):
    with store.lock:  # an export deletes its draft after it has completed
        return {key: content for key, (content, _) in store.objects.items()}


def changes(store, description):
    """Return {key: line} for the data files in the manifest, and the export's summary."""
    objects = contents(store)
    summary = json.loads(objects[description["ExportManifest"]])
    files = [json.loads(line) for line in objects[summary["manifestFilesS3Key"]].splitlines()]
    lines = [json.loads(line) for f in files for line in gzip.decompress(objects[f["dataFileS3Key"]]).splitlines()]
    assert sum(f["itemCount"] for f in files) == len(lines) == summary["itemCount"] == description["ItemCount"]
    assert all(f["dataFileS3Key"].startswith("AWSDynamoDB/data/") for f in files)
    found = {line["Keys"]["pk"]["S"]: line for line in lines}
    assert len(found) == len(lines), "a key is exported twice"
    return found, summary


def test_what_changed_is_exported(cluster, db, store, tmp_path):
    """The period includes a split and a merge. A full export plus the later changes must equal the table."""
    table = make_table(db, "changing")
    switch(db, table, True)
    put(db, table, range(60))
    first = gap()
    before, shapes = scan(db, table), reshape(cluster, table)
    put(db, table, range(40, 70), v={"S": "new"})
    next(shapes)
    put(db, table, range(50, 80), v={"S": "newer"})
    for n in range(10):
        db.delete_item(TableName=table, Key={"pk": {"S": f"k{n}"}})
    put(db, table, range(20, 25))  # rewritten with the same values
    next(shapes)
    db.transact_write_items(TransactItems=[
        {"Put": {"TableName": table, "Item": {"pk": {"S": f"t{n}"}, "b": {"B": b"\0"}}}} for n in range(5)
    ] + [{"Delete": {"TableName": table, "Key": {"pk": {"S": f"k{n}"}}}} for n in (11, 79)])
    last = gap()
    after = scan(db, table)
    put(db, table, range(100), v={"S": "too late"})

    both = increment(db, table, first, last)
    found, summary = changes(store, both)
    expected = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
    assert found.keys() == expected and "k79" not in expected and "k20" not in expected
    for key, line in found.items():
        old, new = before.get(key), after.get(key)
        assert line["Keys"] == {"pk": {"S": key}}
        assert ("NewImage" in line, "OldImage" in line) == (new is not None, old is not None), line
        assert line.get("NewImage", {}).get("v") == (new or {}).get("v") and line.get("OldImage", {}).get("v") == (old or {}).get("v")
        written = int(line["Metadata"]["WriteTimestampMicros"]["N"]) / 1e6
        assert first.timestamp() <= written < last.timestamp(), line
    assert {k: summary[k] for k in ("version", "exportType", "outputView", "outputFormat")} == {
        "version": "2023-08-01", "exportType": "INCREMENTAL_EXPORT", "outputView": "NEW_AND_OLD_IMAGES", "outputFormat": "DYNAMODB_JSON"}
    assert [datetime.datetime.fromisoformat(summary[k]) for k in ("exportFromTime", "exportToTime")] == [first, last]
    specification = {"ExportFromTime": first, "ExportToTime": last, "ExportViewType": "NEW_AND_OLD_IMAGES"}
    assert (both["ExportType"], both["IncrementalExportSpecification"]) == ("INCREMENTAL_EXPORT", specification)

    new, summary = changes(store, increment(db, table, first, last, ExportViewType="NEW_IMAGE"))
    assert summary["outputView"] == "NEW_IMAGE"
    assert new == {key: {k: v for k, v in line.items() if k != "OldImage"} for key, line in found.items()}

    full = export(db, table, ExportTime=first)
    folders = [f"s3://{BUCKET}/{d['ExportManifest'].rsplit('/', 1)[0]}?endpoint=http://127.0.0.1:{store.ports[0]}" for d in (full, both)]
    done = subprocess.run([BIN / "tercet", "import", *folders, "--table", "changed", "--create", "pk:S"], cwd=tmp_path, capture_output=True, timeout=60,
                          env={**cluster.env, "AWS_ENDPOINT_URL": cluster.endpoints[0]})
    assert done.returncode == 0, done.stderr
    assert scan(db, "changed") == after
    taken = load(db, "AWSDynamoDB/data/", "unchanged")  # the files may belong to several exports, whose order is unknown
    assert (taken["ImportStatus"], taken["FailureCode"], taken["ImportedItemCount"]) == ("FAILED", "ItemValidationError", 0)


def items_of(store, description):
    """Return the items of a full export."""
    objects = contents(store)
    folder = description["ExportManifest"].rsplit("/", 1)[0]
    files = [json.loads(line)["dataFileS3Key"] for line in objects[f"{folder}/manifest-files.json"].splitlines()]
    items = [json.loads(line)["Item"] for file in files for line in gzip.decompress(objects[file]).splitlines()]
    return {item["pk"]["S"]: item for item in items}


def test_export_times_during_concurrent_writes(cluster, db, store):
    """The earlier export plus the changes must equal the later export, whichever writes were in flight at the two times."""
    table = make_table(db, "busy")
    switch(db, table, True)
    put(db, table, range(200))
    stopped = threading.Event()

    def write(seed):
        rng, client = random.Random(seed), cluster.client(router=seed % 2)
        while not stopped.is_set():
            keys = [{"pk": {"S": f"k{n}"}} for n in rng.sample(range(300), 5)]
            writes = [{"Delete": {"TableName": table, "Key": key}} if rng.random() < 0.3 else
                      {"Put": {"TableName": table, "Item": {**key, "n": {"N": str(rng.randrange(1000))}}}} for key in keys]
            with contextlib.suppress(client.exceptions.TransactionCanceledException, client.exceptions.TransactionConflictException):
                if rng.random() < 0.5:
                    client.transact_write_items(TransactItems=writes)
                else:
                    client.put_item(TableName=table, Item={**keys[0], "n": {"N": str(rng.randrange(1000))}})

    writers = [threading.Thread(target=write, args=[seed]) for seed in range(6)]
    for writer in writers:
        writer.start()
    split(cluster, leaves(cluster, table)[0])
    first = gap()
    last = gap() + datetime.timedelta(seconds=1)
    wait_until(last.timestamp() + 0.3)
    stopped.set()
    for writer in writers:
        writer.join()
    before, after = (items_of(store, export(db, table, ExportTime=at)) for at in (first, last))
    found, _ = changes(store, increment(db, table, first, last))
    assert len(found) > 50
    for key, line in found.items():
        assert line.get("OldImage") == before.get(key), line
        before.pop(key, None)
        if "NewImage" in line:
            before[key] = line["NewImage"]
    assert before == after


def test_periods(db, store):
    table = make_table(db, "periods")
    arn = db.describe_table(TableName=table)["Table"]["TableArn"]
    since = switch(db, table, True)["PointInTimeRecoveryDescription"]["EarliestRestorableDateTime"]

    def ask(first, last):
        return {"TableArn": arn, "S3Bucket": "periods", "ExportType": "INCREMENTAL_EXPORT",
                "IncrementalExportSpecification": {"ExportFromTime": first, "ExportToTime": last}}

    quiet, summary = changes(store, increment(db, table, gap(), gap()))
    assert quiet == {} and summary["itemCount"] == 0
    second = datetime.timedelta(seconds=1)
    refused(db.export_table_to_point_in_time, "InvalidExportTimeException", "", **ask(since - second, since + second))
    refused(db.export_table_to_point_in_time, "InvalidExportTimeException", "", **ask(since, since + datetime.timedelta(days=1)))
    refused(db.export_table_to_point_in_time, "ValidationException",
            "Difference between export period from time and export period to time is less than 1000 ms", **ask(since, since))


def test_an_export_is_imported_from_a_store(db, store):
    table = make_table(db, "far-away")
    switch(db, table, True)
    put(db, table, range(30))
    done = export(db, table, S3Prefix="daily")
    assert done["ExportManifest"].startswith("daily/AWSDynamoDB/") and done["ExportManifest"] in store.objects
    arn = db.describe_table(TableName=table)["Table"]["TableArn"]
    lost = db.export_table_to_point_in_time(TableArn=arn, S3Bucket="no-such-bucket")["ExportDescription"]["ExportArn"]
    lost = ended(db.describe_export, "ExportDescription", ExportArn=lost)
    assert (lost["ExportStatus"], lost["FailureCode"]) == ("FAILED", "S3NoSuchBucket")
    folder = done["ExportManifest"].rsplit("/", 1)[0]
    taken = load(db, f"{folder}/data/", "back")
    assert (taken["ImportStatus"], taken["ImportedItemCount"]) == ("COMPLETED", 30), taken
    assert restored(db, "back") == scan(db, table)
