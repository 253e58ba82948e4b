"""Restores from copies that are made while the cluster runs (docs/operating/off-site-copy.md)."""
import concurrent.futures
import pathlib
import re
import shutil
import threading
import time

import pytest

from conftest import Cluster, file_sizes, free_base, make_table, start, wait_for
from test_archive_lost import back_up, restored_keys
from test_archive_owner import QUICK, keys_of, wait_for_restore_point
from test_disaster import complete_ms
from test_restore_missing import restore, transfer


@pytest.fixture(scope="module")
def bank(request):
    for cluster in start(request, env=QUICK):
        for table in ("debits", "credits"):
            make_table(cluster.client(), table)
        transfer(cluster.client(), "first-transfer")
        cluster.settle()
        yield cluster


@pytest.fixture
def elsewhere(bank, tmp_path):
    """A cluster that has never run."""
    other = Cluster(tmp_path, free_base(), bank.env)
    yield other
    other.discard()


def copy(bank, other, *args):
    (other.data / "archive").mkdir(exist_ok=True)
    return bank.tercet("archive", "copy", f"dir:{bank.data}/archive", f"dir:{other.data}/archive", "--data", bank.data, *args, check=False)


def transfer_until(db, stop):
    acknowledged = {}
    while not stop.wait(0.02):
        key = str(len(acknowledged))
        transfer(db, key)
        acknowledged[key] = time.time() * 1000
    return acknowledged


def test_a_copy_has_whole_transactions_and_the_backups(bank, elsewhere):
    db, stop = bank.client(), threading.Event()
    backed_up, arn = keys_of(db, "debits"), back_up(db, "debits")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(transfer_until, db, stop)
        try:
            wait_for_restore_point(bank.data / "archive")
            runs = [copy(bank, elsewhere)]
            bank.tercet("split", str(bank.replicas("credits")[0][1]["gid"]), "--data", bank.data)
            bank.scrub()
            wait_for_restore_point(bank.data / "archive")
            runs.append(copy(bank, elsewhere, "--prune", "--verify"))
        finally:
            stop.set()
    assert [r.returncode for r in runs] == [0, 0], runs
    assert not any(b"debits" in path.read_bytes() for path in file_sizes(elsewhere.data / "archive"))

    done = restore(elsewhere)
    assert done.returncode == 0 and complete_ms(done.stdout) == complete_ms(runs[1].stdout), done
    elsewhere.up()
    restored = elsewhere.client()
    promised = {key for key, ms in writer.result().items() if ms < complete_ms(done.stdout)}
    assert promised and promised <= keys_of(restored, "debits") == keys_of(restored, "credits")
    assert restored_keys(restored, arn, "from-backup") == backed_up
    refused = copy(bank, elsewhere)
    assert refused.returncode == 1 and "the target is the archive of a cluster" in refused.stderr


def test_a_lost_plan_is_reported_and_not_pruned(bank, tmp_path):
    def run(source, target, *args):
        (tmp_path / target).mkdir(exist_ok=True)
        return bank.tercet("archive", "copy", f"dir:{source}", f"dir:{tmp_path / target}", "--data", bank.data, *args, check=False)

    pattern = f"backups/{back_up(bank.client(), 'credits').rsplit('/', 1)[1]}-*"
    wait_for("the plan", 60, lambda: list((bank.data / "archive").glob(pattern)))
    wait_for("its record", 60, lambda: not bank.status("backup-a")["running"])
    wait_for_restore_point(bank.data / "archive")
    source = tmp_path / "source"  # the cluster would replace a plan in its own archive
    assert run(bank.data / "archive", "source").returncode == run(source, "earlier").returncode == 0
    plan = next(source.glob(pattern))
    plan.write_bytes(b"damaged")
    assert plan.name in run(source, "refused").stderr
    plan.rename(source / "backups/deleted-00000000")  # no backup has this plan, so its damage does not matter

    assert run(source, "earlier", "--prune", "--verify").returncode == 0
    assert list((tmp_path / "earlier").glob(pattern))
    later = run(source, "later")
    assert later.returncode == 1 and "backup new of table credits cannot be restored from the copy" in later.stderr


def test_a_missing_directory_is_not_created(bank, elsewhere):
    missing = elsewhere.data / "unmounted"
    for done in (bank.tercet("archive", "copy", f"dir:{bank.data}/archive", f"dir:{missing}", "--data", bank.data, check=False),
                 elsewhere.tercet("restore", "--archive", f"dir:{missing}", "--data", elsewhere.data, "--port", str(elsewhere.port), check=False)):
        assert done.returncode == 1 and str(missing) in done.stderr and not missing.exists(), done
    assert str(missing) not in (elsewhere.data / "cluster.conf").read_text()


def test_a_refused_restore_keeps_the_archive_setting(elsewhere):
    elsewhere.up()
    elsewhere.tercet("local", "down", "--data", elsewhere.data)
    before = (elsewhere.data / "cluster.conf").read_text()

    def refuse():
        refused = elsewhere.tercet("restore", "--archive", f"dir:{elsewhere.data}/copy", "--data", elsewhere.data, check=False)
        assert refused.returncode == 1 and (elsewhere.data / "cluster.conf").read_text() == before
        return refused.stderr

    assert "already holds data" in refuse()
    for disk in elsewhere.data.glob("storage-*"):
        shutil.rmtree(disk)
    assert "cannot be opened" in refuse()
    (elsewhere.data / "copy").mkdir()
    assert "cannot be opened" not in refuse()


def test_the_commands_of_the_guide(bank, elsewhere, tmp_path_factory):
    guide = (pathlib.Path(__file__).parents[3] / "docs/operating/off-site-copy.md").read_text()
    remote = tmp_path_factory.mktemp("remote")
    for example, actual in {"/var/lib/tercet": bank.data, "/mnt/remote": remote, "/mnt/spare": f"{elsewhere.data} --port {elsewhere.port}"}.items():
        guide = guide.replace(example, str(actual))
    wait_for_restore_point(bank.data / "archive")
    pathlib.Path(*re.findall(r"^    mkdir (.*)", guide, re.M)).mkdir()
    for command in re.findall(r"^    tercet (.*)", guide, re.M):
        done = bank.tercet(*command.split(), "--data", bank.data)
    assert "Restored 2 tables" in done.stdout and "The drill passed" in done.stdout


def assert_a_copy_and_a_kept_history_stay_unverified(cluster, restored):
    (cluster.data / "copy").mkdir()
    cluster.tercet("archive", "copy", f"dir:{cluster.data}/archive", f"dir:{cluster.data}/copy", "--data", cluster.data, "--allow-partial",
                   check=False)
    shutil.rmtree(cluster.data / "archive")
    (cluster.data / "copy").rename(cluster.data / "archive")

    shutil.rmtree(cluster.data / "storage-a")
    restored_ms = complete_ms(restored.stdout.replace("Restored as of", "Complete up to"))
    earlier = restore(cluster, "--allow-partial", "--until", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(restored_ms // 1000 - 1)))
    shutil.rmtree(cluster.data / "storage-a")
    assert restore(cluster, "--undo", re.search(r"--undo (\d+)", earlier.stdout)[1]).returncode == 0
    again = restore(cluster)
    assert again.returncode == 1 and "since a restore with --allow-partial" in again.stderr, again


@pytest.mark.parametrize("remedy", ["--until", "--allow-partial"])
def test_a_restore_point_that_is_newer_than_the_logs_is_rejected(bank, elsewhere, remedy):
    """A tool that copies in key order reads the restore point last."""
    transfer(bank.client(), "copied")
    wait_for_restore_point(bank.data / "archive")
    bank.one("stop", "scrubber-a")
    bank.one("stop", "archiver-a")
    shutil.copytree(bank.data / "archive", elsewhere.data / "archive")
    bank.up()
    transfer(bank.client(), f"not copied before {remedy}")
    wait_for_restore_point(bank.data / "archive")
    bank.one("stop", "scrubber-a")
    shutil.copytree(bank.data / "archive/moments", elsewhere.data / "archive/moments", dirs_exist_ok=True)
    bank.up()

    refused = restore(elsewhere)
    assert refused.returncode == 1 and "of debits is incomplete" in refused.stderr, refused
    into = elsewhere.tercet("recover", "--into", "storage-b", "--data", elsewhere.data, check=False)
    assert into.returncode == 1 and "of debits is incomplete" in into.stderr and "Not complete" in into.stdout, into
    shutil.rmtree(elsewhere.data / "storage-b")
    done = restore(elsewhere, remedy, *re.findall(f"{remedy} '(.*)'", refused.stderr))
    assert done.returncode == 0, done.stderr
    assert ("Complete up to" if remedy == "--until" else "Not complete") in done.stdout
    if remedy == "--allow-partial":
        assert_a_copy_and_a_kept_history_stay_unverified(elsewhere, done)


@pytest.mark.parametrize("remedy", ["--until", "--allow-partial"])
def test_a_missing_bundle_is_named_and_the_writes_before_it_are_restored(bank, elsewhere, remedy):
    def archive_transfer(name):
        transfer(bank.client(), name + remedy)
        wait_for_restore_point(bank.data / "archive")
        return max(path.name for path in bank.data.glob("archive/bundles/[0-9]*"))

    transfer(bank.client(), "kept" + remedy)
    kept_ms = time.time() * 1000
    last_intact, last_lost = archive_transfer("before"), archive_transfer("lost")
    archive_transfer("after")
    assert copy(bank, elsewhere).returncode == 0
    lost = sorted(path for path in elsewhere.data.glob("archive/bundles/*") if last_intact < path.name <= last_lost)
    for path in lost:
        path.unlink()

    refused = restore(elsewhere)
    assert refused.returncode == 1 and f"bundles/{lost[0].name} is missing" in refused.stderr, refused
    last_write = re.search(r"of debits is incomplete.*last write: (.* UTC)", refused.stderr)[1]
    assert complete_ms(f"Complete up to {last_write}") >= int(kept_ms), refused.stderr
    done = restore(elsewhere, remedy, *re.findall(f"{remedy} '(.*)'", refused.stderr))
    assert done.returncode == 0 and "the archive had none" not in done.stdout, done
    shutil.rmtree(elsewhere.data / "storage-a")
    again = restore(elsewhere, "--allow-partial")
    assert again.returncode == 0 and ("Complete up to" in again.stdout) == (remedy == "--until"), again
    elsewhere.up()
    keys = keys_of(elsewhere.client(), "debits")
    # The suggested time is the last write of the incomplete group that was idle for longest.
    assert "kept" + remedy in keys or complete_ms(done.stdout) <= kept_ms, refused.stderr
    assert "lost" + remedy not in keys
    transfer(elsewhere.client(), "restored")
    wait_for_restore_point(elsewhere.data / "archive")


def test_a_resumed_restore_remembers_that_a_rewound_log_was_short(bank, elsewhere):
    bank.one("stop", "scrubber-a")
    for zone in "abc":
        bank.one("stop", f"canary-{zone}")
    bank.wait_until_archived()
    bank.one("stop", "archiver-a")
    shutil.copytree(bank.data / "archive", elsewhere.data / "archive")
    bank.one("start", "archiver-a")
    bank.one("start", "scrubber-a")
    make_table(bank.client(), "only-in-the-system-log")
    wait_for_restore_point(bank.data / "archive")
    bank.one("stop", "scrubber-a")
    shutil.copytree(bank.data / "archive/moments", elsewhere.data / "archive/moments", dirs_exist_ok=True)
    bank.up()

    (elsewhere.data / "archive/timeline").symlink_to("nowhere")
    failed = restore(elsewhere, "--allow-partial")
    assert "of system is incomplete" in failed.stderr and "the archive could not be written" in failed.stderr, failed
    (elsewhere.data / "archive/timeline").unlink()
    done = restore(elsewhere, "--allow-partial")
    assert done.returncode == 0 and "Not complete" in done.stdout and "Complete up to" not in done.stdout, done
