"""The archive's size is bounded: objects that no retained restore point needs are deleted, and the rest can still be restored."""
import json
import os
import shutil
import time

import pytest

from conftest import file_sizes, make_table, start, wait_for

ITEMS, ITEM_BYTES = 100, 20_000
ROUNDS = int(os.environ.get("TERCET_OVERWRITES", "15"))
TABLE_BYTES = ITEMS * ITEM_BYTES
SHORT = {
    "TERCET_SEGMENT_AGE_MS": "200ms", "TERCET_QUICK_INTERVAL_MS": "500ms", "TERCET_DEEP_INTERVAL_MS": "500ms", "TERCET_IDLE_INTERVAL_MS": "1s",
    "TERCET_SNAPSHOT_BYTES": "1M", "TERCET_TRIM_WINDOW_MS": "1s", "TERCET_TRIM_DELAY_MS": "1s", "TERCET_TRIM_ENDED_MS": "20s",
    "TERCET_BUNDLE_HOLD_BYTES": "1M",
}


@pytest.fixture
def trimming(request):
    yield from start(request, env=SHORT)


def archived_bytes(cluster, name):
    """Return the archive size of the table's current groups. The table may have been split under load."""
    folders = [cluster.data / "archive" / "groups" / f"{gid:016x}" for gid in gids_of(cluster, name)]
    return sum(size for f in folders for size in file_sizes(f).values())


def gids_of(cluster, name):
    return sorted({r["gid"] for _, r in cluster.replicas(name)})


def archived(cluster):
    """Return the rows of `tercet archive --json` by table."""
    return {r["table"]: r for r in json.loads(cluster.tercet("archive", "--json", "--data", cluster.data).stdout)}


def overwrite(cluster, name, rounds):
    """Overwrite every item `rounds` times and return the final content. Values are random so that they do not compress."""
    db, content = cluster.client(), {}
    for _ in range(rounds):
        for i in range(ITEMS):
            content[str(i)] = os.urandom(ITEM_BYTES)
            db.put_item(TableName=name, Item={"pk": {"S": str(i)}, "data": {"B": content[str(i)]}})
    return content


def stored(cluster, name):
    pages = cluster.client().get_paginator("scan").paginate(TableName=name, ConsistentRead=True)
    return {i["pk"]["S"]: i["data"]["B"] for page in pages for i in page["Items"]}


def test_a_table_overwritten_many_times(trimming):
    cluster = trimming
    name = make_table(cluster.client(), "busy")
    (first,) = gids_of(cluster, name)
    content = overwrite(cluster, name, ROUNDS)
    highest = archived_bytes(cluster, name)
    wait_for("an archive below three times the table", 60, lambda: archived_bytes(cluster, name) < 3 * TABLE_BYTES)
    print(f"{ROUNDS * TABLE_BYTES >> 20} MiB written, {TABLE_BYTES >> 20} MiB in the table: "
          f"{highest >> 20} MiB archived after the last write, {archived_bytes(cluster, name) >> 20} MiB in the end")
    for gid in gids_of(cluster, name):
        code, groups = cluster.scrub(gid)
        assert code == 0, groups
    row = archived(cluster)[name]
    assert row["scrubbed_groups"] == row["groups"] and row["entries_behind"] == 0, row
    assert TABLE_BYTES < row["snapshot_bytes"] and row["snapshot_bytes"] + row["log_bytes"] < 3 * TABLE_BYTES, row
    assert 0 < row["restorable_since_ms"] < time.time() * 1000, row
    seen = cluster.metrics("scrubber-a")
    assert seen["tercet_scrubber_snapshots_total"] > 0
    if gids_of(cluster, name) == [first]:
        assert seen["tercet_scrubber_archive_deleted_total"] > ROUNDS // 2
    else:  # the log of a split group is not trimmed, but deleted with its whole archive
        wait_for("the parent's archive to be deleted", 150, lambda: not (cluster.data / "archive" / "groups" / f"{first:016x}").exists())
    assert seen["tercet_scrubber_archive_failed_total"] == 0

    cluster.wait_until_archived()
    cluster.down()
    for node in ("storage-a", "storage-b", "storage-c"):
        shutil.rmtree(cluster.data / node)
    done = cluster.tercet("recover", "--into", "storage-a", "--data", cluster.data, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    cluster.up()
    assert wait_for("the table is readable", 20, lambda: stored(cluster, name)) == content


def test_archives_of_retired_groups_are_deleted(trimming):
    """One group is retired by a split, and another by the deletion of its table."""
    cluster = trimming
    split, dropped = (make_table(cluster.client(), name) for name in ("split", "dropped"))
    content = {name: overwrite(cluster, name, 1) for name in (split, dropped)}
    parents, gone = gids_of(cluster, split), gids_of(cluster, dropped)
    cluster.tercet("split", str(parents[0]), "--data", cluster.data)
    cluster.client().delete_table(TableName=dropped)
    folders = {gid: cluster.data / "archive" / "groups" / f"{gid:016x}" for gid in parents + gone}
    assert all(f.exists() for f in folders.values())
    wait_for("their archives to be deleted", 150, lambda: not any(f.exists() for f in folders.values()))
    assert stored(cluster, split) == content[split]
    for gid in gids_of(cluster, split):
        code, groups = cluster.scrub(gid)
        assert code == 0, groups
