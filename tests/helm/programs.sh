#!/usr/bin/env bash
# Installs Helm and the Kubernetes servers, which Debian lacks, into the cache, and prints their directory.
# Usage: tests/helm/programs.sh [--helm-only]
set -euo pipefail
programs=("kubernetes-helm=${TERCET_HELM:-4.2.0}")
[[ $* == --helm-only ]] || programs+=(kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd=3.4.16)
tools=${TERCET_CACHE:-$HOME/.cache/tercet}/helm/$(md5sum <<<"${programs[*]}" | cut -c1-12)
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
