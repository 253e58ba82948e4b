"""Baselines for a write: three synced copies in etcd, one synced copy on the raw disk, and the load generator alone."""
import json
import os
import pathlib
import time
import urllib.request
from typing import Any

import install
from measure import Load, Turn, turn
from programs import START_S, Program, within


class Etcd(Program):
    """Three etcd members on this machine. The load goes directly to the leader."""
    name, label = "etcd", "etcd's put, three copies"
    promise = "synced on two of three copies before the response; one gRPC connection with as many puts outstanding"

    def install(self) -> None:
        self.binary = install.debian("etcd-server") / "usr/bin/etcd"

    def start(self, folder: pathlib.Path, port: int) -> None:
        clients = [f"http://127.0.0.1:{port + i}" for i in range(3)]
        peers = [f"http://127.0.0.1:{port + 3 + i}" for i in range(3)]
        members = ",".join(f"m{i}={url}" for i, url in enumerate(peers))
        for i in range(3):
            self.spawn(folder, self.binary, "--name", f"m{i}", "--data-dir", folder / f"m{i}", "--listen-client-urls", clients[i],
                       "--advertise-client-urls", clients[i], "--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
                       "--initial-cluster", members, "--logger", "zap", "--log-level", "error", "--quota-backend-bytes", str(8 << 30))

        def led() -> bool:
            self.check(folder)
            self.target = next((url.removeprefix("http://") for url in clients if leads(url)), "")
            return self.target != ""

        within(START_S, led)

    def measure(self, operation: str, load: Load) -> Turn:
        numbers = (load.connections, load.seconds, load.keys, load.item_bytes)
        return turn(self.pids(), [self.build / "bench/bench_etcd", self.target, *map(str, numbers)], load.seconds)


def leads(url: str) -> bool:
    request = urllib.request.Request(url + "/v3/maintenance/status", b"{}", {"Content-Type": "application/json"})
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(request, timeout=2) as answer:
            status: dict[str, Any] = json.load(answer)
    except OSError:
        return False
    return "leader" in status and status["leader"] == status["header"]["member_id"]


class Append(Program):
    """Sequential synced writes of one item's size to a preallocated file, without a server or replication."""
    name, label = "append", "raw synced append, one item a write"
    promise = "one copy, O_DSYNC"
    FILE_BYTES = 16 << 20

    def items(self, load: Load) -> int:
        return 1

    def start(self, folder: pathlib.Path, port: int) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.path = folder / "raw"
        with open(self.path, "wb") as f:
            f.write(bytes(self.FILE_BYTES))
            f.flush()
            os.fsync(f.fileno())

    def measure(self, operation: str, load: Load) -> Turn:
        items, took = self.items(load), []
        data = b"x" * (items * load.item_bytes)
        fd = os.open(self.path, os.O_WRONLY | os.O_DSYNC)
        try:
            at, cpu, started = 0, time.thread_time_ns(), time.perf_counter_ns()
            last = started
            while last < started + load.seconds * 1_000_000_000:
                os.pwrite(fd, data, at)
                at = at + len(data) if at + 2 * len(data) <= self.FILE_BYTES else 0
                now = time.perf_counter_ns()
                took.append(now - last)
                last = now
            cpu = time.thread_time_ns() - cpu
        finally:
            os.close(fd)
        took.sort()
        n = len(took)
        return Turn(rate=1e9 * n * items / (last - started), p50_ms=took[n // 2] / 1e6, p99_ms=took[n * 99 // 100] / 1e6,
                    cpu_us=cpu / 1e3 / (n * items), errors=0, generator=0, others=0)


class AppendMany(Append):
    name, label = "append-many", "raw synced append, one of each connection"
    pictured = False

    def items(self, load: Load) -> int:
        return load.connections


class Echo(Program):
    """An HTTP server that does no work, which shows the load generator's maximum rate on this machine."""
    name, label = "echo", "HTTP echo, the load generator's limit"
    promise = "nothing: one thread responds to every request with the same bytes"
    pictured = False

    def start(self, folder: pathlib.Path, port: int) -> None:
        self.host = f"127.0.0.1:{port}"
        self.spawn(folder, self.build / "bench/bench_echo", str(port))
        time.sleep(0.3)
        self.check(folder)

    def measure(self, operation: str, load: Load) -> Turn:
        args = [str(self.build / "bench/bench_load"), "--host", self.host, "--op", "put", "--keys", str(load.keys), "--bytes", str(load.item_bytes),
                "--connections", str(load.connections), "--seconds", str(load.seconds)]
        return turn(self.pids(), args, load.seconds)


RULERS: tuple[type[Program], ...] = (Etcd, Append, AppendMany, Echo)
