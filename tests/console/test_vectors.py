"""Vector indexes on a table's page, and the search for similar items."""
import uuid

import pytest
from playwright.sync_api import expect

from test_items import choose_file, click, field, rows, save, shows
from waiting import wait_for

DIMENSIONS = 768
TITLES = ["Desk lamp", "Floor lamp", "Lantern", "Torch", "Candle", "Chair"]


def vector(first):
    return [{"N": str(first)}] + [{"N": "0"}] * (DIMENSIONS - 1)


def index(name, distance, **roles):
    return {"IndexName": name, "VectorAttribute": {"AttributeName": "embedding"}, "Dimensions": DIMENSIONS, "DistanceFunction": distance,
            "Projection": {"ProjectionType": "ALL"}, "SearchSchema": [{"AttributeName": n, "SearchSchemaElementType": r} for n, r in roles.items()]}


@pytest.fixture
def table(db):
    """Item n has the vector (n, 0, ...), and item 7 has none."""
    name = f"vectors-{uuid.uuid4().hex[:8]}"
    db.create_table(TableName=name, BillingMode="PAY_PER_REQUEST",
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
                    AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in {"pk": "S", "sk": "N", "shop": "S", "color": "S"}.items()],
                    VectorIndexes=[index("anywhere", "EUCLIDEAN", color="INLINE_FILTER"), index("by-shop", "DOT_PRODUCT", shop="HASH")])
    db.get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 1})
    for n, title in enumerate(TITLES, 1):
        db.put_item(TableName=name, Item={"pk": {"S": "a"}, "sk": {"N": str(n)}, "shop": {"S": "north" if n % 2 else "south"},
                                          "title": {"S": title}, "embedding": {"L": vector(n)}})
    db.put_item(TableName=name, Item={"pk": {"S": "a"}, "sk": {"N": "7"}})

    def count(index_name, **condition):
        return len(db.search_vectors(TableName=name, IndexName=index_name, SearchVector=vector(1), TopK=10, **condition)["SearchResults"])
    north = {"SearchConditionExpression": "shop = :s", "ExpressionAttributeValues": {":s": {"S": "north"}}}
    wait_for("the indexes", 60, lambda: count("anywhere") == 6 and count("by-shop", **north) == 3)
    yield name
    wait_for("the table to be ACTIVE", 60, lambda: db.describe_table(TableName=name)["Table"]["TableStatus"] == "ACTIVE")
    db.delete_table(TableName=name)


def test_find_similar_items_and_edit_one(console, db, table):
    page = console.open(f"/tables/{table}/items")
    dialog = page.get_by_role("dialog")
    expect(rows(page).first).to_contain_text("[768 numbers]")
    expect(page.locator(".item-search")).not_to_contain_text("anywhere")
    click(page, "Similar to item 1")
    expect(rows(dialog)).to_contain_text(TITLES[1:])
    expect(rows(dialog).locator("td:nth-child(2)")).to_have_text(["1.000", "2.000", "3.000", "4.000", "5.000"])
    field(page, "Vector index").select_option("by-shop")
    expect(rows(dialog).locator("td:nth-child(2)")).to_have_text(["5.000", "3.000"])
    expect(dialog).to_contain_text("higher is more similar. The search covers the items whose shop is north.")
    console.check("vectors-similar")

    click(dialog, "Open item 1")
    field(page, "Value of title").fill("Tea light")
    console.check("vectors-editor")
    click(page, "Show 768 numbers of embedding")
    expect(page.locator(":focus")).to_have_value("5")
    page.locator(":focus").fill("9")
    save(page)
    expect(rows(page).nth(4)).to_contain_text("Tea light")
    assert db.get_item(TableName=table, Key={"pk": {"S": "a"}, "sk": {"N": "5"}}, ConsistentRead=True)["Item"]["embedding"] == {"L": vector(9)}


def test_a_search_that_cannot_run_says_why(console, reader, table):
    page = console.open(f"/tables/{table}/items")
    click(page, "Similar to item 7")
    shows(page, "It needs a list of 768 numbers in embedding.")
    click(page, "Close")
    console.fail("dynamodb/SearchVectors")
    click(page, "Similar to item 1")
    shows(page, "did not respond in time")
    console.restore()
    click(page, "Try again")
    expect(rows(page.get_by_role("dialog"))).to_have_count(5)

    page = reader.open(f"/tables/{table}/items")
    click(page, "Similar to item 1")
    shows(page, "dynamodb:SearchVectors")


def test_an_imported_filter_may_be_empty_but_a_hash_attribute_may_not(console, table):
    page = console.open(f"/tables/{table}/items")
    choose_file(page, b'{"pk": "b", "sk": 1, "color": ""}\n{"pk": "b", "sk": 2, "shop": ""}\n')
    shows(page, "Key: shop")
    expect(page.get_by_role("dialog")).not_to_contain_text("Key: color")


def test_the_other_tabs_and_deleting_an_index(console, table):
    for tab, text in {"overview": "Indexes2", "settings": "Time to live", "backups": "recovery", "heatmap": "Key heatmap"}.items():
        page = console.open(f"/tables/{table}/{tab}")
        shows(page, text)
    with page.expect_response(lambda response: "heatmap" in response.url and "by-shop" in response.url + (response.request.post_data or "")) as heat:
        field(page, "Table or index").select_option("by-shop")
    assert heat.value.ok
    shows(page, "Splits and merges")
    expect(page.get_by_role("heading", name="Contributor Insights")).to_have_count(0)
    page = console.open(f"/tables/{table}/indexes")
    expect(rows(page, "Vector indexes")).to_contain_text(["Euclidean, 768 dimensionsActiveNonecolor", "Dot product, 768 dimensionsActiveshop"])
    console.check("vectors-indexes")
    click(page, "Delete by-shop")
    console.confirm(table)
    expect(rows(page, "Vector indexes")).to_have_count(1)


def test_a_restore_without_indexes_omits_them(console, db, table):
    db.create_backup(TableName=table, BackupName="nightly")
    page = console.open(f"/tables/{table}/backups")
    page.get_by_role("row").filter(has_text="nightly").get_by_role("button", name="Restore").click()
    field(page, "Restore the indexes").uncheck()
    click(page.get_by_role("dialog"), "Restore")
    db.get_waiter("table_exists").wait(TableName=f"{table}-restored", WaiterConfig={"Delay": 1, "MaxAttempts": 120})
    assert "VectorIndexes" not in db.describe_table(TableName=f"{table}-restored")["Table"]
    db.delete_table(TableName=f"{table}-restored")
    db.delete_backup(BackupArn=db.list_backups(TableName=table)["BackupSummaries"][0]["BackupArn"])
