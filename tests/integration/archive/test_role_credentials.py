"""A cluster without a static key reaches S3, KMS and Kinesis through a role. Every server is a mock on the loopback interface."""
import contextlib
import http.server
import json
import os
import subprocess
import sys
import threading
import time
import urllib.parse

import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from conftest import BIN, SANITIZER_ENV, make_table, start, wait_for
from key_service import KeyService
from s3.mock_s3 import MockS3
from test_archive import QUICK
from test_archive_s3 import ready
from trigger_receivers import Webhook

ROLE = "arn:aws:iam::111122223333:role/tercet"
FORM = {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": ROLE, "RoleSessionName": "a+b@c"}


class Handler(http.server.BaseHTTPRequestHandler):
    """STS responds to POST, and the container agent to GET."""

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if form != FORM | {"WebIdentityToken": self.server.token} or "x-www-form-urlencoded" not in self.headers["Content-Type"]:
            return self.reply(400, f"<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>{form}</Message></Error></ErrorResponse>")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in self.issue("SessionToken").items())
        return self.reply(200, '<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>'
                               f"<Credentials>{fields}</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>")

    def do_GET(self):
        if self.headers["Authorization"] != self.server.token:
            return self.reply(403, "unknown pod")
        return self.reply(200, json.dumps(self.issue("Token")))

    def issue(self, token_name):
        key, secret, token = "ASIA" + os.urandom(8).hex(), self.server.kms.secret, "hush/+=" + os.urandom(500).hex()
        self.server.s3.store.keys[key] = secret, token
        expiration = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.server.lifetime_s))
        return {"AccessKeyId": key, "SecretAccessKey": secret, token_name: token, "Expiration": expiration}

    def reply(self, status, text):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


@pytest.fixture
def provider(tmp_path, monkeypatch):
    for name in list(os.environ):
        if name.startswith(("AWS_", "TERCET_S3_")):
            monkeypatch.delenv(name)
    with MockS3() as s3, KeyService(tmp_path) as kms, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as p:
        p.s3, p.kms, p.token, p.file, p.lifetime_s = s3, kms, "hush-first", tmp_path / "token", 4
        p.file.write_text(p.token)
        s3.store.keys = {}
        url = f"http://127.0.0.1:{p.server_port}"
        p.web = {"AWS_WEB_IDENTITY_TOKEN_FILE": str(p.file), "AWS_ROLE_ARN": ROLE, "AWS_ROLE_SESSION_NAME": "a+b@c", "AWS_ENDPOINT_URL_STS": url}
        p.container = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": url, "AWS_CONTAINER_AUTHORIZATION_TOKEN": p.token}
        threading.Thread(target=p.serve_forever, daemon=True).start()
        yield p
        p.shutdown()


@pytest.fixture
def role_cluster(request, provider):
    with MockS3() as proxy:
        env = QUICK | provider.web | {"all_proxy": proxy.url.partition("=")[2], "http_proxy": proxy.url.partition("=")[2], "no_proxy": "", "NO_PROXY": ""}
        yield from start(request, "--archive", provider.s3.url, "--root-key", provider.kms.kms_url().partition("&")[0], env=env)
        assert proxy.store.requests == 0


def test_botocore_accepts_the_mock(provider, tmp_path):
    provider.lifetime_s = 3600
    script = "import botocore.session; print(botocore.session.Session().get_credentials().access_key)"
    for variables in provider.web, provider.container:
        env = variables | {"HOME": str(tmp_path), "AWS_EC2_METADATA_DISABLED": "true"}
        assert subprocess.check_output([sys.executable, "-c", script], env=env, text=True).strip() in provider.s3.store.keys


@pytest.fixture
def container_cluster(request, provider):
    yield from start(request, env=provider.container | {"no_proxy": "127.0.0.1"})


def test_a_kinesis_trigger_signs_with_the_role(container_cluster, provider):
    cluster, table = container_cluster, make_table(container_cluster.client(), "role")
    accepted, provider.token = provider.token, "another"
    db, arn = cluster.client(), "arn:aws:kinesis:us-east-1:000000000000:stream/role"
    with contextlib.closing(Webhook(lambda request: (200, {}, json.dumps({"Records": [{"SequenceNumber": "1"}] * len(request["Records"])})))) as kinesis:
        cluster.tercet("trigger", "create", arn, "--kinesis", kinesis.url, "--data", cluster.data)
        db.enable_kinesis_streaming_destination(TableName=table, StreamArn=arn)
        wait_for("the denial to be logged", 60, lambda: db.put_item(TableName=table, Item={"pk": {"S": os.urandom(8).hex()}})
                 and "returned status 403: unknown pod" in cluster.logs(1000))
        assert not kinesis.events
        provider.token = accepted
        wait_for("a delivery", 60, lambda: kinesis.events)
    headers, body = kinesis.last_request
    key = headers["Authorization"].partition("Credential=")[2].partition("/")[0]
    secret, token = provider.s3.store.keys[key]
    assert headers["X-Amz-Security-Token"] == token
    signed = {name: headers[name] for name in ("Host", "Content-Type", "X-Amz-Date", "X-Amz-Security-Token", "X-Amz-Target")}
    request, signer = AWSRequest("POST", kinesis.url, signed, body), SigV4Auth(Credentials(key, secret), "kinesis", "us-east-1")
    request.context["timestamp"] = headers["X-Amz-Date"]
    assert headers["Authorization"].endswith(signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request))


def test_a_cluster_runs_on_a_role(role_cluster, provider, tmp_path):
    cluster, db = role_cluster, role_cluster.client()
    table = make_table(db, "role")
    cluster.wait_until_archived()
    assert provider.kms.calls > 0

    def write_and_read_readiness():
        db.put_item(TableName=table, Item={"pk": {"S": os.urandom(8).hex()}})
        return ready(cluster)[1]

    provider.token = "hush-second"
    cause = "cannot get web identity credentials: 127.0.0.1 returned status 400: InvalidIdentityToken"
    wait_for("the session to expire", 60, lambda: cause in write_and_read_readiness())
    provider.s3.store.keys.clear()
    provider.file.write_text(provider.token)
    cluster.wait_until_archived()
    logs = "".join(path.read_text(errors="replace") for path in cluster.data.rglob("*.log"))
    assert "cannot renew the role's credentials" in logs
    assert cause in logs and "hush" not in logs and provider.kms.secret not in logs

    def copy(token):
        (tmp_path / "copy").mkdir(exist_ok=True)
        command = [BIN / "tercet", "archive", "copy", provider.s3.url, f"dir:{tmp_path}/copy", "--root-key", provider.kms.kms_url().partition("&")[0]]
        env = provider.container | SANITIZER_ENV | {"AWS_CONTAINER_AUTHORIZATION_TOKEN": token}
        return subprocess.run(command, env=env, capture_output=True, text=True, timeout=120)

    denied = copy("wrong")
    assert denied.returncode != 0 and "cannot get container credentials: 127.0.0.1 returned status 403: unknown pod" in denied.stderr, denied.stderr
    wait_for("a copy, which needs a restore point", 60, lambda: copy(provider.token).returncode == 0)
