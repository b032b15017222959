#!/usr/bin/env bash
# Installs ax out of the last commit, as the README describes but without optimisation, and starts it outside of the checkout.
# Compiles the dependencies anew, since ax alone needs other features of them than the whole workspace does.
set -euo pipefail
cd "$(dirname "$0")/.."
tests/servers/install.sh build
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export CARGO_TARGET_DIR
export CARGO_NET_GIT_FETCH_WITH_CLI=true # a shallow clone is read by git only
root=$(mktemp -d)
touch "$root/began"
# Cargo takes its checkouts for unchanging, and would reuse our crates of this commit for the next one.
clean_up() {
  find "$CARGO_TARGET_DIR"/debug/.fingerprint/ax-* -type f -newer "$root/began" -delete || true
  rm -rf "$root"
}
trap clean_up EXIT
cargo install --locked --debug --git "file://$PWD" --root "$root" ax
cd "$root" && bin/ax --version
