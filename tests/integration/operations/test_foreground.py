"""`tercet local up --foreground`, as containers and service managers run it."""
import os
import signal
import subprocess
import tempfile
import time

import pytest

from conftest import BIN, Cluster, free_base, make_table, wait_for


@pytest.fixture
def foreground():
    """Provide (cluster, start). start() runs the command in a child process, and returns the process when the cluster serves."""
    with tempfile.TemporaryDirectory(prefix="tercet-test-") as data:
        cluster, processes = Cluster(data, free_base()), []

        def start(wait=True):
            command = [BIN / "tercet", "local", "up", "--foreground", "--listen", "127.0.0.1", "--port", str(cluster.port), "--data", data]
            processes.append(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
            if wait:  # a slow start reports its progress first
                assert next(line for line in processes[-1].stdout if not line.endswith(" s so far)\n")).startswith("Tercet is up")
            return processes[-1]
        try:
            yield cluster, start
        finally:
            cluster.down()
            for p in processes:
                p.wait(60)


def test_daemons_are_restarted_and_stop_with_the_command(foreground):
    cluster, start = foreground
    first = start()
    make_table(cluster.client(), "kept")
    cluster.client().put_item(TableName="kept", Item={"pk": {"S": "a"}})
    killed = cluster.pid("gac-a")
    os.kill(killed, signal.SIGKILL)
    wait_for("the daemon is restarted", 30, lambda: all(d["running"] for d in cluster.ps()) and cluster.pid("gac-a") != killed)

    refused = cluster.tercet("local", "stop", "storage-b", "--data", cluster.data, check=False)
    assert refused.returncode == 1 and f"process {first.pid} runs this cluster in the foreground" in refused.stderr
    assert all(d["running"] for d in cluster.ps())
    cluster.tercet("local", "down", "--data", cluster.data)
    assert first.wait(30) == 0 and not any(d["running"] for d in cluster.ps())
    assert "gac-a has exited and is being restarted" in first.stdout.read()

    second = start()
    assert cluster.client().get_item(TableName="kept", Key={"pk": {"S": "a"}}, ConsistentRead=True)["Item"] == {"pk": {"S": "a"}}
    second.send_signal(signal.SIGTERM)
    assert second.wait(30) == 0 and not any(d["running"] for d in cluster.ps())


def test_down_stops_a_command_that_is_still_starting(foreground):
    cluster, start = foreground
    starting = start(wait=False)
    while not os.path.exists(f"{cluster.data}/run"):
        assert starting.poll() is None
        time.sleep(0.001)
    cluster.tercet("local", "down", "--data", cluster.data)
    assert starting.wait(30) == 0 and not any(d["running"] for d in cluster.ps())
