"""The cluster and the clients that several benchmarks share. Records are counted without parsing them, because boto3 would be the bottleneck."""
import collections
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

CREDENTIALS = Credentials("tercet", "tercet-local-secret")

Signed = tuple[bytes, dict[str, str]]  # the body and the headers of a request


def wait_for(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not holds():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting for {what}")
        time.sleep(0.1)


def serialize(request: Signed, port: int) -> bytes:
    body, headers = request
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"POST / HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n{lines}Content-Length: {len(body)}\r\n\r\n".encode() + body


class Client:
    def __init__(self, port: int, service: str = "DynamoDB", region: str = "us-east-1") -> None:
        self.signer = SigV4Auth(CREDENTIALS, "dynamodb", region)
        self.service, self.connection = service, http.client.HTTPConnection("127.0.0.1", port, timeout=60)

    def sign(self, operation: str, **parameters: object) -> Signed:
        return self.sign_body(operation, json.dumps(parameters).encode())

    def sign_body(self, operation: str, body: bytes) -> Signed:
        headers = {"X-Amz-Target": f"{self.service}_20120810.{operation}", "Content-Type": "application/x-amz-json-1.0"}
        request = AWSRequest("POST", f"http://127.0.0.1:{self.connection.port}/", headers, body)
        self.signer.add_auth(request)
        return request.data, dict(request.headers)

    def exchange(self, request: Signed) -> tuple[bool, bytes]:
        """Returns whether the request succeeded, and the body of the response."""
        self.connection.request("POST", "/", *request)
        response = self.connection.getresponse()
        return response.status == http.HTTPStatus.OK, response.read()

    def send(self, operation: str, **parameters: object) -> bytes:
        succeeded, body = self.exchange(self.sign(operation, **parameters))
        if not succeeded:
            sys.exit(f"{operation} failed: {body.decode()}")
        return body

    def call(self, operation: str, **parameters: object) -> dict[str, Any]:
        return dict(json.loads(self.send(operation, **parameters)))


class Reader:
    """A consumer of one open shard."""

    def __init__(self, port: int, arn: str, shard: str, start: str) -> None:
        self.client, self.records = Client(port, "DynamoDBStreams"), 0
        self.iterator = self.client.call("GetShardIterator", StreamArn=arn, ShardId=shard, ShardIteratorType=start)["ShardIterator"]

    def read(self) -> bytes:
        body = self.client.send("GetRecords", ShardIterator=self.iterator)
        found = re.search(rb'"NextShardIterator":("[^"]*")', body)
        if not found:
            sys.exit("a shard has ended, so its partition was split during the benchmark")
        self.iterator = json.loads(found[1])
        self.records += body.count(b'"eventID"')
        return body


class Cluster:
    def __init__(self, build: pathlib.Path, load: pathlib.Path, port: int, data: str) -> None:
        self.build, self.load, self.port, self.data = build, load, port, data
        self.daemons: dict[str, dict[str, Any]] = {}
        self.item_bytes = itertools.cycle(range(880, 920))

    def tercet(self, *args: str, limited: bool = False, settings: dict[str, str] | None = None) -> str:
        # Without a limit, partitions are neither throttled nor split for their load.
        done = subprocess.run([self.build / "bin/tercet", "local", *args, "--data", self.data], capture_output=True, text=True, check=False,
                              env=os.environ | ({} if limited else {"TERCET_PARTITION_WRITE_UNITS": "0"}) | (settings or {}))
        if done.returncode:
            sys.exit(f"tercet local {args[0]}: {done.stderr}")
        return done.stdout

    def admin_page(self, node: str, path: str) -> str:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.daemons[node]['admin_port']}{path}", timeout=30) as response:
            return str(response.read().decode())

    def replicas(self, table: str) -> list[tuple[str, dict[str, Any]]]:
        return [(node, replica) for node in self.daemons if node.startswith("storage")
                for replica in json.loads(self.admin_page(node, "/status"))["replicas"] if replica["table"] == table]

    def pages_by_source(self) -> collections.Counter[str]:
        found = re.findall(r'^tercet_streams_pages_total\{source="(\w+)"\} (\d+)', self.admin_page("streams-a", "/metrics"), re.M)
        return collections.Counter({source: int(count) for source, count in found})

    def cpu_us(self, node: str | None = None) -> float:
        """Returns the CPU time of one daemon or of all, including threads that have exited."""
        pids = [daemon["pid"] for name, daemon in self.daemons.items() if node in (None, name)]
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids) * 1e6  # the clock of clock_getcpuclockid(3)

    def create_table(self, name: str, write_units: int, stream: bool, read_units: int = 1) -> None:
        client = Client(self.port)
        options = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}} if stream else {}
        client.call("CreateTable", TableName=name, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
                    ProvisionedThroughput={"ReadCapacityUnits": read_units, "WriteCapacityUnits": write_units}, **options)
        wait_for(f"the table {name}", lambda: bool(client.call("DescribeTable", TableName=name)["Table"]["TableStatus"] == "ACTIVE"))

    def write_command(self, table: str, items: int) -> list[str]:
        """Returns a command that writes each item once, with a different size than the previous command."""
        return [str(self.load), "--host", f"127.0.0.1:{self.port},127.0.0.1:{self.port + 1}", "--table", table, "--op", "put", "--sequential",
                "--keys", str(items), "--bytes", str(next(self.item_bytes)), "--seconds", "600"]

    def readers(self, table: str, start: str) -> list[Reader]:
        arn = Client(self.port).call("DescribeTable", TableName=table)["Table"]["LatestStreamArn"]
        shards = Client(self.port, "DynamoDBStreams").call("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]
        return [Reader(self.port, arn, shard["ShardId"], start) for shard in shards]


@contextlib.contextmanager
def running_cluster(build: pathlib.Path, load: pathlib.Path, port: int, *up_args: str, limited: bool = False,
                    settings: dict[str, str] | None = None) -> Iterator[Cluster]:
    """`settings` are environment variables for the daemons."""
    with tempfile.TemporaryDirectory(prefix="tercet-bench-", dir=os.environ.get("TERCET_BENCH_DIR", "/var/tmp")) as data:
        cluster = Cluster(build, load, port, data)
        try:
            cluster.tercet("up", "--port", str(port), *up_args, limited=limited, settings=settings)
            cluster.daemons = {daemon["node"]: daemon for daemon in json.loads(cluster.tercet("ps", "--json"))}
            yield cluster
        finally:
            cluster.tercet("down")
