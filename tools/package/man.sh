#!/usr/bin/env bash
# Generate the man pages of the programs in BIN from their --help.
# Usage: man.sh BIN DESTINATION
set -euo pipefail
mkdir -p "$2/man1" "$2/man8"
page() { # program, section, destination
  summary=$("$1" --help | sed -n '1s/^[^:]*: //p')
  help2man --no-info --section "$2" --name "$summary" "$1" | gzip -9n >"$3/man$2/${1##*/}.$2.gz"
}
page "$1/tercet" 1 "$2"
for daemon in archiver autoadmin backup canary console gac memds replicator router scrubber storage streams trigger; do page "$1/tercet-$daemon" 8 "$2"; done
