"""Tables are restored from the archive, to a point in time or from a backup."""
import datetime

import pytest

from conftest import make_table, wait_for
from test_archive_owner import paused
from test_backup_api import creation, recovery, refused, switch
from test_split import leaves, merge, settled, split
from waiting import wait_past_next_second


def scan(db, table):
    pages = db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
    return {i["pk"]["S"]: i for page in pages for i in page["Items"]}


def put(db, table, ids, **more):
    for n in ids:
        db.put_item(TableName=table, Item={"pk": {"S": f"k{n}"}, "n": {"N": str(n)}, **more})


def gap():
    """Return a time on a whole second, with no writes by this thread shortly before or after it."""
    return datetime.datetime.fromtimestamp(wait_past_next_second(), datetime.UTC)


def restored(db, target):
    wait_for(f"{target} is ACTIVE", 90, lambda: db.describe_table(TableName=target)["Table"]["TableStatus"] == "ACTIVE")
    return scan(db, target)


def latest(db, table):
    return db.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"][
        "LatestRestorableDateTime"]


def test_any_point_in_time_is_restored(db):
    table = make_table(db, "moments")
    switch(db, table, True)
    put(db, table, range(60))
    first = gap()
    put(db, table, range(30, 90), v={"S": "new"})
    for n in range(10):
        db.delete_item(TableName=table, Key={"pk": {"S": f"k{n}"}})
    db.transact_write_items(TransactItems=[
        {"Put": {"TableName": table, "Item": {"pk": {"S": f"t{n}"}, "n": {"N": "1"}}}} for n in range(20)])
    second = gap()
    then = scan(db, table)
    put(db, table, range(200), v={"S": "newest"})
    wait_for("the time is restorable", 20, lambda: latest(db, table) >= second)
    db.restore_table_to_point_in_time(SourceTableName=table, TargetTableName=f"{table}-1", RestoreDateTime=first)
    db.restore_table_to_point_in_time(SourceTableName=table, TargetTableName=f"{table}-2", RestoreDateTime=second)
    assert restored(db, f"{table}-1") == {f"k{n}": {"pk": {"S": f"k{n}"}, "n": {"N": str(n)}} for n in range(60)}
    assert restored(db, f"{table}-2") == then
    put(db, f"{table}-2", [1], v={"S": "it is a table like others"})


def test_a_backup_outlives_its_table(db):
    table = make_table(db, "backed-up")
    put(db, table, range(50))
    arn = db.create_backup(TableName=table, BackupName="before")["BackupDetails"]["BackupArn"]
    put(db, table, range(50, 100))  # writes that start after the response are not in the backup
    wait_for("the backup is available", 30,
             lambda: db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    db.delete_table(TableName=table)
    db.restore_table_from_backup(TargetTableName=f"{table}-back", BackupArn=arn)
    assert sorted(restored(db, f"{table}-back")) == sorted(f"k{n}" for n in range(50))


def test_a_restored_table_is_active_with_complete_indexes(db):
    indexes = [{"IndexName": f"by-sk-{i}", "KeySchema": [{"AttributeName": "sk", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
               for i in range(8)]
    table = make_table(db, "indexed", sort="N", GlobalSecondaryIndexes=indexes)
    for n in range(100):
        db.put_item(TableName=table, Item={"pk": {"S": f"k{n}"}, "sk": {"N": str(n)}, "v": {"S": "v" * 100_000}})
    arn = db.create_backup(TableName=table, BackupName="large")["BackupDetails"]["BackupArn"]
    wait_for("the backup is available", 60,
             lambda: db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    copy = f"{table}-back"
    db.restore_table_from_backup(TargetTableName=copy, BackupArn=arn)
    wait_for("the copy is ACTIVE", 120, lambda: db.describe_table(TableName=copy)["Table"]["TableStatus"] == "ACTIVE", interval=0.02)
    pages = db.get_paginator("scan").paginate(TableName=copy, IndexName="by-sk-7", Select="COUNT")
    assert sum(page["Count"] for page in pages) == 100
    for name in table, copy:
        db.delete_table(TableName=name)


def ended(describe, key, **parameters):
    status = "ExportStatus" if key.startswith("Export") else "ImportStatus"
    return wait_for("the job has ended", 60, lambda: (d := describe(**parameters)[key])[status] != "IN_PROGRESS" and d)


def test_an_export_is_imported(cluster, db):
    table = make_table(db, "exported", sort="N")
    switch(db, table, True)
    items = {n: {"pk": {"S": f"é{n % 7}"}, "sk": {"N": str(n)}, "b": {"B": bytes([n])}, "l": {"L": [{"M": {}}, {"NULL": True}]}} for n in range(100)}
    for item in items.values():
        db.put_item(TableName=table, Item=item)
    arn = db.describe_table(TableName=table)["Table"]["TableArn"]
    started = db.export_table_to_point_in_time(TableArn=arn, S3Bucket="dumps", S3Prefix="daily")["ExportDescription"]
    db.put_item(TableName=table, Item={"pk": {"S": "late"}, "sk": {"N": "1"}})
    export = ended(db.describe_export, "ExportDescription", ExportArn=started["ExportArn"])
    assert (export["ExportStatus"], export["ItemCount"]) == ("COMPLETED", 100), export
    folder = export["ExportManifest"].rsplit("/", 1)[0]
    started = db.import_table(
        S3BucketSource={"S3Bucket": "dumps", "S3KeyPrefix": f"{folder}/data/"}, InputFormat="DYNAMODB_JSON", InputCompressionType="GZIP",
        TableCreationParameters={
            "TableName": "imported", "BillingMode": "PAY_PER_REQUEST",
            "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}, {"AttributeName": "sk", "AttributeType": "N"}],
            "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}]})["ImportTableDescription"]
    done = ended(db.describe_import, "ImportTableDescription", ImportArn=started["ImportArn"])
    assert (done["ImportStatus"], done["ImportedItemCount"], done["ErrorCount"]) == ("COMPLETED", 100, 0), done
    for router in (0, 1):  # the table must be usable immediately through either router
        assert {int(i["sk"]["N"]): i for i in cluster.client(router).scan(TableName="imported", ConsistentRead=True)["Items"]} == items


def test_a_finished_import_is_not_repeated(cluster, db):
    """If the backup daemon dies after the table became ACTIVE, it later records the end of the import without overwriting any item."""
    folder = cluster.data / "scrubber-a" / "buckets" / "again"
    folder.mkdir(parents=True)
    (folder / "list.csv").write_text("pk;n\na;1\n;2\nb;3\n")
    (folder / "desktop.ini").write_text("[.ShellClassInfo]\n")
    arn = db.import_table(S3BucketSource={"S3Bucket": "again"}, InputFormat="CSV", TableCreationParameters=creation("t-again"))[
        "ImportTableDescription"]["ImportArn"]
    wait_for("the table is ACTIVE", 30, lambda: db.describe_table(TableName="t-again")["Table"]["TableStatus"] == "ACTIVE")
    cluster.kill("backup-a")
    db.put_item(TableName="t-again", Item={"pk": {"S": "a"}, "n": {"S": "mine"}})
    cluster.one("start", "backup-a")
    done = ended(db.describe_import, "ImportTableDescription", ImportArn=arn)
    assert (done["ImportStatus"], done["FailureCode"], done["ImportedItemCount"], done["ErrorCount"]) == ("FAILED", "ItemValidationError", 2, 1)
    assert "not imported: list.csv, line 3: One or more parameter values were invalid: Missing the key pk" in done["FailureMessage"]
    assert {i["n"]["S"] for i in scan(db, "t-again").values()} == {"mine", "3"}


def test_imports_from_empty_or_missing_buckets(cluster, db):
    """An empty bucket or prefix produces an empty table. If the bucket does not exist, the import fails and the table is deleted."""
    (cluster.data / "scrubber-a" / "buckets" / "nothing").mkdir(parents=True)
    for bucket, prefix, code in (("nothing", "", None), ("nothing", "june/", None), ("nowhere", "", "S3NoSuchBucket")):
        name = f"t-{bucket}-{prefix[:4]}"
        arn = db.import_table(S3BucketSource={"S3Bucket": bucket, "S3KeyPrefix": prefix}, InputFormat="DYNAMODB_JSON",
                              TableCreationParameters=creation(name))["ImportTableDescription"]["ImportArn"]
        done = ended(db.describe_import, "ImportTableDescription", ImportArn=arn)
        assert (done["ImportStatus"], done.get("FailureCode")) == ("FAILED" if code else "COMPLETED", code)
        assert (name in db.list_tables()["TableNames"]) == (code is None)


def available(db, arn):
    wait_for(f"{arn} is available", 40, lambda: db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")


def test_a_backup_is_restored_to_one_table_at_a_time(cluster, db, table):
    restore = db.restore_table_from_backup
    with paused(cluster.pid("backup-a")):  # so that the job cannot end before the next request
        arn = db.create_backup(TableName=table, BackupName="busy")["BackupDetails"]["BackupArn"]
        refused(restore, "BackupInUseException", "Backup is being created: ", BackupArn=arn, TargetTableName=f"{table}-1")
    available(db, arn)
    with paused(cluster.pid("backup-a")):
        made = restore(BackupArn=arn, TargetTableName=f"{table}-1", BillingModeOverride="PROVISIONED",
                       ProvisionedThroughputOverride={"ReadCapacityUnits": 2, "WriteCapacityUnits": 3})["TableDescription"]
        assert made["RestoreSummary"]["SourceBackupArn"] == arn and made["ProvisionedThroughput"]["WriteCapacityUnits"] == 3
        refused(restore, "BackupInUseException", f"Backup is being restored to table {table}-1: ", BackupArn=arn, TargetTableName=f"{table}-2")
        refused(db.delete_backup, "BackupInUseException", f"Backup is being restored to table {table}-1: ", BackupArn=arn)
    restored(db, f"{table}-1")
    again = db.describe_table(TableName=f"{table}-1")["Table"]
    assert "RestoreSummary" not in again and recovery(db, f"{table}-1") == {"PointInTimeRecoveryStatus": "DISABLED"}
    db.delete_backup(BackupArn=arn)


def test_a_deleted_table_is_restored(db, table):
    """The restored table includes the writes made just before the deletion."""
    switch(db, table, True)
    for i in range(20):
        db.put_item(TableName=table, Item={"pk": {"S": str(i)}, "sk": {"S": "last"}})
    db.delete_table(TableName=table)
    [left] = db.list_backups(TableName=table, BackupType="SYSTEM")["BackupSummaries"]
    available(db, left["BackupArn"])
    wait_for("the name is free", 30, lambda: table not in [t for page in db.get_paginator("list_tables").paginate() for t in page["TableNames"]])
    db.restore_table_from_backup(BackupArn=left["BackupArn"], TargetTableName=table)
    assert len(restored(db, table)) == 20


def reshape(cluster, table):
    """Split the table's group if it has one, and otherwise merge its two groups."""
    group, = leaves(cluster, table)
    split(cluster, group)
    wait_for("two groups", 30, lambda: len(leaves(cluster, table)) == 2 and settled(cluster, table))
    yield
    assert any(merge(cluster, left) for left in leaves(cluster, table))
    wait_for("one group", 30, lambda: len(leaves(cluster, table)) == 1 and settled(cluster, table))
    yield


def test_restore_points_before_and_after_splits_and_merges(cluster, db):
    """Also restore the table as it was when it was deleted."""
    table = make_table(db, "reshaped")
    switch(db, table, True)
    shapes, moments = reshape(cluster, table), []
    for step in range(3):
        put(db, table, range(step * 20, step * 20 + 40), v={"S": str(step)})
        moments.append((gap(), scan(db, table)))
        if step < 2:
            next(shapes)
    wait_for("the time is restorable", 20, lambda: latest(db, table) >= moments[-1][0])
    for step, (at, _) in enumerate(moments):
        db.restore_table_to_point_in_time(SourceTableName=table, TargetTableName=f"{table}-{step}", RestoreDateTime=at)
    for step, (_, items) in enumerate(moments):
        assert restored(db, f"{table}-{step}") == items
    put(db, table, [200])
    last = scan(db, table)
    db.delete_table(TableName=table)
    refused(db.restore_table_to_point_in_time, "TableNotFoundException", f"Table not found: {table}", SourceTableName=table,
            TargetTableName=f"{table}-late", UseLatestRestorableTime=True)
    [left] = db.list_backups(TableName=table, BackupType="SYSTEM")["BackupSummaries"]
    available(db, left["BackupArn"])
    db.restore_table_from_backup(BackupArn=left["BackupArn"], TargetTableName=f"{table}-end")
    assert restored(db, f"{table}-end") == last


def index(name, key, **more):
    return {"IndexName": name, "KeySchema": key, "Projection": {"ProjectionType": "ALL"}, **more}


PK, SK, V = ({"AttributeName": name, "KeyType": kind} for name, kind in (("pk", "HASH"), ("sk", "RANGE"), ("v", "RANGE")))
BY_V = index("by-v", [{"AttributeName": "v", "KeyType": "HASH"}])
OTHER = index("other", [{"AttributeName": "v", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}])
LOCAL = index("local", [PK, V])


@pytest.fixture(scope="module")
def backup(cluster):
    """A backup of a table that uses every setting."""
    db, table = cluster.client(), "settings"
    attributes = [{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "v")]
    db.create_table(TableName=table, AttributeDefinitions=attributes, KeySchema=[PK, SK], BillingMode="PAY_PER_REQUEST",
                    GlobalSecondaryIndexes=[BY_V, OTHER], LocalSecondaryIndexes=[LOCAL], Tags=[{"Key": "team", "Value": "blue"}],
                    DeletionProtectionEnabled=True, TableClass="STANDARD_INFREQUENT_ACCESS")
    db.get_waiter("table_exists").wait(TableName=table, WaiterConfig={"Delay": 1})
    db.update_time_to_live(TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "ends"})
    for n in range(30):
        db.put_item(TableName=table, Item={"pk": {"S": f"k{n % 3}"}, "sk": {"S": f"{n:02}"}, "v": {"S": f"v{n % 5}"}})
    arn = db.create_backup(TableName=table, BackupName="all")["BackupDetails"]["BackupArn"]
    available(db, arn)
    return arn


def indexes(described):
    return sorted(i["IndexName"] for kind in ("Global", "Local") for i in described.get(f"{kind}SecondaryIndexes", []))


def query(db, table, index, key, value):
    pages = db.get_paginator("query").paginate(TableName=table, IndexName=index, KeyConditionExpression=f"{key} = :v", ExpressionAttributeValues={
        ":v": {"S": value}})
    return sorted(i["sk"]["S"] for page in pages for i in page["Items"])


def test_what_a_restored_table_keeps(db, backup):
    """Keys, indexes and billing mode are restored. TTL, tags, point-in-time recovery, table class and deletion protection are not."""
    source = db.describe_table(TableName="settings")["Table"]
    assert source["TableClassSummary"] and source["DeletionProtectionEnabled"]
    db.restore_table_from_backup(BackupArn=backup, TargetTableName="kept")
    wait_for("kept is ACTIVE", 60, lambda: db.describe_table(TableName="kept")["Table"]["TableStatus"] == "ACTIVE")
    kept = db.describe_table(TableName="kept")["Table"]
    assert [kept[k] for k in ("KeySchema", "AttributeDefinitions")] == [source[k] for k in ("KeySchema", "AttributeDefinitions")]
    assert indexes(kept) == ["by-v", "local", "other"] and kept["BillingModeSummary"]["BillingMode"] == "PAY_PER_REQUEST"
    assert "TableClassSummary" not in kept and kept["DeletionProtectionEnabled"] is False
    assert db.describe_time_to_live(TableName="kept")["TimeToLiveDescription"] == {"TimeToLiveStatus": "DISABLED"}
    assert db.list_tags_of_resource(ResourceArn=kept["TableArn"])["Tags"] == []
    assert recovery(db, "kept") == {"PointInTimeRecoveryStatus": "DISABLED"}
    for name in ("by-v", "other"):
        wait_for(f"all rows of {name}", 20, lambda name=name: query(db, "kept", name, "v", "v3") == ["03", "08", "13", "18", "23", "28"])
    assert query(db, "kept", "local", "pk", "k1") == [f"{n:02}" for n in range(1, 30, 3)]


def test_a_restore_can_override_settings(db, backup):
    units = {"ReadCapacityUnits": 3, "WriteCapacityUnits": 4}
    restore = db.restore_table_from_backup
    wrong = "One or more parameter values were invalid: "
    wanted = {"BackupArn": backup, "TargetTableName": "other-settings"}
    for text, more in (
            ("The table that is restored has no such index: none", {"GlobalSecondaryIndexOverride": [{**BY_V, "IndexName": "none"}]}),
            ("The table that is restored has no such index: by-v", {"GlobalSecondaryIndexOverride": [{**OTHER, "IndexName": "by-v"}]}),
            ("The table that is restored has no such index: by-v", {"LocalSecondaryIndexOverride": [{**LOCAL, "IndexName": "by-v"}]}),
            ("ReadCapacityUnits and WriteCapacityUnits must both be specified", {"BillingModeOverride": "PROVISIONED"}),
            ("Neither ReadCapacityUnits nor WriteCapacityUnits can be specified", {"ProvisionedThroughputOverride": units}),
            ("ProvisionedThroughput is not specified for index: by-v", {"BillingModeOverride": "PROVISIONED", "ProvisionedThroughputOverride": units})):
        refused(restore, "ValidationException", wrong + text, **wanted, **more)
    restore(**wanted, BillingModeOverride="PROVISIONED", ProvisionedThroughputOverride=units, LocalSecondaryIndexOverride=[],
            GlobalSecondaryIndexOverride=[{**BY_V, "ProvisionedThroughput": {"ReadCapacityUnits": 1, "WriteCapacityUnits": 2}}])
    wait_for("the table is ACTIVE", 60, lambda: db.describe_table(TableName="other-settings")["Table"]["TableStatus"] == "ACTIVE")
    made = db.describe_table(TableName="other-settings")["Table"]
    assert indexes(made) == ["by-v"]
    assert [[t["ProvisionedThroughput"][f"{k}CapacityUnits"] for k in ("Read", "Write")] for t in (made, *made["GlobalSecondaryIndexes"])] == [[3, 4], [1, 2]]
    wait_for("all rows of by-v", 20, lambda: query(db, "other-settings", "by-v", "v", "v3") == ["03", "08", "13", "18", "23", "28"])
    refused(db.query, "ValidationException", "The table does not have the specified index: local", TableName="other-settings", IndexName="local",
            KeyConditionExpression="pk = :v", ExpressionAttributeValues={":v": {"S": "k1"}})
