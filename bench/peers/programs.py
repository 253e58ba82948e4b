"""The programs that implement the DynamoDB API: how each is installed and started, and how durable its acknowledged writes are."""
import abc
import json
import pathlib
import signal
import subprocess
import time
from collections.abc import Callable, Sequence

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

import install
from measure import Broken, Load, Turn, generate, turn

PUT, GET, QUERY = "PutItem", "GetItem", "Query of 10 items"
UNITS = 40_000
START_S = 60
TABLES = {"plain": [("pk", "HASH", "S")], "ranged": [("pk", "HASH", "S"), ("sk", "RANGE", "N")]}
REQUESTS = {PUT: ("plain", "--op", "put"), GET: ("plain", "--op", "get"), QUERY: ("ranged", "--op", "query", "--ranged")}


class Program(abc.ABC):
    """A program, which may have several processes. Its methods raise install.Missing or Broken with a one-line reason if it cannot be measured."""
    name: str  # for --only
    label: str
    promise: str
    operations: tuple[str, ...] = (PUT,)
    pictured = True  # False for baselines that would dwarf the other bars

    def __init__(self, build: pathlib.Path):
        self.build = build
        self.processes: list[subprocess.Popen[bytes]] = []

    def install(self) -> None:
        """Install the program on this machine."""

    @abc.abstractmethod
    def start(self, folder: pathlib.Path, port: int) -> None:
        """Start serving on loopback, on ports from `port` upward, with the data in `folder`."""

    @abc.abstractmethod
    def measure(self, operation: str, load: Load) -> Turn:
        ...

    def fill(self, load: Load) -> None:
        """Write the items that the reads will request."""

    def spawn(self, folder: pathlib.Path, *args: str | pathlib.Path) -> None:
        """Start a process in its own session, like a service, so that it does not share the load generator's CPU allocation."""
        folder.mkdir(parents=True, exist_ok=True)
        with open(folder / "log", "ab") as log:
            self.processes.append(subprocess.Popen(args, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True))

    def pids(self) -> list[int]:
        return [p.pid for p in self.processes]

    def check(self, folder: pathlib.Path) -> None:
        for p in self.processes:
            if p.poll() is not None:
                raise Broken(f"it exited with status {p.returncode}: {install.last_line((folder / 'log').read_text(errors='replace'))}")

    def stop(self) -> None:
        for p in self.processes:
            p.send_signal(signal.SIGTERM)
        for p in self.processes:
            try:
                p.wait(10)
            except subprocess.TimeoutExpired:
                p.kill()
                p.wait()
        self.processes.clear()


def within(seconds: float, ready: Callable[[], bool]) -> None:
    end = time.monotonic() + seconds
    while not ready():
        if time.monotonic() > end:
            raise Broken(f"not ready after {seconds:.0f} s")
        time.sleep(0.1)


class Api(Program):
    """A program that speaks the DynamoDB API."""
    operations = (PUT, GET, QUERY)
    hosts: str

    def load(self, table: str, load: Load, *args: str) -> Sequence[str | pathlib.Path]:
        return [self.build / "bench/bench_load", "--host", self.hosts, "--table", table, "--keys", str(load.keys), "--bytes", str(load.item_bytes),
                "--connections", str(load.connections), "--seconds", str(load.seconds), *args]

    def measure(self, operation: str, load: Load) -> Turn:
        return turn(self.pids(), self.load(REQUESTS[operation][0], load, *REQUESTS[operation][1:]), load.seconds)

    def make_tables(self, folder: pathlib.Path) -> None:
        db = boto3.client("dynamodb", endpoint_url=f"http://{self.hosts.split(',')[0]}", region_name="us-east-1", aws_access_key_id="tercet",
                          aws_secret_access_key="tercet-local-secret", config=Config(proxies={}, connect_timeout=2, read_timeout=20))

        def answers() -> bool:
            self.check(folder)
            try:
                db.list_tables()
            except (BotoCoreError, ClientError):
                return False
            return True

        def active(table: str) -> bool:
            return bool(db.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE")

        within(START_S, answers)
        try:
            for table, keys in TABLES.items():
                db.create_table(TableName=table, BillingMode="PROVISIONED", KeySchema=[{"AttributeName": n, "KeyType": k} for n, k, _ in keys],
                                AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, _, t in keys],
                                ProvisionedThroughput={"ReadCapacityUnits": UNITS, "WriteCapacityUnits": UNITS})
                within(START_S, lambda table=table: active(table))  # type: ignore[misc]
        except (BotoCoreError, ClientError) as e:
            raise Broken(f"no table: {e}") from None

    def fill(self, load: Load) -> None:
        for table, more in (("plain", ()), ("ranged", ("--ranged",))):
            result = generate(self.load(table, load, "--op", "put", "--sequential", *more), load.seconds + 60)
            if result["requests"] < load.keys:
                raise Broken(f"took {result['requests']} of {load.keys} items in {load.seconds} s")


class Tercet(Api):
    name, label = "tercet", "Tercet, three copies"
    promise = "synced on two of three copies before the response, on the third soon after"

    def tercet(self, *args: str) -> str:
        command = [str(self.build / "bin/tercet"), "local", *args, "--data", str(self.folder)]
        done = subprocess.run(command, check=False, capture_output=True, text=True)
        if done.returncode:
            raise Broken(install.last_line(done.stderr))
        return done.stdout

    def start(self, folder: pathlib.Path, port: int) -> None:
        self.folder, self.hosts = folder, f"127.0.0.1:{port},127.0.0.1:{port + 1}"
        self.tercet("up", "--port", str(port))
        self.make_tables(folder)

    def pids(self) -> list[int]:
        return [d["pid"] for d in json.loads(self.tercet("ps", "--json")) if d["running"]]

    def stop(self) -> None:
        if hasattr(self, "folder"):
            self.tercet("down")


class Dynoxide(Api):
    name, label = "dynoxide-file", "dynoxide 3.2.0, SQLite file"
    promise = "one copy, synced before the response"
    in_file = True

    def install(self) -> None:
        # Build the server with its authors' configuration, but without imports and the agent port, which would only add compile time.
        self.binary = install.crate("dynoxide-rs", "3.2.0", "native-sqlite,http-server,cli") / "bin/dynoxide"

    def start(self, folder: pathlib.Path, port: int) -> None:
        self.hosts = f"127.0.0.1:{port}"
        self.spawn(folder, self.binary, "--port", str(port), *(["--db-path", "data.db"] if self.in_file else []))
        self.make_tables(folder)


class DynoxideMemory(Dynoxide):
    name, label = "dynoxide-memory", "dynoxide 3.2.0, memory only"
    promise = "nothing on disk"
    in_file = False


class Dynalite(Api):
    name, label = "dynalite-file", "dynalite 4.0.0, LevelDB files"
    promise = "one copy, not synced"
    in_file = True

    def install(self) -> None:
        self.program = install.npm("dynalite", "4.0.0") / "node_modules/dynalite/cli.js"

    def start(self, folder: pathlib.Path, port: int) -> None:
        self.hosts = f"127.0.0.1:{port}"
        self.spawn(folder, "node", self.program, "--host", "127.0.0.1", "--port", str(port), *(["--path", "data"] if self.in_file else []))
        self.make_tables(folder)


class DynaliteMemory(Dynalite):
    name, label = "dynalite-memory", "dynalite 4.0.0, memory only"
    promise = "nothing on disk"
    in_file = False


PROGRAMS: tuple[type[Program], ...] = (Tercet, Dynoxide, DynoxideMemory, Dynalite, DynaliteMemory)
