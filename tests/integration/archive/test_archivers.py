"""The archivers of a static list divide the groups, and one with the wrong archive gets none."""
import contextlib
import pathlib
import subprocess
import urllib.error

import pytest

from conftest import commit_indexes, file_sizes, http_get, make_table, put_all, start, unarchived, wait_for

TIMERS = {"TERCET_BUNDLE_AGE_MS": "200ms", "TERCET_LOCK_ARCHIVE": "false"}
PARTITIONS = 30
UNITS = {"BillingMode": "PROVISIONED", "ProvisionedThroughput": {"ReadCapacityUnits": 1, "WriteCapacityUnits": 1000 * PARTITIONS}}


class Archivers:
    """The archiver of a local cluster and two more. The storage nodes are restarted with the longer list."""

    def __init__(self, cluster, stack):
        self.cluster, self.stack = cluster, stack
        first = next(d for d in cluster.ps() if d["node"] == "archiver-a")
        self.admin_ports = [first["admin_port"], cluster.port + 225, cluster.port + 226]
        self.addresses = [f"127.0.0.1:{port}" for port in (first["rpc_port"], cluster.port + 125, cluster.port + 126)]
        self.added = []

    def command_of(self, node, options):
        command = pathlib.Path(f"/proc/{self.cluster.pid(node)}/cmdline").read_text().split("\0")[:-1]
        return [options.get(option, value) for option, value in zip(["", *command], command, strict=False)]

    def spawn(self, node, command):
        with open(self.cluster.data / f"log/{node}.log", "a") as log:
            process = self.stack.enter_context(subprocess.Popen(command, env=self.cluster.env, stdout=log, stderr=log))
        self.stack.callback(process.kill)
        return process

    def add(self, archive, lists):
        self.cluster.settle()
        for i, node in ((1, "archiver-b"), (2, "archiver-c")):
            (self.cluster.data / node).mkdir()
            self.added.append(self.spawn(node, self.command_of("archiver-a", {
                "--node": node, "--data": str(self.cluster.data / node), "--archive": f"dir:{archive}",
                "--rpc-listen": self.addresses[i], "--admin-listen": f"127.0.0.1:{self.admin_ports[i]}"})))
        for node, addresses in zip(self.cluster.nodes("storage"), lists, strict=True):
            command = self.command_of(node, {"--archiver": ",".join(addresses)})
            self.cluster.one("stop", node)
            self.spawn(node, command)
            self.cluster.wait_until_listening(node)

    def counts(self, name):
        return [int(line.split()[1]) for port in self.admin_ports for line in http_get(port, "/metrics").splitlines()
                if line.startswith(f"tercet_archiver_{name}_total ")]

    def write(self, table):
        """Write to every partition, and wait until the archive has the writes."""
        put_all(self.cluster.client(), table, [{"pk": {"S": f"{batch}-{i}"}} for batch in range(20) for i in range(25)])
        goals = commit_indexes(r for _, r in self.cluster.replicas(table))
        wait_for("the writes to be archived", 60, lambda: not unarchived([r for _, r in self.cluster.replicas(table)], goals))

    def scrub(self):
        wait_for("a clean scrub", 60, lambda: self.cluster.scrub()[0] == 0)


@pytest.fixture
def archivers(request):
    for cluster in start(request, env=TIMERS):
        with contextlib.ExitStack() as stack:
            yield Archivers(cluster, stack)


@pytest.mark.parametrize("lists", ["same", "different"])
def test_a_static_list_divides_the_groups(archivers, lists):
    listed = archivers.addresses
    respelled = [address.replace("127.0.0.1", "localhost") for address in listed]
    archivers.add(archivers.cluster.data / "archive", [listed] * 3 if lists == "same" else [listed, listed[::-1], respelled])
    table = make_table(archivers.cluster.client(), "divided", **UNITS)
    for _ in range(5):
        archivers.write(table)
    print({name: archivers.counts(name) for name in ("bundled_runs", "bundles", "races_lost")})
    assert all(archivers.counts("bundled_runs"))
    for name in ("failed", "replicas_differ", "bundles_damaged"):
        assert archivers.counts(name) == [0, 0, 0], name
    archivers.added[0].kill()
    archivers.write(table)
    archivers.scrub()


def test_archivers_with_another_archive_store_nothing(archivers, tmp_path):
    archivers.add(tmp_path, [archivers.addresses] * 3)
    table = make_table(archivers.cluster.client(), "undivided", **UNITS)
    for _ in range(2):
        archivers.write(table)
    for port in archivers.admin_ports[1:]:
        with pytest.raises(urllib.error.HTTPError) as not_ready:
            http_get(port, "/readyz")
        assert "--archive" in not_ready.value.read().decode()
    assert not file_sizes(tmp_path)
    archivers.scrub()
