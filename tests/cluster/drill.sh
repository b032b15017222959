#!/usr/bin/env bash
# Half an hour in which a cluster as of `make cluster` loses the data of each dependency once, while somebody pushes each
# second and 20 searches a second go on. Prints a table; fails when a commit is lost, an answer is short without saying so,
# or `ax status` is not well at the end. The cluster is one of its own, beside any other; its folder stays after a failure.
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
