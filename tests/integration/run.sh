#!/usr/bin/env bash
# Real daemons, real clients: starts local clusters from BUILD_DIR/bin and runs the tests here.
# Usage: tests/integration/run.sh BUILD_DIR [pytest options]
#   TERCET_SCALE=N   packages loaded by the survival tests (default 1500; 0: all of them)
set -euo pipefail
cd "$(dirname "$0")"
build=$(realpath "../../${1:?usage: run.sh BUILD_DIR}" 2>/dev/null || realpath "$1")
shift
export TERCET_BIN=$build/bin
export TERCET_SEGMENT_AGE_MS=3000 TERCET_BUNDLE_WAIT_MS=100 TERCET_COUNT_INTERVAL_MS=3000 # tests wait for the archive, and for ItemCount
if ! command -v npm >/dev/null; then
  apt-get install -y -qq --no-install-recommends nodejs npm >/dev/null
fi
export TERCET_JS=$build/js
if [[ ! -d $TERCET_JS/node_modules/@aws-sdk/client-dynamodb ]]; then
  mkdir -p "$TERCET_JS"
  (cd "$TERCET_JS" && npm init -y >/dev/null && npm install --loglevel=error --no-audit --no-fund @aws-sdk/client-dynamodb@3.600.0 >/dev/null)
fi
# The newest boto3, which knows every parameter of today's API.
if [[ ! -x $build/venv/bin/pytest ]]; then
  /usr/bin/python3 -m venv "$build/venv"
  "$build/venv/bin/pip" install -q --disable-pip-version-check boto3 pytest
fi
tests() { "$build/venv/bin/python" -m pytest -q -x -p no:cacheprovider "$@"; }
if (($#)); then
  tests "$@"
  exit
fi
# All of them. Much of the time a test waits for something, so two files run at once, each with clusters of its own.
one() {
  local out code=0
  out=$(TERCET_TEST_PORTS=${SLOT}0000-${SLOT}9999 tests "$1" 2>&1) || code=$?
  if ((code)); then echo "$out"; else echo "$1: ${out##*$'\n'}"; fi
  return "$code"
}
export build
export -f one tests
slow=(test_{disaster,heal,archive_size,archive_owner,restore,increments,deploy,survival,recover}.py) # first, so that none is left over at the end
printf '%s\n' "${slow[@]}" $(ls test_*.py | grep -vxF "$(printf '%s\n' "${slow[@]}")") | xargs -n 1 -P 2 --process-slot-var=SLOT bash -c 'SLOT=$((SLOT + 1)) one "$1"' _
