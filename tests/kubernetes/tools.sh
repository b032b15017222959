#!/usr/bin/env bash
# Sourced by the scripts beside it: what they need, and where it is. Whatever is on the PATH already is taken from there.
source "$(dirname "${BASH_SOURCE[0]}")/../servers/common.sh"

# shellcheck disable=SC2034   # those who source this use them
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tools=$cache/kubernetes-1          # a changed version below takes a new number here
PATH=$PATH:$tools/bin:/usr/local/go/bin:/usr/sbin:/sbin
# shellcheck disable=SC2034
schemas=$tools/schemas
# shellcheck disable=SC2034
versions=(1.27 1.32 1.37)          # to render the chart for: the oldest that Chart.yaml allows, and the newest
