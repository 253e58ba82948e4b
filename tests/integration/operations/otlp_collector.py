"""A mock OpenTelemetry collector on loopback. It decodes requests with OpenTelemetry's own message classes."""
import contextlib
import http.server
import threading
import types

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest, ExportTraceServiceResponse

from waiting import wait_for

TOKEN = "Bearer collector-token"


def values(attributes):
    return {a.key: getattr(a.value, a.value.WhichOneof("value")) for a in attributes}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        collector = self.server
        body = self.rfile.read(int(self.headers["Content-Length"]))
        assert (self.path, self.headers["Content-Type"], self.headers["Authorization"]) == ("/v1/traces", "application/x-protobuf", TOKEN)
        collector.responsive.wait()
        status, rejected = collector.script.pop(0) if collector.script else (200, 0)
        if status == 200:
            collector.accept(body)
        with contextlib.suppress(ConnectionError):  # the router does not wait for a hung collector
            self.send_response(status)
            self.end_headers()
            self.wfile.write(ExportTraceServiceResponse(partial_success={"rejected_spans": rejected}).SerializeToString())

    def log_message(self, *_):
        pass


class Collector(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.bodies, self.spans = [], []
        self.script = []  # (status, rejected spans) of the next responses
        self.responsive = threading.Event()
        self.responsive.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def accept(self, body):
        request = ExportTraceServiceRequest.FromString(body)
        request.DiscardUnknownFields()
        assert request.ByteSize() == len(body), "the request has fields that OTLP does not define"
        self.bodies.append(body)
        self.spans += [types.SimpleNamespace(pb=span, name=span.name, id=span.span_id.hex(), parent=span.parent_span_id.hex(),
                                             seconds=(span.end_time_unix_nano - span.start_time_unix_nano) / 1e9,
                                             tags=values([*group.resource.attributes, *span.attributes]))
                       for group in request.resource_spans for scope in group.scope_spans for span in scope.spans]

    def find(self, trace_id):
        return [span for span in self.spans if span.pb.trace_id.hex() == trace_id]

    def wait(self, trace_id):
        return wait_for("the trace to be exported", 30, lambda: self.find(trace_id), interval=0.05)
