#!/usr/bin/env bash
# Runs the daemons of a build as a local cluster. The canaries read and write through both routers while one storage node
# is stopped and another is killed. Then the cluster stops. Any sanitizer report fails the test.
# Usage: tests/daemons/run.sh BUILD_DIR
set -euo pipefail
. "$(dirname "$0")/cluster.sh"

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

start_cluster
await_probes 10
tercet local stop storage-a --data "$dir/data"
await_probes 4
tercet local start storage-a --data "$dir/data"
tercet local kill storage-b --data "$dir/data"
tercet local start storage-b --data "$dir/data"
await_probes 10
stop_cluster
