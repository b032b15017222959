#!/usr/bin/env bash
# Builds the simulator with the planted bugs, as target/planted/simulate. It patches a copy of the sources, so your
# checkout is not modified.
#
#   tests/planted/build.sh [--release]
set -euo pipefail
cd "$(dirname "$0")/../.."
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export CARGO_TARGET_DIR AX_PLANTED=1
copy=$CARGO_TARGET_DIR/planted/sources

rm -rf "$copy"
mkdir -p "$copy"
# tar preserves file times, so cargo rebuilds only the crates that are patched or edited.
git ls-files -z --cached --others --exclude-standard |
  tar --create --null --ignore-failed-read --files-from - | tar --extract --directory "$copy"
cd "$copy"
for patch in tests/planted/patches/*.patch; do
  patch --quiet --strip 1 --fuzz 0 --no-backup-if-mismatch <"$patch"
  crate=$(sed -nE '1s|^--- a/([^/]+/[^/]+)/.*|\1|p' "$patch")
  sed -i '/^\[dependencies\]/a ax-planted.workspace = true' "$crate/Cargo.toml"
done
# The copy shares the target directory, to reuse the compiled dependencies. Another version number keeps cargo from
# mistaking its crates for the unpatched ones.
sed -i -E '0,/^version = /s/^(version = "[^"]*)"/\1+planted"/' Cargo.toml

if [ "${1:-}" = --release ]; then
  tools/cargo.sh build --profile dist -p ax -p ax-simulation --bin simulate
  mv "$CARGO_TARGET_DIR/dist/simulate" "$CARGO_TARGET_DIR/planted/simulate"
else
  tools/cargo.sh build --workspace --test simulation
  mv "$CARGO_TARGET_DIR/debug/simulate" "$CARGO_TARGET_DIR/planted/simulate"
fi
