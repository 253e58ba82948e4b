"""A cluster that was created with an account id uses it everywhere, and no daemon runs with another one.

The tests share one cluster, and the last two damage it.
"""
import contextlib
import json
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import pytest

from conftest import BIN, KEY, SECRET, Cluster, connectable, make_table, start
from principals import allow, client_as, expect_everywhere, make_role, make_user, outcome
from test_cluster_origin import extra_router, log_of, status
from test_console_endpoints import Browser
from test_identity_outage import plan_outage
from trigger_receivers import Webhook
from waiting import wait_for, wait_for_restore_point

ACCOUNT, DEFAULT = "012345678901", "000000000000"
ROOT = f"arn:aws:iam::{ACCOUNT}:root"
ROOT_KEY = {"AccessKeyId": KEY, "SecretAccessKey": SECRET}
WITH_KEY = "--root-key=development"
ITEM = {"pk": {"S": "1"}}


@pytest.fixture(scope="module")
def buckets(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    path = tmp_path_factory.mktemp("buckets")
    (path / "exports").mkdir()
    return path


@pytest.fixture(scope="module")
def cluster(request: pytest.FixtureRequest, buckets: pathlib.Path) -> Iterator[Cluster]:
    yield from start(request, "--account-id", ACCOUNT, "--nodes-per-zone", "2", env={"TERCET_BUCKETS": f"dir:{buckets}"})


def arn_of(table: str, account: str = ACCOUNT) -> str:
    return f"arn:aws:dynamodb:us-east-1:{account}:table/{table}"


def deny_writes(resource: str, **elements: Any) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "dynamodb:PutItem", "Resource": resource, **elements}]})


def last_words(router: subprocess.Popen[str]) -> str:
    log = router.communicate(timeout=60)[1]
    assert router.returncode == 1
    return log.splitlines()[-1]


def test_identities_and_policies(cluster: Cluster) -> None:
    iam, table = cluster.client(service="iam"), make_table(cluster.client(), "guarded")
    identity = cluster.client(service="sts").get_caller_identity()
    assert (identity["Account"], identity["UserId"], identity["Arn"]) == (ACCOUNT, ACCOUNT, ROOT)

    key, role = make_user(iam, "app"), make_role(iam, "worker", allow("sts:AssumeRole", Principal={"AWS": ACCOUNT}))
    assert role["RoleArn"] == f"arn:aws:iam::{ACCOUNT}:role/worker"
    user = client_as(cluster, key)
    assert client_as(cluster, key, "sts").assume_role(**role)["AssumedRoleUser"]["Arn"] == f"arn:aws:sts::{ACCOUNT}:assumed-role/worker/job"
    for account, expected in [(ACCOUNT, "AccessDeniedException"), (DEFAULT, "ok")]:
        conditions = [{"StringEquals": {name: account}} for name in ("aws:PrincipalAccount", "aws:ResourceAccount")]
        for document in [deny_writes(arn_of(table, account)), *(deny_writes("*", Condition=c) for c in conditions)]:
            iam.put_user_policy(UserName="app", PolicyName="limit", PolicyDocument=document)
            assert outcome(user.put_item, TableName=table, Item=ITEM) == expected, document

    policy = deny_writes(arn_of(table), Principal={"AWS": f"arn:aws:iam::{ACCOUNT}:user/app"})
    cluster.client().put_resource_policy(ResourceArn=arn_of(table), Policy=policy)
    wait_for("the table's policy", 30, lambda: outcome(user.put_item, TableName=table, Item=ITEM) == "AccessDeniedException")
    assert outcome(cluster.client().list_tags_of_resource, ResourceArn=arn_of(table, DEFAULT)) == "AccessDeniedException"


def test_streams_triggers_and_exports(cluster: Cluster, buckets: pathlib.Path) -> None:
    db = cluster.client()
    table = make_table(db, "orders", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    description = db.describe_table(TableName=table)["Table"]
    assert description["TableArn"] == arn_of(table)
    assert description["LatestStreamArn"].startswith(f"{arn_of(table)}/stream/")
    db.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    with contextlib.closing(Webhook()) as webhook:
        cluster.tercet("trigger", "create", "hook", "--table", table, "--webhook", webhook.url, "--starting-position", "TRIM_HORIZON",
                       "--data", cluster.data)
        db.put_item(TableName=table, Item=ITEM)
        export = db.export_table_to_point_in_time(TableArn=arn_of(table), S3Bucket="exports", S3BucketOwner=ACCOUNT)["ExportDescription"]
        assert wait_for("the event", 60, webhook.records)[0]["eventSourceARN"] == description["LatestStreamArn"]

    [manifest] = wait_for("the manifest", 60, lambda: list(buckets.glob("exports/**/manifest-summary.json")))
    summary = json.loads(manifest.read_text())
    assert (summary["tableArn"], summary["exportArn"]) == (arn_of(table), export["ExportArn"])


def test_status_and_console(cluster: Cluster) -> None:
    assert status(cluster)["account_id"] == ACCOUNT
    assert f"account id     {ACCOUNT}\n" in cluster.tercet("status", "--data", cluster.data, check=False).stdout
    assert json.loads(Browser(cluster.port + 3).try_sign_in().text)["arn"] == ROOT


@pytest.mark.parametrize("daemon", ["autoadmin", "console", "router"])
@pytest.mark.parametrize("value", ["1234", "1111-2222-33"])
def test_the_option_takes_twelve_digits(daemon: str, value: str) -> None:
    done = subprocess.run([BIN / f"tercet-{daemon}", "--check-config", "--account-id", value], capture_output=True, text=True, check=False)
    assert done.returncode == 2
    assert "must be 12 digits" in done.stderr


def test_a_router_with_another_id_exits(cluster: Cluster) -> None:
    with extra_router(cluster) as router:
        assert f"option={DEFAULT} cluster={ACCOUNT}" in last_words(router)


def test_a_restore_brings_the_id_along(cluster: Cluster, tmp_path: pathlib.Path) -> None:
    make_table(cluster.client(), "restored")
    wait_for_restore_point(cluster.restore_point_age)
    cluster.kill(*(daemon["node"] for daemon in cluster.ps()))
    target = Cluster(tmp_path / "target", cluster.port, {"TERCET_ACCOUNT_ID": "999999999999"})
    shutil.copytree(cluster.data / "archive", target.data / "archive")
    try:
        done = target.tercet("restore", "--data", target.data, "--port", str(target.port))
        assert f"Account id      {ACCOUNT}" in done.stdout
        target.up()
        assert target.client().describe_table(TableName="restored")["Table"]["TableArn"] == arn_of("restored")
        assert not any("has no effect" in log_of(target, node) for node in target.nodes("autoadmin"))
    finally:
        target.discard()


def test_no_policy_is_misread_without_the_system_tables(cluster: Cluster) -> None:
    cluster.up()
    expect_everywhere(cluster, key := make_user(cluster.client(service="iam"), "survivor"), "ok")
    table, victims = plan_outage(cluster)
    cluster.client().put_resource_policy(ResourceArn=arn_of(table), Policy=deny_writes(arn_of(table), Principal="*"))
    extra = Cluster(cluster.data, cluster.port + 31)

    def expect(signer: dict[str, str], expected: str) -> None:
        wait_for("the port", 60, lambda: connectable(extra.port))
        db = client_as(extra, signer)
        wait_for(expected, 60, lambda: outcome(db.put_item, TableName=table, Item=ITEM) == expected)

    with extra_router(cluster, f"--account-id={ACCOUNT}"):  # a new router gets the table's policy from memds
        expect(ROOT_KEY, "AccessDeniedException")
    cluster.kill(*victims)
    time.sleep(2)  # a surviving leader serves the system tables until its lease of one second ends
    with extra_router(cluster, WITH_KEY, f"--account-id={ACCOUNT}"):
        expect(key, "AccessDeniedException")
    with extra_router(cluster, WITH_KEY) as router:
        assert "differs from the account id of the cluster's other routers" in last_words(router)

    # Without a root key, a router does not get the identities from memds, and so cannot check its option at all.
    with extra_router(cluster, f"--account-id={ACCOUNT}"):
        expect(ROOT_KEY, "AccessDeniedException")
    with extra_router(cluster):
        wait_for("the port", 60, lambda: connectable(extra.port))
        db = client_as(extra, ROOT_KEY)
        assert {outcome(db.put_item, TableName=table, Item=ITEM) for _ in range(3)} == {"ServiceUnavailableException"}
