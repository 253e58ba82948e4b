# shellcheck shell=bash
# The settings in docker/.env and the containers of the project, for the scripts in docker/.
docker_directory=$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
settings=$docker_directory/.env
production=$docker_directory/production

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# Reads a value as Compose does: without quotes, a comment or a carriage return.
setting() { # name, default
  local value=''
  [[ ! -f $settings ]] || value=$(sed -n "s/^$1=//p" "$settings" | tail -n 1 |
    sed -E -e "s/^'([^']*)'.*/\1/" -e t -e 's/^"([^"]*)".*/\1/' -e t -e 's/[[:space:]]+(#.*)?$//')
  echo "${value:-${2:-}}"
}

# Changes several settings atomically.
record() { # name, value, name, value...
  local text value
  touch "$settings"
  text=$(<"$settings")
  while (($#)); do
    value=$2
    [[ $value != *[\'$'\n']* ]] || fail "$1 must not contain a quote or a line break"
    [[ $value != *[^[:alnum:]:/.,_-]* ]] || value="'$value'"
    text=$(sed "/^$1=/d; /^$/d" <<<"$text" && echo "$1=$value")
    unset "$1" # Compose would prefer the environment
    shift 2
  done
  cp -p "$settings" "$settings.new"
  echo "$text" >"$settings.new"
  sync "$settings.new"
  mv "$settings.new" "$settings"
}

is_production() { [[ $(setting TERCET_MODE) == production ]]; }

compose_variables() { grep -oE '\$\{TERCET_[A-Z0-9_]+' "$docker_directory/docker-compose.yml" | cut -c3- | sort -u; }

exec_compose() {
  local program=("${TERCET_COMPOSE:-docker-compose}")
  if [[ -z ${TERCET_COMPOSE:-} ]] && docker compose version >/dev/null 2>&1; then program=(docker compose); fi
  exec "${program[@]}" -f "$docker_directory/${TERCET_COMPOSE_FILE:-docker-compose.yml}" -p "$project" "$@"
}

# Ends the script even from a command substitution whose status is ignored, as in `for x in $(...)`.
abort() {
  kill -USR1 $$
  fail "$@"
}
trap 'exit 1' USR1

# Prints a field of each container, running or not. An error must never look like an empty list.
list_containers() { # format, further options of `docker ps`
  local list
  list=$(docker ps -a --filter "label=com.docker.compose.project=$project" --filter label=com.docker.compose.oneoff=False --format "$@") ||
    abort "cannot list the containers. Check the Docker engine, and run this command again"
  [[ -z $list ]] || sort -u <<<"$list"
}

containers_of() { list_containers '{{.Names}}' --filter "label=com.docker.compose.service=$1" "${@:2}"; }

# Prints the services of Tercet's daemons that have a container, in the order of etc/daemons.
daemon_services() { # options of `docker ps`
  local role services
  services=$(list_containers '{{.Label "com.docker.compose.service"}}' "$@")
  for role in $(grep -oE '^[a-z]+' "$docker_directory/etc/daemons" | uniq); do sed -nE "/^$role(-|$)/p" <<<"$services"; done
}

# Lists the containers for Prometheus. Discovery by DNS would forget a stopped container instead of reporting it.
write_targets() {
  local service container file=$production/targets/daemons.yml
  is_production || return 0
  for service in $(daemon_services); do
    for container in $(containers_of "$service"); do
      echo "- {targets: ['$container:7001'], labels: {job: tercet-${service%%-*}}}"
    done
  done >"$file.new"
  chmod 644 "$file.new"
  mv "$file.new" "$file"
}

# All clones share the default project, so `up` or `down -v` in one of them would act on the production cluster of another.
protect_production() {
  local image files
  image=$(docker images -q "$project:pinned-*" 2>/dev/null | sed -n 1p) || return 0 # Compose reports an unreachable engine
  [[ $image ]] && docker volume inspect "${project}_tls" >/dev/null 2>&1 || return 0
  files=$(docker run --rm --network none -v "${project}_tls:/tls:ro" "$image" ls /tls)
  [[ $files != *tercet.conf* ]] ||
    fail "the project $project is a production cluster, but its settings are missing from this clone. Use the clone that set it up," \
      "restore docker/.env and docker/production from your backup, or set COMPOSE_PROJECT_NAME for a separate cluster"
}

[[ ! -e $settings || -r $settings ]] || fail "cannot read docker/.env; run this command as the user who set the cluster up"
project=${COMPOSE_PROJECT_NAME:-$(setting TERCET_PROJECT tercet)}
if is_production; then
  [[ $project == "$(setting TERCET_PROJECT)" ]] || fail "this clone manages the project $(setting TERCET_PROJECT); unset COMPOSE_PROJECT_NAME"
  # Compose would prefer the environment, where TERCET_ARCHIVE or TERCET_ROOT_KEY may be meant for another cluster.
  # shellcheck disable=SC2046
  unset COMPOSE_PROFILES $(compose_variables)
else
  protect_production
fi
