"""Install a release following docs/operating/kubernetes.md, and check that it keeps serving during routine operations.

The tests share the release and run in file order.
"""
import json
import os
import pathlib
import re
import socket
import ssl
import tempfile
import time

import pytest
from botocore.exceptions import ClientError
from commands import attempt, run, wait_for
from console_check import check_console
from ledger import HOST, Ledger
from testbed import PREFIX, Cluster, guide_blocks

A0, B0, C0 = (f"tercet-storage-{zone}-0" for zone in "abc")
SECOND_PODS = {f"tercet-storage-{zone}-1" for zone in "abc"}


@pytest.fixture(scope="module")
def cluster(request):
    with tempfile.TemporaryDirectory(prefix="tercet-helm-") as work:
        run("mount", "-t", "tmpfs", "tmpfs", work)
        try:
            cluster = Cluster(pathlib.Path(work))
            yield cluster
            if request.session.testsfailed:
                print(cluster.kubelet.logs())
        finally:
            run("umount", "--lazy", work)


@pytest.fixture(scope="module")
def install(cluster):
    """Prepare the installation, and return the guide's `helm install` command."""
    *preparation, command = "".join(guide_blocks("Install")).splitlines()
    assert command.startswith("helm install")
    cluster.shell("\n".join(preparation))
    run("kubectl", "label", "namespace", "tercet", "pod-security.kubernetes.io/enforce=restricted")
    # One machine runs all the daemons, so the periodic work is slowed down.
    return f"{command} --set canary.options.interval-ms=10s,scrubber.options.moment-interval-ms=10s,memds.options.sync-interval-ms=5s"


@pytest.fixture(scope="module")
def ledger(cluster, install):
    cluster.shell(install)
    cluster.wait_until_healthy()
    ledger = Ledger(cluster.home)
    yield ledger
    ledger.stop()


def uids(cluster):
    return {name: pod.uid for name, pod in cluster.daemons().items()}


def replica_files(pod):
    """The descriptor of a deleted replica stays as a tombstone, but its tree does not."""
    return list(pod.volumes.paths["data"].rglob("replica-*.tree"))


def fill_second_pods(cluster, ledger, table):
    ledger.create_table(table)
    pods = [cluster.daemons()[name] for name in SECOND_PODS]
    wait_for("the new pods hold replicas", 60, lambda: all(map(replica_files, pods)))
    return pods


def test_server_side_dry_run(cluster, install):
    for kind in ("ServiceMonitor", "PrometheusRule"):
        plural, schema = f"{kind.lower()}s", {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        cluster.api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": f"{plural}.monitoring.coreos.com"}, "spec": {
            "group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}})
    run("kubectl", "wait", "--for=condition=Established", "crd", "--all")
    release = json.loads(cluster.shell(f"{install} --dry-run=server -o json --set serviceMonitor.enabled=true,prometheusRule.enabled=true"))
    # Helm's dry run only checks the schemas. This one includes admission, and the hooks.
    manifests = "\n---\n".join([release["manifest"], *(hook["manifest"] for hook in release["hooks"])])
    run("kubectl", "-n", "tercet", "apply", "--server-side", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", "-", input=manifests)


def test_install(cluster, ledger):
    ledger.check()
    for name, pod in cluster.daemons().items():
        assert pod.manifest["spec"]["nodeName"] == "eu-west-1" + name.split("-")[2]
        assert pod.exit_codes == []
        assert "\nprocess_ready 1" in pod.container.http_get("admin", "/metrics")[1]
    with pytest.raises(ClientError, match="UnrecognizedClient"):
        ledger.client("tercet", "tercet-local-secret").list_tables()


def test_the_console_serves_its_pods_loopback_address(cluster, ledger):
    pod = cluster.daemons()["tercet-console-a-0"]
    key, secret = (cluster.home / "credentials").read_text().split()[0].split(":")
    check_console(8003, key, secret, enter=lambda *command: ("ip", "netns", "exec", pod.netns, *command))
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((pod.address, 8003))


def test_commands_need_no_options(cluster, ledger):
    [block] = guide_blocks("Check the health")
    pod, arguments = re.fullmatch(r"kubectl -n tercet exec (\S+) -- tercet (.*)\n", block).groups()
    print(cluster.tercet(*arguments.split(), pod=pod))
    assert json.loads(cluster.tercet("status", "--json"))["warnings"] == []
    for command in ("nodes", "heal", "tables", "archive", "scrub", "health"):
        cluster.tercet(command)
    for pod in {pod.component: name for name, pod in cluster.daemons().items()}.values():
        assert C0 in cluster.tercet("nodes", pod=pod)


def test_the_data_is_encrypted_under_the_key_of_the_guide(cluster, ledger):
    key = cluster.home / "root.key"
    assert key.stat().st_mode & 0o777 == 0o600
    name = run(f"{os.environ['TERCET_BIN']}/tercet", "encryption", "check-key", f"file:{key}").split()[0]
    cluster.tercet("encryption", "rotate", pod="tercet-archiver-a-0")
    assert re.search(rf"archive +2 +none +{name}", cluster.tercet("encryption", "status", pod="tercet-archiver-a-0"))
    ledger.check()


def test_exports_reach_only_the_allowed_buckets(cluster, ledger):
    def export(bucket):
        arn = ledger.db.export_table_to_point_in_time(TableArn=table, S3Bucket=bucket)["ExportDescription"]["ExportArn"]
        return wait_for(f"the export to {bucket} has ended", 120,
                        lambda: {ledger.db.describe_export(ExportArn=arn)["ExportDescription"]["ExportStatus"]} - {"IN_PROGRESS"})
    table = ledger.db.describe_table(TableName="ledger")["Table"]["TableArn"]
    ledger.db.update_continuous_backups(TableName="ledger", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    (cluster.buckets / "unrelated").mkdir()
    assert export("dumps") == {"COMPLETED"} and list((cluster.buckets / "dumps").rglob("manifest-summary.json"))
    assert export("unrelated") == {"FAILED"}


def test_the_budget_refuses_the_eviction_that_would_break_quorum(cluster, ledger):
    replicas, evicted = cluster.replicas(), cluster.daemons()[B0]
    cluster.kubelet.held.add(B0)
    assert cluster.evict(B0) == 201
    assert cluster.evict(C0) == 429
    wait_for("the evicted pod has a successor", 60, lambda: uids(cluster).get(B0) not in (None, evicted.uid))
    assert evicted.exit_codes == [0]
    assert cluster.evict(C0) == 429
    ledger.check()

    # The new process runs, but the other nodes cannot reach it yet.
    cluster.network.unpublished.add(B0)
    cluster.kubelet.held.clear()
    wait_for("the successor runs", 60, lambda: cluster.daemons()[B0].container)
    time.sleep(12)
    assert cluster.evict(C0) == 429
    cluster.network.unpublished.clear()

    wait_for("the budget allows the next eviction", 60, lambda: cluster.evict(C0, dry_run=True) == 201)
    cluster.wait_until_healthy()
    assert cluster.replicas() == replicas
    ledger.check()


def test_the_budget_counts_a_zone_without_any_pod(cluster, ledger):
    run("kubectl", "-n", "tercet", "scale", "statefulset/tercet-storage-b", "--replicas=0")
    wait_for("the zone has no pod", 60, lambda: cluster.api.get(f"{PREFIX}/pods/{B0}") is None)
    time.sleep(2)  # let the disruption controller update the budget
    assert cluster.evict(C0) == 429
    run("kubectl", "-n", "tercet", "scale", "statefulset/tercet-storage-b", "--replicas=1")
    cluster.wait_until_healthy()
    ledger.check()


def test_routers_use_changed_secrets_without_a_restart(cluster, ledger):
    def is_renewed(host):
        with socket.create_connection((host, 8000)) as plain, trust.wrap_socket(plain, server_hostname=HOST) as connection:
            return connection.getpeercert(binary_form=True) == ssl.PEM_cert_to_DER_cert((cluster.home / "tls.crt").read_text())
    def accepts_new_key(host):
        try:
            return "ledger" in ledger.client("added", "added-secret", host).list_tables()["TableNames"]
        except ClientError:
            return False
    before, trust = uids(cluster), ssl.create_default_context(cafile=cluster.home / "ca.crt")
    hosts = [f"{name}.tercet-router.tercet.svc.cluster.local" for name in cluster.kubelet.current("router")]
    commands = guide_blocks("Install")[0].replace("\\\n", "").splitlines()
    cluster.shell("\n".join(line for line in commands if "-keyout ca.key" not in line and not line.startswith("kubectl")))
    assert not any(map(is_renewed, hosts))
    cluster.shell("echo added:added-secret >>credentials")
    for secret, keys in (("tercet-tls", ("tls.crt", "tls.key")), ("tercet-credentials", ("credentials",))):
        run("kubectl", "-n", "tercet", "patch", "secret", secret, "-p", json.dumps({"stringData": {key: (cluster.home / key).read_text() for key in keys}}))
    wait_for("every router has reloaded", 60, lambda: all(is_renewed(host) and accepts_new_key(host) for host in hosts))
    assert uids(cluster) == before and not any(pod.exit_codes for pod in cluster.daemons().values())
    ledger.check()


def test_a_new_image_replaces_one_pod_per_component_at_a_time(cluster, ledger):
    old, replicas = cluster.daemons(), cluster.replicas()
    cluster.kubelet.most_unready.clear()
    cluster.shell("version=next; " + guide_blocks("Change settings or upgrade")[1])
    *_, job = cluster.kubelet.current("rollout").values()
    assert job.log.read_text().count("requests since") >= 3
    assert all(pod.spec["image"].endswith(":next") and pod.is_ready for pod in cluster.daemons().values())
    assert all(pod.exit_codes == [0] for pod in old.values())
    assert {cluster.kubelet.most_unready[pod.component] for pod in old.values()} == {1}, cluster.kubelet.most_unready
    cluster.wait_until_healthy()
    assert cluster.replicas() == replicas
    ledger.check()


def test_a_slow_image_is_rolled_back(cluster, ledger):
    before, pods_before = cluster.daemons(), set(cluster.kubelet.pods)
    command = guide_blocks("Change settings or upgrade")[1]
    assert "rolled back" in cluster.shell(f"version=slow; exec 2>&1; ! {command}")
    jobs = [pod for uid, pod in cluster.kubelet.pods.items() if uid not in pods_before and pod.component == "rollout"]
    assert [pod.exit_codes for pod in jobs] == [[3], [0]]
    upgrade, rollback = (pod.log.read_text() for pod in jobs)
    print(upgrade, rollback)
    assert "a response takes" in upgrade and "checking" not in rollback
    assert {pod.spec["image"] for pod in cluster.daemons().values()} == {before[A0].spec["image"]}
    assert uids(cluster)[C0] == before[C0].uid
    cluster.wait_until_healthy()
    ledger.check()


def test_a_bad_setting_stops_after_one_pod_and_is_rolled_back(cluster, ledger):
    before, revision = uids(cluster), cluster.revision()
    assert cluster.try_upgrade("storage.options.cache-bytes=plenty", timeout="20s").returncode != 0
    wait_for("the new pod has failed twice", 120, lambda: A0 in cluster.daemons() and len(cluster.daemons()[A0].exit_codes) >= 2)
    assert {name for name, uid in uids(cluster).items() if uid != before[name]} == {A0}
    assert "--cache-bytes" in cluster.daemons()[A0].log.read_text()
    ledger.check()
    cluster.rollback(revision)
    cluster.wait_until_healthy()
    assert {name for name, uid in uids(cluster).items() if uid != before[name]} == {A0}
    ledger.check()


def test_scaling_up_restarts_nothing(cluster, ledger):
    before = uids(cluster)
    cluster.shell(guide_blocks("Scale")[0])
    cluster.wait_until_healthy()
    assert before.items() < uids(cluster).items()
    fill_second_pods(cluster, ledger, "second")
    ledger.check()


def test_a_setting_replaces_storage_pods_one_at_a_time_and_drains_none(cluster, ledger):
    old = cluster.kubelet.current("storage").values()
    block = guide_blocks("Change settings or upgrade")[0]
    cluster.kubelet.most_unready.clear()
    cluster.shell(block)
    assert all("--cache-bytes=512M" in pod.spec["args"] for pod in cluster.kubelet.current("storage").values())
    assert cluster.kubelet.most_unready["storage"] == 1
    assert all(pod.exit_codes == [0] for pod in old) and json.loads(cluster.tercet("drain", "--json")) == []
    cluster.wait_until_healthy()
    ledger.check()


def test_a_slow_restart_moves_no_data_to_a_neighbor(cluster, ledger):
    replicas = cluster.replicas()
    cluster.stop(B0)
    time.sleep(20)  # longer than leaders and autoadmin wait by default
    cluster.kubelet.held.clear()
    cluster.wait_until_healthy()
    assert cluster.replicas() == replicas
    ledger.check()


def test_kubectl_cannot_scale_storage_down(cluster, ledger):
    done = attempt("kubectl", "-n", "tercet", "scale", "statefulset/tercet-storage-a", "--replicas=1")
    assert done.returncode != 0 and "must be drained" in done.stderr, done.stderr


def test_scaling_down_drains_first(cluster, ledger):
    pods = [cluster.daemons()[name] for name in SECOND_PODS]
    assert all(map(replica_files, pods))
    cluster.shell(guide_blocks("Scale")[1])
    assert all(pod.exit_codes == [0] and not replica_files(pod) for pod in pods)
    cluster.tercet("heal")
    cluster.wait_until_healthy()
    ledger.check()


def test_drained_pods_are_used_again_and_a_rollback_drains_them(cluster, ledger):
    revision = cluster.revision()
    cluster.upgrade("storage.replicasPerZone=2")
    assert json.loads(cluster.tercet("drain", "--json")) == []
    cluster.wait_until_healthy()
    pods = fill_second_pods(cluster, ledger, "third")
    cluster.rollback(revision)
    assert all(pod.exit_codes == [0] and not replica_files(pod) for pod in pods)
    cluster.wait_until_healthy()
    ledger.check()


def test_a_lost_volume_is_filled_again(cluster, ledger):
    lost = cluster.daemons()[C0]
    run("kubectl", "-n", "tercet", "delete", f"pvc/data-{C0}", f"pod/{C0}")
    cluster.wait_until_healthy()
    assert cluster.daemons()[C0].volumes.paths["data"] != lost.volumes.paths["data"]
    cluster.tercet("heal")
    ledger.check()


def test_no_pod_is_removed_while_the_cluster_cannot_drain_it(cluster, ledger):
    cluster.upgrade("storage.replicasPerZone=2")
    cluster.wait_until_healthy()
    fill_second_pods(cluster, ledger, "fourth")
    ledger.stop()
    outage = [name for name in cluster.kubelet.current("storage") if "-a-" not in name]
    cluster.stop(*outage)
    assert cluster.try_upgrade("storage.replicasPerZone=1").returncode != 0
    assert any("cannot drain" in pod.log.read_text() for pod in cluster.kubelet.current("drain").values())
    assert SECOND_PODS < set(cluster.daemons())
    cluster.kubelet.held.clear()
    cluster.wait_until_healthy()
    ledger.check()


def test_a_pod_that_is_down_is_removed_when_its_replicas_are_rebuilt(cluster, ledger):
    cluster.upgrade("storage.replaceAfter=10s", "storage.replicasPerZone=2")
    assert replica_files(cluster.daemons()["tercet-storage-b-1"])
    cluster.stop("tercet-storage-b-1")
    cluster.upgrade("storage.replicasPerZone=1")
    cluster.kubelet.held.clear()
    cluster.tercet("heal")
    cluster.wait_until_healthy()
    ledger.check()


def test_the_data_survives_uninstalling(cluster, install, ledger):
    ledger.stop()
    run("helm", "uninstall", "tercet", "-n", "tercet")
    wait_for("the pods are gone", 120, lambda: not cluster.daemons())
    cluster.shell(install)
    cluster.wait_until_healthy()
    ledger.check()
