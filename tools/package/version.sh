#!/usr/bin/env bash
# Prints the version of this source tree, such as 0.2.20270103023528. With --commit, the commit follows it.
# The last number is a time in UTC, because a shallow clone or an archive cannot count its commits.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
series=0.2

# A commit counts as at least a second later than its parents, because a rebase makes many commits per second and clocks can be wrong.
commit_time() {
  git rev-list --timestamp --parents --topo-order --reverse HEAD -- |
    awk '{ t = $1; for (i = 3; i <= NF; i++) if (time[$i] >= t) t = time[$i] + 1; time[$2] = t } END { printf "%.0f\n", t }'
}

changed_file_times() {
  local line path
  git --no-optional-locks status --porcelain -z --untracked-files=no --no-renames | while IFS= read -rd '' line; do
    path=./${line:3}
    until [[ -e $path ]]; do path=${path%/*}; done
    date -r "$path" +%s
  done
}

latest() { sort -n | tail -n 1; }

read -r time commit <cmake/commit.txt
if [[ -e .git ]] && head=$(git rev-parse --verify HEAD); then
  time=$(commit_time)
  changed=$(changed_file_times)
  commit=${head:0:7}${changed:+-dirty}
  [[ ! $changed ]] || time=$(printf '%s\n' $((time + 1)) "$changed" | latest)
elif [[ $time != *Format* ]]; then # `git archive` has filled in the file
  commit=${commit:0:7}
else
  time=$(find CMakeLists.txt cli cmake docs lib proto services tools/package -type f -printf '%Ts\n' | latest)
  commit=unknown
fi

version=$series.$(date -u -d "@$time" +%Y%m%d%H%M%S)
case $* in
  '') echo "$version" ;;
  --commit) echo "$version $commit" ;;
  *) echo "usage: version.sh [--commit]" >&2; exit 2 ;;
esac
