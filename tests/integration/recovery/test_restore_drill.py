"""`tercet restore --drill` (docs/operating/restore-drill.md). The tests share one cluster, which the later ones stop."""
import contextlib
import pathlib
import select
import shutil
import signal
import socket
import subprocess

import pytest

from conftest import BIN, free_base, start, wait_for
from s3.mock_s3 import KEY_ID, SECRET, MockS3
from test_archive_lost import back_up
from test_archive_owner import QUICK, wait_for_restore_point
from test_disaster import Shop, make_shop


@pytest.fixture(scope="module")
def original(request):
    for cluster in start(request, env=QUICK):
        db = cluster.client()
        make_shop(db)
        db.update_table(TableName="debits", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        wait_for("the stream", 60, lambda db=db: db.describe_table(TableName="debits")["Table"]["TableStatus"] == "ACTIVE")
        cluster.tercet("trigger", "create", "notify", "--table", "debits", "--webhook", f"http://127.0.0.1:{cluster.port + 9}/", "--data", cluster.data)
        db.put_item(TableName="debits", Item={"pk": {"S": "undelivered"}})
        back_up(db, "debits")
        cluster.settle()
        wait_for_restore_point(cluster.data / "archive")
        yield cluster


def processes_in(directory):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if bytes(directory / "tercet-drill-") in path.read_bytes():
                found.append(path.parent.name)
    return found


@pytest.fixture
def scratch(tmp_path_factory):
    directory = tmp_path_factory.mktemp("scratch")
    yield directory
    assert not list(directory.iterdir()) and not processes_in(directory)


@pytest.fixture
def drill(original, scratch):
    return ["restore", "--drill", "--data", original.data, "--scratch", scratch, "--port", str(free_base())]


def test_a_cluster_under_load(original, drill):
    with Shop(original, workers=1) as shop:
        wait_for("20 transfers", 60, lambda: len(shop.transfers) >= 20)
        wait_for_restore_point(original.data / "archive")
        done = original.tercet(*drill)
    print(done.stdout, done.stderr)
    for line in ("Restored 3 tables", "Complete up to", "2 backups and recovery windows", "Age of the data", "Time taken", "The drill passed"):
        assert line in done.stdout


def test_nothing_is_written_and_no_recorded_address_is_contacted(original, drill, tmp_path, monkeypatch):
    ports = [original.port, original.port + 9, *(d["rpc_port"] for d in original.ps())]
    original.down()
    for name, value in {"S3_KEY_ID": KEY_ID, "S3_SECRET": SECRET}.items():
        monkeypatch.setitem(original.env, f"TERCET_{name}", value)
    with MockS3() as mock, contextlib.ExitStack() as stack:
        original.tercet("archive", "copy", f"dir:{original.data}/archive", mock.url, "--data", original.data)
        listeners, requests = [stack.enter_context(socket.create_server(("127.0.0.1", port))) for port in ports], set()
        monkeypatch.setattr(mock.store.plan, "choose", lambda kind: requests.add(kind) or "")
        config = tmp_path / "tercet.conf"
        config.write_text(f"storage = 127.0.0.1:{ports[2]}\narchive = {mock.url}\nroot-key = development\n[storage]\nnode = storage-a\n")
        assert "only one of" in original.tercet(*drill, "--config", config, check=False).stderr
        original.tercet(*(word for word in drill if word not in ("--data", original.data)), "--config", config)
        assert {"G"} <= requests <= set("LGH")
        assert select.select(listeners, [], [], 0)[0] == []


@pytest.mark.parametrize(("removed", "report"), [("moments", "no restore point"), ("bundles", "lacks the end of its log"),
                                                 ("backups", "debits cannot be restored")])
def test_a_defect_fails_the_drill(original, drill, tmp_path, removed, report):
    original.down()
    shutil.copytree(original.data / "archive", tmp_path / "archive", ignore=shutil.ignore_patterns(removed))
    done = original.tercet(*drill, "--archive", f"dir:{tmp_path}/archive", check=False)
    assert done.returncode == 1 and "FAILED" in done.stdout and report in done.stderr, done


def test_a_time_without_proof_fails_the_drill(original, drill):
    original.down()
    newest_ms = max(int(p.name) for p in original.data.glob("archive/moments/0*"))
    done = original.tercet(*drill, "--until", f"{(newest_ms + 1) / 1000:.3f}", check=False)
    assert done.returncode == 1 and "Not verified" in done.stdout, done


def test_an_interrupted_drill_cleans_up(original, drill, scratch):
    with subprocess.Popen([BIN / "tercet", *drill], env=original.env) as run:
        wait_for("a scratch daemon", 60, lambda: processes_in(scratch), interval=0.01)
        run.send_signal(signal.SIGTERM)
        assert run.wait(60) == 130
