#!/usr/bin/env python3
"""Measure searches for the ten nearest vectors on a three-zone cluster, without a filter and with one that keeps 1 % of the items.

  recall  Scores and recall against NumPy, on Fashion-MNIST and on the demo's embeddings, before and after half of the items are replaced.
  peers   Load time and searches per second on Fashion-MNIST, in turns with pgvector and dynoxide. Needs micromamba and cargo.
  scale   Time and memory with each image in ten positions. It runs only on request, and needs about 30 GB of disk.

Partitions have no throughput limit, so a table and its index have one each. Tercet's load time lasts until all three copies of the index are complete
and a first search has returned. Each part writes BUILD/bench/vectors-PART.json, and peers draws vectors.png. The exit status is 1 if a target is missed.

TERCET_BENCH_PORT: first of 400 ports; TERCET_BENCH_DIR: the data directory. Variables such as TERCET_CACHE_BYTES reach the daemons.
"""
import argparse
import contextlib
import itertools
import pathlib
import re
import signal
import sys
import time
from collections.abc import Iterator, Sequence

import install
import vectors_api
import vectors_data
import vectors_postgres
from measure import Broken
from orders import Json
from programs import Dynoxide
from streams import PORT
from streams_cluster import Cluster, running_cluster
from vectors_api import TABLE, SearchVectors
from vectors_data import SHIFTS, Array, Data, Reference
from vectors_report import Report, case
from vectors_searches import Method, Searches
from vectors_table import wait_until_indexed

ROUTERS, POSTGRES_PORT, DYNOXIDE_PORT = [PORT, PORT + 1], PORT + 380, PORT + 390
FILTERS = (False, True)
RECALL_MIN, EXACT_FACTOR = 0.99, 5
QUIET_CORES, QUIET_WAIT_S = 0.15, 30

Rival = tuple[Method, float | None]  # with the factor by which Tercet must be faster, if there is a target


def running_tercet(args: argparse.Namespace, **settings: str) -> contextlib.AbstractContextManager[Cluster]:
    return running_cluster(args.build, args.build / "bench/bench_load", PORT, settings={"TERCET_PARTITION_READ_UNITS": "0", **settings})


def load_tercet(cluster: Cluster, data: Data, label: str, report: Report) -> float:
    vectors_api.create(PORT, data)
    cpu_us = cluster.cpu_us()
    items, began = vectors_api.write(ROUTERS, data, range(len(data.vectors)))
    written = time.monotonic()
    wait_until_indexed(cluster, TABLE)
    indexed = time.monotonic()
    vectors_api.search_once(PORT, data.queries[0])
    searched = time.monotonic()
    report.add_load(label, items, 3, searched - began, writes_s=written - began, index_lag_s=indexed - written, first_search_s=searched - indexed,
                    cpu_s=(cluster.cpu_us() - cpu_us) / 1e6)
    return searched - began


def settle(cluster: Cluster) -> None:
    """Let the compactions and uploads of a load finish, so that they do not slow down what is measured next."""
    for _ in range(QUIET_WAIT_S):
        before = cluster.cpu_us()
        time.sleep(1)
        if cluster.cpu_us() - before < QUIET_CORES * 1e6:
            return
    print(f"Tercet is still busy {QUIET_WAIT_S} s after its load")


def expect_right_answers(report: Report, rows: list[Json]) -> None:
    report.expect(f"{rows[0]['label']}: the lowest recall", min(row["recall"] for row in rows), RECALL_MIN)
    report.expect(f"{rows[0]['label']}: all scores equal NumPy's", not any(row["wrong_scores"] for row in rows), 1)


def check_answers(label: str, data: Data, reference: Reference, report: Report) -> None:
    """Run every query through the routers, which also makes the replicas build their codes."""
    rows = [Searches(SearchVectors(label, filtered, reference, data, ROUTERS), len(ROUTERS)).run_each_query().figures() for filtered in FILTERS]
    report.add_searches(rows)
    expect_right_answers(report, rows)


def take_turns(methods: Sequence[Method], connections: int, args: argparse.Namespace) -> list[Json]:
    """A method whose searches outlast their turn gets fewer turns."""
    runs = [Searches(method, connections) for method in methods]
    for i in range(args.rounds):
        for run in runs[::-1] if i % 2 else runs:
            if run.seconds < args.rounds * args.seconds:
                run.take_turn(args.seconds)
    return [run.figures() for run in runs]


def data_sets(args: argparse.Namespace) -> Iterator[tuple[Data, Array]]:
    if "images" in args.data:
        data = vectors_data.fashion(args.images, args.queries)
        yield data, vectors_data.shifted(data.vectors[1::2][::-1], SHIFTS[1])
    if "packages" in args.data:
        yield vectors_data.packages(args.packages, args.queries)


def recall(args: argparse.Namespace, report: Report) -> None:
    for data, replacements in data_sets(args):
        with running_tercet(args) as cluster:
            load_tercet(cluster, data, data.name, report)
            check_answers(data.name, data, Reference(data), report)
            replaced = data.with_odd_items(replacements)
            vectors_api.write(ROUTERS, replaced, range(1, len(data.vectors), 2))
            wait_until_indexed(cluster, TABLE)
            check_answers(f"{data.name}, half replaced", replaced, Reference(replaced), report)


@contextlib.contextmanager
def pgvector(args: argparse.Namespace, data: Data, reference: Reference, tercet_s: float, report: Report) -> Iterator[list[Rival]]:
    with vectors_postgres.running_pgvector(POSTGRES_PORT, args.pgvector_copies > 1) as postgres:
        copied_s, built_s = vectors_postgres.load(postgres, data)
        report.add_load("pgvector, exact", len(data.vectors), args.pgvector_copies, copied_s)
        report.add_load("pgvector, HNSW", len(data.vectors), args.pgvector_copies, built_s)
        report.expect("Load rate relative to pgvector, HNSW", built_s / tercet_s, 1)
        rivals: list[Rival] = []
        for filtered in FILTERS:
            rivals += [(scan, EXACT_FACTOR) for scan in vectors_postgres.scans(postgres, data, reference, filtered)]
            rivals.append((vectors_postgres.hnsw(postgres, data, reference, filtered, RECALL_MIN), 1 if filtered else None))
        yield [*rivals, (vectors_postgres.btree(postgres, data, reference), None)]


@contextlib.contextmanager
def dynoxide(args: argparse.Namespace, data: Data, folder: pathlib.Path, report: Report) -> Iterator[list[Rival]]:
    program = Dynoxide(args.build)
    program.install()
    try:
        program.start(folder, DYNOXIDE_PORT)
        vectors_api.create(DYNOXIDE_PORT, data)
        items, began = vectors_api.write([DYNOXIDE_PORT], data, range(len(data.vectors)), args.dynoxide_seconds)
        report.add_load("dynoxide", items, 1, time.monotonic() - began)
        label, reference = "dynoxide, exact" + (f", only {items:,} items" if items < len(data.vectors) else ""), Reference(data.first(items))
        yield [(SearchVectors(label, filtered, reference, data, [DYNOXIDE_PORT]), EXACT_FACTOR) for filtered in FILTERS]
    finally:
        program.stop()


def peers(args: argparse.Namespace, report: Report) -> None:
    data = vectors_data.fashion(args.images, args.queries)
    reference = Reference(data)
    with running_tercet(args) as cluster, contextlib.ExitStack() as stack:
        tercet_s = load_tercet(cluster, data, "Tercet", report)
        settle(cluster)
        rivals: list[Rival] = []
        if "pgvector" in args.peers:
            rivals += stack.enter_context(pgvector(args, data, reference, tercet_s, report))
        if "dynoxide" in args.peers:
            rivals += stack.enter_context(dynoxide(args, data, pathlib.Path(cluster.data, "dynoxide"), report))
        for filtered in FILTERS:
            tercet = SearchVectors("Tercet", filtered, reference, data, ROUTERS)
            Searches(tercet, len(ROUTERS)).run_each_query()  # each replica builds its own codes
            others = [(method, factor) for method, factor in rivals if method.filtered == filtered]
            for connections in args.connections:
                rows = take_turns([tercet, *(method for method, _ in others)], connections, args)
                report.add_searches(rows)
                for row, (_, factor) in zip(rows[1:], others):
                    report.expect(f"Search rate relative to {row['label']}; {case(row)}", rows[0]["rate"] / row["rate"], factor)
    expect_right_answers(report, [row for row in report.searches if row["label"] == "Tercet"])
    report.draw(args.build / "bench/vectors.png")


def record_memory(cluster: Cluster, items: int, report: Report) -> None:
    for node, daemon in cluster.daemons.items():
        if node.startswith("storage"):
            codes = re.findall(r"^tercet_storage_memory_vector_bytes\S* (\d+)", cluster.admin_page(node, "/metrics"), re.M)
            anonymous_kb, = re.findall(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{daemon['pid']}/status").read_text())
            report.add_memory(items, node, sum(map(int, codes)), 1024 * int(anonymous_kb))


def scale(args: argparse.Namespace, report: Report) -> None:
    for times in args.times:
        data = vectors_data.fashion(args.images, args.queries, times)
        label, reference = f"{len(data.vectors):,} images", Reference(data)
        with running_tercet(args, TERCET_VECTOR_CACHE_BYTES=args.vector_cache_bytes) as cluster:
            load_tercet(cluster, data, label, report)
            check_answers(f"{label}, warming up", data, reference, report)
            settle(cluster)
            methods = [SearchVectors(label, filtered, reference, data, ROUTERS) for filtered in FILTERS]
            rows = list(itertools.chain.from_iterable(take_turns(methods, connections, args) for connections in args.connections))
            report.add_searches(rows)
            expect_right_answers(report, rows)
            record_memory(cluster, len(data.vectors), report)


PARTS = {"recall": recall, "peers": peers, "scale": scale}


def arguments() -> argparse.Namespace:
    p = argparse.ArgumentParser(prog="./dev bench vectors", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path, help=argparse.SUPPRESS)
    p.add_argument("--only", nargs="+", choices=PARTS, default=["recall", "peers"], metavar="PART", help="%(choices)s (default: recall peers)")
    p.add_argument("--images", type=int, default=60_000, help="items from Fashion-MNIST (default: all %(default)s)")
    p.add_argument("--queries", type=int, default=200, help="distinct queries (default %(default)s)")
    p.add_argument("--connections", type=int, nargs="+", default=[1, 4], choices=range(1, 33), metavar="N", help="each is reported separately (default: 1 4)")
    p.add_argument("--rounds", type=int, default=3, help="turns of each system (default %(default)s)")
    p.add_argument("--seconds", type=float, default=1, help="length of a turn (default %(default)s)")
    group = p.add_argument_group("recall")
    group.add_argument("--data", nargs="+", choices=["images", "packages"], default=["images", "packages"])
    group.add_argument("--packages", type=int, default=20_000, help="embeddings, of which a third are replacements (default %(default)s)")
    group = p.add_argument_group("peers")
    group.add_argument("--peers", nargs="*", choices=["pgvector", "dynoxide"], default=["pgvector", "dynoxide"])
    group.add_argument("--pgvector-copies", type=int, choices=[1, 3], default=1, help="with 3, one of two standbys syncs each commit (default 1)")
    group.add_argument("--dynoxide-seconds", type=float, default=45, help="dynoxide searches only the items that it loads in this time (default %(default)s)")
    group = p.add_argument_group("scale")
    group.add_argument("--times", type=int, nargs="+", choices=range(1, len(SHIFTS) + 1), default=[1, 10], metavar="N", help="sizes (default: 1 10)")
    group.add_argument("--vector-cache-bytes", default="1G", help="of each storage node (default %(default)s)")
    args = p.parse_args()
    if min(args.queries, args.rounds, args.seconds, args.dynoxide_seconds) <= 0 or min(args.images, args.packages - args.queries) < 1000:
        p.error("all numbers must be positive, and a data set needs at least 1,000 vectors besides the queries")
    return args


def main() -> int:
    args, passed = arguments(), True
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that everything is stopped and removed
    for part in args.only:
        print(f"== {part}", flush=True)
        report = Report(vars(args))
        try:
            PARTS[part](args, report)
        except (install.Missing, Broken) as e:
            sys.exit(f"{part}: a peer or a data set is unavailable: {e}")
        passed &= report.finish(args.build / f"bench/vectors-{part}.json")
    return int(not passed)


if __name__ == "__main__":
    sys.exit(main())
