#!/usr/bin/env bash
# Runs the deployment guide on containers; README.md describes the test.
# Usage: tests/deploy/run.sh PACKAGE.deb [test_FILE.py]...
set -euo pipefail
package=$(realpath "${1:?usage: run.sh PACKAGE.deb}")
shift
cd "$(dirname "${BASH_SOURCE[0]}")"
export PYTHONPATH=$PWD/../common
cache=${TERCET_CACHE:-$HOME/.cache/tercet}

python=$(../../tools/python.sh)
server=$(../integration/s3/server.sh)

# Prints the directory of a Debian 12 system with these packages.
build_image() {
  local include=systemd,openssh-server,ca-certificates,curl,$1 image
  image=$cache/deploy/$(md5sum <<<"$include" | cut -c1-12)
  if [[ ! -d $image ]]; then
    echo "building a Debian 12 image in $image" >&2
    rm -rf "$image.new" && mkdir -p "$cache/deploy" &&
      mmdebstrap --quiet --variant=minbase --include="$include" bookworm "$image.new" >&2 && mv "$image.new" "$image" || return
  fi
  echo "$image"
}

# The containers have no network beyond the test, so the image includes what the package depends on.
depends=$(dpkg-deb --field "$package" Depends | sed -E 's/ \([^)]*\)//g; s/ \| [^,]*//g; s/ //g')
image=$(build_image "$depends")

export TERCET_RELEASED_PACKAGE TERCET_PACKAGE=$package TERCET_EDGE_IMAGE TERCET_IMAGE=$image TERCET_S3_SERVER=$server
(($#)) || set -- test_*.py
trap 'exit 130' INT # pytest turns an interrupt into an ordinary failure
failed=()
for file; do
  [[ $file != test_upgrade.py ]] || TERCET_RELEASED_PACKAGE=$(./released.sh) || { failed+=("$file"); continue; }
  [[ $file != test_one_machine.py ]] || TERCET_EDGE_IMAGE=$(build_image haproxy,prometheus) || { failed+=("$file"); continue; }
  unshare --net --mount --cgroup --pid --fork --kill-child --mount-proc "$python" -m pytest -q -x -s -p no:cacheprovider "$file" ||
    failed+=("$file")
done
((${#failed[@]} == 0)) || { echo "deploy: FAILED: ${failed[*]}" >&2; exit 1; }
