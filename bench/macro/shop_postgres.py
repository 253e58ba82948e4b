"""PostgreSQL as the durable peer of shop.py: a primary and two standbys, of which one must sync each commit. pgbench sends prepared statements.

An order is a jsonb document, which the client sends and receives as text. The indexes are on generated columns, so that an update that changes no
index key can skip them. In place of a stream, the log is written at the logical level with complete old rows. pgbench cannot generate documents, so
it sends the same ones each time, and the statement replaces their indexed fields.
"""
import collections
import contextlib
import json
import os
import pathlib
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import orders
from orders import DEPOTS, PER_CUSTOMER, Json
from streams_cluster import wait_for

USER = "postgres" if os.geteuid() == 0 else None  # the server refuses to run as root
WARM_UP_S = 1
SETTINGS = """
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
shared_buffers = 256MB  # the cache of a local Tercet storage node
max_wal_size = 4GB
wal_keep_size = 1GB
wal_level = logical
synchronous_commit = on
synchronous_standby_names = 'ANY 1 (*)'
default_toast_compression = lz4
random_page_cost = 1.1
plan_cache_mode = force_generic_plan
jit = off
"""
SCHEMA = f"""
CREATE TABLE plain (pk text, sk text, doc jsonb NOT NULL, PRIMARY KEY (pk, sk)) WITH (fillfactor = 80);
CREATE TABLE shop (LIKE plain INCLUDING ALL, depot text GENERATED ALWAYS AS (doc->>'depot') STORED,
    placed bigint GENERATED ALWAYS AS ((doc->'placed')::bigint) STORED, ref text GENERATED ALWAYS AS (doc->>'ref') STORED) WITH (fillfactor = 80);
CREATE INDEX ON shop (depot, placed);
CREATE INDEX ON shop (ref) INCLUDE (pk, sk);
ALTER TABLE shop REPLICA IDENTITY FULL;
CREATE FUNCTION pk_of(i int) RETURNS text IMMUTABLE RETURN 'CUSTOMER#' || (i / {PER_CUSTOMER})::text;
CREATE FUNCTION sk_of(i int) RETURNS text IMMUTABLE RETURN 'ORDER#' || lpad((i % {PER_CUSTOMER})::text, 4, '0');
CREATE FUNCTION index_keys(r int) RETURNS jsonb STABLE
    RETURN jsonb_build_object('depot', 'DEPOT#' || (r % {DEPOTS})::text, 'placed', r, 'ref', rpad(to_hex(r), 24, '0'));
"""
SELECT = "SELECT pk, sk, doc FROM shop"
UPSERT = "ON CONFLICT (pk, sk) DO UPDATE SET doc = excluded.doc;"
UPDATE = ("UPDATE shop SET doc = doc || jsonb_build_object('note', :note::text, 'version', (doc->'version')::int + 1) "
          "WHERE pk = pk_of({0}) AND sk = sk_of({0});\n")
VARIABLES = "\\set i random(0, :items - 1)\n\\set r random(0, 999999999)\n"
# As in the requests to Tercet, concurrent batches and transactions do not share rows.
OWN_ROWS = "\\set share :items / :connections\n\\set i :client_id * :share + random(0, :share - 1 - {0} * (:share / 50))\n\\set step :share / 50\n"
SCRIPTS = {
    "get": f"{SELECT} WHERE pk = pk_of(:i) AND sk = sk_of(:i);",
    "query-50": f"{SELECT} WHERE pk = pk_of(:i) ORDER BY sk;",
    "query-index-20": f"{SELECT} WHERE depot = 'DEPOT#' || (:r % {DEPOTS})::text ORDER BY placed DESC LIMIT 20;",
    "batch-get-100": f"SELECT found.* FROM generate_series(0, 99) n, LATERAL ({SELECT} "
                     "WHERE pk = pk_of((:i + 97 * n) % :items) AND sk = sk_of((:i + 97 * n) % :items) LIMIT 1) found;",
    "scan-1mb": f"{SELECT} LIMIT :page;",
    "put-plain": f"INSERT INTO plain VALUES (pk_of(:i), sk_of(:i), :order::jsonb) {UPSERT}",
    "put": f"\\set i :i % :rewritten\nINSERT INTO shop VALUES (pk_of(:i), sk_of(:i), :order::jsonb || index_keys(:r)) {UPSERT}",
    "update": UPDATE.format(":i"),
    "update-one-item": UPDATE.format(0),
    "batch-write-25": OWN_ROWS.format(25) + "INSERT INTO shop SELECT pk_of(:i + :step * n::int), sk_of(:i + :step * n::int), "
                      f"doc || index_keys((:r * n % 1000000007)::int) FROM jsonb_array_elements(:batch::jsonb) WITH ORDINALITY AS batch(doc, n) {UPSERT}",
    "transact-3": OWN_ROWS.format(20) + "\\startpipeline\nBEGIN;\n" + "".join(UPDATE.format(f":i + :step * {n}") for n in (0, 10, 20))
                  + "COMMIT;\n\\endpipeline",
    "put-100kb": f"\\set i :i % :large_items\nINSERT INTO plain VALUES (pk_of(:i), sk_of(:i), :large::jsonb) {UPSERT}",
}


def untyped(value: Json) -> object:
    (kind, content), = value.items()
    if kind == "M":
        return {name: untyped(each) for name, each in content.items()}
    if kind == "L":
        return [untyped(each) for each in content]
    return json.loads(content) if kind == "N" else content


def document(item: Json) -> str:
    return json.dumps({name: untyped(value) for name, value in item.items() if name not in ("pk", "sk")})


def debian_programs() -> pathlib.Path:
    installed = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/pgbench"))
    if not installed:
        sys.exit("PostgreSQL is not installed; run `apt-get install postgresql`, or pass --no-postgres")
    return installed[-1].parent


class Postgres:
    def __init__(self, programs: pathlib.Path, folder: pathlib.Path, port: int) -> None:
        self.programs, self.folder, self.port = programs, folder, port
        self.name = f"PostgreSQL {self.programs.parent.name}"
        self.env = {"PGHOST": "127.0.0.1", "PGPORT": str(port), "PGUSER": "bench", "PGDATABASE": "postgres", "PGPASSWORD": secrets.token_hex()}
        self.servers: dict[str, subprocess.Popen[str]] = {}

    def spawn(self, program: str, *args: object) -> subprocess.Popen[str]:
        # A server gets its own session, like Tercet's daemons, so that it does not share the load generator's CPU allocation.
        with open(self.folder / "log", "a") as log:
            return subprocess.Popen([self.programs / program, *map(str, args)], cwd=self.folder, env=self.env, user=USER, text=True,
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, start_new_session=program == "postgres")

    def output_of(self, process: subprocess.Popen[str], text: str | None = None) -> str:
        output = process.communicate(text)[0]
        if process.returncode:
            sys.exit(f"PostgreSQL failed:\n{(self.folder / 'log').read_text()[-1500:]}")
        return output.strip()

    def sql(self, text: str) -> str:
        return self.output_of(self.spawn("psql", "-XAtq", "-v", "ON_ERROR_STOP=1"), text)

    def start(self, settings: str) -> None:
        (self.folder / "password").write_text(self.env["PGPASSWORD"])
        self.output_of(self.spawn("initdb", "primary", "--username=bench", "--auth=md5", "--pwfile=password", "--locale=C", "--encoding=UTF8",
                                  "--data-checksums", "--no-sync"))
        (self.folder / "primary/postgresql.conf").write_text(settings)
        self.servers["primary"] = self.spawn("postgres", "-D", "primary")
        wait_for("PostgreSQL", lambda: self.spawn("pg_isready").wait() == 0)

    def start_standbys(self) -> None:
        for i, name in enumerate(("standby-a", "standby-b"), 1):
            self.output_of(self.spawn("pg_basebackup", "-D", name, "--write-recovery-conf", "--checkpoint=fast", "--no-sync"))
            self.servers[name] = self.spawn("postgres", "-D", name, "-p", self.port + i)
        wait_for("the standbys", self.has_standbys)

    def has_standbys(self) -> bool:
        return self.sql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'") == "2"

    def fill(self, items: list[Json]) -> None:
        rows = "".join(f"{item['pk']['S']}\t{item['sk']['S']}\t{document(item)}\n" for item in items)
        self.sql(f"{SCHEMA}COPY shop (pk, sk, doc) FROM STDIN;\n{rows}\\.\nVACUUM ANALYZE shop;")

    def cpu_us(self) -> collections.Counter[str]:
        """Return the CPU time of the primary and of the standbys, including processes that have exited."""
        kinds = {str(server.pid): name.split("-")[0] for name, server in self.servers.items()}
        used = collections.Counter[str]()
        for path in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                fields = (path / "stat").read_text().rpartition(")")[2].split()
                if kind := kinds.get(path.name) or kinds.get(fields[1]):
                    exited_s = (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
                    used[kind] += round(1e6 * (exited_s + time.clock_gettime(~int(path.name) << 3 | 2)))
        return used

    def measure(self, operation: str, seconds: int, sizes: dict[str, int], writes: bool) -> tuple[list[float], float, collections.Counter[str]]:
        """Return the latencies in ms, the seconds and the CPU time of a run. These exclude connecting, but the CPU time includes a vacuum after writes."""
        (self.folder / "script").write_text(f"{VARIABLES}{SCRIPTS[operation]}\n")
        values = {**sizes, "order": document(orders.order(0)), "note": orders.text(120)["S"], "large": document({"body": orders.text(100_000)}),
                  "batch": f"[{','.join(document(orders.order(i)) for i in range(25))}]"}
        load = self.spawn("pgbench", "--no-vacuum", "--protocol=prepared", "--file=script", "--log", "--client", sizes["connections"],
                          "--time", WARM_UP_S + seconds, *(f"--define={name}={value}" for name, value in values.items()))
        time.sleep(WARM_UP_S)
        before, began = self.cpu_us(), time.time()
        self.output_of(load)
        if writes:
            self.sql("VACUUM shop, plain")
        wait_for("the standbys", lambda: self.sql("SELECT count(*) FROM pg_stat_replication WHERE replay_lsn >= pg_current_wal_flush_lsn()") == "2")
        rows = map(str.split, (self.folder / f"pgbench_log.{load.pid}").read_text().splitlines())
        responses = [(int(second) + int(fraction) / 1e6, int(us) / 1000) for _, _, us, _, second, fraction in rows]
        return [ms for at, ms in responses if at > began], max(responses)[0] - began, self.cpu_us() - before


@contextlib.contextmanager
def running_postgres(port: int, programs: pathlib.Path | None = None, settings: str = SETTINGS, replicated: bool = True) -> Iterator[Postgres]:
    with tempfile.TemporaryDirectory(prefix="tercet-bench-", dir=os.environ.get("TERCET_BENCH_DIR", "/var/tmp")) as folder:
        postgres = Postgres(programs or debian_programs(), pathlib.Path(folder), port)
        if USER:
            shutil.chown(folder, USER)
        try:
            postgres.start(settings)
            if replicated:
                postgres.start_standbys()
            yield postgres
        finally:
            for server in postgres.servers.values():
                server.send_signal(signal.SIGQUIT)
                server.wait()
