#!/usr/bin/env bash
# Destroys the data of each dependency of a temporary cluster once, during half an hour with one push and 20 searches
# per second. Fails if a commit is lost, an incomplete response is not marked as partial, or the cluster is unhealthy at
# the end. Prints a table, and keeps the cluster's directory after a failure.
#
#   drill.sh [MINUTES]
set -euo pipefail
cd "$(dirname "$0")/../.."
tests/servers/install.sh all
make build
export AX_BIN=${AX_BIN:-$(realpath "${CARGO_TARGET_DIR:-target}/release/ax")}
export AX_CLUSTER_PORT=${AX_CLUSTER_PORT:-7180}
AX_CLUSTER=$(mktemp -d -t ax-drill.XXXXXX)
export AX_CLUSTER
trap 'tests/cluster/cluster.sh down' EXIT
tests/cluster/cluster.sh up
cargo run --quiet -p ax-e2e --example drill -- losses "${1:-30}"
trap - EXIT
tests/cluster/cluster.sh down
rm -r "$AX_CLUSTER"
