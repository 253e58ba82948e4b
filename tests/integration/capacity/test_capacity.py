"""A provisioned table is held to its limit across two routers together."""
import concurrent.futures
import time

import pytest
from botocore.exceptions import ClientError

from conftest import make_table, start

SAVED_S = 300  # unused throughput that a table may use later


def put_until(cluster, table, me, stop, bytes_=1, pause=0.0):
    """(accepted, refused): when each put began, over one of the routers and without an SDK's retries."""
    db = cluster.client(router=me % 2, retries={"total_max_attempts": 1, "mode": "standard"})
    accepted, refused = [], []
    while time.time() < stop:
        started = time.time()
        try:
            db.put_item(TableName=table, Item={"pk": {"S": f"{me}-{len(accepted)}"}, "v": {"S": "x" * bytes_}})
            accepted.append(started)
        except ClientError as e:
            assert e.response["Error"]["Code"] in ("ProvisionedThroughputExceededException", "ThrottlingException"), e
            refused.append(started)
        time.sleep(max(0, pause - (time.time() - started)))
    return accepted, refused


def test_unused_throughput_is_saved_up(cluster):
    """1,500 units of a table of 5: a burst takes more than half of them within seconds, and never more than there are."""
    make_table(cluster.client(), "five", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5})
    seconds = 6
    accepted, _ = put_until(cluster, "five", 0, time.time() + seconds, bytes_=20_000, pause=0.02)
    assert SAVED_S * 5 / 2 < 20 * len(accepted) < SAVED_S * 5 + 5 * seconds + 100, len(accepted)


def test_two_routers_share_one_limit(cluster):
    """Each write costs ten units, so that clients on a busy machine still ask for several times the limit."""
    limit, units, offered, seconds, warm = 100, 10, 800, 12, 3
    make_table(cluster.client(), "shared", OnDemandThroughput={"MaxReadRequestUnits": 50, "MaxWriteRequestUnits": limit})
    begin = time.time()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        done = list(pool.map(lambda me: put_until(cluster, "shared", me, begin + seconds, bytes_=units * 1000, pause=8 * units / offered), range(8)))
    rate = units * sum(t > begin + warm for accepted, _ in done for t in accepted) / (seconds - warm)
    asked = units * sum(len(accepted) + len(refused) for accepted, refused in done) / seconds
    print(f"asked {asked:.0f}/s, accepted {rate:.1f}/s of {limit}")
    assert asked > 1.5 * limit
    assert 0.9 * limit <= rate <= 1.1 * limit


@pytest.fixture
def small_account(request):
    yield from start(request, env={"TERCET_ON_DEMAND_UNITS_MAX": "20"})


def test_the_account_holds_on_demand_tables(small_account):
    db = small_account.client(retries={"total_max_attempts": 1})

    def refusal(table, **settings):
        make_table(db, table, **settings)
        try:
            for _ in range(5):
                db.put_item(TableName=table, Item={"pk": {"S": "k"}, "v": {"S": "x" * 200_000}})
        except ClientError as e:
            return e.response["Error"]["Code"], (e.response.get("ThrottlingReasons") or e.response["throttlingReasons"])[0]["reason"]
        return None

    by_account = ("RequestLimitExceeded", "TableWriteAccountLimitExceeded")
    assert refusal("plain") == refusal("higher", OnDemandThroughput={"MaxWriteRequestUnits": 5000}) == by_account
    assert refusal("lower", OnDemandThroughput={"MaxWriteRequestUnits": 10}) == ("ThrottlingException", "TableWriteMaxOnDemandThroughputExceeded")
    assert refusal("provisioned", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 2000}) is None
