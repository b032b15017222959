#!/usr/bin/env bash
# Runs a mock of Google Cloud Storage or Azure Blob Storage in the foreground on loopback. clouds.py lists the supported
# requests. Killing this process kills the server.
#
#   clouds.sh --cloud google|azure --port PORT
#
# Objects are stored in memory. You do not need to create buckets.
set -euo pipefail
source "$(dirname "$0")/common.sh"

cloud='' port=''
read_flags 'cloud port' "$@"
[ -n "$cloud" ] && [ -n "$port" ] || die 'needs --cloud and --port'
ensure clouds python3
exec python3 "$servers_dir/clouds.py" "$cloud" "$port"
