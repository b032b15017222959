#!/usr/bin/env bash
# Wraps rustc for our crates in the everyday build, so that `ax` starts faster.
#
# With full RELRO, rustc calls functions through the global offset table. Unoptimised code has hundreds of thousands of
# functions, and the loader relocates an entry for each at every start. With partial RELRO, rustc emits direct calls.
# `-z now` then makes the linker produce full RELRO anyway.
[[ $OSTYPE == linux* && " $* " == *" --crate-name ax"* ]] || exec "$@"
exec "$@" -C relro-level=partial -C link-arg=-Wl,-z,now
