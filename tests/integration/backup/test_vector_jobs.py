"""Vector indexes in backups, restores, imports and bulk puts."""
import datetime
import pathlib
from collections.abc import Iterator
from typing import Any

import pytest

from conftest import Cluster, start
from test_bulk_puts import Load, lines
from test_indexes import UNITS, attributes, keys, make, refusal
from test_vector_tables import FILTERED, ON_DEMAND, Json, definitions, elements, invalid, point, settled, vector_index, wait_for_nearest
from waiting import wait_for

BOTH = [vector_index(SearchSchema=elements("INLINE_FILTER", "tag")), FILTERED]
DEFINITIONS = attributes(pk="S", shop="S", tag="S", year="N")
ROWS = lines(*({"Item": item} for item in (point("a", 2, 2), point("x", 1), point("b", 1, 1) | {"tag": {"S": ""}})))


@pytest.fixture(scope="module")
def buckets(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return tmp_path_factory.mktemp("buckets")


@pytest.fixture(scope="module")
def cluster(request: pytest.FixtureRequest, buckets: pathlib.Path) -> Iterator[Cluster]:
    yield from start(request, env={"TERCET_BUCKETS": f"dir:{buckets}"})


def test_restores(db: Any) -> None:
    table = make(db, "source", {"pk": "S"}, keys("pk"))
    db.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    for item in (point("a", 2, 2), point("x", 1), point("b", 1, 1)):
        db.put_item(TableName=table, Item=item)
    for x in BOTH:
        db.update_table(TableName=table, VectorIndexUpdates=[{"Create": x}], AttributeDefinitions=DEFINITIONS)
        settled(db, table)
    written = datetime.datetime.now(datetime.UTC)
    backup = {"BackupArn": db.create_backup(TableName=table, BackupName="vectors")["BackupDetails"]["BackupArn"]}
    wait_for("the backup", 120, lambda: db.describe_backup(**backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    assert db.describe_backup(**backup)["BackupDescription"]["SourceTableFeatureDetails"] == {"VectorIndexes": BOTH}

    restore = db.restore_table_from_backup
    provisioned = {"BillingModeOverride": "PROVISIONED", "ProvisionedThroughputOverride": UNITS}
    assert refusal(restore, **backup, TargetTableName="bad", **provisioned) == invalid(ON_DEMAND)
    for other in ({"Dimensions": 3}, {"DistanceFunction": "COSINE"}, {"VectorAttribute": {"AttributeName": "w"}},
                  {"SearchSchema": elements("HASH", "tag")}):
        assert refusal(restore, **backup, TargetTableName="bad", VectorIndexOverride=[BOTH[0] | other]) == invalid(
            "The table that is restored has no such index: near")
    db.restore_table_to_point_in_time(SourceTableName=table, TargetTableName="first", RestoreDateTime=written, VectorIndexOverride=BOTH[:1])
    restore(**backup, TargetTableName="both", GlobalSecondaryIndexOverride=[])
    assert [definitions(settled(db, name)) for name in ("both", "first")] == [BOTH, BOTH[:1]]
    restore(**backup, TargetTableName="second", VectorIndexOverride=[FILTERED])
    assert definitions(settled(db, "second")) == [FILTERED]
    restore(**backup, TargetTableName="none", VectorIndexOverride=[], **provisioned)
    assert definitions(settled(db, "none")) == []
    for name in ("both", "first"):
        assert db.get_item(TableName=name, Key={"pk": {"S": "x"}}, ConsistentRead=True)["Item"] == point("x", 1)
        wait_for_nearest(db, name, "ba")


def run_import(db: Any, buckets: pathlib.Path, table: str, kind: str, content: bytes) -> Json:
    (buckets / table).mkdir()
    (buckets / table / "rows").write_bytes(content)
    parameters = {"TableName": table, "KeySchema": keys("pk"), "AttributeDefinitions": DEFINITIONS, "BillingMode": "PAY_PER_REQUEST",
                  "VectorIndexes": BOTH}
    arn = db.import_table(S3BucketSource={"S3Bucket": table}, InputFormat=kind, TableCreationParameters=parameters)["ImportTableDescription"]["ImportArn"]
    done: Json = wait_for("the import", 120, lambda: "EndTime" in (d := db.describe_import(ImportArn=arn)["ImportTableDescription"]) and d)
    assert done["TableCreationParameters"] == parameters and definitions(settled(db, table)) == BOTH
    return done


def test_an_import_reports_invalid_vectors(db: Any, buckets: pathlib.Path) -> None:
    done = run_import(db, buckets, "from-json", "DYNAMODB_JSON", ROWS)
    assert (done["ImportedItemCount"], done["ErrorCount"]) == (2, 1) and "Invalid size for parameter v" in done["FailureMessage"]
    wait_for_nearest(db, "from-json", "ba")


def test_csv_columns_have_the_types_of_filters(db: Any, buckets: pathlib.Path) -> None:
    run_import(db, buckets, "from-csv", "CSV", b"pk,year\na,1999\n")
    assert db.scan(TableName="from-csv", ConsistentRead=True)["Items"] == [{"pk": {"S": "a"}, "year": {"N": "1999"}}]


def test_bulk_puts(db: Any, buckets: pathlib.Path) -> None:
    table = make(db, "bulk", {"pk": "S"}, keys("pk"), VectorIndexes=[vector_index()])
    # The load would time out if the bytes of these index rows counted as write units.
    repeated = lines(*({"Item": point("c", 3, n)} for n in range(298)))
    load = Load(db, buckets, table, {"rows": ROWS + repeated}, MaxWriteRequestUnits=1024).start()
    assert load.result("FailedItemCount", "BulkOperationUsage")[1:] == (1, [{
        "TableName": table, "BulkPutBytes": 300 * 1024, "Table": {"BulkPutBytes": 300 * 1024},
        "VectorIndexes": {"near": {"BulkPutVectorBytes": 300 * 1024}}}])
    wait_for_nearest(db, table, "bac")
