#!/usr/bin/env python3
"""Compare the rate of table restores between two builds, and this build's memory at ten times the data.

Each build's local cluster imports ITEMS items, backs the table up, and restores the backup ROUNDS times without other load.
A restore lasts from its request until the table is ACTIVE. Memory is a process's peak: tercet-backup is restarted
before the restores, and the figure of the largest storage node includes the import.

Usage: ./dev bench restore-rate [OLD_BUILD] [--items 300000] [--item-bytes 900] [--rounds 3] [--no-tenfold]
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory (about 10 GB for a million items).
"""
import argparse
import json
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable

from restore import ITEM_BYTES, TABLE, Cluster, delete

QUIET_CPU_SHARE = 0.15


def wait(is_done: Callable[[], bool]) -> None:
    while not is_done():
        time.sleep(0.05)


def is_quiet(cluster: Cluster) -> bool:
    before = cluster.cpu().total()
    time.sleep(2)
    return cluster.cpu().total() - before < 2 * QUIET_CPU_SHARE


def make_backup(cluster: Cluster) -> str:
    cluster.db.import_table(S3BucketSource={"S3Bucket": "source"}, InputFormat="DYNAMODB_JSON", TableCreationParameters={"TableName": "first", **TABLE})
    cluster.db.get_waiter("table_exists").wait(TableName="first", WaiterConfig={"Delay": 1, "MaxAttempts": 3600})
    arn = str(cluster.db.create_backup(TableName="first", BackupName="first")["BackupDetails"]["BackupArn"])
    wait(lambda: cluster.db.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    wait(lambda: any(cluster.data.glob("archive/backups/*")))
    delete(cluster, "first")
    cluster.tercet("stop", "backup-a")
    cluster.tercet("start", "backup-a")
    cluster.daemons = json.loads(cluster.tercet("ps", "--json"))
    return arn


def written_mb(cluster: Cluster) -> float:
    """Return what the daemons have written to disk, without files that they deleted in time."""
    counters = (dict(re.findall(r"(\w+): (\d+)", pathlib.Path(f"/proc/{d['pid']}/io").read_text())) for d in cluster.daemons)
    return sum(int(c["write_bytes"]) - int(c["cancelled_write_bytes"]) for c in counters) / 1e6


def peak_mb(cluster: Cluster, daemon: str) -> float:
    statuses = (pathlib.Path(f"/proc/{d['pid']}/status").read_text() for d in cluster.daemons if d["daemon"] == daemon)
    return max(int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) for status in statuses) / 1000


def restore_once(cluster: Cluster, arn: str, table: str, items: int) -> float:
    wait(lambda: is_quiet(cluster))
    before, before_mb, began = cluster.cpu(), written_mb(cluster), time.monotonic()
    cluster.db.restore_table_from_backup(BackupArn=arn, TargetTableName=table)
    wait(lambda: cluster.status(table) == "ACTIVE")
    rate = items / (time.monotonic() - began)
    used = ", ".join(f"{daemon} {spent:.1f}" for daemon, spent in (cluster.cpu() - before).most_common(3))
    peaks = " | ".join(f"{peak_mb(cluster, daemon):.0f}" for daemon in ("tercet-backup", "tercet-storage"))
    if f"table={table} from=first items={items} " not in (cluster.data / "log/backup-a.log").read_text():
        raise SystemExit("the restored table has the wrong number of items")
    print(f"| {cluster.build} | {items:,} | {rate:,.0f} | {used} | {written_mb(cluster) - before_mb:,.0f} | {peaks} |", flush=True)
    delete(cluster, table)
    return rate


def measure(build: pathlib.Path, generator: pathlib.Path, items: int, item_bytes: int, rounds: int) -> float:
    """Return the median rate in items per second."""
    with tempfile.TemporaryDirectory(prefix="restore-", dir=os.environ.get("TERCET_BENCH_DIR")) as data:
        source = pathlib.Path(data, "buckets/source")
        source.mkdir(parents=True)
        subprocess.run([generator, source, str(items), str(item_bytes)], check=True)
        # Scrubs would compete with some rounds and not with others.
        os.environ.update(TERCET_BUCKETS=f"dir:{data}/buckets", TERCET_QUICK_INTERVAL_MS="24h")
        cluster = Cluster(build, pathlib.Path(data))
        try:
            arn = make_backup(cluster)
            return statistics.median(restore_once(cluster, arn, f"restored-{i}", items) for i in range(rounds))
        finally:
            cluster.tercet("down")


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("old", type=pathlib.Path, nargs="?")
    p.add_argument("--items", type=int, default=300_000)
    p.add_argument("--item-bytes", type=int, default=ITEM_BYTES)
    p.add_argument("--rounds", type=int, default=3)
    p.add_argument("--no-tenfold", action="store_true", help="skip the restore of ten times the items")
    args = p.parse_args()
    generator = args.build / "bench/bench_items"
    print("| Build | Items | Items/s | CPU seconds | Written, MB | tercet-backup, MB | tercet-storage, MB |\n|---|---|---|---|---|---|---|", flush=True)
    old_rate = measure(args.old, generator, args.items, args.item_bytes, args.rounds) if args.old else None
    rate = measure(args.build, generator, args.items, args.item_bytes, args.rounds)
    if not args.no_tenfold:
        measure(args.build, generator, 10 * args.items, args.item_bytes, rounds=1)
    if old_rate:
        print(f"\nrate relative to {args.old}: {rate / old_rate:.2f}")


if __name__ == "__main__":
    main()
