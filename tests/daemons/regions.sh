#!/usr/bin/env bash
# Runs two regions of a build, fills a replica, and replicates writes in both directions across a restart of a replicator.
# Any sanitizer report fails the test.
# Usage: tests/daemons/regions.sh BUILD_DIR
set -euo pipefail
. "$(dirname "$0")/cluster.sh"
export TERCET_SEGMENT_AGE_MS=1000 TERCET_BUNDLE_WAIT_MS=100 # a new replica waits for the archive

call() { # region, port, operation, further members of the request
  curl -sS --noproxy '*' --max-time 30 --aws-sigv4 "aws:amz:$1:dynamodb" --user tercet:tercet-local-secret \
    -H 'Content-Type: application/x-amz-json-1.0' -H "X-Amz-Target: DynamoDB_20120810.$3" \
    -d "{\"TableName\": \"shared\"${4:+, $4}}" "http://127.0.0.1:$2/"
}
us() { call us-east-1 "$port" "$@"; }
eu() { call eu-west-1 $((port + 400)) "$@"; }

active='"TableStatus":"ACTIVE"'

start_cluster --regions us-east-1,eu-west-1
expect TableDescription us CreateTable '"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}],
  "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}]'
expect "$active" us DescribeTable
expect '{}' us PutItem '"Item": {"k": {"S": "filled"}}'
expect TableDescription us UpdateTable '"ReplicaUpdates": [{"Create": {"RegionName": "eu-west-1"}}]'
expect "$active" eu DescribeTable
expect '"filled"' eu Scan

tercet local stop replicator-a --data "$dir/data"
expect '{}' eu PutItem '"Item": {"k": {"S": "queued"}}'
expect '{}' us DeleteItem '"Key": {"k": {"S": "filled"}}'
tercet local start replicator-a --data "$dir/data"
expect '"queued"' us Scan
expect '"Count":1' eu Scan
stop_cluster
