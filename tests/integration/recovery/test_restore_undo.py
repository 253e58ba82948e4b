"""A mistaken `tercet restore --until` is undone after the restored cluster has written to the archive and trimmed it."""
import re
import shutil
import time

from conftest import free_base, make_table, start, wait_for
from test_archive_lost import back_up, restored_keys
from test_archive_owner import QUICK, keys_of, wait_for_restore_point, wait_until_table_is_archived, write
from test_disaster import lose_everything
from waiting import wait_past_next_second

USUAL_LAG_S = 30
TRIMMING = {"TERCET_SNAPSHOT_BYTES": "1", "TERCET_TRIM_WINDOW_MS": "0", "TERCET_TRIM_DELAY_MS": "0", "TERCET_TRIM_ENDED_MS": "0"}


def restore(cluster, *args, check=True):
    done = cluster.tercet("restore", "--data", cluster.data, *args, check=check)
    return done.stdout + done.stderr


def lose_disks(cluster):
    for directory in cluster.data.glob("storage-?"):
        shutil.rmtree(directory)


def stop_when_archived(cluster):
    wait_for_restore_point(cluster.data / "archive")
    lose_everything(cluster)


def start_and_scrub(cluster):
    cluster.up()
    wait_for("three copies of every group", 90, lambda: all(c == [3, 3] for c in cluster.copies().values()))
    wait_for("a clean scrub", 120, lambda: cluster.scrub()[0] == 0)


def test_undo(request):
    for cluster in start(request, env=QUICK):
        db = cluster.client()
        write(db, make_table(db, "orders"), ["early"])
        cluster.settle()
        until = f"{wait_past_next_second()}.000"
        write(db, make_table(db, "newer"), ["late"])
        write(db, "orders", ["late"])
        backup = back_up(db, "orders")
        stop_when_archived(cluster)

        original = re.search(r"Kept .* --undo (\d+)", restore(cluster, "--until", until))[1]
        usual, cluster.env = cluster.env, cluster.env | TRIMMING
        start_and_scrub(cluster)
        assert keys_of(db, "orders") == {"early"} and db.list_tables()["TableNames"] == ["orders"]
        for _ in range(4):
            write(db, "orders", ["mistaken"])
            wait_for_restore_point(cluster.data / "archive")
            cluster.scrub()
        assert cluster.metrics("scrubber-a")["tercet_scrubber_archive_deleted_total"] > 0
        stop_when_archived(cluster)
        cluster.env = usual
        restore(cluster, "--drill", "--scratch", cluster.data, "--port", str(free_base()))

        assert f"--undo {original} has the history" in restore(cluster, "--undo", "1", check=False)
        obstacle = cluster.data / "archive/moments" / f"{int(original):020}"
        obstacle.mkdir()
        mistaken = re.search(r"for --undo (\d+)", restore(cluster, "--undo", original, check=False))[1]
        obstacle.rmdir()
        assert "was interrupted" in restore(cluster, check=False)
        restore(cluster, "--undo", original)
        assert "Complete up to" in restore(cluster, "--parallel")
        start_and_scrub(cluster)
        assert keys_of(db, "orders") == restored_keys(db, backup, "from-backup") == {"early", "late"}
        assert keys_of(db, "newer") == {"late"}
        stop_when_archived(cluster)

        restore(cluster, "--undo", mistaken)
        restore(cluster)
        cluster.up()
        assert keys_of(db, "orders") == {"early", "mistaken"}


def test_the_writes_after_an_old_restore_point_are_kept(request):
    for cluster in start(request, env=QUICK):
        db = cluster.client()
        write(db, make_table(db, "orders"), ["early"])
        wait_for_restore_point(cluster.data / "archive")
        cluster.kill("scrubber-a")
        make_table(db, "newer-than-the-point")
        time.sleep(USUAL_LAG_S + 1)
        write(db, "orders", ["late"])
        until = f"{time.time():.3f}"
        wait_until_table_is_archived(cluster, "orders")
        cluster.down()
        lose_disks(cluster)

        summary = restore(cluster)
        assert "with 1 items" in summary and "Kept" in summary, summary
        lose_disks(cluster)
        original = re.search(r"Kept .* --undo (\d+)", summary)[1]
        replaced = re.search(r"for --undo (\d+)", restore(cluster, "--undo", original))[1]
        assert replaced != original  # although both histories have the same restore point
        assert "with 2 items" in restore(cluster, "--until", until)
        lose_disks(cluster)
        restore(cluster, "--undo", replaced)
        assert "with 1 items" in restore(cluster, "--until", until)
