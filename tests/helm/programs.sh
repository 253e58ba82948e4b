#!/usr/bin/env bash
# Installs Helm and the Kubernetes servers, which Debian lacks, into the cache, and prints their directory.
# Usage: tests/helm/programs.sh [--helm-only]
set -euo pipefail
programs=("kubernetes-helm=${TERCET_HELM:-4.2.0}")
[[ $* == --helm-only ]] || programs+=(kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd=3.4.16)
exec "$(dirname "$0")/../../tools/test/conda_programs.sh" "${programs[@]}"
