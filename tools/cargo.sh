#!/usr/bin/env bash
# Runs cargo with settings that shorten the build. You can mix this script with plain cargo: they share the compiled
# dependencies, and neither invalidates the other's output.

# Clippy is rustc with more lints. When it compiles the tests, `make clippy` only has to read its warnings, and need not
# check the workspace and every dependency a second time. Benchmarks use rustc, because Clippy optimises less.
if [[ ${1:-} == test && $* != *--profile* && $* != *--release* ]] && clippy-driver --version >/dev/null 2>&1; then
  export RUSTC_WORKSPACE_WRAPPER=clippy-driver
fi

# These two variables halve the compile time of jemalloc. Its configure script always asks for full debug information, and
# its makefile builds the static library twice, although Rust links only the position-independent one.
EXTRA_CFLAGS=-g0 MAKEFLAGS=STATIC_LIBS=lib/libjemalloc_pic.a exec cargo "$@"
