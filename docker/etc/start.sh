#!/bin/sh
# Starts one instance of a compose service: start.sh SERVICE ZONE [daemon options]
# The first instance is named after its service, and the others SERVICE-2, SERVICE-3 and so on.
set -eu
service=$1 zone=$2
shift 2
role=${service%%-*}

sh /etc/tercet/check-mode.sh
config=/tls/tercet.conf # production.sh installs it
[ -f $config ] || config=/etc/tercet/tercet.conf

# Compose does not pass the instance's number to the container, but the container's name ends with it.
# The name is in Docker's name server and not in /etc/hosts.
address=$(hostname -i | cut -d' ' -f1)
container=$(getent -s dns hosts "$address" | sed -nE '1s/^\S+\s+([^. ]+).*/\1/p')
number=$(echo "$container" | sed -nE "s/.*[-_]${service}[-_]([0-9]+)\$/\1/p")
if [ -z "$number" ]; then
  echo "start.sh: cannot tell which instance of $service this is: $address resolves to '$container'," \
    "not to PROJECT-$service-NUMBER. Start it with 'up', and do not set container_name." >&2
  exit 1
fi

node=$service
[ "$number" = 1 ] || node=$service-$number
if [ "$role" = storage ]; then
  set -- "--rpc-advertise=$container:7000" "$@"
  [ "$number" = 1 ] || set -- "--data=/data/$node" "$@"
fi
exec "tercet-$role" --config=$config "--node=$node" "--zone=$zone" "$@"
