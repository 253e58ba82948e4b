#!/usr/bin/env bash
# Compares Tercet's policy evaluator with @cloud-copilot/iam-simulate; README.md describes how.
# Usage: tests/policy_oracle/run.sh BUILD_DIR [--pairs N] [--seed N]
set -euo pipefail
build=$(realpath "${1:?usage: run.sh BUILD_DIR [--pairs N] [--seed N]}")
shift
cd "$(dirname "$0")"
../integration/node_modules.sh "$build/policy_oracle" .
exec node compare.mjs --build "$build" "$@"
