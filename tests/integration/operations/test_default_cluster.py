"""Which cluster a command uses on a machine that has both a local cluster and /etc/tercet/tercet.conf."""
import json
import subprocess

import pytest

from conftest import BIN, SANITIZER_ENV, Cluster, free_base, make_table

CONFIG = "/etc/tercet/tercet.conf"
UNSHARE = ["unshare", "--map-root-user", "--mount"]
CHANGES = ["drain storage-b", "move 1 storage-a storage-b", "transfer 1 storage-b", "split 100", "merge 100 101", "archive --delete-backup 1",
           "archive --accept-backup 1", "recover --lost storage-b --apply 0083ccc2", "recover --into storage-a", "restore", "restore --undo 1",
           "upgrade finalize", "encryption rotate", "region remove eu-west-1 --force", "trigger delete first"]


class Machine:
    """The configuration file names `production`. The home directory is reached through a link."""

    def __init__(self, root, production):
        self.root, self.local = root, Cluster(root / "home/.local/share/tercet", free_base())
        (root / "link").symlink_to(root / "home")
        (root / "etc/tercet").mkdir(parents=True)
        (root / CONFIG[1:]).write_text(f"cluster = local\nstorage = 127.0.0.1:{production.port + 100}\n")

    def tercet(self, command, **env):
        return subprocess.run([*UNSHARE, "sh", "-c", f"mount --bind {self.root}/etc /etc && exec {BIN}/tercet {command}"],
                              env={"PATH": "/usr/bin:/bin", "HOME": str(self.root / "link"), **SANITIZER_ENV, **env},
                              capture_output=True, text=True, timeout=120)

    def tables(self, options="", **env):
        done = self.tercet(f"tables --json {options}", **env)
        return [table["name"] for table in json.loads(done.stdout or "[]")], done.stderr


@pytest.fixture(scope="module")
def machine(cluster, tmp_path_factory):
    if subprocess.run([*UNSHARE, "true"]).returncode != 0:
        pytest.skip("needs a mount namespace")
    make_table(cluster.client(), "production")
    machine = Machine(tmp_path_factory.mktemp("machine"), cluster)
    try:
        machine.local.up()
        make_table(machine.local.client(), "trial")
        yield machine
    finally:
        machine.local.discard()


@pytest.fixture
def stopped(machine):
    machine.local.down()
    return machine


def test_a_running_local_cluster_is_used_with_a_note(machine):
    tables, note = machine.tables()
    assert tables == ["trial"] and f"--config {CONFIG}" in note


def test_a_stopped_local_cluster_does_not_hide_the_other(stopped):
    tables, note = stopped.tables()
    assert "production" in tables and f"using {CONFIG}" in note
    for command in ("status", "health", "restore --drill"):
        assert f"using {CONFIG}" in stopped.tercet(command).stderr, command


def test_a_named_local_cluster_is_never_replaced(stopped):
    assert stopped.tables(f"--data {stopped.local.data}")[0] == []
    assert stopped.tables(TERCET_LOCAL_DIR=str(stopped.local.data))[0] == []


@pytest.mark.parametrize("command", CHANGES)
def test_a_change_must_name_its_cluster(stopped, command):
    done = stopped.tercet(command)
    assert done.returncode != 0 and "this machine has two clusters" in done.stderr, done


def test_a_change_reaches_the_named_cluster(stopped):
    done = stopped.tercet(f"upgrade finalize --config {CONFIG}")
    assert done.returncode == 0, done
