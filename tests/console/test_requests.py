"""The Requests page lists the slowest requests and shows where their time went."""
import os
import secrets

import pytest
from playwright.sync_api import expect

from conftest import make_table
from driver import AWKWARD, AWKWARD_SHOWN
from waiting import wait_for


@pytest.fixture(scope="module")
def table(db):
    name = make_table(db, f"requests-{os.getpid()}")
    yield name
    db.delete_table(TableName=name)


def slow_request(console, table):
    """Write large items through the console until a request is among the slowest of its minute. Return it with its spans."""
    trace_id = secrets.token_hex(16)
    headers = {"Origin": console.url, "X-CSRF-Token": console.csrf_token, "traceparent": f"00-{trace_id}-00f067aa0ba902b7-01"}
    writes = [{"PutRequest": {"Item": {"pk": {"S": f"confidential-{i}"}, "text": {"S": "confidential" * 25_000}}}} for i in range(3)]

    def listed():
        console.page.request.post("/api/dynamodb/BatchWriteItem", headers=headers, data={"RequestItems": {table: writes}})
        requests = console.api(f"views/requests?tableName={table}&operation=BatchWriteItem").json()["requests"]
        ids = [r["spans"][0]["id"] for r in requests if r["traceId"] == trace_id and not r["spans"][0]["error"]]
        return ids and console.api(f"views/requests?id={ids[0]}").json()["requests"]
    return wait_for("a request to be listed", 90, listed, interval=1)[0]


def test_the_keyboard_leads_from_the_list_to_a_waterfall(console, table):
    request = slow_request(console, table)
    assert "confidential" not in str(request)
    assert {"Storage/Put", "execute"} <= {span["name"] for span in request["spans"] if span["service"] == "storage"}

    page = console.open("/requests")
    slowest = page.get_by_role("table").get_by_role("link").first
    expect(slowest).to_be_visible()
    console.check("requests-list")
    console.tab_to(slowest)
    page.keyboard.press("Enter")
    expect(page.get_by_role("table", name="Spans")).to_be_visible()  # the slowest request can be of any kind

    # Slower requests may have replaced this one by now, so the page gets the earlier response.
    console.respond("views/requests", {"routers": 2, "missing": [], "requests": [request]})
    console.open(f"/requests/{request['spans'][0]['id']}")
    expect(page.get_by_text(request["traceId"])).to_be_visible()
    expect(page.get_by_role("rowheader", name="authenticate and decode")).to_be_visible()
    expect(page.get_by_role("rowheader")).to_have_count(len(request["spans"]))
    console.check("requests-waterfall")


def test_probes_are_listed_only_on_request(console, table):
    page = console.open("/requests")
    expect(page.get_by_role("table")).to_be_visible()
    probes = page.get_by_role("row").filter(has_text="tercet-canary-")
    expect(probes).to_have_count(0)
    page.get_by_role("button", name="Probes").click()
    probes.first.get_by_role("link").click()
    expect(page.get_by_role("table", name="Spans")).to_be_visible()


def test_empty_incomplete_and_failing_lists(reader):
    page = reader.open("/requests/1")
    expect(page.get_by_text("This request is not available")).to_be_visible()
    reader.open("/requests")
    page.get_by_role("textbox", name="Table").fill("no-such-table")
    page.keyboard.press("Enter")
    expect(page.get_by_text("No requests to show")).to_be_visible()
    reader.check("requests-empty")

    reader.respond("views/requests", {"routers": 2, "requests": [], "missing": [{"router": AWKWARD, "problem": "no response"}]})
    page.get_by_role("button", name="Filter").click()
    expect(page.locator("main")).to_contain_text(f"{AWKWARD_SHOWN}: no response")
    reader.fail("views/requests")
    page.get_by_role("button", name="Filter").click()
    expect(page.get_by_text("did not respond in time")).to_be_visible()
    reader.check("requests-failing")


def test_the_view_checks_its_permission_and_parameters(console, browse, user_key):
    assert "AccessDenied" in browse(key=user_key("dynamodb:*")).api("views/requests").json()["__type"]
    assert [console.api(f"views/requests?{query}").status for query in ("minutes=61", "id=x", "probes=2")] == [400] * 3
