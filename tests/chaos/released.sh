#!/usr/bin/env bash
# Builds the daemons of a released commit from this clone's history, unless they are cached. Prints the directory that contains bin/.
# Usage: tests/chaos/released.sh [COMMIT]    default: the newest one in tests/compat/released
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
newest() { # by commit date, because all files of a clone have the same modification time
  local folder
  for folder in tests/compat/released/*/; do
    folder=$(basename "$folder")
    echo "$(git show -s --format=%ct "$folder" 2>/dev/null || echo 0) $folder"
  done | sort -n | tail -1 | cut -d' ' -f2
}
commit=${1:-$(newest)}
folder=$PWD/build/released/$commit
if [[ ! -e $folder/done ]]; then
  git cat-file -e "$commit^{commit}" 2>/dev/null ||
    { echo "released.sh: skipped: this clone does not have commit $commit; run git fetch --unshallow" >&2; exit 77; }
  rm -rf "$folder"
  mkdir -p "$folder/source"
  git archive "$commit" | tar -x -C "$folder/source"
  launcher=()
  command -v ccache >/dev/null && launcher=(-DCMAKE_C_COMPILER_LAUNCHER=ccache)
  {
    # The releases were written for Debian 12's compiler.
    CC=/usr/bin/gcc cmake -S "$folder/source" -B "$folder" -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_C_FLAGS_RELEASE=-O1 "${launcher[@]}"
    mapfile -t daemons < <(cd "$folder/source/services" && ls -d -- */ | sed 's|\(.*\)/|tercet-\1|')
    cmake --build "$folder" --target "${daemons[@]}"
  } >"$folder/log" 2>&1 || { tail -20 "$folder/log" >&2; exit 1; }
  touch "$folder/done"
fi
echo "$folder"
