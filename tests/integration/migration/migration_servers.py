"""What a migration talks to besides Tercet: dynoxide, and a source of expiring credentials."""
import datetime
import json
import os
import pathlib
import platform
import shutil
import subprocess
import tempfile
import threading
import time

from conftest import Cluster, connectable, free_base
from waiting import wait_for

DYNOXIDE_VERSION = "1.2.1"


def dynoxide_program():
    """Return $TERCET_DYNOXIDE, or the binary that dynoxide's authors publish on npm, which the first call installs."""
    if "TERCET_DYNOXIDE" in os.environ:
        return os.environ["TERCET_DYNOXIDE"]
    package = "@dynoxide/linux-" + {"x86_64": "x64", "aarch64": "arm64"}[platform.machine()]
    directory = pathlib.Path.home() / f".cache/tercet/peers/dynoxide-{DYNOXIDE_VERSION}"
    program = pathlib.Path("node_modules", package, "dynoxide")
    if not directory.exists():
        directory.parent.mkdir(parents=True, exist_ok=True)
        part = pathlib.Path(tempfile.mkdtemp(dir=directory.parent))
        try:
            subprocess.run(["npm", "install", "--prefix", part, "--no-audit", "--no-fund", "--ignore-scripts", f"{package}@{DYNOXIDE_VERSION}"], check=True)
            (part / program).chmod(0o755)
            part.rename(directory)
        finally:
            shutil.rmtree(part, ignore_errors=True)
    return directory / program


class Dynoxide:
    """Another implementation of the API. It has one shard per stream, forgets a disabled stream, and expires no items."""
    name, client = Cluster.name, Cluster.client

    def __enter__(self):
        self.port = free_base()
        self.endpoints = [f"http://127.0.0.1:{self.port}"]
        self.process = subprocess.Popen([dynoxide_program(), "--port", str(self.port)])
        wait_for("dynoxide to listen", 60, lambda: connectable(self.port))
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


class ExpiringCredentials:
    """Keeps a file for `credential_process = cat FILE` current. The gate enforces the expiry, because STS's minimum is 15 minutes."""
    LIFETIME, RENEWAL = 8, 3

    def __init__(self, path, gate, issue):
        self.path, self.gate, self.issue = path, gate, issue
        self.stopped, self.thread = threading.Event(), threading.Thread(target=self.keep_current)

    def __enter__(self):
        self.renew()
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.thread.join()

    def keep_current(self):
        while not self.stopped.wait(self.RENEWAL):
            self.renew()

    def renew(self):
        session = self.issue()
        expiry = self.gate.expiry[session["AccessKeyId"]] = int(time.time()) + self.LIFETIME
        new = self.path.with_suffix(".new")
        new.write_text(json.dumps(session | {"Version": 1, "Expiration": datetime.datetime.fromtimestamp(expiry, datetime.UTC).isoformat()}))
        new.replace(self.path)
