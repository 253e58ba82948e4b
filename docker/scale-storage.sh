#!/usr/bin/env bash
# Sets the number of storage nodes in one zone of the running compose cluster.
# Usage: docker/scale-storage.sh ZONE COUNT
# Nodes are drained before they are removed, so every group keeps three replicas. The count is recorded
# in docker/.env, so that a later `up` keeps it. If the script is interrupted, run it again.
set -euo pipefail
cd "$(dirname "$0")"
source cluster/common.sh
if [[ $# != 2 || ! $1 =~ ^[abc]$ || ! $2 =~ ^[1-9][0-9]?$ ]]; then
  echo "usage: docker/scale-storage.sh ZONE COUNT    ZONE is a, b or c, and COUNT is at least 1" >&2
  exit 2
fi
service=storage-$1 count=$2 variable=TERCET_STORAGE_${1^}

# containers[N] is the name of instance N.
containers=()
listed=$(docker ps -a --filter "label=com.docker.compose.project=$project" \
  --filter "label=com.docker.compose.service=$service" --filter label=com.docker.compose.oneoff=False \
  --format '{{.Label "com.docker.compose.container-number"}} {{.Names}}')
[[ -n $listed ]] || fail "$service has no container; start the cluster with 'docker/compose.sh up -d'"
while read -r number name; do containers[number]=$name; done <<<"$listed"
current=${#containers[@]}
for ((number = 1; number <= current; number++)); do
  [[ -v containers[number] ]] || fail "instance $number of $service has no container. To recreate the zone's" \
    "containers from their volumes, run 'docker/compose.sh rm -sf $service' and 'docker/compose.sh up -d --no-deps $service'"
done

# Every command used here is safe to retry. A command can fail if a busy node misses a deadline.
tercet() {
  local attempt
  for attempt in 1 2 3 4; do
    docker exec "${containers[1]}" tercet "$@" && return
    echo "scale-storage.sh: 'tercet $*' failed; retrying" >&2
    sleep "$attempt"
  done
  docker exec "${containers[1]}" tercet "$@"
}

# Polls until `tercet nodes` lists that many nodes of the service, and all of them respond.
wait_for_nodes() {
  local deadline=$((SECONDS + 180)) nodes
  until nodes=$(docker exec "${containers[1]}" tercet nodes 2>&1) && [[ $(grep -cE "^$service(-[0-9]+)? " <<<"$nodes") == "$count" ]]; do
    ((SECONDS < deadline)) || fail "the cluster does not report $count nodes of $service with all nodes up:"$'\n'"$nodes"
    sleep 1
  done
  grep -E '^(NODE|storage)' <<<"$nodes"
}

# A drain mark outlives its node, and would keep a later instance of that number empty.
clear_marks() { # first, last
  for ((number = $1; number <= $2; number++)); do
    tercet drain "$service-$number" --cancel >/dev/null
  done
}

grow() {
  clear_marks 2 "$count"
  record "$variable" "$count"
  ./compose.sh up -d --no-deps --no-recreate --scale "$service=$count" "$service"
  wait_for_nodes
}

shrink() {
  clear_marks 2 "$count"
  # All are marked first, so that no replica moves to a node that is drained next.
  for ((number = current; number > count; number--)); do tercet drain "$service-$number"; done
  for ((number = current; number > count; number--)); do tercet drain "$service-$number" --watch; done
  tercet heal --watch
  record "$variable" "$count"
  for ((number = current; number > count; number--)); do
    docker stop "${containers[number]}" >/dev/null
    docker rm "${containers[number]}" >/dev/null
  done
  echo "waiting until the cluster has forgotten the removed nodes"
  wait_for_nodes
  clear_marks $((count + 1)) "$current"
}

if ((count < current)); then shrink; else grow; fi
write_targets
