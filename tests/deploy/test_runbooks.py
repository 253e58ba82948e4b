"""Run each runbook's commands on a cluster that has the fault that the runbook describes."""
import json
import re
import shutil
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from botocore.exceptions import ClientError
from commands import run, wait_for

from datacenter import S3_IP
from manual import B2, GUIDE, ROOT, SCALING, A, B, C, assert_healthy, blocks, execute, execute_with_printed, expect_alerts, follow, printed_commands, status

sys.path.append(str(ROOT / "tests/integration"))
import damage  # noqa: E402

DATA = "/var/lib/tercet/storage"
ROOT_KEY = "/etc/tercet/root.key"
RUN_ELSEWHERE = {"certificates", "failover", "lost-region", "replication-lag", "regions-differ"}  # by test_guide.py and tests/integration/regions
NOT_RUN = {(page.stem, command.split("  #")[0].split(" # ")[0].strip()) for page in (ROOT / "docs/runbooks").glob("*.md")
           for command in re.findall(r"^ {4,}((?:tercet|systemctl|journalctl|curl|du|tail|grep|sed) .*)$", page.read_text(), re.M)
           if page.stem not in RUN_ELSEWHERE and not re.search("tercet local|tercet init|--accept-backup|--apply 5f0c11a2", command)}  # see README.md
COMMANDS = frozenset(NOT_RUN)


class Runbook:
    def __init__(self, datacenter, name):
        self.datacenter, self.name = datacenter, name

    def run(self, host, command, expect="", codes=(0,), example=("", "")):
        """Run a command, which must appear in the runbook. `example` is a placeholder value in the command and its replacement."""
        assert (self.name, command) in COMMANDS
        NOT_RUN.discard((self.name, command))
        done = self.datacenter.ssh(host, command.replace(*example))
        assert done.returncode in codes and re.search(expect, done.stdout), f"{command}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout


def on(datacenter, hosts, command):
    for host in hosts:
        done = datacenter.ssh(host, command)
        assert done.returncode == 0, f"{host}: {command}\n{done.stdout}{done.stderr}"


def wipe(datacenter, *hosts):
    on(datacenter, hosts, f"systemctl stop tercet@storage && rm -rf {DATA}")


def erase_cluster(datacenter):
    """Leave only the archive, and machines on which the package has just been installed."""
    on(datacenter, datacenter.machines, "systemctl stop 'tercet@*' && rm -rf /etc/tercet /var/lib/tercet && dpkg-reconfigure tercet")
    execute(datacenter, "rm -r cluster")


def install_only(datacenter, init):
    """Run `tercet init` and the `tercet install` commands that it prints. Return the other printed commands."""
    printed = printed_commands(datacenter, init)
    execute(datacenter, "".join(command for command in printed if "tercet install" in command))
    return "".join(command for command in printed if "tercet install" not in command)


def wait_until_archived(datacenter, seconds=60):
    began = time.monotonic()

    def is_newer():
        asked = time.monotonic()
        age = status(datacenter)["restore_point_age_s"]
        return age is not None and age + 1 < asked - began
    wait_for("the restore point has advanced", seconds, is_newer)


def lose_quorum_but_no_write(datacenter):
    """Unarchived writes may be lost. The canaries are only suspended, so they still check their earlier writes after the recovery."""
    assert all(p["alert"] != "TercetCanaryInconsistent" for p in status(datacenter)["problems"])
    on(datacenter, (A, B, C), "systemctl kill -s STOP tercet@canary")
    wait_until_archived(datacenter)
    wipe(datacenter, B, C)
    on(datacenter, (A, B, C), "systemctl kill -s CONT tercet@canary")


def recover(book):
    lost = "tercet recover --lost storage-b --lost storage-c"

    def show_plan():
        return re.search(r"--apply (\w+)", book.run(A, lost, "--apply", codes=(1,)))[1]

    def lasting_plan():
        """The plan changes when an archiver stores the entries that it received just before the loss."""
        first = show_plan()
        time.sleep(5)
        return first == show_plan() and first
    plan = wait_for("the plan has stopped changing", 60, lasting_plan)
    Runbook(book.datacenter, "lost-quorum").run(A, f"{lost} --apply 0083ccc2", example=("0083ccc2", plan))


def test_read_only_commands(datacenter, ledger):
    book = Runbook(datacenter, "failing-requests")
    book.run(C, "tercet health 7203", "ready")
    book.run(C, "tercet nodes", "storage-c")
    book.run(C, "curl -s 127.0.0.1:7203/metrics | grep requests_total", 'op="PutItem"')
    wait_for("availability is recorded", 150, lambda: re.search(r"canary .*\n(.*\n)*.*router +ledger|router +ledger(.*\n)*.*canary ",
                                                                book.run(C, "tercet availability --days 1")))
    book = Runbook(datacenter, "full-disk")
    book.run(C, "tercet nodes", "FREE")
    book.run(C, f"du -ah {DATA} | sort -h | tail", "wal")
    book = Runbook(datacenter, "streams")
    book.run(B, "tercet status", "streams", codes=(0, 1))
    book.run(B, "tercet trigger list")
    book.run(B, "journalctl -u tercet@streams -u tercet@trigger -n 50", "streams|trigger")
    Runbook(datacenter, "copy-behind").run(B, "journalctl -u tercet@backup -n 50")


def test_key_change(datacenter, ledger):
    book, obsolete = Runbook(datacenter, "key-change"), f"{DATA}/replica-00000000ffffffff.tree"
    on(datacenter, [B], f"touch {obsolete} && mount --bind {obsolete} {obsolete}")  # a mount point cannot be deleted
    assert "timed out" in datacenter.ssh(A, "tercet encryption rotate --timeout 1").stderr
    wait_for("only the obsolete file is left", 60,
             lambda: re.search("storage-b is rewriting .* 0 log segments, 1 trees and 0", book.run(A, "tercet encryption status", codes=(1,))))
    ledger.check()
    on(datacenter, [B], f"umount {obsolete}")
    wait_for("the rotation has finished", 60, lambda: datacenter.ssh(A, "tercet encryption status").returncode == 0)
    book.run(A, "tercet encryption status", r"storage-b +2 +none")


def test_wrong_root_key(datacenter, ledger):
    def key_name(host):
        return book.run(host, "tercet encryption check-key URLS", "is usable", example=("URLS", f"file:{ROOT_KEY}")).split()[0]
    book = Runbook(datacenter, "root-key")
    on(datacenter, [C], f"tercet encryption generate-key other.key && cat other.key >{ROOT_KEY} && systemctl restart --no-block tercet@storage")
    needed = key_name(A)
    wait_for("the node names the key that it needs", 60, lambda: f"needs the root key {needed}" in datacenter.ssh(C, "journalctl -u tercet@storage").stdout)
    assert key_name(C) != needed
    ledger.check()
    execute(datacenter, f"ssh root@{C} 'cat >{ROOT_KEY}' <cluster/root.key")
    assert key_name(C) == needed
    on(datacenter, [C], "systemctl stop tercet@storage && systemctl reset-failed && systemctl start tercet@storage")
    assert_healthy(datacenter)
    on(datacenter, [A], "tercet encryption status")


def test_archive_down(datacenter, ledger):
    route = ("ip", "-n", datacenter.machines[A].name, "route")
    run(*route, "add", "unreachable", S3_IP)
    wait_until_archived(datacenter)  # the second archiver takes over from one that is connected
    run(*route, "delete", "unreachable", S3_IP)

    book = Runbook(datacenter, "archive-down")
    on(datacenter, (A, B), "systemctl stop tercet@archiver")
    expect_alerts(datacenter, "TercetKindGone")
    book.run(A, "tercet nodes", "WAL")
    book.run(A, "tercet partitions", "ARCHIVED")
    book.run(A, "tercet health 7204", codes=(1,))
    for host in (A, B):
        book.run(host, "systemctl start tercet@archiver")
    assert_healthy(datacenter)
    book.run(A, "tercet scrub")
    ledger.check()


def test_daemon_down(datacenter, ledger):
    book = Runbook(datacenter, "daemon-down")
    for _ in range(3):
        on(datacenter, [C], "systemctl kill -s KILL tercet@gac && sleep 2")
    expect_alerts(datacenter, "TercetDaemonRestarts")
    on(datacenter, [C], "systemctl stop tercet@gac")
    book.run(C, "tercet status", "gac-c does not respond", codes=(1,))
    book.run(C, "tercet health", "not ready: gac-c", codes=(1,))
    book.run(C, "journalctl -u tercet@storage -n 5", "level=")
    book.run(C, "systemctl start tercet@storage", example=("storage", "gac"))
    book.run(C, "systemctl restart tercet@storage", example=("storage", "gac"))
    assert_healthy(datacenter)


def test_lost_node_and_lost_disk(datacenter, ledger):
    book = Runbook(datacenter, "lost-node")
    on(datacenter, [B], "systemctl stop tercet@storage")
    book.run(A, "tercet nodes", "silent", codes=(0, 1))
    book.run(A, "curl -s 127.0.0.1:7206/status", "{")
    book.run(B, "systemctl start tercet@storage")
    book.run(A, "tercet heal --watch")
    ledger.check()

    book = Runbook(datacenter, "lost-disk")
    wipe(datacenter, B)
    book.run(B, "systemctl start tercet@storage")
    book.run(A, "tercet nodes", r"storage-b .*\bup\b")
    book.run(A, "tercet heal --watch")
    book.run(A, "tercet partitions", "storage-b")
    assert_healthy(datacenter)
    ledger.check()


def test_rolled_back(datacenter, ledger):
    book = Runbook(datacenter, "rolled-back")
    snapshot, revert = f"rm -rf /root/old && cp -a {DATA} /root/old", f"rm -rf {DATA} && mv /root/old {DATA}"
    on(datacenter, [B], f"systemctl stop tercet@storage && {snapshot} && systemctl start tercet@storage")
    assert_healthy(datacenter)
    ledger.check()
    on(datacenter, [B], f"systemctl stop tercet@storage && {revert} && systemctl start tercet@storage")
    book.run(A, "tercet heal --watch")
    assert_healthy(datacenter)

    on(datacenter, [A], f"systemctl stop tercet@storage && {snapshot} && systemctl start tercet@storage")
    assert_healthy(datacenter)
    ledger.check()
    with ledger.paused():
        lose_quorum_but_no_write(datacenter)
        on(datacenter, [A], f"systemctl stop tercet@storage && {revert} && systemctl start tercet@storage")
        time.sleep(5)
        book.run(A, "tercet recover --accept-rollback storage-a")
        recover(book)
        on(datacenter, (B, C), "systemctl start tercet@storage")
        book.run(A, "tercet heal --watch")
    ledger.check()


def test_lost_quorum(datacenter, ledger):
    book, began = Runbook(datacenter, "lost-quorum"), time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
    with ledger.paused():
        lose_quorum_but_no_write(datacenter)
        expect_alerts(datacenter, "TercetGroupsLeaderless")
        book.run(A, "tercet recover", "ledger", codes=(0, 1))
        recover(book)
        for host in (B, C):
            book.run(host, "systemctl start tercet@storage")
        book.run(A, "tercet heal --watch")
        book.run(A, "tercet recover --transactions 2026-12-24T14:03:07", example=("2026-12-24T14:03:07", began))
        book.run(A, "tercet recover --accept-transactions", "No transaction check is pending")
    ledger.check()


def test_lost_archive(datacenter, ledger):
    """The later tests restore the cluster from the new archive."""
    book = Runbook(datacenter, "archive-down")
    ledger.back_up(B, 60)
    for host in (A, B):
        book.run(host, "systemctl stop tercet@archiver")
    shutil.rmtree((datacenter.buckets / "tercet-archive/prod").rename(datacenter.work / "lost"))
    for host in (A, B):
        book.run(host, r"sed -i '/^\[archiver\]/a reset-lost-archive = true' /etc/tercet/tercet.conf")
        book.run(host, "systemctl start tercet@archiver")
    ledger.client().delete_backup(BackupArn=ledger.backup_arn)
    for _ in range(2):
        book.run(A, "tercet scrub", codes=(0, 1))
    book.run(A, "tercet scrub")
    book.run(A, "tercet operations", r"WAITS FOR\n\Z")
    for host in (A, B):
        book.run(host, "sed -i '/^reset-lost-archive/d' /etc/tercet/tercet.conf")
        book.run(host, "systemctl restart tercet@archiver")
    ledger.back_up(B, 60)
    ledger.check_backup(B)
    assert_healthy(datacenter)


def test_lost_everything(datacenter, ledger):
    book, services = Runbook(datacenter, "lost-everything"), "tercet@storage tercet@autoadmin tercet@memds tercet@router tercet@streams tercet@trigger"
    began = time.time()
    with ledger.paused():
        wait_until_archived(datacenter)
        on(datacenter, [B], "tercet restore --drill")
        for host in (A, B, C):
            book.run(host, f"systemctl stop {services}")
        wipe(datacenter, A, B, C)
        mistake = datacenter.ssh(A, f"tercet restore --until {int(began) - 1}")
        undo_id = re.search(r"--undo (\d+)", mistake.stdout)
        assert undo_id, mistake
        wipe(datacenter, A)
        book.run(A, "tercet restore --undo 1798120987250", example=("1798120987250", undo_id[1]))
        book.run(A, "tercet restore", "Complete up to")
        book.run(A, f"systemctl start {services}")
        wait_for("the first machine serves", 60, lambda: datacenter.ssh(A, "tercet health 7203").returncode == 0)
        for host in (B, C):
            book.run(host, f"systemctl start {services}")
        book.run(A, "tercet heal --watch")
        book.run(A, "tercet scrub")
    ledger.check()


def test_damaged_page(datacenter, ledger):
    book = Runbook(datacenter, "damaged-page")
    gid = next(r["gid"] for r in json.loads(datacenter.ssh(A, "tercet partitions --json").stdout) if r["table"] == "ledger")
    tree = datacenter.machines[B].root / DATA[1:] / f"replica-{gid:016x}.tree"
    root_key = bytes.fromhex(datacenter.ssh(B, f"cat {ROOT_KEY}").stdout)
    wait_for("the replica has a checkpoint with items", 120, lambda: damage.Tree(tree, root_key).root)
    on(datacenter, [B], "systemctl stop tercet@storage")
    damage.flip_in_leaf(tree, root_key)
    on(datacenter, [B], "systemctl start tercet@storage")
    book.run(A, "tercet scrub", codes=(0, 1))  # a write may hit the damaged page first
    book.run(B, "journalctl -u tercet@storage | grep 'damage found'", f"gid={gid}")
    wait_for("the replica is repaired", 60, lambda: not re.search("damaged|installing", book.run(A, "tercet partitions", codes=(0, 1))))
    book.run(A, "tercet scrub --group 101", example=("101", str(gid)))
    ledger.check()


def test_drain(datacenter, ledger):
    datacenter.boot(B2)
    on(datacenter, [B], "systemctl restart tercet@storage")  # otherwise the status reports the earlier damage for an hour
    follow(datacenter, SCALING, "Add a machine")
    book = Runbook(datacenter, "drain")
    book.run(A, "tercet nodes", "storage-b2")
    book.run(A, "tercet drain storage-b --watch", "storage-b holds 0 replicas")
    book.run(A, "tercet heal", codes=(0, 1))
    book.run(A, "curl -s 127.0.0.1:7206/status", "{")
    book.run(A, "tercet drain storage-b --cancel")
    assert_healthy(datacenter)
    ledger.check()


def test_lost_everything_but_a_backup_of_the_root_key(datacenter, ledger):
    with ledger.paused():
        wait_until_archived(datacenter)
        execute(datacenter, "cp cluster/root.key backup.key")
        erase_cluster(datacenter)
        start = install_only(datacenter, blocks(GUIDE, "Install three machines")[-1])  # generates another key
        assert "needs the root key" in datacenter.ssh(A, "tercet restore").stderr
        install_only(datacenter, "cp backup.key cluster/old.key && tercet init cluster --root-key file:old.key")
        Runbook(datacenter, "lost-everything").run(A, "tercet restore", "Restored")
        execute(datacenter, start)
        ledger.db = ledger.client()  # the authority and the access key are new
    ledger.check()
    on(datacenter, [A], "tercet encryption status")


def test_lost_everything_on_new_machines(datacenter, ledger):
    """Only the archive and a backup of the root key survive."""
    book, old, new = Runbook(datacenter, "lost-everything"), list(datacenter.machines), ["10.0.0.11", "10.0.0.12", "10.0.0.13"]
    install, credentials, _ = blocks(GUIDE, "Install three machines")
    put_key, init = blocks(ROOT / "docs/runbooks/lost-everything.md", "Restore onto new machines", level=3)
    with ledger.paused():
        wait_until_archived(datacenter)
        (datacenter.home / "backup.key").write_text(datacenter.ssh(A, "cat /etc/tercet/old.key || cat " + ROOT_KEY).stdout)
        execute(datacenter, "rm -r cluster s3-credentials")
        for host in old:
            datacenter.machines[host].power_off()
        datacenter.boot(*new)
        execute(datacenter, install.replace(f"{A} {B} {C}", " ".join(new)) + credentials + put_key)
        start = install_only(datacenter, init)
        with ThreadPoolExecutor() as pool:
            said = list(pool.map(lambda i: book.run(new[i], "tercet restore --part 1/3", example=("1/3", f"{i + 1}/3")), range(3)))
        assert "Complete up to" in said[0]
        execute(datacenter, start)
        book.run(new[0], "tercet heal --watch")
        book.run(new[0], "tercet scrub")
        ledger.db = ledger.client(new[2])
    ledger.check(new[1])
    ledger.stop()
    for host in new:
        datacenter.machines.pop(host).power_off()
    datacenter.boot(*old)


def test_lost_key_of_the_secrets(datacenter, ledger):
    """This fault needs a cluster with plain data, which replaces the shared one."""
    def use_new_root_key(name):
        install_only(datacenter, f"tercet encryption generate-key cluster/{name} && tercet init cluster --root-key file:{name}")
        on(datacenter, (A, B, C), "systemctl restart 'tercet@*'")

    def authenticates(key):
        try:
            return ledger.client(C, "sts", (key["AccessKeyId"], key["SecretAccessKey"])).get_caller_identity()["Arn"].endswith("user/app")
        except ClientError:
            return False
    ledger.stop()
    erase_cluster(datacenter)
    execute_with_printed(datacenter, f"tercet init cluster a={A} b={B} c={C} --no-encryption")
    use_new_root_key("lost.key")
    status(datacenter, wait=120)
    iam = ledger.client(service="iam")
    iam.create_user(UserName="app")
    old = iam.create_access_key(UserName="app")["AccessKey"]
    wait_for("the access key works", 30, lambda: authenticates(old))

    use_new_root_key("next.key")
    expect_alerts(datacenter, "TercetIdentitiesUnavailable")
    Runbook(datacenter, "root-key").run(A, "tercet encryption reset-secrets --force", "new key ring")
    assert not status(datacenter, wait=120)["problems"] and not authenticates(old)
    iam.delete_access_key(UserName="app", AccessKeyId=old["AccessKeyId"])
    new = iam.create_access_key(UserName="app")["AccessKey"]
    wait_for("the new access key works", 30, lambda: authenticates(new))


def test_no_command_was_left_out():
    assert not NOT_RUN
