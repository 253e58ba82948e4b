#!/usr/bin/env bash
# Runs the command of one test file, unless it has already passed without skipping a test. It then prints the earlier output.
# Usage: tools/test/resume.sh COMMAND... FILE    Without TERCET_TEST_PROGRESS, the command always runs.
set -euo pipefail
[[ ${TERCET_TEST_PROGRESS:-} ]] || exec "$@"
record=$TERCET_TEST_PROGRESS/${*: -1}
[[ ! -e $record.passed ]] || exec cat "$record.passed"

mkdir -p "$TERCET_TEST_PROGRESS"
code=0
"$@" >"$record.output" || code=$?
cat "$record.output"
if ((code)); then
  cat "$record.output" >>"$record.failed"
elif ! grep -q '^SKIPPED' "$record.output"; then
  mv "$record.output" "$record.passed"
fi
exit "$code"
