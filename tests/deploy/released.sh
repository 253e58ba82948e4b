#!/usr/bin/env bash
# Prints the path of the package of release 3817545, which is built once from this clone's history.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
directory=${TERCET_CACHE:-$HOME/.cache/tercet}/deploy/3817545
if ! compgen -G "$directory/tercet_*.deb" >/dev/null; then
  echo "building release 3817545 in $directory" >&2
  rm -rf "$directory" && mkdir -p "$directory/source" "$directory/package/doc/tercet"
  git archive 3817545 | tar -x -C "$directory/source"
  cd "$directory"
  {
    # The release was written for Debian 12's compiler.
    CC=/usr/bin/gcc cmake -S source -B . -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_C_FLAGS_RELEASE=-O1 -DTERCET_TESTS=OFF &&
      ninja && source/tools/package/man.sh bin package/man && gzip -n </dev/null >package/doc/tercet/changelog.gz && cpack -G DEB
  } >log 2>&1 || { tail -20 log >&2; exit 1; }
fi
echo "$directory"/tercet_*.deb
