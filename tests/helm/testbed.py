"""Kubernetes, an S3 server and an operator's workstation, in the namespaces that run.sh has created."""
import json
import os
import re
import subprocess
import textwrap

from commands import ROOT, attempt, run, wait_for
from controlplane import ControlPlane
from kubelet import Kubelet
from network import GATEWAY, S3_HOST, Network

CHART = ROOT / "deploy/helm/tercet"
GUIDE = ROOT / "docs/operating/kubernetes.md"
PREFIX = "/api/v1/namespaces/tercet"
S3_KEYS = {"S3_KEY_ID": "tercetkey", "S3_SECRET": "tercetsecret"}


def guide_blocks(heading):
    """Return the indented code blocks of one section of the guide."""
    section = re.search(rf"^## {re.escape(heading)}\n(.*?)(?=^## |\Z)", GUIDE.read_text(), re.M | re.S)[1]
    return [textwrap.dedent(block) for block in re.findall(r"(?<=\n\n)(?:    .*\n)+", "\n" + section)]


class Cluster:
    def __init__(self, work):
        self.work, self.home = work, work / "workstation"
        self.home.mkdir()
        (self.home / "deploy").symlink_to(ROOT / "deploy")
        self.network = Network(work)
        self.start_s3()
        self.api = ControlPlane(work / "controlplane")
        self.kubelet = Kubelet(self.api, self.network, work / "kubelet", [f"eu-west-1{zone}" for zone in "abc"])

    def start_s3(self):
        key, trusted, self.buckets = self.work / "s3.key", self.work / "trusted", self.work / "s3"
        for directory in (trusted, self.buckets / "tercet-archive", self.buckets / "dumps"):
            directory.mkdir(parents=True)
        certificate = trusted / "ca-certificates.crt"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, "-subj", f"/CN={S3_HOST}",
            "-addext", f"subjectAltName=DNS:{S3_HOST}")
        run("mount", "--bind", trusted, "/etc/ssl/certs")
        with (self.work / "s3.log").open("w") as log:
            subprocess.Popen([os.environ["TERCET_S3_SERVER"], "--quiet", "--port", f"{GATEWAY}:443", "--cert", certificate, "--key", key,
                              "posix", self.buckets], env={"ROOT_ACCESS_KEY": S3_KEYS["S3_KEY_ID"], "ROOT_SECRET_KEY": S3_KEYS["S3_SECRET"]},
                             stdout=log, stderr=log)

    def shell(self, script):
        print(script, flush=True)
        return run("bash", "-e", "-o", "pipefail", "-c", script, cwd=self.home, env=os.environ | S3_KEYS | {"version": "first"},
                   stdin=subprocess.DEVNULL)

    def try_upgrade(self, *settings, timeout="5m"):
        return attempt("helm", "upgrade", "tercet", CHART, "-n", "tercet", "--reset-then-reuse-values", f"--timeout={timeout}",
                       *(f"--set={setting}" for setting in settings))

    def upgrade(self, *settings):
        done = self.try_upgrade(*settings)
        assert done.returncode == 0, done.stderr

    def revision(self):
        return json.loads(run("helm", "status", "tercet", "-n", "tercet", "-o", "json"))["version"]

    def rollback(self, revision):
        run("helm", "rollback", "tercet", revision, "-n", "tercet")

    def evict(self, pod, dry_run=False):
        """Request the eviction of a pod and return the HTTP status."""
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        status, response = self.api.request("POST", f"{PREFIX}/pods/{pod}/eviction{'?dryRun=All' if dry_run else ''}", body)
        assert status == 201 or "disruption budget" in response["message"], response
        return status

    def stop(self, *names):
        """Delete pods, and keep their successors from starting until kubelet.held is cleared."""
        self.kubelet.held.update(names)
        run("kubectl", "-n", "tercet", "delete", "pod", *names)

    def tercet(self, *args, pod="tercet-storage-a-0"):
        """Run `kubectl exec POD -- tercet ARGS`."""
        done = self.kubelet.current()[pod].container.execute("tercet", *map(str, args))
        assert done.returncode == 0, f"tercet {args}: {done.stdout}{done.stderr}"
        return done.stdout

    def daemons(self):
        return {name: pod for name, pod in self.kubelet.current().items() if pod.component not in ("drain", "rollout")}

    def wait_until_healthy(self):
        listed = self.api.get(f"{PREFIX}/configmaps/tercet")["data"]["daemons"]
        expected = {line.split()[1] for line in listed.splitlines()}
        wait_for("all pods are ready", 120, lambda: {name: pod.is_ready for name, pod in self.daemons().items()} == dict.fromkeys(expected, True))
        mounted = self.daemons()["tercet-storage-a-0"].volumes.paths["config"] / "daemons"
        wait_for("the list of daemons is mounted", 30, lambda: mounted.read_text() == listed)
        status = json.loads(self.tercet("status", "--json", "--wait", 120))
        assert {daemon["node"] for daemon in status["daemons"]} == expected
        assert not self.kubelet.errors
        return status

    def replicas(self):
        """Return the current replicas. A replica gets a new ID when it is moved or rebuilt."""
        return {(row["gid"], row["rid"], row["node"]) for row in json.loads(self.tercet("partitions", "--json"))}
