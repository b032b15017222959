#!/usr/bin/env bash
# Takes down processes of a temporary `cluster.sh` cluster during pushes and reads of every kind. Fails if any request
# fails or is wrong, or if a push does not become searchable. Keeps the cluster's directory after a failure.
#
#   AX_BIN=target/release/ax failover.sh [restarts|crashes|zones]...
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
ax_bin=$(realpath "${AX_BIN:?names the program to test}")
source "$here/load.sh"

cluster() { "$here/cluster.sh" "$@"; }
ax() { "$ax_bin" "$@"; }
roles() { for zone in a b c; do cluster zone $zone; done | sort; }

# `eventually COMMAND...` repeats a command until it succeeds, and prints its last output after two minutes.
eventually() {
  local deadline=$((SECONDS + 120)) output
  until output=$("$@" 2>&1); do
    [ $SECONDS -lt $deadline ] || { echo "this did not succeed: $*"$'\n'"$output"; return 1; }
    sleep 0.5
  done
}

# Pushes to a second repository, so that these pushes cannot conflict with those of the load.
push_is_found() {
  local word=word${EPOCHREALTIME/[.,]/}
  push "$markers" "$word" && eventually ax search "content:$word"
}

# The cluster can lose another process once it is healthy and every mirror has its standby.
is_redundant() {
  local port
  ax drill run ingest --dry-run --query-only || return
  for port in $(cluster status | awk '/^ingest/ {print $3}'); do
    curl -fsS -m 5 "http://127.0.0.1:$port/metrics" | grep -x 'ax_ingest_missing_standbys 0' || return
  done
}

restart_all() {
  local name
  for name in $(roles); do cluster restart "$name" && push_is_found || return; done
}

# `crash NAME...` kills processes at once, and starts them again after the others have taken over.
crash() {
  local name
  for name; do cluster kill "$name" || return; done
  case $1 in
    etcd | kafka | s3) sleep 4 ;; # Responses are partial once an outage has stalled indexing for 30 s.
    *) push_is_found && sleep 5 || return ;;
  esac
  for name; do cluster start "$name" || return; done
  for name; do cluster ready "$name" || return; done
  push_is_found
}

# `scenario TITLE COMMAND...` continues after a failure, so that one run shows all of them.
scenario() {
  printf '%-28s' "$1"
  eventually is_redundant
  under_load "$AX_SERVER" "$repository" "${@:2}" || failed=1
}

check_restarts() { scenario 'rolling restart' restart_all; }
check_crashes() {
  for victim in $(roles); do scenario "kill -9 of $victim" crash "$victim"; done
  # This cluster has only one of each. Without it, a push cannot be indexed, and a rewrite rightly refuses to run.
  for victim in etcd kafka s3; do repository='' scenario "kill -9 of $victim" crash "$victim"; done
}
# shellcheck disable=SC2046 # a zone has several processes
check_zones() { for lost in a b c; do scenario "loss of zone $lost" crash $(cluster zone $lost); done; }

finish() {
  local status=$?
  cluster down 2>/dev/null
  if [ $status = 0 ]; then rm -rf "$AX_CLUSTER"; else echo "logs are in $AX_CLUSTER/logs"; fi
}

[ $# -gt 0 ] || set -- restarts crashes zones
for check; do
  declare -F "check_$check" >/dev/null || { echo "unknown check '$check'; choose from: restarts crashes zones" >&2; exit 2; }
done
"$here/../servers/install.sh" tools
AX_CLUSTER=$(mktemp -d -t ax-failover.XXXXXX) AX_TOKEN=$(cluster token)
export AX_BIN=$ax_bin AX_CLUSTER AX_TOKEN AX_CLUSTER_PORT=${AX_CLUSTER_PORT:-7480}
export AX_SERVER=http://127.0.0.1:$AX_CLUSTER_PORT AX_INGEST__POLL_REMOTE_SECONDS=1
repository=$AX_CLUSTER/shop markers=$AX_CLUSTER/markers failed=0
trap finish EXIT
cluster up >/dev/null 2>"$AX_CLUSTER/up.log" || { cat "$AX_CLUSTER/up.log"; exit 1; }
create_repository "$repository"
test_git init -q --bare "$markers"
push "$markers" first
# A URL makes ingest keep mirrors, as for a code host.
for source in "$repository" "$markers"; do
  ax repos add "file://$source" --name "${source##*/}" --history all --wait >/dev/null 2>&1
done
for check; do "check_$check"; done
[ $failed = 0 ]
