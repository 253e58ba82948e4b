#!/usr/bin/env bash
# Runs the daemons of a build as a local cluster. The canaries read and write through both routers while one storage node
# is stopped and another is killed. An IAM key is used and revoked, and the console's views are read. Then the cluster stops.
# Any sanitizer report fails the test.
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

query() { # service, version, ID:SECRET, router, action and parameters
  curl -sS --noproxy '*' --max-time 30 --aws-sigv4 "aws:amz:us-east-1:$1" --user "$3" \
    -d "Version=$2&Action=$5" "http://127.0.0.1:$((port + $4))/"
}
iam() { query iam 2010-05-08 "$@"; }
sts() { query sts 2011-06-15 "$@"; }

# The second router serves the key on all its identity threads while its view changes.
use_and_revoke_a_key() {
  local root=tercet:tercet-local-secret pattern='<AccessKeyId>([^<]+).*<SecretAccessKey>([^<]+)' key
  expect EntityAlreadyExists iam $root 0 'CreateUser&UserName=app'
  [[ $(iam $root 0 'CreateAccessKey&UserName=app') =~ $pattern ]] || fail "cannot create an access key"
  key=${BASH_REMATCH[1]}:${BASH_REMATCH[2]}
  expect '<SessionToken>' sts "$key" 1 GetSessionToken
  expect AccessDenied iam "$key" 1 ListUsers
  expect InvalidIdentityToken sts "$key" 1 \
    'AssumeRoleWithWebIdentity&RoleArn=arn:aws:iam::000000000000:role/app&RoleSessionName=job&WebIdentityToken=none'
  expect NoSuchEntity iam $root 0 "DeleteAccessKey&UserName=app&AccessKeyId=${key%:*}"
  expect InvalidClientTokenId sts "$key" 1 GetSessionToken
}

console() { # path, further arguments of curl
  curl -sS --noproxy '*' --max-time 30 -w ' status=%{http_code}' "http://127.0.0.1:$((port + 3))/api/$1" "${@:2}"
}

# The views run at the same time, so that the console's threads share its cache and its list of daemons.
read_console_views() {
  local pattern='"csrfToken": ?"([^"]+)' view pid pids=()
  [[ $(console session -c "$dir/cookies" --json '{"accessKeyId": "tercet", "secretAccessKey": "tercet-local-secret"}') =~ $pattern ]] ||
    fail "cannot sign in to the console"
  for view in health nodes traffic requests backups recovery_windows jobs \
    {table_traffic,backfills,heatmap,hot_keys,table_jobs}'?table=tercet-canary-a'; do
    expect status=200 console "views/$view" -b "$dir/cookies" -H "X-CSRF-Token: ${BASH_REMATCH[1]}" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid"; done
}

start_cluster
await_probes 10
use_and_revoke_a_key
tercet local stop storage-a --data "$dir/data"
await_probes 4
read_console_views
tercet local start storage-a --data "$dir/data"
tercet local kill storage-b --data "$dir/data"
tercet local start storage-b --data "$dir/data"
await_probes 10
stop_cluster
