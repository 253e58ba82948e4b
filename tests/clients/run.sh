#!/usr/bin/env bash
# ./dev test clients: runs more clients against a local cluster: the Go and Java SDKs, the Kinesis Client Library, PynamoDB, aiodynamo, Flask-Session,
# PyDynamoDB, SQLAlchemy, ElectroDB, onetable, toolbox, the aws command, Terraform where it is installed,
# dynamodb-admin and a page with the SDK in a headless browser. test_launchers.py and test_image.py run the tools that start DynamoDB Local.
# Usage: tests/clients/run.sh BUILD_DIR [pytest options]; packages, programs and screenshots in BUILD_DIR/clients.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
build=$(realpath "${1:?usage: run.sh BUILD_DIR}")
shift
export TERCET_BIN=$build/bin TERCET_CLIENTS=$build/clients
"$here/../integration/node_modules.sh" "$TERCET_CLIENTS" "$here/js"
"$here/../integration/venv.sh" "$TERCET_CLIENTS/venv" "$here/requirements.txt"
aws=$("$here/../../tools/test/aws_cli.sh")
export PATH=$aws:$PATH
rm -rf "$TERCET_CLIENTS/screens"
cd "$here"
exec "$TERCET_CLIENTS/venv/bin/python" -m pytest -q -x -p no:cacheprovider "$@"
