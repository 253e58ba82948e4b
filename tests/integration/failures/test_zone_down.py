"""Tables are created and deleted while one of three zones is down, and the zone catches up when it returns."""
from conftest import make_table, wait_for
from test_archive_lost import back_up, restored_keys
from test_archive_owner import keys_of
from test_restore_missing import transfer


def test_control_operations_need_only_two_zones(own_cluster):
    cluster, db = own_cluster, own_cluster.client()
    db.put_item(TableName=make_table(db, "debits"), Item={"pk": {"S": "deleted"}})
    old_group = cluster.replicas("debits")[0][1]["gid"]
    cluster.kill("storage-c")

    db.delete_table(TableName="debits")
    wait_for("the deletion", 60, lambda: "debits" not in db.list_tables()["TableNames"])
    for table in ("debits", "credits"):
        make_table(db, table)
    transfer(db, "first")  # creates the table of tokens
    assert restored_keys(db, back_up(db, "credits"), "restored") == {"first"}

    cluster.one("start", "storage-c")
    cluster.wait_until_listening("storage-c")
    cluster.settle()
    assert old_group not in cluster.copies()
    assert cluster.scrub()[0] == 0
    cluster.kill("storage-a")
    transfer(db, "second")
    assert keys_of(db, "debits") == keys_of(db, "credits") == {"first", "second"}
