"""New nodes relieve a full one without a command, until disks of different sizes are about equally full."""
import concurrent.futures
import contextlib
import json
import pathlib
import random
import shutil
import subprocess
from collections.abc import Iterator

import pytest

from conftest import Cluster, count_rows, file_sizes, make_table, start, wait_for
from waiting import let_time_pass

ITEM_BYTES = 100_000
TABLES = {f"table-{i}": items for i, items in enumerate([40] * 3 + [25] * 5 + [12] * 12 + [1] * 4)}
NEW_DISKS = {"storage-b2": 200 << 20, "storage-b3": 300 << 20}


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    yield from start(request, env={"TERCET_WAL_SEGMENT_BYTES": "16M", "TERCET_NODE_MIN_FREE_BYTES": "1M", "TERCET_CHECKPOINT_INTERVAL_MS": "1s",
                                   "TERCET_LEARNER_ORPHAN_MS": "1s"})


@contextlib.contextmanager
def mounted(directory: pathlib.Path, size: int) -> Iterator[None]:
    directory.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", directory], capture_output=True).returncode != 0:
        pytest.skip("mounting is not permitted here")
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", directory], check=True)


def fill_tables(cluster: Cluster) -> None:
    db = cluster.client()

    def fill(name: str) -> None:
        make_table(db, name)
        values = random.Random(name)
        for i in range(TABLES[name]):
            db.put_item(TableName=name, Item={"pk": {"S": str(i)}, "value": {"B": values.randbytes(ITEM_BYTES)}})
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(fill, TABLES))


def shrink_disk(cluster: Cluster, mounts: contextlib.ExitStack) -> None:
    """Move storage-b to a disk that its replicas fill to 88 %. Its log, which no move would shrink, stays on the large disk."""
    directory = cluster.data / "storage-b"
    log = (directory / "wal").rename(cluster.data / "wal-aside")
    aside = directory.rename(cluster.data / "aside")
    mounts.enter_context(mounted(directory, sum(file_sizes(aside).values()) * 100 // 88))
    shutil.copytree(aside, directory, dirs_exist_ok=True)
    (directory / "wal").symlink_to(log)


def add_disk(cluster: Cluster, mounts: contextlib.ExitStack, node: str, size: int) -> None:
    """The log stays on the large disk. Its second segment would add up to eight points after the first moves, which stand for ten minutes."""
    mounts.enter_context(mounted(cluster.data / node, size))
    (log := cluster.data / f"wal-{node}").mkdir()
    (cluster.data / node / "wal").symlink_to(log)


def usage(cluster: Cluster) -> list[float]:
    """Return the percentage in use of each disk in zone b."""
    nodes = json.loads(cluster.tercet("nodes", "--json", "--data", cluster.data, check=False).stdout)
    return [100 - 100 * n["disk_free_bytes"] / n["disk_size_bytes"] for n in nodes if n["zone"] == "b" and n["answers"]]


def is_balanced(cluster: Cluster) -> bool:
    used = usage(cluster)
    return len(used) == 1 + len(NEW_DISKS) and max(used) - min(used) <= 10


def test_new_nodes_relieve_a_full_one(cluster: Cluster) -> None:
    fill_tables(cluster)
    cluster.settle()
    wait_for("checkpoints", 60, lambda: sum(n for path, n in file_sizes(cluster.data / "storage-b").items() if ".tree" in path.name)
             > sum(TABLES.values()) * ITEM_BYTES)
    cluster.down()
    with contextlib.ExitStack() as mounts:
        shrink_disk(cluster, mounts)
        cluster.up()
        assert usage(cluster)[0] > 85
        for node, size in NEW_DISKS.items():
            add_disk(cluster, mounts, node, size)
        cluster.up("--nodes-per-zone", "3")
        try:
            wait_for("usage within ten percentage points", 60, lambda: is_balanced(cluster), interval=0.5)
            let_time_pass(6, "further surveys must not undo a move")
            cluster.settle()
        finally:
            print(cluster.tercet("nodes", "--data", cluster.data, check=False).stdout)
        assert is_balanced(cluster)

        moved = [r for r in cluster.partitions() if r["node"][-1].isdigit()]
        assert {r["node"] for r in moved} == set(NEW_DISKS), "the nodes of the other zones share a disk"
        moves = sum(cluster.metrics(node).get('tercet_autoadmin_actions_total{action="change_replica"}', 0) for node in cluster.nodes("autoadmin"))
        assert moves == len(moved), "each replica moves once"
        db = cluster.client()
        assert {name: count_rows(db, name) for name in TABLES} == TABLES
