"""Simulate the multi-machine deployment of docs/operating/deployment.md on one host.

Each machine is a network namespace with its own /etc/tercet and /var/lib/tercet. test_deploy.py runs this script in namespaces that are destroyed
when it exits.

Usage: unshare --net --mount --pid --fork --kill-child --mount-proc machines.py BIN FOLDER change|upgrade|lose|roles|region
"""
import http.server
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import threading
import time

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError

import waiting

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("chaos", "common")]
from console_check import check_console  # noqa: E402

from net import HUB, Host, make_hub  # noqa: E402

BIN, WORK = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2])
DEPLOY = WORK / "cluster"
A, B, C, D, E, F = (f"10.77.0.{n}" for n in range(11, 17))
ITEMS = 60


def wait_for(what, seconds, holds):
    """Like waiting.wait_for, but print how long the wait took."""
    began = time.monotonic()
    waiting.wait_for(what, seconds, holds)
    print(f"{what}: after {time.monotonic() - began:.1f} s", flush=True)


def init(*args):
    done = subprocess.run([BIN / "tercet", "init", DEPLOY, *args], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


def root_credentials():
    return re.search(r"ACCESS_KEY_ID=(\S+) AWS_SECRET_ACCESS_KEY=(\S+)", init()).groups()


class Machine(Host):
    def __init__(self, ip):
        super().__init__(ip, int(ip.rsplit(".", 1)[1]))
        self.root, self.bin, self.daemons = WORK / ip, BIN, {}
        for folder in ("etc/tercet", "lib/tercet"):
            (self.root / folder).mkdir(parents=True)
        for name in ("ld.so.cache", "hosts", "nsswitch.conf", "passwd", "group", "ssl"):
            subprocess.run(["cp", "-a", f"/etc/{name}", self.root / "etc"], check=True)

    def command(self, *args):
        mounts = f"mount --bind {self.root}/etc /etc && mount --bind {self.root}/lib /var/lib"
        return self.enter("unshare", "--mount", "env", f"HOME={self.root}", "sh", "-c", f'{mounts} && exec "$@"', "sh", *map(str, args))

    def install(self):
        """Copy the configuration and start the daemons, as `tar ... | ssh` and `systemctl enable --now` do."""
        subprocess.run(["cp", "-r", f"{DEPLOY / self.ip}/.", self.root / "etc/tercet"], check=True)
        conf = (self.root / "etc/tercet/tercet.conf").read_text()
        for daemon in re.search(r"enable --now (.*)", conf).group(1).replace("tercet@", "").split():
            if daemon not in self.daemons:
                log = (self.root / f"{daemon}.log").open("w")
                command = self.command(self.bin / f"tercet-{daemon}", "--config", "/etc/tercet/tercet.conf")
                self.daemons[daemon] = subprocess.Popen(command, stdout=log, stderr=log)

    def stop(self, how=signal.SIGTERM):
        for process in self.daemons.values():
            process.send_signal(how)
        for process in self.daemons.values():
            process.wait(30)
        self.daemons = {}

    def offer_ssh(self):
        """Create the script WORK/root@IP, which runs a command on this machine in place of ssh.

        The command sees a fake apt-get, whose package is a file that names a directory of programs, and a fake systemctl, which restarts the daemons
        from that directory.
        """
        tools = self.root / "tools"
        tools.mkdir()
        for name, text in {"apt-get": "for last; do :; done; cp $last /etc/tercet/package",
                           "systemctl": "cd /etc/tercet; rm -f failed; touch restart; while [ -e restart ]; do sleep 0.1; done; "
                                        "! cat failed 2>/dev/null"}.items():
            (tools / name).write_text(f"#!/bin/sh\n{text}\n")
            (tools / name).chmod(0o755)
        enter = self.command("sh", "-c", f'mount -t tmpfs none /run && PATH={tools}:$PATH exec sh -c "$1"', "sh")
        (WORK / f"root@{self.ip}").write_text(f'exec {shlex.join(enter)} "$1"\n')
        threading.Thread(target=self.restart_when_asked, daemon=True).start()

    def restart_when_asked(self):
        asked = self.root / "etc/tercet/restart"
        while True:
            time.sleep(0.1)
            if asked.exists():
                self.bin = pathlib.Path((self.root / "etc/tercet/package").read_text())
                self.stop()
                self.install()
                waiting.let_time_pass(0.5, "like systemd, report the daemons that exit right after their start")
                ended = [name for name, daemon in self.daemons.items() if daemon.poll() is not None]
                if ended:
                    (self.root / "etc/tercet/failed").write_text(f"Job for tercet@{ended[0]}.service failed.\n")
                asked.unlink()

    def tercet(self, *args):
        return subprocess.run(self.command(BIN / "tercet", *args), capture_output=True, text=True)

    def client(self, credentials=None):
        key, secret = credentials or root_credentials()
        return boto3.client("dynamodb", endpoint_url=f"https://{self.ip}:8000", verify=str(DEPLOY / "ca.crt"), region_name="us-east-1",
                            aws_access_key_id=key, aws_secret_access_key=secret, config=Config(retries={"total_max_attempts": 8}))


def serves(machine):
    try:
        return machine.client().list_tables() is not None
    except Exception:  # noqa: BLE001 - any error means that it does not serve yet
        return False


def put(db, first):
    for n in range(first, first + ITEMS):
        db.put_item(TableName="things", Item={"pk": {"S": str(n)}})


def count(db):
    return db.scan(TableName="things", ConsistentRead=True, Select="COUNT")["Count"]


def is_healed(machine):
    """Return whether every group has three storage replicas."""
    return machine.tercet("heal").returncode == 0


def three_machines():
    make_hub()
    init(f"a={A}", f"b={B}", f"c={C}")
    machines = [Machine(ip) for ip in (A, B, C)]
    for m in machines:
        m.install()
    wait_for("three empty machines serve", 30, lambda: all(serves(m) for m in machines))
    db = machines[0].client()
    db.create_table(TableName="things", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
    wait_for("a table", 15, lambda: db.describe_table(TableName="things")["Table"]["TableStatus"] == "ACTIVE")
    put(db, 0)
    return machines


def change():
    a, b, c = three_machines()
    init(f"b={D}")
    d = Machine(D)
    d.install()
    wait_for("a fourth machine serves", 30, lambda: serves(d))
    wait_for("the new node is listed", 30, lambda: "storage-b2" in a.tercet("nodes").stdout)
    put(d.client(), ITEMS)

    told = a.tercet("nodes").stdout
    assert "do not use TLS" not in told and "publicly known" not in told, told
    b.stop(signal.SIGKILL)
    wait_for("the lost machine's replicas are rebuilt on the fourth one", 60, lambda: is_healed(a))
    drained = a.tercet("drain", "storage-b")
    assert drained.returncode == 0, drained.stderr + drained.stdout
    init("--remove", B, f"b={E}")
    e = Machine(E)
    for m in (e, d):
        m.install()
    wait_for("the replacement machine serves", 30, lambda: serves(e))

    drained = a.tercet("drain", "storage-b2", "--watch")
    assert drained.returncode == 0, drained.stderr + drained.stdout
    d.stop()
    init("--remove", D)
    wait_for("every group has three replicas without the removed machine", 60, lambda: is_healed(a))
    put(c.client(), 2 * ITEMS)

    c.stop(signal.SIGKILL)
    watch = subprocess.Popen(a.command(BIN / "tercet", "heal", "--watch"), stdout=subprocess.PIPE)
    watch.stdout.readline()
    init(f"c={F}")
    f = Machine(F)
    f.install()
    watch.communicate(timeout=90)
    assert watch.returncode == 0, "the command sees the replicas on a node that joined after its start"
    assert count(e.client()) == 3 * ITEMS
    for m in (a, e, f):
        m.stop()
    print("every item is there")


def lose():
    """Follow docs/runbooks/lost-everything.md after every disk is lost. The archive is on the first machine."""
    a, b, c = three_machines()
    refused = a.tercet("restore")
    assert refused.returncode == 1 and "The cluster is still running" in refused.stderr, refused.stderr
    waiting.wait_for_restore_point(lambda: json.loads(a.tercet("status", "--json").stdout)["restore_point_age_s"])
    for m in (a, b, c):
        m.stop(signal.SIGKILL)
        subprocess.run(["find", m.root / "lib/tercet/storage", "-mindepth", "1", "-delete"], check=True)
    other = a.tercet("restore", "--archive", "dir:/elsewhere")
    assert other.returncode == 1 and "a different archive" in other.stderr, other.stderr
    done = a.tercet("restore")
    print(done.stdout, done.stderr, flush=True)
    assert done.returncode == 0 and f"Restored 1 tables with {ITEMS} items" in done.stdout
    a.install()
    wait_for("the machine with the restored disk serves", 30, lambda: serves(a))
    assert count(a.client()) == ITEMS
    for m in (b, c):
        m.install()
    wait_for("every group has three replicas again", 60, lambda: is_healed(a))
    put(c.client(), ITEMS)
    assert count(b.client()) == 2 * ITEMS
    for m in (a, b, c):
        m.stop()
    print("every item is there")


def check_trigger(machine):
    """A change reaches a webhook with the certificates and keys that `tercet init` has set up."""
    db, keys = machine.client(), []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            keys.extend(r["dynamodb"]["Keys"] for r in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Records"])
            self.send_response(204)
            self.end_headers()

    server = http.server.ThreadingHTTPServer((HUB, 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    db.update_table(TableName="things", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    wait_for("the stream is enabled", 60, lambda: db.describe_table(TableName="things")["Table"]["TableStatus"] == "ACTIVE")
    created = machine.tercet("trigger", "create", "notify", "--table", "things", "--webhook", f"http://{HUB}:{server.server_port}/")
    assert created.returncode == 0, created.stderr
    db.put_item(TableName="things", Item={"pk": {"S": "1"}, "changed": {"BOOL": True}})
    wait_for("the webhook receives the change", 90, lambda: {"pk": {"S": "1"}} in keys)


def roles():
    a, b, c = three_machines()
    for holder in ("router", "monitor"):
        files = ("--tls-cert", f"/etc/tercet/{holder}.crt", "--tls-key", f"/etc/tercet/{holder}.key", "--tls-ca", "/etc/tercet/ca.crt")
        for command in (("drain", "storage-b"), ("move", "1", "storage-a", "storage-b")):
            refused = a.tercet(*command, *files)
            assert refused.returncode != 0 and "role" in refused.stderr, refused
    nodes = a.tercet("nodes").stdout
    assert "storage-b" in nodes and "draining" not in nodes

    canary = a.client(re.search(r"canary-credentials = (\S+):(\S+)", (DEPLOY / A / "tercet.conf").read_text()).groups())
    key = {"pk": {"S": "1"}}
    is_healthy = waiting.poll(60, lambda: a.tercet("status").returncode == 0)
    assert is_healthy, f"the cluster with its canaries was not healthy within 60 s. Its status is now:\n{a.tercet('status').stdout}"
    a.client(root_credentials()).get_waiter("table_exists").wait(TableName="tercet-canary-a", WaiterConfig={"Delay": 1, "MaxAttempts": 60})
    canary.get_item(TableName="tercet-canary-a", Key=key)
    for forbidden in (lambda: canary.get_item(TableName="things", Key=key), lambda: canary.put_item(TableName="things", Item=key),
                      lambda: canary.get_item(TableName="arn:aws:dynamodb:us-east-1:000000000000:table/things", Key=key),
                      lambda: canary.put_item(TableName="tercet-canary-txn.tokens", Item=key),
                      lambda: canary.put_item(TableName="tercet-canary-trigger.checkpoints", Item=key),
                      lambda: canary.batch_get_item(RequestItems={"things": {"Keys": [key]}}),
                      lambda: canary.delete_table(TableName="tercet-canary-a"), canary.list_tables):
        with pytest.raises(ClientError, match="AccessDeniedException.*tercet-canary is not authorized"):
            forbidden()
    check_console(8003, *root_credentials(), enter=a.enter)
    check_trigger(c)
    assert count(c.client()) == ITEMS
    for m in (a, b, c):
        m.stop()
    print("every item is there")


def broken_programs():
    """Return a directory of programs whose router exits immediately."""
    folder = WORK / "broken"
    folder.mkdir()
    for program in BIN.glob("tercet*"):
        (folder / program.name).symlink_to("/bin/false" if program.name == "tercet-router" else program)
    return folder


def upgrade():
    machines = three_machines()
    for m in machines:
        m.offer_ssh()
    for name, programs in {"old": BIN, "new": BIN, "broken": broken_programs()}.items():
        (WORK / f"{name}.deb").write_text(str(programs))

    def run(package, *args):
        command = [BIN / "tercet", "upgrade", "run", "--machines", DEPLOY, "--package", WORK / package, "--back", WORK / "old.deb",
                   "--ssh", f"sh -c 'sh {WORK}/$0 \"$1\"'", "--watch", "1", *args]
        done = subprocess.run(command, capture_output=True, text=True)
        print(done.stdout, done.stderr, flush=True)
        return done

    taken_back = run("broken.deb", "--only", A)
    assert "tercet@router.service failed" in taken_back.stdout and "The cluster runs its old version again" in taken_back.stdout
    assert machines[0].bin == BIN
    assert run("new.deb").returncode == 0
    assert count(machines[1].client()) == ITEMS
    for m in machines:
        m.stop()
    print("every item is there")


def local_region(*args):
    """Run a command for the region eu-west-1, which is a local cluster that the machines can reach."""
    env = {**os.environ, "TERCET_LOCAL_DIR": str(WORK / "west"), "TERCET_REGION_LISTEN": f"{HUB}:7400"}
    return subprocess.run([BIN / "tercet", *args], stdout=subprocess.PIPE, text=True, env=env).stdout


def region():
    a, *_ = machines = three_machines()
    local_region("local", "up", "--regions", "eu-west-1")
    init("--region", "us-east-1")
    for m in machines:
        router = m.daemons.pop("router")
        router.terminate()
        router.wait(30)
        m.install()
    wait_for("two replicators", 60, lambda: a.tercet("region", "export").stdout.count(":7400") == 2 and local_region("region", "export"))
    (WORK / "east.region").write_text(a.tercet("region", "export").stdout)
    (WORK / "west.region").write_text(local_region("region", "export"))
    assert "Added" in a.tercet("region", "add", WORK / "west.region").stdout and "Added" in local_region("region", "add", WORK / "east.region")
    wait_for("a connection", 60, lambda: "round trip" in a.tercet("status").stdout and "round trip" in local_region("region", "list"))
    east = a.client()
    west, forwarded = (
        boto3.client("dynamodb", endpoint_url="http://127.0.0.1:8000", region_name=name, aws_access_key_id="tercet",
                     aws_secret_access_key="tercet-local-secret") for name in ("eu-west-1", "us-east-1"))
    east.update_table(TableName="things", ReplicaUpdates=[{"Create": {"RegionName": "eu-west-1"}}])
    west.get_waiter("table_exists").wait(TableName="things", WaiterConfig={"Delay": 1, "MaxAttempts": 120})
    with pytest.raises(ClientError, match="UnrecognizedClient"):  # from a machine's router, which does not know this key
        forwarded.describe_table(TableName="things")
    put(west, ITEMS)
    wait_for("both regions have all items", 60, lambda: count(east) == count(west) == 2 * ITEMS)
    print("every item is there")


if __name__ == "__main__":
    {"change": change, "upgrade": upgrade, "lose": lose, "roles": roles, "region": region}[sys.argv[3]]()
