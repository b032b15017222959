#!/usr/bin/env bash
# Checks all dependencies against the rules in deny.toml.
#   deny.sh licenses|bans|sources|advisories...
set -euo pipefail
cd "$(dirname "$0")"
./install.sh deny
source ./common.sh
cd ../.. && "$cargo_deny" check "$@"
