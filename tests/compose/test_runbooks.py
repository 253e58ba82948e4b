"""Run the runbooks' commands for Compose, unchanged, on a cluster that has the fault that each describes."""
import json
import re
import subprocess
import time

import pytest
from commands import ROOT, run, wait_for
from compose_cluster import PORT, Load

RUNBOOKS = ROOT / "docs/runbooks"
FUNCTION = re.search(r"tercet\(\) \{ docker.*", (RUNBOOKS / "README.md").read_text())[0]


class Operator:
    def __init__(self, cluster, clone):
        self.cluster, self.clone = cluster, clone
        (clone / "docker").symlink_to(cluster.directory)

    def shell(self, command, codes=(0,)):
        print(command, flush=True)
        done = subprocess.run(["bash", "-c", f"{FUNCTION}\n{command}"], cwd=self.clone, env=self.cluster.env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=600)
        assert done.returncode in codes, f"{command}\n{done.stdout}{done.stderr}"
        return done.stdout

    def status(self):
        return json.loads(self.cluster.tercet("status", "--json", check=False).stdout)

    def wait_until_archived(self):
        began = time.monotonic()

        def is_newer():
            elapsed, age = time.monotonic() - began, self.status()["restore_point_age_s"]
            return age is not None and age + 4 < elapsed
        wait_for("the restore point has advanced", 180, is_newer)

    def lose_volumes(self, *services):
        run("docker", "rm", "-f", *(self.cluster.containers(service)[0] for service in services))
        run("docker", "volume", "rm", *(f"{self.cluster.project}_{service}" for service in services))


def commands(page, heading):
    """Return the commands of a section that apply to Compose."""
    section = re.search(rf"^#+ {heading}\n(.*?)(?=^#|\Z)", (RUNBOOKS / f"{page}.md").read_text(), re.M | re.S)[1]
    return [line for line in re.findall(r"^(?: {4,}|(?=docker/))(\S.*)", section, re.M) if not re.search("# (package|Kubernetes)", line)]


@pytest.fixture(scope="module")
def operator(cluster, tmp_path_factory):
    operator = Operator(cluster, tmp_path_factory.mktemp("clone"))
    operator.shell("docker/compose.sh up -d")
    cluster.healthy_nodes()
    return operator


@pytest.fixture(scope="module")
def ledger(operator):
    return Load(PORT, 1)


@pytest.fixture(autouse=True)
def no_write_is_lost(ledger):
    for _ in range(20):
        ledger.step(len(ledger.written))
    yield
    ledger.check_ledger()
    ledger.step(len(ledger.written))


@pytest.mark.parametrize(("page", "expected"), [("lost-node", "heal_halted"), ("failing-requests", 'op="PutItem"'), ("archive-down", "ready"),
                                                ("full-disk", "/volumes/storage-"), ("streams", "level="), ("copy-behind", "level=")])
def test_diagnosis(operator, page, expected):
    assert expected in "".join(operator.shell(command) for command in commands(page, "Diagnosis") if "# Compose" in command)


def test_daemon_down(operator):
    (status, log), (start, restart) = commands("daemon-down", "Diagnosis"), commands("daemon-down", "Fix")
    operator.cluster.compose("stop", "storage-b")
    assert start.split("#")[0].strip() in operator.shell(status, codes=(1,))
    assert "level=" in operator.shell(log)
    for command in (start, restart):
        operator.shell(command)
        assert "storage-b" in operator.cluster.healthy_nodes()


def test_lost_disk(operator):
    def replicas():
        rows = json.loads(operator.cluster.tercet("partitions", "--json").stdout)
        return {row["gid"]: row["rid"] for row in rows if row["node"] == "storage-b" and row["kind"] == "storage"}
    before = replicas()
    for command in commands("lost-disk", "Fix"):
        operator.shell(command, codes=(0, 1) if command.startswith("tercet nodes") else (0,))
    after = replicas()
    assert before and all(after[group] != replica for group, replica in before.items())


def test_lost_quorum(operator):
    (diagnose,), (plan, apply, start, heal) = commands("lost-quorum", "Diagnosis"), commands("lost-quorum", "Fix")
    operator.wait_until_archived()
    operator.lose_volumes("storage-b", "storage-c")
    wait_for("the groups have no quorum", 120, lambda: "load-0" in operator.shell(diagnose, codes=(0, 1)))

    def plan_id():
        return re.search(r"--apply (\w+)", operator.shell(plan, codes=(1,)))[1]

    def lasting_plan():
        """The plan changes when the archiver stores the entries that it received just before the loss."""
        first = plan_id()
        time.sleep(5)
        return first == plan_id() and first
    operator.shell(apply.replace("0083ccc2", wait_for("the plan has stopped changing", 180, lasting_plan)))
    operator.shell(start)
    operator.shell(heal)
