"""`tercet health --show`, which the runbooks use in containers."""
import json


def test_a_daemons_pages_are_printed(cluster):
    port = str(next(d["admin_port"] for d in cluster.ps() if d["node"] == "autoadmin-a"))
    assert json.loads(cluster.tercet("health", port, "--show", "status").stdout)["holder"]
    assert "\ntercet_autoadmin_holder 1\n" in cluster.tercet("health", port, "--show", "metrics").stdout
    assert cluster.tercet("health", port, "--show", "other", check=False).returncode == 2
    assert "no daemon responds" in cluster.tercet("health", str(cluster.port + 299), "--show", "status", check=False).stderr
