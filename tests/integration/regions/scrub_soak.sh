#!/usr/bin/env bash
# Runs scrub_soak.py on a copy of the programs in BIN_DIR, so that they can be rebuilt meanwhile.
# Usage: tests/integration/regions/scrub_soak.sh BIN_DIR [--minutes N] [--seed N]
set -euo pipefail
bin=$(realpath "${1:?usage: scrub_soak.sh BIN_DIR [--minutes N] [--seed N]}")
shift
cd "$(dirname "$0")/.."
venv=../../build/release/venv
PIP_NO_DEPS=1 ./venv.sh "$venv" requirements.txt
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
find -L "$bin" -maxdepth 1 -type f -name 'tercet*' ! -name '*sim*' -exec cp -t "$copy" {} +
TERCET_BIN=$copy PYTHONPATH=. "$venv/bin/python" -u regions/scrub_soak.py "$@"
