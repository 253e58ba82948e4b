"""A deleted table is kept for the jobs and transactions that need it, and no longer."""
from conftest import make_table, wait_for
from test_backup_api import switch
from test_restore import ended, gap, put, restored, scan


def wait_until_gone(db, *tables):
    wait_for(f"{tables} are gone", 25, lambda: not set(tables) & set(db.list_tables()["TableNames"]))


def test_tables_that_share_transactions_are_deleted_in_any_order(db):
    tables = a, b, c, d = [make_table(db, f"shared-{n}") for n in "abcd"]
    for n in range(4):
        db.transact_write_items(TransactItems=[
            {"Put": {"TableName": table, "Item": {"pk": {"S": str(n)}}}} for table in tables[n:] + tables[:n]])
    for together in ([a, b], [c]):
        for table in together:
            db.delete_table(TableName=table)
        wait_until_gone(db, *together)
    assert sorted(scan(db, d)) == list("0123")


def test_a_running_job_keeps_the_unarchived_writes_of_its_source(cluster, db):
    exported, copied, unused = [make_table(db, name) for name in ("lag-exported", "lag-copied", "lag-unused")]
    for table in (exported, copied):
        switch(db, table, True)
    cluster.kill("archiver-a")
    try:
        for table in (exported, copied):
            put(db, table, range(5))
        arn = db.describe_table(TableName=exported)["Table"]["TableArn"]
        export = db.export_table_to_point_in_time(TableArn=arn, S3Bucket="lag")["ExportDescription"]["ExportArn"]
        db.restore_table_to_point_in_time(SourceTableName=copied, TargetTableName="lag-copy", RestoreDateTime=gap())
        for table in (exported, copied):
            switch(db, table, False)
            db.delete_table(TableName=table)
        db.delete_table(TableName=unused)
        wait_until_gone(db, unused)
        assert {exported, copied} <= set(db.list_tables()["TableNames"])
    finally:
        cluster.one("start", "archiver-a")
    assert ended(db.describe_export, "ExportDescription", ExportArn=export)["ItemCount"] == 5
    assert len(restored(db, "lag-copy")) == 5
    wait_until_gone(db, exported, copied)
