#!/usr/bin/env bash
# Defines the tools for the scripts in this directory. A tool that is already on the PATH takes precedence.
source "$(dirname "${BASH_SOURCE[0]}")/../servers/common.sh"

# shellcheck disable=SC2034   # those who source this use them
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tools=$cache/kubernetes-1          # Increase this number when you change a version below.
PATH=$PATH:$tools/bin:/usr/local/go/bin:/usr/sbin:/sbin
# shellcheck disable=SC2034
schemas=$tools/schemas
# shellcheck disable=SC2034
versions=(1.27 1.32 1.37)          # to render the chart for: the oldest that Chart.yaml allows, and the newest
