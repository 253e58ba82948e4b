"""Multi-machine clusters set up with `tercet init`, as described in docs/operating/deployment.md."""
import os
import pathlib
import subprocess
import sys
import tempfile

import pytest

from conftest import BIN, NO_SYNC_ENV

SPACES = ("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")


@pytest.mark.parametrize("what", ["change", "upgrade", "lose", "roles", "region"])
def test_machines(what):
    """Run one scenario of machines.py.

    change: machines join, are replaced and leave.
    upgrade: each machine gets a new package, and is rolled back if the package is broken.
    lose: all disks are lost at the same time.
    roles: restricted certificates and the canary's key are rejected outside their roles.
    region: a running cluster becomes a region and shares its table.
    """
    if os.getuid() != 0 or subprocess.run([*SPACES, "true"], capture_output=True).returncode != 0:
        pytest.skip("network namespaces are not permitted here")
    with tempfile.TemporaryDirectory(prefix="tercet-test-") as work:
        script = pathlib.Path(__file__).parents[1] / "machines.py"
        env = os.environ | (NO_SYNC_ENV if what == "upgrade" else {})
        done = subprocess.run([*SPACES, sys.executable, script, BIN, work, what], capture_output=True, text=True, timeout=300, env=env)
        logs = "".join(f"\n== {p}\n{p.read_text()[-1500:]}" for p in sorted(pathlib.Path(work).glob("*/*.log"))) if done.returncode else ""
        assert done.returncode == 0, done.stdout + done.stderr + logs
        assert "every item is there" in done.stdout


OPEN = """
ip link set lo up && ip address add 10.77.0.1/32 dev lo
"$1" local up --data "$2" --listen 10.77.0.1 && "$1" nodes --data "$2"
"$1" local down --data "$2"
"""


def test_a_cluster_with_default_credentials_warns():
    if os.getuid() != 0 or subprocess.run([*SPACES, "true"], capture_output=True).returncode != 0:
        pytest.skip("network namespaces are not permitted here")
    with tempfile.TemporaryDirectory(prefix="tercet-test-") as work:
        done = subprocess.run([*SPACES, "sh", "-c", OPEN, "sh", BIN / "tercet", work], capture_output=True, text=True, timeout=120)
        assert "with a publicly known secret" in done.stdout, done
        log = (pathlib.Path(work) / "log/router-a.log").read_text()
        assert "the secret key is publicly known" in log and "client connections are not encrypted" in log
