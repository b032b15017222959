#!/usr/bin/env bash
# Runs cargo with two settings that halve the compile time of jemalloc. Cargo does not track these variables, so you can
# mix this script with plain cargo without causing a rebuild.
#
# - jemalloc's configure script always asks for full debug information. EXTRA_CFLAGS overrides that.
# - Its makefile builds the static library twice, but Rust links only the position-independent one.
EXTRA_CFLAGS=-g0 MAKEFLAGS=STATIC_LIBS=lib/libjemalloc_pic.a exec cargo "$@"
