#!/usr/bin/env bash
# Installs programs that Debian lacks from conda-forge into the cache, and prints their directory.
# Usage: tools/test/conda_programs.sh NAME=VERSION...
set -euo pipefail
programs=("$@")
tools=${TERCET_CACHE:-$HOME/.cache/tercet}/conda/$(md5sum <<<"${programs[*]}" | cut -c1-12)
if [[ ! -e $tools/complete ]]; then
  if ! command -v micromamba >/dev/null; then
    echo "$0: needs micromamba (https://mamba.readthedocs.io) to install ${programs[*]} from conda-forge" >&2
    exit 1
  fi
  rm -rf "$tools"
  micromamba create -q -y -p "$tools" --override-channels -c conda-forge "${programs[@]}" >&2
  touch "$tools/complete"
fi
echo "$tools/bin"
