#!/usr/bin/env bash
# Creates a Python environment with the pinned packages of a requirements file, unless it is up to date.
# Usage: tests/integration/venv.sh DIR REQUIREMENTS
set -euo pipefail
dir=$1 requirements=$2
cmp -s "$requirements" "$dir/requirements.txt" && exit
[[ -x $dir/bin/pip ]] || /usr/bin/python3 -m venv "$dir"
"$dir/bin/pip" install -q --disable-pip-version-check -r "$requirements"
cp "$requirements" "$dir/requirements.txt"
