#!/usr/bin/env python3
"""Measure the web console on a cluster of 100 real stores with 10,000 tables.

First, headless Chromium loads each page several times. A page is usable once it has a heading, no
loading indicator and no error. The first load finds the console's caches for that page empty.

Then the benchmark measures the CPU time of all daemons while the console is stopped, while it runs
without a browser ("closed"), and while a page is open. The states alternate, and the medians are
compared. The cluster has no other load, which is the worst case for the console's share.

It fails if a load takes more than 1 s, or if a state adds 2 % or more, the console's own CPU time
included. Compare a small excess with the range of the state "stopped", which shows the noise.

Usage: ./dev bench console [--tables 10000] [--stores 100] [--seconds 30] [--rounds 3]
TERCET_BENCH_PORT, TERCET_BENCH_DIR: as for run.py.
"""
import argparse
import json
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time
from statistics import median

from playwright.sync_api import Browser, sync_playwright

from control_plane import SETTLE_SECONDS, cpu_ms, fill
from driver import Console
from large_cluster import PORT, Cluster, require

URL = f"http://127.0.0.1:{PORT + 3}"
KEY = {"AccessKeyId": "tercet", "SecretAccessKey": "tercet-local-secret"}
CONSOLE_NODE = "console-a"
TABLE_PAGE = "/tables/before-0"
TABS = ("overview", "items", "indexes", "heatmap", "stream", "backups", "settings")
PAGES = ("/", "/tables", *(f"{TABLE_PAGE}/{tab}" for tab in TABS), "/partiql", "/backups", "/nodes", "/requests", "/access")
LOADS = 3
USABLE_MAX_MS = 1000
ADDED_MAX_PERCENT = 2
USABLE_AT = "() => document.querySelector('main h1') && !document.querySelector('main .loading') && performance.now()"


def sign_in(browser: Browser) -> Console:
    console = Console(browser, URL, screenshots=None)
    console.sign_in(KEY)
    return console


def load_ms(console: Console, path: str) -> float:
    page = console.page
    page.goto("about:blank")
    page.goto(f"/#{path}", wait_until="commit")
    elapsed_ms: float = page.wait_for_function(USABLE_AT, polling=10).json_value()
    failed = console.errors or page.get_by_role("button", name="Try again").count()
    require(not failed, f"{path} shows an error: {console.errors or page.inner_text('main')}")
    return elapsed_ms


def measure_pages(browser: Browser, paths: list[str]) -> list[str]:
    """Print the time until each page is usable, and return the goals that were missed."""
    console, missed = sign_in(browser), []
    print(f"\n{'ms until usable':<28} {'first':>8} {'median':>8} {'slowest':>8}")
    for path in paths:
        times = [load_ms(console, path) for _ in range(LOADS)]
        print(f"{path:<28} {times[0]:8.0f} {median(times):8.0f} {max(times):8.0f}", flush=True)
        if max(times) > USABLE_MAX_MS:
            missed.append(f"{path} took {max(times):.0f} ms")
    console.page.context.close()
    return missed


def sample_cpu(cluster: Cluster, seconds: float) -> tuple[float, float]:
    """Return the milliseconds of CPU time per second of all daemons, and of the console among them."""
    daemons = [d for d in json.loads(cluster.local("local", "ps", "--json").stdout) if d["running"]]
    daemons += [{"node": "", "pid": process.pid} for process in cluster.added]
    before = [(cpu_ms(d), time.monotonic()) for d in daemons]
    time.sleep(seconds)
    rates = [(cpu_ms(d) - used) / (time.monotonic() - at) for d, (used, at) in zip(daemons, before, strict=True)]
    return sum(rates), sum(rate for d, rate in zip(daemons, rates, strict=True) if d["node"] == CONSOLE_NODE)


def sample_states(cluster: Cluster, browser: Browser, a: argparse.Namespace) -> dict[str, tuple[float, float]]:
    samples = {}
    for verb, state in (("stop", "stopped"), ("start", "closed")):
        done = cluster.local("local", verb, CONSOLE_NODE)
        require(done.returncode == 0, done.stderr)
        time.sleep(1)  # leave out the cost of starting
        samples[state] = sample_cpu(cluster, a.seconds)
    console = sign_in(browser)
    for path in a.open:
        load_ms(console, path)
        samples[f"open {path}"] = sample_cpu(cluster, a.seconds)
    console.page.context.close()
    return samples


def measure_cpu(cluster: Cluster, browser: Browser, a: argparse.Namespace) -> list[str]:
    """Print the CPU time in each state, and return the goals that were missed."""
    rounds, missed = [sample_states(cluster, browser, a) for _ in range(a.rounds)], []
    baseline = median(r["stopped"][0] for r in rounds)
    print(f"\n{'CPU ms per second':<32}", *(f"{title:>8}" for title in ("median", "lowest", "highest", "console", "added %")))
    for state in rounds[0]:
        totals, own = zip(*(r[state] for r in rounds), strict=True)
        added = 100 * (median(totals) / baseline - 1)
        print(f"{state:<32}", *(f"{figure:8.1f}" for figure in (median(totals), min(totals), max(totals), median(own), added)))
        if added >= ADDED_MAX_PERCENT:
            missed.append(f"'{state}' added {added:.1f} %")
    return missed


def run(cluster: Cluster, a: argparse.Namespace) -> list[str]:
    print(f"starting {a.stores} stores", flush=True)
    cluster.env["TERCET_TABLES_MAX"] = str(2 * a.tables)
    cluster.start(a.stores, a.stores_per_process)
    print(f"creating {a.tables} tables", flush=True)
    fill(cluster.db, 0, a.tables)
    time.sleep(SETTLE_SECONDS)
    with sync_playwright() as playwright:
        program = shutil.which(os.environ.get("TERCET_CHROMIUM", "chromium"))
        browser = playwright.chromium.launch(executable_path=program, args=["--disable-gpu", "--disable-quic", "--no-proxy-server"])
        return measure_pages(browser, a.pages) + measure_cpu(cluster, browser, a)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--tables", type=int, default=10000)
    parser.add_argument("--stores", type=int, default=100)
    parser.add_argument("--stores-per-process", type=int, default=1)
    parser.add_argument("--lease-seconds", type=int, default=20, help="see large_cluster.py")
    parser.add_argument("--seconds", type=float, default=30, help="duration of each CPU sample")
    parser.add_argument("--rounds", type=int, default=3, help="number of CPU samples of each state")
    parser.add_argument("--pages", nargs="*", default=PAGES, metavar="PAGE", help="pages whose load time is measured")
    parser.add_argument("--open", nargs="+", default=["/", "/nodes", "/tables"], metavar="PAGE", help="pages whose CPU cost is measured")
    a = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with tempfile.TemporaryDirectory(prefix="tercet-bench-", dir=os.environ.get("TERCET_BENCH_DIR", "/var/tmp")) as data:
        cluster = Cluster(a.build.resolve(), pathlib.Path(data), a.lease_seconds)
        try:
            missed = run(cluster, a)
        finally:
            cluster.stop()
    require(not missed, "; ".join(missed))


if __name__ == "__main__":
    main()
