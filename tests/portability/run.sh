#!/usr/bin/env bash
# Builds the programs and runs the unit tests on Debian 13 (in a chroot), or for arm64 (cross-compiled, under qemu-user).
# Both use Clang 22, as docker/Dockerfile does, because Debian has no GCC 16 for them.
# Usage, as root: tests/portability/run.sh debian13|arm64
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
system=${1:?usage: run.sh debian13|arm64}
image=${TERCET_CACHE:-$HOME/.cache/tercet}/portability/$system
libraries=$(grep -e '-dev$' tools/packages.txt | grep -v clang | paste -sd,)
web=$(grep -E '^(esbuild|libjs-|node-)' tools/packages.txt | paste -sd,)
options=(-G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_C_FLAGS_RELEASE=-O2 -DCMAKE_C_COMPILER=clang-22)

make_image() {
  [[ ! -d $image || $(cat "$image.args" 2>/dev/null) != "$*" ]] || return 0
  echo "building the image $image"
  rm -rf "$image.new" && mkdir -p "$(dirname "$image")"
  mmdebstrap --quiet "$@" "$image.new"
  rm -rf "$image" && mv "$image.new" "$image" && echo "$*" >"$image.args"
}

build_and_test() {
  cmake -B "build/$system" "$@" >/dev/null
  ninja -C "build/$system" --quiet -k 0 unit_tests tercet $(ls services | sed 's/^/tercet-/')
  ctest --test-dir "build/$system" -L unit -j "$(nproc)" --output-on-failure --no-tests=error
}

case $system in
debian13)
  make_image --variant=minbase --include="$libraries,$web,clang-22,git,ninja-build,openssl,pkgconf,protobuf-c-compiler,protobuf-compiler,python3" trixie
  [[ -d $image/opt/cmake ]] || "$(tools/python.sh)" -m pip install -q --disable-pip-version-check --target "$image/opt" 'cmake==4.4.*'
  mkdir -p "$image$PWD"
  export system && export -f build_and_test
  unshare --mount bash -ec 'for d in "$PWD" /dev /proc /sys; do mount --rbind "$d" "$0$d"; done
    exec chroot "$0" env -C "$PWD" PATH=/opt/cmake/data/bin:/usr/bin bash -ec "build_and_test $*"' "$image" "${options[@]}"
  ;;
arm64)
  make_image --variant=extract --architectures=arm64 --include="$libraries,libgcc-12-dev,libstdc++6" bookworm
  # Debian's links between libraries are absolute, and would lead to this machine's files.
  find "$image" -type l -lname '/*' -not -lname "$image/*" -exec bash -c 'for l; do ln -sfn "$0$(readlink "$l")" "$l"; done' "$image" {} +
  export PKG_CONFIG_LIBDIR=$image/usr/lib/aarch64-linux-gnu/pkgconfig PKG_CONFIG_SYSROOT_DIR=$image
  build_and_test "${options[@]}" -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_C_COMPILER_TARGET=aarch64-linux-gnu \
    -DCMAKE_SYSROOT="$image" -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER -DCMAKE_CROSSCOMPILING_EMULATOR="qemu-aarch64;-L;$image"
  ;;
*)
  echo "usage: run.sh debian13|arm64" >&2
  exit 2
  ;;
esac
