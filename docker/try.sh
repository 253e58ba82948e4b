#!/usr/bin/env bash
# Runs the compose cluster for real: build, start, wait until healthy, load the demo; an index and expiry times on live tables; a storage
# node is added, another one lost for good, and the groups heal; scrub; a zone goes away; everything is read back.
# Usage: docker/try.sh [--limit PACKAGES] [--keep] [--s3]
#   --limit N  load only the first N packages of this machine's package index
#   --keep     leave the cluster running
#   --s3       archive to an S3 server in the cluster instead of a volume (needs Go once, to install it)
# Needs docker, Compose v1 or v2, python3-boto3; root or membership of the group docker.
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

# Until every container is healthy; the S3 server has no health check, the certificates' has ended.
healthy() {
  local waiting=1
  for _ in $(seq 90); do
    waiting=$(containers --format '{{.Names}} {{.Status}}' | grep -vE '[-_](s3|balancer)[-_]' | grep -vc '(healthy)' || true)
    [[ $waiting == 0 ]] && return 0
    sleep 1
  done
  containers --format 'table {{.Names}}\t{{.Status}}' >&2
  echo "some containers are not healthy; docker logs NAME tells why" >&2
  return 1
}

# The command line in a container of the cluster, which has the certificates.
tercet() { docker exec "$(container memds-a)" tercet "$@"; }

# One of a container's own metrics; the image has no curl.
metric() {
  docker exec "$1" bash -c 'exec 3<>/dev/tcp/127.0.0.1/7001; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; cat <&3' | sed -n "s/^$2 //p"
}

# Storage nodes hear each other: at least half as many beats come in as go out.
beats() {
  local node in out
  for node in storage-a storage-c; do
    in=$(metric "$(container "$node")" tercet_storage_beats_in_total) out=$(metric "$(container "$node")" tercet_storage_beats_out_total)
    echo "$node: $out beats sent, $in heard"
    ((in * 2 > out)) || { echo "$node does not hear the others" >&2; return 1; }
  done
}

# tercet COMMAND until it says that all is well, at most so many seconds.
well() {
  local seconds=$1 since=$SECONDS
  shift
  until "$@" >/tmp/tercet-try.out 2>&1; do
    ((SECONDS - since < seconds)) || { cat /tmp/tercet-try.out >&2; echo "not after $seconds s: $*" >&2; return 1; }
    sleep 1
  done
  echo "after $((SECONDS - since)) s: $(tail -1 /tmp/tercet-try.out)"
}

demo() { /usr/bin/python3 tools/demo/demo.py "$@" --endpoint "$endpoint"; }

checks() { /usr/bin/python3 docker/check.py "$@" --endpoint "$endpoint"; }

# One line for each step. A tree that was built is not built again.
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

echo "== building the images; minutes, once"
image tercet cluster
image tercet-balancer balancer
trap '((keep)) || "${compose[@]}" --profile spare --profile balanced down -v >/dev/null 2>&1' EXIT
"${compose[@]}" up -d
echo "== waiting until every container is healthy"
healthy
containers --format 'table {{.Names}}\t{{.Status}}'
echo "== demo"
demo all "${limit[@]}"
echo "== a global index on the live table"
checks index
echo "== items expire"
checks expiry
tercet tables
beats
echo "== three routers more behind one address"
"${compose[@]}" --profile balanced up -d --no-deps --scale router=3 router balancer 2>/dev/null
healthy
/usr/bin/python3 tools/demo/demo.py check --endpoint http://127.0.0.1:8080
echo "== a storage node more in zone b"
"${compose[@]}" --profile spare up -d --no-deps storage-b2 2>/dev/null
healthy
tercet nodes
echo "== storage-b is lost, with its disk"
docker rm -f "$(container storage-b)" >/dev/null && docker volume rm tercet_storage-b >/dev/null
demo check
well 240 tercet heal
tercet drain storage-b # it does not come back
healthy
well 60 tercet nodes # all that are listed answer: the directory has let it go
cat /tmp/tercet-try.out
demo check
echo "== all storage nodes come back, each at another's address"
docker stop -t 10 "$(container storage-a)" "$(container storage-b2)" "$(container storage-c)" >/dev/null
docker start "$(container storage-c)" "$(container storage-b2)" "$(container storage-a)" >/dev/null
since=$SECONDS
demo check
echo "read back $((SECONDS - since)) s later"
healthy
echo "== scrub: every copy against the archive, indexes against their tables"
well 120 tercet scrub
tail -6 /tmp/tercet-try.out
echo "== zone b stops"
docker stop -t 10 $(containers --format '{{.Names}}' | grep -E -- '-b2?[-_]1$') >/dev/null
demo check
demo query
echo "== the cluster went on without zone b"
