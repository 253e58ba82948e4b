"""Each service grows from one instance to three and shrinks again, under one continuous load."""
import itertools
import re

import pytest
from commands import run, wait_for
from compose_cluster import PORT, Load, metric
from console_check import check_console

# Tables are hashed over four gac nodes. The chance that one of two new nodes gets none of 32 is 0.02 %.
TABLE_COUNT = 32


@pytest.fixture(scope="module")
def load(cluster):
    cluster.compose("up", "-d")
    cluster.healthy_nodes()
    load = Load(PORT + 2, TABLE_COUNT)
    load.thread.start()
    yield load
    load.stop()


def check_status_sees(cluster, service, count):
    names = {service, f"{service}-2", f"{service}-3"}
    assert sorted(node for node in cluster.healthy_nodes() if node in names) == sorted(names)[:count]


def grow(cluster, service):
    """Return the two new containers."""
    cluster.scale(service, 3)
    check_status_sees(cluster, service, 3)
    return cluster.containers(service)[1:]


def shrink(cluster, load, service):
    check_no_restarts(cluster)
    cluster.scale(service, 1)
    check_status_sees(cluster, service, 1)
    load.check()


def check_no_restarts(cluster):
    lines = run("docker", "inspect", "-f", "{{.Name}} {{.RestartCount}}", *cluster.containers()).splitlines()
    assert [line for line in lines if not line.endswith(" 0")] == []


def wait_for_work(containers, name, at_least=1, seconds=120):
    for container in containers:
        wait_for(f"{name} of {container} reaches {at_least}", seconds, lambda c=container: metric(c, name) >= at_least)
        print(f"\n{container}: {name} {metric(container, name):.0f}", end="")


def add_tables_on(load, new_nodes):
    """The existing replicas are too small to be moved. Autoadmin may find a node one poll after `tercet nodes` lists it."""
    def add_and_check():
        load.add_tables(4)
        return all(metric(container, "tercet_storage_replicas") > 0 for container in new_nodes)

    wait_for("each new node has a replica", 10, add_and_check)
    wait_for_work(new_nodes, "tercet_storage_applied_total", 30)


@pytest.mark.parametrize("service, work, at_least", [
    ("router", "tercet_router_requests_total", 50),
    ("memds-a", "tercet_memds_lookups_total", 50),
    ("gac-a", "tercet_gac_shares_total", 5),
    ("archiver-a", "tercet_archiver_entries_total", 200),
    ("scrubber-a", "tercet_scrubber_groups_total", TABLE_COUNT // 8),
])
def test_service(cluster, load, service, work, at_least):
    wait_for_work(grow(cluster, service), work, at_least)
    shrink(cluster, load, service)


def test_console(load):
    check_console(PORT + 3)


def test_backup(cluster, load):
    new = grow(cluster, "backup-a")
    tables, backups = itertools.cycle(load.tables), []

    def back_up_and_check():
        backups.append(load.db.create_backup(TableName=next(tables), BackupName="scaling")["BackupDetails"]["BackupArn"])
        return all(metric(container, "tercet_backup_attempts_total") > 0 for container in new)

    wait_for("both new daemons run a backup", 240, back_up_and_check)
    wait_for_work(new, "tercet_backup_attempts_total")
    shrink(cluster, load, "backup-a")
    for arn in backups:
        wait_for(f"{arn} is available", 120,
                 lambda a=arn: load.db.describe_backup(BackupArn=a)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")


def test_storage(cluster, load):
    for service in ("memds-a", "memds-b"):  # a new node may then reach only instances that no other node uses
        grow(cluster, service)
    for zone in "abc":
        cluster.scale_storage(zone, 3)
    add_tables_on(load, [container for zone in "abc" for container in cluster.containers(f"storage-{zone}")[1:]])
    for zone in "abc":
        check_status_sees(cluster, f"storage-{zone}", 3)
    check_no_restarts(cluster)

    cluster.compose("up", "-d")  # resets the other services to one instance, but must not remove a storage node
    assert [len(cluster.containers(f"storage-{zone}")) for zone in "abc"] == [3, 3, 3]

    for zone in "abc":
        cluster.scale_storage(zone, 1)
        cluster.tercet("heal")  # no group is short of a replica
        check_status_sees(cluster, f"storage-{zone}", 1)
    load.check()


def test_storage_with_plain_scale(cluster, load):
    """A drained node's number can be used again, and one zone survives --scale without a drain."""
    cluster.scale("storage-a", 2)
    wait_for("the new node joins", 120, lambda: "storage-a-2" in cluster.healthy_nodes())
    add_tables_on(load, cluster.containers("storage-a")[1:])
    cluster.scale("storage-a", 1)
    status = cluster.tercet("status", check=False)
    assert status.returncode == 1 and re.search("storage-a[-_]2.* does not respond", status.stdout), status.stdout
    cluster.tercet("drain", "storage-a-2")
    check_status_sees(cluster, "storage-a", 1)
    cluster.tercet("heal", "--watch")
    load.check()


def test_status_names_a_stopped_service(cluster, load):
    cluster.compose("stop", "gac-b")
    status = cluster.tercet("status", check=False)
    assert status.returncode == 1 and "gac-b does not respond" in status.stdout, status.stdout
    run("docker", "start", *cluster.containers("gac-b"))
    assert "gac-b" in cluster.healthy_nodes()


def test_replicas_and_archive_agree(cluster, load):
    load.check()
    load.stop()
    cluster.tercet("scrub")
    cluster.tercet("archive")
    assert {"router", "canary"} <= set(cluster.tercet("availability").stdout.split())
