"""A real Kubernetes control plane, and a client of its API."""
import http.client
import json
import os
import secrets
import ssl
import subprocess
import threading

from commands import attempt, run, wait_for
from network import GATEWAY

PORT = 14443


class ControlPlane:
    def __init__(self, directory):
        directory.mkdir()
        self.directory, self.token, self.connections = directory, secrets.token_hex(16), threading.local()
        key, certificate, kubeconfig = directory / "key", directory / "certificate", directory / "kubeconfig"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, "-subj", "/CN=kubernetes",
            "-addext", f"subjectAltName=IP:127.0.0.1,IP:{GATEWAY}")
        self.tls = ssl.create_default_context(cafile=certificate)
        (directory / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        kubeconfig.touch(0o600)
        kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{PORT}", "certificate-authority": str(certificate)}}],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))
        os.environ.update(KUBECONFIG=str(kubeconfig), KUBECACHEDIR=str(directory / "cache"))

        etcd = "http://127.0.0.1:14379"
        self.start("etcd", f"--data-dir={directory}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                   "--listen-peer-urls=http://127.0.0.1:14380")
        # The nodes send no heartbeats, so nothing may taint them or evict their pods for that.
        self.start("kube-apiserver", f"--etcd-servers={etcd}", f"--secure-port={PORT}", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                   f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", f"--token-auth-file={directory}/tokens", "--authorization-mode=RBAC",
                   f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}", "--service-account-issuer=https://kubernetes.default.svc",
                   "--service-cluster-ip-range=10.96.0.0/16", "--disable-admission-plugins=TaintNodesByCondition")
        wait_for("the API server is ready", 300, lambda: attempt("kubectl", "get", "--raw=/readyz").returncode == 0)
        client = (f"--kubeconfig={kubeconfig}", "--leader-elect=false", "--secure-port=0")
        self.start("kube-controller-manager", *client, "--controllers=*,-node-lifecycle-controller", f"--root-ca-file={certificate}",
                   f"--service-account-private-key-file={key}")
        self.start("kube-scheduler", *client)
        wait_for("the controllers run", 300, lambda: self.get("/api/v1/namespaces/default/serviceaccounts/default"))

    def start(self, program, *args):
        """The process ends with the PID namespace of run.sh."""
        with (self.directory / f"{program}.log").open("w") as log:
            subprocess.Popen([program, *args], stdout=log, stderr=log)

    def request(self, method, path, body=None):
        """Return the HTTP status and the decoded response."""
        if not hasattr(self.connections, "own"):
            self.connections.own = http.client.HTTPSConnection("127.0.0.1", PORT, context=self.tls, timeout=60)
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        for is_last in (False, True):
            try:
                self.connections.own.request(method, path, body and json.dumps(body), headers)
                response = self.connections.own.getresponse()
                return response.status, json.load(response)
            except (ConnectionError, ssl.SSLEOFError):  # the server closes idle connections
                self.connections.own.close()
                if is_last:
                    raise

    def get(self, path):
        status, response = self.request("GET", path)
        assert status in (200, 404), response
        return response if status == 200 else None

    def create(self, path, body):
        status, response = self.request("POST", path, body)
        assert status == 201, response
        return response
