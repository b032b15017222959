#!/usr/bin/env bash
# A rustc wrapper that makes `make dist` reproducible.
# The build script of the crate `linguist` writes its tables as JSON in the random order of a hash map, and the crate
# includes them. They are sorted here, by a tool of Perl, which Debian's git and dpkg-dev depend on.
set -euo pipefail

if [ "${CARGO_PKG_NAME:-}" = linguist ] && [ -n "${OUT_DIR:-}" ]; then
  for table in "$OUT_DIR"/*.json; do
    json_pp -json_opt canonical,ascii <"$table" >"$table.sorted"
    # A file that is newer than the start of its compilation would be compiled again by each build.
    touch --reference="$table" "$table.sorted"
    mv "$table.sorted" "$table"
  done
fi
exec "$@"
