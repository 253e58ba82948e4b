#!/usr/bin/env python3
"""Measure the web console on a cluster of 100 real stores with 10,000 tables.

First, headless Chromium loads each page several times. A page is usable once it has a heading, no
loading indicator and no error. Its charts then show their latest values, and the time until their
lines are drawn is reported separately. The first load finds the console's caches for that page empty.

Then the benchmark measures the CPU time of all daemons, the consoles included, while a page is open,
and compares it with the time just before and after. The cost of one console is smaller than the
noise, so ten independent console daemons each show the page, and the difference is divided by ten.
The cluster has no other load, which is the worst case for the console's share.

It fails if a load takes more than 1 s, if an open page adds 2 % or more, or if a killed store is not
reported within 5 s.

Usage: ./dev bench console [--tables 10000] [--stores 100] [--seconds 60] [--open PAGE...]
TERCET_BENCH_PORT, TERCET_BENCH_DIR: as for run.py.
"""
import argparse
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time
from statistics import mean, median

from playwright.sync_api import Browser, sync_playwright

from control_plane import SETTLE_SECONDS, cpu_ms, fill
from driver import Console
from large_cluster import PORT, Cluster, require, wait_until

URL = f"http://127.0.0.1:{PORT + 3}"
KEY = {"AccessKeyId": "tercet", "SecretAccessKey": "tercet-local-secret"}
FIRST_CONSOLE_PORT = PORT + 800
TABLE_PAGE = "/tables/before-0"
TABS = ("overview", "items", "indexes", "heatmap", "stream", "backups", "settings")
PAGES = ("/", "/tables", *(f"{TABLE_PAGE}/{tab}" for tab in TABS), "/partiql", "/backups", "/nodes", "/events", "/requests", "/access")
LOADS = 3
BROWSER_SETTLE_SECONDS = 0.5  # Chromium starts and ends processes when it leaves a page
REPORTED_MAX_SECONDS = 5
USABLE_MAX_MS = 1000
ADDED_MAX_PERCENT = 2
# The page records the time itself, because polling it through Playwright would slow it down.
RECORD_USABLE = """new MutationObserver((_, observer) => {
  if (!document.querySelector("main h1") || document.querySelector("main .loading")) return;
  requestAnimationFrame(() => (window.usableMs ??= performance.now()));
  if (document.querySelector(".chart-plot:not(:has(canvas[width]))")) return;
  observer.disconnect();
  requestAnimationFrame(() => (window.drawnMs = performance.now()));
}).observe(document, { childList: true, attributes: true, subtree: true })"""


def sign_in(browser: Browser, url: str) -> Console:
    console = Console(browser, url, screenshots=None)
    console.open("/")  # the sign-in form, which every new user loads first
    console.sign_in(KEY)
    console.page.add_init_script(RECORD_USABLE)
    return console


def load_ms(console: Console, path: str) -> tuple[float, float]:
    """Return the times until the page is usable and until its charts are drawn."""
    page = console.page
    page.goto("about:blank")
    time.sleep(BROWSER_SETTLE_SECONDS)
    page.goto(f"/#{path}", wait_until="commit")
    time.sleep(USABLE_MAX_MS / 1000)
    usable_ms, drawn_ms = page.wait_for_function("() => window.drawnMs && [usableMs, drawnMs]").json_value()
    failed = console.errors or page.get_by_role("button", name="Try again").count()
    require(not failed, f"{path} shows an error: {console.errors or page.inner_text('main')}")
    return usable_ms, drawn_ms


def measure_pages(browser: Browser, paths: list[str]) -> list[str]:
    """Print the time until each page is usable, and return the goals that were missed."""
    console, missed = sign_in(browser, URL), []
    print(f"\n{'ms until usable':<28} {'first':>8} {'median':>8} {'slowest':>8} {'with charts':>12}")
    for path in paths:
        times, drawn = zip(*(load_ms(console, path) for _ in range(LOADS)), strict=True)
        print(f"{path:<28} {times[0]:8.0f} {median(times):8.0f} {max(times):8.0f} {max(drawn):12.0f}", flush=True)
        if max(times) > USABLE_MAX_MS:
            missed.append(f"{path} took {max(times):.0f} ms")
    console.page.context.close()
    return missed


def start_consoles(cluster: Cluster, count: int) -> dict[str, int]:
    """Start more console daemons, and return their process ids by URL."""
    pids = {}
    for port in range(FIRST_CONSOLE_PORT, FIRST_CONSOLE_PORT + 3 * count, 3):
        options = {"zone": "a", "storage": cluster.addresses("storage"), "routers": f"127.0.0.1:{PORT}", "daemons-file": cluster.data / "daemons"}
        options |= {f"{kind}-listen": f"127.0.0.1:{port + i}" for i, kind in enumerate(("console", "rpc", "admin"))}
        pids[f"http://127.0.0.1:{port}"] = cluster.add_daemon("console", f"console-{port}", options)
    return pids


def sample_cpu(cluster: Cluster, consoles: dict[str, int], seconds: float) -> tuple[float, float]:
    """Return the milliseconds of CPU time per second of all daemons, and of one console on average."""
    daemons = cluster.daemons + [{"pid": process.pid} for process in cluster.added]
    before = [(cpu_ms(d), time.monotonic()) for d in daemons]
    time.sleep(seconds)
    rates = {d["pid"]: (cpu_ms(d) - used) / (time.monotonic() - at) for d, (used, at) in zip(daemons, before, strict=True)}
    return sum(rates.values()), mean(rates[pid] for pid in consoles.values())


def measure_cpu(cluster: Cluster, browser: Browser, consoles: dict[str, int], a: argparse.Namespace) -> list[str]:
    """Print the CPU time that each open page adds, and return the goals that were missed."""
    missed = []
    print(f"\n{'CPU ms per second':<28}", *(f"{title:>8}" for title in ("before", "open", "after", "console", "added %")))
    after, closed = sample_cpu(cluster, consoles, a.seconds / 2)
    for path in a.open:
        tabs = [sign_in(browser, url) for url in consoles]
        for tab in tabs:
            load_ms(tab, path)
        total, own = sample_cpu(cluster, consoles, a.seconds)
        for tab in tabs:
            tab.page.context.close()
        before, (after, closed) = after, sample_cpu(cluster, consoles, a.seconds / 2)
        without = mean((before, after)) - closed * len(consoles)
        added = 100 * (total / without - 1) / len(consoles)
        print(f"{path:<28}", *(f"{figure:8.1f}" for figure in (before, total, after, own, added)), flush=True)
        if added >= ADDED_MAX_PERCENT:
            missed.append(f"{path} added {added:.1f} %")
    print(f"A closed console uses {closed:.2f} ms per second, or {100 * closed / after:.2f} %.")
    return missed


def measure_failure(cluster: Cluster, browser: Browser) -> list[str]:
    """Kill a storage process, and print the time until the Overview reports it."""
    console = sign_in(browser, URL)
    load_ms(console, "/")
    verdict = console.page.locator(".verdict dl")
    require(verdict.count() == 0, "the cluster was unhealthy before the failure")
    cluster.added[0].kill()
    started = time.monotonic()
    verdict.wait_for()
    seconds = time.monotonic() - started
    print(f"\nA killed store was reported after {seconds:.1f} s.")
    return [f"reporting a failure took {seconds:.1f} s"] if seconds > REPORTED_MAX_SECONDS else []


def run(cluster: Cluster, a: argparse.Namespace) -> list[str]:
    print(f"starting {a.stores} stores", flush=True)
    cluster.env["TERCET_TABLES_MAX"] = str(2 * a.tables)
    cluster.start(a.stores, a.stores_per_process)
    print(f"creating {a.tables} tables", flush=True)
    fill(cluster.db, 0, a.tables)
    wait_until("all tables are active", lambda: cluster.ask("tables").stdout.count("ACTIVE") == a.tables)
    wait_until("the cluster is healthy", lambda: cluster.ask("status").returncode == 0)
    time.sleep(SETTLE_SECONDS)
    with sync_playwright() as playwright:
        program = shutil.which(os.environ.get("TERCET_CHROMIUM", "chromium"))
        browser = playwright.chromium.launch(executable_path=program, args=["--disable-gpu", "--disable-quic", "--no-proxy-server"])
        missed = measure_pages(browser, a.pages)
        missed += measure_cpu(cluster, browser, start_consoles(cluster, a.consoles), a)
        return missed + measure_failure(cluster, browser)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--tables", type=int, default=10000)
    parser.add_argument("--stores", type=int, default=100)
    parser.add_argument("--stores-per-process", type=int, default=1)
    parser.add_argument("--lease-seconds", type=int, default=20, help="see large_cluster.py")
    parser.add_argument("--seconds", type=float, default=60, help="how long each page stays open")
    parser.add_argument("--consoles", type=int, default=10, help="number of consoles whose CPU cost is averaged")
    parser.add_argument("--pages", nargs="*", default=PAGES, metavar="PAGE", help="pages whose load time is measured")
    parser.add_argument("--open", nargs="+", default=["/", "/nodes", "/backups"], metavar="PAGE", help="pages whose CPU cost is measured")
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
