#!/usr/bin/env bash
# Builds the previous release into the cache, where the mixed-version rollout test finds it, and prints its path.
#   tests/cluster/previous.sh [path]    `path` builds nothing
set -euo pipefail
cd "$(dirname "$0")/../.."
commit=d119193b # the newest release in tests/released
program=${AX_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/automatosx}/ax-$commit
if [ "${1:-}" != path ] && [ ! -x "$program" ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  git archive "$commit" | tar -x -C "$work"
  # The test sends it few requests, so its dependencies need no optimisation.
  cargo --config 'profile.dev.package."*".opt-level=0' --config profile.dev.debug=false \
    build --locked --manifest-path "$work/Cargo.toml" --target-dir "$work/target" -p ax
  install -D "$work/target/debug/ax" "$program.part"
  mv "$program.part" "$program"
fi
echo "$program"
