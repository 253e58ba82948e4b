#!/usr/bin/env python3
"""Measure the speed of imports, exports and point-in-time restores, and their effect on the clients of another table.

A local three-zone cluster imports ITEMS items of 900 bytes, exports the table, and restores it to a point in time. With --again it also imports the
export, into a table that is deleted before the restore. Throughout, a client reads and writes another table at a steady rate.

For each phase the benchmark prints items and MB per second, CPU seconds per daemon, the peak memory of tercet-backup, and the client's 99th
percentiles. It exits with 1 if the restored table is incomplete, or if a percentile during the restore exceeds RATIO_MAX times that of the quiet
minute before it.

Usage: bench/macro/restore.py BUILD_DIR [--items 100000] [--rate 100] [--quiet 60] [--again] [--keep]
TERCET_BENCH_PORT: first port of the cluster; TERCET_BENCH_DIR: its data directory (about 13 GB for a million items).
"""
import argparse
import collections
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import boto3

PORT = int(os.environ.get("TERCET_BENCH_PORT", 18000))
ITEM_BYTES, LIVE_KEYS = 900, 20_000
UNITS = 4000  # write units: four partitions
TICK = os.sysconf("SC_CLK_TCK")
TELL_SECONDS = 30
RATIO_MAX = 1.1
TABLE: dict[str, Any] = {"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
                         "BillingMode": "PROVISIONED", "ProvisionedThroughput": {"ReadCapacityUnits": UNITS, "WriteCapacityUnits": UNITS}}


def arguments() -> argparse.Namespace:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--items", type=int, default=100_000)
    p.add_argument("--rate", type=int, default=100, help="reads per second on the other table, and as many writes; 0 disables the client")
    p.add_argument("--quiet", type=int, default=60, help="seconds of client load alone before the restore")
    p.add_argument("--again", action="store_true", help="import the export too")
    p.add_argument("--keep", action="store_true", help="leave the cluster running")
    return p.parse_args()


class Cluster:
    def __init__(self, build: pathlib.Path, data: pathlib.Path) -> None:
        self.build, self.data = build, data
        self.tercet("up", "--port", str(PORT))
        self.db: Any = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{PORT}", region_name="us-east-1", aws_access_key_id="tercet",
                                    aws_secret_access_key="tercet-local-secret")
        self.daemons: list[dict[str, Any]] = json.loads(self.tercet("ps", "--json"))
        self.backup = next(d["pid"] for d in self.daemons if d["daemon"] == "tercet-backup")

    def tercet(self, *args: str) -> str:
        done = subprocess.run([self.build / "bin/tercet", "local", *args, "--data", self.data], capture_output=True, text=True)
        if done.returncode:
            sys.exit(done.stderr)
        return done.stdout

    def cpu(self) -> collections.Counter[str]:
        """Return the CPU seconds used so far, by kind of daemon."""
        total: collections.Counter[str] = collections.Counter()
        for d in self.daemons:
            fields = pathlib.Path(f"/proc/{d['pid']}/stat").read_text().rsplit(")", 1)[1].split()
            total[d["daemon"].removeprefix("tercet-")] += (int(fields[11]) + int(fields[12])) / TICK  # type: ignore[assignment]
        return total

    def memory_mb(self) -> float:
        return int(pathlib.Path(f"/proc/{self.backup}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6

    def restorable(self, table: str) -> float:
        """Return the table's latest restorable time."""
        about = self.db.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
        return float(about["LatestRestorableDateTime"].timestamp())

    def status(self, table: str) -> str:
        return str(self.db.describe_table(TableName=table)["Table"]["TableStatus"])


class Client:
    """The load on the other table: one process reads and one writes, and each logs every response."""

    def __init__(self, cluster: Cluster, rate: int) -> None:
        cluster.db.create_table(TableName="live", **TABLE)
        cluster.db.get_waiter("table_exists").wait(TableName="live", WaiterConfig={"Delay": 1, "MaxAttempts": 60})
        common = ["--host", f"127.0.0.1:{PORT},127.0.0.1:{PORT + 1}", "--table", "live", "--keys", str(LIVE_KEYS), "--bytes", str(ITEM_BYTES)]
        load = cluster.build / "bench/bench_load"
        subprocess.run([load, *common, "--op", "put", "--sequential", "--connections", "16", "--rate", "2000", "--seconds", str(LIVE_KEYS // 2000 + 1)],
                       check=True, stdout=subprocess.DEVNULL)
        self.files = {op: cluster.data / f"timeline-{op}" for op in ("get", "put")}
        self.running = [subprocess.Popen([load, *common, "--op", op, "--connections", "2", "--rate", str(rate), "--seconds", "100000", "--timeline", file],
                                         stdout=subprocess.DEVNULL) for op, file in self.files.items() if rate]

    def p99_ms(self, began: float, ended: float) -> dict[str, float]:
        out = {}
        for op, file in self.files.items():
            if not file.exists():
                return {"get": float("nan"), "put": float("nan")}
            rows = [line.split() for line in file.open()]  # the last line may be incomplete
            times = sorted(int(r[1]) for r in rows if len(r) == 3 and began * 1000 <= int(r[0]) < ended * 1000)
            out[op] = times[len(times) * 99 // 100] / 1000 if times else float("nan")
        return out

    def stop(self) -> None:
        for process in self.running:
            process.terminate()
            process.wait()


class Phase:
    """Measures one phase, from the creation of this object until the work is done."""

    def __init__(self, cluster: Cluster, client: Client, name: str, items: int) -> None:
        self.cluster, self.client, self.name, self.items = cluster, client, name, items
        self.cpu, self.began, self.memory = cluster.cpu(), time.time(), 0.0

    def until(self, is_done: Callable[[], bool]) -> dict[str, float]:
        told = self.began
        while not is_done():
            time.sleep(0.2)
            self.memory = max(self.memory, self.cluster.memory_mb())
            if time.time() - told >= TELL_SECONDS:
                told = time.time()
                print(f"  {self.name}: {told - self.began:.0f} s, backup {self.memory:.0f} MB, free disk "
                      f"{shutil.disk_usage(self.cluster.data).free / 1e9:.0f} GB", flush=True)
        return self.end()

    def end(self) -> dict[str, float]:
        ended = time.time()
        seconds, cpu = ended - self.began, self.cluster.cpu()
        cpu.subtract(self.cpu)
        p99 = self.client.p99_ms(self.began, ended)
        rate = self.items / seconds
        used = ", ".join(f"{daemon} {spent:.1f}" for daemon, spent in cpu.most_common() if spent >= 0.05)
        done = f"{rate:,.0f} | {rate * ITEM_BYTES / 1e6:.1f}" if self.items else "- | -"
        print(f"| {self.name} | {seconds:.1f} | {done} | {used} | {self.memory:.0f} | {p99['get']:.1f}; {p99['put']:.1f} |", flush=True)
        return p99


def run_import(cluster: Cluster, client: Client, name: str, table: str, bucket: str, prefix: str, compression: str, items: int) -> None:
    phase = Phase(cluster, client, name, items)
    arn = cluster.db.import_table(S3BucketSource={"S3Bucket": bucket, "S3KeyPrefix": prefix}, InputFormat="DYNAMODB_JSON", InputCompressionType=compression,
                                  TableCreationParameters={"TableName": table, **TABLE})["ImportTableDescription"]["ImportArn"]
    done: dict[str, Any] = {}

    def is_done() -> bool:
        done.update(cluster.db.describe_import(ImportArn=arn)["ImportTableDescription"])
        return bool(done["ImportStatus"] != "IN_PROGRESS")
    phase.until(is_done)
    if done["ImportStatus"] != "COMPLETED" or done["ImportedItemCount"] != items:
        sys.exit(f"{name}: {done}")
    cluster.db.get_waiter("table_exists").wait(TableName=table, WaiterConfig={"Delay": 1, "MaxAttempts": 60})


def run_export(cluster: Cluster, client: Client, items: int) -> str:
    """Export the table and return the directory of the data files."""
    phase = Phase(cluster, client, "export", items)
    arn = cluster.db.export_table_to_point_in_time(TableArn=cluster.db.describe_table(TableName="first")["Table"]["TableArn"],
                                                   S3Bucket="exports")["ExportDescription"]["ExportArn"]
    done: dict[str, Any] = {}

    def is_done() -> bool:
        done.update(cluster.db.describe_export(ExportArn=arn)["ExportDescription"])
        return bool(done["ExportStatus"] != "IN_PROGRESS")
    phase.until(is_done)
    if done["ExportStatus"] != "COMPLETED" or done["ItemCount"] != items:
        sys.exit(f"export: {done}")
    return str(done["ExportManifest"]).rsplit("/", 1)[0] + "/data/"


def delete(cluster: Cluster, table: str) -> None:
    cluster.db.delete_table(TableName=table)
    cluster.db.get_waiter("table_not_exists").wait(TableName=table, WaiterConfig={"Delay": 1, "MaxAttempts": 300})


def run_restore(cluster: Cluster, client: Client, items: int, quiet: int) -> bool:
    """Restore the table. Return True if it is complete and the other table's latency stayed within RATIO_MAX."""
    before = Phase(cluster, client, "nothing", 0)
    until = time.time() + quiet
    at = int(before.began)
    quiet_ms = before.until(lambda: time.time() >= until and cluster.restorable("first") >= at)
    phase = Phase(cluster, client, "restore", items)
    cluster.db.restore_table_to_point_in_time(SourceTableName="first", TargetTableName="restored", RestoreDateTime=at)
    during_ms = phase.until(lambda: cluster.status("restored") == "ACTIVE")
    logged = (cluster.data / "log/backup-a.log").read_text().count(f'"table restored" table=restored from=first items={items} ')
    ratios = {op: during_ms[op] / quiet_ms[op] for op in quiet_ms}
    print("p99 during the restore, relative to before: " + ", ".join(f"{op} {ratio:.2f}" for op, ratio in ratios.items()))
    if logged != 1:
        print("the restored table has the wrong number of items")
    return logged == 1 and not max(ratios.values()) > RATIO_MAX  # the ratios are NaN if the client is disabled


def main() -> int:
    args = arguments()
    build = args.build.resolve()
    data = pathlib.Path(tempfile.mkdtemp(prefix="restore-", dir=os.environ.get("TERCET_BENCH_DIR")))
    source = data / "buckets/source"
    source.mkdir(parents=True)
    os.environ.update(TERCET_BUCKETS=f"dir:{data}/buckets", TERCET_ACCOUNT_UNITS_MAX="1000000000")
    subprocess.run([build / "bench/bench_items", source, str(args.items), str(ITEM_BYTES)], check=True)
    cluster = Cluster(build, data)
    client = None
    try:
        client = Client(cluster, args.rate)
        print(f"{args.items:,} items of {ITEM_BYTES} bytes, with {args.rate} reads and as many writes per second on another table\n\n"
              "| | seconds | items/s | MB/s | CPU seconds | tercet-backup, MB | client reads; writes, p99 ms |\n|---|---|---|---|---|---|---|", flush=True)
        run_import(cluster, client, "import", "first", "source", "", "NONE", args.items)
        shutil.rmtree(source)
        cluster.db.update_continuous_backups(TableName="first", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        exported = run_export(cluster, client, args.items)
        if args.again:
            run_import(cluster, client, "import of the export", "second", "exports", exported, "GZIP", args.items)
            delete(cluster, "second")
        good = run_restore(cluster, client, args.items, args.quiet)
    finally:
        if client:
            client.stop()
        if not args.keep:
            cluster.tercet("down")
            shutil.rmtree(data)
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
