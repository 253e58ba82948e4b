"""A page of a Scan reads a bounded number of partitions, even if they are empty."""
import pytest

from conftest import make_table, start

PARTITIONS = 300  # a page ends after 256
UNITS = {"ProvisionedThroughput": {"ReadCapacityUnits": 3000 * PARTITIONS, "WriteCapacityUnits": 1000}}


@pytest.fixture(scope="module")
def cluster(request):
    yield from start(request, env={"TERCET_TABLE_UNITS_MAX": "1000000", "TERCET_ACCOUNT_UNITS_MAX": "2000000"})


def test_a_scan_of_empty_partitions_is_paginated(db):
    table = make_table(db, "sparse", sort="N", BillingMode="PROVISIONED", **UNITS)

    def scan(**options):
        return [[item["pk"]["S"] for item in page["Items"]] for page in db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True, **options)]

    assert scan() == [[], []]
    assert scan(Segment=1, TotalSegments=2) == [[]]
    for k in range(200):
        db.put_item(TableName=table, Item={"pk": {"S": str(k)}, "sk": {"N": "1"}})
    first, second = scan()
    assert second and sorted(first + second, key=int) == [str(k) for k in range(200)]
    for key in first:
        db.delete_item(TableName=table, Key={"pk": {"S": key}, "sk": {"N": "1"}})
    assert scan() == [[], second]
