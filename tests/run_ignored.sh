#!/usr/bin/env bash
# Runs one test that is marked `#[ignore]` because it has a prerequisite. Cargo succeeds when a name matches no test,
# so this script first checks that the test exists.
#
#   tests/run_ignored.sh TEST_PROGRAM FULL_TEST_NAME
set -euo pipefail
cd "$(dirname "$0")/.."
command=(tools/cargo.sh test --workspace --test "$1" -- --ignored --exact "$2")
listed=$("${command[@]}" --list)
grep -qxF "$2: test" <<<"$listed" || { echo "there is no ignored test named $2 in the test program $1" >&2; exit 1; }
"${command[@]}"
