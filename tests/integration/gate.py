"""A proxy that holds, throttles or rejects a command's requests."""
import collections
import contextlib
import http.client
import http.server
import json
import re
import threading
import time

THROTTLED = {"Scan": "ProvisionedThroughputExceededException", "BatchGetItem": "ProvisionedThroughputExceededException",
             "BatchWriteItem": "ProvisionedThroughputExceededException", "GetRecords": "LimitExceededException",
             "DescribeStream": "ThrottlingException", "GetShardIterator": "ThrottlingException", "DescribeTable": "ThrottlingException"}


class Gate(http.server.ThreadingHTTPServer):
    """A proxy in front of one server. It forwards the Host header, so signatures stay valid."""
    request_queue_size = 256

    def __init__(self, side):
        super().__init__(("127.0.0.1", 0), GateHandler)
        self.port, self.endpoints = side.port, [f"http://127.0.0.1:{self.server_port}"]
        self.throttled = collections.Counter()  # operation -> requests that are still to be throttled
        self.expiry = {}  # access key -> Unix time from which it is refused
        self.counts = collections.Counter()  # operations and error codes
        self.keys = set()
        self.trap = None

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,)).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, request, address):
        """The tests kill the command, so connections break."""

    def throttle(self, requests):
        """Throttle the next requests for each operation in THROTTLED."""
        self.throttled = collections.Counter(dict.fromkeys(THROTTLED, requests))

    @contextlib.contextmanager
    def holding(self, operation, matches=lambda body: True, skip=0, applied=False):
        """Hold the matching requests during the block, and then close their connections without a response.

        The server gets them at once if `applied` is set, and otherwise never. Yields the list of held requests."""
        self.trap = trap = Trap(operation, matches, skip, applied)
        try:
            yield trap.held
        finally:
            self.trap = None
            trap.released.set()

    def forward(self, request, connection=None):
        """Return the status and the body of the server's response."""
        with contextlib.nullcontext(connection) if connection else contextlib.closing(self.connect()) as upstream:
            upstream.request("POST", "/", request.body, request.headers)
            response = upstream.getresponse()
            return response.status, response.read()

    def connect(self):
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)


Request = collections.namedtuple("Request", "operation headers body")


class Trap:
    def __init__(self, operation, matches, skip, applied):
        self.operation, self.matches, self.skip, self.applied = operation, matches, skip, applied
        self.held, self.released = [], threading.Event()

    def catches(self, request):
        if request.operation != self.operation or not self.matches(json.loads(request.body)):
            return False
        self.skip -= 1
        return self.skip < 0


class GateHandler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def handle(self):
        with contextlib.closing(self.server.connect()) as self.upstream:
            super().handle()

    def do_POST(self):
        gate, trap = self.server, self.server.trap
        headers = {name: value for name, value in self.headers.items() if name.lower() not in ("expect", "accept-encoding")}
        request = Request(self.headers["X-Amz-Target"].split(".")[1], headers, self.rfile.read(int(self.headers["Content-Length"])))
        key = re.search("Credential=([^/]*)", self.headers["Authorization"])[1]
        gate.keys.add(key)
        gate.counts[request.operation] += 1
        if time.time() >= gate.expiry.get(key, float("inf")):
            self.refuse("ExpiredTokenException", "The security token included in the request is expired")
        elif gate.throttled[request.operation] > 0:
            gate.throttled[request.operation] -= 1
            self.refuse(THROTTLED[request.operation], "Rate exceeded")
        elif trap and trap.catches(request):
            if trap.applied:
                gate.forward(request)
            trap.held.append(request)
            trap.released.wait()
            self.close_connection = True
        else:
            self.respond(*gate.forward(request, self.upstream))

    def refuse(self, code, message):
        self.respond(400, json.dumps({"__type": f"com.amazonaws.dynamodb.v20120810#{code}", "message": message}).encode())

    def respond(self, status, body):
        if status != 200:
            self.server.counts[json.loads(body)["__type"].split("#")[-1]] += 1
        self.send_response(status)
        self.send_header("Content-Type", "application/x-amz-json-1.0")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
