#!/usr/bin/env bash
# Runs Compose on the cluster of this directory: docker/compose.sh up -d
# COMPOSE_PROJECT_NAME names the project (default: tercet). TERCET_COMPOSE names the Compose program
# (default: `docker compose` if it is installed, otherwise `docker-compose`).
# TERCET_COMPOSE_FILE names another file of this directory, such as regions.yml.
set -euo pipefail
source "$(dirname "$0")/cluster/common.sh"
exec_compose "$@"
