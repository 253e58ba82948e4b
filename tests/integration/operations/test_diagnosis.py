"""For each fault, `tercet status` begins with the true effect, the cause and an action, and at most one alert pages."""
import os
import pathlib
import subprocess
import sys
import tempfile

import pytest

from conftest import BIN
from test_deploy import SPACES

PAGING = ["dead_machine", "storage_node", "lost_quorum", "all_routers", "total_outage", "archive_unreachable", "full_disks", "frozen_daemon",
          "network_partition", "expired_https_certificate", "all_certificates_expired", "root_key_unavailable", "load_balancer"]
HARMLESS = ["wrong_clock", "observer_cut_off"]


@pytest.mark.parametrize("fault", PAGING + HARMLESS)
def test_fault(fault):
    """machine_faults.py has the faults and what is expected of each."""
    if os.getuid() != 0 or subprocess.run([*SPACES, "true"], capture_output=True).returncode != 0:
        pytest.skip("network namespaces are not permitted here")
    with tempfile.TemporaryDirectory(prefix="tercet-test-") as work:
        script = pathlib.Path(__file__).parents[1] / "machine_faults.py"
        done = subprocess.run([*SPACES, sys.executable, script, BIN, work, fault], capture_output=True, text=True, timeout=600)
    print(done.stdout, done.stderr)
    assert done.returncode == 0
    assert done.stdout.rpartition("pages: ")[2].count("Tercet") == (fault in PAGING)
