"""Receivers for triggers, all on loopback: a webhook, kinesalite, and librdkafka's mock cluster.

Each has records(), which returns what has arrived so far in order, and set_up(), which starts or ends an outage.
"""
import ctypes
import functools
import hmac
import json
import os
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import boto3
from aws_lambda_powertools.utilities.data_classes import DynamoDBStreamEvent

from waiting import wait_for

SIGNING_SECRET = "the-secret-of-the-test-webhook"


class Webhook:
    """`respond` gets each event and returns (status, headers, body), or None to accept it."""

    def __init__(self, respond=lambda event: None, tls=None):
        self.respond, self.up = respond, True
        self.events, self.accepted, self.signed = [], [], []
        webhook = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                if not webhook.up:
                    return  # closes the connection
                status, headers, response = webhook.receive(self.headers, body)
                self.send_response(status)
                for name, value in {"Content-Length": len(response), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(response.encode())

            def log_message(self, *args):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server.server_port}/"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def receive(self, headers, body):
        event = json.loads(body)
        text = headers.get("X-Tercet-Timestamp", "").encode() + b"." + body
        self.signed.append(headers["X-Tercet-Signature"] == hmac.new(SIGNING_SECRET.encode(), text, "sha256").hexdigest())
        self.last_request = headers, body
        self.events.append(event)
        response = self.respond(event)
        if response is None:
            self.accepted.append(event)
        return response or (200, {}, "")

    def parsed(self):
        return [record for event in list(self.accepted) for record in DynamoDBStreamEvent(event).records]

    def records(self):
        return [record.raw_event for record in self.parsed()]

    def set_up(self, up):
        self.up = up

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class Kinesis:
    """A stream with two shards. An outage closes the port and its connections, and keeps the data."""
    SCRIPT = """
        const kinesis = require('kinesalite')({createStreamMs: 0});
        const server = require('http').createServer((request, response) => kinesis.emit('request', request, response));
        const commands = require('readline').createInterface({input: process.stdin});
        commands.on('close', () => process.exit());
        commands.on('line', line => {
            if (line === 'up') return server.listen(+process.argv[1], '127.0.0.1', () => console.log(line));
            server.close(() => console.log(line));
            server.closeAllConnections();
        });"""

    def __init__(self, port):
        self.process = subprocess.Popen(["node", "-e", self.SCRIPT, str(port)], cwd=os.environ["TERCET_JS"], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.set_up(True)
        self.url = f"http://127.0.0.1:{port}"
        self.client = boto3.client("kinesis", endpoint_url=self.url, region_name="us-east-1", aws_access_key_id="id",
                                   aws_secret_access_key="secret")
        self.client.create_stream(StreamName="changes", ShardCount=2)
        wait_for("the Kinesis stream", 60, lambda: self.describe()["StreamStatus"] == "ACTIVE")
        self.arn = self.describe()["StreamARN"]
        self.iterators = [self.client.get_shard_iterator(StreamName="changes", ShardId=shard["ShardId"],
                                                         ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
                          for shard in self.describe()["Shards"]]

    def describe(self):
        return self.client.describe_stream(StreamName="changes")["StreamDescription"]

    def records(self):
        pages = [self.client.get_records(ShardIterator=iterator) for iterator in self.iterators]
        return [json.loads(record["Data"]) for page in pages for record in page["Records"]]

    def set_up(self, up):
        print("up" if up else "down", file=self.process.stdin, flush=True)
        assert self.process.stdout.readline(), "kinesalite has exited"

    def close(self):
        self.process.communicate(timeout=60)


class Handle(ctypes.c_void_p):
    """A subclass, so that ctypes does not turn results into integers."""


class KafkaMessage(ctypes.Structure):
    _fields_ = (("err", ctypes.c_int), ("topic", Handle), ("partition", ctypes.c_int32), ("value", Handle),
                ("value_len", ctypes.c_size_t), ("key", Handle), ("key_len", ctypes.c_size_t))


class KafkaConsumer:
    """Reads the topic "changes"."""
    PARTITIONS, CONSUMER = 3, 1

    def __init__(self, brokers):
        self.brokers, self.received = brokers, []
        self.consumer = self.new_client(self.CONSUMER, {"bootstrap.servers": self.brokers, "fetch.wait.max.ms": "100",
                                                        "reconnect.backoff.max.ms": "200", "allow.auto.create.topics": "true"})
        self.topic = self.call("topic_new", self.consumer, b"changes", None)
        for partition in range(self.PARTITIONS):
            self.call("consume_start", self.topic, partition, ctypes.c_int64(0))

    @functools.cached_property
    def library(self):
        return ctypes.CDLL("librdkafka.so.1")

    def call(self, name, *args):
        function = getattr(self.library, f"rd_kafka_{name}")
        function.restype = Handle
        return function(*args)

    def new_client(self, kind, properties):
        conf, error = self.call("conf_new"), (ctypes.create_string_buffer(512), ctypes.c_size_t(512))
        for name, value in {"log_level": "0", **properties}.items():
            self.call("conf_set", conf, name.encode(), value.encode(), *error)
        client = self.call("new", kind, conf, *error)
        assert client, error[0].value
        return client

    def records(self):
        for partition in range(self.PARTITIONS):
            while handle := self.call("consume", self.topic, partition, 0):
                message = KafkaMessage.from_address(handle.value)
                if not message.err:
                    record = json.loads(ctypes.string_at(message.value, message.value_len))
                    assert json.loads(ctypes.string_at(message.key, message.key_len)) == record["dynamodb"]["Keys"]
                    self.received.append(record)
                self.call("message_destroy", handle)
        return self.received

    def close(self):
        for partition in range(self.PARTITIONS):
            self.call("consume_stop", self.topic, partition)
        self.call("topic_destroy", self.topic)
        self.call("destroy", self.consumer)


class Kafka(KafkaConsumer):
    """One mock broker, and a consumer of it."""
    PRODUCER, PRODUCE_API, MESSAGE_TOO_LARGE = 0, 0, 10

    def __init__(self):
        self.host = self.new_client(self.PRODUCER, {})
        self.mock = self.call("mock_cluster_new", self.host, 1)
        self.call("mock_topic_create", self.mock, b"changes", self.PARTITIONS, 1)
        super().__init__(ctypes.string_at(self.call("mock_cluster_bootstraps", self.mock)).decode())

    def set_up(self, up):
        self.call("mock_broker_set_up" if up else "mock_broker_set_down", self.mock, 1)

    def reject_next_request(self):
        """Respond with an error that is fatal for the producer."""
        self.call("mock_push_request_errors_array", self.mock, self.PRODUCE_API, ctypes.c_size_t(1),
                  ctypes.byref(ctypes.c_int(self.MESSAGE_TOO_LARGE)))

    def close(self):
        super().close()
        self.call("mock_cluster_destroy", self.mock)
        self.call("destroy", self.host)
