#!/usr/bin/env bash
# Tests the compose cluster with the programs of a build; README.md describes the tests.
# Usage: tests/compose/run.sh BUILD_DIRECTORY [pytest options]
set -euo pipefail
TERCET_BIN=$(realpath "${1:?usage: run.sh BUILD_DIRECTORY}/bin")
export TERCET_BIN
shift
cd "$(dirname "${BASH_SOURCE[0]}")"
export PYTHONPATH=$PWD/../common:$PWD/../deploy
docker info >/dev/null || { echo "run.sh: these tests need a running Docker engine" >&2; exit 1; }
python=$(../../tools/python.sh)
aws=$(../../tools/test/aws_cli.sh)
export PATH=$aws:$PATH
exec "$python" -m pytest -v -x -s -p no:cacheprovider "$@"
