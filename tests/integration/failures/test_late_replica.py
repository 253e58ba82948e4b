"""A request to create a replica can be delayed in the network until its table or index has been deleted.

The field numbers are those of CreateReplicaRequest, Partition and Member.
"""
import os
import signal
import struct

import pytest

from conftest import make_table, wait_for
from grpc_client import call, decode, encode
from store_keys import read_descriptor

NODE = "storage-b"
NEW_ID = 100  # a node rejects the replica ids that it has deleted
QUORUM_STORAGE = 1


def voter_request(partition):
    """Return autoadmin's request for a first member of the group."""
    members = [decode(member) for member in partition[7]]
    renumbered = [(7, encode((1, NEW_ID + m[1][0]), *((n, m[n][0]) for n in (2, 3, 4, 6)))) for m in members]
    own = next(m for m in members if m[2][0] == NODE.encode())
    return encode((1, encode(*((n, partition[n][0]) for n in (1, 2, 5)), *renumbered)), (2, NEW_ID + own[1][0]))


def learner_request(partition):
    """Return a leader's request for a learner whose log starts after index 7."""
    members = [decode(member) for member in partition[7]]
    voters = b"".join(struct.pack("<IB16sB", m[1][0], QUORUM_STORAGE, m[6][0], len(m[3][0])) + m[3][0] for m in members)
    config = struct.pack("<BQB", 1, 1, len(members)) + voters + b"\0"  # as quorum_encode writes it
    own = next(m for m in members if m[2][0] == NODE.encode())
    described = encode(*((n, partition[n][0]) for n in (1, 2, 5)), *((7, member) for member in partition[7]))
    return encode((1, described), (2, NEW_ID), (4, True), (5, own[6][0]), (6, 7), (9, config), (10, 7))


def create_table(db, name):
    """Return the name that `tercet partitions` shows, and a function that requests the deletion."""
    make_table(db, name)
    return name, lambda: db.delete_table(TableName=name)


def create_index(db, name):
    index = {"IndexName": "keys", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], "Projection": {"ProjectionType": "KEYS_ONLY"}}
    make_table(db, name, GlobalSecondaryIndexes=[index])
    return f"{name}/keys", lambda: db.update_table(TableName=name, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "keys"}}])


def is_described(db, name):
    table, _, index = name.partition("/")
    if index:
        return bool(db.describe_table(TableName=table)["Table"].get("GlobalSecondaryIndexes"))
    return table in db.list_tables()["TableNames"]


@pytest.mark.parametrize("create", [create_table, create_index])
@pytest.mark.parametrize("make_request", [learner_request, voter_request])
def test_a_replica_that_is_created_after_its_table_or_index_was_deleted_is_deleted(cluster, db, make_request, create):
    table = f"{create.__name__}-{make_request.__name__}"
    name, delete = create(db, table)
    cluster.settle()
    group = next(p["gid"] for p in cluster.partitions() if p["table"] == name)

    def replicas():
        return [r for _, r in cluster.replicas(table) if r["gid"] == group]
    assert replicas()
    partition = decode(decode(read_descriptor(cluster.data / NODE, group)[1:])[1][0])
    delete()
    wait_for(f"{name} to be deleted", 60, lambda: not is_described(db, name) and not replicas())

    port = next(d["rpc_port"] for d in cluster.ps() if d["node"] == NODE)
    admins = [cluster.pid(node) for node in cluster.nodes("autoadmin")]
    for pid in admins:
        os.kill(pid, signal.SIGSTOP)
    try:
        call(f"http://127.0.0.1:{port}/tercet.Storage/CreateReplica", make_request(partition) + encode((3, table.encode())),
             "--http2-prior-knowledge")
        wait_for("the late replica", 30, replicas)
    finally:
        for pid in admins:
            os.kill(pid, signal.SIGCONT)
    wait_for("the late replica to be deleted", 60, lambda: not replicas())
    assert any(cluster.scrub()[0] == 0 for _ in range(3))
