# The steps of `./dev test` and `./dev check`. The dev script sources this file and provides build, packages and say.
# A step named X is the function step_X.

standard_steps=(format lint release unit api)
long_steps=(asan console cluster chaos upgrade mutants sim models policies tsan fuzz tidy)

list_steps() {
  cat <<'TEXT'
Standard steps (./dev test)
  format       clang-format
  lint         lengths, layers, banned functions, Python, JavaScript, documentation, alert rules
  release      the optimized build with warnings as errors, the purity of lib/core, the generated references
  unit         unit tests, fuzz corpora and short simulations
  api          the DynamoDB API, a restore, and the data of earlier releases, on real clusters

Long steps (./dev test --rest; ./dev test --full runs both groups)
  asan         unit tests, fuzz corpora and short simulations under ASan and UBSan
  console      the web console in headless Chromium, with accessibility checks
  cluster      failures and operations on real clusters; some tests need root
  chaos        real daemons under injected faults; needs root
  upgrade      a rolling upgrade from the last release and back, under load; needs root
  mutants      the mutants that are caught within a few seeds
  sim          several hundred simulator seeds
  models       the Spin models, and the tests of the history checkers
  policies     the policy evaluator against an independent IAM simulator
  tsan         the threaded tests under ThreadSanitizer
  fuzz         each fuzz target for a few seconds under libFuzzer
  tidy         clang-tidy with the static analyzer

Steps that run only when named
  clients      the Go and Java SDKs, PynamoDB, ElectroDB, the AWS CLI, Terraform and a browser
  s3           the archive against a real S3 server; needs Go
  deploy       the deployment guide and the runbooks, on containers; needs root and Go
  compose      scaling with Docker Compose; needs Docker
  helm         the Helm chart; needs root and micromamba
  tokens       credentials from the tokens of a real Kubernetes API server; needs micromamba
  portability  unit tests on Debian 13 and on arm64; needs root
TEXT
}

test_deps() { packages tools/packages.txt tools/lint/packages.txt tests/integration/packages.txt; }

run_ctest() { # preset, label regex
  ctest --test-dir "build/$1" -L "$2" -j "$jobs" --output-on-failure --no-tests=error
}

step_format() { sources | xargs -P "$jobs" -n 200 clang-format-14 --dry-run -Werror; }

# Every lint runs even if an earlier one fails, so that one run shows all findings.
step_lint() {
  packages tools/lint/packages.txt
  local lints=(
    'python3 tools/lint/lint.py'
    tools/lint/store_layers.py
    tools/lint/python.py
    tools/lint/web.sh
    tools/lint/formats.py
    tools/lint/alerts.py
    tools/lint/docs.py
    'tools/mutants/mutants.py --check'
    'python3 tools/compat/compat.py --check'
  )
  printf '%s\n' "${lints[@]}" | xargs -d '\n' -n 1 -P "$jobs" sh -c
}

step_release() {
  build release
  tools/lint/purity.sh build/release
  tools/reference/generate.py build/release --check
}

step_unit() {
  build release
  run_ctest release 'unit|fuzz|sim|daemon'
}

step_api() {
  packages tests/integration/packages.txt
  build release
  tests/integration/run.sh build/release --api
}

step_asan() {
  build dev
  ASAN_OPTIONS=detect_leaks=1 run_ctest dev 'unit|fuzz|sim|daemon'
}

step_console() {
  packages tests/console/packages.txt
  build release
  tests/console/run.sh build/release
}

step_cluster() {
  packages tests/integration/packages.txt tests/integration/client_packages.txt
  build release
  ((!overlap)) || start_background_work
  tests/integration/run.sh build/release --cluster
}

# The chaos runner skips the scenario, and prints why, where namespaces or loop mounts are not permitted.
step_chaos() {
  packages tests/chaos/packages.txt && build release && TERCET_CHAOS_SKIP_CODE=0 tests/chaos/run.sh --scenario smoke --seed 1
}

# released.sh builds the last release. It exits with 77, and prints why, in a clone that lacks that commit.
step_upgrade() {
  packages tests/chaos/packages.txt && build release || return
  local released code=0
  released=$(tests/chaos/released.sh) || code=$?
  ((code != 77)) || return 0
  ((code == 0)) && TERCET_CHAOS_SKIP_CODE=0 tests/chaos/run.sh --scenario upgrade --released "$released" --seed 1
}

simulate() {
  tests/sim/run.sh --seeds "${TERCET_SIM_SEEDS:-100}" &&
    tests/sim/run.sh --scenario one-way --seeds 8 && tests/sim/run.sh --scenario rolling --seeds 6 &&
    tests/sim/run.sh --scenario hanging-disk --seeds 4 && tests/sim/run.sh --scenario stores --seeds 10 &&
    tests/sim/run.sh --scenario restore --seeds 6 && tests/sim/run.sh --scenario overload --seeds 1 &&
    tests/sim/run.sh --scenario admission --seeds 22 && tests/sim/run.sh --scenario lifetime --seeds 6 &&
    tests/sim/run.sh --scenario streams --seeds 4 && tests/sim/run.sh --scenario global --seeds 6
}

# The commands of the steps that may run in the background.
declare -A background_commands=(
  [mutants]='tools/mutants/mutants.py --quick'
  [sim]=simulate
  [models]='run_ctest release model'
)

# Wait for the step if it was started in the background, and otherwise run it.
finish_or_run() {
  if [[ ${background[$1]:-} ]]; then
    finish_background "$1"
  else
    build release
    eval "${background_commands[$1]}"
  fi
}

step_mutants() { finish_or_run mutants; }

step_sim() { finish_or_run sim; }

step_models() { finish_or_run models; }

step_policies() { packages tests/integration/client_packages.txt && build release && tests/policy_oracle/run.sh build/release; }

step_tsan() {
  finish_background builds
  build tsan daemon_tests
  TSAN_OPTIONS="suppressions=$root/tools/tsan.supp halt_on_error=1" run_ctest tsan daemon
}

step_fuzz() { build fuzz fuzz_targets && run_ctest fuzz fuzz; }

step_tidy() {
  finish_background tidy
  build release
  tools/lint/tidy.py build/release
}

step_clients() { packages tests/clients/packages.txt && build release && tests/clients/run.sh build/release; }

step_s3() { build dev test_objstore_s3 && tests/integration/s3/run.sh build/dev; }

step_deploy() { packages tests/deploy/packages.txt && package && tests/deploy/run.sh build/release/tercet_*.deb; }

step_compose() { packages tests/compose/packages.txt && build release && tests/compose/run.sh build/release; }

step_helm() { build release && tests/helm/run.sh build/release; }

step_tokens() {
  packages tests/integration/packages.txt tests/integration/client_packages.txt
  build release
  local programs
  programs=$(tests/helm/programs.sh)
  TERCET_KUBERNETES_BIN=$programs tests/integration/run.sh build/release test_kubernetes_tokens.py
}

step_portability() { packages tests/portability/packages.txt && tests/portability/run.sh debian13 && tests/portability/run.sh arm64; }

# Tests of real daemons spend much of their time waiting. When all long steps run, the CPU-bound ones use that time
# at the lowest priority.
start_background_work() {
  export jobs
  export -f simulate build run_ctest
  trap stop_background_work EXIT
  local step
  for step in "${!background_commands[@]}"; do
    start_background "$step" "${background_commands[$step]}"
  done
  start_background builds 'build tsan daemon_tests; build fuzz fuzz_targets'
  start_background tidy 'tools/lint/tidy.py build/release'
}

# Linux divides the processors among sessions first (sched(7), "The autogroup feature"), so each job also needs its own
# session at the lowest priority.
declare -A background=() # the process id of each job, by name
start_background() {
  setsid bash -c 'echo 19 >/proc/self/autogroup; exec nice -n 19 bash -euo pipefail -c "$0"' "$2" >"build/background-$1.log" 2>&1 &
  background[$1]=$!
}

# Wait for the job if it was started, print its output, and fail if it has failed.
finish_background() {
  [[ ${background[$1]:-} ]] || return 0
  local code=0
  wait "${background[$1]}" || code=$?
  unset "background[$1]"
  cat "build/background-$1.log"
  return "$code"
}

stop_background_work() {
  local pid
  for pid in $(jobs -pr); do
    kill -- "-$pid" 2>/dev/null || true
  done
}

run_tests() {
  local steps=("$@") overlap=0 started=$SECONDS step step_started
  case $* in
    '') steps=("${standard_steps[@]}") ;;
    --full) steps=("${standard_steps[@]}" "${long_steps[@]}") overlap=1 ;;
    --rest) steps=("${long_steps[@]}") overlap=1 ;;
    --list | --help | -h) list_steps && return ;;
  esac
  for step in "${steps[@]}"; do
    declare -F "step_$step" >/dev/null || { echo "./dev test: unknown step '$step'; run ./dev test --list for a list" >&2; exit 2; }
  done
  deps
  for step in "${steps[@]}"; do
    step_started=$SECONDS
    say "$step"
    "step_$step"
    say "$step: ok in $((SECONDS - step_started)) s"
  done
  say "passed in $((SECONDS - started)) s: ${steps[*]}"
  (($#)) || echo "Skipped: ${long_steps[*]}. Run ./dev test --rest for those; ./dev test --list describes them."
}

# Run the format check, the lints, and the unit tests whose programs were linked after the last check that passed.
check() {
  deps
  step_format
  step_lint
  build dev
  local mark=build/dev/checked now tests
  now=$(mktemp -p build/dev)
  tests=$(python3 tools/check/linked_since.py build/dev "$mark")
  if [[ -n $tests ]]; then
    ASAN_OPTIONS=detect_leaks=1 ctest --test-dir build/dev -L unit -R "$tests" -j "$jobs" --output-on-failure
  fi
  mv "$now" "$mark"
  say "checked in $SECONDS s; ./dev test runs more"
}
