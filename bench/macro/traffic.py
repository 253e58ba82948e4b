#!/usr/bin/env python3
"""Measure admission control on real daemons and how tables adapt to their traffic. Prints figures and draws a plot.

  skew      a table of 1,000 write units and ten partitions, without burst capacity: 950 units/s spread evenly, then on one partition
  heat      new on-demand tables: zipfian writes at four times a partition's limit, at 65 % of it, one hot item, and time-ordered keys
  routers   three times a table's limit over 2, 4 and 8 routers, half of which are killed and started in turn; then without any gac

TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import importlib
import itertools
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests/differential"))
Connection = importlib.import_module("wire").Connection

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
CLIENTS, MINUTE = 12, 60
Keys = Callable[[int], tuple[str, int]]  # maps the number of a write to its partition key and sort key


@dataclasses.dataclass
class Cluster:
    tercet: pathlib.Path
    data: str

    def run(self, *words: str) -> str:
        return subprocess.run([self.tercet, *words, "--data", self.data], check=True, capture_output=True, text=True).stdout

    def rows(self, *words: str) -> Any:
        return json.loads(self.run(*words, "--json"))

    def make_table(self, name: str, **settings: Any) -> None:
        db = Connection("127.0.0.1", PORT)
        error, answer = db.call("CreateTable", {
            "TableName": name, "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
            "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}, {"AttributeName": "sk", "AttributeType": "N"}],
            **(settings or {"BillingMode": "PAY_PER_REQUEST"})})
        assert error is None, answer
        while db.call("DescribeTable", {"TableName": name})[1]["Table"]["TableStatus"] != "ACTIVE":
            time.sleep(0.1)

    def start_router(self, port: int) -> subprocess.Popen[bytes]:
        def peers(kind: str) -> str:
            return ",".join(f"127.0.0.1:{d['rpc_port']}" for d in daemons if d["daemon"] == f"tercet-{kind}")
        daemons = self.rows("local", "ps")
        return subprocess.Popen([f"{self.tercet}-router", f"--node=router-{port}", "--zone=a", "--cluster=local", f"--data={self.data}/router-{port}",
                                 f"--http-listen=127.0.0.1:{port}", f"--rpc-listen=127.0.0.1:{port + 10}", f"--admin-listen=127.0.0.1:{port + 20}",
                                 f"--memds={peers('memds')}", f"--gac={peers('gac')}"], stderr=subprocess.DEVNULL)


class Load:
    """Writes that cost `units` each, at `rate` units per second, without retries. `ports` lists the routers and may change during the run."""

    def __init__(self, table: str, keys: Keys, rate: int, units: int, seconds: int, ports: list[int] | None = None) -> None:
        self.table, self.keys, self.rate, self.units, self.ports = table, keys, rate, units, ports or [PORT, PORT + 1]
        self.admitted, self.throttled = [0] * seconds, [0] * seconds  # units in each second
        self.hottest: list[tuple[float, float]] = []  # (time, units per second of the busiest partition)
        self.began, self.numbers, self.lock = time.monotonic(), itertools.count(), threading.Lock()
        pool = concurrent.futures.ThreadPoolExecutor(CLIENTS)
        self.clients = [pool.submit(self.write) for _ in range(CLIENTS)]
        pool.shutdown(wait=False)

    def age(self) -> float:
        return time.monotonic() - self.began

    def write(self) -> None:
        connections: dict[int, Any] = {}
        for n in self.numbers:
            time.sleep(max(0.0, n * self.units / self.rate - self.age()))
            second, port, (pk, sk) = int(self.age()), random.choice(list(self.ports)), self.keys(n)
            if second >= len(self.admitted):
                return
            item = {"pk": {"S": pk}, "sk": {"N": str(sk)}, "v": {"S": "x" * (self.units * 1024 - 124)}}
            with contextlib.suppress(OSError):  # that router is dead
                db = connections.pop(port, None) or Connection("127.0.0.1", port)
                status, answer = db.exchange("PutItem", json.dumps({"TableName": self.table, "Item": item}).encode())
                assert status == 200 or "hrottlingReasons" in str(answer), answer
                connections[port] = db
                with self.lock:
                    (self.admitted if status == 200 else self.throttled)[second] += self.units

    def wait(self) -> Load:
        for client in self.clients:
            client.result()
        return self

    def __str__(self) -> str:
        last = max((s + 1 for s, units in enumerate(self.throttled) if units), default=0)
        return f"{sum(self.admitted) / len(self.admitted):5.0f} units/s admitted, {sum(self.throttled)} throttled" + (f", none after {last} s" if last else "")


def spread(_: int) -> tuple[str, int]:
    return str(random.randrange(10000)), 0


def provisioned(units: int) -> dict[str, Any]:
    return {"ProvisionedThroughput": {"ReadCapacityUnits": 1, "WriteCapacityUnits": units}}


def use_reserve(table: str, limit: int) -> None:
    """Use up the burst capacity of the table and of the partition that holds the key "one".

    This writes a separate item, because the cost of a write also depends on the size of the item that it replaces.
    """
    while sum(Load(table, lambda _: ("one", 1), 20 * limit, limit // 10, 5).wait().admitted) > 6 * limit:
        pass


# ---- scenarios

def skew(cluster: Cluster) -> dict[str, Load]:
    tables: dict[str, Keys] = {"even": spread, "one-partition": lambda _: ("one", 0)}  # a split cannot divide the load on one item
    loads = {}
    for name, keys in tables.items():
        cluster.make_table(name, **provisioned(1000), WarmThroughput={"ReadUnitsPerSecond": 1, "WriteUnitsPerSecond": 10000})
        use_reserve(name, 1000)
        time.sleep(3)  # repay the units that the last large items overdrew
        loads[name] = Load(name, keys, 950, 1, MINUTE).wait()
        print(f"{name:<16} {loads[name]}; {len({r['gid'] for r in cluster.rows('partitions') if r['table'] == name})} partitions", flush=True)
    return loads


def heat(cluster: Cluster) -> dict[str, Load]:
    ranks = range(1, 100001)
    weights = list(itertools.accumulate(rank ** -0.99 for rank in ranks))
    tables: dict[str, tuple[Keys, int]] = {"zipfian": (lambda _: (str(random.choices(ranks, cum_weights=weights)[0]), 0), 4000), "two-thirds": (spread, 650),
                                           "hot-item": (lambda _: ("one", 0), 4000), "time-ordered": (lambda n: ("log", n), 1200)}
    for name in tables:
        cluster.make_table(name)
    loads = {name: Load(name, keys, rate, 16, 150) for name, (keys, rate) in tables.items()}  # large items, because this client is slow
    hot: dict[str, list[Any]] = {}
    while loads["zipfian"].age() < 148:
        time.sleep(1)
        hot = collections.defaultdict(list)
        for row in cluster.rows("hot"):
            hot[row["table"]].append(row)
        for name, load in loads.items():
            load.hottest.append((load.age(), max((row["load_percent"] * 10 for row in hot[name]), default=0)))
    for name, load in loads.items():
        over = max((at for at, units in load.hottest if units > 1000), default=0)
        shares = " ".join(f"{row['load_percent']:.0f}" for row in hot[name])
        print(f"{name:<16} {load.wait()}; a partition over its limit until {over:.0f} s; last loads, %: {shares}  {hot[name][0]['then']}", flush=True)
    return loads


def routers(cluster: Cluster) -> dict[str, Load]:
    limit, ports, loads = 300, list[int](), {}
    running: dict[int, subprocess.Popen[bytes]] = {}

    def keep(wanted: range) -> None:
        for port in set(running) - set(wanted):
            running[port].kill()
            running.pop(port).wait()
        running.update({port: cluster.start_router(port) for port in wanted if port not in running})
        ports[:] = wanted

    def conclude(name: str, load: Load) -> None:
        loads[name] = load.wait()
        print(f"{name:<16} {sum(load.admitted[-MINUTE:]) / MINUTE / limit:.3f} of the limit in a minute", flush=True)

    cluster.make_table("shared", **provisioned(limit))
    use_reserve("shared", limit)
    try:
        for count in (2, 4, 8):
            every = range(PORT + 10, PORT + 10 + count)
            keep(every)
            load = Load("shared", spread, 3 * limit, 1, MINUTE + 10, ports)
            for turn in range(1, 14):
                time.sleep(max(0.0, 5 * turn - load.age()))
                keep(every[turn // 2 % 2::2] if turn % 2 == 0 else every)
            conclude(f"{count} routers", load)
        load = Load("shared", spread, 4 * limit, 1, MINUTE + 5, ports)
        time.sleep(5)
        for gac in ("gac-a", "gac-b"):
            cluster.run("local", "kill", gac)
        conclude("no gac", load)
    finally:
        keep(range(0))
    return loads


SCENES = {"skew": skew, "heat": heat, "routers": routers}


def draw(loads: dict[str, Load], path: pathlib.Path) -> None:
    import matplotlib
    matplotlib.use("Agg")
    import matplotlib.pyplot as plt
    _, axes = plt.subplots(len(loads) // 2, 2, figsize=(12, 1.4 * len(loads)), squeeze=False)
    for ax, (name, load) in zip(axes.flat, loads.items()):
        ax.plot(load.admitted, color="tab:green", label="admitted")
        ax.plot(load.throttled, color="tab:red", label="throttled")
        if load.hottest:
            ax.plot(*zip(*load.hottest), "--", color="tab:blue", label="busiest partition")
        ax.set(title=name, xlabel="s", ylabel="write units a second")
        ax.legend()
    plt.tight_layout()
    plt.savefig(path)


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--scenes", nargs="+", choices=SCENES, default=list(SCENES))
    args = p.parse_args()
    loads: dict[str, Load] = {}
    for scene in args.scenes:
        print(f"\n{scene}: this takes a few minutes", flush=True)
        with tempfile.TemporaryDirectory(prefix="traffic-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
            cluster = Cluster(args.build.resolve() / "bin/tercet", data)
            cluster.run("local", "up", "--port", str(PORT))
            try:
                loads |= SCENES[scene](cluster)
            finally:
                cluster.run("local", "down")
    picture = args.build.resolve() / "bench/traffic.png"
    draw(loads, picture)
    print(f"\n{picture}")


if __name__ == "__main__":
    main()
