#!/usr/bin/env bash
# Compiles the last commit twice, with all dependencies, and fails unless image and packages are the same, byte for byte.
# Both builds use the same directory, because panic messages contain the paths of generated code.
set -euo pipefail
cd "$(dirname "$0")/../.."
commit=$(git rev-parse HEAD) work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

build() { # NAME TIME_ZONE
  echo "reproducible.sh: the $1 build of two" >&2
  git clone -q . "$work/clone"
  git -C "$work/clone" reset -q --hard "$commit"
  env -u CARGO_TARGET_DIR TZ="$2" make -C "$work/clone" image package
  mv "$work/clone/target/package" "$work/$1"
  rm -rf "$work/clone"
}

build first UTC
build second Asia/Tokyo
diff -r "$work/first" "$work/second"
(cd "$work/first" && sha256sum -- *)
echo "two builds are the same"
