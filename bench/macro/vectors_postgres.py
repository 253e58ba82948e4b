"""pgvector as a peer in vectors.py. Its table and graph fit into memory, vectors are stored inline, and statements are prepared and binary."""
import contextlib
import dataclasses
import os
import pathlib
import struct
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import psycopg

import install
from measure import CORES
from shop_postgres import Postgres, running_postgres
from vectors_data import Array, Data, Hits, Reference
from vectors_searches import Method, Send
from vectors_table import TAGS, TOP

VERSION = "0.8.1"
WARM_UP_S = 0.3
SETTINGS = f"""
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
max_connections = 300
shared_buffers = 2GB
maintenance_work_mem = 1GB
work_mem = 64MB
max_wal_size = 4GB
max_worker_processes = {CORES + 8}
max_parallel_workers = {CORES + 8}
max_parallel_maintenance_workers = {CORES}
max_parallel_workers_per_gather = 0
plan_cache_mode = force_generic_plan
jit = off
"""
REPLICATED = "wal_keep_size = 1GB\nsynchronous_standby_names = 'ANY 1 (*)'\n"
COPY_HEADER, COPY_TRAILER = b"PGCOPY\n\xff\r\n\0" + bytes(8), b"\xff\xff"
EF_SEARCH = [*range(TOP, 20), *range(20, 40, 2), *range(40, 100, 10), 100, 125, 150, 200, 300, 500, 1000]
SEQUENTIAL = {"enable_indexscan": "off", "enable_bitmapscan": "off"}
PARALLEL = {**SEQUENTIAL, "max_parallel_workers_per_gather": max(CORES - 1, 1), "parallel_setup_cost": 0, "parallel_tuple_cost": 0,
            "min_parallel_table_scan_size": 0}
ITERATIVE = {"hnsw.iterative_scan": "relaxed_order", "hnsw.max_scan_tuples": 1_000_000}


@contextlib.contextmanager
def running_pgvector(port: int, replicated: bool) -> Iterator[Postgres]:
    # The server's user may be unable to read the peers' cache, and an environment cannot be moved. micromamba caches the packages.
    with tempfile.TemporaryDirectory(prefix="tercet-bench-", dir="/var/tmp") as folder:
        os.chmod(folder, 0o755)
        install.call("micromamba", "create", "-q", "-y", "-p", f"{folder}/env", "--override-channels", "-c", "conda-forge", f"pgvector={VERSION}",
                     "postgresql=18")
        with running_postgres(port, pathlib.Path(folder, "env/bin"), SETTINGS + (REPLICATED if replicated else ""), replicated) as postgres:
            yield postgres


def session(postgres: Postgres) -> Any:
    return psycopg.connect(host="127.0.0.1", port=postgres.port, user="bench", dbname="postgres", password=postgres.env["PGPASSWORD"], autocommit=True)


def binary(vector: Array) -> bytes:
    return struct.pack(">hh", len(vector), 0) + bytes(vector.astype(">f4"))


def load(postgres: Postgres, data: Data) -> tuple[float, float]:
    """Return the seconds until the rows are stored, and until the graph is built too. The B-tree on the tags and the vacuum are not timed."""
    rows = [struct.pack(">h5i", 3, 4, i, 4, data.tags[i], len(vector)) + vector for i, vector in enumerate(map(binary, data.vectors))]
    content = b"".join([COPY_HEADER, *rows, COPY_TRAILER])
    with session(postgres) as db:
        db.execute(f"CREATE EXTENSION vector; CREATE TABLE items (id int PRIMARY KEY, tag int, v vector({data.vectors.shape[1]}) STORAGE PLAIN)")
        began = time.monotonic()
        with db.cursor().copy("COPY items FROM STDIN (FORMAT binary)") as copy:
            copy.write(content)
        copied = time.monotonic()
        db.execute("CREATE INDEX graph ON items USING hnsw (v vector_l2_ops) WITH (m = 16, ef_construction = 64)")
        built = time.monotonic()
        for statement in ("CREATE INDEX tags ON items (tag)", "VACUUM ANALYZE items", "CHECKPOINT", "CREATE EXTENSION pg_prewarm",
                          "SELECT pg_prewarm('items'), pg_prewarm('graph'), pg_prewarm('tags')"):
            db.execute(statement)
    return copied - began, built - began


@dataclasses.dataclass
class Select(Method):
    data: Data
    postgres: Postgres
    settings: dict[str, Any]
    plan: str  # what EXPLAIN must show
    score: str = "v <-> $1"

    def __post_init__(self) -> None:
        self.parameters = [[binary(vector), struct.pack(">i", q % TAGS)] for q, vector in enumerate(self.data.queries)]
        self.sessions: dict[int, Any] = {}  # kept between turns, because a new backend is slow until it has mapped the shared buffers

    def prepare(self) -> Any:
        db = session(self.postgres)
        db.execute("LOAD 'vector';" + "".join(f"SET {name} = {value};" for name, value in self.settings.items()))
        db.execute(f"PREPARE search (vector, int) AS SELECT id, {self.score} FROM items {'WHERE tag = $2' if self.filtered else ''} ORDER BY 2 LIMIT {TOP}")
        plan = "\n".join(line for line, in db.execute(f"EXPLAIN EXECUTE search('{self.data.queries[0].tolist()}', 0)"))
        if self.plan not in plan:
            sys.exit(f"{self.label}: the plan lacks {self.plan!r}:\n{plan}")
        return db

    @contextlib.contextmanager
    def connect(self, number: int) -> Iterator[Send]:
        def send(query: int) -> Any:
            result = connection.exec_prepared(b"search", self.parameters[query], [1, 1], 1)
            if result.status != psycopg.pq.ExecStatus.TUPLES_OK:
                sys.exit(f"{self.label}: {result.error_message.decode()}")
            return result

        is_new = number not in self.sessions
        if is_new:
            self.sessions[number] = self.prepare()
        connection = self.sessions[number].pgconn
        deadline = time.monotonic() + WARM_UP_S
        for query in range(self.queries if is_new else 0):
            if time.monotonic() < deadline:
                send(query)
        yield send

    def parse(self, response: Any) -> Hits:
        hits = [struct.unpack(">id", response.get_value(row, 0) + response.get_value(row, 1)) for row in range(response.ntuples)]
        return sorted(hits, key=lambda hit: hit[1])  # an iterative scan leaves this to the client

    def reaches(self, recall: float) -> bool:
        """Run the queries, and stop as soon as too many hits are missing."""
        missed = 0.0
        with self.connect(0) as send:
            for query in range(self.queries):
                missed += 1 - self.reference.recall(query, self.filtered, self.parse(send(query)))
                if round(1 - missed / self.queries, 6) < recall:
                    return False
        return True


def scans(postgres: Postgres, data: Data, reference: Reference, filtered: bool) -> list[Select]:
    return [Select("pgvector, exact", filtered, reference, data, postgres, SEQUENTIAL, "->  Seq Scan"),
            Select("pgvector, exact, parallel", filtered, reference, data, postgres, PARALLEL, "Parallel Seq Scan")]


def btree(postgres: Postgres, data: Data, reference: Reference) -> Select:
    # Adding zero keeps the planner from using the graph.
    return Select("pgvector, exact, B-tree on the tag", True, reference, data, postgres, {"enable_seqscan": "off"}, " tags ", "(v <-> $1) + 0")


def hnsw(postgres: Postgres, data: Data, reference: Reference, filtered: bool, recall: float) -> Select:
    """Return the search with the smallest ef_search that reaches the recall on these very queries."""
    for ef in EF_SEARCH:
        settings = {"enable_sort": "off", "hnsw.ef_search": ef, **(ITERATIVE if filtered else {})}
        method = Select(f"pgvector, HNSW, ef_search {ef}", filtered, reference, data, postgres, settings, "Index Scan using graph")
        if method.reaches(recall):
            return method
        method.sessions[0].close()
    sys.exit(f"pgvector's HNSW does not reach a recall of {recall}")
