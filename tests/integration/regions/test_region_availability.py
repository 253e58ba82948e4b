"""A global table has a stricter availability objective than a regional one."""
import json

import pytest

from conftest import make_table
from local_regions import start_regions
from waiting import wait_for


@pytest.fixture
def pair(request):
    yield from start_regions(request, 2, env={"TERCET_AVAILABILITY_INTERVAL_MS": "500ms"})


def test_objectives(pair):
    east, _ = pair
    pair.make_global("everywhere")
    make_table(east.db, "here")
    for table in ("everywhere", "here"):
        east.db.scan(TableName=table)

    def objectives():
        return {(d["table"], d["objective_percent"]) for d in json.loads(east.tercet("availability", "--json", "--data", east.data).stdout)}
    wait_for("both objectives", 60, lambda: objectives() >= {("everywhere", 99.999), ("here", 99.99)})
    wait_for("the metric that the alert uses", 60,
             lambda: [m for m in east.metrics("autoadmin-a") if "table_global" in m] == ['tercet_autoadmin_table_global{table="everywhere"}'])
