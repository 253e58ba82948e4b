"""The Overview, Nodes and Events pages, and the runbooks."""
import json
import os
import pathlib
import re
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from playwright.sync_api import expect

from conftest import make_table, start
from driver import AWKWARD, AWKWARD_SHOWN

REPORTED_WITHIN_S = 5
HEALED_WITHIN_MS = 60_000
# The verdict itself depends on the machine, because slow requests count as a problem.
ALL_READY = re.compile(r"\b(\d+) of \1 daemons are ready")
HEALTHY = {"problems": 0, "causes": [], "effect": {"code": "served", "text": "All tables are served."}}
ROOT = pathlib.Path(__file__).resolve().parents[2]


@pytest.fixture(scope="module")
def spare_nodes(request):
    """A cluster with a drained spare node in each zone. Its groups heal only once a test cancels a drain."""
    with contextmanager(start)(request, "--nodes-per-zone", "2") as cluster:
        for options in ((), ("--watch",)):
            for zone in "abc":
                cluster.tercet("drain", f"storage-{zone}2", *options, "--data", cluster.data)
        make_table(cluster.client(), "orders")
        yield cluster


def store_row(page, node):
    return page.get_by_role("table", name="Stores").get_by_role("row").filter(has=page.get_by_text(node, exact=True))


def report(cluster, command):
    return json.loads(cluster.tercet(command, "--json", "--data", cluster.data, check=False).stdout)


def expect_reported(page, node, pid, signal_number):
    """Send the signal just after a poll, which is the worst case."""
    with page.expect_response(re.compile("/api/views/health")):
        pass
    began = time.monotonic()
    os.kill(pid, signal_number)
    page.wait_for_function("(text) => document.querySelector('.verdict dd')?.textContent.includes(text)", arg=node, polling=50)
    elapsed_s = time.monotonic() - began
    print(f"{signal_number.name} was reported after {elapsed_s:.1f} s")
    assert elapsed_s < REPORTED_WITHIN_S


def test_a_reader_sees_the_daemons_of_tercet_status(reader, cluster):
    page = reader.open("/")
    expect(page.get_by_text(ALL_READY)).to_be_visible()
    shown = reader.api("views/health").json()["daemons"]
    assert {d["node"] for d in shown} == {d["node"] for d in report(cluster, "status")["daemons"]}
    reader.check("overview")

    page = reader.open("/nodes")
    expect(store_row(page, "storage-a").get_by_role("progressbar")).to_be_visible()
    expect(page.get_by_text("No upgrade is pending.")).to_be_visible()
    reader.check("nodes")
    reader.tab_to(page.get_by_label("Filter nodes"))
    page.keyboard.type("storage-b")
    expect(store_row(page, "storage-a")).to_have_count(0)
    expect(store_row(page, "storage-b")).to_contain_text("Up")


def test_the_cluster_is_hidden_without_permission(browse, user_key):
    console = browse(key=user_key("dynamodb:*"))
    for view in ("health", "nodes", "busiest_tables", "events"):
        assert "AccessDenied" in console.api(f"views/{view}").json()["__type"]
    expect(console.open("/nodes").get_by_text("Access denied")).to_have_count(1)


def test_the_verdict_is_withdrawn_when_it_cannot_be_refreshed(console):
    console.respond("views/health", console.api("views/health").json() | HEALTHY)
    verdict = console.open("/").get_by_text("The cluster is healthy")
    expect(verdict).to_be_visible()
    console.fail("views/health")
    expect(verdict).to_have_count(0)
    expect(console.page.get_by_text("Availability now")).to_have_count(0)
    console.check("overview-failing")


def test_the_load_of_each_service_and_what_to_scale(reader):
    page = reader.open("/")
    routers = page.get_by_role("table", name="Load").get_by_role("row").filter(has_text="router")
    expect(routers.get_by_role("cell")).to_have_text(["router", "2", re.compile(r"\d+%"), re.compile(r"\d\.\d\d"), re.compile("MiB")], timeout=HEALED_WITHIN_MS)

    health, command = reader.api("views/health").json() | HEALTHY, "docker/cluster.sh scale router 3"
    health["load"]["advice"] = {"text": "The router service is the bottleneck.", "action": "Add an instance.", "command": command}
    reader.respond("views/health", health | {"addCommands": {"router": command, "canary": ""}})
    expect(page.get_by_role("status").filter(has_text="bottleneck").locator("code")).to_have_text(command)
    page.get_by_text("Add an instance", exact=True).click()
    expect(page.locator("details[open] code")).to_have_text([command])
    reader.check("overview-saturated")


def test_copies_upgrades_and_awkward_names_are_shown(console):
    nodes = console.api("views/nodes").json()
    nodes["formatLevel"] -= 1
    nodes["stores"][0]["node"] = AWKWARD
    nodes["repairs"] = [{"group": 9, "table": "orders", "state": "copying", "node": "storage-b", "done": 1, "total": 4, "replicas": 2}]
    console.respond("views/nodes", nodes)
    page = console.open("/nodes")
    expect(page.get_by_role("table", name="Stores")).to_contain_text(AWKWARD_SHOWN)
    expect(page.get_by_label("Copy of group 9")).to_have_attribute("value", "0.25")
    expect(page.get_by_text("tercet upgrade finalize")).to_be_visible()
    console.fail("views/nodes")
    expect(console.open("/nodes").get_by_text("This could not be loaded")).to_be_visible()
    console.check("nodes-failing")


def test_the_busiest_tables_are_those_of_tercet_top(browse, spare_nodes):
    console, db = browse(spare_nodes), spare_nodes.client()
    done = threading.Event()

    def scan():
        while not done.wait(0.01):
            db.scan(TableName="orders")

    with ThreadPoolExecutor() as pool:
        scans = pool.submit(scan)
        try:
            expect(console.open("/nodes").get_by_label("Share of orders")).to_be_visible()
            top = report(spare_nodes, "top")
        finally:
            done.set()
        scans.result()
    assert any(table["table"] == "orders" and table["read_units"] > 0 for table in top["tables"])
    assert all("time_percent" in row for row in top["tables"] + top["nodes"])


def test_the_busiest_tables_have_bars(reader):
    tables = [{"table": name, "threads": 2 * share, "share": share, "readUnits": 900, "writeUnits": 40}
              for name, share in (("orders", 0.75), ("orders/by-customer", 0.2), (AWKWARD, 0.05))]
    reader.respond("views/busiest_tables", reader.api("views/busiest_tables").json() | {"periodMs": 2000, "missingStores": 1, "tables": tables})
    page = reader.open("/nodes")
    expect(page.get_by_label("Share of orders", exact=True)).to_have_attribute("value", "0.75")
    for text in ("150%", AWKWARD_SHOWN):
        expect(page.get_by_role("table", name="Busiest tables")).to_contain_text(text)
    expect(page.get_by_text("1 store did not report.")).to_be_visible()


def test_every_page_that_a_finding_names_is_compiled_in(console):
    rules = "".join(path.read_text() for path in (ROOT / "lib/cluster/status").glob("*.c"))
    runbooks = {str(path.relative_to(ROOT)) for path in (ROOT / "docs/runbooks").glob("*.md")}
    for path in runbooks | set(re.findall(r"docs/[\w/-]+\.md", rules)):
        assert console.page.request.get(f"/{path}").text().startswith("# "), path


def test_a_hung_node_is_reported_with_its_runbook(browse, spare_nodes):
    console, pid = browse(spare_nodes), spare_nodes.pid("storage-c")
    page = console.open("/")
    expect(page.get_by_text(ALL_READY)).to_be_visible()
    try:
        expect_reported(page, "storage-c", pid, signal.SIGSTOP)
        expect(page.locator(".verdict h2")).to_contain_text("All tables are served")
        stores = console.api("views/nodes").json()["stores"]
        assert [store["node"] for store in stores if store["state"] == "silent"] == ["storage-c"]
        console.check("overview-problem")
        console.tab_to(page.get_by_role("link", name="Open runbook").first)
        page.keyboard.press("Enter")
    finally:
        os.kill(pid, signal.SIGCONT)
    expect(page.get_by_role("heading", name="Recover from a lost storage node")).to_be_visible()
    console.check("runbook")
    page.get_by_role("link", name="recover from the lost quorum").first.click()
    expect(page.locator("main h1")).to_contain_text("quorum")


def test_a_killed_node_is_reported_and_its_groups_heal(browse, spare_nodes):
    cluster, console = spare_nodes, browse(spare_nodes)
    victim = "storage-b"
    page = console.open("/nodes")
    expect(store_row(page, "storage-b2")).to_contain_text("Draining")
    expect(page.get_by_text("storage-b2 is empty.")).to_be_visible()

    expect_reported(page, victim, cluster.pid(victim), signal.SIGKILL)
    expect(store_row(page, victim)).to_contain_text("Unreachable")
    healing = page.get_by_role("table", name="Healing and moves")
    expect(healing.get_by_role("row").filter(has_text="orders").first).to_contain_text("2 of 3")
    console.check("nodes-healing")

    cluster.tercet("drain", "storage-b2", "--cancel", "--data", cluster.data)
    expect(healing).to_have_count(0, timeout=HEALED_WITHIN_MS)
    assert "orders" in {replica["table"] for replica in cluster.status("storage-b2")["replicas"]}
    cluster.one("start", victim)
    expect(store_row(page, victim)).to_contain_text("Up")
    expect(page.locator(".verdict dd").filter(has_text=victim)).to_have_count(0)

    page.get_by_role("link", name="Events").click()
    page.get_by_label("Kind").select_option(label="Healing")
    events = page.get_by_role("table", name="Events")
    expect(events).to_contain_text("replacing or moving replicas")
    expect(events.locator(".badge").filter(has_not_text="Healing")).to_have_count(0)
    console.check("events")
