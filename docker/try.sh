#!/usr/bin/env bash
# Exercises the compose cluster end to end: builds and starts it, loads the demo, and adds an index and TTL to live tables. Then it adds a
# storage node, destroys another, waits for healing, scrubs, stops a zone, and reads all data back.
# Usage: docker/try.sh [--limit PACKAGES] [--keep] [--s3]
#   --limit N  load only the first N packages of this machine's package index
#   --keep     leave the cluster running
#   --s3       archive to an S3 server in the cluster instead of a volume (needs Go once, to install it)
# Needs docker, Compose v1 or v2, Python 3.14; root or membership of the group docker.
set -euo pipefail
cd "$(dirname "$0")/.."
limit=() keep=0 s3=()
while (($#)); do
  case $1 in
    --limit) limit=(--limit "${2:?--limit needs a number of packages}"); shift 2 ;;
    --keep) keep=1; shift ;;
    --s3) s3=(--profile s3); shift ;;
    *) echo "usage: docker/try.sh [--limit PACKAGES] [--keep] [--s3]" >&2; exit 2 ;;
  esac
done
if [[ -d docker/production || -n $(docker images -q 'tercet:pinned-*') ]]; then
  echo "try.sh: this machine has a production cluster, whose volumes the demo would delete; use another machine" >&2
  exit 1
fi
python=$(tools/python.sh)
export COMPOSE_PROJECT_NAME=tercet
compose=(docker/compose.sh "${s3[@]}")
if ((${#s3[@]})); then
  server=$(tests/integration/s3/server.sh)
  export TERCET_VERSITYGW_BIN=$server TERCET_ARCHIVE='s3://tercet?endpoint=http://s3:7070'
fi
endpoint=http://127.0.0.1:8000

containers() { docker ps --filter label=com.docker.compose.project=tercet "$@"; }

# The names that Compose gives to containers depend on its version.
container() { containers -aq --filter "label=com.docker.compose.service=$1"; }

# Wait until every container is healthy, except the S3 server, which has no health check, and the certificate job, which has exited.
healthy() {
  local waiting=1
  for _ in $(seq 90); do
    waiting=$(containers --format '{{.Names}} {{.Status}}' | grep -vE '[-_](s3|balancer)[-_]' | grep -vc '(healthy)' || true)
    [[ $waiting == 0 ]] && return 0
    sleep 1
  done
  containers --format 'table {{.Names}}\t{{.Status}}' >&2
  echo "some containers are not healthy; run 'docker logs NAME' to see why" >&2
  return 1
}

# Run the tercet command in a container of the cluster, which has the certificates.
tercet() { docker exec "$(container memds-a)" tercet "$@"; }

# Print one metric of a container. The image has no curl.
metric() {
  docker exec "$1" bash -c 'exec 3<>/dev/tcp/127.0.0.1/7001; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; cat <&3' | sed -n "s/^$2 //p"
}

# Check that storage nodes reach each other: each must receive at least half as many heartbeats as it sends.
beats() {
  local node in out
  for node in storage-a storage-c; do
    in=$(metric "$(container "$node")" tercet_storage_beats_in_total) out=$(metric "$(container "$node")" tercet_storage_beats_out_total)
    echo "$node: $out heartbeats sent, $in received"
    ((in * 2 > out)) || { echo "$node receives too few heartbeats from the other nodes" >&2; return 1; }
  done
}

# Retry a command until it succeeds, for at most the given number of seconds.
well() {
  local seconds=$1 since=$SECONDS
  shift
  until "$@" >/tmp/tercet-try.out 2>&1; do
    ((SECONDS - since < seconds)) || { cat /tmp/tercet-try.out >&2; echo "still failing after $seconds s: $*" >&2; return 1; }
    sleep 1
  done
  echo "after $((SECONDS - since)) s: $(tail -1 /tmp/tercet-try.out)"
}

demo() { "$python" tools/demo/demo.py "$@" --endpoint "$endpoint"; }

checks() { "$python" docker/check.py "$@" --endpoint "$endpoint"; }

# Build an image and print one line per step. Nothing is rebuilt if the source tree is unchanged.
image() { # name, target
  local tree
  tree=$1:$(git rev-parse 'HEAD^{tree}')
  if ! docker image inspect "$tree" >/dev/null 2>&1; then
    git archive --format=tar HEAD |
      DOCKER_BUILDKIT=0 docker build --network host -f docker/Dockerfile --target "$2" -t "$tree" - 2>&1 |
      tee /tmp/tercet-try.out | sed -un 's/^Step \([0-9/]*\) : \(.\{0,90\}\).*/  \1 \2/p' ||
      { tail -20 /tmp/tercet-try.out >&2; return 1; }
  fi
  docker tag "$tree" "$1"
}

echo "== building the images; the first build takes several minutes"
image tercet cluster
image tercet-balancer balancer
trap '((keep)) || "${compose[@]}" --profile spare --profile balanced down -v >/dev/null 2>&1' EXIT
"${compose[@]}" up -d
echo "== waiting until every container is healthy"
healthy
containers --format 'table {{.Names}}\t{{.Status}}'
echo "== demo"
demo all "${limit[@]}"
echo "== adding a global index to the live table"
checks index
echo "== expiring items"
checks expiry
tercet tables
beats
echo "== adding three routers behind one address"
"${compose[@]}" --profile balanced up -d --no-deps --scale router=3 router balancer 2>/dev/null
healthy
"$python" tools/demo/demo.py check --endpoint http://127.0.0.1:8080
echo "== adding a storage node in zone b"
"${compose[@]}" --profile spare up -d --no-deps storage-b2 2>/dev/null
healthy
tercet nodes
echo "== destroying storage-b and its disk"
docker rm -f "$(container storage-b)" >/dev/null && docker volume rm tercet_storage-b >/dev/null
demo check
well 240 tercet heal
tercet drain storage-b # the node will not return
healthy
well 60 tercet nodes # succeeds once the lost node has been removed from the directory
cat /tmp/tercet-try.out
demo check
echo "== restarting all storage nodes with their addresses swapped"
docker stop -t 10 "$(container storage-a)" "$(container storage-b2)" "$(container storage-c)" >/dev/null
docker start "$(container storage-c)" "$(container storage-b2)" "$(container storage-a)" >/dev/null
since=$SECONDS
demo check
echo "read back $((SECONDS - since)) s later"
healthy
echo "== scrubbing: comparing every replica with the archive, and indexes with their tables"
well 120 tercet scrub
tail -6 /tmp/tercet-try.out
echo "== stopping zone b"
docker stop -t 10 $(containers --format '{{.Names}}' | grep -E -- '-b2?[-_]1$') >/dev/null
demo check
demo query
echo "== the cluster kept serving without zone b"
