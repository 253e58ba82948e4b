# The steps of `./dev test` and `./dev check`. The dev script sources this file and provides build, packages and say.
# A step named X is the function step_X. The part of it that may run in the background is work_X.

standard_steps=(format lint release unit api)
# The step after cluster must wait for the background work, which would starve next to console, chaos or upgrade.
long_steps=(chart console package cluster tidy asan tsan chaos upgrade)

list_steps() {
  cat <<'TEXT'
Standard steps (./dev test)
  format       clang-format
  lint         lengths, layers, banned functions, Python, JavaScript, documentation, alert rules
  release      the optimized build with warnings as errors, the purity of lib/core, the generated references
  unit         unit tests, fuzz corpora and short simulations
  api          the DynamoDB API, a restore, and the data of earlier releases, on real clusters

Long steps (./dev test --rest; ./dev test --full runs both groups)
  chart        what the Helm chart renders and rejects; needs micromamba
  console      the web console's sign-in, navigation and item editor in headless Chromium
  package      the Debian package is installed and serves requests; needs root
  cluster      failures and operations on real clusters, except the slow tests; some need root
  tidy         clang-tidy with the static analyzer
  asan         unit tests and fuzz corpora under ASan and UBSan
  tsan         the threaded tests under ThreadSanitizer
  chaos        real daemons under injected faults; needs root
  upgrade      a rolling upgrade from the last release and back, under load; needs root

Steps of the release check (./dev test --release, which also runs new seeds and every chaos scenario)
  integration  the api and cluster steps with the slow tests; integration_asan runs them under ASan
  console_all  every page of the web console, with accessibility checks and screenshots
  mutants      every mutant must be caught
  sim          several hundred simulator seeds; sim_asan runs short simulations under ASan
  models       the Spin models, and the tests of the history checkers
  fuzz         each fuzz target for a few seconds under libFuzzer
  policies     the policy evaluator against an independent IAM simulator
  keys         root keys in a real Vault and in moto's KMS; needs micromamba
  outage       the api step with one zone down from the start
  clients      the Go and Java SDKs, PynamoDB, ElectroDB, the AWS CLI, Terraform, a browser, and the launchers
               of DynamoDB Local; needs micromamba, and some need Docker
  s3           the archive against a real S3 server; needs Go
  kafka        triggers against a real Kafka 4 broker; needs Java
  deploy       the deployment guide and the runbooks, on containers; needs root and Go
  compose      scaling with Docker Compose; needs Docker and micromamba
  artifacts    ./dev release builds and checks the files of a release; needs Docker and micromamba
  helm         the Helm chart on a real Kubernetes API server; needs root and micromamba
  tokens       credentials from the tokens of a real Kubernetes API server; needs micromamba
  portability  unit tests on Debian 13 and on arm64; needs root

Other steps
  background   the parts of the long steps that --full and --rest run during cluster; needs the release build
TEXT
}

test_deps() { deps && packages tools/lint/packages.txt tests/integration/packages.txt; }

run_ctest() { # preset, label regex, further options
  ctest --test-dir "build/$1" -L "$2" -j "$jobs" --output-on-failure --no-tests=error "${@:3}"
}

step_format() { sources | xargs -P "$jobs" -n 200 clang-format-22 --dry-run -Werror; }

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
    tools/lint/daemons.py
    tools/lint/docs.py
    'tools/mutants/mutants.py --check'
    'python3 tools/compat/compat.py --check'
    'python3 tools/test/test_release.py --quiet'
    'python3 tools/test/test_dev.py --quiet'
    'python3 tools/package/test_version.py --quiet'
    'python3 tools/test/test_cluster_script.py --quiet'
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

step_outage() { TERCET_TEST_ZONE_DOWN=1 step_api; }

step_chart() {
  command -v micromamba >/dev/null || { echo "chart: skipped: install micromamba, which is needed to install Helm"; return; }
  packages tests/helm/packages.txt
  build release
  local programs python
  programs=$(tests/helm/programs.sh --helm-only)
  python=$(tools/python.sh)
  PATH=$programs:$PATH PYTHONPATH=tests/common TERCET_BIN=$root/build/release/bin \
    "$python" -m pytest -q -p no:cacheprovider tests/helm/test_chart.py
}

step_console() {
  packages tests/console/packages.txt
  build release
  tests/console/run.sh build/release test_shell.py test_items.py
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

step_sim() {
  build release
  tests/sim/run.sh --seeds "${TERCET_SIM_SEEDS:-100}" &&
    tests/sim/run.sh --scenario one-way --seeds 8 && tests/sim/run.sh --scenario rolling --seeds 6 &&
    tests/sim/run.sh --scenario hanging-disk --seeds 4 && tests/sim/run.sh --scenario stores --seeds 10 &&
    tests/sim/run.sh --scenario restore --seeds 6 && tests/sim/run.sh --scenario overload --seeds 1 &&
    tests/sim/run.sh --scenario admission --seeds 22 && tests/sim/run.sh --scenario lifetime --seeds 6 &&
    tests/sim/run.sh --scenario streams --seeds 4 && tests/sim/run.sh --scenario global --seeds 6
}

step_mutants() { build release && tools/mutants/mutants.py; }

step_models() { build release && run_ctest release model; }

work_tidy() { tools/lint/tidy.py build/release; }

step_tidy() { build release && finish_or_run tidy; }

step_policies() { packages tests/integration/client_packages.txt && build release && tests/policy_oracle/run.sh build/release; }

# The results of these tests do not depend on real time, so they can run at any priority.
clockless_tests='^(core|engine|fuzz|sim)_'

asan_tests() { ASAN_OPTIONS=detect_leaks=1 run_ctest dev 'unit|fuzz|daemon' -LE sim "$@"; }

work_asan() { build dev && asan_tests -R "$clockless_tests"; }

step_asan() { finish_or_run asan && asan_tests -E "$clockless_tests"; }

step_sim_asan() { build dev && ASAN_OPTIONS=detect_leaks=1 run_ctest dev sim; }

tsan_tests() { TSAN_OPTIONS="suppressions=$root/tools/tsan.supp halt_on_error=1" run_ctest tsan daemon "$@"; }

work_tsan() { build tsan daemon_tests && tsan_tests -R "$clockless_tests"; }

step_tsan() { finish_or_run tsan && tsan_tests -E "$clockless_tests"; }

step_fuzz() { build fuzz fuzz_targets && run_ctest fuzz fuzz; }

step_clients() { packages tests/clients/packages.txt && build release && tests/clients/run.sh build/release; }

step_s3() { build dev test_objstore_s3 && tests/integration/s3/run.sh build/dev; }

step_kafka() {
  packages tests/integration/packages.txt tests/integration/client_packages.txt tests/integration/kafka/packages.txt
  build release
  local jars=$root/build/release/kafka
  rm -rf "$jars"
  mvn -q -B -f tests/integration/kafka/pom.xml dependency:copy-dependencies -DoutputDirectory="$jars"
  TERCET_KAFKA_JARS=$jars tests/integration/run.sh build/release test_triggers.py -k kafka
}

step_deploy() {
  packages tests/deploy/packages.txt
  package
  tests/deploy/run.sh build/release/tercet_*.deb
}

step_compose() { packages tests/compose/packages.txt && build release && tests/compose/run.sh build/release; }

step_artifacts() { release; }

step_package() {
  packages tests/package/packages.txt
  package
  tests/package/run.sh build/release/tercet_*.deb
}

step_integration() {
  packages tests/integration/packages.txt tests/integration/client_packages.txt tests/chaos/packages.txt
  build release
  TERCET_MIGRATE_RELEASED=1 tests/integration/run.sh build/release
}

# Many tests kill and restart daemons, and would not notice one that a sanitizer has stopped. Some preload a library.
# GCC's UBSan ignores log_path beside ASan, so it aborts, and ASan reports that like a failed assertion.
# A resumed step does not repeat the test that caused a report, so it must still find that report.
step_integration_asan() {
  packages tests/integration/packages.txt tests/integration/client_packages.txt tests/chaos/packages.txt
  build dev
  local reports=${TERCET_TEST_PROGRESS:+$TERCET_TEST_PROGRESS/reports} code=0
  [[ $reports ]] || reports=$(mktemp -d "$root/build/dev/reports.XXXX")
  mkdir -p "$reports"
  ASAN_OPTIONS=verify_asan_link_order=0:handle_abort=1:log_path=$reports/asan UBSAN_OPTIONS=abort_on_error=1:log_path=$reports/ubsan \
    TERCET_TEST_JOBS=${TERCET_TEST_JOBS:-1} TERCET_MIGRATE_RELEASED=1 tests/integration/run.sh build/dev || code=$?
  rmdir "$reports" 2>/dev/null || {
    head -v -n 30 "$reports"/*
    [[ ! ${TERCET_TEST_PROGRESS:-} ]] || echo "These reports can be from an earlier run. To start again, remove $TERCET_TEST_PROGRESS."
    return 1
  }
  return "$code"
}

step_console_all() {
  packages tests/console/packages.txt
  build release
  TERCET_TEST_LARGE_EXPORT=1 TERCET_CONSOLE_REGIONS=1 tests/console/run.sh build/release --screenshots="$root/build/release/screenshots"
}

step_keys() {
  command -v micromamba >/dev/null || { echo "keys: skipped: install micromamba, which is needed to install Vault and moto"; return; }
  packages tests/integration/packages.txt tests/integration/client_packages.txt
  build release
  local programs
  programs=$(tools/test/conda_programs.sh vault=2.0.1 moto=5.1.22)
  TERCET_TEST_VAULT=$programs/vault TERCET_TEST_MOTO=$programs/moto_server tests/integration/run.sh build/release test_real_key_services.py
}

step_helm() { build release && tests/helm/run.sh build/release; }

step_tokens() {
  packages tests/integration/packages.txt tests/integration/client_packages.txt
  build release
  local programs
  programs=$(tests/helm/programs.sh)
  TERCET_KUBERNETES_BIN=$programs tests/integration/run.sh build/release test_kubernetes_tokens.py
}

step_portability() { packages tests/portability/packages.txt && tests/portability/run.sh debian13 && tests/portability/run.sh arm64; }

# Tests of real daemons spend much of their time waiting. When all long steps run, the CPU-bound work uses that time
# at the lowest priority. The parts run one at a time, so that no test is slowed down until it times out. Those with the
# shortest timeouts come last, when the heaviest cluster tests have ended.
step_background() {
  local step started
  for step in tidy asan tsan; do
    started=$SECONDS
    "work_$step"
    say "$step: background part ok in $((SECONDS - started)) s"
  done
}

# Linux divides the processors among sessions first (sched(7), "The autogroup feature"), so the work also needs its own
# session at the lowest priority.
start_background_work() {
  trap stop_background_work EXIT
  setsid bash -c 'echo 19 >/proc/self/autogroup; exec nice -n 19 ./dev test background' >build/background.log 2>&1 &
  background_pid=$!
}

# Wait for the background work unless an earlier step has, print its output, and fail if it has failed.
finish_background_work() {
  [[ $background_pid ]] || return 0
  local code=0
  wait "$background_pid" || code=$?
  background_pid=
  cat build/background.log
  return "$code"
}

finish_or_run() { if ((overlap)); then finish_background_work; else "work_$1"; fi; }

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
    --release | --release\ *) exec tools/test/release.py "${@:2}" ;;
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
