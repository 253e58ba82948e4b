"""A storage node that starts on a full disk either waits or runs, and does not treat the disk as failed."""
import os
import shutil
import subprocess

import pytest

from conftest import BIN, make_table, start, wait_for

NODE = "storage-b"


@pytest.fixture
def cluster(request):
    yield from start(request, env={"TERCET_WAL_SEGMENT_BYTES": "16M", "TERCET_NODE_FULL_BYTES": "1M"})


@pytest.fixture
def disk(cluster):
    """The node's data directory, moved to a small file system."""
    directory, aside = cluster.data / NODE, cluster.data / "aside"
    cluster.one("stop", NODE)
    shutil.copytree(directory, aside)
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", directory], capture_output=True).returncode != 0:
        pytest.skip("mounting is not permitted here")
    try:
        shutil.copytree(aside, directory, dirs_exist_ok=True)
        cluster.one("start", NODE)
        yield directory
    finally:
        subprocess.run(["umount", "--lazy", directory], check=True)


def fill(disk, free_bytes):
    (disk / "filler").unlink(missing_ok=True)
    with (disk / "filler").open("wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(disk).free - free_bytes)


def test_starts_on_a_full_disk(cluster, disk):
    db = cluster.client()
    make_table(db, "things")
    cluster.settle()
    for restart in range(3):
        cluster.one("stop", NODE)
        fill(disk, 2 << 20)
        cluster.one("start", NODE)
        pid = cluster.pid(NODE)
        db.put_item(TableName="things", Item={"pk": {"S": str(restart)}})
        cluster.expect_alerts("TercetDiskNoWrites", "TercetDiskNoLeaders", "TercetDiskNoNewReplicas")
        assert cluster.pid(NODE) == pid and cluster.metrics(NODE)["tercet_storage_disk_errors_day"] == 0

    cluster.one("stop", NODE)
    fill(disk, 0)
    with subprocess.Popen([BIN / "tercet", "local", "start", NODE, "--data", cluster.data], env=cluster.env) as starting:
        wait_for("the node waits for disk space", 30, lambda: "not enough disk space to open the store" in (cluster.data / f"log/{NODE}.log").read_text())
        (disk / "filler").unlink()
        assert starting.wait(60) == 0
    assert "is healthy" in cluster.tercet("status", "--wait", "100", "--data", cluster.data).stdout
    assert cluster.scrub()[0] == 0 and db.scan(TableName="things", ConsistentRead=True)["Count"] == 3


def test_a_table_is_created_while_the_only_node_of_a_zone_is_full(cluster, disk):
    db = cluster.client()
    cluster.settle()
    fill(disk, 24 << 20)
    cluster.expect_alerts("TercetDiskNoNewReplicas")
    db.put_item(TableName=make_table(db, "things"), Item={"pk": {"S": "first"}})
    assert sorted(node for node, _ in cluster.replicas("things")) == ["storage-a", "storage-c"]
    (disk / "filler").unlink()
    cluster.settle()
    assert len(cluster.replicas("things")) == 3 and cluster.scrub()[0] == 0
