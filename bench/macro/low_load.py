#!/usr/bin/env python3
"""What a local cluster costs when it is idle, and when one connection sends one request at a time.

For the idle cluster, this prints CPU time, context switches and system calls per second, by daemon and thread. For PutItem and GetItem, it
prints the same figures per request, with the idle rates subtracted, and the median latency. System calls are counted by `perf stat`, which
needs root and slows the daemons down, so latency, CPU time and context switches come from a separate run without it.

Usage: bench/macro/low_load.py BUILD [OLD_BUILD] [--seconds 4] [--settle 20]
       OLD_BUILD needs bin/ only. The clusters run one after the other. Writes BUILD/bench/low_load.json.
TERCET_BENCH_PORT: first port; TERCET_BENCH_DIR: where the data goes.
"""
import argparse
import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import boto3

PORT = int(os.environ.get("TERCET_BENCH_PORT", "18000"))
KEYS, UNITS = 2_000, 40_000
OPERATIONS = {"PutItem": "put", "GetItem": "get"}
CALLS = ("sendmsg", "recvmsg", "recvfrom", "epoll_wait", "futex", "read", "write", "pwrite64")
EVENTS = {"raw_syscalls:sys_enter": "calls"} | {f"syscalls:sys_enter_{call}": call for call in CALLS}
COLUMNS = ("cpu_us", "switches", "calls", *CALLS)
TARGETS = {"idle": "at most 3 % of a core", "PutItem": "at most 40 system calls"}

# Maps a row ("daemon thread") and a column to a count.
Counts = collections.Counter[tuple[str, str]]


@dataclasses.dataclass
class Cluster:
    build: pathlib.Path
    data: str
    load_program: pathlib.Path

    def tercet(self, *args: str) -> str:
        done = subprocess.run([self.build / "bin/tercet", "local", *args, "--data", self.data], capture_output=True, text=True, check=False)
        if done.returncode:
            sys.exit(f"tercet local {args[0]}: {done.stderr}")
        return done.stdout

    def daemons(self) -> dict[int, str]:
        """Maps each process ID to the kind of daemon."""
        return {d["pid"]: d["node"].rsplit("-", 1)[0] for d in json.loads(self.tercet("ps", "--json")) if d["running"]}

    def load_command(self, op: str, *args: str) -> list[str]:
        return [str(self.load_program), "--host", f"127.0.0.1:{PORT}", "--table", "bench", "--keys", str(KEYS), "--op", op, *args]

    def create_table(self) -> None:
        db = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{PORT}", region_name="us-east-1", aws_access_key_id="tercet",
                          aws_secret_access_key="tercet-local-secret")
        db.create_table(TableName="bench", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
                        ProvisionedThroughput={"ReadCapacityUnits": UNITS, "WriteCapacityUnits": UNITS})
        while db.describe_table(TableName="bench")["Table"]["TableStatus"] != "ACTIVE":
            time.sleep(0.1)
        subprocess.run(self.load_command("put", "--sequential", "--seconds", "60"), check=True, stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def running_cluster(build: pathlib.Path, load_program: pathlib.Path) -> Iterator[Cluster]:
    cluster = Cluster(build, tempfile.mkdtemp(prefix="tercet-bench-", dir=os.environ.get("TERCET_BENCH_DIR", "/var/tmp")), load_program)
    try:
        cluster.tercet("up", "--port", str(PORT))
        yield cluster
    finally:
        cluster.tercet("down")
        shutil.rmtree(cluster.data, ignore_errors=True)


def thread_rows(daemons: dict[int, str]) -> dict[pathlib.Path, str]:
    """Maps each thread's directory in /proc to its row. Rows are named once per run, because the store and log threads can swap names."""
    return {task: f"{kind} {(task / 'comm').read_text().strip()}"
            for pid, kind in daemons.items() for task in pathlib.Path(f"/proc/{pid}/task").iterdir()}


def read_scheduler(rows: dict[pathlib.Path, str]) -> dict[pathlib.Path, tuple[int, int]]:
    """Returns each thread's CPU time in nanoseconds, and how often it was given a CPU."""
    found = {}
    for task in rows:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            ran_ns, _, slices = (task / "schedstat").read_text().split()
            found[task] = (int(ran_ns), int(slices))
    return found


def run_timed(daemons: dict[int, str], command: list[str]) -> tuple[Counts, str]:
    """Returns the daemons' CPU time and context switches while the command runs, and its output."""
    rows = thread_rows(daemons)
    before = read_scheduler(rows)
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    counts: Counts = collections.Counter()
    for task, (ran_ns, slices) in read_scheduler(rows).items():
        counts[rows[task], "cpu_us"] += (ran_ns - before[task][0]) // 1000
        counts[rows[task], "switches"] += slices - before[task][1]
    return counts, output


def run_traced(daemons: dict[int, str], command: list[str]) -> tuple[Counts, str]:
    """Returns the daemons' system calls while the command runs, and its output."""
    rows = {task.name: row for task, row in thread_rows(daemons).items()}
    perf = ["perf", "stat", "--per-thread", "-x", ";", "-e", ",".join(EVENTS), "-p", ",".join(map(str, daemons)), "--"]
    done = subprocess.run(perf + command, capture_output=True, text=True, check=False)
    counts: Counts = collections.Counter()
    for fields in (line.split(";") for line in done.stderr.splitlines()):
        if len(fields) > 3 and fields[3] in EVENTS and fields[1].isdigit():
            counts[rows.get(fields[0].rsplit("-", 1)[1], "new threads"), EVENTS[fields[3]]] += int(fields[1])
    if not counts:
        sys.exit(f"perf counted no system calls; run this benchmark as root: {done.stderr}")
    return counts, done.stdout


@dataclasses.dataclass
class Result:
    rows: dict[str, dict[str, float]] = dataclasses.field(default_factory=dict)
    p50_us: float = 0

    def add(self, row: str, column: str, value: float) -> None:
        self.rows.setdefault(row, {})[column] = value

    def get(self, row: str, column: str) -> float:
        return self.rows.get(row, {}).get(column, 0)

    def total(self, column: str) -> float:
        return sum(self.get(row, column) for row in self.rows)


def measure_idle(daemons: dict[int, str], seconds: int) -> Result:
    result = Result()
    for run in (run_timed, run_traced):
        for (row, column), count in run(daemons, ["sleep", str(seconds)])[0].items():
            result.add(row, column, count / seconds)
    return result


def measure_requests(daemons: dict[int, str], command: list[str], seconds: int, idle: Result) -> Result:
    result = Result()
    for run in (run_timed, run_traced):
        counts, output = run(daemons, [*command, "--connections", "1", "--seconds", str(seconds)])
        load = json.loads(output)
        if load["errors"] or not load["requests"]:
            sys.exit(f"requests failed: {output}")
        for (row, column), count in counts.items():
            result.add(row, column, (count - idle.get(row, column) * seconds) / load["requests"])
        if run is run_timed:
            result.p50_us = load["p50_us"]
    return result


def print_result(title: str, result: Result) -> None:
    """Prints the rows that have at least 1 % of the CPU time or of the system calls. The total includes all rows."""
    print(f"\n{title:<28}" + "".join(f"{column:>11}" for column in COLUMNS))
    for row in sorted(result.rows, key=lambda row: -result.get(row, "cpu_us")):
        if any(result.get(row, column) >= result.total(column) / 100 for column in ("cpu_us", "calls")):
            print(f"  {row:<26}" + "".join(f"{result.get(row, column):11.1f}" for column in COLUMNS))
    print(f"  {'total':<26}" + "".join(f"{result.total(column):11.1f}" for column in COLUMNS), flush=True)


def measure_build(build: pathlib.Path, load_program: pathlib.Path, seconds: int, settle: int) -> dict[str, Result]:
    print(f"\n== {build}")
    with running_cluster(build, load_program) as cluster:
        time.sleep(settle)
        daemons = cluster.daemons()
        results = {"idle": measure_idle(daemons, seconds)}
        print_result("idle, per second", results["idle"])
        cluster.create_table()
        for name, op in OPERATIONS.items():
            results[name] = measure_requests(daemons, cluster.load_command(op), seconds, results["idle"])
            print_result(f"{name}, per request", results[name])
    return results


def headline_figures(name: str, result: Result) -> dict[str, float]:
    counts = {"system calls": result.total("calls"), "context switches": result.total("switches")}
    if name == "idle":
        return counts | {"CPU, % of a core": result.total("cpu_us") / 10_000}
    return counts | {"CPU, us": result.total("cpu_us"), "median latency, us": result.p50_us}


def print_summary(new: dict[str, Result], old: dict[str, Result] | None) -> None:
    print(f"\n{'':<30}{'this build':>11}" + (f"{'old build':>11}{'ratio':>8}" if old else ""))
    for name, result in new.items():
        print(name + (f" (target: {TARGETS[name]})" if name in TARGETS else ""))
        for label, value in headline_figures(name, result).items():
            before = headline_figures(name, old[name])[label] if old else 0
            print(f"  {label:<28}{value:11.1f}" + (f"{before:11.1f}{value / before:8.2f}" if before else ""))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("old_build", type=pathlib.Path, nargs="?")
    parser.add_argument("--seconds", type=int, default=4, help="length of each measurement")
    parser.add_argument("--settle", type=int, default=20, help="seconds between the start of a cluster and the idle measurement")
    args = parser.parse_args()
    load_program = args.build.resolve() / "bench/bench_load"
    new = measure_build(args.build.resolve(), load_program, args.seconds, args.settle)
    old = measure_build(args.old_build.resolve(), load_program, args.seconds, args.settle) if args.old_build else None
    print_summary(new, old)
    (args.build / "bench/low_load.json").write_text(json.dumps({"new": new, "old": old}, default=dataclasses.asdict, indent=1))


if __name__ == "__main__":
    main()
