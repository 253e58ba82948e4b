"""The Heatmap tab, on a cluster whose partitions have so little capacity that a few requests per second split them."""
import contextlib
import itertools
import re
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from conftest import make_table, start, wait_for
from console_fixtures import READ_ONLY_ACTIONS, refresh_identities
from driver import AWKWARD
from principals import make_user

PARTITION_UNITS = 10
PAUSE_S = 0.05
SPLIT_TIMEOUT_MS = 60_000
AWKWARD_KEY_SHOWN = "<img src=x onerror=alert(1)>\"'&amp;\\x07\\x0a\\u202e"  # control characters as in `tercet hot`
INDEX = {"IndexName": "by-pk", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], "Projection": {"ProjectionType": "KEYS_ONLY"}}


@pytest.fixture(scope="module")
def narrow(request):
    yield from start(request, env={"TERCET_PARTITION_WRITE_UNITS": str(PARTITION_UNITS)})


def provisioned(units):
    return {"BillingMode": "PROVISIONED", "ProvisionedThroughput": {"ReadCapacityUnits": units, "WriteCapacityUnits": units}}


@pytest.fixture(scope="module")
def hot(narrow):
    """Overloads `spread` with many keys, `single` with one key, and the provisioned capacity of `capped`."""
    db, stopped = narrow.client(retries={"total_max_attempts": 1}), threading.Event()
    make_table(db, "spread", GlobalSecondaryIndexes=[INDEX])
    make_table(db, "single", **provisioned(500))
    make_table(db, "capped", **provisioned(1))

    def put(table, key, kilobytes):
        with contextlib.suppress(db.exceptions.ProvisionedThroughputExceededException, db.exceptions.ThrottlingException):
            db.put_item(TableName=table, Item={"pk": {"S": key}, "v": {"S": "x" * 1000 * kilobytes}})

    def write():
        for n in itertools.takewhile(lambda _: not stopped.wait(PAUSE_S), itertools.count()):
            put("spread", f"user-{n}", 2)
            put("single", AWKWARD, 30)
            put("capped", "key", 30)

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        yield narrow
        stopped.set()
        writer.result()


def card(page, title):
    return page.locator(".card", has=page.get_by_role("heading", name=title))


def marks(page, kind):
    return page.locator(f".heatmap-plot [data-kind={kind}]")


def test_a_hot_table_splits_while_the_page_is_open(hot, browse):
    console = browse(hot)
    page = console.open("/tables/spread/heatmap")
    expect(marks(page, "split").first).to_be_visible(timeout=SPLIT_TIMEOUT_MS)
    expect(card(page, "Splits and merges")).to_contain_text(re.compile(r"was split at [\d.]+% of the key range, before user-"))

    console.tab_to(page.get_by_role("application"))
    page.keyboard.press("Home")
    expect(page.locator(".heatmap-readout")).to_contain_text("(0% – 100%)")

    def newest_cell_has_writes():
        """The first cell of a new partition can be empty, and the cursor stays on its cell."""
        page.keyboard.press("End")
        opacity = page.locator(".heatmap-plot canvas").evaluate("(c) => c.getContext('2d').getImageData(c.width - 2, 2, 1, 1).data[3]")
        readout = page.locator(".heatmap-readout").text_content()
        return opacity == 255 and "(0% – 100%)" not in readout and re.search("Writes [1-9]", readout)
    wait_for("the newest cell has writes", 20, newest_cell_has_writes)
    console.check("heatmap-busy")

    # This removes the focused plot. Mithril starts another redraw at once if the current one has taken 16 ms.
    page.evaluate("addEventListener('blur', () => { for (const end = Date.now() + 20; Date.now() < end;); }, true)")
    page.get_by_label("Table or index").select_option(label="Index by-pk")
    page.get_by_role("button", name="Show data").click()
    expect(card(page, "Key heatmap").get_by_role("table")).to_contain_text(re.compile(r"[1-9][\d.]* units/s"))
    table, index = ({band["group"] for band in console.api(f"views/heatmap?table=spread{query}").json()["bands"]} for query in ("", "&index=by-pk"))
    assert index and not index & table


def test_an_idle_table_bad_parameters_and_a_failure(hot, browse):
    console, name = browse(hot), make_table(hot.client(), "idle")
    page = console.open(f"/tables/{name}/heatmap")
    expect(page.get_by_text("No traffic in this period")).to_be_visible()
    console.check("heatmap-empty")
    for query, status in {"table=missing": 404, "table=idle&index=missing": 404, "table=idle&minutes=361": 400}.items():
        assert console.api(f"views/heatmap?{query}").status == status
    console.fail("views/heatmap")
    page.get_by_role("button", name="6 hours").click()
    expect(page.get_by_role("alert")).to_contain_text("did not respond")
    console.check("heatmap-failing")


def test_a_merge_is_marked(hot, browse):
    console = browse(hot)

    def groups():
        heatmap = console.api("views/heatmap?table=capped").json()
        return [str(band["group"]) for band in heatmap["bands"]]  # the current ones come first

    wait_for("the table is recorded", 30, groups)
    hot.tercet("split", groups()[0], "--data", hot.data)
    wait_for("the split is recorded", 30, lambda: len(groups()) == 3)
    hot.tercet("merge", *groups()[:2], "--data", hot.data)
    page = console.open("/tables/capped/heatmap")
    expect(marks(page, "merge")).to_have_count(1)
    expect(card(page, "Splits and merges")).to_contain_text("was merged with its neighbor")


def test_throttles_and_a_refused_split_have_reasons(hot, browse):
    console = browse(hot)
    page = console.open("/tables/single/heatmap")
    page.get_by_role("button", name="Turn on").click()
    expect(marks(page, "refusal").first).to_be_visible(timeout=SPLIT_TIMEOUT_MS)
    expect(card(page, "Splits and merges")).to_contain_text("was not split: one item is hot")
    expect(card(page, "Hottest keys")).to_contain_text(AWKWARD_KEY_SHOWN)
    expect(card(page, "Throttled requests")).to_contain_text("A partition reached its limit")
    expect(card(page, "Contributor Insights")).to_contain_text(AWKWARD_KEY_SHOWN)
    console.check("heatmap-throttled")
    console.open("/tables/capped/heatmap")
    expect(card(page, "Throttled requests")).to_contain_text("Writes exceeded the table's provisioned capacity")


def test_a_reader_who_may_not_scan_sees_no_keys_and_changes_nothing(hot, browse):
    actions = [action for action in READ_ONLY_ACTIONS if action != "dynamodb:Scan"]
    key = make_user(hot.client(service="iam"), "viewer", actions)
    refresh_identities(hot)
    console = browse(hot, key)
    page = console.open("/tables/single/heatmap")
    expect(card(page, "Hottest keys")).to_contain_text("Hidden", timeout=SPLIT_TIMEOUT_MS)
    for view in ("heatmap?table=single", "heatmap?table=spread", "hot_keys?table=single"):
        response = console.api(f"views/{view}")
        assert response.ok and '"key"' not in response.text()
    page.get_by_role("button", name=re.compile("Turn o")).click()
    expect(card(page, "Contributor Insights")).to_contain_text("Access denied")
