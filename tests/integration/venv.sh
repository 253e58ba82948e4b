#!/usr/bin/env bash
# Creates an environment with the Python of .python-version and the pinned packages of a requirements file, unless it is up to date.
# Usage: tests/integration/venv.sh DIR REQUIREMENTS
set -euo pipefail
dir=$1 requirements=$2
python=python$(<"$(dirname "${BASH_SOURCE[0]}")/../../.python-version")
if [[ ! -x $dir/bin/$python ]]; then
  command -v "$python" >/dev/null || { echo "$0: $python is not on PATH; see docs/internals/hacking.md#toolchain" >&2; exit 1; }
  "$python" -m venv --clear "$dir"
fi
cmp -s "$requirements" "$dir/requirements.txt" && exit
"$dir/bin/pip" install -q --disable-pip-version-check -r "$requirements"
cp "$requirements" "$dir/requirements.txt"
