#!/usr/bin/env bash
# Installs ax out of the last commit, as the README describes but without optimisation, and starts it outside of the checkout.
# It recompiles the dependencies, because ax alone enables different features than the whole workspace.
set -euo pipefail
cd "$(dirname "$0")/.."
tests/servers/install.sh build
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export CARGO_TARGET_DIR
export CARGO_NET_GIT_FETCH_WITH_CLI=true # Only the git command can read a shallow clone.
root=$(mktemp -d)
touch "$root/began"
# Cargo assumes that its checkouts never change, and would reuse this commit's crates for the next commit.
clean_up() {
  find "$CARGO_TARGET_DIR"/debug/.fingerprint/ax-* -type f -newer "$root/began" -delete || true
  rm -rf "$root"
}
trap clean_up EXIT
cargo install --locked --debug --git "file://$PWD" --root "$root" ax
cd "$root" && bin/ax --version
