"""Under the faults that S3's documentation allows, the archive is never wrong: it is either complete or reported as lagging."""
import re
import urllib.error

import pytest

from conftest import http_get, make_table, start, wait_for
from s3.faults import Plan
from s3.mock_s3 import KEY_ID, SECRET, MockS3
from test_archive import CATCH_UP_S, QUICK, all_clean, lag
from waiting import stays_true
from workload import Load

TOLD = {"400 ExpiredToken": "the session has expired", "200 of a hotel": "an S3 server"}


def ready(cluster):
    """Return (status, text) of the archiver's /readyz. The status is 0 until the archiver listens."""
    port = next(d["admin_port"] for d in cluster.ps() if d["node"] == "archiver-a")
    try:
        return 200, http_get(port, "/readyz")
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()
    except OSError:
        return 0, ""


def wait_until_not_ready(cluster, reason):
    """Return the text of /readyz once it gives the reason. It shows the latest error, which can be one of the mock's random faults."""
    return wait_for(f"the archiver to be not ready with \"{reason}\"", 30, lambda: (r := ready(cluster))[0] > 200 and reason in r[1] and r[1])


def check_lines(mock):
    """Check that each group's manifest versions were stored once each and in order. Return the newest version of each group."""
    newest = {}
    for key in mock.store.stored:
        if found := re.search(r"groups/(\w+)/manifest/(\d+)$", key):
            assert int(found[2]) == newest.get(found[1], 0) + 1, f"{key} was stored after version {newest.get(found[1])}"
            newest[found[1]] = int(found[2])
    return newest


@pytest.fixture
def mock():
    with MockS3(plan=Plan(seed=7, rate=0.2)) as server:
        yield server


@pytest.fixture
def role(tmp_path, mock):
    """Simulate the renewal of a role's credentials with two functions: one makes the store require new credentials, the other writes them to the
    file.
    """
    file = tmp_path / "credentials"

    def write():
        (key, (secret, token)), = mock.store.keys.items()
        file.write_text(f"[archive]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\naws_session_token = {token}\n")

    def renew(key):
        mock.store.keys = {key: (f"secret of {key}", f"token/+= of {key}")}

    renew("first")
    write()
    return file, renew, write


@pytest.fixture
def s3_cluster(request, mock, role):
    yield from start(request, "--archive", f"{mock.url}&credentials={role[0]}&profile=archive", env=QUICK)


def test_faults_that_s3_allows(s3_cluster, mock, role):
    cluster, plan = s3_cluster, mock.store.plan
    with Load(cluster, "load") as load:
        load.wait_for_progress()
        cluster.wait_until_archived()
        for fault, told in TOLD.items():
            plan.forced = fault
            assert "groups are not archived, for" in wait_until_not_ready(cluster, told)
            assert cluster.metrics("archiver-a")["tercet_archiver_late_groups"] > 0
            plan.forced = ""
            wait_for("the archiver to be ready again", 30, lambda: ready(cluster)[0] == 200)
        _, renew, write = role
        renew("second")
        wait_until_not_ready(cluster, "the server does not know the access key")
        write()
        wait_for("the archiver to load the new credentials", 30, lambda: ready(cluster)[0] == 200)
    assert not load.errors, load.errors
    plan.rate = 0
    wait_for("all to be archived", CATCH_UP_S, lambda: lag(cluster, load.table) == 0)
    print(f"{load.verify(cluster.client())} items; {mock.store.requests} requests met {sum(plan.met.values())} faults: {plan.met}")
    all_clean(cluster)
    check_lines(mock)


def test_an_empty_listing_does_not_start_a_second_archive(s3_cluster, mock):
    """The archiver starts on a store whose listings are empty, as with a wrong prefix. It must not conclude that the groups are new."""
    cluster, mock.store.plan.rate = s3_cluster, 0
    db, name = cluster.client(), make_table(cluster.client(), "twice")
    for i in range(50):
        db.put_item(TableName=name, Item={"pk": {"S": str(i)}})
    wait_for("the table to be archived", CATCH_UP_S, lambda: lag(cluster, name) == 0)
    cluster.kill("archiver-a")
    mock.store.hidden = True
    before = check_lines(mock)
    cluster.tercet("local", "start", "archiver-a", "--data", cluster.data, check=False)
    db.put_item(TableName=name, Item={"pk": {"S": "more"}})
    wait_until_not_ready(cluster, "but storage nodes know")
    cluster.expect_alerts("TercetArchiveDoubted", "TercetArchiveFails", "TercetDaemonNotReady")
    stays_true("the archive is unchanged", 2, lambda: {g: v for g, v in check_lines(mock).items() if g in before} == before)
    mock.store.hidden = False
    wait_for("all to be archived", CATCH_UP_S, lambda: lag(cluster, name) == 0)
    wait_for("the archiver to be ready again", 30, lambda: ready(cluster)[0] == 200)
    all_clean(cluster)
    check_lines(mock)


def test_a_bundle_that_cannot_be_deleted_is_reported(request):
    env = {"TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET, "TERCET_TRIM_DELAY_MS": "0", "TERCET_BUNDLE_AGE_MS": "100", "TERCET_BUNDLE_WAIT_MS": "10"}
    with MockS3() as mock:
        for cluster in start(request, "--archive", mock.url, env=env):
            with Load(cluster):
                first = wait_for("a bundle", 60, lambda: [key for key in list(mock.store.stored) if "bundles/" in key])[0]
                mock.store.denied.add(first)
                cluster.expect_alerts("TercetBundlesNotDeleted", seconds=180)
                assert re.search("cannot delete old bundles.*AccessDenied", cluster.logs(1000))
                mock.store.denied.clear()
                cluster.one("stop", "archiver-a")  # which ends the pause before the next attempt
                cluster.one("start", "archiver-a")
                wait_for("the deletion", 180, lambda first=first: first not in mock.store.objects)
