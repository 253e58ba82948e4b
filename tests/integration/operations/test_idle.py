"""An idle local cluster omits work that has no user, and resumes it when there is one."""
import pytest

from conftest import start, wait_for


@pytest.fixture(scope="module")
def cluster(request):
    yield from start(request, env={"TERCET_INTERVAL_MS": "200ms", "TERCET_COUNT_INTERVAL_MS": "30s"})


def test_canary_slows_down_until_its_metrics_are_read(cluster):
    def lead():
        watched, unwatched = (cluster.status(node)["routers"][0]["ok"] for node in ("canary-a", "canary-b"))
        return watched - unwatched

    cluster.settle()
    before = lead()
    cluster.metrics("canary-a")
    wait_for("the watched canary to send more requests", 60, lambda: lead() > before + 30)


def test_a_restarted_canary_counts_the_loss_of_its_table(cluster):
    db = cluster.client()
    cluster.kill("canary-a")
    cluster.one("start", "canary-a")
    cluster.wait_until_listening("canary-a")
    wait_for("a successful probe", 60, lambda: any(r["ok"] for r in cluster.status("canary-a").get("routers", [])))
    db.update_table(TableName="tercet-canary-a", DeletionProtectionEnabled=False)
    db.delete_table(TableName="tercet-canary-a")
    wait_for("a failed probe", 60, lambda: any(v for name, v in cluster.metrics("canary-a").items() if "ResourceNotFound" in name))


def test_restore_recognizes_an_idle_cluster_without_its_scrubber(cluster, tmp_path):
    """Only autoadmin's lease renewals then show that the cluster is running."""
    def is_recognized():
        tried = cluster.tercet("restore", "--data", tmp_path / "beside", "--archive", f"dir:{cluster.data}/archive",
                               "--port", str(cluster.port + 400), check=False)
        assert tried.returncode != 0, "a restore succeeded while the cluster was running"
        return "a running cluster is writing to" in tried.stderr

    cluster.kill("scrubber-a")
    for _ in range(4):  # the first attempts may still see the writes of the cluster's start
        wait_for("the restore to detect the running cluster", 60, is_recognized)


def test_restore_recognizes_a_cluster_whose_system_group_is_silent(cluster, tmp_path):
    """Only the bundles with the canaries' writes then show that the cluster is running."""
    cluster.settle()
    cluster.kill("scrubber-a", "autoadmin-a", "backup-a")
    cluster.wait_until_archived()
    cluster.metrics("canary-a")  # a watched canary writes at its full rate
    tried = cluster.tercet("restore", "--data", tmp_path / "beside", "--archive", f"dir:{cluster.data}/archive",
                           "--port", str(cluster.port + 400), check=False)
    assert "a running cluster is writing to" in tried.stderr
