#!/usr/bin/env bash
# ./dev bench [macro|micro|compare OLD_BUILD|node-lost|idle-groups|busy-restart|memory|create|saturation|traffic|transactions|restore|peers]: every figure beside its baseline in the same run; compare: CPU per
# operation of this build and of another one (a folder with bin/); node-lost: a storage node killed under load, idle-groups: what 10,000
# idle groups cost, both as figures and a picture; busy-restart: 10,000 idle tables started beside busy loops; memory: a table grows far beyond a node's memory;
# traffic: what is admitted, and how tables follow their load;
# create: how long a new table takes; restore: imports, exports and restores, and what they do to others; transactions: what they cost beside PutItem and GetItem; saturation: YCSB's workloads at 10 to 80 % of what the machine can do; peers: PutItem, GetItem and Query beside other programs that speak the same API.
set -euo pipefail
cd "$(dirname "$0")/.."
what=${1:-macro}
case $what in
  macro) exec /usr/bin/python3 bench/macro/run.py build/release ;;
  compare) exec /usr/bin/python3 bench/macro/compare.py "${2:?the other build: a folder with bin/}" build/release "${@:3}" ;;
  node-lost) exec /usr/bin/python3 bench/macro/node_lost.py build/release ;;
  idle-groups) exec /usr/bin/python3 bench/macro/idle_groups.py build/release "${@:2}" ;;
  busy-restart) exec /usr/bin/python3 bench/macro/busy_restart.py build/release "${@:2}" ;;
  memory) exec /usr/bin/python3 bench/macro/memory.py build/release "${@:2}" ;;
  create) exec /usr/bin/python3 bench/macro/create.py build/release "${@:2}" ;;
  saturation) exec /usr/bin/python3 bench/macro/saturation.py build/release "${@:2}" ;;
  traffic) exec /usr/bin/python3 bench/macro/traffic.py build/release "${@:2}" ;;
  transactions) exec /usr/bin/python3 bench/macro/transactions.py build/release "${@:2}" ;;
  restore) exec /usr/bin/python3 bench/macro/restore.py build/release "${@:2}" ;;
  peers) exec /usr/bin/python3 bench/peers/main.py build/release "${@:2}" ;;
  micro) for b in build/release/bench/micro_*; do echo "== ${b##*/micro_}"; "$b"; done ;;
  *) echo "usage: ./dev bench [macro|micro|compare OLD_BUILD|node-lost|idle-groups|busy-restart|memory|create|saturation|traffic|transactions|restore|peers]" >&2; exit 2 ;;
esac
