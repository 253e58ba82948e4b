#!/usr/bin/env bash
# Compares Tercet's policy evaluator with @cloud-copilot/iam-simulate; README.md describes how.
# Usage: tests/policy_oracle/run.sh BUILD_DIR [--pairs N] [--seed N]
set -euo pipefail
build=$(realpath "${1:?usage: run.sh BUILD_DIR [--pairs N] [--seed N]}")
shift
cd "$(dirname "$0")"
modules=$build/policy_oracle
if ! cmp -s package-lock.json "$modules/installed.json"; then
  mkdir -p "$modules"
  cp package{,-lock}.json "$modules"
  (cd "$modules" && npm ci --loglevel=error --no-audit --no-fund --ignore-scripts >/dev/null)
  cp package-lock.json "$modules/installed.json"
fi
exec node compare.mjs --build "$build" "$@"
