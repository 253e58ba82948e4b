#!/usr/bin/env bash
# Prints a directory that contains only a current `aws` command. The first call installs it from conda-forge.
# Debian 12's version ignores AWS_ENDPOINT_URL, so it would send a guide's requests to AWS.
set -euo pipefail
programs=$("$(dirname "${BASH_SOURCE[0]}")/conda_programs.sh" awscli=2.36)
mkdir -p "$programs/../only-aws"
ln -sf "$programs/aws" "$programs/../only-aws"
realpath "$programs/../only-aws"
