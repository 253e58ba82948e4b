"""`tercet export` and `tercet import`: round trips, resuming after an interruption, and DynamoDB's own export layout."""
import base64
import csv
import gzip
import hashlib
import json
import os
import signal
import subprocess

import pytest

from conftest import BIN, make_table, put_all, wait_for
from gate import Gate
from s3.faults import Throttle
from s3.mock_s3 import BUCKET, KEY_ID, SECRET, MockS3

ITEMS = [
    {"pk": {"S": "ключ"}, "sk": {"S": " a,\"b\"\r\n"}, "n": {"N": "-12.5"}, "b": {"B": b"\0\1\xff"}, "yes": {"BOOL": True}, "none": {"NULL": True}},
    {"pk": {"S": "ключ"}, "sk": {"S": "b"}, "ss": {"SS": ["x", "y"]}, "ns": {"NS": ["1", "2"]}, "bs": {"BS": [b"1"]}, "empty": {"S": ""}},
    {"pk": {"S": "nested"}, "sk": {"S": "1"}, "m": {"M": {"l": {"L": [{"M": {}}, {"S": "😀"}, {"N": "1" * 38}]}}}},
] + [{"pk": {"S": f"user{i // 10}"}, "sk": {"S": str(i)}, "text": {"S": "x" * (i % 50)}} for i in range(3000)]


def scan(db, table):
    pages = db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
    return sorted((i for page in pages for i in page["Items"]), key=lambda i: (i["pk"]["S"], i.get("sk", {}).get("S", "")))


def equal(items):
    """Normalize items for comparison by sorting their sets."""
    return json.dumps([{name: {t: sorted(map(str, v)) if t in ("SS", "NS", "BS") else str(v) for t, v in value.items()}
                        for name, value in sorted(item.items())} for item in items])


@pytest.fixture
def run(cluster, tmp_path):
    """Run a command in a scratch directory, which receives its state file and rejected rows."""
    env = {**os.environ, "AWS_ENDPOINT_URL": cluster.endpoints[0], "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET}
    env.pop("AWS_ENDPOINT_URL_S3", None)

    def command(*args, status=0, **kwargs):
        done = subprocess.run([BIN / "tercet", *map(str, args)], capture_output=True, cwd=tmp_path, env=env, timeout=120, **kwargs)
        assert done.returncode == status, done.stdout + done.stderr
        return (done.stdout + done.stderr).decode()

    command.start = lambda *args: subprocess.Popen([BIN / "tercet", *map(str, args)], cwd=tmp_path, env=env,  # type: ignore[attr-defined]
                                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return command


def test_export_delete_and_import(db, table, run, tmp_path):
    put_all(db, table, ITEMS)
    before = equal(scan(db, table))
    assert "3,003 items" in run("export", table, "--to", "out")
    db.delete_table(TableName=table)
    db.get_waiter("table_not_exists").wait(TableName=table, WaiterConfig={"Delay": 1})
    assert "3,003 rows" in run("import", "out", "--table", table, "--create", "pk:S,sk:S")
    assert equal(scan(db, table)) == before
    assert sorted(p.name for p in tmp_path.iterdir()) == ["out"], "a state file or a file of rejected rows was left behind"
    manifest, = tmp_path.glob("out/AWSDynamoDB/*/manifest-summary.json")
    summary = json.loads(manifest.read_text())
    assert summary["itemCount"] == 3003 and summary["tableArn"].endswith(table)
    # Importing again overwrites the existing keys and creates no duplicates.
    for compression in ("zstd", "none"):
        run("export", table, "--to", compression, "--compress", compression)
        run("import", compression, "--table", table)
    assert equal(scan(db, table)) == before


def test_csv(db, table, run, tmp_path):
    items = [{"pk": {"S": f"a{i}"}, "sk": {"S": "s, \"q\"\n"}, "name": {"S": "Müller; x"}, "n": {"N": str(i)}} for i in range(40)]
    put_all(db, table, items)
    run("export", table, "--to", "out", "--format", "csv")
    file, = tmp_path.glob("out/AWSDynamoDB/*/data/*.csv")
    with open(file, newline="", encoding="utf-8") as f:
        rows = list(csv.DictReader(f))
    assert len(rows) == 40 and list(rows[0]) == ["pk", "sk", "n", "name"] and rows[0]["name"] == "Müller; x"
    run("import", file, "--table", "t-csv-copy", "--create", "pk:S,sk:S")
    assert scan(db, "t-csv-copy") == [{**i, "n": {"S": i["n"]["N"]}} for i in scan(db, table)], "all attributes except keys must become strings"


def test_bad_rows_are_reported_and_good_rows_imported(db, run, tmp_path):
    (tmp_path / "list.csv").write_bytes("Stock 2024\r\nid;count;where\r\na;1;Köln\r\nb;x;\r\n;2;\r\nc;3\r\nc;4;last\r\nc;5;wins\r\n".encode("cp1252"))
    said = run("import", "list.csv", "--table", "t-bad-rows", "--create", "id:S,count:N", status=1)
    assert "list.csv, line 2: using this line as the header" in said and "separated by ;" in said and "Windows-1252" in said
    with open(tmp_path / "t-bad-rows.bad-rows.csv", newline="") as f:
        bad = list(csv.DictReader(f))
    assert [(b["file"], b["line"]) for b in bad] == [("list.csv", "4"), ("list.csv", "5"), ("list.csv", "6")]
    assert '"x" is not a valid number' in bad[0]["cause"] and "Missing the key id" in bad[1]["cause"] and "2 cells" in bad[2]["cause"]
    got = db.scan(TableName="t-bad-rows", ConsistentRead=True)["Items"]
    assert {(i["id"]["S"], i["count"]["N"], i["where"]["S"]) for i in got} == {("a", "1", "Köln"), ("c", "4", "last"), ("c", "5", "wins")}
    # Only the server detects this error: it rejects a batch because one item's index key is too long.
    key = {"KeySchema": [{"AttributeName": "city", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    db.create_table(TableName="t-indexed", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in ("pk", "city")],
                    GlobalSecondaryIndexes=[{"IndexName": "cities", **key}])
    db.get_waiter("table_exists").wait(TableName="t-indexed", WaiterConfig={"Delay": 1})
    lines = [json.dumps({"Item": {"pk": {"S": f"k{i}"}, "city": {"S": "x" * (3000 if i == 7 else 3)}}}) for i in range(30)]
    said = run("import", "-", "--table", "t-indexed", status=1, input="\n".join(lines).encode())
    assert "29 rows" in said and "bad rows: 1, see" in said
    assert '"standard input",8,' in (tmp_path / "t-indexed.bad-rows.csv").read_text()
    assert db.scan(TableName="t-indexed", Select="COUNT", ConsistentRead=True)["Count"] == 29


def write_dump(folder, incremental=False):
    """Write a local copy of an export as DynamoDB stores it. The manifests still refer to the paths in the bucket."""
    ident, prefix = "01693685827463-2d8752fd", "backups/2024"
    data = folder / "AWSDynamoDB" / ("data" if incremental else f"{ident}/data")
    data.mkdir(parents=True)
    home, lines = folder / "AWSDynamoDB" / ident, []
    home.mkdir(exist_ok=True)
    for name, rows in {"asdl123dasas": range(5), "jhg6wb6v7u6dx": range(5, 8), "emptypartition": []}.items():
        text = "".join(json.dumps(change(i) if incremental else {"Item": {"pk": {"S": str(i)}, "n": {"N": str(i)}}}) + "\n" for i in rows)
        content = gzip.compress(text.encode())
        (data / f"{name}.json.gz").write_bytes(content)
        key = f"{prefix}/{(data / name).relative_to(folder)}.json.gz"
        md5 = base64.b64encode(hashlib.md5(content).digest()).decode()
        lines.append(json.dumps({"itemCount": len(rows), "md5Checksum": md5, "etag": hashlib.md5(content).hexdigest() + "-1", "dataFileS3Key": key}))
    (home / "_started").write_bytes(b"")
    (home / "manifest-files.json").write_text("\n".join(lines) + "\n")
    (home / "manifest-files.md5").write_text("x")
    kind = {"exportType": "INCREMENTAL_EXPORT", "outputView": "NEW_AND_OLD_IMAGES"} if incremental else {"exportType": "FULL_EXPORT"}
    (home / "manifest-summary.json").write_text(json.dumps({
        "version": "2020-06-30", "s3Bucket": "somewhere", "s3Prefix": prefix, "manifestFilesS3Key": f"{prefix}/AWSDynamoDB/{ident}/manifest-files.json",
        "billedSizeBytes": 0, "itemCount": 8, "outputFormat": "DYNAMODB_JSON", **kind}))
    (home / "manifest-summary.md5").write_text("x")
    return home


def change(i):
    """Return a record of an incremental export: a put for even i, and a deletion for odd i."""
    keys = {"pk": {"S": str(i)}}
    images = {"OldImage": {**keys, "n": {"N": str(i)}}, **({} if i % 2 else {"NewImage": {**keys, "n": {"N": str(i * 100)}}})}
    return {"Metadata": {"WriteTimestampMicros": {"N": "1680109764000000"}}, "Keys": keys, **images}


def test_exports_made_by_dynamodb(db, run, tmp_path):
    home = write_dump(tmp_path / "dump")
    table = make_table(db, "t-dump")
    everything = [(str(i), str(i)) for i in range(8)]
    for way in (tmp_path / "dump", home, home / "manifest-summary.json", home / "data"):
        assert "8 rows" in run("import", way, "--table", table)
        assert [(i["pk"]["S"], i["n"]["N"]) for i in scan(db, table)] == everything
        for i in range(8):
            db.delete_item(TableName=table, Key={"pk": {"S": str(i)}})
    assert "5 rows" in run("import", home / "data" / "asdl123dasas.json.gz", "--table", table)
    run("import", home, "--table", table)
    later = write_dump(tmp_path / "later", incremental=True)
    run("import", tmp_path / "later", "--table", table)
    assert [(i["pk"]["S"], i["n"]["N"]) for i in scan(db, table)] == [(str(i), str(i * 100)) for i in range(0, 8, 2)]
    # The readable part of a truncated file is imported, and the truncation is reported.
    file = later.parent / "data" / "asdl123dasas.json.gz"
    file.write_bytes(file.read_bytes()[:-10])
    run("import", file, "--table", table, status=1)
    assert "the compressed stream is truncated" in (tmp_path / "t-dump.bad-rows.csv").read_text()
    file.write_bytes(gzip.compress("".join(json.dumps(change(i)) + "\n" for i in range(10, 15)).encode()))
    run("import", later, "--table", table, status=1)
    assert "the file's MD5 checksum is" in (tmp_path / "t-dump.bad-rows.csv").read_text()
    file.unlink()
    assert "the manifest names AWSDynamoDB/data/asdl123dasas.json.gz" in run("import", tmp_path / "later", "--table", table, status=1)


def state_of(path):
    try:
        return json.loads(path.read_text())
    except (FileNotFoundError, json.JSONDecodeError):
        return {}


ROWS = 120_000


@pytest.fixture(scope="module")
def many(tmp_path_factory):
    """A directory of three files in which every thousandth row is invalid."""
    folder = tmp_path_factory.mktemp("many")
    for n in range(3):
        with gzip.open(folder / f"{n}.json.gz", "wt", compresslevel=1) as f:
            f.writelines(json.dumps({"Item": {"pk": {"S" if i % 1000 else "N": str(i)}, "n": {"N": str(i)}}}) + "\n"
                         for i in range(n * ROWS // 3, (n + 1) * ROWS // 3))
    return folder


def test_killed_transfers_resume(cluster, db, run, tmp_path, many):
    """No row is lost or duplicated. An import resumes from its saved positions, and an export from its last saved page."""
    table = make_table(db, "t-killed")
    state = tmp_path / "t-killed.import-state.json"
    for least, sig in ((1000, signal.SIGKILL), (ROWS // 3 + 1000, signal.SIGTERM)):
        process = run.start("import", many, "--table", table)
        wait_for("the import to save more progress", 60, lambda: state_of(state).get("rows", 0) > least)  # noqa: B023
        process.send_signal(sig)
        process.wait()
        assert least < state_of(state)["rows"] < ROWS, "the import finished before it could be interrupted"
    said = run("import", many, "--table", table, status=1)
    assert "resuming after" in said and f"{ROWS - ROWS // 1000:,} rows into" in said
    with open(tmp_path / "t-killed.bad-rows.csv", newline="") as f:
        assert [int(b["line"]) for b in csv.DictReader(f)] == 3 * list(range(1, ROWS // 3, 1000))
    assert not state.exists()
    with Gate(cluster) as gate:
        check_stopped_export(gate, run, tmp_path, table)


def check_stopped_export(gate, run, tmp_path, table):
    state = tmp_path / "out" / f"{table}.export-state.json"
    for sig, status in ((signal.SIGINT, 130), (signal.SIGKILL, -9)):
        with gate.holding("Scan", skip=1) as held:
            process = run.start("export", table, "--to", "out", "--connections", "1", "--endpoint", gate.endpoints[0])
            wait_for("the export to request its second page", 20, lambda held=held: held)
            process.send_signal(sig)
        assert process.wait() == status, process.stdout.read()
    data = tmp_path / "out/AWSDynamoDB" / state_of(state)["export"] / "data"
    (data / "written-and-not-in-the-state.json.gz").write_bytes(gzip.compress(b'{"Item":{"pk":{"S":"stray"}}}\n'))
    assert "resuming export" in run("export", table, "--to", "out", "--endpoint", gate.endpoints[0])
    lines = [line for file in data.iterdir() for line in gzip.open(file, "rt")]
    assert len(lines) == len(set(lines)) == ROWS - ROWS // 1000
    assert not state.exists()


def test_an_unreadable_manifest_is_reported(db, table, run):
    put_all(db, table, ITEMS[:10])
    with MockS3() as mock:
        endpoint = f"?endpoint=http://127.0.0.1:{mock.store.ports[0]}"
        run("export", table, "--to", f"s3://{BUCKET}/{endpoint}")
        mock.store.denied = {key for key in mock.store.objects if "/data/" not in key}
        [data] = {key.rpartition("/")[0] for key in mock.store.objects.keys() - mock.store.denied}
        output = run("import", f"s3://{BUCKET}/{data}/{endpoint}", "--table", table)
        assert "10 rows" in output and "missing items cannot be detected" in output


def test_buckets(db, table, run):
    put_all(db, table, ITEMS[:100])
    with MockS3() as mock:
        endpoint = f"?endpoint=http://127.0.0.1:{mock.store.ports[0]}"
        run("export", table, "--to", f"s3://{BUCKET}/some folder/{endpoint}")
        assert all(key.startswith("some folder/AWSDynamoDB/") for key in mock.store.objects)
        manifest = next(content for key, (content, _) in mock.store.objects.items() if key.endswith("manifest-files.json"))
        assert json.loads(manifest)["dataFileS3Key"] in mock.store.objects
        for way in ("", "some folder/", "some folder/AWSDy", next(k for k in mock.store.objects if "/data/" in k)):
            db.delete_item(TableName=table, Key={"pk": ITEMS[0]["pk"], "sk": ITEMS[0]["sk"]})
            assert "100 rows" in run("import", f"s3://{BUCKET}/{way}{endpoint}", "--table", table)
        assert equal(scan(db, table)) == equal(sorted(ITEMS[:100], key=lambda i: (i["pk"]["S"], i["sk"]["S"])))


def test_a_throttling_bucket_is_retried(db, table, run):
    put_all(db, table, ITEMS[:20])
    with MockS3(plan=Throttle()) as mock:
        url = f"s3://{BUCKET}/?endpoint=http://127.0.0.1:{mock.store.ports[0]}"
        mock.store.plan.reject("P", after=1)
        run("export", table, "--to", url)
        assert mock.store.plan.done()
        mock.store.plan.reject("G", after=2)
        assert "20 rows" in run("import", url, "--table", table)
        assert mock.store.plan.done()
