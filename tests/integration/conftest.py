"""Fixtures: a local cluster of real daemons in a scratch folder, and clients for it."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

import boto3
import botocore.config
import pytest

from waiting import poll, wait_for

# Test files import helpers from each other by their bare names, so file names must be unique across the subdirectories.
sys.path.extend(sorted({str(p.parent) for p in pathlib.Path(__file__).resolve().parent.glob("*/test_*.py")}))

BIN = pathlib.Path(os.environ["TERCET_BIN"])
KEY, SECRET, REGION = "tercet", "tercet-local-secret", "us-east-1"
# A test that replaces a program's environment must keep these, or a sanitizer's report is lost.
SANITIZER_ENV = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
# `tercet upgrade` rolls back if the canaries become slow, which they do when another test keeps the shared disk busy.
NO_SYNC_ENV = {"TERCET_TEMPORARY_DATA": "true"}
# The zone whose daemons are killed as soon as a cluster has started. Only zone c has no daemon of which there is just one.
DOWN_ZONE = "c" if os.environ.get("TERCET_TEST_ZONE_DOWN") == "1" else None


def free_base(clusters=1):
    """A first port whose whole range of a local cluster is free; runs side by side begin their search at different places.
    TERCET_TEST_PORTS=FIRST-LAST: within these."""
    first, last = (int(p) for p in os.environ.get("TERCET_TEST_PORTS", "10000-29999").split("-"))
    slots = (last + 1 - first) // 400 - (clusters - 1)
    for i in range(slots):
        base = first + (os.getpid() + i) % slots * 400
        ports = [base + 400 * n + block + i for n in range(clusters) for block in (0, 100, 200) for i in range(32)]
        if all(connectable(p) is False for p in ports):
            return base
    raise RuntimeError("no free port range")


def connectable(port):
    with socket.socket() as s:
        s.settimeout(0.5)
        return s.connect_ex(("127.0.0.1", port)) == 0


class Cluster:
    name = REGION

    def __init__(self, data, port, env=None):
        self.data, self.port, self.env = pathlib.Path(data), port, {**os.environ, **(env or {})}
        self.endpoints = [f"http://127.0.0.1:{port}", f"http://127.0.0.1:{port + 1}"]

    def tercet(self, *args, check=True):
        done = subprocess.run([BIN / "tercet", *args], capture_output=True, text=True, timeout=120, env=self.env)
        if check and done.returncode != 0:
            print(done.stdout, done.stderr)  # CalledProcessError does not show them
            done.check_returncode()
        return done

    def up(self, *args):
        done = self.tercet("local", "up", "--data", self.data, "--port", str(self.port), *args, check=False)
        assert done.returncode == 0, done.stderr + self.logs()
        if DOWN_ZONE:
            self.wait_for_directory()
            self.kill(*self.down_zone_nodes())
        return done.stdout

    def down_zone_nodes(self):
        return [d["node"] for d in self.ps() if d["zone"] == DOWN_ZONE]

    @contextlib.contextmanager
    def all_zones(self):
        """Run the daemons of DOWN_ZONE during a command whose purpose is to check every node."""
        nodes = self.down_zone_nodes()
        for node in nodes:
            self.one("start", node)
            self.wait_until_listening(node)
        if nodes:
            self.settle()
        yield
        self.kill(*nodes)

    def down(self):
        self.tercet("local", "down", "--data", self.data, check=False)

    def discard(self):
        """Kill the daemons and delete their data. A graceful stop takes up to 20 s if the test has left no quorum."""
        if os.environ.get("TERCET_TEST_CLEAN_EXIT") == "1":  # a killed daemon writes no coverage counters
            self.down()
        with contextlib.suppress(json.JSONDecodeError, ProcessLookupError):  # down() stops whatever remains
            for daemon in self.ps():
                if daemon["running"]:
                    os.kill(daemon["pid"], signal.SIGKILL)
        self.down()
        shutil.rmtree(self.data, ignore_errors=True)

    def ps(self):
        return json.loads(self.tercet("local", "ps", "--json", "--data", self.data, check=False).stdout)

    def one(self, verb, node):
        self.tercet("local", verb, node, "--data", self.data)

    def kill(self, *nodes):
        """kill -9 of every node named at the same moment."""
        pids = [d["pid"] for d in self.ps() if d["node"] in nodes and d["running"]]
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        wait_for("the daemons to exit", 60, lambda: not any(d["running"] and d["pid"] in pids for d in self.ps()), interval=0.02)

    def pid(self, node):
        return next(d["pid"] for d in self.ps() if d["node"] == node)

    def nodes(self, daemon):
        return [d["node"] for d in self.ps() if d["daemon"] == f"tercet-{daemon}"]

    def wait_until_listening(self, node):
        """Wait for the admin port of a daemon that was just started."""
        def responds():
            try:
                return self.status(node)
            except OSError:
                return None
        wait_for(f"{node} to listen", 60, responds)

    def status(self, node):
        """The daemon's own /status."""
        port = next(d["admin_port"] for d in self.ps() if d["node"] == node)
        return json.loads(http_get(port, "/status"))

    def metrics(self, node):
        port = next(d["admin_port"] for d in self.ps() if d["node"] == node)
        values = {}
        for line in http_get(port, "/metrics").splitlines():
            if line and not line.startswith("#"):
                name, value = line.rsplit(" ", 1)
                values[name] = float(value)
        return values

    def replicas(self, table):
        """(node, /status entry) of every replica of the table."""
        ports = [(d["node"], d["admin_port"]) for d in self.ps() if d["daemon"] == "tercet-storage" and d["zone"] != DOWN_ZONE]
        return [(n, r) for n, port in ports for r in json.loads(http_get(port, "/status"))["replicas"] if r["table"] == table]

    def partitions(self):
        """Rows of `tercet partitions --json`: every replica that a living node reports."""
        return json.loads(self.tercet("partitions", "--json", "--data", self.data, check=False).stdout or "[]")

    def copies(self, gone=()):
        """{gid: (durable logs, storage replicas)}: members on nodes that are not gone, heard by their leader within 2.5 s."""
        rows = self.partitions()
        out = {r["gid"]: [0, 0] for r in rows}
        for r in rows:
            counts = r["node"] not in gone and r["silent_s"] is not None and r["silent_s"] < 2.5 and r["kind"] != "learner"
            out[r["gid"]][0] += counts
            out[r["gid"]][1] += counts and r["kind"] == "storage" and r["state"] == "ok"
        return out

    def wait_for_directory(self):
        """Wait until autoadmin has recorded the nodes. Until then, it knows only the stopped nodes of the system group."""
        wait_for("the node directory", 60, lambda: any(self.status(n)["directory_version"] for n in self.nodes("autoadmin")))

    def settle(self):
        """Wait for the canaries' tables and three copies of every group: what is being made while two nodes go may need both back."""
        names = {f"tercet-canary-{zone}" for zone in "abc"}

        def settled():
            tables = json.loads(self.tercet("tables", "--all", "--json", "--data", self.data, check=False).stdout or "[]")
            active = {t["name"] for t in tables if t["status"] == "ACTIVE"}
            return names <= active and all(c == [3, 3] for c in self.copies().values())
        wait_for("the canaries' tables, three copies of every group", 60, settled)

    def scrub(self, gid=0):
        """Exit status and groups of `tercet scrub --json`."""
        done = self.tercet("scrub", "--json", "--group", str(gid), "--data", self.data, check=False)
        assert done.stdout, done.stderr
        return done.returncode, json.loads(done.stdout)

    def expect_alerts(self, *alerts, seconds=40):
        """Wait until `tercet status` fails with all of these problems at once."""
        problems = []

        def reported():
            done = self.tercet("status", "--json", "--data", self.data, check=False)
            problems[:] = json.loads(done.stdout)["problems"]
            return done.returncode == 1 and set(alerts) <= {p["alert"] for p in problems}
        assert poll(seconds, reported, interval=0.3), f"`tercet status` does not report {alerts}: {[(p['alert'], p['text']) for p in problems]}"

    def wait_until_archived(self, seconds=60):
        """Wait until every replica knows that the entries it has committed so far are archived."""
        def replicas():
            return [r for node in self.nodes("storage") for r in self.status(node)["replicas"]]
        goals = commit_indexes(replicas())
        assert poll(seconds, lambda: not unarchived(replicas(), goals)), \
            f"after {seconds} s, the archive does not have {goals}: {unarchived(replicas(), goals)}"

    def restore_point_age(self):
        """Return the age of the latest restore point in seconds, or None if it is unknown."""
        return json.loads(self.tercet("status", "--json", "--data", self.data, check=False).stdout)["restore_point_age_s"]

    def client(self, router=0, service="dynamodb", **config):
        options = {"retries": {"mode": "standard", "max_attempts": 10}, "read_timeout": 15, "connect_timeout": 3}
        options.update(config)
        return resend_transactions(boto3.client(service, endpoint_url=self.endpoints[router], region_name=self.name, aws_access_key_id=KEY,
                                                aws_secret_access_key=SECRET, config=botocore.config.Config(**options)))

    def logs(self, lines=15):
        out = []
        for log in sorted((self.data / "log").glob("*.log")):
            tail = log.read_text(errors="replace").splitlines()[-lines:]
            out.append(f"--- {log.name}\n" + "\n".join(tail))
        return "\n".join(out)


def resend_transactions(client):
    """Resend a transaction after TransactionInProgressException, even if the client retries nothing else.

    A slow transaction gets that response if its leader changes, and autoadmin may move a leader during any test."""
    def delay(response, attempts, **_):
        is_in_progress = response and response[1].get("Error", {}).get("Code") == "TransactionInProgressException"
        return 0.05 if is_in_progress and attempts < 3 else None

    client.meta.events.register("needs-retry.dynamodb", delay)
    return client


def commit_indexes(replicas):
    """Return {gid: highest commit index} for these /status entries."""
    return {r["gid"]: r["commit"] for r in sorted(replicas, key=lambda r: r["commit"])}


def unarchived(replicas, goals=None):
    """Return the /status entries that do not show their group as archived up to goals[gid], by default its commit index.

    The entry of an election is archived only together with a later entry. Balancing can add one to an idle group at any
    time, so a goal also counts as reached once the leader has nothing else to archive."""
    goals = dict(commit_indexes(replicas) if goals is None else goals)
    for r in replicas:
        if r["serving"] and not r["archive_waits"] and r["archived"] < goals.get(r["gid"], 0) <= r["commit"]:
            goals[r["gid"]] = r["archived"]
    return [r for r in replicas if r["archived"] < goals.get(r["gid"], 0)]


def put_all(db, table, items):
    """Write the items in batches, and resend those that a busy node leaves unprocessed."""
    for first in range(0, len(items), 25):
        requests = {table: [{"PutRequest": {"Item": item}} for item in items[first:first + 25]]}
        while requests:
            requests = db.batch_write_item(RequestItems=requests)["UnprocessedItems"]


def count_rows(db, table, index=None):
    """Count the rows with a new paginator. One that is iterated again starts at its last page."""
    pages = db.get_paginator("scan").paginate(TableName=table, Select="COUNT", **({"IndexName": index} if index else {"ConsistentRead": True}))
    return sum(page["Count"] for page in pages)


def http_get(port, path):
    import urllib.request
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=5) as answer:
        return answer.read().decode()


def file_sizes(folder):
    """{path: bytes} of the files below a folder in which daemons work: what goes while it is walked is left out."""
    sizes = {}
    for path in (pathlib.Path(parent, name) for parent, _, names in os.walk(folder) for name in names):
        with contextlib.suppress(FileNotFoundError):
            sizes[path] = path.stat().st_size
    return sizes


def make_table(db, name, sort=None, wait=True, **kwargs):
    attributes = [{"AttributeName": "pk", "AttributeType": "S"}]
    keys = [{"AttributeName": "pk", "KeyType": "HASH"}]
    if sort:
        attributes.append({"AttributeName": "sk", "AttributeType": sort})
        keys.append({"AttributeName": "sk", "KeyType": "RANGE"})
    kwargs.setdefault("BillingMode", "PAY_PER_REQUEST")
    answer = db.create_table(TableName=name, AttributeDefinitions=attributes, KeySchema=keys, **kwargs)
    assert answer["TableDescription"]["TableStatus"] == "CREATING"
    if wait:
        wait_for(f"{name} is ACTIVE", 60, lambda: db.describe_table(TableName=name)["Table"]["TableStatus"] == "ACTIVE", interval=0.05)
    return name


def start(request, *args, env=None):
    """A cluster for a fixture; env: daemons' options as TERCET_OPTION_NAME."""
    data = tempfile.mkdtemp(prefix="tercet-test-")
    cluster = Cluster(data, free_base(), env)
    try:
        cluster.up(*args)
        yield cluster
        if request.session.testsfailed:
            print(cluster.logs())
    finally:
        cluster.discard()


@pytest.fixture(scope="session")
def cluster(request):
    """Shared by tests that do no harm to it."""
    yield from start(request)


@pytest.fixture(scope="session")
def old_split(cluster):
    """(gid of a group that was split when the first test asked for this, its table); its replicas go 30 s later."""
    name = make_table(cluster.client(), "t-old-split")
    gid = min(r["gid"] for _, r in cluster.replicas(name))
    cluster.client().put_item(TableName=name, Item={"pk": {"S": "before"}})
    cluster.tercet("split", str(gid), "--data", cluster.data)
    return gid, name


@pytest.fixture
def own_cluster(request):
    """For tests that kill daemons and damage disks."""
    for cluster in start(request):
        cluster.wait_for_directory()
        yield cluster


@pytest.fixture
def unsynced_cluster(request):
    """For tests that run `tercet upgrade`: its latency does not depend on the disk."""
    for cluster in start(request, env=NO_SYNC_ENV):
        cluster.wait_for_directory()
        yield cluster


@pytest.fixture
def six_nodes(request):
    """Two storage nodes per zone: groups can heal."""
    yield from start(request, "--nodes-per-zone", "2")


def start_regions(*args):
    import local_regions  # it imports this module
    return local_regions.start_regions(*args)


@pytest.fixture(scope="module")
def shared_regions(request):
    yield from start_regions(request, 2)


@pytest.fixture
def regions(shared_regions):
    """Two regions that the tests of a file share. The previous test may have just restored a link or started a replicator."""
    shared_regions.wait_connected()
    yield shared_regions
    shared_regions.link("restore")


@pytest.fixture
def own_regions(request):
    yield from start_regions(request, 2)


@pytest.fixture
def three_regions(request):
    yield from start_regions(request, 3)


@pytest.fixture
def db(cluster):
    return cluster.client()


@pytest.fixture
def table(db, request):
    name = "t-" + "".join(c if c.isalnum() else "-" for c in request.node.name)[:60]
    return make_table(db, name, sort="S")
