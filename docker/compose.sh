#!/usr/bin/env bash
# Runs Compose on the cluster of this directory: docker/compose.sh up -d
# COMPOSE_PROJECT_NAME names the project (default: tercet). TERCET_COMPOSE names the Compose program
# (default: `docker compose` if it is installed, otherwise `docker-compose`).
# TERCET_COMPOSE_FILE names another file of this directory, such as regions.yml.
set -euo pipefail
source "$(dirname "$0")/cluster/common.sh"
if [[ -n ${TERCET_COMPOSE:-} ]]; then
  compose=("$TERCET_COMPOSE")
elif docker compose version >/dev/null 2>&1; then
  compose=(docker compose)
else
  compose=(docker-compose)
fi
exec "${compose[@]}" -f "$docker_directory/${TERCET_COMPOSE_FILE:-docker-compose.yml}" -p "$project" "$@"
