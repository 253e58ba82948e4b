#!/bin/sh
# Runs a command with the cluster's endpoint and root access key in its environment: client.sh COMMAND...
export AWS_ENDPOINT_URL=http://router-a:8000
if [ -f /tls/credentials ]; then
  key=$(sed -nE 's/^\s*([^#;[:space:]].*\S)\s*$/\1/p' /tls/credentials | head -n 1)
  export AWS_ENDPOINT_URL=https://balancer:8000 AWS_CA_BUNDLE=/tls/ca.crt AWS_ACCESS_KEY_ID="${key%%:*}" AWS_SECRET_ACCESS_KEY="${key#*:}"
fi
exec "$@"
