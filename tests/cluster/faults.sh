#!/usr/bin/env bash
# Injects faults into a cluster of real processes, and checks every response; see docs/guides/drills.md. Needs root. It
# uses new network, mount and PID namespaces, so no packet leaves and no process outlives the run. Logs and repositories
# are kept after a failure.
#
#   AX_BIN=target/release/ax faults.sh [FAULTS [SEED]]
set -euo pipefail
faults=${1:-100} seed=${2:-1}
die() { echo "faults: $*" >&2; exit 2; }
[[ $faults =~ ^[1-9][0-9]*$ && $seed =~ ^[0-9]+$ ]] || die 'FAULTS and SEED are numbers'
[ "$(id -u)" = 0 ] || die 'only root can make the namespaces'
AX_BIN=$(realpath "${AX_BIN:?names the program to test}")
cd "$(dirname "$0")/../.."
tests/servers/install.sh build tools network etcd kafka s3
cargo build --workspace --example drill

folder=$(mktemp -d -t ax-faults.XXXXXX)
echo "logs are in $folder/logs" >&2
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
# `timeout` is PID 1 of the namespace. It forwards Ctrl-C, and the kernel kills all other processes when it exits.
# shellcheck disable=SC2016 # the inner shell expands it
TMPDIR=$folder PATH=$PATH:/usr/sbin:/sbin unshare --net --mount --pid --mount-proc --kill-child \
  sh -c 'mount -t tmpfs run /run && exec "$@"' sh \
  timeout --foreground --verbose $((600 + 3 * faults)) \
  "${CARGO_TARGET_DIR:-target}/debug/examples/drill" faults "$folder" "$faults" "$seed"
rm -r "$folder"
