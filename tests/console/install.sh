#!/usr/bin/env bash
# Installs the pinned Node or Python tools for the console's lints and tests, and prints their directory.
# The directory is named after the pinned versions, so all clones can share it.
# Usage: tests/console/install.sh node|python
set -euo pipefail
cd "$(dirname "$0")"
case ${1:-} in
  node) pins=(js/package.json js/package-lock.json) ;;
  python) pins=(../integration/requirements.txt requirements.txt) ;;
  *) echo "usage: $0 node|python" >&2; exit 2 ;;
esac
dir=$HOME/.cache/tercet/console/$1-$(cat ../../.python-version "${pins[@]}" | sha256sum | cut -c -12)

install_node() {
  cp "${pins[@]}" "$dir"
  (cd "$dir" && npm ci --loglevel=error --no-audit --no-fund --ignore-scripts)
}

install_python() {
  cat "${pins[@]}" >"$dir.txt"
  PIP_NO_DEPS=1 PIP_COMPILE=0 ../integration/venv.sh "$dir" "$dir.txt"
}

mkdir -p "$dir"
exec {lock}>"$dir.lock"
flock "$lock"
if [[ ! -e $dir/installed ]]; then
  "install_$1" >&2
  touch "$dir/installed"
fi
echo "$dir"
