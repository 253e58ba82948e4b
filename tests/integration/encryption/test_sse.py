"""SSESpecification in two regions: the first has the development key, and the second is plain at first."""
import pytest
from botocore.exceptions import ClientError

from conftest import make_table, start_regions
from key_service import key_arn
from test_root_keys import encryption
from waiting import wait_for

DEFAULT = "arn:aws:kms:us-east-1:000000000000:alias/aws/dynamodb"


def named(key):
    return {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": key}


def key_of(db, table):
    return db.describe_table(TableName=table)["Table"].get("SSEDescription", {}).get("KMSMasterKeyArn")


@pytest.fixture(scope="module")
def regions(request):
    for regions in start_regions(request, 2):
        regions[1].up("--fresh", "--no-encryption")
        regions.up()
        regions.wait_connected()
        yield regions


@pytest.fixture
def db(regions):
    return regions[0].db


def test_create_and_update(db):
    table = make_table(db, "orders", SSESpecification={"Enabled": True})
    assert db.describe_table(TableName=table)["Table"]["SSEDescription"] == {"Status": "ENABLED", "SSEType": "KMS", "KMSMasterKeyArn": DEFAULT}
    for specification, key in ((named(key_arn()), key_arn()), (named("1234"), "arn:aws:kms:us-east-1:000000000000:key/1234"),
                               (named(DEFAULT), DEFAULT), ({"Enabled": False}, None)):
        db.update_table(TableName=table, SSESpecification=specification)
        assert key_of(db, table) == key
    for specification, message in (({"Enabled": False}, "already encrypted by default"), (named("k" * 3000), "id, alias or ARN")):
        with pytest.raises(ClientError, match=message):
            db.update_table(TableName=table, SSESpecification=specification)


def test_backups_and_restores(db):
    table = make_table(db, "source", SSESpecification=named(key_arn()))
    arn = db.create_backup(TableName=table, BackupName="backup")["BackupDetails"]["BackupArn"]
    wait_for("the backup", 60, lambda: db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    assert db.describe_backup(BackupArn=arn)["BackupDescription"]["SourceTableFeatureDetails"]["SSEDescription"]["KMSMasterKeyArn"] == key_arn()
    for name, override, key in (("kept", None, key_arn()), ("changed", {"Enabled": True}, DEFAULT), ("cleared", {"Enabled": False}, None)):
        db.restore_table_from_backup(TargetTableName=name, BackupArn=arn, **({"SSESpecificationOverride": override} if override else {}))
        wait_for("the restore", 60, lambda name=name: db.describe_table(TableName=name)["Table"]["TableStatus"] == "ACTIVE")
        assert key_of(db, name) == key


def test_imports(regions, db):
    bucket = regions[0].data / "scrubber-a/buckets/dumps"
    bucket.mkdir(parents=True)
    (bucket / "items.csv").write_text("pk\none\n")
    request = {"S3BucketSource": {"S3Bucket": "dumps"}, "InputFormat": "CSV", "TableCreationParameters": {
        "TableName": "imported", "BillingMode": "PAY_PER_REQUEST", "SSESpecification": named(key_arn()),
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}}
    assert db.import_table(**request)["ImportTableDescription"]["TableCreationParameters"]["SSESpecification"] == named(key_arn())
    assert key_of(db, "imported") == key_arn()
    with pytest.raises(ClientError, match="does not encrypt"):
        regions[1].db.import_table(**request)


def test_each_region_checks_its_own_replica(regions, db, tmp_path):
    east, west = regions
    table = make_table(db, "global", SSESpecification=named(key_arn("east")))

    def change(**update):
        db.update_table(TableName=table, **update)
        regions.wait_active(table)
        return [key and key.split(":")[-1] for key in (key_of(db, table), key_of(west.db, table))]

    def change_replica(action, **fields):
        return change(ReplicaUpdates=[{action: {"RegionName": west.name, **fields}}])
    with pytest.raises(ClientError, match=f"region {west.name} does not encrypt"):
        change_replica("Create")
    encryption("generate-key", tmp_path / "west.key")
    west.env["TERCET_KMS_KEY_NAMES"] = key_arn("west")
    west.up("--fresh", "--root-key", f"file:{tmp_path}/west.key")
    regions.up()
    regions.wait_connected()
    with pytest.raises(ClientError, match="is not the key that encrypts region"):
        change_replica("Create", KMSMasterKeyId=key_arn("east"))
    assert change_replica("Create") == ["key/east", "alias/aws/dynamodb"]
    assert change_replica("Update", KMSMasterKeyId=key_arn("west")) == ["key/east", "key/west"]
    assert [r.describe(table)["Replicas"][0]["KMSMasterKeyId"] for r in (east, west)] == [key_arn("west"), key_arn("east")]
    assert change(SSESpecification=named("other")) == ["key/other", "key/west"]
    assert change(SSESpecification={"Enabled": False}) == [None, None]
    with pytest.raises(ClientError, match="if SSESpecification is enabled"):
        change_replica("Update", KMSMasterKeyId=key_arn("west"))
    assert change(SSESpecification=named("again")) == ["key/again", "alias/aws/dynamodb"]
