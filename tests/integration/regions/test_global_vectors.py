"""Vector indexes of global tables."""
from local_regions import Regions
from test_indexes import attributes, refusal
from test_vector_tables import FILTERED, TYPES, definitions, largest_table, point, settled, vector_index, wait_for_nearest
from waiting import wait_for


def test_every_region_has_the_indexes(regions: Regions) -> None:
    us, eu = regions
    table = regions.make_global("points", us, VectorIndexes=[vector_index()])
    us.db.put_item(TableName=table, Item=point("a", 2, 2))
    regions.add_replica(table, us, eu)
    eu.db.put_item(TableName=table, Item=point("b", 1, 1))
    for region in regions:
        wait_for_nearest(region.db, table, "ba")
        assert "GlobalSecondaryIndexes" not in str(region.describe(table))
    override = {"RegionName": eu.name, "GlobalSecondaryIndexes": [{"IndexName": "near", "OnDemandThroughputOverride": {"MaxReadRequestUnits": 5}}]}
    assert refusal(us.db.update_table, TableName=table, ReplicaUpdates=[{"Update": override}]) == (
        "ValidationException", "The table does not have the specified global secondary index: near")

    eu.db.update_table(TableName=table, VectorIndexUpdates=[{"Create": FILTERED}], AttributeDefinitions=attributes(**TYPES))
    wait_for("the new index", 120, lambda: all(definitions(r.describe(table)) == [vector_index(), FILTERED] for r in regions))
    regions.wait_active(table)
    us.db.update_table(TableName=table, VectorIndexUpdates=[{"Delete": {"IndexName": "near"}}])
    wait_for("the deletion", 120, lambda: all(definitions(r.describe(table)) == [FILTERED] for r in regions))


def test_the_largest_definition(regions: Regions) -> None:
    """The record of a replica holds the definition twice."""
    us, eu = regions
    request = largest_table()
    table = us.db.create_table(**request)["TableDescription"]["TableName"]
    settled(us.db, table)
    regions.add_replica(table, us, eu)
    assert definitions(eu.describe(table)) == request["VectorIndexes"]
