#!/usr/bin/env bash
# Builds the manual as a static site. `make docs` calls this script.
#
#   build.sh OUTPUT_DIRECTORY
#
# RUSTDOC_SKIP=1 leaves out the Rust SDK's documentation, which is the only part that needs the Rust compiler.
# DOCS_REF is the git tag or branch that links to source files point to; the default is main.
# DOCS_BASE is the URL path of the published site, which only the "not found" page needs; the default is /.
set -euo pipefail
[ $# = 1 ] || { echo 'usage: build.sh OUTPUT_DIRECTORY' >&2; exit 2; }
site=$(realpath -m "$1")
source "$(dirname "$0")/../../tests/servers/common.sh"
cd "$(dirname "$0")/../.."

if [ "$(mdbook --version 2>/dev/null)" = "mdbook v$mdbook_version" ]; then
  mdbook=mdbook
else
  ensure mdbook "$mdbook"
fi

book=$(mktemp -d)
trap 'rm -rf "$book"' EXIT
tools/docs/prepare.py "$book"
"$mdbook" build "$book" --dest-dir "$site"

if [ -z "${RUSTDOC_SKIP:-}" ]; then
  tests/servers/install.sh build
  # target/doc may hold the documentation of every crate, which would be published and appear in the SDK's search.
  cargo clean --doc
  cargo doc --locked --no-deps -p ax-client -p ax-api
  cp -r "${CARGO_TARGET_DIR:-target}/doc" "$site/rustdoc"
fi
say "the site is in $site; to view it, run: python3 -m http.server --bind 127.0.0.1 --directory $site"
