"""The list of tables, and the Overview, Indexes and Settings tabs of a table."""
import itertools
import os
import re

import pytest
from botocore.exceptions import ClientError
from playwright.sync_api import expect

from conftest import make_table, start_regions
from driver import AWKWARD, AWKWARD_SHOWN
from waiting import wait_for


@pytest.fixture
def name(request, db):
    """A table name. The tables that start with it are deleted afterwards."""
    prefix = f"tables-{os.getpid()}-{request.node.name.split('_')[1]}"
    yield prefix
    for table in db.get_paginator("list_tables").paginate().search("TableNames"):
        if table.startswith(prefix):
            settled(db, table)
            db.delete_table(TableName=table)


def settled(db, name):
    def describe():
        table = db.describe_table(TableName=name)["Table"]
        statuses = {table["TableStatus"], *(index["IndexStatus"] for index in table.get("GlobalSecondaryIndexes", []))}
        return statuses == {"ACTIVE"} and table
    return wait_for(f"{name} and its indexes to be active", 60, describe)


def press(scope, label):
    scope.get_by_role("button", name=label, exact=True).click()


def fill(scope, fields):
    for label, value in fields.items():
        scope.get_by_label(label, exact=True).fill(value)


def submit(page, fields=None):
    dialog = page.get_by_role("dialog")
    fill(dialog, fields or {})
    dialog.locator("[type=submit]").click()
    expect(dialog).to_have_count(0)


def test_keyboard_creates_a_table_and_deletion_needs_its_name(console, db, name):
    page = console.open("/tables")
    console.tab_to(page.get_by_role("button", name="Create table"))
    page.keyboard.press("Enter")
    for label, text in (("Table name", name), ("Partition key", "<b>\"id'"), ("Protect the table from deletion", " ")):
        console.tab_to(page.get_by_label(label, exact=True))
        page.keyboard.type(text)
    page.keyboard.press("Enter")
    expect(page.get_by_text("<b>\"id'", exact=True)).to_be_visible()
    assert settled(db, name)["KeySchema"] == [{"AttributeName": "<b>\"id'", "KeyType": "HASH"}]

    page.get_by_role("link", name="Settings").click()
    expect(page.get_by_role("button", name="Delete table")).to_be_disabled()
    press(page, "Disable protection")
    submit(page)
    settled(db, name)
    press(page, "Delete table")
    console.confirm(name)
    expect(page.get_by_role("heading", name="Tables")).to_be_visible()
    db.get_waiter("table_not_exists").wait(TableName=name, WaiterConfig={"Delay": 0.2, "MaxAttempts": 150})
    expect(console.open(f"/tables/{name}").get_by_text("This table does not exist")).to_be_visible()


def test_indexes_are_created_provisioned_and_deleted(console, db, name):
    page = console.open("/tables")
    press(page, "Create table")
    fill(page, {"Table name": name, "Partition key": "pk", "Sort key": "sk"})
    press(page, "Add local index")
    fill(page.get_by_role("group", name="Index 1"), {"Index name": "by-year", "Sort key": "year"})
    console.check("tables-create")
    submit(page)
    assert [key["AttributeName"] for key in settled(db, name)["LocalSecondaryIndexes"][0]["KeySchema"]] == ["pk", "year"]

    page.get_by_role("link", name="Indexes").click()
    press(page, "Create index")
    page.get_by_label("Projection").select_option("INCLUDE")
    submit(page, {"Index name": "by-genre", "Partition key": "genre", "Attributes": "title\n"})
    assert settled(db, name)["GlobalSecondaryIndexes"][0]["Projection"]["NonKeyAttributes"] == ["title"]

    expect(page.get_by_role("row", name="by-genre")).to_be_visible()  # the dialog lists the indexes that the page has loaded
    press(page, "Edit capacity")
    page.get_by_label("Capacity mode").select_option("PROVISIONED")
    fill(page.get_by_role("group", name="Table"), {"Read units": "10", "Write units": "20"})
    fill(page.get_by_role("group", name="Index by-genre"), {"Read units": "30", "Write units": "40"})
    submit(page)
    assert settled(db, name)["ProvisionedThroughput"]["WriteCapacityUnits"] == 20
    expect(page.get_by_role("region", name="Consumption")).to_contain_text("Provisioned now40")

    press(page, "Delete by-genre")
    console.confirm(name)
    expect(page.get_by_role("row", name="by-genre")).to_have_count(0)
    assert "GlobalSecondaryIndexes" not in settled(db, name)


def start_backfill(db, name):
    """Write 25 items, and add an index."""
    for i in range(25):
        db.put_item(TableName=name, Item={"pk": {"S": str(i)}, AWKWARD: {"S": "x"}})
    index = {"IndexName": "new", "KeySchema": [{"AttributeName": AWKWARD, "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    db.update_table(TableName=name, AttributeDefinitions=[{"AttributeName": AWKWARD, "AttributeType": "S"}],
                    GlobalSecondaryIndexUpdates=[{"Create": index}])


def test_backfill_shows_its_progress(console, db, name):
    make_table(db, name)
    start_backfill(db, name)
    settled(db, name)
    assert console.api(f"views/backfills?table={name}").json() == []

    # A real backfill of this size ends before the page can show it.
    description = console.api("dynamodb/DescribeTable", {"TableName": name}).json()
    description["Table"]["GlobalSecondaryIndexes"][0].update(IndexStatus="CREATING", Backfilling=True)
    console.respond("dynamodb/DescribeTable", description)
    console.respond("views/backfills", [{"index": "new", "items": 100, "itemsDone": 40, "partitions": 4, "partitionsDone": 1, "leaderless": 0}])
    page = console.open(f"/tables/{name}/indexes")
    expect(page.get_by_role("progressbar", name="Backfill of new")).to_have_js_property("value", 0.4)
    expect(page.get_by_role("row", name="Backfilling")).to_contain_text(AWKWARD_SHOWN)
    console.check("tables-indexes")


def test_settings_reach_the_table(console, db, name):
    make_table(db, name)
    page = console.open(f"/tables/{name}/settings")
    for maximum, shown in (("50", "On demand, up to 50 read units"), ("", "On demand")):
        press(page, "Edit capacity")
        submit(page, {"Maximum read units": maximum})
        expect(page.get_by_text(shown, exact=True)).to_be_visible()
        settled(db, name)

    press(page, "Enable TTL")
    fill(page, {"Expiry attribute": "<i>expires"})
    console.confirm(name)
    expect(page.get_by_text("<i>expires")).to_be_visible()
    assert db.describe_time_to_live(TableName=name)["TimeToLiveDescription"]["AttributeName"] == "<i>expires"

    press(page, "Enable stream")
    page.get_by_label("Each record contains").select_option("KEYS_ONLY")
    submit(page)
    table = settled(db, name)
    assert table["StreamSpecification"] == {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}

    press(page, "Add tag")
    submit(page, {"Key": "__proto__", "Value": "red"})
    press(page, "Edit tag __proto__")
    submit(page, {"Value": "blue"})
    press(page, "Add tag")
    fill(page.get_by_role("dialog"), {"Key": "__proto__"})
    press(page, "Save")
    expect(page.get_by_role("dialog")).to_contain_text("already exists")
    press(page, "Cancel")
    assert db.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"] == [{"Key": "__proto__", "Value": "blue"}]
    press(page, "Remove tag __proto__")
    submit(page)
    expect(page.get_by_text("This table has no tags.")).to_be_visible()

    press(page, "Disable stream")
    console.confirm(name)
    expect(page.get_by_role("region", name="Stream")).to_contain_text("Disabled")
    page.get_by_role("link", name="Stream").click()
    expect(page.get_by_role("button", name="From oldest")).to_be_visible()
    console.respond("streams/DescribeStream", {"__type": "ResourceNotFoundException"}, status=400)  # as it does a day later
    page.reload()
    expect(page.get_by_text("This table has no stream")).to_be_visible()


def test_replicas_and_tags_appear_literally(console, db, name):
    """The responses are substituted, because the shared cluster is a single region and the API rejects such tags."""
    make_table(db, name)
    assert console.api(f"views/replication?table={name}").json()["links"] == []
    description = console.api("dynamodb/DescribeTable", {"TableName": name}).json()
    description["Table"]["Replicas"] = [{"RegionName": "eu-west-1", "ReplicaStatus": "ACTIVE"}]
    link = {"region": "eu-west-1", "latencyMs": 80, "backlog": 1200, "backlogAgeMs": 42000, "fillPermille": None, "problem": AWKWARD}
    console.respond("dynamodb/DescribeTable", description)
    console.respond("dynamodb/ListTagsOfResource", {"Tags": [{"Key": AWKWARD, "Value": AWKWARD}]})
    console.respond("views/replication", {"missingReplicators": 1, "problem": "", "links": [link]})
    page = console.open(f"/tables/{name}/settings")
    expect(page.get_by_role("table", name="Replicas")).to_contain_text(f"{AWKWARD_SHOWN}42 s1,200")
    expect(page.get_by_role("table", name="Tags")).to_contain_text(AWKWARD_SHOWN * 2)
    console.check("tables-settings")


def test_traffic_of_all_routers_is_added_up(console, cluster, db, name):
    make_table(db, name, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
    throttled = 0
    for router in (0, 1):
        client = cluster.client(router, retries={"total_max_attempts": 1})
        for i in range(10):
            try:
                client.put_item(TableName=name, Item={"pk": {"S": str(i)}, "text": {"S": "x" * 100_000}})
            except ClientError as error:
                assert error.response["Error"]["Code"] == "ProvisionedThroughputExceededException"
                throttled += 1
    assert throttled > 0

    def complete_traffic():
        traffic = console.api(f"views/table_traffic?table={name}").json()
        return sum(step["throttles"].get("TableWriteProvisionedThroughputExceeded", 0) for step in traffic["steps"]) == throttled and traffic
    traffic = wait_for("every throttle to be reported", 20, complete_traffic)
    assert sum(window["requests"] for window in traffic["windows"]) == 20
    assert any(step["writeUnits"] for step in traffic["steps"]) and not any(step["readUnits"] for step in traffic["steps"])
    assert any(step["p99Ms"] for step in traffic["steps"])
    for query, status in (("&minutes=7", 400), ("&index=absent", 404), ("-absent", 404)):
        assert console.api(f"views/table_traffic?table={name}{query}").status == status

    page = console.open(f"/tables/{name}")
    expect(page.get_by_role("region", name="Traffic").get_by_role("img")).to_have_count(6)
    console.check("tables-overview")
    console.open("/")
    with page.expect_response(re.compile("views/traffic.*minutes=360")) as response:
        press(page, "6 hours")
    assert sum(window["requests"] for window in response.value.json()["windows"]) >= 20
    expect(page.get_by_role("img", name="Availability")).to_be_visible()


def test_list_is_paged_and_searched(console, db, name):
    names = [name, *(f"{name}-{i:02}" for i in range(21))]
    for table in names:
        make_table(db, table, wait=False)
    page = console.open("/tables")
    links = page.get_by_role("table").get_by_role("link")
    for prefix, expected in ((f"{name}-1", names[11:21]), (f"{name}-", names[1:21]), (name, names[:20])):
        fill(page, {"Find tables": prefix})
        expect(links).to_have_text(expected)
    press(page, "Next")
    expect(links).to_have_text(names[20:])
    console.check("tables-list")

    fill(page, {"Find tables": "<b>"})
    expect(page.get_by_text("No matching tables")).to_be_visible()
    console.fail("dynamodb/ListTables")
    fill(page, {"Find tables": ""})
    expect(page.get_by_role("alert")).to_contain_text("did not respond")
    console.check("tables-empty-and-failing")


def test_reader_changes_nothing(reader, db, name):
    make_table(db, name)
    before = settled(db, name)
    page = reader.open(f"/tables/{name}/settings")
    dialog = page.get_by_role("dialog")
    for label, fields in (("Edit capacity", {"Maximum read units": "1"}), ("Enable stream", {}), ("Enable protection", {}),
                          ("Add tag", {"Key": "team"}), ("Delete table", {"Type the name to confirm": name})):
        press(page, label)
        fill(dialog, fields)
        dialog.locator("[type=submit]").click()
        expect(dialog).to_contain_text("Access denied")
        press(dialog, "Cancel")
    assert settled(db, name) == before


@pytest.fixture
def regions(request):
    yield from start_regions(request, 2)


@pytest.mark.skipif("TERCET_CONSOLE_REGIONS" not in os.environ, reason="starts two more clusters; set TERCET_CONSOLE_REGIONS=1")
def test_real_backfill_and_lag(regions, browse):
    here, there = regions
    console, attempts = browse(here), itertools.count()
    make_table(here.db, "carts")
    start_backfill(here.db, "carts")

    def all_items_read():
        backfills = console.api(f"views/backfills?table=carts&uncached={next(attempts)}").json()
        return [(b["items"], b["itemsDone"], b["leaderless"]) for b in backfills] == [(25, 25, 0)]
    wait_for("the backfill to have read every item", 30, all_items_read)
    settled(here.db, "carts")

    regions.wait_connected()
    page = console.open("/tables/carts/settings")
    press(page, "Add replica")
    submit(page, {"Region": there.name})
    regions.wait_active("carts")
    lag = page.get_by_role("row", name=there.name).get_by_role("cell").nth(2)
    regions.link("cut")
    here.db.put_item(TableName="carts", Item={"pk": {"S": "late"}})
    expect(lag).to_have_text(re.compile(r"[\d.]+ s"))
    regions.link("restore")
    expect(lag).to_have_text("0 ms")

    press(page, f"Delete the replica in {there.name}")
    console.confirm("carts")
    wait_for("the replica to be deleted", 60, lambda: not there.describe("carts"))
    expect(page.get_by_text("This table exists only in this region.")).to_be_visible()
