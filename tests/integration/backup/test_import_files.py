"""`tercet import` with the files that people have: other formats, chains of exports, repeated keys and very large files."""
import gzip
import http.server
import json
import os
import re
import subprocess
import threading
import zipfile
from pathlib import Path

import pytest

from conftest import BIN, make_table

TABLE = "t-import-files"
TYPED = '{"pk":{"S":"%d"},"v":{"S":"%s"}}'
# The beginning, a row, the separator and the end of a file in each format.
LAYOUTS = {
    "export": ("", '{"Item":' + TYPED + "}", "\n", ""),
    "lines": ("", '{"pk":"%d","v":"%s"}', "\n", ""),
    "array": ("[", '{"pk":"%d","v":"%s"}', ",", "]"),
    "scan": ('{"Items":[', TYPED, ",", "]}"),
    "requests": ('{"Songs":[', '{"PutRequest":{"Item":' + TYPED + "}}", ",", "]}"),
    "model": ('{"ModelName":"m","DataModel":[{"TableName":"Songs","TableData":[', TYPED, ",\n", "]}]}"),
    "hive": ("", 'pk\3{"s":"%d"}\2v\3{"s":"%s"}', "\n", ""),
    "ion": ("", '$ion_1_0 {Item:{pk:"%d",v:"%s"}}', " ", ""),
    "csv": ("pk,v\n", "%d,%s", "\n", ""),
}


class Importer:
    def __init__(self, cluster, folder):
        self.db, self.folder = cluster.client(), folder
        self.options = {"cwd": folder, "env": {**os.environ, "AWS_ENDPOINT_URL": cluster.endpoints[0], "TMPDIR": str(folder)}}

    def write(self, name, content):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
        return name

    def run(self, *args, status=0, table=TABLE):
        done = subprocess.run([BIN / "tercet", "import", *args, "--table", table], capture_output=True, timeout=300, **self.options)
        assert done.returncode == status, done.stdout + done.stderr
        return (done.stdout + done.stderr).decode()

    def take_items(self):
        """Return the table's items by key, and empty the table."""
        items = {i.pop("pk")["S"]: i for i in self.db.scan(TableName=TABLE, ConsistentRead=True)["Items"]}
        for key in items:
            self.db.delete_item(TableName=TABLE, Key={"pk": {"S": key}})
        return items

    def export(self, name, days, values, **summary):
        """Write a full export for one day, or an incremental one for two. A value of None is a deletion."""
        times = [f"2026-01-0{day}T00:00:00.000Z" for day in days]
        home, lines = f"AWSDynamoDB/{name}", []
        for key, value in values.items():
            item = {"pk": {"S": key}, "v": {"S": value}}
            change = {"Metadata": {"WriteTimestampMicros": {"N": str(days[0])}}, "Keys": {"pk": item["pk"]}, **({"NewImage": item} if value else {})}
            lines.append(json.dumps(change if len(days) == 2 else {"Item": item}))
        period = {"exportType": "INCREMENTAL_EXPORT", "exportFromTime": times[0], "exportToTime": times[-1]}
        data = self.write(f"AWSDynamoDB/data/{name}.json" if len(days) == 2 else f"{home}/data/all.json", "\n".join(lines))
        files = self.write(f"{home}/manifest-files.json", json.dumps({"itemCount": len(lines), "dataFileS3Key": data}))
        self.write(f"{home}/manifest-summary.json",
                   json.dumps({"manifestFilesS3Key": files, "tableId": "1", **(period if len(days) == 2 else {"exportTime": times[0]}), **summary}))
        return home


@pytest.fixture(scope="module")
def shared_table(cluster):
    return make_table(cluster.client(), TABLE)


@pytest.fixture
def imp(cluster, shared_table, tmp_path):
    importer = Importer(cluster, tmp_path)
    importer.take_items()
    return importer


def values(**by_key):
    return {key: {"v": {"S": value}} for key, value in by_key.items()}


def text_of(layout, keys, value):
    begin, row, separator, end = LAYOUTS[layout]
    return begin + separator.join(row % (key, value) for key in keys) + end


@pytest.mark.parametrize("layout", LAYOUTS)
def test_formats_and_encodings(imp, layout):
    text = "\r\n" + text_of(layout, range(2), "Привет").replace("\n", "\r\n\r\n")
    for content, options in (gzip.compress(text.encode()), []), (text.encode("utf-16"), []), (text.encode("cp1251"), ["--encoding", "windows-1251"]):
        imp.run(imp.write("file", content), *options)
        assert imp.take_items() == values(**{"0": "Привет", "1": "Привет"})
    assert re.search(r"file, line \d+: .*--encoding", imp.run("file", status=1))
    assert imp.take_items() == {}


def test_data_pipeline_exports(imp):
    imp.write("dump/_SUCCESS", "")
    imp.write("dump/manifest", json.dumps({"name": "DynamoDB-export", "version": 3, "entries": [{"url": f"s3://b/x/{n}"} for n in ("one", "two")]}))
    imp.write("dump/one", '{"pk":{"s":"a"},"m":{"m":{"s":{"l":[{"bOOL":false},{"nULLValue":true},{"nS":["1"]},{"b":"AA=="}]}}}}\n')
    assert "names two, which is missing" in imp.run("dump", status=1)
    imp.write("dump/two", "")
    imp.run("dump")
    assert imp.take_items() == {"a": {"m": {"M": {"s": {"L": [{"BOOL": False}, {"NULL": True}, {"NS": ["1"]}, {"B": b"\0"}]}}}}}


def test_an_item_may_begin_with_the_name_of_an_envelope(imp):
    items = {"a": {"Item": {"S": "ink"}}, "b": {"Keys": {"SS": ["k"]}}, "c": {"Metadata": {"M": {}}}}
    imp.run(imp.write("file", "".join(json.dumps({**item, "pk": {"S": pk}}) + "\n" for pk, item in items.items())))
    assert imp.take_items() == items


def test_other_formats_are_named(imp):
    with zipfile.ZipFile(imp.folder / "book.xlsx", "w") as book:
        book.writestr("xl/workbook.xml", "")
    said = imp.run("book.xlsx", imp.write("table", b"PAR1\x15\x04"), imp.write("000000_0", "a\0011\n"), status=1)
    for pattern in "book.xlsx, line 1: .*workbook", "table, line 1: .*Parquet", "000000_0, line 1: .*Hive":
        assert re.search(pattern, said)


def test_exports_are_applied_in_the_order_of_their_times(imp):
    full = imp.export("3", [1], {"a": "old", "b": "old"})
    first, second = imp.export("2", [1, 2], {"a": "middle", "b": "middle"}), imp.export("1", [2, 3], {"a": None, "b": "new"})
    for order in (full, first, second), (second, first, full), (second, first, full, "AWSDynamoDB/data"):
        assert "overwrit" not in imp.run(*order)
        assert imp.take_items() == values(b="new")
    assert "as of 2026-01-02T00:00:00.000Z" in imp.run(second)
    assert "changes out of order: 2" in imp.run("AWSDynamoDB/data", status=1)


def test_incremental_ion(imp):
    change = '$ion_1_0 {Record:{Keys:{pk:"%s"},Metadata:{WriteTimestampMicros:1.}%s}}\n'
    later = imp.export("later", [1, 2], {"a": None, "b": "new"}, outputFormat="ION")
    imp.write("AWSDynamoDB/data/later.json", change % ("a", "") + change % ("b", ',NewImage:{pk:"b",v:"new"}'))
    imp.run(later, imp.export("full", [1], {"a": "old", "b": "old"}))
    assert imp.take_items() == values(b="new")


@pytest.mark.parametrize(("days", "summary", "cause"), [
    ([3, 4], {}, "gap"),
    ([2, 3], {"exportFromTime": "2026-01-02T00:00:00.001Z"}, "gap"),
    ([1, 3], {}, "overlap"),
    ([1, 2], {}, "overlap"),
    ([2, 3], {"tableId": "2"}, "different tables"),
    ([2, 3], {"filterSpecification": {"ProjectionExpression": "pk"}}, "different filters or projections"),
    ([2, 3], {"exportFromTime": "soon"}, "cannot be ordered"),
    ([3], {}, "different times"),
])
def test_a_broken_chain_imports_nothing(imp, days, summary, cause):
    exports = imp.export("one", [2], {"a": "1"}), imp.export("two", days, {"b": "2"}, **summary)
    assert cause in imp.run(*exports, status=1)
    assert imp.take_items() == {}
    imp.run(*exports, "--no-chain-check")
    assert imp.take_items() == values(a="1", b="2")


def test_equal_filters_form_a_chain(imp):
    full = imp.export("one", [1], {"a": "1"}, filterSpecification={"ExpressionAttributeNames": {"#a": "a", "#b": "b"}})
    later = imp.export("two", [1, 2], {"a": "2"}, filterSpecification={"ExpressionAttributeNames": {"#b": "b", "#a": "a"}})
    assert "has a filter or projection" in imp.run(full, later)


def test_a_partial_scan_is_reported(imp):
    said = imp.run(imp.write("page", '{"Items":[{"pk":{"S":"a"}}],\n"LastEvaluatedKey":{"pk":{"S":"a"}}}'))
    assert "page, line 2: the file has only part of a scan" in said and "files with a partial scan: 1" in said


def test_the_last_row_wins_and_is_reported(imp):
    said = imp.run(imp.write("rows", "pk,v\n" + "".join(f"{i % 20},{i}\n" for i in range(200))))
    assert "rows, line 22: the row overwrites the row with the same key in rows, line 2\n" in said and "later rows: 180" in said
    assert imp.take_items() == values(**{str(i): str(180 + i) for i in range(20)})
    # These keys do not fit in memory.
    said = imp.run(imp.write("many", text_of("lines", [*range(70_000), 5], "x")), "--dry-run")
    assert "line 70001: the row overwrites the row with the same key in many, line 6\n" in said and "later rows: 1\n" in said


def test_a_row_that_the_server_rejects_overwrites_nothing(imp):
    imp.run(imp.write("rows", '{"pk":"a","v":"kept"}\n{"DeleteRequest":{"Key":{"pk":"a","v":"not a key"}}}'), status=1)
    assert imp.take_items() == values(a="kept")


def test_a_dry_run_changes_nothing(imp):
    state = imp.write(f"{TABLE}.import-state.json", "of another import")
    said = imp.run(imp.write("rows", '{"pk":"a"}\n{"pk":1}'), "--dry-run", status=1)
    assert "1 rows would go into" in said and "rows, line 2" in said and imp.take_items() == {}
    assert {p.name for p in imp.folder.iterdir()} == {state, "rows", f"{TABLE}.dry-run.bad-rows.csv"}
    assert "actual: S" in imp.run("rows", "--dry-run", "--create", "pk:N", table="t-never", status=1)
    assert "t-never" not in imp.db.list_tables()["TableNames"]


def test_control_characters_do_not_reach_the_terminal(imp):
    said = imp.run(imp.write("=\x1b[2J", json.dumps({"pk": {"S": "a"}, "\x1b]0;x\a\x9b\r": 1})), status=1)
    listed = (imp.folder / f"{TABLE}.bad-rows.csv").read_text()
    assert r"\x1b]0;x\x07\xc2\x9b\x0d" in said and "\n\"'=" in listed
    assert (said + listed + imp.run("missing\x1b", status=1)).replace("\n", "").isprintable()


class Endpoint(http.server.BaseHTTPRequestHandler):
    """Accepts server.budget batches and then denies access."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status, response = 200, {}
        if "TableName" in request:
            response = {"Table": {"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}}
        elif self.server.budget == 0:
            status, response = 400, {"__type": "x#AccessDeniedException", "message": "no\x1b[2J"}
        else:
            self.server.budget -= 1
            self.server.keys += [int(r["PutRequest"]["Item"]["pk"]["S"]) for r in request["RequestItems"][TABLE]]
        self.send_response(status)
        self.send_header("Content-Length", str(len(json.dumps(response))))
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())


@pytest.fixture(scope="module")
def endpoint():
    with http.server.HTTPServer(("127.0.0.1", 0), Endpoint) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server
        server.shutdown()


def test_a_changed_file_of_the_same_size_is_not_resumed(imp, endpoint):
    layout = next(iter(LAYOUTS))
    args = (imp.write("one", text_of(layout, range(90), "x")), "--connections", "1", "--endpoint", f"http://127.0.0.1:{endpoint.server_port}")
    endpoint.keys, endpoint.budget = [], 2
    imp.run(*args, status=1)
    imp.write("one", text_of(layout, range(90), "y"))
    endpoint.keys, endpoint.budget = [], 4
    assert "a file has changed" in imp.run(*args, status=1)
    imp.run(*args, "--fresh")
    assert endpoint.keys == list(range(90))


@pytest.mark.parametrize("layout", LAYOUTS)
def test_every_format_resumes(imp, endpoint, layout):
    args = (imp.write("one", text_of(layout, range(30), "x")), imp.write("two", text_of(layout, [*range(30, 90), 0], "x")),
            "--connections", "1", "--endpoint", f"http://127.0.0.1:{endpoint.server_port}")
    endpoint.keys, endpoint.budget = [], 2
    assert r"no\x1b[2J" in imp.run(*args, status=1)
    endpoint.budget = 2
    assert "other options" in imp.run(*args, "--encoding", "latin1", status=1)
    said = imp.run(*args)
    assert "resuming after 50 rows" in said and "91 rows into" in said and "later rows: 1\n" in said
    assert endpoint.keys == [*range(90), 0]


@pytest.mark.parametrize("layout", LAYOUTS)
def test_ten_times_the_data_takes_no_more_memory(imp, layout, monkeypatch):
    """Compare the peak RSS after 3 MB and after 30 MB of one file."""
    begin, row, separator, end = LAYOUTS[layout]
    rows, value, peaks_kb = 10_000, "x" * 300, []
    monkeypatch.setitem(imp.options["env"], "ASAN_OPTIONS", os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=0")  # reuse freed memory
    with subprocess.Popen([BIN / "tercet", "import", "-", "--table", TABLE, "--dry-run"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True, **imp.options) as process:
        for part in range(10):
            process.stdin.write((separator if part else begin) + separator.join(row % (part * rows + i, value) for i in range(rows)))
            process.stdin.flush()
            peaks_kb.append(int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1]))
        assert process.communicate(end)[0] == f"dry run: 100,000 rows would go into {TABLE}\n"
    print(f"{layout}: peak RSS {peaks_kb[0]} kB, then {peaks_kb[-1]} kB")
    assert peaks_kb[-1] - peaks_kb[0] < 3 * 1024, peaks_kb


def test_files_next_to_an_export_are_reported(imp):
    imp.export("full", [1], {"a": "x"})
    assert "skipping" not in imp.run(".")
    imp.write("more.csv", "pk\nb\n")
    assert "not part of the export (1, such as more.csv)" in imp.run(".")
    assert imp.take_items() == values(a="x")


@pytest.mark.parametrize("length", [219, 255])
def test_a_table_with_a_long_name_is_imported_and_exported(cluster, tmp_path, length):
    importer, table = Importer(cluster, tmp_path), "t" * length
    make_table(importer.db, table)
    importer.run(importer.write("rows.json", '{"pk":"a"}\n{"other":"b"}\n'), table=table, status=1)
    [bad_rows] = tmp_path.glob("*.bad-rows.csv")
    assert len(bad_rows.read_text().splitlines()) == 2
    assert not list(tmp_path.glob("*.import-state.json"))
    subprocess.run([BIN / "tercet", "export", table, "--to", "out"], check=True, timeout=300, **importer.options)
    importer.db.delete_item(TableName=table, Key={"pk": {"S": "a"}})
    importer.run("out", table=table)
    assert importer.db.scan(TableName=table, ConsistentRead=True)["Items"] == [{"pk": {"S": "a"}}]
