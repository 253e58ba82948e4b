"""The tests in a file share one cluster and run in file order."""
import pathlib
import tempfile

import pytest

from datacenter import Datacenter
from manual import GUIDE, RESTART_RETRIES, A, B, C, Ledger, follow


@pytest.fixture(scope="module")
def datacenter(request):
    with tempfile.TemporaryDirectory(prefix="tercet-deploy-") as work:
        datacenter = Datacenter(pathlib.Path(work))
        try:
            yield datacenter
            if request.session.testsfailed:
                print(datacenter.logs())
        finally:
            datacenter.close()


@pytest.fixture(scope="module")
def ledger(datacenter):
    datacenter.boot(A, B, C)
    follow(datacenter, GUIDE, "Install three machines")
    ledger = Ledger(datacenter, retries=RESTART_RETRIES)
    yield ledger
    ledger.stop()
