#!/bin/sh
# Fails unless the settings in docker/.env and the volumes agree on whether this is a production cluster.
if [ "${TERCET_MODE:-}" = production ] && [ ! -f /tls/tercet.conf ]; then
  echo "The volumes of this production cluster are missing or not set up. Run 'docker/cluster.sh restore'" \
    "if they were lost, or 'docker/cluster.sh setup' if it was interrupted. To start over, move docker/.env and docker/production away." >&2
  exit 1
elif [ "${TERCET_MODE:-}" != production ] && [ -f /tls/tercet.conf ]; then
  echo "These volumes belong to a production cluster, but its settings are missing. Run 'docker/compose.sh up -d'" \
    "in the clone that set it up, or restore docker/.env and docker/production from your backup." >&2
  exit 1
fi
