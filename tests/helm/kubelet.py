"""A substitute for the kubelets of all nodes: runs the scheduled pods, probes them, and reports their status."""
import collections
import threading
import time
import traceback

from container import Container, expand
from controlplane import PORT
from network import GATEWAY
from volumes import Volumes, pod_field, provision

POLL_S, REFRESH_VOLUMES_S, RESTART_DELAY_S = 1, 10, 5


class Probe:
    def __init__(self, spec):
        self.spec, self.due, self.failures, self.has_passed = spec, 0, 0, False

    def poll(self, container):
        if time.monotonic() >= self.due:
            self.due = time.monotonic() + self.spec["periodSeconds"]
            self.failures = 0 if container.passes(self.spec) else self.failures + 1
            self.has_passed |= self.failures == 0

    def has_failed(self):
        return self.failures >= self.spec["failureThreshold"]


class Pod:
    def __init__(self, kubelet, manifest):
        self.kubelet, self.api, self.manifest = kubelet, kubelet.api, manifest
        meta = manifest["metadata"]
        self.name, self.uid, self.component = meta["name"], meta["uid"], meta["labels"]["app.kubernetes.io/component"]
        self.path = f"/api/v1/namespaces/{meta['namespace']}/pods/{self.name}"
        [self.spec] = manifest["spec"]["containers"]
        self.deleted, self.log = threading.Event(), kubelet.directory / f"{self.name}.log"
        self.container, self.status, self.is_ready, self.is_gone = None, None, False, False
        self.exit_codes = []

    def run(self):
        while self.name in self.kubelet.held and not self.deleted.wait(POLL_S):
            pass
        if not self.deleted.is_set():
            self.run_until_finished()
        self.deleted.wait()
        self.is_gone = True
        self.api.request("DELETE", self.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def run_until_finished(self):
        self.volumes = Volumes(self.api, self.manifest, self.kubelet.directory / self.uid)
        self.netns, self.address = self.kubelet.network.attach()
        while not self.deleted.is_set():
            self.run_container()
            if self.manifest["spec"]["restartPolicy"] == "Never":
                break
            self.deleted.wait(RESTART_DELAY_S)
        self.report("Failed" if any(self.exit_codes[-1:]) else "Succeeded")
        self.kubelet.network.detach(self.netns)

    def environment(self):
        variables = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": str(PORT)}
        for variable in self.spec.get("env", []):
            source = variable.get("valueFrom", {})
            if secret := source.get("secretKeyRef"):
                variables[variable["name"]] = self.volumes.secret(secret["name"])[secret["key"]].decode()
            else:
                variables[variable["name"]] = pod_field(self.manifest, source["fieldRef"]) if source else expand(variable["value"], variables)
        return variables

    def run_container(self):
        pod = self.manifest["spec"]
        self.container = Container(self.spec, pod["securityContext"], self.environment(), self.volumes.paths, self.netns, self.address, self.log)
        probes = {kind: Probe(self.spec[f"{kind}Probe"]) for kind in ("startup", "liveness", "readiness") if f"{kind}Probe" in self.spec}
        refreshed = time.monotonic()
        self.report("Running")
        while not self.deleted.wait(POLL_S) and self.container.process.poll() is None and (not probes or self.probe(**probes)):
            self.report("Running")
            if time.monotonic() > refreshed + REFRESH_VOLUMES_S:
                self.volumes.refresh()
                refreshed = time.monotonic()
        self.is_ready = False
        self.container.stop(pod["terminationGracePeriodSeconds"])
        self.exit_codes.append(self.container.process.returncode)
        self.report("Running")

    def probe(self, startup, liveness, readiness):
        """Return whether the container may keep running."""
        if not startup.has_passed:
            startup.poll(self.container)
            return not startup.has_failed()
        liveness.poll(self.container)
        readiness.poll(self.container)
        self.is_ready = readiness.has_passed and not readiness.has_failed()
        return not liveness.has_failed()

    def report(self, phase):
        conditions = [{"type": "Ready", "status": str(self.is_ready)}]
        status = {"phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}], "conditions": conditions}
        if phase == "Failed":
            status["containerStatuses"] = [{"name": self.spec["name"], "state": {"terminated": {"exitCode": self.exit_codes[-1]}}}]
        if status != self.status:
            code, response = self.api.request("PATCH", f"{self.path}/status", {"metadata": {"uid": self.uid}, "status": status})
            assert code in (200, 404), response
            self.status = status


class Kubelet:
    def __init__(self, api, network, directory, zones):
        directory.mkdir()
        self.api, self.network, self.directory = api, network, directory
        self.pods, self.errors = {}, []  # every pod that has ever been scheduled, by uid
        self.held = set()  # names of pods that do not start yet, as if their volume or image were slow to arrive
        self.most_unready = collections.Counter()  # per component, the most pods that were not ready at the same time
        for zone in zones:
            capacity = {"cpu": "16", "memory": "64Gi", "pods": "110"}
            api.create("/api/v1/nodes", {"metadata": {"name": zone, "labels": {"topology.kubernetes.io/zone": zone}},
                                         "status": {"capacity": capacity, "conditions": [{"type": "Ready", "status": "True"}]}})
        self.spawn(self.watch)

    def spawn(self, function):
        def guarded():
            try:
                function()
            except Exception:
                self.errors.append(traceback.format_exc())
                print(self.errors[-1], flush=True)
        threading.Thread(target=guarded, daemon=True).start()

    def watch(self):
        while True:
            provision(self.api, self.directory)
            for manifest in self.api.get("/api/v1/pods?fieldSelector=spec.nodeName!=")["items"]:
                uid = manifest["metadata"]["uid"]
                if uid not in self.pods:
                    self.pods = self.pods | {uid: Pod(self, manifest)}  # a copy, because other threads iterate over it
                    self.spawn(self.pods[uid].run)
                if "deletionTimestamp" in manifest["metadata"]:
                    self.pods[uid].deleted.set()
            self.network.publish(self.api.get("/apis/discovery.k8s.io/v1/endpointslices")["items"])
            latest = {pod.name: pod for pod in self.pods.values()}
            self.most_unready |= collections.Counter(pod.component for pod in latest.values() if not pod.is_ready)
            time.sleep(POLL_S)

    def current(self, component=None):
        """The pods that exist, by name."""
        return {pod.name: pod for pod in self.pods.values() if not pod.is_gone and component in (None, pod.component)}

    def logs(self):
        def tail(path):
            return "\n".join([line[:300] for line in path.read_text().splitlines() if "level=info" not in line and "peer down" not in line][-12:])
        return "\n".join(f"== {path.stem}\n{tail(path)}" for path in sorted(self.directory.glob("*.log")))
