"""Migrates from Tercet and from dynoxide, and back, under writers and faults, and kills the command in every phase."""
import contextlib
import itertools
import json
import pathlib
import re

import pytest

from conftest import REGION, start
from gate import Gate
from migration import (
    MARK,
    STREAM,
    Migration,
    create,
    describe,
    difference,
    scan,
    sides,
    split,
    stream_view,
    tags,
    ttl_attribute,
    wait_for_no_difference,
)
from migration_application import TABLES, Application, create_tables, is_short_lived
from migration_servers import Dynoxide, ExpiringCredentials
from principals import client_as, make_user, outcome
from waiting import wait_for

GUIDE = pathlib.Path(__file__).resolve().parents[3] / "docs/using/live-migration.md"


@pytest.fixture
def target(request):
    yield from start(request)


@pytest.fixture(params=["tercet", "dynoxide"])
def source(request, target):
    if request.param == "tercet":
        yield from start(request)
    else:
        with Dynoxide() as dynoxide:
            yield dynoxide


def documented_actions():
    """Return the actions in the guide's table of permissions."""
    rows = re.findall(r"^\|.*?\|(.*)", GUIDE.read_text().split("### Permissions")[1], re.M)
    return sorted({f"dynamodb:{action}" for action in re.findall(r"\b(?:Scan|(?:[A-Z][a-z]+){2,})\b", "".join(rows))})


class Side:
    """A server as the test reaches it, and as the command does: through a gate that throttles, with credentials that expire."""

    def __init__(self, server, name, directory, stack):
        self.server, self.db, self.is_tercet = server, server.client(max_pool_connections=32), not isinstance(server, Dynoxide)
        self.gate = stack.enter_context(Gate(server))
        self.serials = itertools.count()
        if self.is_tercet:
            user = make_user(server.client(service="iam"), "migration", documented_actions())
            self.sts = client_as(server, user, service="sts")
            wait_for("the user's key", 60, lambda: outcome(self.sts.get_session_token) == "ok")
        stack.enter_context(ExpiringCredentials(directory / f"{name}.json", self.gate, self.issue))
        self.profile = f"[profile {name}]\nregion = {REGION}\ncredential_process = cat {directory}/{name}.json\n"

    def issue(self):
        if self.is_tercet:
            return self.sts.get_session_token()["Credentials"]
        return {"AccessKeyId": f"ASIA{next(self.serials):016}", "SecretAccessKey": "secret", "SessionToken": "token"}

    def split(self, table):
        if self.is_tercet:
            split(self.server, table)


class Scenario:
    def __init__(self, migration, app, old, new):
        self.migration, self.app, self.old, self.new = migration, app, old, new

    def start(self, *args):
        for side in (self.old, self.new):
            side.gate.throttle(2)
        return self.migration.start(*args)

    def kill_at(self, args, side, operation, until=lambda: True, **trap):
        """Kill the command while it waits for a response, and once until() holds."""
        with side.gate.holding(operation, **trap) as held:
            command = self.start(*args)
            command.wait_for(f"a request for {operation}", lambda: held)
            command.wait_for(f"progress before {operation}", until)
            command.kill()

    def accounts(self):
        """Return the saved progress of the largest table."""
        return next(table for table in self.migration.status()["tables"] if table["source"] == "accounts")

    def assert_converges(self, leader, follower):
        """Pause the writers while the command follows. The tables must become equal, and match the ledger."""
        self.app.pause()
        if leader.is_tercet:
            wait_for("the short-lived items to expire", 120, lambda: not any(map(is_short_lived, scan(leader.db, "sessions"))), interval=0.5)
        wait_for_no_difference(lambda: "".join(difference(scan(leader.db, table), scan(follower.db, table)) for table in TABLES))
        assert not self.app.differences(follower.db)
        wait_for_no_difference(lambda: difference(scan(leader.db, "orders"), scan(follower.db, "orders", "by-state")))
        self.app.resume()

    def prepare(self):
        copy = ("copy", *TABLES, *sides(self.old.gate, self.new.gate), "--from-profile", "old", "--to-profile", "new", "--enable-stream")
        self.kill_at(copy, self.new, "CreateTable", skip=1, applied=True)
        assert self.migration.status()["phase"] == "preparing"
        self.kill_at(copy, self.old, "UpdateTable", applied=True)

    def copy_and_verify(self):
        def of_accounts(body):
            return "accounts" in body["RequestItems"]

        def kill_within(scan_pass, side):
            """Only the even segments proceed, so that the state has a part of the pass."""
            self.kill_at(copy, side, "Scan", lambda: (t := self.accounts())["pass"] == scan_pass and t["scanned"] > 0,
                         matches=lambda body: body["TableName"] == "accounts" and body.get("Segment", 0) % 2)
        copy = ("copy", "--enable-stream")
        kill_within("copy", self.old)
        self.old.split("accounts")
        self.kill_at(copy, self.new, "BatchWriteItem", matches=of_accounts, skip=20, applied=True)
        self.new.split("accounts")
        self.kill_at(copy, self.new, "BatchGetItem", lambda: self.accounts()["pass"] == "verify-source", matches=of_accounts)
        kill_within("verify-source", self.old)
        kill_within("verify-target", self.new)
        assert not [finding for command in self.migration.commands for finding in command.findings], "the verification had to repair the copy"

    def follow(self, verb, leader, follower):
        self.kill_at((verb,), follower, "BatchWriteItem", skip=3, applied=True)
        self.app.wait_for_progress()
        leader.split("orders")  # the shard closes while nothing reads it
        command = self.start(verb).wait_until_ready()
        keys = [len(side.gate.keys) for side in (leader, follower)]
        leader.split("accounts")
        follower.split("orders")
        command.wait_for("new credentials on both sides", lambda: all(len(s.gate.keys) >= n + 2 for s, n in zip((leader, follower), keys)))
        gate = self.new.gate
        refused = gate.counts["ExpiredTokenException"]
        self.new.server.tercet("encryption", "revoke-sessions", "--data", self.new.server.data)
        command.wait_for("a session to end before its time", lambda: gate.counts["ExpiredTokenException"] > refused)
        self.assert_converges(leader, follower)
        self.app.wait_for_progress()
        assert not command.kill().findings

    def fail_to_cut_over(self, verb, leader, follower):
        app = self.app
        self.kill_at(("cutover", *app.hooks(follower.db)), leader, "GetRecords", matches=lambda _: app.is_paused)
        assert app.hooks_run == ["pause"]
        app.resume()
        app.wait_for_progress()

        closing = ("cutover", "--close-stream", *app.hooks(follower.db))
        if not leader.is_tercet:  # its closed stream cannot be read
            assert "The drain is proven" not in self.migration.run(*closing, "--drain-seconds", "20", code=1).stdout
            assert app.hooks_run == ["pause", "resume"]
            self.migration.run(verb, "--enable-stream", "--no-follow")
        self.kill_at(closing, leader, "UpdateTable", applied=True)
        wait_for("the stream to be disabled", 60, lambda: describe(leader.db, "accounts")["TableStatus"] == "ACTIVE")
        assert not stream_view(leader.db, "accounts")
        app.resume()  # no stream has these writes
        unrecorded = app.add_account(f"unrecorded-{verb}")
        app.wait_for_progress()
        assert "--enable-stream" in self.migration.run("cutover", *app.hooks(follower.db), code=1).stderr
        assert "switch" not in app.hooks_run
        assert ("missing", "accounts", unrecorded) in self.migration.run(verb, "--enable-stream", "--no-follow").findings

    def cut_over(self, leader, follower):
        """The application compares the new side with its ledger when it switches."""
        app, cutover = self.app, ("cutover", *(["--close-stream"] if leader.is_tercet else ["--watch-seconds", "2"]))
        app.on_hook["switch"] = lambda: self.migration.commands[-1].process.kill()
        killed = self.migration.run(*cutover, *app.hooks(follower.db), code=-9)
        assert ("The drain is proven" if leader.is_tercet else "The drain is not proven") in killed.stdout
        assert app.db is follower.db and self.migration.status()["phase"] == "switching"
        app.wait_for_progress()
        writes = follower.gate.counts["BatchWriteItem"]
        self.kill_at((*cutover, *app.hooks(follower.db)), follower, "UntagResource", applied=True)
        self.migration.run(*cutover, *app.hooks(follower.db))
        assert follower.gate.counts["BatchWriteItem"] == writes and self.migration.status()["phase"] == "switched"
        assert ttl_attribute(follower.db, "sessions") == "expires" and not any(MARK in tags(follower.db, table) for table in TABLES)
        app.wait_for_progress()


def test_there_and_back(source, target, tmp_path):
    with contextlib.ExitStack() as stack:
        old, new = Side(source, "old", tmp_path, stack), Side(target, "new", tmp_path, stack)
        (tmp_path / "config").write_text(old.profile + new.profile)
        migration = stack.enter_context(Migration(tmp_path, {"AWS_CONFIG_FILE": str(tmp_path / "config")}))
        create_tables(old.db)
        # Each write to dynoxide scans all records of its table's stream, so it cannot sustain the higher rate for minutes.
        app = stack.enter_context(Application(old.db, writers=16, interval=0.2 if old.is_tercet else 0.6, idle_items=5000))
        scenario = Scenario(migration, app, old, new)
        scenario.prepare()
        scenario.copy_and_verify()
        for verb, leader, follower in (("copy", old, new), ("reverse", new, old)):
            scenario.follow(verb, leader, follower)
            scenario.fail_to_cut_over(verb, leader, follower)
            scenario.cut_over(leader, follower)
        app.pause()
        assert not app.differences(old.db)
        assert all(side.gate.counts["ProvisionedThroughputExceededException"] for side in (old, new))


def test_a_write_that_lands_late_is_corrected(target, tmp_path):
    def item(version):
        return {"pk": {"S": "a"}, "version": {"N": str(version)}}

    def copied():
        return db.get_item(TableName="copy", Key={"pk": {"S": "a"}}, ConsistentRead=True).get("Item")
    db = target.client()
    create(db, "late", StreamSpecification=STREAM)
    with Gate(target) as gate, Migration(tmp_path) as migration:
        copy = migration.start("copy", "late=copy", *sides(target, gate), "--late-write-seconds", "20").wait_until_ready()
        with gate.holding("BatchWriteItem") as held:
            db.put_item(TableName="late", Item=item(1))
            copy.wait_for("the write", lambda: held)
        db.put_item(TableName="late", Item=item(2))
        copy.wait_for("the newer item", lambda: copied() == item(2))
        status, body = gate.forward(held[0])
        assert status == 200 and not json.loads(body)["UnprocessedItems"]
        copy.interrupt()
        migration.run("cutover", "--pause", "true", "--switch", "true", "--late-write-seconds", "20")
        assert copied() == item(2)


def test_a_batch_that_exceeds_the_request_limit(target, tmp_path):
    """These items are legal in one batch by their size, but are over 16 MB of JSON."""
    db = target.client()
    create(db, "wide", StreamSpecification=STREAM)
    with Migration(tmp_path) as migration:
        migration.run("copy", "wide=copy", *sides(target, target), "--no-follow")
        for n in range(8):
            db.put_item(TableName="wide", Item={"pk": {"S": f"k{n}"}, "v": {"S": "\1" * 400_000}})
        migration.run("cutover", "--read-units", "0", "--pause", "true", "--switch", "true")
    assert not difference(scan(db, "wide"), scan(db, "copy"))
