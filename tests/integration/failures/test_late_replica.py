"""A request to create a replica can be delayed in the network until its table has been deleted.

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


@pytest.mark.parametrize("make_request", [learner_request, voter_request])
def test_a_replica_that_is_created_after_its_table_was_deleted_is_deleted(cluster, db, make_request):
    name = make_table(db, make_request.__name__)
    cluster.settle()
    group = cluster.replicas(name)[0][1]["gid"]
    partition = decode(decode(read_descriptor(cluster.data / NODE, group)[1:])[1][0])
    db.delete_table(TableName=name)
    wait_for("the table to be deleted", 60, lambda: name not in db.list_tables()["TableNames"] and not cluster.replicas(name))

    port = next(d["rpc_port"] for d in cluster.ps() if d["node"] == NODE)
    admins = [cluster.pid(node) for node in cluster.nodes("autoadmin")]
    for pid in admins:
        os.kill(pid, signal.SIGSTOP)
    try:
        call(f"http://127.0.0.1:{port}/tercet.Storage/CreateReplica", make_request(partition) + encode((3, name.encode())),
             "--http2-prior-knowledge")
        wait_for("the late replica", 30, lambda: cluster.replicas(name))
    finally:
        for pid in admins:
            os.kill(pid, signal.SIGCONT)
    wait_for("the late replica to be deleted", 60, lambda: not cluster.replicas(name))
    assert any(cluster.scrub()[0] == 0 for _ in range(3))
