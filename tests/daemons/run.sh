#!/usr/bin/env bash
# Runs all daemons of a build as a local cluster. The canaries read and write through both routers while one storage node
# is stopped and another is killed. Then the cluster stops. Any sanitizer report fails the test.
# Usage: tests/daemons/run.sh BUILD_DIR
set -euo pipefail
build=${1:?usage: run.sh BUILD_DIR}
dir=$(mktemp -d)
tercet() { timeout 120 "$build/bin/tercet" "$@"; }
finish() {
  tercet local down --data "$dir/data" >/dev/null 2>&1 || true
  rm -rf "$dir"
}
trap finish EXIT
fail() {
  echo "daemons: $1" >&2
  head -n 60 "$dir"/report.* >&2 2>/dev/null || true
  tail -n 5 "$dir"/data/log/* >&2 2>/dev/null || true
  exit 1
}
for options in ASAN_OPTIONS UBSAN_OPTIONS TSAN_OPTIONS; do
  export "$options=${!options:-}:log_path=$dir/report"
done

open() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
free() { # checks the routers' ports and both listeners of every daemon
  local p
  for p in "$1" $(($1 + 1)) $(seq $(($1 + 100)) $(($1 + 129))) $(seq $(($1 + 200)) $(($1 + 229))); do
    open "$p" && return 1
  done
  return 0
}
# Stay below the range of ephemeral ports.
port=$((10000 + RANDOM % 70 * 300))
until free "$port"; do port=$((10000 + RANDOM % 70 * 300)); done

# Print how many probes the canary has counted as successful, through any router.
probes() {
  local admin
  admin=$(tercet local ps --data "$dir/data" | awk '$2 == "canary-a" {print $7}')
  exec 3<>"/dev/tcp/127.0.0.1/$admin"
  printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3
  awk '/^tercet_canary_requests_total.*"ok"/ {n += $NF} END {print n + 0}' <&3
}
await_probes() { # waits until the number of successful probes has grown
  local goal i
  goal=$(($(probes) + $1))
  for i in $(seq 200); do
    (($(probes) >= goal)) && return 0
    sleep 0.2
  done
  fail "the canary made no progress in 40 s"
}

tercet local up --port "$port" --data "$dir/data" --fresh >"$dir/up" 2>&1 || { cat "$dir/up" >&2; fail "the cluster did not start"; }
await_probes 10
tercet local stop storage-a --data "$dir/data"
await_probes 4
tercet local start storage-a --data "$dir/data"
tercet local kill storage-b --data "$dir/data"
tercet local start storage-b --data "$dir/data"
await_probes 10
tercet local down --data "$dir/data" >/dev/null
reports=("$dir"/report.*)
if [[ -e ${reports[0]} ]]; then
  head -n 40 "${reports[@]}" >&2
  fail "sanitizer reports: ${#reports[@]}"
fi
echo "daemons: no reports"
