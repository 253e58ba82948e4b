"""Service account tokens of a real Kubernetes API server. `./dev test tokens` installs the server and runs this file."""
import contextlib
import http.client
import json
import os
import secrets
import ssl
import subprocess

import pytest

from conftest import free_base, start
from issuers import make_certificate, run_application, trust_issuer
from principals import outcome
from waiting import poll

PROGRAMS = os.environ.get("TERCET_KUBERNETES_BIN")
ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"
pytestmark = pytest.mark.skipif(not PROGRAMS, reason="needs a Kubernetes API server; run ./dev test tokens")


class ApiServer(contextlib.ExitStack):
    """Unlike the control plane of tests/helm, this has no controllers and needs no root."""

    def __init__(self, directory):
        super().__init__()
        self.directory, self.port, self.admin = directory, free_base(), secrets.token_hex(16)
        self.url = f"https://127.0.0.1:{self.port}"
        self.key, self.certificate = make_certificate(directory)

    def spawn(self, program, *args):
        with (self.directory / "log").open("a") as log:
            self.callback(self.enter_context(subprocess.Popen([f"{PROGRAMS}/{program}", *args], stdout=log, stderr=log)).kill)

    def start(self):
        etcd, peer = (f"http://127.0.0.1:{self.port + i}" for i in (1, 2))
        (self.directory / "users").write_text(f"{self.admin},admin,admin,system:masters\n")
        self.spawn("etcd", f"--data-dir={self.directory}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                   f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
        self.spawn("kube-apiserver", f"--etcd-servers={etcd}", f"--secure-port={self.port}", "--bind-address=127.0.0.1",
                   "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
                   f"--tls-cert-file={self.certificate}", f"--tls-private-key-file={self.key}", "--authorization-mode=RBAC",
                   f"--token-auth-file={self.directory}/users", f"--service-account-issuer={self.url}",
                   f"--service-account-key-file={self.key}", f"--service-account-signing-key-file={self.key}")
        assert poll(300, self.is_ready, interval=0.5), (self.directory / "log").read_text()[-4000:]

    def is_ready(self):
        with contextlib.suppress(OSError):
            return all(self.request(path)[0] == 200 for path in ("/readyz", "/api/v1/namespaces/default"))
        return False

    def request(self, path, body=None, anonymous=False):
        tls = ssl.create_default_context(cafile=self.certificate)
        headers = {} if anonymous else {"Authorization": f"Bearer {self.admin}", "Content-Type": "application/json"}
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.port, context=tls, timeout=60)) as connection:
            connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read()

    def token_file(self, account, *audiences):
        """Request a token as the kubelet does for a projected volume."""
        assert self.request(ACCOUNTS, {"metadata": {"name": account}})[0] in (201, 409)
        status, body = self.request(f"{ACCOUNTS}/{account}/token", {"spec": {"audiences": audiences}})
        assert status == 201, body
        path = self.directory / "-".join((account, *audiences))
        path.write_text(json.loads(body)["status"]["token"])
        return path


@pytest.fixture
def kubernetes(tmp_path):
    with ApiServer(tmp_path) as server:
        server.start()
        yield server


@pytest.fixture
def cluster(request, kubernetes):
    source = f"{kubernetes.url};ca-file={kubernetes.certificate};token-file={kubernetes.token_file('router')}"
    yield from start(request, env={"TERCET_OIDC_KEY_SOURCES": source})


def test_a_service_account_gets_credentials(cluster, kubernetes):
    assert kubernetes.request("/openid/v1/jwks", anonymous=True)[0] == 403
    role = trust_issuer(cluster, "orders", kubernetes.url, "system:serviceaccount:default:orders")
    token = kubernetes.token_file("orders", "tercet")
    assert ":assumed-role/orders/" in run_application(cluster, role, token)

    assume = cluster.client(service="sts").assume_role_with_web_identity
    assert outcome(assume, **role, WebIdentityToken=kubernetes.token_file("billing", "tercet").read_text()) == "AccessDenied"
    assert outcome(assume, **role, WebIdentityToken=kubernetes.token_file("orders").read_text()) == "InvalidIdentityToken"

    kubernetes.close()
    assert ":assumed-role/orders/" in run_application(cluster, role, token)
