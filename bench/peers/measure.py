"""One measurement of one program: the load generator's results, and CPU time according to the scheduler."""
import dataclasses
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Iterable, Sequence
from typing import Any

CORES = len(os.sched_getaffinity(0))
TICKS = os.sysconf("SC_CLK_TCK")


class Broken(Exception):
    """A program stopped responding. The message is one line."""


@dataclasses.dataclass(frozen=True)
class Load:
    connections: int
    seconds: int
    keys: int
    item_bytes: int


@dataclasses.dataclass(frozen=True)
class Turn:
    """The results of one measurement of one program."""
    rate: float  # operations per second
    p50_ms: float
    p99_ms: float
    cpu_us: float  # of the program's processes, per operation
    errors: int
    generator: float  # cores that the load generator kept busy
    others: float  # cores used by everything else on the machine, including kernel threads


def threads(pids: Iterable[int]) -> dict[str, int]:
    """Return the CPU time of every thread in ns, according to the scheduler."""
    out = {}
    for pid in pids:
        for task in pathlib.Path(f"/proc/{pid}/task").glob("*"):
            try:
                out[task.name] = int((task / "schedstat").read_text().split()[0])
            except (FileNotFoundError, ProcessLookupError):
                pass  # the thread has just exited
    return out


def busy_seconds() -> float:
    """Return the CPU time of the entire machine, including time stolen by a hypervisor."""
    user, nice, system, _idle, _iowait, irq, softirq, steal = (int(x) for x in pathlib.Path("/proc/stat").read_text().split()[1:9])
    return (user + nice + system + irq + softirq + steal) / TICKS


def generate(args: Sequence[str | pathlib.Path], limit_s: float) -> dict[str, Any]:
    """Run a load generator and return its results. After request errors it exits with 1, but still prints them."""
    try:
        done = subprocess.run(args, check=False, capture_output=True, text=True, timeout=limit_s)
    except subprocess.TimeoutExpired:
        raise Broken(f"the load generator did not finish within {limit_s:.0f} s") from None
    result: dict[str, Any] = json.loads(done.stdout) if done.stdout else {"requests": 0}
    if result["requests"] == 0:
        said = " ".join(done.stderr.split())
        raise Broken(said[:200] or "no request got a response")
    return result


def turn(pids: Sequence[int], args: Sequence[str | pathlib.Path], seconds: int) -> Turn:
    """Measure one program. CPU time is the sum of per-thread differences. That misses nothing, because a thread that exits during a measurement has
    been idle for longer than a measurement lasts.
    """
    before, busy, started = threads(pids), busy_seconds(), time.monotonic()
    result = generate(args, seconds + 60)
    after, busy, wall = threads(pids), busy_seconds() - busy, time.monotonic() - started
    cpu = sum(ns - before.get(thread, 0) for thread, ns in after.items()) / 1e9
    generator = result["client_us_per_op"] * result["requests"] / 1e6
    return Turn(rate=result["rate"], p50_ms=result["p50_us"] / 1e3, p99_ms=result["p99_us"] / 1e3, cpu_us=1e6 * cpu / result["requests"],
                errors=result["errors"], generator=generator / wall, others=max(0.0, busy - cpu - generator) / wall)
