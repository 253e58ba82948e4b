"""`tercet status` reports real faults of streams and triggers."""
import json
import os
import socket

import pytest
from botocore.exceptions import ClientError

from conftest import make_table, start, wait_for
from test_status_faults import HOUR_NS, take_control

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}


@pytest.fixture(scope="module")
def cluster(request):
    yield from start(request)


def test_a_receiver_that_is_down(cluster, db):
    trigger = take_control(cluster, "trigger-a")
    make_table(db, "watched", StreamSpecification=STREAM)
    db.put_item(TableName="watched", Item={"pk": {"S": "1"}})
    with socket.socket() as not_listening:
        not_listening.bind(("127.0.0.1", 0))
        for name, *options in (["patient"], ["hasty", "--maximum-retry-attempts", "0"]):
            cluster.tercet("trigger", "create", name, "--table", "watched", "--webhook", f"http://127.0.0.1:{not_listening.getsockname()[1]}/",
                           "--starting-position", "TRIM_HORIZON", *options, "--data", cluster.data)
        cluster.expect_alerts("TercetTriggerFails", "TercetTriggerDropped", seconds=120)
        failures = 'tercet_trigger_delivery_failures_total{trigger="patient"}'
        wait_for("the patient trigger holds a record", 120, lambda: cluster.metrics("trigger-a").get(failures))
        trigger.step("realtime", 2 * HOUR_NS)
        cluster.expect_alerts("TercetIteratorAgeHigh")
        assert json.loads(cluster.tercet("status", "--json", "--data", cluster.data, check=False).stdout)["trigger_iterator_age_s"] > 3600
        cluster.kill("trigger-a")


def test_a_lost_segment_fails_reads_until_it_is_restored(cluster, db):
    """The table is deleted, so that no replica has the log."""
    streams = cluster.client(service="dynamodbstreams", retries={"total_max_attempts": 1})
    make_table(db, "gone", StreamSpecification=STREAM, BillingMode="PROVISIONED",
               ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 900})
    arn = db.describe_table(TableName="gone")["Table"]["LatestStreamArn"]
    directory = cluster.data / f"archive/groups/{cluster.replicas('gone')[0][1]['gid']:016x}/log"
    # An entry of more than 1 MiB is archived as a segment, and not in a bundle.
    db.transact_write_items(TransactItems=[{"Put": {"TableName": "gone", "Item": {"pk": {"S": key}, "v": {"B": os.urandom(380_000)}}}} for key in "abc"])
    db.delete_table(TableName="gone")
    wait_for("the replicas are deleted", 120, lambda: not cluster.replicas("gone"))
    segment = max(directory.glob("*"), key=lambda path: path.stat().st_size)
    [shard] = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]

    def count_records():
        count, iterator = 0, streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
        while iterator:
            page = streams.get_records(ShardIterator=iterator)
            count, iterator = count + len(page["Records"]), page.get("NextShardIterator")
        return count

    def outcome():
        try:
            return count_records()
        except ClientError as error:
            return error.response["Error"]["Code"]

    def meets_damage():
        assert outcome() == "InternalServerError"
        return cluster.metrics("streams-a")["tercet_streams_damaged_reads_total"]

    saved = segment.rename(cluster.data / "saved-segment")
    cluster.kill("streams-a")  # empties its cache
    cluster.one("start", "streams-a")
    cluster.wait_until_listening("streams-a")
    wait_for("a read meets the damage", 120, meets_damage)
    cluster.expect_alerts("TercetStreamDamaged")
    saved.rename(segment)
    wait_for("all records are readable", 120, lambda: outcome() == 3)


def test_a_stream_stalls_without_a_quorum(cluster, db):
    streams = take_control(cluster, "streams-a")
    cluster.wait_until_listening("streams-a")
    make_table(db, "waiting", StreamSpecification=STREAM)
    cluster.kill("storage-b", "storage-c")

    def advance_clock():
        streams.step("monotonic", HOUR_NS // 60)
        return cluster.metrics("streams-a")["tercet_streams_stalled_streams"]
    wait_for("the stream is reported as stalled", 120, advance_clock, interval=0.5)
    cluster.expect_alerts("TercetStreamStalled")
