"""An idle local cluster omits work that has no user, and resumes it when there is one."""
import subprocess

import pytest

from conftest import BIN, make_table, start, wait_for


@pytest.fixture(scope="module")
def cluster(request):
    yield from start(request, env={"TERCET_INTERVAL_MS": "200ms"})


def test_canary_slows_down_until_its_metrics_are_read(cluster):
    def lead():
        watched, unwatched = (cluster.status(node)["routers"][0]["ok"] for node in ("canary-a", "canary-b"))
        return watched - unwatched

    cluster.settle()
    before = lead()
    cluster.metrics("canary-a")
    wait_for("the watched canary to send more requests", 60, lambda: lead() > before + 30)


def test_standby_takes_over_a_lease_that_was_never_renewed(cluster):
    make_table(cluster.client(), "before")
    standby = subprocess.Popen([BIN / "tercet-autoadmin", "--zone", "b", "--storage", f"127.0.0.1:{cluster.port + 100}"])
    try:
        cluster.kill("autoadmin-a")
        make_table(cluster.client(), "after")
    finally:
        standby.kill()
        standby.wait()
