# Starts and stops a local cluster of the build in $1, and collects its sanitizer reports. The tests source this file.
build=${1:?usage: $0 BUILD_DIR}
dir=$(mktemp -d)
tercet() { timeout 120 "$build/bin/tercet" "$@"; }
finish() {
  tercet local down --data "$dir/data" >/dev/null 2>&1 || true
  rm -rf "$dir"
}
trap finish EXIT
fail() {
  echo "daemons: $1" >&2
  head -n 60 "$dir"/report.* >&2 2>/dev/null || true
  tail -n 5 "$dir"/data/log/* "$dir"/data/*/log/* >&2 2>/dev/null || true
  exit 1
}
for options in ASAN_OPTIONS UBSAN_OPTIONS TSAN_OPTIONS; do
  export "$options=${!options:-}:log_path=$dir/report"
done
# GCC's UBSan ignores log_path beside ASan, so it aborts, and ASan reports that like a failed assertion.
UBSAN_OPTIONS+=:abort_on_error=1 ASAN_OPTIONS+=:handle_abort=1

open() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
free() { # checks the clients' ports and both listeners of every daemon
  local p
  for p in $(seq "$1" $(($1 + 3))) $(seq $(($1 + 100)) $(($1 + 131))) $(seq $(($1 + 200)) $(($1 + 231))); do
    open "$p" && return 1
  done
  return 0
}
# Stay below the range of ephemeral ports. A second region starts 400 ports higher.
port=$((10000 + RANDOM % 70 * 300))
until free "$port" && free $((port + 400)); do port=$((10000 + RANDOM % 70 * 300)); done

expect() { # text, command: repeats the command until its output contains the text
  local output deadline=$((SECONDS + 90))
  until output=$("${@:2}") && [[ $output == *"$1"* ]]; do
    ((SECONDS < deadline)) || fail "expected $1 from $2 $3, but got: $output"
    sleep 0.2
  done
}

start_cluster() {
  tercet local up --port "$port" --data "$dir/data" --fresh "$@" >"$dir/up" 2>&1 ||
    { cat "$dir/up" >&2; fail "the cluster did not start"; }
}

stop_cluster() {
  tercet local down --data "$dir/data" >/dev/null
  local reports=("$dir"/report.*)
  if [[ -e ${reports[0]} ]]; then
    head -n 40 "${reports[@]}" >&2
    fail "sanitizer reports: ${#reports[@]}"
  fi
  echo "daemons: no reports"
}
