"""`tercet upgrade run` replaces the programs while the cluster serves, and rolls back if the new programs are faulty."""
import pathlib
import re
import sys
import threading

import pytest

from conftest import BIN, make_table

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos"))
from control import Control  # noqa: E402

PRELOADED = BIN.parent / "chaos"


def programs(folder, **broken):
    """Make this build's programs available in another directory. Those in `broken` get a preloaded library or are replaced by another program."""
    folder.mkdir()
    for program in BIN.glob("tercet*"):
        if "sim" not in program.name:
            (folder / program.name).symlink_to(program)
    for kind, how in broken.items():
        script = folder / f"tercet-{kind}"
        script.unlink()
        script.write_text(f'#!/bin/sh\nexec env {how} {BIN}/tercet-{kind} "$@"\n')
        script.chmod(0o755)
    return folder


def folders(cluster):
    """Return the directories from which the running daemons were started."""
    return {d["node"]: pathlib.Path(pathlib.Path(f"/proc/{d['pid']}/cmdline").read_text().split("\0")[0]).parent for d in cluster.ps()}


def upgrade(cluster, *args, watch=1):
    return cluster.tercet("upgrade", "run", "--data", cluster.data, "--watch", str(watch), *args, check=False).stdout


class Writer(threading.Thread):
    """An application with the SDK's default retries. Any error or lost write that it sees would be visible to users."""

    def __init__(self, cluster):
        super().__init__()
        self.db, self.stopped, self.written = cluster.client(), threading.Event(), 0

    def run(self):
        while not self.stopped.is_set():
            self.db.put_item(TableName="kept", Item={"pk": {"S": str(self.written)}})
            self.written += 1

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.join()


def test_daemons_are_replaced_while_an_application_writes(unsynced_cluster, tmp_path):
    make_table(unsynced_cluster.client(), "kept")
    new = programs(tmp_path / "new")
    with Writer(unsynced_cluster) as writer:
        done = upgrade(unsynced_cluster, "--to", str(new), "--only", "storage,router,autoadmin-a")
    assert "A rollback remains possible" in done and "none has changed its version" in done
    assert {node for node, folder in folders(unsynced_cluster).items() if folder == new} == {
        "storage-a", "storage-b", "storage-c", "router-a", "router-b", "autoadmin-a"}
    assert writer.written > 100
    assert unsynced_cluster.client().scan(TableName="kept", Select="COUNT", ConsistentRead=True)["Count"] == writer.written
    status = unsynced_cluster.tercet("upgrade", "status", "--data", unsynced_cluster.data).stdout
    version = unsynced_cluster.tercet("--version").stdout.split()[1]
    assert len(re.findall(rf"storage-[abc] .* {re.escape(version)} ", status)) == 3, status


def slow(tmp_path):
    page = Control(tmp_path / "page")
    page.slow(150, 1.0)
    return {"storage": f"TERCET_TEMPORARY_DATA=false LD_PRELOAD={PRELOADED}/chaos_shim.so TERCET_CHAOS_CONTROL={page.path}"}, "canaries"


def wrong(_):
    return {"router": f"LD_PRELOAD={PRELOADED}/wrong_answers.so"}, "contradict acknowledged writes"


def ending(_):
    return {"archiver": "false"}, "archiver-a has exited"


@pytest.mark.parametrize("how", [slow, wrong, ending])
def test_a_broken_version_is_rolled_back(unsynced_cluster, tmp_path, how):
    broken, why = how(tmp_path)
    before = folders(unsynced_cluster)
    # Long enough for a few dozen canary probes.
    done = upgrade(unsynced_cluster, "--to", str(programs(tmp_path / "new", **broken)), "--only", ",".join(broken), watch=3)
    assert why in done and "The cluster runs its old version again" in done, done
    assert folders(unsynced_cluster) == before


def test_a_script_gets_the_same_decision(unsynced_cluster):
    def step(*args):
        return unsynced_cluster.tercet("upgrade", *args, "--data", unsynced_cluster.data, check=False)
    baseline = step("baseline", "--watch", "3").stdout.strip()
    done = step("check", "--baseline", baseline)
    assert done.returncode == 0 and int(done.stdout.split()[0]) > 0, done
    faster = ",".join([*baseline.split(",")[:-2], "100000", "1"])  # a cluster that sent far more responses
    done = step("check", "--baseline", faster)
    assert done.returncode == 1 and "compared with 100000 before" in done.stderr, done
    assert step("check").returncode == 0

    for misuse in (["check", "--baseline", ""], ["check", "--baseline", baseline + ",1"], ["check", "--watch", "1"],
                   ["status", "--baseline", baseline], ["baseline", "--json"]):
        assert step(*misuse).returncode == 2, misuse
