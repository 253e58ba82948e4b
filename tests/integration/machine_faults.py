"""Inject faults into a three-machine cluster, and compare `tercet status` with what a client sees and with the pages that are sent.

The cluster is that of machines.py, with an S3 archive and a load balancer. test_diagnosis.py runs this script in private namespaces.

Usage: unshare --net --mount --pid --fork --kill-child --mount-proc machine_faults.py BIN DIRECTORY FAULT...
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import sys
import threading
import time
import unittest.mock
import uuid
from fnmatch import fnmatchcase

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from machines import BIN, DEPLOY, WORK, A, B, C, D, Machine, init, root_credentials
from s3.mock_s3 import KEY_ID, SECRET, MockS3
from waiting import let_time_pass, poll, wait_for

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "alerts"))
from control import Control  # noqa: E402
from net import HUB, make_hub, sh  # noqa: E402
from replay import Recording  # noqa: E402

BALANCER_PORT, ARCHIVE_PORT = 8443, 9000
# An archiver reports a failed upload for this long if the other archiver has taken over the group.
LATE_GROUP_EXPIRY_S = 120
EVERYTHING, NOTHING = {"read", "write"}, set()
# On a busy test machine, requests really are slow. That is reported in addition to the fault.
LATENCY_ALERTS = {"TercetRouterSlow", "TercetNodeOverloaded"}
LATENCY_EFFECT = re.compile(r"(, but|,| and) some (requests are throttled|recent requests were slow)| See below for .*")
LATENCY_CAUSE = re.compile(r"took longer than|because of overload")


class Proxy:
    """Forwards each TCP connection to the first target that accepts it."""

    def __init__(self, port, targets):
        self.port, self.targets = port, targets
        self.start()

    def start(self):
        self.sockets = [socket.create_server((HUB, self.port))]
        threading.Thread(target=self.accept, args=self.sockets[:1], daemon=True).start()

    def stop(self):
        self.close(*self.sockets)

    @staticmethod
    def close(*sockets):
        for one in sockets:
            with contextlib.suppress(OSError), one:
                one.shutdown(socket.SHUT_RDWR)

    def accept(self, listener):
        with contextlib.suppress(OSError):
            while True:
                self.connect(listener.accept()[0])

    def connect(self, client):
        for target in self.targets:
            with contextlib.suppress(OSError):
                server = socket.create_connection(target, timeout=1)
                server.settimeout(None)
                self.sockets.append(client)
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()
                return
        client.close()

    def copy(self, source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        self.close(source, sink)


def reissue(old, new, end):
    """Copy a certificate with another end date. Only `openssl ca` accepts one that is less than a day away."""
    (WORK / "issued").write_text("")
    (WORK / "ca.cnf").write_text(f"[own]\nrand_serial = yes\ndatabase = {WORK}/issued\ncopy_extensions = copy\npolicy = any\n[any]\ncommonName = supplied\n")
    key = old.with_name(old.name.replace("https", "router")).with_suffix(".key")
    sh(*f"openssl x509 -x509toreq -copy_extensions copy -in {old} -key {key} -out {WORK}/request".split())
    sh(*(f"openssl ca -batch -notext -md sha256 -config {WORK}/ca.cnf -name own -cert {DEPLOY}/ca.crt -keyfile {DEPLOY}/ca.key "
         f"-outdir {WORK} -in {WORK}/request -out {new} -enddate {end}").split())


class Site:
    def __init__(self, s3):
        self.archive = Proxy(ARCHIVE_PORT, [("127.0.0.1", s3.store.ports[0])])
        self.balancer = Proxy(BALANCER_PORT, [(ip, 8000) for ip in (A, C, B)])
        os.environ.update(TERCET_S3_KEY_ID=KEY_ID, TERCET_S3_SECRET=SECRET, TERCET_ROOT_KEY_PROBE_MS="1s", TERCET_WAL_SEGMENT_BYTES="16M",
                          TERCET_NODE_FULL_BYTES="1M")
        init(f"a={A}", f"b={B}", f"c={C}", "--archive", re.sub("http://.*", f"http://{HUB}:{ARCHIVE_PORT}", s3.url),
             "--load-balancer", f"{HUB}:{BALANCER_PORT}")
        self.key, self.secret = root_credentials()
        self.machines = self.a, self.b, self.c = [Machine(ip) for ip in (A, B, C)]
        self.targets = [target for m in self.machines for target in self.prepare(m)]
        self.start()
        self.wait_until_healthy()
        db = self.a.client((self.key, self.secret))
        db.create_table(TableName="things", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
        wait_for("the canaries have started", 90, lambda: not any(map(self.is_canary_starting, self.machines)), interval=0.5)

    @staticmethod
    def is_canary_starting(machine):
        return re.search(r"^tercet_canary_starting.* 1$", machine.run("curl", "-sf", "--noproxy", "*", "127.0.0.1:7207/metrics"), re.M)

    @staticmethod
    def prepare(machine):
        """Give the machine its own disk and a separate HTTPS certificate. Return its targets for Prometheus."""
        sh("mount", "-t", "tmpfs", "-o", "size=2g", "tmpfs", str(machine.root / "lib"))
        (machine.root / "lib/tercet").mkdir()
        path = DEPLOY / machine.ip / "tercet.conf"
        shutil.copy(path.with_name("router.crt"), path.with_name("https.crt"))
        text = re.sub(r"https-cert = .*", "https-cert = /etc/tercet/https.crt", path.read_text())
        path.write_text(text.replace("admin-listen = 127.0.0.1", "admin-listen = 0.0.0.0"))
        return [{"daemon": f"tercet-{role}", "node": node, "host": machine.ip, "admin_port": port}
                for role, node, port in re.findall(r"^\[(\w+)\]\nnode = (\S+)\n.*\nadmin-listen = .*:(\d+)", text, re.M)]

    def start(self):
        """Restore the machines' files, and start the daemons that do not run."""
        for m in self.machines:
            m.install()

    def reload(self):
        for m in self.machines:
            for daemon in m.daemons.values():
                daemon.send_signal(signal.SIGHUP)

    def served(self, address=f"{HUB}:{BALANCER_PORT}"):
        """Return what works for a new client that does not retry."""
        db = boto3.client("dynamodb", endpoint_url=f"https://{address}", verify=str(DEPLOY / "ca.crt"), region_name="us-east-1",
                          aws_access_key_id=self.key, aws_secret_access_key=self.secret,
                          config=Config(retries={"total_max_attempts": 1}, connect_timeout=3, read_timeout=15))
        key, working = {"pk": {"S": str(uuid.uuid4())}}, set()
        with contextlib.suppress(BotoCoreError, ClientError):
            db.put_item(TableName="things", Item=key)
            working.add("write")
        with contextlib.suppress(BotoCoreError, ClientError):
            db.get_item(TableName="things", Key=key, ConsistentRead=True)
            working.add("read")
        return working

    def status(self):
        return json.loads(self.a.tercet("status", "--json").stdout)

    def alerts(self):
        return {p["alert"] for p in self.status()["problems"]}

    def wait_until_healthy(self):
        problems = []

        def is_healthy():
            problems[:] = [p["text"] for p in self.status()["problems"] if p["alert"] not in LATENCY_ALERTS]
            return not problems
        assert poll(120, is_healthy, interval=3), problems

    def record_health(self, minutes):
        wait_for("clients are served", 90, lambda: self.served() == EVERYTHING, interval=1)
        self.wait_until_healthy()
        self.recording.hold(minutes, healthy=True)

    def expect(self, effect, cause, action, served, observer=None):
        """Check the first three lines against shell patterns, both before and after the client's requests have added symptoms."""
        patterns, outputs = (f"Effect: {effect}", f"Cause:  {cause}", f"Action: {action}"), []

        def matches():
            done = (observer or self.a).tercet("status")
            outputs.append(done.stdout + done.stderr)
            causes = [line for line in re.findall(r"^Problem: .*", done.stdout, re.M) if not LATENCY_CAUSE.search(line)]
            return done.returncode == 1 and len(causes) == 1 and all(map(fnmatchcase, LATENCY_EFFECT.sub("", done.stdout).splitlines(), patterns))
        let_time_pass(20, "the rates in the reports must no longer include the failover")
        assert poll(60, matches, interval=3), f"expected {patterns}:\n{outputs[-1]}"
        assert (seen := self.served()) == served, f"the client could do {seen}:\n{outputs[-1]}"
        self.recording.hold(15)
        assert matches(), f"the diagnosis has changed:\n{outputs[-1]}"
        print(outputs[-1], flush=True)

    def expect_alerts(self, *alerts):
        assert set(alerts) <= self.alerts()

    def let_expire(self, *names):
        """Install copies of these certificates that are valid for 15 more seconds, and wait until they expire.

        This skips their last day, on which TercetCertificateFault would have paged. Failing requests outrank it.
        """
        end = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + 15))
        for m in self.machines:
            for name in names:
                reissue(DEPLOY / m.ip / name, m.root / "etc/tercet" / name, end)
        self.reload()
        let_time_pass(15, "the certificates must expire")


def kill(role, *machines):
    for m in machines:
        m.daemons[role].kill()
        m.daemons.pop(role).wait()


# Each fault is injected, checked and repaired. Its function returns the pages that must have been sent.

def dead_machine(site):
    site.b.lose(1)
    site.b.stop(signal.SIGKILL)
    site.expect("All tables are served. Clients of router-b need another router.", f"Machine {B} is down or unreachable.",
                f"Check the power and the network of {B}*/lost-node.md", EVERYTHING)
    assert site.served(f"{B}:8000") == NOTHING
    site.b.heal()
    site.start()
    return ["TercetReplicasLost"]


def storage_node(site):
    kill("storage", site.c)
    site.expect("All tables are served.", "storage-c is down.", f"*`ssh root@{C} systemctl start tercet@storage`*/lost-node.md", EVERYTHING)
    site.start()
    return ["TercetReplicasLost"]


def lost_quorum(site):
    kill("storage", site.b, site.c)
    site.expect("Nothing is served.", "storage-b and storage-c are down.", f"*`ssh root@{B} systemctl start tercet@storage`*/lost-quorum.md", NOTHING)
    site.start()
    return ["TercetOutage"]


def all_routers(site):
    kill("router", *site.machines)
    site.expect("Nothing is served.", "router-a, router-b and router-c are down.", "* systemctl start tercet@router`*/daemon-down.md", NOTHING)
    site.start()
    return ["TercetOutage"]


def total_outage(site):
    for m in site.machines:
        m.stop(signal.SIGKILL)
    site.expect("Nothing is served.", "The whole cluster is down.", "Start the daemons on each machine*systemctl start*", NOTHING)
    site.start()
    return ["TercetOutage"]


def archive_unreachable(site):
    site.archive.stop()
    site.expect("All tables are served, but new writes are not backed up.", "archiver-? is not ready: *", "Make the object store usable*/archive-down.md",
                EVERYTHING)
    site.archive.start()
    returned = time.monotonic()

    def has_caught_up():
        elapsed, age = time.monotonic() - returned, site.status()["restore_point_age_s"]
        return age is not None and age < elapsed
    wait_for("a restore point after the archive's return", 90, has_caught_up, interval=3)
    wait_for("the archivers to report no late group", LATE_GROUP_EXPIRY_S + 30, lambda: "TercetArchiveFails" not in site.alerts(), interval=3)
    return ["TercetServiceLost"]


def full_disks(site):
    disks = [str(m.root / "lib") for m in site.machines]
    for disk in disks:
        sh("mount", "-o", f"remount,size={shutil.disk_usage(disk).used * 100 // 96}", disk)
    site.expect("Reads are served, but writes are rejected.", "storage-a, storage-b and storage-c: the disk is so full *", "Free disk space*/full-disk.md",
                {"read"})
    for disk in disks:
        sh("mount", "-o", "remount,size=2g", disk)
    return ["TercetRequestsFail"]


def wrong_clock(site):
    clock = Control(WORK / "clock")
    kill("storage", site.b)
    with unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(BIN.parent / "chaos/chaos_shim.so"), TERCET_CHAOS_CONTROL=str(clock.path)):
        site.b.install()
    site.wait_until_healthy()
    clock.step("realtime", 3600 * 10**9)
    site.expect("All tables are served.", "storage-b: its clock differs *", "Check the time synchronization*/wrong-clock.md", EVERYTHING)
    clock.step("realtime", -3600 * 10**9)
    assert (tickets := set(site.recording.tickets())) - LATENCY_ALERTS == {"TercetClockWrong"}, tickets
    return []  # one wrong clock does no harm


def frozen_daemon(site):
    site.b.daemons["storage"].send_signal(signal.SIGSTOP)
    site.expect("All tables are served.", "storage-b is accepting connections, but not responding.",
                f"*`ssh root@{B} systemctl restart tercet@storage`*", EVERYTHING)
    kill("storage", site.b)
    site.start()
    return ["TercetReplicasLost"]


def network_partition(site):
    """One machine is cut off from the others, but `tercet status` reaches all of them."""
    observer = workstation()
    site.c.drop_from(A, B)
    site.c.drop_to(A, B)
    site.expect("All tables are served. Clients of router-c need another router.", "storage-c cannot reach the leaders *",
                "Check *reach each other*", EVERYTHING, observer)
    assert site.served(f"{C}:8000") == NOTHING
    site.c.heal()
    return ["TercetRequestsFail"]


def expired_https_certificate(site):
    site.let_expire("https.crt")
    site.expect("Clients cannot open new connections.", "router-a, router-b and router-c: the HTTPS certificate has expired.",
                "Run `tercet certificates renew*/certificates.md", NOTHING)
    site.expect_alerts("TercetLoadBalancerFails")
    site.start()
    site.reload()
    return ["TercetRequestsFail"]


def all_certificates_expired(site):
    site.let_expire("https.crt", "node.crt", "router.crt", "monitor.crt")
    site.expect("It is unknown *", "The certificate * has expired on this machine.", "Run `tercet certificates renew*/certificates.md", NOTHING)
    # The daemons keep their open connections. A stall of three seconds closes them, and none can be opened again.
    are_connected = any(value for series, value in site.recording.scraped.items() if series.startswith("tercet_router_serving{"))
    site.start()
    site.reload()
    return ["TercetRequestsFail" if are_connected else "TercetOutage"]


def root_key_unavailable(site):
    for m in site.machines:
        (m.root / "etc/tercet/root.key").unlink()
    site.expect("All tables are served.", "*: the primary root key * is unusable*", "Restore access to the key*/root-key.md", EVERYTHING)
    site.start()
    return ["TercetRootKeyFault"]


def load_balancer(site):
    site.balancer.stop()
    site.expect("Nothing is served through the load balancer*", f"*load balancer *{HUB}*", "Check that the load balancer runs*", NOTHING)
    site.expect_alerts("TercetLoadBalancerFails")
    assert site.served(f"{A}:8000") == EVERYTHING
    site.balancer.start()
    return ["TercetRequestsFail"]


def workstation():
    machine = Machine(D)
    shutil.copytree(DEPLOY / A, machine.root / "etc/tercet", dirs_exist_ok=True)
    return machine


def observer_cut_off(site):
    observer = workstation()
    observer.drop_from(B, C)
    site.expect("All tables are served.", f"Machines {B} and {C} are running, but unreachable from here.", "Check the network*", EVERYTHING, observer)
    observer.drop_from(A)
    site.expect("It is unknown *", "The whole cluster is down or unreachable.", "Check the network*", EVERYTHING, observer)
    return []


def main():
    make_hub()
    with MockS3() as s3:
        site = Site(s3)
        for fault in sys.argv[3:]:
            site.recording = Recording(site.targets)
            site.record_health(6)
            expected = globals()[fault](site)
            site.record_health(12)
            assert (pages := site.recording.pages()) == expected, f"pages: {pages}; tickets: {site.recording.tickets()}"
            print(f"{fault} pages: {pages}", flush=True)


if __name__ == "__main__":
    main()
