#!/usr/bin/env bash
# Replaces outdated pods, one at a time per component, and ends when all pods are up to date and ready.
# During an upgrade, it checks errors and latency after each round of replacements, and exits with 3 if the cluster has degraded.
# Pods are evicted rather than deleted, so that the disruption budgets also account for node drains that run at the same time.
# Usage: rollout.sh NAME REVISION WATCH_SECONDS COMPONENT=STATEFULSET,STATEFULSET,... ...
set -euo pipefail
name=$1 helm_revision=$2 watch_s=$3
shift 3
account=/var/run/secrets/kubernetes.io/serviceaccount
namespace=$(<"$account/namespace")
host=$KUBERNETES_SERVICE_HOST
if [[ $host == *[a-z]* ]]; then verify=(-verify_hostname "$host"); else verify=(-verify_ip "$host" -noservername); fi

# request METHOD PATH [BODY] sets `status` and `response`; status is empty if the API server did not respond.
# The image has no HTTP client, but it has openssl. HTTP/1.0 keeps the response from being chunked.
request() {
  local body=${3:-} head
  printf -v head '%s\r\n' "$1 $2 HTTP/1.0" "Host: $host" "Authorization: Bearer $(<"$account/token")" \
    "Content-Type: application/json" "Content-Length: ${#body}" ""
  response=$(printf %s "$head$body" |
    timeout 20 openssl s_client -quiet -verify_quiet -verify_return_error "${verify[@]}" -CAfile "$account/ca.crt" -no-CApath -no-CAstore \
      -connect "$host:$KUBERNETES_SERVICE_PORT") || true
  status=${response:9:3}
  if [[ $status == 40[13] ]]; then
    echo "the API server rejects $1 $2: ${response##*$'\r\n'}" >&2
    exit 1
  fi
}

# field NAME TEXT prints the first string or number that has this key in the JSON text.
field() { if [[ $2 =~ \"$1\":\"?([^\",}]*) ]]; then echo "${BASH_REMATCH[1]}"; fi; }

# Adds the pods of a StatefulSet to `outdated_ready` or `outdated_unready`, and sets `waiting` if one is missing or not ready.
inspect() {
  local set=$1 ordinal pod replicas revision spec state
  request GET "/apis/apps/v1/namespaces/$namespace/statefulsets/$set"
  [[ $status == 200 ]] || { waiting="the API server does not return $set (status ${status:-none})"; return; }
  spec=${response#*\"spec\":} state=${response##*\"status\":}
  replicas=$(field replicas "$spec") revision=$(field updateRevision "$state")
  [[ $(field observedGeneration "$state") == "$(field generation "$response")" ]] || { waiting="$set has just changed"; return; }
  [[ $(field replicas "$state") == "$replicas" ]] || waiting="$set does not have $replicas pods yet"
  if [[ $(field updatedReplicas "$state") == "$replicas" && $(field readyReplicas "$state") == "$replicas" ]]; then return; fi

  for ((ordinal = 0; ordinal < replicas; ordinal++)); do
    pod=$set-$ordinal
    request GET "/api/v1/namespaces/$namespace/pods/$pod"
    if [[ $status != 200 || $response == *'"deletionTimestamp":'* ]]; then
      waiting="$pod is being replaced"
      continue
    fi
    if [[ $response =~ \"type\":\"Ready\",[^}]*\"status\":\"True\" ]]; then
      [[ $(field controller-revision-hash "$response") == "$revision" ]] || outdated_ready+=("$pod")
    else
      waiting="$pod is not ready"
      [[ $(field controller-revision-hash "$response") == "$revision" ]] || outdated_unready+=("$pod")
    fi
  done
}

evict() {
  request POST "/api/v1/namespaces/$namespace/pods/$1/eviction" '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"'"$1"'"}}'
  case $status in
    20?) waiting="$1 is being replaced" unchecked+=" $1" ;;
    429) waiting="the disruption budget does not allow evicting $1" ;;
    *) waiting="evicting $1 failed: ${response##*$'\r\n'}" ;;
  esac
}

# A rollback runs the Job of the revision that it returns to, and must not stop halfway. Only an upgrade creates this ConfigMap.
is_upgrade() {
  until request GET "/api/v1/namespaces/$namespace/configmaps/$name"; [[ $status == 200 || $status == 404 ]]; do sleep 2; done
  [[ $(field helmRevision "$response") == "$helm_revision" ]]
}

report() {
  [[ ${reported[$1]:-} == "$2" ]] || echo "$1: $2"
  reported[$1]=$2
}

# survey COMPONENT STATEFULSET,... clears `is_settled` if a pod is missing or not ready. Otherwise it adds an outdated pod to `next`.
survey() {
  local set pod outdated_ready=() outdated_unready=() waiting=''
  for set in ${2//,/ }; do inspect "$set"; done
  # An outdated pod that is not ready may need this revision to become ready.
  for pod in "${outdated_unready[@]}"; do evict "$pod"; done
  if [[ $waiting ]]; then
    is_settled=false
    report "$1" "$waiting"
  elif ((${#outdated_ready[@]})); then
    next[$1]=${outdated_ready[0]}
  else
    report "$1" "up to date"
    unset "unfinished[$1]"
  fi
}

replace_next() {
  local component waiting
  for component in "${!next[@]}"; do
    if [[ $component == storage ]] && ! tercet heal >/dev/null; then
      waiting="some groups do not have three replicas; see \`tercet heal\`"
    else
      evict "${next[$component]}"
    fi
    report "$component" "$waiting"
  done
}

# Pods that this revision adds, removes or repairs get two minutes to settle first.
measure_baseline() {
  $is_settled || ((SECONDS > 120)) || return 0
  if $is_settled && baseline=$(tercet upgrade baseline --watch "$watch_s"); then
    unchecked=''
  else
    echo "errors and latency are not checked, because no healthy baseline could be measured; continuing, because this revision may be the repair" >&2
    is_watching=false
  fi
}

check() {
  echo "checking the cluster after replacing$unchecked"
  tercet upgrade check --baseline "$baseline" || {
    echo "no more pods are replaced; unless Helm rolls back automatically, run \`helm rollback\`" >&2
    exit 3
  }
  unchecked=''
}

declare -A unfinished reported next
for argument; do unfinished[${argument%%=*}]=${argument#*=}; done
baseline='' unchecked='' is_watching=false
if ((watch_s > 0)) && is_upgrade; then is_watching=true; fi
while true; do
  next=() is_settled=true
  for component in "${!unfinished[@]}"; do survey "$component" "${unfinished[$component]}"; done
  if [[ $baseline && $unchecked ]] && $is_settled; then
    check
  elif ((${#unfinished[@]} == 0)); then
    exit 0
  elif $is_watching && [[ ! $baseline ]]; then
    ((${#next[@]} == 0)) || measure_baseline
  elif $is_settled || ! $is_watching; then
    replace_next
  fi
  sleep 2
done
