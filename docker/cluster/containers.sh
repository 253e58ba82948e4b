# shellcheck shell=bash
# Runs commands in the cluster, and starts, replaces and scales its containers.

compose() (exec_compose "$@")

# Shows a command's output only if it fails.
quietly() {
  local output
  output=$("$@" 2>&1 </dev/null) || { echo "$output" >&2 && return 1; }
}

# Runs a command in a new container. Compose 1 ignores COMPOSE_PROGRESS.
run_in() { COMPOSE_PROGRESS=quiet compose run --rm --no-deps "$@"; }
tercet() { run_in -T tools tercet "$@" </dev/null; }
admin() { run_in -T admin "$@" </dev/null; }
admin_as_root() { run_in -T --user root admin "$@" </dev/null; }

# These steps do not mount the off-site copy, so that they work while its file server is down.
production_step() {
  TERCET_COPY_VOLUME=copy run_in -T --user root -v "$production:/production" admin bash /etc/tercet/production.sh "$@" </dev/null
}

is_running() { [[ $(daemon_services --filter status=running "$@") == *storage* ]]; }

is_ready() { # service
  local container
  for container in $(containers_of "$1"); do docker exec "$container" tercet health 7001 >/dev/null 2>&1 || return; done
}

# Waits until every instance of a service is ready. Fails early if one of them keeps exiting.
wait_until_ready() { # service
  local container reason restarts deadline=$((SECONDS + $(setting TERCET_READY_SECONDS 300)))
  for container in $(containers_of "$1"); do
    restarts=''
    until reason=$(docker exec "$container" tercet health 7001 2>&1); do
      restarts=${restarts:-$(docker inspect -f '{{.RestartCount}}' "$container")}
      if ((SECONDS > deadline || $(docker inspect -f '{{.RestartCount}}' "$container") > restarts + 1)); then
        docker logs --tail 10 "$container" >&2
        echo "$container does not become ready: $reason" >&2
        return 1
      fi
      sleep 1
    done
  done
}

start_all() {
  quietly compose rm -fv certificates # some versions of Compose stop the daemons to recreate their dependency
  quietly compose up -d
  write_targets
}

wait_for_all() {
  local service
  for service in $(daemon_services); do wait_until_ready "$service"; done
  is_production || return 0
  retry 'printf "GET / HTTP/1.0\r\n\r\n" | openssl s_client -quiet -connect balancer:8000 2>/dev/null | grep "^HTTP/1.. 200"' ||
    fail "the load balancer does not serve; see 'docker/compose.sh logs balancer'"
}

replace() { # services in one word, options of `up`
  local service services
  read -ra services <<<"$1"
  quietly compose up -d --no-deps "${@:2}" "${services[@]}" || return
  for service in "${services[@]}"; do wait_until_ready "$service" || return; done
}

# Sets `stages` to the lists of services that can stop together: each zone, and then the scalable routers.
find_stages() {
  local pattern services
  services=$(daemon_services)
  mapfile -t stages < <(for pattern in '-c$' '-b2?$' '-a$' '^router$'; do sed -nE "/$pattern/p" <<<"$services" | xargs -r; done)
}

# Replaces one stage at a time. Services that are down come first, so that two zones never stop together.
replace_all() { # options of `up`
  local service stage stages
  for service in $(daemon_services); do
    is_ready "$service" || quietly compose up -d --no-deps "$@" "$service" || return
  done
  find_stages
  for stage in "${stages[@]}"; do
    echo "  $stage"
    wait_for_replicas && replace "$stage" "$@" || return
  done
}

# Repeats a shell command in the cluster's network until it succeeds or the time is up.
retry() { quietly run_in -T tools timeout "$(setting TERCET_READY_SECONDS 300)" sh -c "until $1; do sleep 1; done"; }
wait_for_replicas() { retry 'tercet heal --watch'; }

# Prints the variable that holds a service's number of instances, or nothing if it cannot be scaled.
scale_variable() { # service
  local name=${1^^}
  [[ $1 == storage-* ]] || name=SCALE_$name
  if grep -qF "scale: \${TERCET_${name//-/_}:" "$docker_directory/docker-compose.yml"; then echo "TERCET_${name//-/_}"; fi
}

enable_profile() {
  local profiles=${COMPOSE_PROFILES:-$(setting COMPOSE_PROFILES)}
  [[ ,$profiles, == *,$1,* ]] || profiles=${profiles:+$profiles,}$1
  record COMPOSE_PROFILES "$profiles"
}

# Keeps what `--scale` and `--profile` have added. Otherwise `up` would remove storage nodes without draining them.
record_instances() {
  local service variable count
  for service in $(daemon_services); do
    variable=$(scale_variable "$service") count=$(containers_of "$service" | wc -l)
    if [[ $variable ]] && ((count > $(setting "$variable" 1))); then record "$variable" $((count)); fi
  done
  [[ -z $(containers_of storage-b2) ]] || enable_profile spare
  [[ -z $(containers_of s3) ]] || enable_profile s3
}

command_tercet() {
  if [[ -t 0 && -t 1 ]]; then run_in tools tercet "$@"; else run_in -T tools tercet "$@"; fi
}

command_scale() {
  [[ $# == 2 && $1 =~ ^[a-z0-9-]+$ && $2 =~ ^[1-9][0-9]?$ ]] || usage_error "scale takes a service and a count from 1 to 99"
  [[ $(scale_variable "$1") ]] || usage_error "$1 cannot be scaled; docker/README.md lists the services that can"
  is_running || fail "the cluster is not running; start it with 'docker/compose.sh up -d'"
  [[ $1 != storage-* ]] || exec "$docker_directory/scale-storage.sh" "${1#storage-}" "$2"
  record "$(scale_variable "$1")" "$2"
  if [[ $1 == router ]]; then
    enable_profile balanced
    quietly compose up -d --no-deps --no-recreate balancer
  fi
  replace "$1" --no-recreate
  write_targets
  echo "Instances of $1: $2"
}
