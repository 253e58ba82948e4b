#!/usr/bin/env bash
# Installs the package, starts its local cluster as the service's user, stores and reads an item, and removes the package.
# The installation goes into overlays in a private namespace, so the machine stays unchanged.
# Usage: tests/package/run.sh PACKAGE.deb
set -euo pipefail
package=$(realpath "${1:?usage: run.sh PACKAGE.deb}")
if (($$ != 1)); then
  spaces=(unshare --net --mount --pid --fork --kill-child --mount-proc)
  "${spaces[@]}" true 2>/dev/null || { echo "package: skipped: it needs root, for namespaces and mounts"; exit; }
  exec "${spaces[@]}" "$0" "$package"
fi

ip link set lo up
mount -t tmpfs tmpfs /run # this also hides the machine's systemd from the package's scripts
cp "$package" /run/tercet.deb
for directory in /etc /usr /var; do
  mkdir -p /run/{upper,work}"$directory"
  mount -t overlay overlay -o "lowerdir=$directory,upperdir=/run/upper$directory,workdir=/run/work$directory" "$directory" ||
    { echo "package: skipped: overlay mounts are not permitted here"; exit; }
done
cp "$(dirname "$0")/manual.py" /run
cd /
dpkg --install /run/tercet.deb
python3 /run/manual.py /usr
version=$(dpkg-deb --field /run/tercet.deb Version)
dpkg --compare-versions "$version" gt 0.1.0
for program in /usr/bin/tercet*; do
  [[ $("$program" --version) == *" $version "* ]] || { echo "package: $program does not have the version $version" >&2; exit 1; }
done

unit_setting() { sed -n "s/^$1=//p" /lib/systemd/system/tercet-local.service; }
read -ra command < <(unit_setting ExecStart)
env -i PATH=/usr/bin setpriv --reuid "$(unit_setting User)" --regid "$(unit_setting Group)" --clear-groups "${command[@]}" &
cluster=$!

# The retries wait for the cluster to start, and for the table to become active.
call() {
  curl --silent --show-error --fail --noproxy '*' --max-time 20 --retry 60 --retry-delay 1 --retry-all-errors \
    --aws-sigv4 aws:amz:us-east-1:dynamodb --user tercet:tercet-local-secret \
    -H 'Content-Type: application/x-amz-json-1.0' -H "X-Amz-Target: DynamoDB_20120810.$1" -d "$2" http://127.0.0.1:8000/
}
call ListTables '{}' >/dev/null
call CreateTable '{"TableName": "greetings", "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
                   "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}' >/dev/null
call PutItem '{"TableName": "greetings", "Item": {"pk": {"S": "en"}, "text": {"S": "hello"}}}' >/dev/null
call GetItem '{"TableName": "greetings", "Key": {"pk": {"S": "en"}}, "ConsistentRead": true}' | grep '"hello"'

kill "$cluster"
wait "$cluster"
dpkg --purge tercet
[[ ! -e /usr/bin/tercet && -d /var/lib/tercet/local ]] || { echo "package: a purge must remove the programs and keep the data" >&2; exit 1; }
