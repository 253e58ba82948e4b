"""A compose project in a copy of docker/, and a client that keeps a ledger of what it wrote."""
import json
import os
import pathlib
import random
import re
import shutil
import threading
import time
import urllib.request

import boto3
from commands import ROOT, attempt, run, wait_for

IMAGE = "tercet-test"
PORT = int(os.environ.get("TERCET_TEST_PORT", "16000"))  # router-a; router-b and the balancer have the next two


def make_clone(directory, programs=None):
    """Copy what Compose needs. The Dockerfile takes the programs of a build in place of its compiling stage."""
    for name in ("docker", "docs/alerts", "docs/dashboard", "docs/runbooks"):
        shutil.copytree(ROOT / name, directory / name, ignore=shutil.ignore_patterns(".env", "production"))
    for name in ("compose.yaml", ".dockerignore"):
        shutil.copy(ROOT / name, directory)
    (directory / "bin").mkdir()
    for program in ["tercet", *(f"tercet-{path.parent.name}" for path in ROOT.glob("services/*/main.c"))]:
        run("strip", "-o", directory / "bin" / program, pathlib.Path(programs or os.environ["TERCET_BIN"]) / program)
    _, _, *later_stages = (ROOT / "docker/Dockerfile").read_text().split("\nFROM ")
    first_stage = "FROM scratch AS build\nCOPY bin /out/bin\nCOPY docs /out/share/tercet/docs"
    (directory / "docker/Dockerfile").write_text("\nFROM ".join([first_stage, *later_stages]))
    for command in ("init", "add .", "commit -m clone"):
        run("git", "-C", directory, "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "core.compression=0", *command.split())
    return directory


def build_image(clone, tag, target="cluster"):
    run("docker", "build", "-q", "--network=host", "-f", clone / "docker/Dockerfile", "--target", target, "-t", tag, clone,
        env={**os.environ, "DOCKER_BUILDKIT": "0"})


class Cluster:
    profiles = ("--profile", "balanced")

    def __init__(self, directory):
        self.directory = directory
        self.project = f"tercet-test-{os.getpid()}-{directory.name}"
        self.env = {**os.environ, "COMPOSE_PROJECT_NAME": self.project, "COMPOSE_HTTP_TIMEOUT": "300", "TERCET_IMAGE": IMAGE,
                    "TERCET_HEALTH_INTERVAL": "1m",  # frequent checks of 30 containers would take a whole core
                    "TERCET_PORT_A": str(PORT), "TERCET_PORT_B": str(PORT + 1), "TERCET_PORT_BALANCED": str(PORT + 2),
                    "TERCET_PORT_CONSOLE": str(PORT + 3)}

    def compose(self, *arguments):
        return run(self.directory / "compose.sh", *self.profiles, *arguments, env=self.env)

    def down(self, *options):
        self.check_down(attempt(self.directory / "compose.sh", *self.profiles, "down", *options, env=self.env))

    def check_down(self, done):
        """Docker 20.10 can miscount a network's endpoints and then refuses to remove it (moby/moby issue 42119)."""
        assert done.returncode == 0 or "has active endpoints" in done.stderr, done.stderr
        assert self.containers() == []

    def scale(self, service, count):
        self.compose("up", "-d", "--no-deps", "--scale", f"{service}={count}", service)
        assert len(self.containers(service)) == count

    def scale_storage(self, zone, count):
        run(self.directory / "scale-storage.sh", zone, count, env=self.env)
        assert len(self.containers(f"storage-{zone}")) == count

    def containers(self, service=None):
        labels = [f"project={self.project}"] + ([f"service={service}"] if service else [])
        return sorted(run("docker", "ps", "-a", "--format={{.Names}}", *(f"--filter=label=com.docker.compose.{x}" for x in labels)).split())

    def tercet(self, *arguments, check=True):
        done = attempt("docker", "exec", self.containers("router-a")[0], "tercet", *arguments)
        assert done.returncode == 0 or not check, done
        return done

    def healthy_nodes(self):
        """Wait until `tercet status` finds no problem, and return the names of the daemons that it checked.

        Latency alerts are ignored, because they depend on what else the machine runs."""
        deadline = time.monotonic() + 180
        while True:
            done = self.tercet("status", "--json", check=False)
            assert done.stdout, done.stderr
            status = json.loads(done.stdout)
            problems = [problem["text"] for problem in status["problems"] if not problem["alert"].endswith("Slow")]
            if not problems:
                return [daemon["node"] for daemon in status["daemons"]]
            assert time.monotonic() < deadline, problems
            time.sleep(2)

    def save_logs(self):
        for container in self.containers():
            done = attempt("docker", "logs", container)
            (self.directory / f"{container}.log").write_text(done.stdout + done.stderr)


def metric(container, name):
    """The sum of a metric's series."""
    address = run("docker", "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", container).strip()
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}:7001/metrics", timeout=30) as response:
        text = response.read().decode()
    assert f"# TYPE {name} " in text, f"{container} has no metric {name}"
    return sum(float(value) for value in re.findall(rf"^{name}(?:{{.*}})? (\S+)$", text, re.M))


def client(port, region="us-east-1"):
    """A client with the SDK's default retries."""
    return boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{port}", region_name=region, aws_access_key_id="tercet",
                        aws_secret_access_key="tercet-local-secret")


class Load:
    """Writes new items to all tables in turn, and reads an earlier item after each write."""

    def __init__(self, port, table_count, db=None, pause=0.02):
        self.db, self.pause = db or client(port), pause
        self.writing = threading.Lock()  # hold it to pause the load
        self.times = {}  # when each write was acknowledged
        self.tables = []
        self.written, self.failures, self.retries = [], [], 0
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.add_tables(table_count)

    def add_tables(self, count):
        new = [f"load-{len(self.tables) + i}" for i in range(count)]
        for table in new:
            self.db.create_table(TableName=table, KeySchema=[{"AttributeName": "k", "KeyType": "HASH"}],
                                 AttributeDefinitions=[{"AttributeName": "k", "AttributeType": "N"}],
                                 ProvisionedThroughput={"ReadCapacityUnits": 200, "WriteCapacityUnits": 200})
        for table in new:
            self.db.get_waiter("table_exists").wait(TableName=table, WaiterConfig={"Delay": 1, "MaxAttempts": 120})
        self.tables += new

    def step(self, number):
        table, key = self.tables[number % len(self.tables)], {"k": {"N": str(number)}}
        put = self.db.put_item(TableName=table, Item=key)
        self.times[table, number] = time.time()
        self.written.append((table, number))
        table, earlier = random.choice(self.written)
        got = self.db.get_item(TableName=table, Key={"k": {"N": str(earlier)}}, ConsistentRead=True)
        assert "Item" in got, f"item {earlier} of {table} is missing"
        self.retries += put["ResponseMetadata"]["RetryAttempts"] + got["ResponseMetadata"]["RetryAttempts"]

    def work(self):
        number = 0
        while not self.stopping.wait(self.pause):
            number += 1
            try:
                with self.writing:
                    self.step(number)
            except Exception as error:
                self.failures.append(f"{time.strftime('%T')} {error!r}")

    def stop(self):
        self.stopping.set()
        self.thread.join()

    def check(self):
        """The load makes progress, no request has failed, and every acknowledged write can be read."""
        goal = len(self.written) + 2 * len(self.tables)
        wait_for("the load makes progress", 120, lambda: self.failures or len(self.written) >= goal)
        assert self.failures == []
        self.check_ledger()
        print(f"\n{2 * len(self.written)} requests so far, {self.retries} SDK retries, none failed")

    def check_ledger(self):
        written = set(self.written)
        stored = {(table, int(item["k"]["N"])) for table in self.tables
                  for page in self.db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True) for item in page["Items"]}
        assert written and written - stored == set()
