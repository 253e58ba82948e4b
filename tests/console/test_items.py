"""The Items and Stream tabs and the PartiQL page."""
import csv
import gzip
import uuid

import pytest
from playwright.sync_api import expect

from conftest import make_table
from driver import AWKWARD, AWKWARD_SHOWN, REDRAWN
from waiting import wait_for

DIGITS = "12345678901234567890123456789012345678"
KEY = {"pk": {"S": "a"}, "sk": {"N": "1"}}
EVERY_TYPE = KEY | {
    AWKWARD: {"S": AWKWARD}, "__proto__": {"M": {"constructor": {"L": [{"N": DIGITS}, {"NULL": True}]}}}, "lines": {"S": "é\r\nb"},
    "b": {"B": b"\0\xff"}, "flag": {"BOOL": False}, "ss": {"SS": ["", "x"]}, "ns": {"NS": [DIGITS]}, "bs": {"BS": [b"x"]}, "formula": {"S": "=1+1"}}


@pytest.fixture
def name(db):
    name = f"items-{uuid.uuid4().hex[:8]}"
    yield name
    db.delete_table(TableName=name)


@pytest.fixture
def table(db, name):
    return make_table(db, name, sort="N")


def click(scope, name):
    scope.get_by_role("button", name=name, exact=True).last.click()


def field(page, label):
    return page.get_by_label(label, exact=True)


def shows(page, text):
    expect(page.locator("main")).to_contain_text(text)


def rows(page, label="Items"):
    return page.get_by_role("table", name=label).locator("tbody tr")


def save(page):
    click(page, "Save")
    expect(page.get_by_role("dialog")).to_have_count(0)


def stored(db, table):
    return db.scan(TableName=table, ConsistentRead=True)["Items"]


def add_attribute(page, name, kind):
    click(page, "Add attribute")
    field(page, "Name of new attribute").fill(name)
    field(page, f"Type of {name}").select_option(label=kind)
    page.evaluate(REDRAWN)  # the next frame replaces the value's field with one of the new type


def choose_file(page, content):
    click(page, "Import")
    field(page, "File").set_input_files({"name": "items", "mimeType": "application/octet-stream", "buffer": content})


def run_statement(page, statement):
    field(page, "Statement").fill(statement)
    page.keyboard.press("Control+Enter")


def test_create_a_table_then_add_edit_and_query_a_38_digit_number(console, db, name):
    page = console.open("/tables")
    click(page, "Create table")
    field(page, "Table name").fill(name)
    field(page, "Partition key").fill("pk")
    page.keyboard.press("Enter")
    page.get_by_role("link", name="Items", exact=True).click()
    shows(page, "No items found")
    console.check("items-empty")

    click(page, "Create item")
    field(page, "Value of pk").fill("a")
    add_attribute(page, "balance", "Number")
    field(page, "Value of balance").fill(DIGITS + "9")
    click(page, "Save")
    expect(page.get_by_role("alert")).to_contain_text("ValidationException")
    expect(page.get_by_role("button", name="Save")).to_be_focused()
    field(page, "Value of balance").fill(DIGITS)
    save(page)

    edited = DIGITS[:-1] + "9"
    console.tab_to(page.get_by_role("button", name="Open item 1"))
    page.keyboard.press("Enter")
    expect(field(page, "Value of balance")).to_have_value(DIGITS)
    console.tab_to(field(page, "Value of balance"))
    for key in ("End", "Backspace", "9", "Enter"):
        page.keyboard.press(key)
    expect(rows(page)).to_contain_text([edited])
    assert stored(db, name) == [{"pk": {"S": "a"}, "balance": {"N": edited}}]

    click(page, "Query")
    field(page, "pk (partition key)").fill("a")
    click(page, "Add filter")
    field(page, "Attribute").fill("balance")
    field(page, "Type").select_option("N")
    for number, matches in ((DIGITS, 0), (edited, 1)):
        field(page, "Value").fill(number)
        click(page, "Run")
        shows(page, f"{matches} returned · 1 examined · 1 read unit consumed")


def test_every_type_survives_the_editor(console, db, table):
    db.put_item(TableName=table, Item=EVERY_TYPE)
    page = console.open(f"/tables/{table}/items")
    expect(page.get_by_text(AWKWARD_SHOWN, exact=True)).to_have_count(2)
    click(page, "Open item 1")
    click(page, "JSON")
    text = field(page, "DynamoDB JSON").input_value()
    field(page, "DynamoDB JSON").fill(text.replace(f'"{DIGITS}"', DIGITS))
    click(page, "Form")
    shows(page, "with numbers in quotes")
    field(page, "DynamoDB JSON").fill(text)
    click(page, "Form")
    console.check("items-editor")
    click(page, "Duplicate")
    click(page, "Save")
    shows(page, "An item with this key already exists")
    field(page, "Value of sk").fill("2")
    add_attribute(page, "sizes", "Number set")
    click(page, "Add element to sizes")
    field(page, "Value of sizes[0]").fill("1.5")
    save(page)
    assert stored(db, table) == [EVERY_TYPE, EVERY_TYPE | {"sk": {"N": "2"}, "sizes": {"NS": ["1.5"]}}]


def test_edits_survive_escape_and_maps_are_merged_by_member(console, db, table):
    def item(**texts):
        return KEY | {"map": {"M": {name: {"S": text} for name, text in texts.items()}}}

    db.put_item(TableName=table, Item=item(mine="old", theirs="old"))
    page = console.open(f"/tables/{table}/items")
    click(page, "Open item 1")
    field(page, "Value of map.mine").fill("new")
    for _ in range(2):
        page.keyboard.press("Escape")
        expect(page.get_by_role("dialog")).to_contain_text("Choose Cancel to discard them")
    db.put_item(TableName=table, Item=item(mine="old", theirs="new"))
    click(page, "Save")
    click(page, "Merge with my changes")
    save(page)
    assert stored(db, table) == [item(mine="new", theirs="new")]


def test_the_editor_reports_a_repeated_name_and_a_failure_after_leaving(console, table):
    page = console.open(f"/tables/{table}/items")
    click(page, "Create item")
    click(page, "JSON")
    field(page, "DynamoDB JSON").fill('{"pk": {"S": "}"}, "sk": {"N": "1"}, "pk": {"S": "b"}}')
    click(page, "Save")
    shows(page, "two attributes named pk")

    held = []
    page.route("**/api/dynamodb/PutItem", lambda route: held.append(route))
    field(page, "DynamoDB JSON").fill('{"pk": {"S": "a"}, "sk": {"N": "1"}}')
    with page.expect_request("**/api/dynamodb/PutItem"):
        click(page, "Save")
    page.once("dialog", lambda question: question.accept())
    page.goto("/#/partiql")
    expect(field(page, "Statement")).to_be_visible()
    held[0].abort()
    expect(page.get_by_text("An action on an earlier page failed")).to_be_visible()


def test_concurrent_changes_are_not_overwritten(console, db, table):
    def write(**texts):
        db.update_item(TableName=table, Key=KEY, AttributeUpdates={name: {"Value": {"S": text}} for name, text in texts.items()})

    write(mine="old", theirs="old", obsolete="old")
    page = console.open(f"/tables/{table}/items")
    click(page, "Open item 1")
    field(page, "Value of mine").fill("new")
    click(page, "Remove obsolete")
    write(theirs="new")
    click(page, "Save")
    shows(page, "This item was changed after you opened it")
    assert stored(db, table)[0]["mine"] == {"S": "old"}
    console.check("items-conflict")
    click(page, "Merge with my changes")
    write(added="new")
    save(page)
    assert stored(db, table) == [KEY | {name: {"S": "new"} for name in ("mine", "theirs", "added")}]

    click(page, "Open item 1")
    click(page, "Delete item")
    write(**{f"extra{i}": "x" for i in range(600)})  # more attributes than a condition expression could compare
    console.confirm(table)
    shows(page, "changed or deleted after you opened it")
    page.reload()
    click(page, "Open item 1")
    click(page, "Delete item")
    console.confirm(table)
    shows(page, "No items found")
    assert stored(db, table) == []


def test_paging_indexes_and_filters(console, db, table):
    db.update_table(TableName=table, AttributeDefinitions=[{"AttributeName": "state", "AttributeType": "S"}], GlobalSecondaryIndexUpdates=[
        {"Create": {"IndexName": "by-state", "KeySchema": [{"AttributeName": "state", "KeyType": "HASH"}], "Projection": {"ProjectionType": "KEYS_ONLY"}}}])
    for i in range(60):
        db.put_item(TableName=table, Item=KEY | {"sk": {"N": str(i)}, "state": {"S": "open" if i == 59 else "paid"}, "note": {"S": f"order {i}"}})
    page = console.open(f"/tables/{table}/items")
    shows(page, "25 returned · 25 examined")
    console.fail("dynamodb/Scan")
    click(page, "Next")
    shows(page, "The read did not finish")
    console.check("items-failing")
    console.restore()
    for turn, first in (("Try again", 25), ("Next", 50), ("Previous", 25)):
        click(page, turn)
        expect(rows(page).first).to_contain_text(f"order {first}")

    click(page, "Add filter")
    field(page, "Attribute").fill("state")
    field(page, "Value").fill("open")
    click(page, "Run")
    shows(page, f"This can read all of {table}")
    click(page, "Run scan")
    shows(page, "1 returned · 60 examined")

    click(page, "Query")
    field(page, "Condition").select_option("≠")
    field(page, "pk (partition key)").fill("a")
    field(page, "Condition on sk").select_option("between")
    field(page, "sk (sort key)").fill("55")
    field(page, "And").fill("59")
    field(page, "Descending").check()
    click(page, "Run")
    expect(rows(page)).to_contain_text([f"order {i}" for i in (58, 57, 56, 55)])
    console.check("items-busy")

    wait_for("the index is active", 60, lambda: db.describe_table(TableName=table)["Table"]["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE")
    click(page, "Remove")
    field(page, "Table or index").select_option(label="Index by-state")
    field(page, "state (partition key)").fill("open")
    click(page, "Run")
    expect(rows(page)).to_have_count(1)
    click(page, "Open item 1")
    expect(field(page, "Value of note")).to_have_value("order 59")  # which the index does not project


def test_partiql(console, db, table):
    for i in range(30):
        db.put_item(TableName=table, Item=KEY | {"sk": {"N": str(i)}})
    page = console.open("/partiql")
    run_statement(page, "SELECT FROM")
    shows(page, "ValidationException")
    console.check("partiql-failing")
    run_statement(page, f"""INSERT INTO "{table}" VALUE {{'pk': 'b', 'sk': {DIGITS}}}""")
    shows(page, "1 write unit consumed")
    run_statement(page, f"""SELECT * FROM "{table}" WHERE pk = 'a'""")
    click(page, "Next")
    shows(page, "26–30 of 30")
    run_statement(page, f"""SELECT * FROM "{table}" WHERE pk = 'c' OR sk > 100""")
    click(page, "Run scan")
    expect(rows(page)).to_contain_text([DIGITS])
    console.check("partiql-busy")
    run_statement(page, f"""UPDATE "{table}" SET note = 'updated' WHERE pk = 'a' AND sk = 1 RETURNING ALL NEW *""")
    console.confirm(table)
    shows(page, "Returned item")
    run_statement(page, f"""DELETE FROM "{table}" WHERE pk = 'b' AND sk = {DIGITS}""")
    console.confirm(table)
    shows(page, "The statement was executed")
    assert len(stored(db, table)) == 30


def test_an_import_reports_every_row_that_it_did_not_write(console, db, table):
    db.put_item(TableName=table, Item=KEY)
    content = "\ufeffpk;sk;price\r\na;1;1,5\r\na;2;2,5\r\na;2;3,5\r\na;x;4\r\n".encode()
    page = console.open(f"/tables/{table}/items")
    choose_file(page, gzip.compress(content)[:-6])
    shows(page, "ValidationException")
    click(page, "Cancel")
    choose_file(page, content)
    page.get_by_text("Reading options").click()
    page.get_by_label("Column types").fill("price:N")
    page.keyboard.press("Tab")
    shows(page, "3.5")
    console.check("items-import")
    page.route("**/PutItem", lambda route: route.fulfill(status=400, json={"__type": "TransactionConflictException"}), times=2)
    click(page, "Import 2 rows")
    shows(page, "Import incomplete. Imported 1 of 4 rows")
    assert stored(db, table) == [KEY, KEY | {"sk": {"N": "2"}, "price": {"N": "3.5"}}]

    def replace_many():
        click(page, "Close")
        choose_file(page, ("pk,sk,note\n" + "".join(f"a,{i},new\n" for i in range(500))).encode())
        field(page, "Replace existing items").check()
        field(page, "Type the name to confirm").fill(table)
        click(page, "Import 500 rows")

    console.fail("dynamodb/BatchWriteItem")
    replace_many()
    shows(page, "Import incomplete. Imported 0 of 500 rows")
    console.restore()
    page.route("**/BatchWriteItem", lambda route: route.fulfill(json={"UnprocessedItems": route.request.post_data_json["RequestItems"]}), times=2)
    replace_many()
    shows(page, "Imported 500 of 500 rows")
    assert [item["note"] for item in stored(db, table)] == [{"S": "new"}] * 500


def test_downloads_escape_formulas_and_can_be_imported(console, db, table):
    def download(label):
        click(page, "Download")
        field(page, "Format").select_option(label=label)
        with page.expect_download() as started:
            click(page, "Download")
        return started.value.path().read_bytes()

    db.put_item(TableName=table, Item=EVERY_TYPE)
    page = console.open(f"/tables/{table}/items")
    [row] = csv.DictReader(download("CSV").decode("utf-8-sig").splitlines(keepends=True))
    assert (row["formula"], row[AWKWARD]) == ("'=1+1", AWKWARD)
    for label in ("DynamoDB JSON", "CSV with types", "Amazon Ion"):
        choose_file(page, download(label))
        db.delete_item(TableName=table, Key=KEY)
        click(page, "Import 1 row")
        shows(page, "Imported 1 of 1 row")
        assert stored(db, table) == [EVERY_TYPE], label
        click(page, "Close")


def test_a_reader_changes_nothing(reader, db, table):
    db.put_item(TableName=table, Item=KEY)
    page = reader.open(f"/tables/{table}/items")
    click(page, "Open item 1")
    add_attribute(page, "flag", "Boolean")
    click(page, "Save")
    shows(page, "Access denied")
    click(page, "Cancel")
    choose_file(page, b"pk,sk\nb,1\n")
    click(page, "Import 1 row")
    shows(page, "Import incomplete. Imported 0 of 1 row")
    run_statement(reader.open("/partiql"), f"""UPDATE "{table}" SET x = 1 WHERE pk = 'a' AND sk = 1""")
    reader.confirm(table)
    shows(page, "Access denied")
    assert stored(db, table) == [KEY]


def test_the_stream_follows_child_shards(console, cluster, db, name):
    make_table(db, name, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
    page = console.open(f"/tables/{name}/stream")
    shows(page, "Waiting for changes")
    console.check("stream-empty")
    for i in range(6):
        db.put_item(TableName=name, Item={"pk": {"S": str(i)}, AWKWARD: {"S": "x"}})
    shows(page, "6 records read · following 1 shard")
    shows(page, AWKWARD_SHOWN)

    console.fail("streams/GetRecords")
    shows(page, "The stream could not be read")
    console.check("stream-failing")
    db.put_item(TableName=name, Item={"pk": {"S": "0"}})
    cluster.tercet("split", str(cluster.replicas(name)[0][1]["gid"]), "--data", cluster.data)
    for i in range(6):
        db.delete_item(TableName=name, Key={"pk": {"S": str(i)}})
    expired = {"__type": "ExpiredIteratorException", "message": "The iterator has expired."}
    with page.expect_response(lambda response: response.status == 400):
        console.respond("streams/GetRecords", expired, status=400)
    console.restore()
    shows(page, "13 records read · following 2 shards")
    expect(rows(page, "Stream records").filter(has_text='{pk: "0"}')).to_contain_text(["Remove", "Modify", "Insert"])
    click(page, "Details")
    expect(rows(page, "Changes")).to_contain_text([AWKWARD_SHOWN])


def test_twenty_wide_items_fit_on_a_screen(console, db, table):
    text = "A long description\nof several lines. " * 8
    attributes = {f"text{i}": {"S": text} for i in range(6)} | {"list": {"L": [{"S": text}]}, "size": {"N": "123456789012"}}
    items = [{"pk": {"S": "package#libboost-program-options"}, "sk": {"N": str(i)}} | attributes for i in range(20)]
    db.batch_write_item(RequestItems={table: [{"PutRequest": {"Item": item}} for item in items]})
    page = console.open(f"/tables/{table}/items")
    expect(rows(page).nth(19).get_by_role("button")).to_be_in_viewport(ratio=1)
    values = rows(page).first.locator(".item-value")
    uncut = values.evaluate_all("(all) => all.filter((e) => e.scrollWidth <= e.clientWidth).map((e) => e.textContent)")
    assert uncut == [items[0]["pk"]["S"], "0", "123456789012"]
    expect(values.nth(3)).to_have_attribute("title", "String: " + text.replace("\n", "\\n"))
