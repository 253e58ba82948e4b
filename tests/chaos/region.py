"""A cluster that is one region: all its daemons share one host and one clock."""
from __future__ import annotations

import pathlib

from cluster import Cluster, Daemon
from control import Control
from load.client import Client
from net import Host

REGION_PORT = 7300  # of the first replicator
ZONES = {"storage": "abc", "memds": "a", "gac": "a", "router": "a", "archiver": "a", "scrubber": "a", "autoadmin": "a", "streams": "a",
         "replicator": "ab"}


class Region(Cluster):
    def __init__(self, build: pathlib.Path, work: pathlib.Path, host: Host, clock_ahead_s: float) -> None:
        self.name, self.host, self.clock_ahead_s = host.name, host, clock_ahead_s
        super().__init__(build, work / self.name)
        self.certificates.issue_region(self.name)

    def place(self, nodes_per_zone: int) -> None:
        (self.work / "data/archive").mkdir()
        clock = Control(self.work / "control/clock")
        clock.step("realtime", int(self.clock_ahead_s * 1e9))
        for kind, zones in ZONES.items():
            for zone in zones:
                self.add(kind, zone, f"{kind}-{zone}", self.host).control = clock

    def command(self, d: Daemon) -> list[str]:
        args: list[str] = super().command(d)
        if d.kind in ("router", "replicator"):
            args += ["--region", self.name]
        if d.kind == "replicator":
            tls, port = self.certificates.directory, REGION_PORT + self.of("replicator").index(d)
            args += [f"--{kind}={','.join(o.address(kind) for o in self.of(kind))}" for kind in ("storage", "memds", "gac", "streams")]
            args += [f"--region-listen={d.ip}:{port}", f"--region-cert={tls}/region.crt", f"--region-key={tls}/region.key",
                     f"--region-ca={tls}/ca.crt", f"--endpoint=http://{d.ip}:{d.http}", "--floor-interval-ms=3s"]
        return args

    def client(self) -> Client:
        return Client(self.host.ip, self.named("router-a").http, region=self.name, clock_ahead_s=self.clock_ahead_s)

    def require(self, *args: str) -> str:
        done = self.tercet(*args)
        if done.returncode != 0:
            raise RuntimeError(f"tercet {' '.join(args)} failed in {self.name}: {done.stderr}")
        return str(done.stdout)

    def reaches(self, peers: int) -> bool:
        """Return true if each replicator is connected to that many regions."""
        return all(self.metric(d, "tercet_replicator_peer_reachable") == peers for d in self.of("replicator"))
