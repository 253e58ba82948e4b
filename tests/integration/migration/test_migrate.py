"""`tercet migrate` between two test clusters: a migration and its reversal under writers, unusual items, and every refusal."""
import json
import re

import pytest

from conftest import put_all, start
from migration import (
    MARK,
    READY,
    STREAM,
    Migration,
    canonical_item,
    create,
    describe,
    difference,
    index,
    scan,
    sides,
    split,
    stream_view,
    tags,
    ttl_attribute,
    wait_for_no_difference,
)
from migration_application import TABLES, Application, create_tables
from test_test_mode import post
from waiting import wait_for

NO_HOOKS = ("--pause", "true", "--switch", "true")


@pytest.fixture(scope="module")
def source(request):
    yield from start(request, "--test")


@pytest.fixture(scope="module")
def target(request, source):
    yield from start(request, "--test")


@pytest.fixture
def old(source):
    assert post(source, "Reset", {"DeleteTables": True})[0] == 200
    return source.client()


@pytest.fixture
def new(target):
    assert post(target, "Reset", {"DeleteTables": True})[0] == 200
    return target.client()


@pytest.fixture
def migration(tmp_path, old, new):
    with Migration(tmp_path / "first") as first:
        yield first


@pytest.fixture
def other(tmp_path):
    """Another state directory."""
    with Migration(tmp_path / "second") as second:
        yield second


@pytest.fixture
def copied(migration, source, target, old):
    """A migration of the table `music` that is ready for the cutover."""
    fill(old)
    assert READY in migration.run("copy", "music", *sides(source, target), "--no-follow").stdout
    return migration


def key(name):
    return {"pk": {"S": name}}


def fill(db, name="music", stream=True):
    create(db, name, **({"StreamSpecification": STREAM} if stream else {}))
    put_all(db, name, [key(f"k{n}") | {"n": {"N": str(n)}} for n in range(30)])


def put_command(cluster, name):
    """Return a shell command that writes an item to `music`."""
    body = json.dumps({"TableName": "music", "Item": key(name)})
    return (f"curl -fsS -o /dev/null --noproxy 127.0.0.1 --aws-sigv4 aws:amz:us-east-1:dynamodb -u any:any -H 'Content-Type: application/x-amz-json-1.0' "
            f"-H 'X-Amz-Target: DynamoDB_20120810.PutItem' -d '{body}' {cluster.endpoints[0]}/")


def fault(cluster, *args):
    return cluster.tercet("fault", *args, "--data", cluster.data).stdout


def assert_equal(old, new, table="music"):
    assert not difference(scan(old, table), scan(new, table))


def assert_cutover_refused(migration, *words):
    """The refusal must come before the application is paused."""
    refused = migration.run("cutover", "--pause", "touch paused", "--switch", "touch switched", code=1)
    assert all(word in refused.output for word in words), str(refused)
    assert not (migration.directory / "paused").exists() and not (migration.directory / "switched").exists()


def definition(db, table):
    described = describe(db, table)
    indexes = {i["IndexName"]: (kind, i["KeySchema"], i["Projection"]) for kind in ("GlobalSecondaryIndexes", "LocalSecondaryIndexes")
               for i in described.get(kind, [])}
    return described["KeySchema"], {a["AttributeName"]: a["AttributeType"] for a in described["AttributeDefinitions"]}, indexes


# ---- migrations that succeed

def test_there_and_back_under_writers(migration, source, target, old, new):
    create_tables(old)
    with Application(old, writers=4, interval=0.05, idle_items=400) as app:
        for cluster, kind, operation in ((source, "throttle", "Scan"), (source, "unprocessed", "BatchGetItem"), (target, "throttle", "BatchWriteItem"),
                                         (target, "unprocessed", "BatchWriteItem"), (target, "error-after-write", "BatchWriteItem")):
            fault(cluster, "add", kind, "--operation", operation, "--count", "2")
        copy = migration.start("copy", *TABLES, *sides(source, target), "--enable-stream").wait_until_ready()
        assert all(f["Fired"] == 2 for cluster in (source, target) for f in post(cluster, "ListFaults", {})[1]["Faults"])
        assert not copy.findings
        for table in TABLES:
            assert definition(new, table) == definition(old, table)
            assert MARK in tags(new, table) and not stream_view(new, table) and not ttl_attribute(new, table)
        assert stream_view(old, "orders") == "NEW_AND_OLD_IMAGES"
        split(source, "accounts")
        app.wait_for_progress()
        status = wait_for("the state to be saved", 60, lambda: (s := migration.status())["ready"] and s)
        assert (status["phase"], status["running"], status["reversed"]) == ("following", True, False)
        assert {(t["source"], t["target"], t["pass"], t["gap"]) for t in status["tables"]} == {(t, t, "verified", False) for t in TABLES}
        copy.interrupt()
        assert not migration.run("verify").findings

        cutover = migration.run("cutover", "--watch-seconds", "1", *app.hooks(new))
        assert "The drain is not proven" in cutover.stdout and re.search(r"Writes were paused for [\d.]+ s", cutover.stdout)
        assert app.hooks_run == ["pause", "switch"] and app.db is new
        assert (tags(new, "accounts"), ttl_attribute(new, "sessions"), stream_view(new, "orders")) == ({"team": "shop"}, "expires", "NEW_AND_OLD_IMAGES")
        status = migration.status()
        assert (status["phase"], status["running"], status["reversed"], status["source"]) == ("switched", False, True, target.endpoints[0])

        app.wait_for_progress()  # these writes precede the command
        reverse = migration.start("reverse").wait_until_ready()
        split(target, "orders")
        app.wait_for_progress()
        reverse.interrupt()
        assert "The drain is proven" in migration.run("cutover", "--close-stream", *app.hooks(old)).stdout
        assert app.hooks_run == ["pause", "switch"] and app.db is old
        assert not any(stream_view(new, table) or MARK in tags(old, table) for table in TABLES)
        app.wait_for_progress()
        app.pause()
        migration.run("reverse", "--no-follow")
        assert not app.differences(old) and not app.differences(new)
        assert scan(old, "orders", "by-state") == scan(new, "orders", "by-state") == scan(new, "orders", "by-total") == scan(old, "orders")


def unusual_items(round_):
    """Return items with every attribute type and with the largest legal sizes. Each round has the same keys and other values."""
    def keyed(pk, sk=b"\0", **attributes):
        return {"pk": {"S": pk}, "sk": {"B": sk}, "round": {"N": str(round_)}, **attributes}
    nested = {"S": "bottom"}
    for level in range(31):
        nested = {"L": [nested]} if level % 2 else {"M": {"m": nested}}
    numbers = ["0", "-1", "1E-130", "-9.9999999999999999999999999999999999999E+125", "1234567890123456789012345678901234567.8"]
    room = 400 * 1024 - len("pk" "big0" "sk" "\0" "round" "v") - 2
    return [
        keyed("types", s={"S": 'é"\\\n\0\u2028😀'}, empty={"S": ""}, b={"B": bytes(range(256))}, no_bytes={"B": b""}, yes={"BOOL": True}, no={"BOOL": False},
              null={"NULL": True}, ss={"SS": ["b", "", "a"]}, ns={"NS": numbers}, bs={"BS": [b"\xff", b"", b"\0"]}, no_list={"L": []}, no_map={"M": {}},
              l={"L": [{"N": n} for n in numbers]}, nested=nested, **{'na"me.\t😀': {"S": "x"}, "n" * 255: {"S": "x"}}),
        keyed("\1" * 2048, b"\xff" * 1024), keyed("😀" * 512, bytes(1024)), keyed('"},\\\n\0'), keyed("types", b"\0\0"),
        keyed("big0", v={"S": "\1" * room}),  # six times as long in JSON
        keyed("big1", v={"B": bytes([round_]) * room}),
        keyed("big2", v={"L": [{"NULL": True}] * 20000}),
    ]


def test_every_type_and_the_largest_items(migration, source, target, old, new):
    create(old, "odd", {"pk": "S", "sk": "B"}, StreamSpecification=STREAM | {"StreamViewType": "NEW_AND_OLD_IMAGES"})
    create(old, "numbers", {"n": "N"}, StreamSpecification=STREAM)
    numbers = [{"n": {"N": n}} for n in ("1.50", "-0", "1E-130", "9.9999999999999999999999999999999999999E+125")]
    put_all(old, "odd", unusual_items(1))
    put_all(old, "numbers", numbers)
    copy = migration.run("copy", "odd=renamed", "numbers", *sides(source, target), "--no-follow", "--read-units", "0")
    assert not copy.findings and not difference(set(map(canonical_item, unusual_items(1))), scan(new, "renamed"))
    assert scan(new, "numbers") == set(map(canonical_item, numbers))

    changed = unusual_items(2)
    put_all(old, "odd", changed)
    deleted = changed.pop(1)
    old.delete_item(TableName="odd", Key={name: deleted[name] for name in ("pk", "sk")})
    old.delete_item(TableName="numbers", Key={"n": {"N": "15E-1"}})
    assert "The drain is proven" in migration.run("cutover", "--close-stream", "--read-units", "0", *NO_HOOKS).stdout
    assert not difference(set(map(canonical_item, changed)), scan(new, "renamed"))
    assert scan(new, "numbers") == set(map(canonical_item, numbers[1:]))
    assert sorted(new.list_tables()["TableNames"]) == ["numbers", "renamed"]


def damage(db):
    """Return the findings that a verification must report."""
    db.put_item(TableName="music", Item=key("k1") | {"n": {"S": "1"}})
    db.delete_item(TableName="music", Key=key("k2"))
    db.put_item(TableName="music", Item=key("surplus"))
    return [("changed", "music", key("k1")), ("extra", "music", key("surplus")), ("missing", "music", key("k2"))]


def test_verify_on_its_own(migration, source, target, old, new):
    for db, members, number in ((old, ["a", "b"], "1.50"), (new, ["b", "a"], "15E-1")):
        fill(db, stream=False)
        db.put_item(TableName="music", Item=key("same") | {"set": {"SS": members}, "n": {"N": number}})
    verify = ("verify", "music", *sides(source, target))
    assert not migration.run(*verify).findings
    expected, before = damage(new), scan(new, "music")
    reported = [json.loads(line) for line in migration.run(*verify, "--json", code=1).stdout.splitlines()]
    assert sorted((f["finding"], f["table"], f["key"]) for f in reported) == expected
    assert scan(new, "music") == before
    assert sorted(migration.run(*verify, "--repair").findings) == expected
    assert_equal(old, new)
    assert not stream_view(old, "music") and not (migration.directory / "tercet-migration").exists()


def test_verify_repairs_a_migration(copied, old, new):
    expected = damage(new)
    assert sorted(copied.run("verify").findings) == expected
    assert_equal(old, new)


# ---- refusals

def test_a_stream_needs_consent(migration, source, target, old, new):
    fill(old, stream=False)
    copy = ("copy", "music", *sides(source, target), "--no-follow")
    assert "--enable-stream" in migration.run(*copy, code=1).stderr
    assert not stream_view(old, "music") and new.list_tables()["TableNames"] == []
    migration.run(*copy, "--enable-stream")
    assert_equal(old, new)


def test_a_target_with_items_needs_no_copy(migration, source, target, old, new):
    fill(old, stream=False)
    fill(new, stream=False)
    expected, before = damage(new), scan(new, "music")
    copy = ("copy", "music", *sides(source, target), "--no-follow", "--enable-stream")
    assert "--no-copy" in migration.run(*copy, code=1).stderr
    assert scan(new, "music") == before and not tags(new, "music") and not stream_view(old, "music")
    assert_cutover_refused(migration)
    assert sorted(migration.run(*copy, "--no-copy").findings) == expected
    assert_equal(old, new)


def test_a_rejected_item_blocks_the_cutover_until_it_is_fixed(migration, source, target, old, new):
    fill(old)
    old.put_item(TableName="music", Item=key("older") | {"genre": {"N": "7"}})
    old.update_table(TableName="music", AttributeDefinitions=[{"AttributeName": "genre", "AttributeType": "S"}],
                     GlobalSecondaryIndexUpdates=[{"Create": index("by-genre", "genre")}])
    copy = migration.run("copy", "music", *sides(source, target), "--no-follow", code=1)
    assert ("rejected", "music", key("older")) in copy.findings and "by-genre" in copy.stdout and READY not in copy.stdout
    assert len(scan(new, "music")) == 30 and not migration.status()["ready"]
    assert_cutover_refused(migration, "reject")
    old.put_item(TableName="music", Item=key("older") | {"genre": {"S": "jazz"}})
    assert READY in migration.run("copy", "--no-follow").stdout
    migration.run("cutover", *NO_HOOKS)
    assert_equal(old, new)


def test_a_replaced_stream_needs_a_verification(copied, old, new):
    old.update_table(TableName="music", StreamSpecification={"StreamEnabled": False})
    damage(old)
    assert_cutover_refused(copied, "stream has been disabled")
    assert "--enable-stream" in copied.run("copy", "--no-follow", code=1).stderr
    old.update_table(TableName="music", StreamSpecification=STREAM)
    assert_cutover_refused(copied, "its stream was replaced")
    assert len(copied.run("copy", "--no-follow").findings) == 3
    assert_equal(old, new)
    copied.run("cutover", *NO_HOOKS)


@pytest.fixture
def forgetful(request):
    """A cluster that keeps a closed shard for one second."""
    yield from start(request, "--test", env={"TERCET_RETENTION_MS": "1000", "TERCET_CHECK_INTERVAL_MS": "200"})


def test_a_trimmed_stream_needs_a_verification(migration, forgetful, target, new):
    old, streams = forgetful.client(), forgetful.client(service="dynamodbstreams")

    def shards():
        return {s["ShardId"] for s in streams.describe_stream(StreamArn=describe(old, "music")["LatestStreamArn"])["StreamDescription"]["Shards"]}
    fill(old)
    migration.run("copy", "music", *sides(forgetful, target), "--no-follow")
    damage(old)
    unread = shards()
    split(forgetful, "music")
    wait_for("the closed shard to expire", 120, lambda: unread - shards(), interval=0.3)
    assert_cutover_refused(migration, "music: changes may be missing", "trimmed")
    status = migration.status()
    assert not status["ready"] and status["tables"][0]["gap"]
    assert len(migration.run("copy", "--no-follow").findings) == 3
    assert_equal(old, new)
    migration.run("cutover", *NO_HOOKS)


def test_one_direction_at_a_time(copied, other, source, target, old, new):
    assert "both directions" in copied.run("reverse", "--no-follow", code=1).stderr
    new.put_item(TableName="music", Item=key("only-new"))
    for backwards in (("copy", "--no-copy", "--enable-stream", "--no-follow"), ("verify", "--repair")):
        assert MARK in other.run(*backwards, "music", *sides(target, source), code=1).stderr
    assert len(scan(old, "music")) == 30 and not stream_view(new, "music")
    new.delete_item(TableName="music", Key=key("only-new"))

    copied.run("cutover", *NO_HOOKS)
    new.put_item(TableName="music", Item=key("after"))
    for forwards in ((), ("music", *sides(source, target))):
        assert "reverse" in copied.run("copy", *forwards, "--no-follow", code=1).stderr
    copied.run("reverse", "--no-follow")
    assert MARK in other.run("copy", "music", *sides(source, target), "--no-copy", "--no-follow", code=1).stderr
    assert len(scan(new, "music")) == 31
    assert_equal(old, new)


def test_one_process_per_state(copied, old, new):
    first = copied.start("copy").wait_until_ready()
    for second in (("copy",), ("verify",), ("cutover", *NO_HOOKS)):
        assert "is using tercet-migration" in copied.run(*second, code=1).stderr
    damage(old)
    wait_for_no_difference(lambda: difference(scan(old, "music"), scan(new, "music")))
    first.kill()
    assert not copied.status()["running"]
    copied.run("copy", "--no-follow")


def test_writers_that_do_not_stop(migration, source, target, old, new):
    create_tables(old)
    with Application(old, writers=2, interval=0.03, idle_items=0) as app:
        migration.run("copy", *TABLES, *sides(source, target), "--enable-stream", "--no-follow")
        hooks = app.hooks(new)
        hooks[hooks.index("--pause") + 1] = "true"
        cutover = migration.run("cutover", *hooks, "--close-stream", "--quiet-seconds", "3", "--drain-seconds", "1", code=1)
        assert app.hooks_run == ["resume"] and "still being written to" in cutover.stderr and "The drain is" not in cutover.stdout
        assert migration.status()["phase"] == "following" and all(stream_view(old, table) and MARK in tags(new, table) for table in TABLES)


def test_a_stray_write_is_reported_and_not_copied(copied, source, new):
    cutover = copied.run("cutover", "--pause", "true", "--switch", put_command(source, "forgotten"), "--watch-seconds", "2", code=1)
    assert cutover.findings == [("stray", "music", key("forgotten"))]
    assert len(scan(new, "music")) == 30 and copied.status()["phase"] == "switched"


def test_failing_hooks(copied, source, target, old, new):
    def hooks_run():
        return (copied.directory / "hooks").read_text().split()

    def hook(name, then):
        return f"--{name}", f"echo {name} >>hooks; {then}"
    failed = copied.run("cutover", *hook("pause", "exit 3"), *hook("switch", "true"), *hook("resume", "true"), code=1)
    assert "--pause" in failed.stderr and hooks_run() == ["pause", "resume"] and copied.status()["phase"] == "following"

    # A switch that fails may have moved some clients, so the old side must not resume, and nothing may overwrite the new one.
    failed = copied.run("cutover", *hook("pause", put_command(source, "last")), *hook("switch", f"{put_command(target, 'k1')}; exit 3"),
                        *hook("resume", "true"), code=1)
    assert "--switch" in failed.stderr and hooks_run()[2:] == ["pause", "switch"] and copied.status()["phase"] == "switching"
    for refused in (("copy", "--no-follow"), ("verify",), ("reverse", "--no-follow")):
        assert "cutover" in copied.run(*refused, code=1).stderr
    copied.run("cutover", *NO_HOOKS)
    copied.run("reverse", "--no-follow")
    assert {canonical_item(key("k1")), canonical_item(key("last"))} <= scan(new, "music")
    assert_equal(old, new)
