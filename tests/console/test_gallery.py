"""Every page in its empty, busy and failing states, for a review by eye. The tests run in this order, on one new cluster."""
import itertools
import math
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from conftest import make_table, start
from principals import make_role, make_user, outcome
from waiting import let_time_pass

pytestmark = pytest.mark.skipif("not config.option.screenshots", reason="takes minutes; pass --screenshots=DIR")

CLUSTER_PAGES = ["/", "/tables", "/backups", "/nodes", "/events", "/requests", "/access/users", "/access/groups", "/access/roles"]
TABLE_PAGES = [f"/tables/orders/{tab}" for tab in ("overview", "items", "indexes", "heatmap", "stream", "backups", "settings")]
DETAIL_PAGES = ["/access/users/alice", "/access/groups/support", "/access/roles/billing", "/access/policies/arn:aws:iam::aws:policy%2FAWSDenyAll"]
INDEX = {"IndexName": "by-status", "KeySchema": [{"AttributeName": "status", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}


@pytest.fixture(scope="module")
def shop(request):
    yield from start(request, env={"TERCET_PARTITION_WRITE_UNITS": "20"})


def visit(console, state, paths):
    for path in paths:
        page = console.open(path)
        expect(page.locator(".loading")).to_have_count(0)
        expect(page.get_by_text("Waiting for changes")).to_have_count(0)
        console.check("-".join(["gallery", state, *(part.split(":")[0] or "overview" for part in path.split("/")[1:])]))


def write_orders(db, stopped):
    for n in itertools.takewhile(lambda n: not stopped.wait(0.05 + 0.04 * math.sin(n / 150)), itertools.count()):
        key = {"pk": {"S": f"customer-{n % 97}"}, "sk": {"N": str(n)}}
        outcome(db.put_item, TableName="orders", Item=key | {"total": {"N": f"{n % 300}.95"}} | ({} if n % 5 else {"status": {"S": "open"}}))
        outcome(db.get_item, TableName="orders", Key=key)


def test_empty(shop, browse):
    visit(browse(shop, key=None), "empty", ["/sign-in"])
    console = browse(shop)
    visit(console, "empty", [*CLUSTER_PAGES, "/partiql", "/access/explain"])
    make_table(shop.client(), "orders", sort="N")
    visit(console, "empty", TABLE_PAGES)


def test_busy(shop, browse):
    db, iam, stopped = shop.client(), shop.client(service="iam"), threading.Event()
    make_user(iam, "alice")
    make_role(iam, "billing")
    iam.create_group(GroupName="support")
    iam.add_user_to_group(GroupName="support", UserName="alice")
    db.update_continuous_backups(TableName="orders", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    db.update_table(TableName="orders", AttributeDefinitions=[{"AttributeName": "status", "AttributeType": "S"}],
                    GlobalSecondaryIndexUpdates=[{"Create": INDEX}])
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write_orders, shop.client(retries={"total_max_attempts": 1}), stopped)
        try:
            let_time_pass(90, "the charts need a history")
            db.create_backup(TableName="orders", BackupName="nightly")
            db.update_table(TableName="orders", StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
            visit(browse(shop), "busy", DETAIL_PAGES + TABLE_PAGES + CLUSTER_PAGES)
        finally:
            stopped.set()
        writer.result()


def test_failing(shop, browse):
    console = browse(shop)
    for endpoint in ("views", "dynamodb", "iam"):
        console.fail(endpoint)
    visit(console, "failing", [*CLUSTER_PAGES, *TABLE_PAGES, *DETAIL_PAGES, "/requests/1"])
