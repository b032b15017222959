#!/usr/bin/env bash
# Builds the bundled filter from its template. After you change the template's code, raise its version and run this.
#   tests/plugins/bundle.sh AX
set -euo pipefail
ax=$(realpath "$1")
source "$(dirname "$0")/tools.sh"
bundled=$(realpath "$(dirname "$0")/../../libs/plugins/bundled")
need_rust || die "this needs Rust's target wasm32-unknown-unknown"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
"$ax" plugin new secrets --template secrets >/dev/null
RUSTFLAGS="--remap-path-prefix=$HOME=" "$ax" plugin test --in secrets
cp secrets/target/plugin.wasm "$bundled/secrets.wasm"
sha256sum <"$bundled/secrets.wasm" | cut -d ' ' -f 1 >>"$bundled/digests"
