"""A cluster with mutual TLS runs alongside busy loops. Handshakes are slow under that load, and must not pile up."""
import os
import pathlib
import subprocess

import measure
from scenario import Scenario

LOOPS = 50
SAMPLE_S = 2
SOCKETS_MAX = 200  # per daemon; each has a few per peer, and a router also has one per client
GAP_MAX_S = 30


def sockets(daemon):
    """Count the sockets of the daemon's host. Sockets in TIME-WAIT are excluded, because they belong to no process."""
    try:
        directory = pathlib.Path(f"/proc/{daemon.process.pid}")
        if daemon.host:
            return sum(line.split()[3] != "06" for table in ("tcp", "tcp6") for line in (directory / "net" / table).read_text().splitlines()[1:])
        return len(os.listdir(directory / "fd"))
    except OSError:
        return 0


class Starved(Scenario):
    RATE = 60.0

    def run(self, runner):
        cluster, self.most = runner.cluster, {}
        # Each loop has a session of its own, so that the kernel gives it as much time as a daemon.
        loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True) for _ in range(LOOPS)]
        try:
            began = runner.load.seconds()
            self.watch(runner, began + self.o.minutes * 20)
            runner.say(f"restarting storage-a at a load average of {os.getloadavg()[0]:.0f}")
            cluster.kill(cluster.named("storage-a"))
            cluster.start(cluster.named("storage-a"))
            self.watch(runner, began + self.o.minutes * 60)
            self.load_average = os.getloadavg()[0]
        finally:
            for loop in loops:
                loop.kill()
                loop.wait()

    def watch(self, runner, until_s):
        while runner.load.seconds() < until_s:
            for d in runner.cluster.daemons:
                self.most[d.node] = max(self.most.get(d.node, 0), sockets(d))
            runner.pause(SAMPLE_S)

    def figures(self, runner, run):
        self.gap_s = measure.longest_within(run.gaps, 0, run.seconds)[0]
        return {"load average": round(self.load_average), "most sockets of a daemon": max(self.most.values()),
                "longest time without service of a table, s": round(self.gap_s, 1)}

    def problems(self, run):
        found = [f"{node} had {count} sockets" for node, count in self.most.items() if count > SOCKETS_MAX]
        return found + ([f"a table served nothing for {self.gap_s:.0f} s"] if self.gap_s > GAP_MAX_S else [])
