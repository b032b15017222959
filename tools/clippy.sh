#!/usr/bin/env bash
# Fails if Clippy or rustc warns about any target. After `make test`, cargo replays the stored warnings and compiles only
# the examples. tools/cargo.sh explains why.
set -euo pipefail
cd "$(dirname "$0")/.."
clippy-driver --version || { echo 'Install Clippy: rustup component add clippy' >&2; exit 1; }
compile=(tools/cargo.sh test --locked --workspace --tests --examples --no-run)
"${compile[@]}" 2>&1 | sed -u '/^ *Executable /d'
messages=$("${compile[@]}" --quiet --message-format=json)
if grep -q '"reason":"compiler-message"' <<<"$messages"; then
  echo 'Fix the warnings above.' >&2
  exit 1
fi
