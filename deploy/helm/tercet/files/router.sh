#!/usr/bin/env bash
# Runs tercet-router with the given options, and reloads it when its certificate or the access keys change.
# The router rejects a credentials file that its group can read, and a Secret volume is readable only through the group, so it gets a copy.
set -euo pipefail

secrets_checksum() { cat /tls/tls.crt /tls/tls.key /credentials/credentials | sha256sum; }

copy_credentials() {
  install -m 0600 /credentials/credentials /run/tercet/credentials.new && mv /run/tercet/credentials.new /run/tercet/credentials
}

loaded=$(secrets_checksum)
copy_credentials
while sleep 5; do
  if current=$(secrets_checksum) && [[ $current != "$loaded" ]] && copy_credentials; then
    kill -HUP $$
    loaded=$current
  fi
done &
exec tercet-router "$@"
