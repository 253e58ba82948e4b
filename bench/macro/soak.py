#!/usr/bin/env python3
"""Run a constant, modest load for an hour, and check that latency, memory, open files and disk use stay flat.

Two encrypted regions share a global table of 5,000 orders with two indexes and a stream, which is consumed. Clients send reads, writes, batches, scans,
transactions and PartiQL, and put items that expire. In each cycle, the table is scrubbed, backed up, exported, and restored from the
backup and to a point in time. Another table is created, indexed and deleted. A table under load is split and merged: the orders in the
first two cycles, and then the expiring items. Caches are small and retention is short, so that both fill early.

Each cycle yields one point of each series: a percentile of its latencies, or the mean of its samples. The time after the warm-up is divided into
thirds. A series is flat if its median in the last third exceeds that in the first by at most:

  p50 of each operation     50 % plus 0.5 ms       memory of each daemon        10 % plus 4 MiB
  p99 of each operation     100 % plus 5 ms        open files of each daemon    10 % plus 4
  disk use per live byte    15 %

Memory excludes the pages of program files, whose eviction would hide growth.
Live bytes are the sizes of the permanent tables and indexes in both regions. The warm-up must last 30 minutes, because the first index
tombstones expire then, and because a bundle is needed for almost as long.

The exit status is 1 if a series is not flat, a request or task fails, a daemon exits, or a scrub finds damage. None of these ends the run, but Ctrl-C
does. The plot and the daemons' logs are saved next to the samples.

TERCET_BENCH_PORT: first port of the clusters; TERCET_BENCH_DIR: their data directory.
"""
import argparse
import collections
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import sys
import time
from functools import partial

from orders import Json, percentile
from regions import NAMES, Region
from soak_load import REQUESTS, Load, failure_of
from soak_report import report
from streams import PORT
from streams_cluster import running_cluster

SAMPLES_PER_CYCLE = 12
SIZES = {"CACHE": "8M", "WAL_CACHE": "4M", "WAL_SEGMENT": "16M", "BUNDLE_HOLD": "4M", "SNAPSHOT": "64K"}  # storage raises its cache to 64M
# Durations, in cycles.
PERIODS = {"SHARD_AGE": 0.5, "RETENTION": 0.5, "CHECK_INTERVAL": 0.125, "ARCHIVE_RETENTION": 0.5, "TRIM_DELAY": 0.5, "DELETED_RETENTION": 0.5,
           "QUICK_INTERVAL": 0.5, "DEEP_INTERVAL": 0.5, "VERIFY_INTERVAL": 2, "CHECKPOINT_INTERVAL": 0.25, "COUNT_INTERVAL": 0.125}
TOTALS = {"expired items": "storage_expired_total", "deep scrubs": 'scrubber_groups_total{depth="deep"}',
          "trimmed archive objects": "scrubber_archive_deleted_total"}


def metric(regions: list[Region], name: str) -> int:
    pages = [region.admin_page(node, "/metrics") for region in regions for node in region.daemons if node.startswith(name.split("_")[0])]
    return sum(int(value) for page in pages for value in re.findall(rf"^tercet_{re.escape(name)}\S* (\d+)", page, re.M))


def sample_daemons(load: Load, sample: Json) -> None:
    sample.update(memory_mib={}, files={})
    for region in load.regions:
        for node, daemon in region.daemons.items():
            name, process = f"{region.name}/{node}", pathlib.Path(f"/proc/{daemon['pid']}")
            try:
                sample["memory_mib"][name] = round(int((process / "status").read_text().split("RssAnon:")[1].split()[0]) / 1024, 1)
                sample["files"][name] = len(os.listdir(process / "fd"))
            except (OSError, IndexError):
                sample["failures"].append(f"{name} has exited")
    sample["cpu_s"] = sum(region.cpu_us() for region in load.regions) / 1e6 + time.process_time()


def bytes_by_directory(data: str) -> collections.Counter[str]:
    """Return the disk use of the top two levels of both regions together, with keys such as "storage/wal" and "archive/"."""
    used = collections.Counter[str]()
    for folder, _, files in os.walk(data):
        top, below, *_ = [*os.path.relpath(folder, data).removeprefix(f"regions/{NAMES[1]}/").split("/"), ""]
        for file in files:
            with contextlib.suppress(FileNotFoundError):
                used[f"{top.split('-')[0]}/{below}"] += os.stat(f"{folder}/{file}").st_blocks * 512
    return used


def sample_disk(load: Load, sample: Json) -> None:
    first, second = load.regions
    used = sample["disk_bytes"] = bytes_by_directory(first.data)
    tables = [region.client().call("DescribeTable", TableName=name)["Table"] for region, name in ((first, "shop"), (second, "shop"), (first, "sessions"))]
    live = sample["live_bytes"] = sum(table["TableSizeBytes"] + sum(index["IndexSizeBytes"] for index in table.get("GlobalSecondaryIndexes", []))
                                      for table in tables)
    if all(table["TableSizeBytes"] for table in tables):  # a new table's size is not known yet
        stores, archive = (sum(size for name, size in used.items() if name.startswith(top)) for top in ("storage/", "archive/"))
        sample["stores"] = {"three replicas": (stores - used["storage/wal"]) / live, "three logs": used["storage/wal"] / live}
        sample["archive"] = {"without bundles": (archive - used["archive/bundles"]) / live, "bundles": used["archive/bundles"] / live}


def sample_totals(load: Load, sample: Json) -> None:
    sample["totals"] = {"stream records": load.consumer.records} | {label: metric(load.regions, name) for label, name in TOTALS.items()}
    if metric(load.regions, "scrubber_damaged_total") or metric(load.regions, "scrubber_regions_differing_groups"):
        sample["failures"].append("a scrub has found damage")


def print_progress(sample: Json, previous: Json) -> None:
    seconds, ms = sample["seconds"] - previous["seconds"], [each for name in REQUESTS for each in sample["ms"].get(name, [])]
    cores = (sample.get("cpu_s", 0) - previous.get("cpu_s", 0)) / seconds
    memory, files, stores, archive = (sum(sample.get(field, {}).values()) for field in ("memory_mib", "files", "stores", "archive"))
    print(f"{sample['seconds'] / 60:5.1f} min: {len(ms) / seconds:.0f} requests/s, p99 {percentile(ms, 99):.0f} ms, {cores:.2f} cores, {memory:,.0f} MiB, "
          f"{files} files, stores {stores:.1f}, archive {archive:.1f}, {len(sample['failures'])} failed", *sample["failures"][:2], sep="\n  ", flush=True)


def record(load: Load, args: argparse.Namespace) -> None:
    previous: Json = {"seconds": 0, "failures": []}
    sample_daemons(load, previous)
    began, period_s = time.monotonic(), args.cycle / SAMPLES_PER_CYCLE
    for i in range(round(args.minutes * 60 / period_s)):
        time.sleep(max(0, began + (i + 1) * period_s - time.monotonic()))
        sample = {"seconds": time.monotonic() - began, "cycle": i // SAMPLES_PER_CYCLE, **load.collect()}
        for part in (sample_daemons, sample_disk, sample_totals):
            if failure := failure_of(part.__name__, partial(part, load, sample)):
                sample["failures"].append(failure)
        with args.samples.open("a") as file:
            print(json.dumps(sample), file=file)
        print_progress(sample, previous)
        previous = sample


def save_logs(data: pathlib.Path, target: pathlib.Path) -> None:
    target.mkdir(exist_ok=True)
    for log in (*data.glob("log/*"), *data.glob("regions/*/log/*")):
        shutil.copy(log, target / "-".join(log.relative_to(data).parts))


def run(args: argparse.Namespace) -> None:
    os.environ.update({f"TERCET_{name}_BYTES": size for name, size in SIZES.items()})
    os.environ.update({f"TERCET_{name}_MS": f"{round(1000 * args.cycle * cycles)}ms" for name, cycles in PERIODS.items()})
    config = args.samples.with_suffix(".conf").resolve()  # a variable would also set autoadmin's option of the same name
    config.write_text(f"[scrubber]\nidle-interval-ms = {round(1000 * args.cycle)}ms\n")
    os.environ["TERCET_CONFIG"] = str(config)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with running_cluster(args.build, args.build / "bench/bench_load", PORT, "--regions", ",".join(NAMES), limited=True) as both:
        load = Load([Region(both, 0), Region(both, 1)])
        load.start(args.cycle)
        with contextlib.suppress(KeyboardInterrupt):
            record(load, args)
        load.stopping.set()
        save_logs(pathlib.Path(both.data), args.samples.with_suffix(".logs"))


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--minutes", type=float, default=60)
    p.add_argument("--warm-up", type=float, help="in minutes; default: half of the run")
    p.add_argument("--cycle", type=float, default=120, help="seconds for one cycle of tasks; retention and sampling are proportional to it")
    p.add_argument("--redraw", type=pathlib.Path, metavar="SAMPLES", help="only judge and plot these samples, even while their run continues")
    args = p.parse_args()
    args.samples = args.redraw or args.build / time.strftime("bench/soak-%Y%m%d-%H%M%S.jsonl")
    if not args.redraw:
        args.samples.parent.mkdir(exist_ok=True)
        args.samples.touch()
        print(f"saving samples in {args.samples}", flush=True)
        run(args)
    samples = [json.loads(line) for line in args.samples.read_text().split("\n")[:-1]]
    if not samples:
        sys.exit(f"{args.samples} has no samples")
    return int(not report(samples, args.warm_up, args.samples.with_suffix(".svg")))


if __name__ == "__main__":
    sys.exit(main())
