"""`tercet status` reports real faults. Faults that other tests already cause are checked in those tests, with Cluster.expect_alerts."""
import contextlib
import os
import pathlib
import random
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from conftest import BIN, make_table, start, wait_for
from test_backup_api import switch
from waiting import let_time_pass, poll

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "tests/chaos"))
from control import Control  # noqa: E402

HOUR_NS = 3600 * 10**9


def test_every_alert_has_a_real_fault():
    alerts = set(re.findall(r"- alert: (\w+)", (ROOT / "docs/alerts/tercet.rules.yml").read_text().split("- name: tercet-pages")[0]))
    tests = "".join(p.read_text() for directory in ("integration", "deploy") for p in (ROOT / "tests" / directory).rglob("*.py"))
    assert alerts - set(re.findall(r"Tercet\w+", "".join(re.findall(r"expect_alerts\([^)]*\)", tests)))) == set()


@pytest.fixture
def cluster(request):
    env = {"TERCET_DISK_SLOW_WINDOW_MS": "1s", "TERCET_DISK_SLOW_DRAIN_MS": "2s", "TERCET_WAL_SEGMENT_BYTES": "16M", "TERCET_WAL_MAX_BYTES": "128M",
           "TERCET_PARTITION_WRITE_UNITS": "0", "TERCET_PARTITION_READ_UNITS": "0",
           "TERCET_VERIFY_INTERVAL_MS": "1s", "TERCET_QUICK_INTERVAL_MS": "2s"}
    for cluster in start(request, env=env):
        make_table(cluster.client(), "things")
        cluster.settle()
        yield cluster


def restart(cluster, node, **variables):
    cluster.tercet("local", "stop", node, "--data", cluster.data, check=False)
    subprocess.run([BIN / "tercet", "local", "start", node, "--data", cluster.data], env=cluster.env | variables, check=True, capture_output=True)


def take_control(cluster, node, **variables):
    """Restart the daemon with a preloaded library that can slow down or fail its disk and skew its clocks."""
    control = Control(cluster.data / f"{node}.control")
    restart(cluster, node, LD_PRELOAD=str(BIN.parent / "chaos/chaos_shim.so"), TERCET_CHAOS_CONTROL=str(control.path), **variables)
    return control


def age_counters(cluster, node, control):
    """Let more than an hour pass for the daemon's history of its counters."""
    pid = cluster.pid(node)
    for _ in range(600):  # the daemon samples its counters every ten seconds and keeps 70 minutes of samples
        control.step("monotonic", 10 * 10**9)
        os.kill(pid, signal.SIGHUP)  # wakes the daemon so that it reads its clock
        time.sleep(0.01)


def kill_all(cluster):
    """Kill all daemons, because storage nodes take a long time to stop gracefully without their peers."""
    cluster.kill(*(d["node"] for d in cluster.ps()))


def put(db, key, size=1):
    db.put_item(TableName="things", Item={"pk": {"S": str(key)}, "v": {"B": bytes(size)}})


def test_faults_of_a_machine(cluster, tmp_path):
    wait_for("the canary to count failures", 60, lambda: not any(v for name, v in cluster.metrics("canary-a").items() if "canary_starting" in name))
    pid = cluster.pid("gac-a")
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (len(os.listdir(f"/proc/{pid}/fd")) + 200,) * 2)
    with contextlib.ExitStack() as connections:
        port = next(d["rpc_port"] for d in cluster.ps() if d["node"] == "gac-a")
        for _ in range(190):
            connections.enter_context(socket.create_connection(("127.0.0.1", port)))
        cluster.expect_alerts("TercetFilesShort")
    for days, expect in ((10, lambda: cluster.expect_alerts("TercetCertificateEnds")), (1, lambda: cluster.expect_alerts("TercetCertificateEnded"))):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=router",
                        "-days", str(days), "-keyout", tmp_path / "key", "-out", tmp_path / "cert"], check=True, capture_output=True)
        restart(cluster, "router-b", TERCET_HTTPS_CERT=str(tmp_path / "cert"), TERCET_HTTPS_KEY=str(tmp_path / "key"))
        expect()
    cluster.expect_alerts("TercetCanaryFails")  # the canaries do not use HTTPS

    control = take_control(cluster, "storage-b")
    control.step("realtime", HOUR_NS)
    cluster.expect_alerts("TercetClockWrong")
    control.step("realtime", -HOUR_NS)
    control.slow(300, 1)
    cluster.expect_alerts("TercetDiskSlow", "TercetStoreDrains", "TercetGroupBlocked")
    control.slow(10_000, 1)
    cluster.expect_alerts("TercetDiskHangs")
    control.heal_disk()

    control = take_control(cluster, "storage-c")
    for _ in range(8):  # the write that records the failure may fail too
        control.fail("write", 0.1)
        wait_for("the node exits", 60, lambda: not next(d for d in cluster.ps() if d["node"] == "storage-c")["running"])
        control.heal_disk()
        control = take_control(cluster, "storage-c")
        cluster.wait_until_listening("storage-c")
        if poll(3, lambda: cluster.metrics("storage-c").get("tercet_storage_disk_errors_day")):
            break
    cluster.expect_alerts("TercetDiskFailed")


def test_a_flipped_bit_and_failing_snapshots(cluster):
    db = cluster.client(retries={"total_max_attempts": 10})
    restart(cluster, "router-a", LD_PRELOAD=str(BIN.parent / "chaos/bad_memory.so"))
    cluster.wait_until_listening("router-a")
    item = {"pk": {"S": "one"}, "v": {"S": "flip a bit here"}}
    assert "Attributes" not in db.put_item(TableName="things", Item=item, ReturnValues="ALL_OLD")
    assert db.scan(TableName="things", ConsistentRead=True)["Items"] == [item]
    cluster.expect_alerts("TercetChecksumMismatch")

    directory = cluster.data / f"archive/groups/{cluster.replicas('things')[0][1]['gid']:016x}"
    wait_for("a segment is stored", 40, lambda: list(directory.glob("log/*")))
    (directory / "snapshot").symlink_to("an unmounted disk")
    restart(cluster, "scrubber-a", TERCET_SNAPSHOT_BYTES="1", TERCET_DEEP_INTERVAL_MS="1s", TERCET_IDLE_INTERVAL_MS="1s")
    cluster.expect_alerts("TercetSnapshotsFail", seconds=90)


def test_outages(cluster):
    db = cluster.client(retries={"total_max_attempts": 1}, read_timeout=30)
    counter = {"pk": {"S": f"canary-a/127.0.0.1:{cluster.port}"}, "n": {"N": str(10**9)}}
    cluster.one("stop", "backup-a")
    cluster.expect_alerts("TercetNoJobRunner", "TercetKindGone", "TercetDaemonDown")

    put(db, "first")
    let_time_pass(12, "latency counts from the router's next snapshot of its counters, which it takes every 10 s")
    pids = [cluster.pid(node) for node in ("storage-a", "storage-b")]
    with ThreadPoolExecutor() as pool:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        writes = [pool.submit(put, db, n) for n in range(5)]
        let_time_pass(1.5, "the requests must take longer than the alert's threshold")
        for pid in pids:
            os.kill(pid, signal.SIGCONT)
    assert not any(write.exception() for write in writes)
    cluster.expect_alerts("TercetRouterSlow")

    def contradict():
        counter["n"]["N"] = str(int(counter["n"]["N"]) + 10**6)
        db.put_item(TableName="tercet-canary-a", Item=counter)
        return any(value for name, value in cluster.metrics("canary-a").items() if "inconsistent_total" in name)
    wait_for("the canary reads what it has not written", 60, contradict)
    cluster.expect_alerts("TercetCanaryInconsistent")

    cluster.kill("storage-a")
    cluster.expect_alerts("TercetGroupsShort")
    cluster.kill("storage-b")
    with ThreadPoolExecutor() as pool:
        assert all(isinstance(write.exception(), ClientError) for write in [pool.submit(put, db, n) for n in range(5)])
    cluster.expect_alerts("TercetRouterErrors", "TercetNothingServed", "TercetGroupsLeaderless")
    cluster.expect_alerts("TercetNoAutoadmin")
    kill_all(cluster)


def test_the_loss_of_half_the_nodes_halts_healing(six_nodes):
    six_nodes.settle()
    holders = {r["node"] for r in six_nodes.partitions() if r["gid"] == 1}
    six_nodes.kill(*(node for node in six_nodes.nodes("storage") if node not in holders))
    six_nodes.expect_alerts("TercetHealingHalted")
    kill_all(six_nodes)


def test_halted_placement_is_explained_once(own_cluster):
    cluster, db = own_cluster, own_cluster.client()

    def logged(text):
        return [line for log in (cluster.data / "log").glob("autoadmin*.log") for line in log.read_text().splitlines() if text in line]

    def halted():
        return [(s["halted_node"], "draining" in s["halted"]) for s in map(cluster.status, cluster.nodes("autoadmin")) if s["halted_zone"]]

    for node in ("storage-b", "storage-c"):
        cluster.tercet("drain", node, "--data", cluster.data)
    make_table(db, "waiting", wait=False)
    # Autoadmin names the draining node that it discovered first.
    wait_for("the cause in /status", 60, lambda: halted() in ([("storage-b", True)], [("storage-c", True)]))
    let_time_pass(2, "further rounds must not log the halt again")
    [line] = logged("placement halted")
    assert halted()[0][0] in line and "is draining; add a node" in line
    cluster.tercet("drain", "storage-b", "--cancel", "--data", cluster.data)  # two usable zones are enough
    wait_for("the table", 60, lambda: db.describe_table(TableName="waiting")["Table"]["TableStatus"] == "ACTIVE")
    wait_for("the end of the halt", 60, lambda: len(logged("placement is no longer halted")) == 1)
    assert halted() == []


def test_a_stopped_archive(cluster):
    db = cluster.client(retries={"total_max_attempts": 1}, read_timeout=30)
    backup = take_control(cluster, "backup-a")
    cluster.wait_until_listening("backup-a")
    cluster.kill("archiver-a")
    put(db, 0)
    db.create_backup(TableName="things", BackupName="waits")

    def advance_clock():
        backup.step("monotonic", HOUR_NS // 60)
        return cluster.metrics("backup-a")["tercet_backup_job_stalled_seconds"] > 1000
    wait_for("the job is reported as stalled", 60, advance_clock, interval=0.3)
    cluster.expect_alerts("TercetJobStalled")
    with contextlib.suppress(ClientError):
        for n in range(400):
            put(db, n, 390_000)
    cluster.expect_alerts("TercetLogFull")
    cluster.expect_alerts("TercetArchiveLate", "TercetMomentOld", seconds=60)


def test_verification_that_fails_or_falls_behind(cluster):
    db = cluster.client()
    switch(db, "things", True)
    for n in range(20):
        put(db, n, 50_000)
    gid = cluster.replicas("things")[0][1]["gid"]
    directory = cluster.data / f"archive/groups/{gid:016x}"
    cluster.one("stop", "scrubber-a")
    segments = wait_for("a segment is stored", 40, lambda: list(directory.glob("log/*")))
    scrubber = take_control(cluster, "scrubber-a", TERCET_VERIFY_BYTES_PER_S="1024", TERCET_SNAPSHOT_BYTES="0")
    scrubber.step("realtime", 7 * HOUR_NS)
    cluster.expect_alerts("TercetTestRestoreOverdue")

    scrubber = take_control(cluster, "scrubber-a", TERCET_ARCHIVE_PAUSE_MS="60s", TERCET_SNAPSHOT_BYTES="0")
    cluster.wait_until_listening("scrubber-a")
    wait_for("a group is due", 30, lambda: cluster.status("scrubber-a")["groups_due"] > 0)
    scrubber.step("realtime", 25 * HOUR_NS)
    cluster.expect_alerts("TercetScrubBehind")

    cluster.one("stop", "scrubber-a")
    for segment in segments:
        segment.unlink()
    scrubber = take_control(cluster, "scrubber-a", TERCET_SNAPSHOT_BYTES="0")
    cluster.expect_alerts("TercetRecoveryWindowDamaged")

    cluster.kill("storage-c")
    wait_for("a check has not run", 60, lambda: cluster.metrics("scrubber-a")["tercet_scrubber_groups_not_run"] > 0)
    age_counters(cluster, "scrubber-a", scrubber)
    cluster.expect_alerts("TercetScrubNotRun")


@contextlib.contextmanager
def memory_limit(pid, limit):
    """Move the process into a new child of this process's cgroup. Memory that it already uses is not charged there."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    controller, file = ("memory", "memory.limit_in_bytes") if "memory" in paths else ("", "memory.max")
    parent = pathlib.Path(f"/sys/fs/cgroup/{controller}{paths[controller]}")
    group = parent / f"tercet-test-{pid}"
    with contextlib.ExitStack() as undo:
        try:
            group.mkdir()
            undo.callback(group.rmdir)
            (group / file).write_text(str(limit))
        except OSError as error:
            pytest.skip(f"cannot create a cgroup with a memory limit: {error}")
        (group / "cgroup.procs").write_text(str(pid))
        undo.callback((parent / "cgroup.procs").write_text, str(pid))
        yield


def test_a_daemon_near_its_memory_limit(cluster):
    with memory_limit(cluster.pid("gac-a"), int(cluster.metrics("gac-a")["process_resident_memory_bytes"])):
        cluster.expect_alerts("TercetMemoryShort")


def test_an_overloaded_node(cluster):
    """A store tolerates a queue of 300 ms for one table, so this takes many expensive Scans at once."""
    db, done = cluster.client(retries={"total_max_attempts": 1}, max_pool_connections=64), threading.Event()
    for n in range(20):
        db.put_item(TableName="things", Item={"pk": {"S": str(n)}, "v": {"L": [{"N": "1"}] * 10_000}})
    absent = {f":v{n}": {"N": str(n)} for n in range(2, 14)}

    def scan_until_done():
        while not done.is_set():
            with contextlib.suppress(ClientError):
                db.scan(TableName="things", ConsistentRead=True, FilterExpression=" OR ".join(f"contains(v, {name})" for name in absent),
                        ExpressionAttributeValues=absent)
    with ThreadPoolExecutor(64) as pool:
        try:
            for _ in range(64):
                pool.submit(scan_until_done)
            cluster.expect_alerts("TercetNodeOverloaded")
            let_time_pass(3, "the nodes evaluate their disks in three windows of this load")
        finally:
            done.set()
    assert not any("the disk is slow" in (cluster.data / f"log/{node}.log").read_text() for node in cluster.nodes("storage"))


def test_a_transaction_whose_primary_partition_has_no_leader(six_nodes):
    cluster, db = six_nodes, six_nodes.client(1, retries={"total_max_attempts": 1}, max_pool_connections=32)
    cluster.settle()
    home, other = make_table(db, "home"), make_table(db, "other")

    def holders(table):
        return {node for node, _ in cluster.replicas(table)}
    lost = sorted(holders(home))[:2]
    for node in holders(other).intersection(lost):
        neighbour = node[:-1] if node.endswith("2") else f"{node}2"
        cluster.tercet("move", str(cluster.replicas(other)[0][1]["gid"]), node, neighbour, "--data", cluster.data)
        wait_for(f"{node} has lost its replica", 60, lambda node=node: node not in holders(other))
    survivors = holders(other)
    controls = [take_control(cluster, node) for node in survivors]
    cluster.settle()
    done = []

    def write(client, key):
        return client.transact_write_items(TransactItems=[{"Put": {"TableName": t, "Item": {"pk": {"S": key}}}} for t in (home, other)])
    write(cluster.client(1), "first")  # waits for leaders, and creates the token table while the disks are fast

    def write_until_disconnected(key):
        while True:
            # Group commit keeps the writers in step, so all of them could be between two transactions at the same time.
            time.sleep(random.uniform(0, 0.6))
            with contextlib.suppress(db.exceptions.ClientError):  # slow disks cause leader changes, and this client does not retry
                done.append(write(db, key))
    victims = [cluster.pid(node) for node in (*lost, "router-b")]

    def signal_victims(number):
        for pid in victims:
            os.kill(pid, number)

    def is_locked():
        return any(cluster.metrics(node)["tercet_storage_transaction_age_seconds"] > 2 for node in survivors)

    def pause_during_a_lock():
        """A leader change lines the writers up, so that at times none of them holds a lock. The victims then continue."""
        signal_victims(signal.SIGSTOP)
        if poll(6, is_locked):
            return True
        signal_victims(signal.SIGCONT)
        before = len(done)
        wait_for("transactions continue", 30, lambda: len(done) > before + 32)
        let_time_pass(random.uniform(0, 1), "the next pause meets the writers in another phase")
        return False
    with ThreadPoolExecutor(32) as pool:
        for control in controls:
            control.slow(150, 1)  # transactions then spend most of their time holding a lock here
        for n in range(32):
            pool.submit(write_until_disconnected, str(n))
        try:
            wait_for("transactions are in progress", 30, lambda: len(done) > 100)
            wait_for("an item stays locked", 120, pause_during_a_lock)
        finally:
            signal_victims(signal.SIGKILL)
    for control in controls:
        control.heal_disk()
    for _ in range(300):  # a minute, in steps that are shorter than a leader's lease
        for control in controls:
            control.step("boottime", 200 * 10**6)
        time.sleep(0.03)
    cluster.expect_alerts("TercetTransactionStuck", seconds=90)
    kill_all(cluster)


def test_a_transaction_whose_primary_table_is_deleted(cluster):
    db, doomed = cluster.client(0), cluster.client(1, retries={"total_max_attempts": 1}, max_pool_connections=32)
    home = make_table(db, "home")
    controls = [take_control(cluster, node) for node in cluster.nodes("storage")]
    cluster.settle()
    db.transact_write_items(TransactItems=[{"Put": {"TableName": t, "Item": {"pk": {"S": "first"}}}} for t in ("things", home)])
    keys, cancelled, router = [{"pk": {"S": str(n)}} for n in range(32)], [], cluster.pid("router-b")

    def fail_until_disconnected(key):  # a commit would delay the deletion until the locks are resolved
        while True:
            time.sleep(random.uniform(0, 0.2))
            with contextlib.suppress(ClientError):
                doomed.transact_write_items(TransactItems=[
                    {"Put": {"TableName": home, "Item": key, "ConditionExpression": "attribute_exists(pk)"}},
                    {"Put": {"TableName": "things", "Item": key}}])
            cancelled.append(key)
    with ThreadPoolExecutor(32) as pool:
        for control in controls:
            control.slow(50, 1)
        pool.map(fail_until_disconnected, keys)
        try:
            wait_for("transactions are in progress", 30, lambda: len(cancelled) > 64)
        finally:
            os.kill(router, signal.SIGKILL)
    for control in controls:
        control.heal_disk()
    db.delete_table(TableName=home)

    def all_are_writable():
        with contextlib.suppress(db.exceptions.TransactionConflictException):
            return all(db.delete_item(TableName="things", Key=key, ConditionExpression="attribute_not_exists(pk)") for key in keys)
    wait_for("the locks are released", 60, all_are_writable)


def test_a_damaged_manifest(cluster):
    db = cluster.client()
    for n in range(20):
        put(db, n, 50_000)
    directory = cluster.data / f"archive/groups/{cluster.replicas('things')[0][1]['gid']:016x}"
    wait_for("a manifest is stored", 40, lambda: list(directory.glob("manifest*/*")))
    cluster.one("stop", "archiver-a")
    newest = max(directory.glob("manifest*/*"))
    newest.write_bytes(newest.read_bytes()[:-1] + b"damaged")
    cluster.one("start", "archiver-a")
    put(db, "later")
    cluster.expect_alerts("TercetArchiveDiffers")


def test_a_drain_that_keeps_groups_from_healing_is_named(cluster):
    cluster.kill("storage-a")
    shutil.rmtree(cluster.data / "storage-a")
    wait_for("the drain is recorded", 30, lambda: cluster.tercet("drain", "storage-a", "--data", cluster.data, check=False).returncode == 0)
    cluster.one("start", "storage-a")
    for command, hint in (("status", "storage-a is being drained and accepts no replicas"), ("heal", "`tercet drain storage-a --cancel`")):
        wait_for(f"{command} names the drain", 30, lambda c=command, h=hint: h in cluster.tercet(c, "--data", cluster.data, check=False).stdout)
    cluster.tercet("drain", "storage-a", "--cancel", "--data", cluster.data)
    cluster.tercet("heal", "--watch", "--data", cluster.data)


def test_periodic_backups_that_cannot_run(cluster, tmp_path):
    backup = take_control(cluster, "backup-a", TERCET_BACKUP_SCHEDULES="every 3s keep 1 table things", TERCET_ARCHIVE_COPY=f"dir:{tmp_path}/unmounted",
                          TERCET_ARCHIVE_COPY_INTERVAL_MS="2s")
    wait_for("a scheduled backup", 60, lambda: cluster.client().list_backups(TableName="things")["BackupSummaries"])
    cluster.kill("storage-b", "storage-c")

    def advance_clock():
        backup.step("monotonic", HOUR_NS // 60)
        return cluster.metrics("backup-a").get('tercet_backup_schedule_overdue_seconds{table="*",backup="*"}', 0) > 1000
    wait_for("the backup is reported as overdue", 60, advance_clock, interval=0.3)
    cluster.expect_alerts("TercetBackupOverdue", "TercetCopyOld")
    assert not (tmp_path / "unmounted").exists()
    kill_all(cluster)
