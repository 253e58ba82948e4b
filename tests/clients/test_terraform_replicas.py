"""Terraform manages a global table with `replica` blocks, although it knows only one region's endpoint."""
import pytest
from integration import wait_for
from test_terraform import PROGRAM, Terraform, tags

TABLE = "tf-carts"


def has_recovery(region):
    backups = region.db.describe_continuous_backups(TableName=TABLE)["ContinuousBackupsDescription"]
    return backups["PointInTimeRecoveryDescription"]["PointInTimeRecoveryStatus"] == "ENABLED"


@pytest.mark.skipif(PROGRAM is None, reason="no terraform or tofu on this machine")
def test_replicas_are_created_changed_and_destroyed(three_regions, tmp_path):
    regions = three_regions
    terraform = Terraform(tmp_path, regions[0].endpoints[0], "replicas/main.tf")
    for step in (1, 2):
        terraform.apply(step)
        regions.wait_active(TABLE)
        assert [has_recovery(r) for r in regions] == [False, step == 1, False]
        assert [tags(r.db, r.describe(TABLE)) for r in regions] == [{"step": str(step)}, {"step": str(step)}, {}]
    assert {r.db.describe_time_to_live(TableName=TABLE)["TimeToLiveDescription"]["AttributeName"] for r in regions} == {"until"}
    terraform.run("destroy", "-auto-approve", *terraform.variables(2))
    wait_for("all replicas to be gone", 120, lambda: not any(r.describe(TABLE) for r in regions))
