#!/usr/bin/env bash
# Starts a local cluster from BUILD_DIR/bin and tests its console in headless Chromium.
# Usage: tests/console/run.sh BUILD_DIR [test_AREA.py] [PYTEST_OPTIONS...]
#   --screenshots=DIR    save each checked state in light and dark, wide and narrow, and the page of each failed test;
#                        also run test_gallery.py, which shows every page empty, busy and failing
#   --cluster-data=DIR   use the running local cluster with this data directory
#   --cluster-port=N     the first port of that cluster (default 8000)
#   --console-url=URL    use this console instead of that cluster's own
set -euo pipefail
here=$(dirname "$(realpath "$0")")
TERCET_BIN=$(realpath "${1:?usage: run.sh BUILD_DIR [PYTEST_OPTIONS...]}")/bin
shift
python=$("$here/install.sh" python)/bin/python
TERCET_AXE=$("$here/install.sh" node)/node_modules/axe-core/axe.min.js
export TERCET_BIN TERCET_AXE PYTHONPATH=$here:$here/../integration:$here/../integration/access
# Short intervals, because tests wait for the archive and for ItemCount.
export TERCET_SEGMENT_AGE_MS=3000 TERCET_BUNDLE_WAIT_MS=100 TERCET_COUNT_INTERVAL_MS=3000

# Chromium aborts its requests when a network interface changes, as when another test starts a container.
# Where the system allows it, the tests therefore get a network of their own.
isolate=(unshare --net)
((EUID == 0)) || isolate+=(--map-root-user)
isolate+=(sh -c 'ip link set lo up && exec "$@"' sh)
"${isolate[@]}" true 2>/dev/null || isolate=()

args=() default=("$here")
for arg; do
  [[ $arg == test_*.py* ]] && arg=$here/$arg
  [[ $arg != -* && $arg == */test_*.py* ]] && default=()
  [[ $arg == --cluster-data* || $arg == --console-url* ]] && isolate=()
  args+=("$arg")
done
exec "${isolate[@]}" "$python" -m pytest -q -rfEs --tb=short -p no:cacheprovider -p console_fixtures "${args[@]}" "${default[@]}"
