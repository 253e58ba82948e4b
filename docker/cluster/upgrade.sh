# shellcheck shell=bash
# Images, upgrades and rollbacks. `tercet upgrade check` decides whether the cluster has degraded.

build_image() { # target, name
  echo "Building $2. The first build takes several minutes." >&2
  if [[ -e $docker_directory/../.git ]]; then # only an archive tells the build its commit and version
    git -C "$docker_directory/.." archive HEAD | docker build -f docker/Dockerfile --target "$1" -t "$2" - >&2
  else
    docker build -f "$docker_directory/Dockerfile" --target "$1" -t "$2" "$docker_directory/.." >&2
  fi
}

# Gives an image a tag that no later build or pull will move, and prints the tag with its colon.
pin_image() { # image, or nothing to build this clone
  local image=${1:-$project:build} id
  [[ $1 ]] || build_image cluster "$image"
  docker image inspect "$image" >/dev/null 2>&1 || docker pull "$image" >&2
  id=$(docker image inspect -f '{{.Id}}' "$image")
  docker tag "$id" "$project:pinned-${id:7:12}"
  echo ":pinned-${id:7:12}"
}

run_image() { docker run --rm --network none "$project$1" "${@:2}"; }
recorded_version() { run_image "$(setting TERCET_TAG)" tercet --version | sed -n 1p; }
can_copy() { [[ $(run_image "$1" tercet-backup --help) == *--archive-copy* ]]; }
has_current_tools() { [[ $(run_image "$1" tercet upgrade --help) == *baseline* ]]; }
require_current_tools() { has_current_tools "$1" || fail "this image is too old for cluster.sh; build one from this clone"; }

# Prints the format level that is in effect, and then the highest one that each storage node can read.
format_levels() { tercet upgrade status --json | grep -oE '"format_level": ?[0-9]+' | grep -oE '[0-9]+'; }

fail_rollback() {
  fail "the rollback is incomplete. Repair the cluster and run 'docker/cluster.sh rollback' again, or run" \
    "'docker/compose.sh up -d', which replaces the remaining services together and interrupts requests"
}

# An upgrade that did not finish leaves the one before it to be rolled back.
finish_rollback() {
  start_all
  record TERCET_PREVIOUS_TAG "$(setting TERCET_EARLIER_TAG)" TERCET_PREVIOUS_LEVEL "$(setting TERCET_EARLIER_LEVEL)" TERCET_EARLIER_TAG ''
  echo "The cluster runs $(recorded_version) again."
  warn_of_manual_copy
}

# Undoes an upgrade in reverse order, so that the zone that has failed comes first. Then exits.
undo_upgrade() {
  local index stages
  echo "Rolling back:"
  record TERCET_TAG "$(setting TERCET_PREVIOUS_TAG)" TERCET_BASELINE ''
  find_stages
  for ((index = ${#stages[@]} - 1; index >= 0; index--)); do
    ! runs_recorded_image "${stages[index]}" || continue
    echo "  ${stages[index]}"
    replace "${stages[index]}" || fail_rollback
    wait_for_replicas || fail_rollback
  done
  finish_rollback
  exit 1
}

runs_recorded_image() { # services in one word
  [[ $(list_containers '{{.Label "com.docker.compose.service"}} {{.Image}}' | sed -nE "s/^(${1// /|}) //p" | sort -u) == "$project$(setting TERCET_TAG)" ]]
}

# The image is recorded before any service is replaced, so that `up` never undoes an interrupted upgrade.
begin_upgrade() { # tag, baseline
  local level
  [[ $1 != "$(setting TERCET_TAG)" ]] || return 0
  runs_recorded_image "$(daemon_services | xargs)" || fail "an earlier upgrade or rollback is unfinished. Repeat it, or run 'docker/cluster.sh rollback'"
  level=$(format_levels | tail -n +2 | sort -n | tail -n 1)
  record TERCET_EARLIER_TAG "$(setting TERCET_PREVIOUS_TAG)" TERCET_EARLIER_LEVEL "$(setting TERCET_PREVIOUS_LEVEL)" \
    TERCET_PREVIOUS_TAG "$(setting TERCET_TAG)" TERCET_PREVIOUS_LEVEL "$level" TERCET_TAG "$1" TERCET_BASELINE "$2"
}

command_upgrade() {
  local image='' watch=5 tag baseline stage stages
  while (($#)); do
    if [[ $1 == --watch && ${2:-} =~ ^[1-9][0-9]*$ ]]; then
      watch=$2 && shift
    else
      [[ $1 != -* && -z $image ]] || usage_error "upgrade takes an image and --watch SECONDS"
      image=$1
    fi
    shift
  done
  tag=$(pin_image "$image")
  baseline=$(setting TERCET_BASELINE)
  if [[ -z $baseline && $tag == "$(setting TERCET_TAG)" ]] && runs_recorded_image "$(daemon_services | xargs)"; then
    fail "nothing was upgraded, because the cluster already runs this image. Update the clone and build the image again"
  fi
  record_instances
  if [[ $baseline && $tag == "$(setting TERCET_TAG)" ]]; then
    echo "Resuming the upgrade, with the baseline and the --watch of its first run."
    quietly tercet upgrade check || fail "nothing more was replaced. Repair the cluster, or run 'docker/cluster.sh rollback'"
    quietly tercet upgrade check --baseline "$baseline" || undo_upgrade
  else
    baseline=$(tercet upgrade baseline --watch "$watch") || fail "nothing was replaced"
    begin_upgrade "$tag" "$baseline"
  fi
  echo "Upgrading one zone at a time:"
  find_stages
  for stage in "${stages[@]}"; do
    ! runs_recorded_image "$stage" || continue
    echo "  $stage"
    replace "$stage" || undo_upgrade
    quietly tercet upgrade check --baseline "$baseline" || undo_upgrade
  done
  if has_current_tools "$tag"; then record TERCET_TOOLS_TAG "$tag"; fi
  start_all
  record TERCET_BASELINE '' TERCET_EARLIER_TAG ''
  echo "The cluster runs $(recorded_version). You can roll back until 'docker/cluster.sh tercet upgrade finalize'."
  warn_of_manual_copy
}

command_rollback() {
  local tag level
  (($# == 0)) || usage_error "rollback takes no arguments"
  tag=$(setting TERCET_PREVIOUS_TAG)
  [[ $tag ]] || fail "there is no upgrade to roll back"
  level=$(format_levels | sed -n 1p) ||
    fail "cannot check whether the upgrade was finalized. If it was not, set TERCET_TAG=$tag in docker/.env and run 'docker/compose.sh up -d'"
  ((level <= $(setting TERCET_PREVIOUS_LEVEL))) || fail "the upgrade was finalized, and the previous release cannot read format level $level"
  [[ $(docker images -q "$project$tag") ]] || fail "the previous image was deleted; build it again, and give it to 'docker/cluster.sh upgrade'"
  record_instances
  record TERCET_TAG "$tag" TERCET_BASELINE ''
  echo "Rolling back one zone at a time:"
  replace_all || fail_rollback
  finish_rollback
}
