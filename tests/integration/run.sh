#!/usr/bin/env bash
# Starts local clusters from BUILD_DIR/bin and runs the tests of this directory against them.
# Usage: tests/integration/run.sh BUILD_DIR [--api | --cluster | PYTEST_OPTIONS...]
#   --api                the files that ./dev test runs; none of them needs root
#   --cluster            the other files that CI runs; without an option, those of release_only.txt run too
#   TERCET_SCALE=N       the number of packages that the survival tests load (default 1500; 0 loads all)
#   TERCET_TEST_JOBS=N   the number of files that run concurrently, from 1 to 8 (default 3)
#   TERCET_TEST_ZONE_DOWN=1   for the files of --api: kill every daemon of zone c as soon as a cluster has started
set -euo pipefail
cd "$(dirname "$0")"
build=$(realpath "../../${1:?usage: run.sh BUILD_DIR}" 2>/dev/null || realpath "$1")
shift
jobs=${TERCET_TEST_JOBS:-3}
[[ $jobs == [1-8] ]] || { echo "run.sh: TERCET_TEST_JOBS must be a number from 1 to 8" >&2; exit 2; }
export TERCET_BIN=$build/bin TERCET_JS=$build/js
# Short intervals, because tests wait for the archive and for ItemCount.
export TERCET_SEGMENT_AGE_MS=3000 TERCET_BUNDLE_WAIT_MS=100 TERCET_COUNT_INTERVAL_MS=3000
# The file lists every needed package. amazon-ion would pull in more, for a part that is not used.
PIP_NO_DEPS=1 ./venv.sh "$build/venv" requirements.txt

# The slowest files come first in each list, so that none of them is left running alone at the end.
api=(test_{indexes,vector_search,released,vector_tables,restore,streams,tables,transact,bad_input}.py
  test_{items,batch,reads,limits,legacy,recorded,model,http,collections,units}.py)
slow=(test_{heal,migrate,archive_copy,backup_api,replicator,recover_transactions,operator,triggers,authorization,every_operation}.py)
mapfile -t release_only < <(grep -v '^#' release_only.txt)
own_steps=(test_{kubernetes_tokens,real_key_services}.py) # ./dev test tokens keys
mapfile -t others < <(basename -a -- */test_*.py | grep -vxF "$(printf '%s\n' "${api[@]}" "${slow[@]}" "${release_only[@]}" "${own_steps[@]}")")
[[ $* == --api ]] || ./node_modules.sh "$TERCET_JS" js
# Only the files of release_only.txt run the AWS CLI.
if (($# == 0)) || grep -qF "$(printf '%s\n' "${release_only[@]}")" <<<"$*"; then
  aws=$(../../tools/test/aws_cli.sh)
  export PATH=$aws:$PATH
fi

# A test file can be named without its subdirectory: test_items.py or test_items.py::test_name.
run_pytest() {
  local arg path args=()
  for arg; do
    if [[ $arg == test_*.py || $arg == test_*.py::* ]] && path=$(compgen -G "*/${arg%%::*}"); then
      arg=${path%/*}/$arg
    fi
    args+=("$arg")
  done
  "$build/venv/bin/python" ../../tools/test/cpu_time.py "$build/venv/bin/python" -m pytest -q -x -rfEs -p no:cacheprovider "${args[@]}"
}
case $* in
  --api) files=("${api[@]}") ;;
  --cluster) files=("${slow[@]}" "${others[@]}") ;;
  '') files=("${release_only[@]}" "${slow[@]}" "${api[@]}" "${others[@]}") ;;
  *) run_pytest "$@"; exit ;;
esac

# Print the whole output of a file that fails, and otherwise its summary and the reason for each skipped test.
run_file() {
  local out code=0 ports=$((20000 / jobs))
  local first=$((10000 + SLOT * ports))
  out=$(TERCET_TEST_PORTS=$first-$((first + ports - 1)) run_pytest "$1" --junitxml="$build/test-times/${1%.py}.xml" 2>&1) || code=$?
  if ((code)); then
    echo "$out"
  else
    echo "$1: $(tail -2 <<<"$out" | sed 'N; s/\n/, /')"
    grep '^SKIPPED' <<<"$out" || true
  fi
  return "$code"
}
export build jobs
export -f run_file run_pytest
# Tests spend much of their time waiting, so several files run concurrently, each in its own range of ports.
printf '%s\n' "${files[@]}" | xargs -n 1 -P "$jobs" --process-slot-var=SLOT ../../tools/test/resume.py bash -c 'run_file "$1"' _
