#!/usr/bin/env bash
# Prints the path of versitygw, the S3 server that the tests use. The first call installs it with Go.
set -euo pipefail
cache=${TERCET_CACHE:-$HOME/.cache/tercet}/s3
[[ -x $cache/versitygw ]] || GOBIN=$cache go install "github.com/versity/versitygw/cmd/versitygw@${TERCET_VERSITYGW:-v1.8.0}" >&2
echo "$cache/versitygw"
