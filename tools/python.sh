#!/usr/bin/env bash
# Prints the path of a Python interpreter that has the libraries of tools/requirements.txt. The first call installs them.
# Usage: tools/python.sh [--no-install]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
dir=${TERCET_CACHE:-$HOME/.cache/tercet}/python/$(cat .python-version tools/requirements.txt | sha256sum | cut -c -12)
if [[ ${1:-} != --no-install ]]; then
  mkdir -p "${dir%/*}"
  flock "$dir.lock" tests/integration/venv.sh "$dir" tools/requirements.txt >&2
fi
echo "$dir/bin/python"
