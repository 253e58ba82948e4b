# shellcheck shell=bash
# The off-site copy, the restore and the drill.
# A restore begins a new history, which needs a new copy. The copies are therefore numbered: LOCATION/1, LOCATION/2 and so on.
# The number never decreases, because a new LOCATION may be another name for the old one.

has_copy() { [[ $(setting TERCET_COPY none) != none ]]; }
archive_url() { echo "${TERCET_ARCHIVE:-$(setting TERCET_ARCHIVE dir:/archive)}"; }

copy_url() { # number, by default the current one
  local location prefix number=${1:-$(setting TERCET_COPY_NUMBER)}
  location=$(setting TERCET_COPY) prefix=${location%%\?*}
  if [[ $location == /* ]]; then
    echo "dir:/copy/$number"
  else
    echo "${prefix%/}/$number?${location#*\?}"
  fi
}

record_copy() { # location, number
  local volume=copy
  [[ $1 != /* ]] || volume=$1
  record TERCET_COPY "$1" TERCET_COPY_NUMBER "$2" TERCET_COPY_VOLUME "$volume" TERCET_ARCHIVE_COPY '' TERCET_COPY_PRUNE_INTERVAL 0
}

warn_of_manual_copy() {
  if has_copy && ! can_copy "$(setting TERCET_TAG)"; then
    echo "Warning: the daemons of this release do not update the off-site copy. Until you upgrade, run 'docker/cluster.sh copy' regularly." >&2
  fi
}

# `tercet status` cannot report this, because no daemon knows of the copy.
warn_of_unstarted_copy() {
  if has_copy && [[ -z $(setting TERCET_ARCHIVE_COPY) ]]; then
    echo "Warning: the off-site copy is not being updated, because a setup or restore has not finished. Run 'docker/cluster.sh setup'." >&2
  fi
}

# Docker creates a missing directory, so a missing mount causes no error.
warn_of_local_copy() {
  if admin sh -c '[ "$(stat -c %d /copy)" = "$(stat -c %d /volumes/storage-a)" ]' 2>/dev/null; then
    echo "Warning: $(setting TERCET_COPY) is on the same file system as the data, and would be lost with it. Check that it is mounted." >&2
  fi
}

# Makes the first copy in the foreground, and leaves the updates to tercet-backup. The daemon gets the location
# even after a failure, so that it retries and `tercet status` reports the problem.
start_copy() {
  local url output status=0 deadline=$((SECONDS + 120))
  if ! has_copy; then
    echo "Warning: there is no off-site copy of the archive." >&2
    return
  fi
  url=$(copy_url)
  echo "Copying the archive to $(setting TERCET_COPY)."
  [[ $url != dir:* ]] || admin mkdir -p "${url#dir:}" 2>/dev/null || admin_as_root install -d -o nobody "${url#dir:}" || status=1
  until output=$(command_copy 2>&1); do
    if [[ $output != *"no restore point"* ]] || ((SECONDS > deadline)); then status=1 && break; fi
    sleep 2
  done
  echo "$output"
  record TERCET_ARCHIVE_COPY "$url" TERCET_COPY_PRUNE_INTERVAL 24h
  replace backup-a
  [[ $url != dir:* ]] || warn_of_local_copy
  warn_of_manual_copy
  ((status == 0)) || fail "the cluster serves, but has no off-site copy. Correct the cause and run 'docker/cluster.sh copy', or give setup another --copy"
}

command_copy() {
  has_copy || fail "there is no off-site copy; add one with 'docker/cluster.sh setup --copy LOCATION'"
  admin tercet archive copy "$(archive_url)" "$(copy_url)" "$@"
}

command_drill() {
  local source
  if has_copy; then source=$(copy_url); else source=$(archive_url); fi
  admin tercet restore --drill --archive "$source" --scratch /data "$@"
}

# `tercet restore` checks storage-a, in which it can also resume.
check_other_volumes_are_empty() {
  local found
  found=$(admin_as_root find /volumes -path /volumes/storage-a -prune -o -type f -print -quit)
  [[ -z $found ]] || fail "the volume $(cut -d/ -f3 <<<"$found") has data, which may be newer than the archive, so nothing was restored." \
    "See docs/runbooks/lost-quorum.md, or delete the storage volumes to discard it"
}

# Copying to a directory that is in use fails in any case, but the error shows whether the source has a restore point.
copy_exists() { # number
  local output
  output=$(admin tercet archive copy "$(copy_url "$1")" dir:/etc/tercet 2>&1) || true
  case $output in
    *"the target is not a copy"*) return 0 ;;
    *"has no restore point"* | *"cannot open dir:/copy/$1: no such"*) return 1 ;;
  esac
  echo "$output" >&2
  fail "cannot tell whether a newer copy exists in the subdirectory $1. Correct the cause, or move that subdirectory away to discard its writes"
}

# The cluster continues in its own archive, so the copy is only read.
fetch_copy() { # options of `tercet restore`
  local next=$(($(setting TERCET_COPY_NUMBER) + 1))
  ! copy_exists "$next" || fail "there is a newer copy than docker/.env names; set TERCET_COPY_NUMBER=$next there"
  if [[ " $* " == *" --allow-partial "* ]]; then
    # Any defect makes the command fail. The restore then reports what is missing.
    admin tercet archive copy "$(copy_url)" "$(archive_url)" --allow-partial || true
  else
    admin tercet archive copy "$(copy_url)" "$(archive_url)" ||
      fail "the copy was not fetched. If the archive has survived, or a restore from it was interrupted, omit --from-copy"
  fi
}

prepare_production_restore() { # image or nothing
  local tag
  if [[ $1 ]]; then
    tag=$(pin_image "$1")
    require_current_tools "$tag"
    TERCET_TOOLS_TAG=$tag check_other_volumes_are_empty # a refused restore must not change the image
    record TERCET_TAG "$tag" TERCET_TOOLS_TAG "$tag" TERCET_PREVIOUS_TAG '' TERCET_BASELINE ''
  fi
  for tag in "$(setting TERCET_TAG)" "$(setting TERCET_TOOLS_TAG)"; do
    [[ $(docker images -q "$project$tag") ]] || fail "this machine lacks the cluster's image; give one of the same or a newer release with --image"
  done
  install_files prepare
}

# Empty nodes must find the restored one, or they would bootstrap a new cluster.
start_restored() {
  echo "Starting the cluster."
  if is_production; then
    record_copy "$(setting TERCET_COPY none)" $(($(setting TERCET_COPY_NUMBER 1) + 1))
    install_files
  fi
  quietly compose up -d storage-a memds-a memds-b router-a
  wait_until_ready router-a
  start_all
  wait_for_all
  if is_production; then
    start_copy
    remind_of_backup
  fi
  echo "The cluster serves. 'docker/cluster.sh tercet heal --watch' shows the other replicas being rebuilt."
}

command_restore() {
  local from_copy='' image='' options=() service
  while (($#)); do
    case $1 in
      --from-copy) from_copy=yes ;;
      --allow-partial) options+=("$1") ;;
      --image | --until | --undo)
        [[ ${2:-} ]] || usage_error "$1 needs a value"
        if [[ $1 == --image ]]; then image=$2; else options+=("$1" "$2"); fi
        shift ;;
      *) usage_error "restore has no option $1" ;;
    esac
    shift
  done
  [[ -z $image ]] || require_production
  [[ -z $from_copy ]] || has_copy || fail "docker/.env names no off-site copy; restore that file and docker/production from your backup"
  # A node that keeps exiting for lack of its settings would bootstrap an empty cluster as soon as they are installed.
  ! is_running --filter status=restarting ||
    fail "the cluster is running, so nothing was restored. If all its data is lost, run 'docker/compose.sh down' first"
  if is_production; then prepare_production_restore "$image"; else quietly run_in -T certificates; fi
  check_other_volumes_are_empty
  for service in $(daemon_services --filter status=running); do quietly compose stop "$service"; done # their caches are too new
  admin_as_root chown nobody /archive /volumes/storage-a
  [[ -z $from_copy ]] || fetch_copy "${options[@]}"
  admin sh /etc/tercet/restore.sh "${options[@]}"
  [[ " ${options[*]} " == *" --undo "* ]] || start_restored
}
