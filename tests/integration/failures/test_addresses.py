"""A node's identity does not depend on its address. Nodes can restart at other addresses, and new nodes are discovered through a known one."""
import contextlib
import json
import os
import signal
import subprocess
import time

import boto3
import botocore.config
import pytest

from conftest import BIN, KEY, REGION, SECRET, Cluster, free_base, make_table, wait_for
from test_console_endpoints import Browser

SERVED_S = 10
STORAGE = ("storage-a", "storage-b", "storage-c")


class ByHand:
    """Daemons started manually, as an operator would. Each node has a fixed name and data directory, but arbitrary ports."""

    def __init__(self, folder, prefix=()):
        self.folder, self.base, self.running, self.rpc, self.prefix = folder, free_base(), {}, {}, list(prefix)
        self.next = self.base + 10

    def port(self):
        self.next += 1
        return self.next

    def start(self, daemon, node, *args, host="127.0.0.1"):
        self.rpc[node] = f"{host}:{self.port()}"
        log = open(self.folder / f"{node}.log", "a")
        args = [*self.prefix, BIN / f"tercet-{daemon}", "--node", node, "--zone", node.split("-")[1][0], "--data", self.folder / node,
                "--rpc-listen", self.rpc[node], "--admin-listen", f"127.0.0.1:{self.port()}", *args]
        self.running[node] = subprocess.Popen(args, stdout=log, stderr=log)

    def stop(self, *nodes, by=signal.SIGTERM):
        for node in nodes:
            self.running[node].send_signal(by)
        for node in nodes:
            assert self.running.pop(node).wait(20) is not None

    @contextlib.contextmanager
    def paused(self, node):
        daemon = self.running[node]
        daemon.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, daemon.pid, os.WSTOPPED)
        try:
            yield
        finally:
            daemon.send_signal(signal.SIGCONT)

    def storage(self, node, **kwargs):
        self.start("storage", node, "--memds", self.rpc["memds-a"], **kwargs)

    def nodes(self, seed):
        """Return the names of the reachable storage nodes, discovered through `seed`."""
        done = subprocess.run([BIN / "tercet", "nodes", "--json", "--storage", seed], capture_output=True, text=True)
        return sorted(n["node"] for n in json.loads(done.stdout or "[]") if n["answers"])

    def log(self, node):
        return (self.folder / f"{node}.log").read_text()


def begin(c):
    c.start("memds", "memds-a")
    for zone in "abc":
        c.storage(f"storage-{zone}")
    c.start("gac", "gac-a")
    c.start("autoadmin", "autoadmin-a", "--storage", f"{c.rpc['storage-b']},{c.rpc['memds-a']}")
    c.start("router", "router-a", "--memds", c.rpc["memds-a"], "--gac", c.rpc["gac-a"], "--http-listen", f"127.0.0.1:{c.base}")


def end(c):
    for daemon in c.running.values():
        daemon.kill()
        daemon.wait()


@pytest.fixture
def hand(tmp_path):
    c = ByHand(tmp_path)
    try:
        begin(c)
        yield c
    finally:
        end(c)


class ByName(ByHand):
    """Storage nodes are addressed by host names that resolve to a different address after each start."""

    def __init__(self, folder):
        self.hosts = folder / "hosts"
        self.places, self.named = {}, {}
        self.hosts.write_text("127.0.0.1 localhost\n")
        script = f"mount --bind {self.hosts} /etc/hosts && exec \"$@\""
        super().__init__(folder, ["unshare", "--mount", "bash", "-c", script, "-"])

    def storage(self, node, **_):
        number = int(self.places.get(node, f"127.0.0.{10 + len(self.places)}").split(".")[-1]) + 20
        self.places[node] = f"127.0.0.{number}"
        self.hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{a} {n}.internal\n" for n, a in self.places.items()))
        port = self.named.get(node) or self.port()
        self.named[node] = port
        self.start("storage", node, "--memds", self.rpc["memds-a"], "--rpc-listen", f"{self.places[node]}:{port}", "--rpc-advertise", f"{node}.internal:{port}")
        self.rpc[node] = f"{node}.internal:{port}"


def client(hand):
    config = botocore.config.Config(retries={"total_max_attempts": 1}, connect_timeout=1, read_timeout=12)
    return boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{hand.base}", region_name=REGION, aws_access_key_id=KEY,
                        aws_secret_access_key=SECRET, config=config)


def served(db, stamp, seconds=SERVED_S):
    """Return the seconds until a write and a strongly consistent read succeed."""
    began = time.time()

    def once():
        try:
            db.put_item(TableName="things", Item={"pk": {"S": "stamp"}, "at": {"N": str(stamp)}})
            return db.get_item(TableName="things", Key={"pk": {"S": "stamp"}}, ConsistentRead=True)["Item"]["at"]["N"] == str(stamp)
        except Exception as e:
            return not str(e)
    wait_for(f"{stamp}: served", seconds, once)
    return time.time() - began


def wait_for_table(db, name):
    def made():
        try:
            return make_table(db, name)
        except Exception:
            return None
    wait_for("a table can be created", 20, made)


def moves(hand):
    db = client(hand)
    wait_for_table(db, "things")
    served(db, 0)
    took = []
    for stamp, moved in enumerate((["storage-a"], ["storage-a", "storage-b"], ["storage-a", "storage-b", "storage-c"]), 1):
        hand.stop(*moved)
        for node in moved:
            hand.storage(node)
        took.append(served(db, stamp))
    print("one, two, three nodes at other addresses: served after", ", ".join(f"{s:.1f} s" for s in took))


def test_nodes_restart_at_other_addresses(hand):
    moves(hand)
    db = client(hand)
    # autoadmin follows the changes: it places a table, and uses a new node that is in no other node's configuration.
    make_table(db, "more")
    hand.storage("storage-a2")
    wait_for("the new node is found", 20, lambda: "storage-a2" in hand.nodes(hand.rpc["storage-c"]))
    assert hand.nodes(hand.rpc["storage-c"]) == ["storage-a", "storage-a2", "storage-b", "storage-c"]


def test_a_stopped_node_is_remembered_if_discovery_is_late(hand):
    """The first seed is a new node that knows no others, so autoadmin reaches the catalog while it knows only its seeds."""
    db = client(hand)
    wait_for_table(db, "before")
    hand.stop("autoadmin-a", "storage-c")
    hand.start("storage", "storage-a2")
    wait_for("the new node", 20, lambda: hand.nodes(hand.rpc["storage-a2"]))
    hand.start("autoadmin", "autoadmin-a", "--storage", ",".join(hand.rpc[f"storage-{n}"] for n in ("a2", "a", "b")))
    wait_for_table(db, "after")


def check_that_storage_c_is_shown_as_unreachable(hand, seed):
    def tercet(*args):
        return subprocess.run([BIN / "tercet", *args, "--storage", seed], capture_output=True, text=True)

    def silence(rows):
        return sorted((row["node"], row["zone"], row["state"] == "silent") for row in rows)

    expected = [("storage-a", "a", False), ("storage-b", "b", False), ("storage-c", "c", True)]
    nodes = tercet("nodes", "--json")
    assert (nodes.returncode, silence(json.loads(nodes.stdout))) == (1, expected)
    for command in (("top", "--count", "1", "--interval", "1"), ("upgrade", "status")):
        rows = json.loads(tercet(*command, "--json").stdout)["nodes"]
        assert [row["answers"] for row in rows if row["node"] == "storage-c"] == [False], command
        assert "\nstorage-c " in tercet(*command).stdout, command
    assert tercet("partitions").returncode == 1
    wait_for("status names the node", 30, lambda: f"Cause:  storage-c is down, and another daemon has taken the address {seed}." in tercet("status").stdout)
    assert "storage-c is unreachable" in tercet("upgrade", "finalize").stderr
    assert "storage-c" in tercet("encryption", "status", "--json").stdout
    port = hand.port()
    hand.start("console", "console-a", "--console-listen", f"127.0.0.1:{port}", "--routers", f"127.0.0.1:{hand.base}", "--storage", seed)
    wait_for("the console to listen", 30, lambda: f"port={port}" in hand.log("console-a"))
    assert silence(json.loads(Browser(port).sign_in().send("GET", "/api/views/nodes").text)["stores"]) == expected


def test_a_stopped_node_is_remembered_if_its_address_is_taken(hand):
    """A new table needs the zone of the stopped node, and gets its replica there when the node returns."""
    db = client(hand)
    wait_for_table(db, "before")
    taken = hand.rpc["storage-c"]
    hand.stop("storage-c", "storage-a")
    hand.start("storage", "storage-a", "--memds", hand.rpc["memds-a"], "--rpc-listen", taken)
    wait_for_table(db, "things")
    hand.stop("autoadmin-a")
    hand.start("autoadmin", "autoadmin-a", "--storage", taken)
    wait_for_table(db, "after")
    check_that_storage_c_is_shown_as_unreachable(hand, taken)
    hand.storage("storage-c")
    subprocess.run([BIN / "tercet", "heal", "--watch", "--storage", taken], check=True, timeout=40)
    hand.stop("storage-b")
    served(db, 0)


def test_host_names_resolve_to_new_addresses(tmp_path):
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        pytest.skip("mount namespaces are not permitted here")
    c = ByName(tmp_path)
    try:
        begin(c)
        moves(c)
    finally:
        end(c)


class Swapping(ByName):
    """All storage nodes use the same port. `turn` selects which of three addresses each node gets at its next start."""

    turn = 0

    def address(self, node):
        return f"127.0.0.{60 + ('abc'.index(node[-1]) + self.turn) % 3}"

    def publish_names(self):
        self.hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{self.address(node)} {node}.internal\n" for node in STORAGE))

    def storage(self, node, **_):
        self.shared = getattr(self, "shared", None) or self.port()
        self.start("storage", node, "--memds", self.rpc["memds-a"], "--rpc-listen", f"{self.address(node)}:{self.shared}",
                   "--rpc-advertise", f"{node}.internal:{self.shared}", "--archiver", self.rpc["archiver-a"])  # fmt: skip
        self.rpc[node] = f"{node}.internal:{self.shared}"

    def trade_addresses(self):
        self.stop(*STORAGE)
        self.turn += 1

    def is_scrubbed(self):
        """Return whether every replica responds to the scrubber."""
        command = [*self.prefix, BIN / "tercet", "scrub", "--scrubber", self.rpc["scrubber-a"], "--storage", self.rpc["storage-a"]]
        return subprocess.run(command, capture_output=True).returncode == 0


@pytest.fixture
def swapping(tmp_path):
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        pytest.skip("mount namespaces are not permitted here")
    c = Swapping(tmp_path)
    archive = ["--archive", f"dir:{tmp_path}/archive"]
    try:
        c.publish_names()
        c.start("archiver", "archiver-a", *archive)
        begin(c)
        c.start("scrubber", "scrubber-a", "--storage", f"{c.rpc['storage-b']},{c.rpc['memds-a']}", *archive)
        wait_for("all replicas are scrubbed", 40, c.is_scrubbed)
        yield c
    finally:
        end(c)


def test_nodes_trade_addresses(swapping):
    """Calls must follow a node to its new address, and not reach the node that has taken over the old one."""
    for _ in range(2):
        swapping.trade_addresses()
        swapping.publish_names()
        for node in STORAGE:
            swapping.storage(node)
        wait_for("all replicas are scrubbed at other addresses", 40, swapping.is_scrubbed)


def test_names_change_after_the_addresses(swapping):
    """As with a DNS cache, every daemon first connects to the wrong node, which keeps the connection open."""
    def streams_opened():
        return swapping.log("storage-a").count(f'event="peer up" target={swapping.rpc["storage-b"]}')
    db = client(swapping)
    wait_for_table(db, "things")
    served(db, 0)
    swapping.trade_addresses()
    before = streams_opened()
    for node in STORAGE:
        swapping.storage(node)
    wait_for("streams reach the wrong node", 20, lambda: streams_opened() > before)
    time.sleep(2)  # autoadmin and the router connect too
    swapping.publish_names()
    served(db, 1, seconds=60)
    wait_for_table(db, "after")
    wait_for("all replicas are scrubbed at other addresses", 60, swapping.is_scrubbed)


def test_a_data_directory_is_locked_by_one_process(hand):
    wait_for("the first process has opened the directory", 10, lambda: (hand.folder / "storage-a/addresses").exists())
    hand.start("storage", "storage-x", "--data", hand.folder / "storage-a", "--memds", hand.rpc["memds-a"])
    assert hand.running.pop("storage-x").wait(10) == 1
    assert "another process is using this directory" in hand.log("storage-x") and f"pid={hand.running['storage-a'].pid}" in hand.log("storage-x")


def test_a_copied_data_directory_is_rejected(hand):
    """A node that starts from a copy of a running node's directory exits."""
    wait_for("the node has started", 10, lambda: (hand.folder / "storage-a/addresses").exists())
    with hand.paused("storage-a"):  # makes the copy consistent, like a disk snapshot
        subprocess.run(["cp", "-r", hand.folder / "storage-a", hand.folder / "copy"], check=True)
    hand.start("storage", "storage-x", "--data", hand.folder / "copy", "--memds", hand.rpc["memds-a"])
    assert hand.running.pop("storage-x").wait(10) != 0
    assert "a copy of the store's data directory" in hand.log("storage-x")
    assert hand.running["storage-a"].poll() is None


def test_a_running_cluster_is_left_unchanged(cluster):
    conf = (cluster.data / "cluster.conf").read_text()
    before = {d["node"]: d["pid"] for d in cluster.ps()}
    done = cluster.tercet("local", "up", "--data", cluster.data, "--port", str(cluster.port + 400), check=False)
    assert done.returncode == 1 and f"http://127.0.0.1:{cluster.port}," in done.stderr and f"down --data '{cluster.data}'" in done.stderr, done
    assert (cluster.data / "cluster.conf").read_text() == conf
    assert {d["node"]: d["pid"] for d in cluster.ps()} == before


def test_two_concurrent_starts(tmp_path):
    cluster = Cluster(tmp_path, free_base())
    args = [BIN / "tercet", "local", "up", "--data", tmp_path, "--port", str(cluster.port)]
    try:
        both = [subprocess.Popen(args, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) for _ in range(2)]
        outs = [p.communicate(timeout=120) for p in both]
        assert [p.returncode for p in both] == [0, 0], outs
        assert any("waiting for process" in err for _, err in outs), outs
        pids = {d["pid"] for d in cluster.ps() if d["running"]}
        named = [int(p) for p in os.listdir("/proc") if p.isdigit() and str(tmp_path) in command(p) and "/tercet-" in command(p)]
        assert pids == set(named) and len(pids) == len(cluster.ps())
    finally:
        cluster.down()


def command(pid):
    try:
        with open(f"/proc/{pid}/cmdline") as f:
            return f.read()
    except OSError:
        return ""
