"""`tercet migrate` with changing tables, outdated states, a failing environment, and the least permissions."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

import pytest

import test_migrate
from conftest import BIN, put_all
from migration import MARK, PATIENCE, READY, STREAM, Migration, create, describe, index, scan, sides, stream_view, tags, ttl_attribute
from principals import expect_everywhere
from test_migrate import NO_HOOKS, assert_cutover_refused, assert_equal, fill, key
from test_migrate_check import Disguise
from test_planted import crc32c
from waiting import wait_for

STATE = "tercet-migration"

source, target, old, new = test_migrate.source, test_migrate.target, test_migrate.old, test_migrate.new
migration, other, copied = test_migrate.migration, test_migrate.other, test_migrate.copied


def set_ttl(db, is_enabled):
    db.update_time_to_live(TableName="music", TimeToLiveSpecification={"Enabled": is_enabled, "AttributeName": "expires"})


def expired(name):
    return key(name) | {"expires": {"N": str(int(time.time()) - 60)}}


def has(db, name):
    return "Item" in db.get_item(TableName="music", Key=key(name), ConsistentRead=True)


def copy_state(original, to):
    shutil.copytree(original.directory / STATE, to.directory / STATE)


# ---- tables that change

def test_ttl_that_only_the_old_side_keeps(migration, source, target, old, new):
    fill(old)
    set_ttl(old, True)
    migration.run("copy", "music", *sides(source, target), "--no-follow")
    migration.run("cutover", *NO_HOOKS)
    reverse = migration.start("reverse").wait_until_ready()
    set_ttl(new, False)
    put_all(new, "music", [expired("kept"), key("marker")])
    wait_for("the changes", PATIENCE, lambda: has(old, "marker"))
    reverse.interrupt()
    old.delete_item(TableName="music", Key=key("kept"))  # as its TTL does, sooner or later
    assert_cutover_refused(migration, "TTL")
    set_ttl(old, False)
    assert_cutover_refused(migration, "not verified")
    migration.run("reverse", "--no-follow")
    migration.run("cutover", *NO_HOOKS)
    assert has(old, "kept") and not ttl_attribute(old, "music")


def test_ttl_that_the_source_gains_or_loses(copied, old, new):
    set_ttl(old, True)
    new.put_item(TableName="music", Item=expired("deleted"))  # as in an export from before the source's TTL deleted it
    assert not copied.run("verify").findings
    set_ttl(old, False)
    assert_cutover_refused(copied, "its TTL was changed")
    assert copied.run("copy", "--no-follow").findings == [("extra", "music", key("deleted"))]
    set_ttl(old, True)
    copied.run("cutover", *NO_HOOKS)
    assert ttl_attribute(new, "music") == "expires"


def test_a_comparison_reports_what_only_the_target_expires(migration, source, target, old, new):
    fill(old)
    fill(new)
    set_ttl(new, True)
    old.put_item(TableName="music", Item=expired("kept"))
    assert migration.run("verify", "music", *sides(source, target), code=1).findings == [("missing", "music", key("kept"))]
    assert "Disable TTL" in migration.run("verify", "music", *sides(source, target), "--repair", code=1).stderr


def test_an_index_and_a_stream_that_are_added_later(copied, old, new):
    def add_index(db):
        db.update_table(TableName="music", AttributeDefinitions=[{"AttributeName": "n", "AttributeType": "N"}],
                        GlobalSecondaryIndexUpdates=[{"Create": index("by-n", "n")}])
    add_index(old)
    assert_cutover_refused(copied, "by-n")
    add_index(new)
    new.update_table(TableName="music", StreamSpecification=STREAM | {"StreamViewType": "OLD_IMAGE"})
    assert "keeps its stream of type OLD_IMAGE" in copied.run("cutover", *NO_HOOKS).stderr
    assert scan(new, "music", "by-n") == scan(old, "music")


def test_key_names_with_zero_bytes_on_a_provisioned_table(migration, source, target, old, new):
    names = [f'\0"\\é{label}'.ljust(254, "x") for label in "ab"]
    create(old, "music", dict(zip(names, "BN")), BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5})

    def write(db, n):
        db.put_item(TableName="music", Item={names[0]: {"B": bytes(2048)}, names[1]: {"N": f"{n}{'7' * 37}"}, "\0": {"S": "\0"}})
    write(old, 1)
    assert "copied 1 item." in migration.run("copy", "music", *sides(source, target), "--no-follow", "--enable-stream").stdout
    write(old, 2)
    migration.run("cutover", "--close-stream", *NO_HOOKS)
    write(new, 3)
    migration.run("reverse", "--no-follow")
    assert len(scan(old, "music")) == 3
    assert_equal(old, new)


# ---- a table that the application uses must not become a target

def test_no_copy_after_a_cutover(copied, other, source, target, new):
    copied.run("cutover", *NO_HOOKS)
    new.put_item(TableName="music", Item=key("after"))
    refused = other.run("copy", "music", *sides(source, target), "--no-copy", "--no-follow", code=1)
    assert has(new, "after") and MARK not in tags(new, "music")
    value = re.search(f"{MARK}=(\\S+)\\.$", refused.stderr, re.M)[1]
    new.tag_resource(ResourceArn=describe(new, "music")["TableArn"], Tags=[{"Key": MARK, "Value": value}])
    assert other.run("copy", "music", *sides(source, target), "--no-copy", "--no-follow").findings == [("extra", "music", key("after"))]


def test_a_repair_after_a_cutover(copied, source, target, old, new):
    def assert_refused():
        refused = copied.start("verify", "music", *sides(source, target), "--repair")
        refused.process.wait(PATIENCE)
        assert has(new, "after") and "would undo its writes" in refused.finish(1).stderr
    copied.run("cutover", "--pause", "true", "--switch", "false", code=1)
    new.put_item(TableName="music", Item=key("after"))
    new.untag_resource(ResourceArn=describe(new, "music")["TableArn"], TagKeys=[MARK])  # as the cutover does before it watches
    assert_refused()
    copied.run("cutover", *NO_HOOKS)
    assert_refused()
    assert copied.run("verify", "music", *sides(source, target), code=1).findings == [("extra", "music", key("after"))]
    copied.run("verify", "music", *sides(target, source), "--repair")
    assert has(old, "after")


@pytest.mark.parametrize("tag_count", [1, 50])
def test_a_state_from_before_the_cutover(migration, other, source, target, old, new, tag_count):
    create(old, "music", StreamSpecification=STREAM, Tags=[{"Key": f"t{n}", "Value": ""} for n in range(tag_count)])
    migration.run("copy", "music", *sides(source, target), "--no-follow")
    copy_state(migration, other)
    migration.run("cutover", *NO_HOOKS)
    new.put_item(TableName="music", Item=key("after"))
    assert "another copy of this state" in other.run("verify", code=1).stderr
    assert has(new, "after")


def test_a_state_from_before_the_move_back(copied, other, old, new):
    copied.run("cutover", *NO_HOOKS)
    copy_state(copied, other)
    new.put_item(TableName="music", Item=key("k1"))
    copied.run("reverse", "--no-follow")
    copied.run("cutover", *NO_HOOKS)
    old.delete_item(TableName="music", Key=key("k1"))
    assert "other direction" in other.run("reverse", "--no-follow", code=1).stderr
    assert not has(old, "k1")

    copied.run("reverse", "--no-follow")
    copied.run("cutover", *NO_HOOKS)
    assert not has(new, "k1") and MARK not in tags(new, "music")
    assert_equal(old, new)


def test_weeks_without_a_command(copied, old, new):
    path = copied.directory / STATE / "migration.json"
    state = json.loads(path.read_text())
    for name in ("since_ms", "read_until_ms"):
        state["migration"]["tables"][0][name] -= 21 * 24 * 3600 * 1000
    state["crc32c"] = crc32c(json.dumps(state["migration"], separators=(",", ":")).encode())
    path.write_text(json.dumps(state, separators=(",", ":")))
    status = copied.status()
    assert not status["ready"] and status["tables"][0]["gap"]
    assert_cutover_refused(copied, "23 hours")
    assert READY in copied.run("copy", "--no-follow").stdout and copied.status()["ready"]


# ---- the cutover's environment

def start_cutover(migration, *args, **files):
    return subprocess.Popen([BIN / "tercet", "migrate", "cutover", "--watch-seconds", "0", *args], cwd=migration.directory, env=migration.env, **files)


@pytest.mark.parametrize("sent", [signal.SIGINT, signal.SIGHUP])
def test_writers_are_resumed_when_the_output_is_gone(copied, sent):
    hooks = ("--pause", "touch paused", "--switch", "touch switched", "--resume", "echo resuming && touch resumed")
    with start_cutover(copied, *hooks, "--quiet-seconds", "3600", stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                       preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL)) as cutover:
        try:
            wait_for("the pause", PATIENCE, (copied.directory / "paused").exists)
        finally:
            cutover.stdout.close()
            cutover.send_signal(sent)
    assert cutover.returncode == 130 and (copied.directory / "resumed").exists() and not (copied.directory / "switched").exists()


def test_an_early_enter_does_not_confirm_the_pause(copied):
    keyboard, terminal = os.openpty()
    os.write(keyboard, b"\n")
    with start_cutover(copied, stdin=terminal, stdout=subprocess.PIPE, text=True) as cutover:
        assert any("press Enter" in line for line in cutover.stdout)
        os.write(keyboard, b"\4")  # the end of input
    os.close(keyboard)
    os.close(terminal)
    assert cutover.returncode == 1 and copied.status()["phase"] == "following"


def test_a_state_that_cannot_be_saved(copied, target, new):
    def repair():
        (copied.directory / STATE / "migration.json").rmdir()
        (copied.directory / "saved").rename(copied.directory / STATE / "migration.json")
    obstruct = f"cp {STATE}/migration.json saved; until rm -f {STATE}/migration.json && mkdir {STATE}/migration.json; do :; done"
    failed = copied.run("cutover", "--pause", obstruct, "--switch", "touch switched", "--resume", "true", code=1)
    assert "the writers were resumed" in failed.stderr and not (copied.directory / "switched").exists()
    repair()
    failed = copied.run("cutover", "--pause", "true", "--switch", obstruct, code=1)
    assert f"must use {target.endpoints[0]}" in failed.stderr
    repair()
    assert "Finishing an interrupted cutover" in copied.run("cutover", "--pause", "false", "--switch", "true").stdout


# ---- ordinary clusters

def test_a_global_source(regions, tmp_path):
    first, second = regions
    regions.make_global("music")
    put_all(second.db, "music", [key("replicated")])
    regions.wait_equal("music")
    with Migration(tmp_path) as migration:
        migration.run("copy", "music=moved", *sides(first, second), "--no-follow", "--enable-stream")
        assert "remove --close-stream" in migration.run("cutover", "--close-stream", *NO_HOOKS, code=1).stderr
        assert "in every region" in migration.run("cutover", *NO_HOOKS).stderr
        put_all(second.db, "moved", [key("after")])
        migration.run("reverse", "--no-follow")
    assert len(regions.wait_equal("music")) == 2


def documented_actions():
    """Return the actions that the guide lists for the source and for the target."""
    guide = (pathlib.Path(__file__).resolve().parents[3] / "docs/using/live-migration.md").read_text()
    rows = [line.split("|")[2:4] for line in guide.split("### Permissions")[1].splitlines() if re.match(r"\| (Always|Copy|Cut over) ", line)]
    rows = [(first, first if "The same" in second else second) for first, second in rows]
    return [{action for cell in column for action in re.findall(r"\b(?:[A-Z][a-z]+)+\b", cell)} for column in zip(*rows)]


def test_the_documented_permissions_suffice(regions, tmp_path):
    def allow(user, actions):
        table = f"arn:aws:dynamodb:*:*:table/least-{user}"
        statements = [{"Effect": "Allow", "Action": f"dynamodb:{action}",
                       "Resource": table + ("/stream/*" if action in ("DescribeStream", "GetShardIterator", "GetRecords") else "")} for action in actions]
        iam.put_user_policy(UserName=user, PolicyName="main", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": statements}))
        access = iam.create_access_key(UserName=user)["AccessKey"]
        expect_everywhere(cluster, access, "AccessDeniedException", 60)
        return f"[{user}]\naws_access_key_id = {access['AccessKeyId']}\naws_secret_access_key = {access['SecretAccessKey']}\n"
    cluster, db = regions[0], regions[0].db
    iam, credentials = cluster.client(service="iam"), tmp_path / ".aws/credentials"
    reading, writing = documented_actions()
    credentials.parent.mkdir()
    for user in ("old", "new"):
        iam.create_user(UserName=user)
    create(db, "least-old", Tags=[{"Key": "team", "Value": "shop"}], DeletionProtectionEnabled=True)
    db.update_time_to_live(TableName="least-old", TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})
    put_all(db, "least-old", [key("before")])
    url = cluster.endpoints[0]
    table = ("least-old=least-new", "--from", url, "--from-profile", "old", "--to", url, "--to-profile", "new")
    with Migration(tmp_path, env={}) as migration:
        credentials.write_text(allow("old", reading) + allow("new", writing))
        migration.run("check", *table)
        migration.run("copy", *table, "--enable-stream", "--no-follow")
        migration.run("cutover", "--watch-seconds", "1", *NO_HOOKS)
        put_all(db, "least-new", [key("after")])
        both = (reading | writing) - {"CreateTable"}
        credentials.write_text(allow("old", both) + allow("new", both))
        migration.run("reverse", "--no-follow")
        migration.run("cutover", "--close-stream", *NO_HOOKS)
        assert not any("AccessDenied" in command.stderr for command in migration.commands)
    assert len(scan(db, "least-old")) == 2 and not stream_view(db, "least-new")


def test_a_copy_with_another_state_stops_at_the_cutover(copied, other, source, target):
    second = other.start("copy", "music", *sides(source, target), "--no-copy").wait_until_ready()
    copied.run("cutover", *NO_HOOKS)
    assert "may have been cut over" in second.finish(1).stderr


def test_a_write_behind_empty_pages_is_copied_or_reported(migration, source, target, old, new):
    empty_pages = []

    def get_records(request, real):
        return (200, {"Records": empty_pages.pop(), "NextShardIterator": request["ShardIterator"]}) if empty_pages else real()

    fill(old)
    with Disguise(source, GetRecords=get_records) as slow:
        migration.run("copy", "music", *sides(slow, target), "--no-follow")
        old.put_item(TableName="music", Item=key("hidden"))
        empty_pages.extend([[]] * 75)
        cutover = migration.start("cutover", *NO_HOOKS, "--watch-seconds", "10")
        if cutover.process.wait(PATIENCE) == 0:
            assert_equal(old, new)
        else:
            assert re.search("stray.*hidden", cutover.stdout + cutover.stderr), str(cutover)
