#!/bin/sh
# Runs `tercet restore` into the volume storage-a, in the service `admin`: restore.sh [options]
set -eu
cat /etc/tercet/tercet.conf - >/tmp/restore.conf <<END

[storage]
node = storage-a
zone = a
archive = $TERCET_ARCHIVE
data = /volumes/storage-a
rpc-advertise = storage-a:7000
END
exec tercet restore --config /tmp/restore.conf "$@"
