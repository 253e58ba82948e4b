"""How vectors.py loads and searches a server of the DynamoDB API."""
import contextlib
import dataclasses
import json
import os
import socket
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import numpy as np

import vectors_table
from orders import is_partial
from streams_cluster import Client, serialize
from vectors_data import Array, Data, Hits
from vectors_searches import Method, Send
from vectors_table import TAGS

TABLE = "vectors"
BATCH, LOAD_CONNECTIONS = 25, 8
TIMEOUT_S, SIGNATURE_S, THROTTLED_PAUSE_S = 120, 240, 0.05
PIXELS = np.array([str(n) for n in range(256)], dtype=object)


def sign(operation: str, body: bytes, port: int) -> bytes:
    return serialize(Client(port).sign_body(operation, body), port)


class Connection:
    """Sends serialized requests. http.client would cost a noticeable share of a short search."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")

    def send(self, request: bytes) -> bytes:
        """Return the body of the response. Like an SDK, repeat the request after throttling or a server error. Other errors end the benchmark."""
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            self.socket.sendall(request)
            status, length = self.input.readline(), 0
            while line := self.input.readline().strip().lower():
                if line.startswith(b"content-length:"):
                    length = int(line.partition(b":")[2])
            body = self.input.read(length)
            if status.startswith(b"HTTP/1.1 200"):
                return body
            is_server_error = status.startswith(b"HTTP/1.1 5")
            if not (is_server_error or b"Throttling" in body or b"ThroughputExceeded" in body) or time.monotonic() > deadline:
                sys.exit(f"a request failed: {(status + body).decode() or 'the server closed the connection'}")
            if is_server_error:
                print(f"repeating a request after a server error: {body.decode()}", flush=True)
            time.sleep(THROTTLED_PAUSE_S)

    def close(self) -> None:
        self.input.close()
        self.socket.close()


def numbers(vector: Array) -> str:
    texts = PIXELS[vector].tolist() if vector.dtype == np.uint8 else [f"{x:.9g}" for x in vector.tolist()]
    return '[{"N":"' + '"},{"N":"'.join(texts) + '"}]'


def batch_body(data: Data, items: range) -> bytes:
    puts = ('{"PutRequest":{"Item":{"id":{"N":"' + str(i) + '"},"tag":{"N":"' + str(data.tags[i]) + '"},"v":{"L":' + numbers(data.vectors[i]) + "}}}}"
            for i in items)
    return ('{"RequestItems":{"' + TABLE + '":[' + ",".join(puts) + "]}}").encode()


def create(port: int, data: Data) -> None:
    vectors_table.create(Client(port), TABLE, data.vectors.shape[1], data.distance)


def search_once(port: int, vector: Array) -> None:
    with contextlib.closing(Connection(port)) as connection:
        connection.send(sign("SearchVectors", json.dumps(vectors_table.search(TABLE, vector.tolist())).encode(), port))


def write(ports: list[int], data: Data, items: range, limit_s: float = float("inf")) -> tuple[int, float]:
    """Write the items in order until the time is up. Return how many were written, and the monotonic time of the first request."""
    def send_batches(number: int) -> int:
        written = 0
        with contextlib.closing(Connection(ports[number % len(ports)])) as connection:
            while time.monotonic() < began + limit_s and (batch := next(remaining, None)):
                offset, length, count, signed_at = batch
                request = os.pread(spool.fileno(), length, offset)
                if time.monotonic() > signed_at + SIGNATURE_S:
                    request = sign("BatchWriteItem", request.partition(b"\r\n\r\n")[2], ports[0])
                while is_partial(response := connection.send(request)):
                    time.sleep(THROTTLED_PAUSE_S)
                    request = sign("BatchWriteItem", response.replace(b"UnprocessedItems", b"RequestItems", 1), ports[0])
                written += count
        return written

    # The requests wait in a file, because those for 600,000 images take 5 GB.
    with tempfile.TemporaryFile(dir=os.environ.get("TERCET_BENCH_DIR", "/var/tmp")) as spool, ThreadPoolExecutor(LOAD_CONNECTIONS) as pool:
        parts = (items[at:at + BATCH] for at in range(0, len(items), BATCH))
        remaining = iter([(spool.tell(), spool.write(sign("BatchWriteItem", batch_body(data, part), ports[0])), len(part), time.monotonic()) for part in parts])
        spool.flush()
        os.fsync(spool.fileno())
        began = time.monotonic()
        return sum(pool.map(send_batches, range(LOAD_CONNECTIONS))), began


@dataclasses.dataclass
class SearchVectors(Method):
    data: Data
    ports: list[int]

    def __post_init__(self) -> None:
        searches = (vectors_table.search(TABLE, vector.tolist(), q % TAGS if self.filtered else None) for q, vector in enumerate(self.data.queries))
        self.bodies = [json.dumps(search, separators=(",", ":")).encode() for search in searches]

    @contextlib.contextmanager
    def connect(self, number: int) -> Iterator[Send]:
        port = self.ports[number % len(self.ports)]
        requests = [sign("SearchVectors", body, port) for body in self.bodies]
        with contextlib.closing(Connection(port)) as connection:
            yield lambda query: connection.send(requests[query])

    def parse(self, response: bytes) -> Hits:
        return [(int(hit["Item"]["id"]["N"]), hit["Score"]) for hit in json.loads(response)["SearchResults"]]
