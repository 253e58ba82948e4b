#!/usr/bin/env bash
# Replaces outdated pods, one at a time per component, and ends when all pods are up to date and ready.
# Each argument is COMPONENT=STATEFULSET,STATEFULSET,... Pods are evicted rather than deleted, so that the disruption budgets also
# account for node drains that run at the same time.
set -euo pipefail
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
    20?) waiting="$1 is being replaced" ;;
    429) waiting="the disruption budget does not allow evicting $1" ;;
    *) waiting="evicting $1 failed: ${response##*$'\r\n'}" ;;
  esac
}

# advance COMPONENT STATEFULSET,... takes one step, and leaves `waiting` empty if the component is finished.
advance() {
  local set pod outdated_ready=() outdated_unready=()
  waiting=''
  for set in ${2//,/ }; do inspect "$set"; done
  # An outdated pod that is not ready may need this revision to become ready.
  for pod in "${outdated_unready[@]}"; do evict "$pod"; done
  if [[ $waiting ]] || ((${#outdated_ready[@]} == 0)); then return; fi
  if [[ $1 == storage ]] && ! tercet heal >/dev/null; then
    waiting="some groups do not have three replicas; see \`tercet heal\`"
  else
    evict "${outdated_ready[0]}"
  fi
}

declare -A unfinished reported
for argument; do unfinished[${argument%%=*}]=${argument#*=}; done
while true; do
  for component in "${!unfinished[@]}"; do
    advance "$component" "${unfinished[$component]}"
    [[ $waiting ]] || unset "unfinished[$component]"
    [[ ${reported[$component]-new} == "$waiting" ]] || echo "$component: ${waiting:-up to date}"
    reported[$component]=$waiting
  done
  ((${#unfinished[@]})) || exit 0
  sleep 2
done
