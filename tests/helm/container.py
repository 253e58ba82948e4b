"""A container as a process in its own PID and mount namespaces. Its image is this machine's /usr, with Tercet's programs in /usr/local/bin."""
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import sys

from commands import ROOT, attempt

sys.path.append(str(ROOT / "tests/chaos"))
from control import Control  # noqa: E402

IMAGE = ["--ro-bind", "/usr", "/usr", "--ro-bind", os.environ["TERCET_BIN"], "/usr/local/bin", "--ro-bind", "/etc/ssl", "/etc/ssl",
         *(word for name in ("bin", "lib", "lib64") for word in ("--symlink", f"usr/{name}", f"/{name}")), "--proc", "/proc", "--dev", "/dev"]
IMAGE_ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/nonexistent", "TERCET_LOCAL_DIR": "/data"}
SLOW_DISK_LIBRARY = pathlib.Path(os.environ["TERCET_BIN"]).parent / "chaos/chaos_shim.so"


def expand(text, environment):
    """The kubelet's rules for command and args: $$ is $, and $(NAME) is a variable if that is defined."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: environment.get(found[1], found[0]) if found[1] is not None else "$", text)


class Container:
    def __init__(self, spec, security, environment, volumes, namespace, address, log):
        self.spec, self.address, self.environment = spec, address, IMAGE_ENVIRONMENT | environment
        self.as_user = ["setpriv", f"--reuid={security['runAsUser']}", f"--regid={security['runAsGroup']}", f"--groups={security['fsGroup']}", "--no-new-privs"]
        mounts = [("--ro-bind", "/etc/resolv.conf", "/etc/resolv.conf")]
        mounts += [("--ro-bind" if m.get("readOnly") else "--bind", volumes[m["name"]], m["mountPath"]) for m in spec["volumeMounts"]]
        if spec["image"].endswith(":slow") and spec["name"] == "storage":  # a release that passes its probes, but writes slowly
            control = Control(log.with_suffix(".control"))
            control.slow(150, 1.0)
            control.path.chmod(0o666)
            mounts += [("--ro-bind", SLOW_DISK_LIBRARY, "/slow.so"), ("--bind", control.path, "/control")]
            self.as_user += ["env", "LD_PRELOAD=/slow.so", "TERCET_CHAOS_CONTROL=/control"]
        parents = sorted({str(parent) for _, _, path in mounts for parent in pathlib.PurePath(path).parents})
        command = [expand(word, environment) for word in spec["command"] + spec.get("args", [])]
        reader, writer = os.pipe()
        with log.open("a") as output, os.fdopen(reader) as info:
            self.process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{namespace}", "bwrap", "--unshare-pid", "--as-pid-1", "--info-fd", str(writer),
                 *(word for parent in parents for word in ("--dir", parent)), *IMAGE, *(word for mount in mounts for word in mount),
                 "--remount-ro", "/", "--chdir", "/", *self.as_user, *command],
                env=self.environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output, pass_fds=[writer], start_new_session=True)
            os.close(writer)
            self.pid = json.load(info)["child-pid"]

    def execute(self, *command, timeout=300):
        return attempt("nsenter", f"--target={self.pid}", "--mount", "--pid", "--net", *self.as_user, *command,
                       env=self.environment, stdin=subprocess.DEVNULL, timeout=timeout, start_new_session=True)

    def passes(self, probe):
        try:
            if "exec" in probe:
                return self.execute(*probe["exec"]["command"], timeout=probe["timeoutSeconds"]).returncode == 0
            return 200 <= self.http_get(probe["httpGet"]["port"], probe["httpGet"]["path"], probe["timeoutSeconds"])[0] < 400
        except (OSError, http.client.HTTPException, subprocess.TimeoutExpired):
            return False

    def http_get(self, port_name, path, timeout=10):
        port = next(port["containerPort"] for port in self.spec["ports"] if port["name"] == port_name)
        connection = http.client.HTTPConnection(self.address, port, timeout=timeout)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def stop(self, grace_s):
        if self.process.poll() is not None:
            return
        if hook := self.spec.get("lifecycle", {}).get("preStop"):
            done = self.execute(*hook["exec"]["command"], timeout=grace_s)
            assert done.returncode == 0, f"preStop: {done.stderr}"
        os.kill(self.pid, signal.SIGTERM)
        try:
            self.process.wait(grace_s)
        except subprocess.TimeoutExpired:
            os.kill(self.pid, signal.SIGKILL)
            self.process.wait()
