"""Configurations that were written for AWS: auto scaling, replicas as resources of their own, and resources of other services."""
import json

import pytest
from integration import start_regions, wait_for
from test_terraform import PROGRAM, Terraform, tags

pytestmark = pytest.mark.skipif(PROGRAM is None, reason="no terraform or tofu on this machine")


@pytest.fixture(scope="module")
def regions(request):
    for running in start_regions(request, 2):
        running.wait_connected()
        yield running


def maxima(cluster, table):
    targets = cluster.client(service="application-autoscaling").describe_scalable_targets(ServiceNamespace="dynamodb")["ScalableTargets"]
    return [target["MaxCapacity"] for target in targets if target["ResourceId"].split("/")[1] == table]


def check_auto_scaling(cluster, folder, steps):
    terraform = Terraform(folder, cluster.endpoints[0], "autoscaling/main.tf", variables={})
    for step in steps:
        terraform.apply(step)
        assert maxima(cluster, "tf-books") == [100 * step] * 4
    assert cluster.client().describe_table(TableName="tf-books")["Table"]["ProvisionedThroughput"]["WriteCapacityUnits"] == 10
    terraform.run("destroy", "-auto-approve", *terraform.variables(2))
    assert "tf-books" not in cluster.client().list_tables()["TableNames"]


def test_auto_scaling_with_one_endpoint(cluster, tmp_path):
    check_auto_scaling(cluster, tmp_path, steps=(1, 2))


def test_auto_scaling_in_one_of_several_regions(regions, tmp_path):
    check_auto_scaling(regions[1], tmp_path, steps=(2,))


@pytest.mark.parametrize("endpoints", ["one", "one per region"])
def test_a_replica_resource(regions, tmp_path, endpoints):
    us, eu = regions
    variables = {"endpoint": us.endpoints[0], "replica_endpoint": (us if endpoints == "one" else eu).endpoints[0]}
    terraform = Terraform(tmp_path, us.endpoints[0], "replica_resource/main.tf", variables)
    terraform.apply(None)
    assert us.peers("tf-stock") == {eu.name: "ACTIVE"} and tags(eu.db, eu.describe("tf-stock")) == {"region": "eu"}
    assert [maxima(region, "tf-stock") for region in regions] == [[100], [200, 100]]
    terraform.run("destroy", "-auto-approve", *terraform.variables(None))
    wait_for("both replicas to be gone", 120, lambda: not any(region.describe("tf-stock") for region in regions))


def test_the_errors_name_the_other_services(cluster, tmp_path):
    output = Terraform(tmp_path, cluster.endpoints[0], "other_services/main.tf").run("apply", "-auto-approve", "-json", codes=(1,))
    errors = ["{summary} {detail}".format(**line["diagnostic"]) for line in map(json.loads, output.splitlines()) if line["@level"] == "error"]
    expected = ["the operation kms:CreateKey", *(f"the AWS service {name}." for name in ("sqs", "sns", "ec2", "backup", "s3", "monitoring"))]
    assert [text for text in expected if not any(f"Tercet does not implement {text}" in error for error in errors)] == [], errors
