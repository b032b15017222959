#!/usr/bin/env bash
# Fuzzes each target for SECONDS, two at a time, starting from its committed corpus. The output ends with the directory
# of any crashing inputs. Add them to the corpus after you fix the bug.
#   tests/fuzz/fuzz.sh SECONDS [TARGET...]
# With CI=true, a run uses only the committed corpus and a fixed seed, so that failures are reproducible.
set -euo pipefail
cd "$(dirname "$0")"
seconds=${1:-60}
shift || true
targets=("$@")
[[ ${#targets[@]} -gt 0 ]] || targets=(segment fold plan query c sql perl notebook codeowners scip date)
cache=${AX_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/automatosx}
work=$cache/fuzz
mkdir -p "$work"
host=$(rustc -vV | sed -n 's/^host: //p')

# These are the flags of `cargo fuzz` without a sanitizer, which work on stable Rust. With --target, build scripts and
# macros are not instrumented.
flags=(
    --cfg fuzzing
    -Cpasses=sancov-module
    -Cllvm-args=-sanitizer-coverage-level=4
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters
    -Cllvm-args=-sanitizer-coverage-pc-table
    -Cllvm-args=-sanitizer-coverage-trace-compares
    -Cdebug-assertions
)
export RUSTFLAGS="${flags[*]}" CARGO_TARGET_DIR=$work/target CARGO_INCREMENTAL=0
cargo build --locked --bins --target "$host"

# Continue from the inputs that earlier runs have cached. The committed corpus is not modified.
seed=0 found=$work # 0 selects a random seed.
if [[ ${CI:-} == true ]]; then
    seed=1 found=$(mktemp -d)
    trap 'rm -rf "$found"' EXIT
fi

run() {
    local target=$1 log=$work/$1.log
    mkdir -p "$found/$target" "$work/crashes/$target"
    if ! "$CARGO_TARGET_DIR/$host/debug/$target" "$found/$target" "corpus/$target" \
        -seed="$seed" -max_total_time="$seconds" -timeout=60 -rss_limit_mb=2048 -max_len=4096 \
        -artifact_prefix="$work/crashes/$target/" -print_final_stats=1 >"$log" 2>&1; then
        echo "fuzz: $target failed; its input is in $work/crashes/$target, its log says:"
        grep -E "panicked|assertion|left:|right:|SUMMARY|ERROR|Test unit" "$log" | head -20
        return 1
    fi
    echo "fuzz: $target: $(grep -E "stat::number_of_executed_units" "$log" | tail -1 | awk '{print $2}') runs, $(
        grep -oE "cov: [0-9]+" "$log" | tail -1)"
}
export -f run
export work found seed seconds host
printf '%s\n' "${targets[@]}" | xargs -P 2 -I{} bash -c 'run {}'
