#!/usr/bin/env bash
# ./dev bench [BENCHMARK]: runs a benchmark. Each figure is printed next to a baseline from the same run.
#   macro              operations on a local cluster
#   micro              the microbenchmarks in bench/micro
#   compare OLD_BUILD  CPU per operation of this build and of another (a directory that contains bin/)
#   node-lost          a storage node is killed under load; prints figures and draws a plot
#   idle-groups        the cost of 10,000 idle groups; prints figures and draws a plot
#   idle-requests [OLD] the monthly object store requests of an idle cluster
#   busy-restart       10,000 idle tables are restarted alongside busy loops
#   memory             a table grows far beyond a node's memory
#   create             the time to create a table
#   local-start        the time until one test cluster is ready and its memory, and the same for eight
#   test-mode [OLD]    a test cluster: a cycle of create, put and delete, a reset, and growth over 10,000 cycles
#   saturation         YCSB workloads at 10 to 80 % of the machine's peak throughput
#   traffic            admission control, and how tables adapt to their load
#   encryption         the CPU cost of a PutItem with and without encryption at rest
#   checksums          the share of CPU time that the checksums of items take; needs perf
#   transactions       the cost of transactions compared with PutItem and GetItem
#   partiql            the CPU cost of a key lookup through PartiQL compared with GetItem
#   policies           the CPU cost of a GetItem by an IAM user and by a role session compared with the root user
#   restore            imports, exports and restores, and their effect on other tables
#   restore-rate [OLD] the rate of a table restore, and its memory at ten times the data
#   streams [OLD]      the delay of records, the CPU cost of a stream and its consumers, and catching up from the archive
#   migrate            tercet migrate: the copy compared with an import, the lag, the write pause, and memory at ten times the data
#   regions            global tables: replication latency, a link at the full write rate, and a backfill under writes
#   cold-reads [OLD]   a cached table beside tables that are read from a slow disk
#   growth             bytes written, disk space and latency while a table outgrows the cache; draws a plot
#   scrub              the cost of deep scrubs per stored and per written byte
#   low-load [OLD]     system calls and latency of one connection, and the cost of an idle cluster; needs root
#   control-plane      autoadmin's work for one CreateTable, beside 10 and 10,000 tables
#   large-cluster      100 stores serve a table of 1,024 partitions
#   console            load times and CPU cost of the web console with 100 stores and 10,000 tables; needs Chromium
#   scale              the control plane, simulated with 1,000 stores and a million groups; draws a plot
#   neighbors          the latency of a quiet table beside a busy one, and the busy table's throughput
#   shop [OLD]         an application's requests, with two indexes and a stream, compared with PostgreSQL
#   vectors            vector searches: recall, a comparison with pgvector and dynoxide, and ten times the data; draws a plot
#   soak               latency, memory, open files and disk use during an hour of mixed load, with a plot
#   peers              PutItem, GetItem and Query compared with other implementations of the API
set -euo pipefail
cd "$(dirname "$0")/.."
what=${1:-macro}
run() { python=$(tools/python.sh) && exec "$python" "$@"; }
case $what in
  macro) run bench/macro/run.py build/release ;;
  compare) run bench/macro/compare.py "${2:?the other build: a folder with bin/}" build/release "${@:3}" ;;
  node-lost) run bench/macro/node_lost.py build/release ;;
  idle-groups) run bench/macro/idle_groups.py build/release "${@:2}" ;;
  idle-requests) PYTHONPATH=tests/integration run bench/macro/idle_requests.py build/release "${@:2}" ;;
  busy-restart) run bench/macro/busy_restart.py build/release "${@:2}" ;;
  memory) run bench/macro/memory.py build/release "${@:2}" ;;
  create) run bench/macro/create.py build/release "${@:2}" ;;
  saturation) run bench/macro/saturation.py build/release "${@:2}" ;;
  traffic) run bench/macro/traffic.py build/release "${@:2}" ;;
  encryption) run bench/macro/encryption.py build/release "${@:2}" ;;
  transactions) run bench/macro/transactions.py build/release "${@:2}" ;;
  restore) run bench/macro/restore.py build/release "${@:2}" ;;
  restore-rate | cold-reads | growth | scrub | low-load | control-plane | large-cluster | scale | streams | regions | partiql | policies | checksums | \
    local-start | test-mode | neighbors | shop | soak | migrate)
    run "bench/macro/${what//-/_}.py" build/release "${@:2}" ;;
  console) PYTHONPATH=tests/console exec "$(tests/console/install.sh python)/bin/python" bench/macro/console.py build/release "${@:2}" ;;
  vectors) PYTHONPATH=bench/peers run bench/macro/vectors.py build/release "${@:2}" ;;
  peers) run bench/peers/main.py build/release "${@:2}" ;;
  micro) for b in build/release/bench/micro_*; do echo "== ${b##*/micro_}"; "$b"; done ;;
  *) echo "usage: ./dev bench [BENCHMARK], where BENCHMARK is one of:" >&2; sed -n 's/^#   /  /p' bench/run.sh >&2; exit 2 ;;
esac
