"""The console while nothing is served. The tests run in this order, and each stops more of one cluster."""
import re

import pytest
from playwright.sync_api import expect

from conftest import KEY, SECRET, connectable, make_table, start
from console_fixtures import CONSOLE_PORT_OFFSET, refresh_identities
from principals import make_user
from waiting import wait_for


@pytest.fixture(scope="module")
def doomed(request):
    yield from start(request, env={"TERCET_AUTH": "strict"})


def sign_in(page, secret):
    page.get_by_label("Access key ID").fill(KEY)
    page.get_by_label("Secret access key").fill(secret)
    page.keyboard.press("Enter")


def expect_outage(page, cause):
    verdict = page.get_by_role("region", name="Health")
    expect(verdict.get_by_role("heading")).to_contain_text("Nothing is served")
    expect(verdict.get_by_role("definition")).to_contain_text([re.compile(cause), "tercet local"])
    expect(verdict).to_be_in_viewport(ratio=1)
    expect(page.locator(".stat", has_text="Availability now").locator(".stat-value")).to_have_text("0%")


def test_open_pages_when_the_routers_stop(doomed, browse):
    db, key = doomed.client(), make_user(doomed.client(service="iam"), "watcher", ["tercet:*"])
    refresh_identities(doomed)
    table = make_table(db, "orders")
    db.scan(TableName=table)
    root, watcher = browse(doomed), browse(doomed, key=key)
    page = root.open("/")
    charted = page.locator(".chart-legend li", has_text="Availability").locator("strong")
    expect(charted).to_be_visible()

    doomed.kill(*doomed.nodes("router"))
    expect_outage(page, "router")
    expect(charted).to_have_text("0%")
    expect(page.locator(".verdict code").first).to_contain_text(str(doomed.data))
    root.check("routers-down")

    assert watcher.api("views/health").status == 503
    page = watcher.open("/")
    expect(page.get_by_text("only a key of the root user")).to_be_visible()
    watcher.check("routers-down-iam-user")
    sign_in(page, SECRET)
    expect_outage(page, "router")


def test_signing_in_to_a_console_that_started_alone(doomed, browse):
    doomed.kill(*(daemon["node"] for daemon in doomed.ps()))
    doomed.one("start", "console-a")
    wait_for("the console to listen", 60, lambda: connectable(doomed.port + CONSOLE_PORT_OFFSET))
    page = browse(doomed, key=None).open("/")
    sign_in(page, "wrong")
    expect(page.get_by_text("Sign-in failed")).to_be_visible()
    sign_in(page, SECRET)
    expect_outage(page, "down|stopped")
    page.reload()
    page.get_by_role("link", name=re.compile("Open (runbook|guide)")).first.click()
    expect(page.locator("main pre").first).to_be_visible()

    log = (doomed.data / "log/console-a.log").read_text()
    assert "accepted a root key" in log and "cannot verify a key" in log and SECRET not in log
