"""The options of exports and imports on an S3 server: prefixes, encryption, the bucket owner, filters and Amazon Ion.

Amazon's own Ion library reads what Tercet writes, and writes what Tercet reads.
"""
import decimal
import gzip
import json
import random

import pytest
from amazon.ion import simpleion
from amazon.ion.core import IonType
from amazon.ion.simple_types import IonPyList

from conftest import make_table, put_all, start, wait_for
from s3.mock_s3 import BUCKET, KEY_ID, KMS_KEY, OWNER, SECRET, MockS3, etag
from test_backup_api import creation, refused, switch
from test_restore import ended, gap, scan

ITEMS = {pk: {"pk": {"S": pk}} for pk in "ab"}
STRANGER = "999999999999"
EXACT = decimal.Context(prec=38)


@pytest.fixture(scope="module")
def store():
    with MockS3() as mock:
        yield mock.store


@pytest.fixture(scope="module")
def cluster(request, store):
    yield from start(request, env={"TERCET_INCREMENTAL_EXPORT_MIN_MS": "1s", "TERCET_BUCKETS": f"s3:?endpoint=http://127.0.0.1:{store.ports[0]}",
                                   "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET, "TERCET_SEGMENT_AGE_MS": "200"})


def exportable(db, name, items, **more):
    """Create a table with point-in-time recovery, and return its ARN."""
    switch(db, make_table(db, name, **more), True)
    put_all(db, name, items)
    return db.describe_table(TableName=name)["Table"]["TableArn"]


@pytest.fixture(scope="module")
def arn(cluster):
    return exportable(cluster.client(), "source", list(ITEMS.values()))


def run_exports(db, arn, *options):
    """Run exports concurrently, and return their final descriptions."""
    started = [db.export_table_to_point_in_time(TableArn=arn, S3Bucket=BUCKET, **o)["ExportDescription"] for o in options]
    return [ended(db.describe_export, "ExportDescription", ExportArn=s["ExportArn"]) for s in started]


def run_imports(db, sources, input_format="DYNAMODB_JSON"):
    """Run imports concurrently. `sources` maps each new table's name to its S3BucketSource."""
    started = [db.import_table(S3BucketSource={"S3Bucket": BUCKET, **source}, InputFormat=input_format, InputCompressionType="GZIP",
                               TableCreationParameters=creation(name))["ImportTableDescription"] for name, source in sources.items()]
    return [ended(db.describe_import, "ImportTableDescription", ImportArn=s["ImportArn"]) for s in started]


def data_prefix(export):
    return export["ExportManifest"].replace("manifest-summary.json", "data/")


def exported_lines(store, export):
    assert export["ExportStatus"] == "COMPLETED", export
    summary = json.loads(store.objects[export["ExportManifest"]][0])
    assert (summary["outputFormat"], summary.get("filterSpecification")) == (export["ExportFormat"], export.get("FilterSpecification"))
    keys = [json.loads(line)["dataFileS3Key"] for line in store.objects[summary["manifestFilesS3Key"]][0].splitlines()]
    assert all(key.endswith(".ion.gz" if export["ExportFormat"] == "ION" else ".json.gz") for key in keys)
    lines = [line for key in keys for line in gzip.decompress(store.objects[key][0]).splitlines()]
    assert len(lines) == export["ItemCount"]
    return lines


# ---- the bucket

def test_every_prefix_is_exported_and_imported(db, arn):
    prefixes = ["daily/", "/a//./b/../.c//", "é 日本+%2F&<?#\\", "bell\a +%41", "é" * 470]
    *done, too_long, outside = run_exports(db, arn, *({"S3Prefix": p} for p in [*prefixes, "x" * 1024, "a/../.."]))
    assert [d["ExportManifest"].partition("/AWSDynamoDB/")[0] for d in done] == [p.removesuffix("/") for p in prefixes]
    assert (too_long["FailureCode"], outside["FailureCode"]) == ("S3KeyTooLongError", "S3InvalidURI")
    sources = {f"prefix-{i}": {"S3KeyPrefix": data_prefix(d)} for i, d in enumerate(done)}
    for name, result in zip(sources, run_imports(db, sources), strict=True):
        assert result["ImportStatus"] == "COMPLETED", result["FailureMessage"]
        assert scan(db, name) == ITEMS


def test_encryption_and_owner_reach_the_server(db, store, arn):
    kms = {"S3SseAlgorithm": "KMS", "S3SseKmsKeyId": KMS_KEY}
    done = run_exports(db, arn, {"S3Prefix": "kms", "S3BucketOwner": OWNER, **kms}, {"S3Prefix": "aes", "S3SseAlgorithm": "AES256"},
                       {**kms, "S3SseKmsKeyId": "alias/missing"}, {"S3BucketOwner": STRANGER})
    assert [d.get("FailureCode") for d in done] == [None, None, "KmsNotFoundException", "S3AccessDenied"]
    for prefix, expected in ("kms/", ("aws:kms", KMS_KEY)), ("aes/", ("AES256", "")):
        assert {e for key, e in store.encryption.items() if key.startswith(prefix)} == {expected}
    loaded = run_imports(db, {f"owner-{o}": {"S3KeyPrefix": data_prefix(done[0]), "S3BucketOwner": o} for o in (OWNER, STRANGER)})
    assert [d.get("FailureCode") for d in loaded] == [None, "S3AccessDenied"]
    assert not [key for key in list(store.used_without_owner) if key.startswith("kms/")]


def test_bulk_puts_use_encryption_owner_and_etags(db, store):
    content = b'{"Item":{"pk":{"S":"a"}}}\n{"Item":{}}\n'
    store.objects["bulk/in"] = (content, "")
    place = {"S3Bucket": BUCKET, "S3KeyPrefix": "bulk/", "S3BucketOwner": OWNER}
    operation = db.start_bulk_put_items(
        TableName=make_table(db, "bulk"), InputS3Configuration={**place, "InputFormat": "DYNAMODB_JSON"},
        OutputS3Configuration={**place, "OutputType": ["ERROR"], "S3SseAlgorithm": "KMS", "S3SseKmsKeyId": KMS_KEY},
    )["BulkOperationDescription"]["BulkOperationArn"]
    wait_for("the operation has ended", 120, lambda: "EndTime" in db.describe_bulk_operation(BulkOperationArn=operation)["BulkOperationDescription"])
    assert scan(db, "bulk") == {"a": ITEMS["a"]}
    errors, manifest = sorted(key for key in list(store.objects) if key.startswith("bulk/AWSDynamoDB/"))
    assert store.encryption[errors] == store.encryption[manifest] == ("aws:kms", KMS_KEY)
    assert not [key for key in list(store.used_without_owner) if key.startswith("bulk/")]
    assert json.loads(store.objects[manifest][0])["etag"] == etag(content).strip('"')


def test_a_server_that_cannot_encrypt_fails_the_export(db, store, arn):
    store.cannot_encrypt = {"ignores": 200, "rejects": 501}
    done = run_exports(db, arn, *({"S3Prefix": p, "S3SseAlgorithm": "KMS"} for p in store.cannot_encrypt))
    assert [d["FailureCode"] for d in done] == ["S3NotImplemented"] * 2
    assert not [key for key in list(store.objects) if key.startswith(tuple(store.cannot_encrypt))]


def test_invalid_options_are_rejected(db, arn):
    def rejected(text, **options):
        refused(db.export_table_to_point_in_time, "ValidationException", text, TableArn=arn, S3Bucket=BUCKET, **options)

    rejected("Invalid Request: KMS Key Id is not supported for this encryption type", S3SseKmsKeyId=KMS_KEY)
    rejected("Invalid Request: 1 validation error", S3SseAlgorithm="KMS", S3SseKmsKeyId="not a key")
    rejected("1 validation error detected: Value 'me' at 's3BucketOwner'", S3BucketOwner="me")
    rejected("Invalid Request: An S3 bucket name or prefix", S3Prefix="a\0b")
    rejected("Invalid Request: Invalid FilterSpecification: The specification can not be empty", FilterSpecification={})
    rejected("Invalid Request: Invalid FilterSpecification: The specification and",
             FilterSpecification={"FilterExpression": "n = :v", "ExpressionAttributeValues": {":v": {"S": "x" * 200000}}})
    for mistake in ({"KeyConditionExpression": "n = :v"}, {"KeyConditionExpression": "pk = :v OR pk = :v"}, {"FilterExpression": "pk > :v"},
                    {"FilterExpression": "n ="}, {"FilterExpression": ""}, {"ProjectionExpression": "a, a"}, {"ExpressionAttributeNames": {"#u": "u"}},
                    {"ExpressionAttributeValues": {":v": {"N": "1"}}}):
        specification = {"KeyConditionExpression": "pk = :v", "ExpressionAttributeValues": {":v": {"S": "a"}}, **mistake}
        with pytest.raises(db.exceptions.ClientError) as query:
            db.query(TableName="source", **specification)
        rejected(query.value.response["Error"]["Message"], FilterSpecification=specification)
    rejected("", FilterSpecification={"FilterExpression": "n = :v", "ExpressionAttributeValues": {":v": {"N": "x"}}})


# ---- filters

def test_filters_select_what_query_and_scan_select(db, store):
    def row(pk, sk, n):
        return {"pk": {"S": pk}, "sk": {"N": str(sk)}, "n": {"N": str(n)}}

    arn = exportable(db, "filtered", [row(pk, sk, sk % 2) for pk in "ab" for sk in range(12)], sort="N")
    first = gap()
    for item in row("a", 2, 1), row("a", 3, 0), row("b", 2, 1):  # starts to match, stops matching, and has another partition key
        db.put_item(TableName="filtered", Item=item)
    for sk in "4", "5":  # only the second one matched
        db.delete_item(TableName="filtered", Key={"pk": {"S": "a"}, "sk": {"N": sk}})
    period = {"ExportFromTime": first, "ExportToTime": gap()}
    query = {"KeyConditionExpression": "pk = :a AND sk BETWEEN :one AND :ten", "FilterExpression": "#n = :one", "ProjectionExpression": "sk, #n",
             "ExpressionAttributeNames": {"#n": "n"}, "ExpressionAttributeValues": {":a": {"S": "a"}, ":one": {"N": "1"}, ":ten": {"N": "10"}}}
    full = [query, {"FilterExpression": "sk = n"}, {"FilterExpression": "attribute_exists(x)"}, {"ProjectionExpression": "x"}]
    increment = {"FilterSpecification": query, "ExportType": "INCREMENTAL_EXPORT"}
    *done, both, new = run_exports(db, arn, *({"FilterSpecification": f} for f in full),
                                   {**increment, "IncrementalExportSpecification": period, "ExportFormat": "ION"},
                                   {**increment, "IncrementalExportSpecification": {**period, "ExportViewType": "NEW_IMAGE"}})
    for specification, export in zip(full, done, strict=True):
        expected = (db.query if specification is query else db.scan)(TableName="filtered", ConsistentRead=True, **specification)["Items"]
        assert sorted((json.loads(line)["Item"] for line in exported_lines(store, export)), key=str) == sorted(expected, key=str)
        assert export["FilterSpecification"] == specification
    records = [{name: dict(part) for name, part in simpleion.loads(line)["Record"].items()} for line in exported_lines(store, both)]
    assert all(r.pop("Metadata")["WriteTimestampMicros"] > first.timestamp() * 1e6 for r in records)
    assert records == [{"Keys": {"pk": "a", "sk": 2}, "OldImage": {"sk": 2, "n": 0}, "NewImage": {"sk": 2, "n": 1}},
                       {"Keys": {"pk": "a", "sk": 5}, "OldImage": {"sk": 5, "n": 1}}]
    assert [sorted(json.loads(line)) for line in exported_lines(store, new)] == [["Keys", "Metadata", "NewImage"], ["Keys", "Metadata"]]

    retry = {"TableArn": arn, "S3Bucket": BUCKET, "ClientToken": done[0]["ClientToken"], "FilterSpecification": query}
    assert db.export_table_to_point_in_time(**retry)["ExportDescription"] == done[0]
    for change in {"FilterSpecification": full[1]}, {"ExportFormat": "ION"}:
        refused(db.export_table_to_point_in_time, "ExportConflictException", **{**retry, **change})


# ---- Ion

def number_text(number):
    return format(EXACT.normalize(number), "f")


def random_text(rng):
    return "".join(rng.choices(["a", "1", "null", "nan", "$", "'", '"', "\\", "\n", "\r", "\x01", "\x7f", " ", "//", "é", "😀"], k=rng.randrange(4)))


def random_value(rng, depth=0):
    scalars = {"S": lambda: random_text(rng), "B": lambda: rng.randbytes(rng.randrange(5)),
               "N": lambda: number_text(decimal.Decimal(f"{rng.randrange(-10**38, 10**38) // 10**rng.randrange(39)}e{rng.randrange(-130, 88)}"))}
    kind = rng.choice(["S", "N", "B", "SS", "NS", "BS", "BOOL", "NULL", *("LM" if depth < 3 else "")])
    if kind == "L":
        return {kind: [random_value(rng, depth + 1) for _ in range(rng.randrange(4))]}
    if kind == "M":
        return {kind: {random_text(rng) or "x": random_value(rng, depth + 1) for _ in range(rng.randrange(4))}}
    if kind in {"BOOL", "NULL"}:
        return {kind: kind == "NULL" or rng.random() < 0.5}
    return {kind: scalars[kind]() if kind in scalars else sorted({scalars[kind[0]]() for _ in range(3)})}


def to_ion(value):
    (kind, content), = value.items()
    if kind in {"SS", "NS", "BS"}:
        return IonPyList.from_value(IonType.LIST, [to_ion({kind[0]: c}) for c in content], (f"$dynamodb_{kind}",))
    if kind == "L":
        return [to_ion(c) for c in content]
    if kind == "M":
        return {name: to_ion(c) for name, c in content.items()}
    return EXACT.normalize(decimal.Decimal(content)) if kind == "N" else None if kind == "NULL" else content


def from_ion(value):
    if value.ion_annotations:
        kind = value.ion_annotations[0].text.removeprefix("$dynamodb_")
        return {kind: [from_ion(v)[kind[0]] for v in value]}
    kind, convert = {IonType.STRING: ("S", str), IonType.DECIMAL: ("N", number_text), IonType.BLOB: ("B", bytes), IonType.BOOL: ("BOOL", bool),
                     IonType.NULL: ("NULL", lambda _: True), IonType.LIST: ("L", lambda v: [from_ion(c) for c in v]),
                     IonType.STRUCT: ("M", lambda v: {name: from_ion(c) for name, c in v.items()})}[value.ion_type]
    return {kind: convert(value)}


def test_ion_agrees_with_amazons_library(db, store):
    rng = random.Random(1)
    arn = exportable(db, "ion", [{"pk": {"S": str(i)}, **{name: random_value(rng) for name in "uvwxyz"}} for i in range(100)])
    items = scan(db, "ion")
    export, = run_exports(db, arn, {"ExportFormat": "ION"})
    read = [from_ion(simpleion.loads(line.decode())["Item"])["M"] for line in exported_lines(store, export)]
    assert {item["pk"]["S"]: item for item in read} == items

    records = [{"Item": to_ion({"M": item})} for item in items.values()]
    sources = {"ion-own": {"S3KeyPrefix": data_prefix(export)}}
    for name, options in {"ion-binary": {}, "ion-text": {"binary": False}, "ion-indented": {"binary": False, "indent": "  "}}.items():
        content = simpleion.dumps(records, sequence_as_stream=True, **options)
        store.objects[name] = (gzip.compress(content.encode() if options else content), "")
        sources[name] = {"S3KeyPrefix": name}
    for name, result in zip(sources, run_imports(db, sources, "ION"), strict=True):
        assert (result.get("FailureMessage"), result["InputFormat"]) == (None, "ION")
        assert scan(db, name) == items
