"""The tests in a file share one cluster and run in file order."""
import pathlib
import tempfile

import pytest

from datacenter import Datacenter
from manual import GUIDE, A, B, C, Ledger, follow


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
    ledger = Ledger(datacenter)
    yield ledger
    ledger.stop()
