"""`tercet restore` on copies of one archive: how it handles groups whose history is missing, and which timestamps it sets."""
import concurrent.futures
import re
import shutil
import time

import pytest

from conftest import Cluster, free_base, make_table, start, wait_for
from store_keys import read_descriptor
from test_disaster import STORAGE, complete_ms
from test_released import COMMITS, unpack


class Lost:
    """A stopped cluster with a complete archive. `groups` maps each table to its newest group."""

    def __init__(self, cluster, groups):
        self.cluster, self.groups = cluster, groups

    def copy(self, data):
        """A cluster without storage data, and with its own copy of the archive."""
        shutil.copytree(self.cluster.data / "archive", data / "archive")
        return Cluster(data, self.cluster.port, self.cluster.env)

    def objects(self, other, table):
        return other.data / "archive" / "groups" / f"{self.groups[table]:016x}"


def transfer(db, key):
    db.transact_write_items(TransactItems=[{"Put": {"TableName": t, "Item": {"pk": {"S": key}}}} for t in ("debits", "credits")])


def restore(other, *args):
    return other.tercet("restore", "--data", other.data, "--archive", f"dir:{other.data / 'archive'}", "--port", str(other.port), *args,
                        check=False)


@pytest.fixture(scope="module")
def lost(request):
    for cluster in start(request, env={"TERCET_MOMENT_INTERVAL_MS": "300"}):
        db = cluster.client()
        for table in ("debits", "credits", "divided"):
            make_table(db, table)
        transfer(db, "before")
        db.put_item(TableName="divided", Item={"pk": {"S": "before"}})
        parent = min(r["gid"] for _, r in cluster.replicas("divided"))
        cluster.tercet("split", str(parent), "--data", cluster.data)
        cluster.settle()
        groups = {r["table"]: r["gid"] for r in sorted(cluster.partitions(), key=lambda r: r["gid"])}
        written_ms, moments = time.time() * 1000, cluster.data / "archive" / "moments"
        wait_for("a restore point after the writes", 60,
                 lambda moments=moments, ms=written_ms: any(p.name.isdigit() and int(p.name) > ms for p in moments.glob("*")))
        cluster.down()
        yield Lost(cluster, groups)


@pytest.mark.parametrize(("table", "removed"), [("debits", "manifest"), ("divided", ".")], ids=["no manifest", "child of a split"])
def test_a_group_without_an_archive_is_not_restored_empty(lost, tmp_path, table, removed):
    other = lost.copy(tmp_path / "data")
    shutil.rmtree(lost.objects(other, table) / removed)
    done = restore(other)
    assert done.returncode == 1, done.stdout
    assert f"group {lost.groups[table]} of {table} is not restored" in done.stderr


def test_internal_tables_without_history_are_created_again(lost, tmp_path):
    other = lost.copy(tmp_path / "data")
    for table in ("tercet-canary-txn.tokens", "tercet-canary-a", "divided"):
        shutil.rmtree(lost.objects(other, table) / "manifest")
    refused = restore(other)
    assert refused.returncode == 1
    assert {line.split()[3] for line in refused.stderr.splitlines() if "is not restored" in line} == {"divided", "tercet-canary-txn.tokens"}
    assert "a transaction that a client retries may run twice" in refused.stderr
    done = restore(other, "--partly")
    assert done.returncode == 0, done.stderr
    assert "Incomplete      divided" in done.stdout and "Complete up to" not in done.stdout
    try:
        other.up()
        db = other.client()
        transfer(db, "after")
        assert {i["pk"]["S"] for i in db.scan(TableName="credits", ConsistentRead=True)["Items"]} == {"before", "after"}
        other.settle()
        assert "tercet-canary-a" in {r["table"] for r in other.partitions()}
    finally:
        other.down()


@pytest.mark.parametrize(("table", "status"), [("tercet-canary-a", 0), ("tercet-canary-txn.tokens", 1)])
def test_an_internal_table_fails_a_restore_only_if_it_may_hold_valid_tokens(lost, tmp_path, table, status):
    other = lost.copy(tmp_path / "data")
    shutil.rmtree(lost.objects(other, table) / "manifest")
    done = restore(other)
    assert done.returncode == status, done.stderr
    assert table in done.stderr


@pytest.mark.parametrize(("table", "file"), [("debits", "reference-{}"), ("debits", "line-{}"), ("tercet-canary-a", "reference-{}")])
def test_a_local_disk_error_skips_no_group(lost, tmp_path, table, file):
    other = lost.copy(tmp_path / "data")
    manifest = lost.objects(other, table) / "manifest"
    manifest.rename(tmp_path / "manifest")
    shutil.rmtree(lost.objects(other, "divided") / "manifest")
    assert restore(other).returncode == 1  # the next run resumes, and keeps the directory's contents
    (tmp_path / "manifest").rename(manifest)
    obstacle = other.data / "storage-a" / "restoring" / file.format(lost.groups[table])
    (obstacle / "occupied").mkdir(parents=True)
    refused = restore(other, "--allow-partial")
    assert refused.returncode == 1, refused.stdout
    assert "cannot use the data directory" in refused.stderr
    shutil.rmtree(obstacle)
    done = restore(other, "--allow-partial")
    assert done.returncode == 0, done.stderr
    assert "Incomplete      divided" in done.stdout
    assert table not in done.stdout + done.stderr


def time_floor_ms(other, group):
    """CreateReplicaRequest.hlc_ns (field 23, fixed64) in the descriptor of a restored replica."""
    descriptor = read_descriptor(other.data / "storage-a", group)
    at = descriptor.rindex(b"\xb9\x01", 0, len(descriptor) - 8) + 2
    return int.from_bytes(descriptor[at:at + 8], "little") / 1e6


def test_an_idle_group_continues_after_the_restore_point(lost, tmp_path):
    other = lost.copy(tmp_path / "data")
    done = restore(other)
    assert done.returncode == 0, done.stderr
    assert complete_ms(done.stdout) < time_floor_ms(other, lost.groups["debits"]) < time.time() * 1000


def test_a_restore_point_in_the_future_does_not_advance_the_time(lost, tmp_path):
    other = lost.copy(tmp_path / "data")
    done = restore(other, "--until", str(int(time.time()) + 86400))
    assert done.returncode == 0, done.stderr
    assert "Not verified" in done.stdout and "Complete up to" not in done.stdout
    assert max(complete_ms(done.stdout), time_floor_ms(other, 1)) < time.time() * 1000


def test_an_archive_without_its_restore_point_needs_consent(lost, tmp_path):
    other = lost.copy(tmp_path / "data")
    until = ("--until", str(int(time.time()) - 1) + ".999")
    shutil.rmtree(other.data / "archive/moments")
    refused = restore(other, *until)
    assert refused.returncode == 1 and "it has no restore point" in refused.stderr, refused
    done = restore(other, *until, "--allow-partial")
    assert done.returncode == 0 and "Not verified" in done.stdout and "Complete up to" not in done.stdout, done
    shutil.rmtree(other.data / "storage-a")
    assert restore(other, "--undo", re.search(r"Kept .* --undo (\d+)", done.stdout)[1]).returncode == 0
    refused = restore(other, *until)
    assert refused.returncode == 1 and "it has no restore point" in refused.stderr, refused


def test_config_does_not_silently_override_local_options(lost, tmp_path):
    other = lost.copy(tmp_path / "data")
    for option, value in (("--data", other.data), ("--port", "9000")):
        command = ("restore", "--config", tmp_path / "absent.conf", option, value)
        assert f"{option} is ignored" in other.tercet(*command, check=False).stderr
        for mode in (("--undo", "1"), ("--part", "1/2")):
            assert other.tercet(*command, *mode, check=False).returncode == 2


def restored_groups(other):
    return [{int(p.stem.split("-")[1], 16) for p in other.data.glob(f"storage-{zone}/replica-*.tree")} for zone in "abc"]


def test_a_parallel_restore_resumes_after_each_failure(lost, tmp_path):
    other = lost.copy(tmp_path / "data")
    for table in ("debits", "credits"):  # neighbors in the catalog, so at least one is not in part 1
        (lost.objects(other, table) / "manifest").rename(tmp_path / table)
    refused = restore(other, "--parallel")
    assert refused.returncode == 1 and all((other.data / f"storage-{zone}/restoring").exists() for zone in "abc"), refused
    for table in ("debits", "credits"):
        (tmp_path / table).rename(lost.objects(other, table) / "manifest")
    (other.data / "archive/timeline").symlink_to("nowhere")
    assert "the archive could not be written" in restore(other).stderr
    (other.data / "archive/timeline").unlink()
    done = restore(other)
    assert "Restored 3 tables with 3 items" in done.stdout and "Complete up to" in done.stdout, done
    a, b, c = restored_groups(other)
    assert a and b and c and len(a | b | c) == len(a) + len(b) + len(c) and a | b | c >= set(lost.groups.values())


def test_a_parallel_restore_starts_again_with_empty_directories(lost, tmp_path):
    other = lost.copy(tmp_path / "data")
    manifest = lost.objects(other, "debits") / "manifest"
    manifest.rename(tmp_path / "manifest")
    assert restore(other, "--parallel").returncode == 1
    (tmp_path / "manifest").rename(manifest)
    for node in STORAGE:
        shutil.rmtree(other.data / node)
    done = restore(other, "--parallel")
    assert done.returncode == 0 and "Complete up to" in done.stdout, done


def test_each_machine_loads_its_part(lost, tmp_path):
    other = lost.copy(tmp_path / "data")

    def run_part(zone, part):
        config, address = tmp_path / f"{zone}.conf", f"127.0.0.1:{other.port + 100 + 'abcd'.index(zone)}"
        config.write_text(f"node = storage-{zone}\nzone = {zone}\ndata = {other.data}/storage-{zone}\nrpc-listen = {address}\n"
                          f"storage = {address}\narchive = dir:{other.data}/archive\nroot-key = development\n")
        return other.tercet("restore", "--config", config, "--part", f"{part}/3", check=False)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        early = [pool.submit(run_part, "b", 2), pool.submit(run_part, "a", 1)]
        wait_for("the claim of part 2", 60, lambda: list(other.data.glob("archive/restoring/*/2.node")))
        duplicate = run_part("d", 2)
        assert not any(run.done() for run in early) and not (other.data / "archive/timeline").exists()
        runs = [run_part("c", 3), *(run.result() for run in early)]
    assert duplicate.returncode == 1 and "its own number" in duplicate.stderr, duplicate
    assert [run.returncode for run in runs] == [0, 0, 0], runs
    sizes = [len(groups) for groups in restored_groups(other)]
    assert 0 < min(sizes) >= max(sizes) - 1
    try:
        other.up()
        transfer(other.client(), "after")
        assert other.client().scan(TableName="credits", ConsistentRead=True)["Count"] == 2
    finally:
        other.discard()


def test_a_new_machine_needs_no_data_directory(lost, tmp_path):
    other, config = lost.copy(tmp_path / "data"), tmp_path / "tercet.conf"
    config.write_text(f"node = storage-a\nzone = a\ndata = {tmp_path}/var/lib/tercet/storage\nrpc-listen = 127.0.0.1:{other.port}\n"
                      f"storage = 127.0.0.1:{other.port}\narchive = dir:{other.data}/archive\nroot-key = development\n")
    assert "Restored 3 tables" in other.tercet("restore", "--config", config).stdout
    assert (tmp_path / "var/lib/tercet/storage/store").exists()


@pytest.mark.parametrize("commit", COMMITS)
def test_the_archive_of_a_release_is_restored_without_a_claim(commit, tmp_path):
    unpack(commit, tmp_path)
    for node in STORAGE:
        shutil.rmtree(tmp_path / node)
    done = restore(Cluster(tmp_path, free_base()), "--until", str(int(time.time())))
    assert done.returncode == 0 and "Not verified" in done.stdout and "Complete up to" not in done.stdout, done
