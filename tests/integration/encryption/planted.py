"""Plants recognizable values in a cluster, and searches files and objects for them."""
import base64
import contextlib
import ctypes
import json
import os
import pathlib
import re
import secrets
import threading

from conftest import file_sizes, wait_for
from test_backup_api import creation
from test_bulk_load import back_up

ZSTD = ctypes.CDLL("libzstd.so.1")
ZSTD.ZSTD_findFrameCompressedSize.restype = ZSTD.ZSTD_decompress.restype = ctypes.c_ssize_t  # errors are negative
FRAME_BYTES_MAX = 16 << 20
MARK = "_a_marked_value_"  # the values share it, which makes the search faster
KINDS = ("partition key", "sort key", "index key", "attribute name", "value", "binary", "transaction", "statement", "deleted",
         "imported", "tag")
TABLES = ("planted", "planted/global", "planted/local", "restored", "imported")
ARCHIVE_USERS = ("archiver-a", "scrubber-a", "backup-a", "streams-a")
# Small tables get snapshots and checkpoints, and the archive follows closely.
EAGER = {"TERCET_BUNDLE_AGE_MS": "200ms", "TERCET_MOMENT_INTERVAL_MS": "300ms", "TERCET_SNAPSHOT_BYTES": "1",
         "TERCET_CHECKPOINT_INTERVAL_MS": "1s"}


def zstd_frames(data):
    """Yield the content of every zstd frame, wherever in the data it begins."""
    for match in re.finditer(re.escape(b"\x28\xb5\x2f\xfd"), data):
        rest = data[match.start():]
        size = ZSTD.ZSTD_findFrameCompressedSize(rest, ctypes.c_size_t(len(rest)))
        if size > 0:
            out = ctypes.create_string_buffer(FRAME_BYTES_MAX)
            length = ZSTD.ZSTD_decompress(out, ctypes.c_size_t(len(out)), rest, ctypes.c_size_t(size))
            yield out[:max(length, 0)]


def spellings(value):
    """Return the value as text, in hex, and in base64 at each alignment."""
    raw = value.encode()
    return [raw, raw.hex().encode(), *(base64.b64encode(raw[skip:])[:-4] for skip in range(3))]


def search(values, contents):
    """Return {name: kinds found} for the (name, bytes) pairs. What is found in a frame is listed under "NAME (zstd)"."""
    found = {}
    beginnings = {s for value in values.values() for s in spellings(value[:len(MARK)])}
    for name, data in contents:
        for place, text in ((name, data.rstrip(b"\0")), (f"{name} (zstd)", b"".join(zstd_frames(data)))):
            if not any(s in text for s in beginnings):
                continue
            if kinds := {kind for kind, value in values.items() if any(s in text for s in spellings(value))}:
                found.setdefault(place, set()).update(kinds)
    return found


def files_of(directory):
    for path in file_sizes(directory):
        with contextlib.suppress(FileNotFoundError):
            if path.is_file():
                yield str(path.relative_to(directory)), path.read_bytes()


def plain_objects(contents):
    """Return the names of the archive's objects that should be encrypted and are not."""
    return [name for name, data in contents if not name.startswith(("keys", "probe/", ".tmp")) and not data.startswith(b"TCRYPTO")]


def scratch_files(cluster):
    """Return a function that lists the open scratch files. They are unlinked when they are created, so only /proc shows them."""
    pids = {node: cluster.pid(node) for node in ("scrubber-a", "backup-a")}

    def listed():
        for node, pid in pids.items():
            for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    if os.readlink(link).startswith(f"{cluster.data}/{node}/") and link.is_file():
                        yield link
    return listed


@contextlib.contextmanager
def catching_files(listed):
    """Keep every file that `listed` ever returns open, and afterwards list their (name, bytes), even if they were deleted."""
    opened, caught, done = {}, [], threading.Event()

    def watch():
        while not done.wait(0.002):
            for path in listed():
                with contextlib.suppress(OSError):
                    if (inode := os.stat(path).st_ino) not in opened:
                        opened[inode] = path.open("rb")
    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield caught
    finally:
        done.set()
        watcher.join()
        for file in opened.values():
            with file:
                caught.append((file.name, file.read()))


def wait_until_active(db, table):
    wait_for(f"{table} is ACTIVE", 120, lambda: db.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE")


def create_table(db, values):
    def schema(*names):
        return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"), strict=False)]
    everything = {"Projection": {"ProjectionType": "ALL"}}
    db.create_table(TableName="planted", BillingMode="PAY_PER_REQUEST", KeySchema=schema("pk", "sk"),
                    AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "ik")],
                    GlobalSecondaryIndexes=[{"IndexName": "global", "KeySchema": schema("ik"), **everything}],
                    LocalSecondaryIndexes=[{"IndexName": "local", "KeySchema": schema("pk", "ik"), **everything}],
                    StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
                    Tags=[{"Key": "tag", "Value": values["tag"]}])
    wait_until_active(db, "planted")
    db.update_continuous_backups(TableName="planted", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    return db.describe_table(TableName="planted")["Table"]


def write_items(db, values, large):
    def key(n):
        return {"pk": {"S": f"{values['partition key']}{n}"}, "sk": {"S": values["sort key"]}}
    for n in range(30):
        db.put_item(TableName="planted", Item={**key(n), "ik": {"S": values["index key"]}, "b": {"B": values["binary"].encode()},
                                               values["attribute name"]: {"S": values["value"] * (6000 if n < large else 1)}})
    db.transact_write_items(TransactItems=[{"Put": {"TableName": "planted", "Item": {**key(n), "v": {"S": values["transaction"]}}}}
                                           for n in range(30, 40)])
    db.execute_statement(Statement=f"UPDATE planted SET v = '{values['statement']}' WHERE pk = ? AND sk = ?", Parameters=list(key(5).values()))
    db.put_item(TableName="planted", Item={**key(40), "v": {"S": values["deleted"]}})
    db.delete_item(TableName="planted", Key=key(40))


def read_stream(cluster, arn):
    streams, records = cluster.client(service="dynamodbstreams"), []
    for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
        iterator = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
        records += streams.get_records(ShardIterator=iterator)["Records"]
    return records


def plant(cluster, buckets):
    """Send values through everything that stores data, and return {kind: value}. `buckets` is the cluster's --buckets directory."""
    db, values = cluster.client(), {kind: MARK + secrets.token_hex(6) for kind in KINDS}
    (buckets / "input").mkdir(parents=True)
    (buckets / "input/items.json").write_text(json.dumps({"Item": {"pk": {"S": values["imported"]}}}))
    db.import_table(S3BucketSource={"S3Bucket": "input"}, InputFormat="DYNAMODB_JSON", TableCreationParameters=creation("imported"))
    table = create_table(db, values)
    write_items(db, values, large=2)
    cluster.tercet("split", str(min(r["gid"] for _, r in cluster.replicas("planted"))), "--data", cluster.data)
    write_items(db, values, large=12)  # more than the scrubber sorts without a scratch file
    wait_for("the stream to have the items", 60, lambda: values["value"] in str(read_stream(cluster, table["LatestStreamArn"])))
    db.restore_table_from_backup(BackupArn=back_up(db, "planted"), TargetTableName="restored")
    export = db.export_table_to_point_in_time(TableArn=table["TableArn"], S3Bucket="output")["ExportDescription"]["ExportArn"]
    wait_for("the export", 120, lambda: db.describe_export(ExportArn=export)["ExportDescription"]["ExportStatus"] == "COMPLETED")
    for name in ("restored", "imported"):
        wait_until_active(db, name)
    status, groups = cluster.scrub()
    assert status == 0, groups
    return values
