#!/usr/bin/env python3
"""Count the object store requests of an empty, idle local cluster, and price them for a month of 30 days.

The archive is in a mock S3 server on loopback. If an older build is given, it runs at the same time. The default period holds all work that
is done more than once an hour.

Usage: ./dev bench idle-requests [OLD_BUILD] [--settle 180] [--seconds 1800]
TERCET_BENCH_PORT: first port of the clusters; TERCET_BENCH_DIR: their data directory.
"""
import argparse
import collections
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile
import time

from s3.mock_s3 import KEY_ID, SECRET, MockS3

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
MONTH_SECONDS = 30 * 86400
# Dollars per million requests to S3 Standard in us-east-1.
KINDS = {"P": ("PUT", 5.0), "L": ("LIST", 5.0), "G": ("GET", 0.4), "H": ("HEAD", 0.4), "D": ("DELETE", 0.0)}


def start_cluster(stack: contextlib.ExitStack, build: pathlib.Path, port: int) -> MockS3:
    mock = stack.enter_context(MockS3())
    data = stack.enter_context(tempfile.TemporaryDirectory(prefix="idle-", dir=os.environ.get("TERCET_BENCH_DIR")))
    local = [str(build / "bin/tercet"), "local"]
    stack.callback(subprocess.run, [*local, "down", "--data", data], stdout=subprocess.DEVNULL)
    subprocess.run([*local, "up", "--data", data, "--port", str(port), "--archive", mock.url], check=True, stdout=subprocess.DEVNULL,
                   env={**os.environ, "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET})
    return mock


def report(build: pathlib.Path, served: list[tuple[str, str]], seconds: int) -> float:
    """Print the requests by kind and key, and return their monthly price."""
    counts = collections.Counter((kind, re.sub(r"/[0-9][^/]*", "/*", key).partition("/")[2]) for kind, key in served)
    total = 0.0
    print(f"\n{build}\n\n| Request | Key | Per month | Dollars |\n|---|---|---|---|")
    for (kind, key), count in sorted(counts.items()):
        name, price = KINDS[kind]
        monthly = count * MONTH_SECONDS / seconds
        total += monthly * price / 1e6
        print(f"| {name} | {key} | {monthly:,.0f} | {monthly * price / 1e6:.2f} |")
    print(f"| All | | {len(served) * MONTH_SECONDS / seconds:,.0f} | {total:.2f} |")
    return total


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("builds", type=pathlib.Path, nargs="+")
    p.add_argument("--settle", type=int, default=180, help="seconds before the count begins")
    p.add_argument("--seconds", type=int, default=1800)
    args = p.parse_args()
    with contextlib.ExitStack() as stack:
        stores = [start_cluster(stack, build, PORT + 500 * i).store for i, build in enumerate(args.builds)]
        print(f"waiting {args.settle} s, then counting for {args.seconds} s", flush=True)
        time.sleep(args.settle)
        for store in stores:
            store.served.clear()
        time.sleep(args.seconds)
        prices = [report(build, list(store.served), args.seconds) for build, store in zip(args.builds, stores, strict=True)]
    for build, price in zip(args.builds[1:], prices[1:], strict=True):
        print(f"\nprice relative to {build}: {prices[0] / price:.3f}")


if __name__ == "__main__":
    main()
