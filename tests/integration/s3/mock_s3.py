"""A mock S3 server on loopback. It stores objects, verifies signatures, and injects the faults that S3's documentation allows.

Usage, in tests/integration: python3 -m s3.mock_s3 PORT [--bucket NAME] [--seed N] [--rate SHARE]     key "tercetkey", secret "tercetsecret"

A put replaces an existing object unless it has If-None-Match: *. Redirects point to PORT + 1.
"""
from __future__ import annotations

import argparse
import base64
import hashlib
import http.server
import socket
import threading
import time
import urllib.parse
from typing import Self
from xml.sax.saxutils import escape

from s3.faults import Plan
from s3.signature import refuses

REGION, BUCKET, KEY_ID, SECRET = "us-east-1", "tercet-archive", "tercetkey", "tercetsecret"
OWNER, KMS_KEY = "111122223333", "alias/exports"
SSE = "x-amz-server-side-encryption"
ANSWERS = {  # the message of each S3 error code
    "NoSuchKey": "The specified key does not exist.", "NoSuchBucket": "The specified bucket does not exist",
    "ExpiredToken": "The provided token has expired.", "SlowDown": "Please reduce your request rate.",
}


def etag(content: bytes) -> str:
    return f'"{hashlib.md5(content, usedforsecurity=False).hexdigest()}"'


class Store:
    """The state that both ports share."""

    def __init__(self, bucket: str, plan: Plan) -> None:
        self.bucket, self.plan = bucket, plan
        self.objects: dict[str, tuple[bytes, str]] = {}  # key -> (content, CRC32C as it was sent)
        self.stored: list[str] = []  # the key of every put, in order
        self.keys: dict[str, tuple[str, str]] = {KEY_ID: (SECRET, "")}
        self.hidden = False  # listings succeed but are empty, as with a wrong prefix
        self.encryption: dict[str, tuple[str, str]] = {}  # key -> (algorithm, KMS key) of its last put
        self.cannot_encrypt: dict[str, int] = {}  # top-level folder -> 200 to ignore a request for encryption, or 501 to reject it
        self.used_without_owner: set[str] = set()  # the keys and prefixes of requests that named no expected owner
        self.denied: set[str] = set()  # keys to which access is denied
        self.honors_if_match = True
        self.requests = 0
        self.served: list[tuple[str, str]] = []  # the initial of each request's kind (L for a listing), and its key or prefix
        self.lock = threading.Lock()
        self.ports: list[int] = []


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = 1 << 16  # send headers and body in one packet, to avoid the delayed ACK
    disable_nagle_algorithm = True
    server: Server

    def log_message(self, format: str, *args: object) -> None:
        pass

    # ---- responses

    def answer(self, status: int, body: bytes = b"", headers: dict[str, str] | None = None, *, length: int | None = None) -> None:
        self.send_response(status)
        for name, value in (headers or {}).items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body) if length is None else length))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def error(self, status: int, code: str, more: str = "", headers: dict[str, str] | None = None) -> None:
        text = ANSWERS.get(code, "As the documents say.")
        body = f'<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>{code}</Code><Message>{text}</Message>{more}</Error>'
        self.answer(status, body.encode(), {"Content-Type": "application/xml", **(headers or {})})

    def hang_up(self) -> None:
        self.close_connection = True
        self.wfile.flush()
        self.connection.shutdown(socket.SHUT_RDWR)

    # ---- requests

    def serve(self) -> None:
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path, _, query = self.path.partition("?")
        store = self.server.store
        bucket, _, self.key = urllib.parse.unquote(path).lstrip("/").partition("/")
        self.query = dict(urllib.parse.parse_qsl(query))
        kind = {"PUT": "P", "DELETE": "D", "HEAD": "H"}.get(self.command, "G" if self.key else "L")
        with store.lock:
            store.requests += 1
            store.served.append((kind, self.key or self.query.get("prefix", "")))
        fault = store.plan.choose(kind) if self.server.server_port == store.ports[0] else ""
        if fault and self.misbehave(fault):
            return
        code = refuses(self.command, self.path, self.headers, self.body, store.keys, REGION)
        if code:
            self.error(400 if code in {"AuthorizationHeaderMalformed", "InvalidToken"} else 403, code, f"<Region>{REGION}</Region>")
        elif bucket != store.bucket:
            self.error(404, "NoSuchBucket")
        elif self.key in store.denied:
            self.error(403, "AccessDenied")
        elif rejection := self.check_terms():
            self.error(*rejection)
        else:
            self.act(fault)

    do_GET = do_PUT = do_HEAD = do_DELETE = serve

    def check_terms(self) -> tuple[int, str] | None:
        """Return the error for a wrong bucket owner or an impossible encryption."""
        store, owner = self.server.store, self.headers.get("x-amz-expected-bucket-owner")
        if owner is None:
            store.used_without_owner.add(self.key or self.query.get("prefix", ""))
        elif owner != OWNER:
            return 403, "AccessDenied"
        if SSE not in self.headers:
            return None
        if self.command != "PUT" or self.headers[SSE] not in {"AES256", "aws:kms"}:
            return 400, "InvalidArgument"
        if store.cannot_encrypt.get(self.key.partition("/")[0]) == 501:
            return 501, "NotImplemented"
        return None if self.headers.get(f"{SSE}-aws-kms-key-id", KMS_KEY) == KMS_KEY else (400, "KMS.NotFoundException")

    def misbehave(self, fault: str) -> bool:
        """Inject a fault. Return True if the request needs no further handling."""
        status, _, code = fault.partition(" ")
        if fault == "slow":
            time.sleep(1)
            return False
        if fault == "silence":
            time.sleep(8)
            self.hang_up()
        elif fault == "no answer":
            self.hang_up()
        elif fault == "error in a 200":
            self.error(200, "InternalError")
        elif fault == "200 of a hotel":
            self.answer(200, b"<html><body>Welcome! Please enter your room number.</body></html>")
        elif fault == "307":
            self.error(307, "TemporaryRedirect", headers={"Location": f"http://127.0.0.1:{self.server.store.ports[1]}{self.path}"})
        elif status.isdigit():
            more = f"<Region>{REGION}</Region><Endpoint>{self.server.store.bucket}.s3.{REGION}.example.org</Endpoint>"
            self.error(int(status), code, more if code in {"PermanentRedirect", "AuthorizationHeaderMalformed"} else "")
        else:
            return False  # this fault is applied to the response
        return True

    def act(self, fault: str) -> None:
        if self.command == "PUT":
            self.put(fault)
        elif self.command == "DELETE":
            with self.server.store.lock:
                self.server.store.objects.pop(self.key, None)
            if fault == "done, no answer":
                self.hang_up()
            else:
                self.answer(204)
        elif self.key:
            self.get(fault)
        else:
            self.list_keys(fault)

    def put(self, fault: str) -> None:
        store = self.server.store
        crc = self.headers.get("x-amz-checksum-crc32c", "")
        algorithm = "" if self.key.partition("/")[0] in store.cannot_encrypt else self.headers.get(SSE, "")
        with store.lock:
            taken = self.key in store.objects and self.headers.get("If-None-Match") == "*"
            if "If-Match" in self.headers and store.honors_if_match:
                taken = self.key not in store.objects or etag(store.objects[self.key][0]) != self.headers["If-Match"]
            if not taken:
                store.objects[self.key] = (self.body, crc)
                store.encryption[self.key] = (algorithm, self.headers.get(f"{SSE}-aws-kms-key-id", ""))
                store.stored.append(self.key)
        if fault == "done, no answer":
            self.hang_up()
        elif taken:
            self.error(412, "PreconditionFailed")
        else:
            self.answer(200, headers={"ETag": etag(self.body), "x-amz-checksum-crc32c": crc, **({SSE: algorithm} if algorithm else {})})

    def get(self, fault: str) -> None:
        with self.server.store.lock:
            found = self.server.store.objects.get(self.key)
        if not found:
            self.error(404, "NoSuchKey")
            return
        content, crc = found
        wanted = self.headers.get("Range", "")
        if wanted:
            first, last = (int(n) for n in wanted.removeprefix("bytes=").split("-"))
            if first >= len(content):
                self.error(416, "InvalidRange")
                return
            content = content[first:last + 1]
        headers = {"ETag": etag(found[0])}
        if not wanted:
            headers |= {"x-amz-checksum-crc32c": crc, "x-amz-checksum-type": "FULL_OBJECT"}
        self.deliver(206 if wanted else 200, content, headers, fault)

    def deliver(self, status: int, body: bytes, headers: dict[str, str], fault: str) -> None:
        if fault == "cut off":
            self.answer(status, body[:len(body) // 2], headers, length=len(body))
            self.hang_up()
        else:
            self.answer(status, body, headers)

    def list_keys(self, fault: str) -> None:
        store, prefix = self.server.store, self.query.get("prefix", "")
        token = self.query.get("continuation-token", "")
        after = base64.b64decode(token).decode() if token else self.query.get("start-after", "")
        with store.lock:
            keys = [] if store.hidden else sorted(k for k in store.objects if k.startswith(prefix) and k > after)
            contents = {k: store.objects[k][0] for k in keys}
        most = {"empty page": 0, "short page": 1}.get(fault, int(self.query.get("max-keys", 1000)))
        page = keys[:most]
        truncated = len(keys) > most
        # After an empty page the listing must resume at the same place. The token ends in a space, which no key does.
        go_on = base64.b64encode((page[-1] if page else after or " ").encode()).decode()
        encoded = self.query.get("encoding-type") == "url"

        def show(key: str) -> str:
            return urllib.parse.quote_plus(key, safe="/") if encoded else escape(key)

        xml = [f"<Name>{store.bucket}</Name><Prefix>{show(prefix)}</Prefix><KeyCount>{len(page)}</KeyCount>",
               "<EncodingType>url</EncodingType>" if encoded else "",
               f"<IsTruncated>{str(truncated).lower()}</IsTruncated>",
               f"<NextContinuationToken>{go_on}</NextContinuationToken>" if truncated else "",
               *(f"<Contents><Key>{show(k)}</Key><ETag>{etag(contents[k])}</ETag><Size>{len(contents[k])}</Size></Contents>" for k in page)]
        body = f'<?xml version="1.0" encoding="UTF-8"?>\n<ListBucketResult>{"".join(xml)}</ListBucketResult>'
        self.deliver(200, body.encode(), {"Content-Type": "application/xml"}, fault)


class Server(http.server.ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 64

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignore errors, because clients may disconnect at any time."""

    def __init__(self, port: int, store: Store) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.store = store
        store.ports.append(self.server_port)


class MockS3:
    """The server's two listeners and their threads. Port 0 selects any free port."""

    def __init__(self, port: int = 0, *, bucket: str = BUCKET, plan: Plan | None = None) -> None:
        self.store = Store(bucket, plan or Plan())
        self.servers = [Server(port, self.store), Server(port + 1 if port else 0, self.store)]
        self.url = f"s3://{bucket}/demo?endpoint=http://127.0.0.1:{self.store.ports[0]}"
        self.threads = [threading.Thread(target=s.serve_forever, daemon=True) for s in self.servers]

    def __enter__(self) -> Self:
        for t in self.threads:
            t.start()
        return self

    def __exit__(self, *_: object) -> None:
        for s in self.servers:
            s.shutdown()
            s.server_close()


def main() -> None:
    p = argparse.ArgumentParser(description=(__doc__ or "").split("\n")[0])
    p.add_argument("port", type=int)
    p.add_argument("--bucket", default=BUCKET)
    p.add_argument("--seed", type=int, default=1)
    p.add_argument("--rate", type=float, default=0.0, help="fraction of requests that get a fault")
    o = p.parse_args()
    with MockS3(o.port, bucket=o.bucket, plan=Plan(o.seed, o.rate)) as mock:
        print(f"--archive '{mock.url}'", flush=True)
        threading.Event().wait()


if __name__ == "__main__":
    main()
