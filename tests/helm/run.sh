#!/usr/bin/env bash
# Tests the Helm chart; README.md describes how.
# Usage: tests/helm/run.sh BUILD_DIRECTORY [pytest options]
set -euo pipefail
bin=$(realpath "${1:?usage: run.sh BUILD_DIRECTORY}")/bin
shift
cd "$(dirname "${BASH_SOURCE[0]}")"
export PYTHONPATH=$PWD/../common

fail() { echo "tests/helm/run.sh: $*" >&2; exit 1; }
[[ $(id -u) == 0 ]] || fail "needs root, to create the pods' namespaces"
[[ -x $bin/tercet ]] || fail "$bin/tercet does not exist; run ./dev build"

missing=$(for p in $(<packages.txt); do [[ $(dpkg-query -W -f='${Status}' "$p" 2>/dev/null) == *'ok installed' ]] || echo "$p"; done)
if [[ $missing ]]; then
  apt-get update -qq
  xargs env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends <<<"$missing" >/dev/null
fi

programs=$(./programs.sh)
python=$(../../tools/python.sh)
server=$(../integration/s3/server.sh)

export PATH=$programs:$PATH TERCET_BIN=$bin TERCET_S3_SERVER=$server
# The shell stays as PID 1 to reap orphans: a container cannot end while a probe that has timed out remains as a zombie.
exec unshare --net --mount --pid --fork --kill-child --mount-proc bash -c '"$@"; exit' bash \
  "$python" -m pytest -q -x -s -p no:cacheprovider "$@"
