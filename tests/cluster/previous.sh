#!/usr/bin/env bash
# Builds the release before this one into the cache, where the test of rollouts finds it, and prints its path.
#   tests/cluster/previous.sh [path]    `path` builds nothing
set -euo pipefail
cd "$(dirname "$0")/../.."
commit=797b1cf
program=${AX_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/automatosx}/ax-$commit
if [ "${1:-}" != path ] && [ ! -x "$program" ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  git archive "$commit" | tar -x -C "$work"
  cargo build --locked --manifest-path "$work/Cargo.toml" --target-dir "$work/target" -p ax
  install -D "$work/target/debug/ax" "$program.part"
  mv "$program.part" "$program"
fi
echo "$program"
