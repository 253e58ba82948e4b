#!/usr/bin/env bash
# Drains the storage pods that an upgrade or a rollback is about to remove. The arguments are the storage pods of the new revision.
# Helm runs this before it changes anything, so /etc/tercet/daemons still lists the pods of the installed revision.
set -euo pipefail
staying=" $* "

# With --store-threads, the pod NAME also runs the nodes NAME.2, NAME.3 and so on.
stays() { [[ $staying == *" ${1%%.*} "* ]]; }

node_names() { sed -n 's/.*"node":"\([^"]\+\)".*/\1/p'; }

# `tercet nodes` exits with 1 if any node is unreachable. This fails only if all are.
list_nodes() { local json; json=$(tercet nodes --json || true); [[ $json == *'"answers":true'* ]] && echo "$json"; }

leaving=" "
while read -r role pod _; do
  if [[ $role == storage ]] && ! stays "$pod"; then leaving+="$pod "; fi
done </etc/tercet/daemons

if ! marked=$(tercet drain --json | node_names); then
  if [[ $leaving != " " ]]; then
    echo "cannot drain${leaving}because the cluster does not respond; keep these pods until \`tercet status\` is healthy" >&2
    exit 1
  fi
  echo "the cluster does not respond; continuing, because this revision removes no storage pod and may be the repair" >&2
  exit 0
fi

# A drain mark outlives its pod. It would keep a pod of the same name empty after scaling up again, or after an abandoned drain.
for node in $marked; do
  if stays "$node"; then tercet drain "$node" --cancel; fi
done

if [[ $leaving == " " ]]; then
  echo "this revision removes no storage pod"
  exit 0
fi

# A pod that has never joined the cluster, or that the cluster has forgotten, is not listed and holds nothing.
nodes=()
known=$(list_nodes | node_names)
for node in $known; do
  if [[ $leaving == *" ${node%%.*} "* ]]; then nodes+=("$node"); fi
done

# Mark all of them first, so that no replica moves to a node that is about to be drained.
for node in "${nodes[@]}"; do tercet drain "$node"; done

# --watch fails if the node is unreachable. Such a node is no longer needed when every group has three replicas without it.
is_unreachable() { local now; now=$(list_nodes) && [[ $now != *"\"answers\":true,\"node\":\"$1\""* ]]; }
for node in "${nodes[@]}"; do
  until tercet drain "$node" --watch || { is_unreachable "$node" && tercet heal && is_unreachable "$node"; }; do sleep 5; done
done
echo "drained:$leaving"
