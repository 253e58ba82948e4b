"""`tercet bench` creates a table, loads it, runs a workload, and plots the results."""
import re
import xml.etree.ElementTree as ET


def test_a_workload_creates_its_table_and_plots_the_results(cluster, tmp_path):
    picture = tmp_path / "run.svg"
    args = ["bench", "f", "--endpoint", cluster.endpoints[0], "--table", "ycsb", "--records", "500", "--seconds", "2", "--connections", "4"]
    done = cluster.tercet(*args, "--plot", picture)
    served, failed = re.search(r"workload f: (\d+) requests per second.*failed (\d+)", done.stdout).groups()
    assert int(served) > 10 and failed == "0", done.stdout
    kinds = dict(re.findall(r"^  (\S+) +(\d+)   median +[\d.]+ ms", done.stdout, re.M))
    assert set(kinds) == {"reads", "read-modify-writes"} and all(int(count) > 0 for count in kinds.values()), done.stdout
    assert len(ET.parse(picture).findall("{http://www.w3.org/2000/svg}polyline")) == 3
    assert cluster.client().scan(TableName="ycsb", Select="COUNT", ConsistentRead=True)["Count"] == 500
