#!/usr/bin/env bash
# Writes BUILD_DIR/report from the gcov counters in BUILD_DIR and prints a summary. Run it in the root of the source tree.
set -euo pipefail
build=${1:?usage: coverage.sh BUILD_DIR}
report=$build/report
directories=(lib services cli)
rm -rf "$report"
mkdir "$report"
exec 3>&2 2>"$report/lcov.log" # lcov prints many harmless warnings
trap 'tail "$report/lcov.log" >&3' ERR

# The initial capture supplies zeros for the files that no test has loaded.
lcov -q --capture --initial "${directories[@]/#/--directory=$build/}" -o "$report/initial.info"
lcov -q --capture --directory "$build" -o "$report/run.info"
lcov -q -a "$report/initial.info" -a "$report/run.info" -o "$report/all.info"

parts=()
for directory in "${directories[@]}"; do
  part=$report/$directory.info
  parts+=("$part")
  lcov -q --extract "$report/all.info" "$PWD/$directory/*" -o "$part"
  printf '%-10s%s\n' "$directory" "$(lcov --summary "$part" 2>&1 | sed -n 's/^ *lines\.*: //p')"
done
genhtml -q --title Tercet --prefix "$PWD" -o "$report" "${parts[@]}"
echo "The report is in $report/index.html."
