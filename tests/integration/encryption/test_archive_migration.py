"""`tercet encryption enable` encrypts an existing archive in place, and its backups still restore."""
import os

import pytest

from conftest import Cluster, free_base, start, wait_for
from planted import ARCHIVE_USERS, EAGER, KINDS, files_of, plain_objects, plant, search
from s3.mock_s3 import KEY_ID, SECRET, MockS3
from test_encryption_guide import summary
from test_planted import new_key
from test_released import COMMITS, check_backups, content, unpack


def objects_of(mock):
    with mock.store.lock:
        return [(key.removeprefix("demo/"), data) for key, (data, _) in mock.store.objects.items()]


def kinds_in(found, *parts):
    return {kind for name, kinds in found.items() if all(part in name for part in parts) for kind in kinds}


def test_the_search_finds_the_values_until_the_cluster_is_encrypted(request, tmp_path):
    env = EAGER | {"TERCET_BUCKETS": f"dir:{tmp_path}", "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET}
    with MockS3() as mock:
        for cluster in start(request, "--no-encryption", "--archive", mock.url, env=env):
            values, backups = plant(cluster, tmp_path), {"planted": content(cluster.client(), "planted")}
            cluster.down()
            in_files, in_objects = search(values, files_of(cluster.data)), search(values, objects_of(mock))
            assert kinds_in(in_files, "seg-") == kinds_in(in_objects, "(zstd)") == set(KINDS)
            assert "value" in kinds_in(in_files, ".tree") & kinds_in(in_objects, "/snapshot/", "(zstd)")

            cluster.up("--root-key", new_key(tmp_path / "root.key"))
            mock.store.honors_if_match = False
            done = cluster.tercet("encryption", "enable", "--data", cluster.data, check=False)
            assert done.returncode == 1 and "--archive-offline" in done.stderr
            wait_for("the status to name the archive", 30, lambda c=cluster: summary(c)["encryption"] == "migrating")
            name, plain = next((key, data) for key, data in objects_of(mock) if key.startswith("backups/"))
            version = mock.store.objects[f"demo/{name}"]
            cluster.kill(*ARCHIVE_USERS)
            cluster.tercet("encryption", "enable", "--data", cluster.data, "--archive-offline", "--archive", mock.url)
            assert plain_objects(objects_of(mock)) == []
            cluster.up()
            wait_for("the status to change", 30, lambda c=cluster: summary(c)["encryption"] == "on")
            for node in ARCHIVE_USERS:
                cluster.wait_until_listening(node)

            mock.store.objects[f"demo/{name}"] = version  # as if from the bucket's version history
            assert plain_objects([(name, plain)])
            mock.store.honors_if_match = True
            cluster.tercet("encryption", "enable", "--data", cluster.data)
            assert plain_objects(objects_of(mock)) == []
            check_backups(cluster.client(), backups, "encrypted")
            assert search(values, objects_of(mock)) == search(values, files_of(cluster.data)) == {}


@pytest.mark.skipif("TERCET_MIGRATE_RELEASED" not in os.environ, reason="takes a minute; set TERCET_MIGRATE_RELEASED=1")
@pytest.mark.parametrize("commit", COMMITS)
def test_released_data_migrates(commit, tmp_path):
    tables, backups = unpack(commit, tmp_path)
    cluster = Cluster(tmp_path, free_base(), EAGER)
    try:
        cluster.up("--root-key", new_key(tmp_path / "root.key"))
        wait_for("the archiver to write to the archive", 60, (tmp_path / "archive/identity/owner").exists)
        assert plain_objects(files_of(tmp_path / "archive")) and not (tmp_path / "archive/keys").exists()
        cluster.tercet("upgrade", "finalize", "--data", tmp_path)
        cluster.tercet("encryption", "enable", "--data", tmp_path)
        assert plain_objects(files_of(tmp_path / "archive")) == []
        db = cluster.client()
        wait_for("the expected content", 20, lambda: {name: content(db, name) for name in tables} == tables)
        check_backups(db, backups, "encrypted")
        status, groups = cluster.scrub()
        assert status == 0, groups
    finally:
        cluster.down()
