#!/usr/bin/env bash
# Runs a scenario against a running server, writes a report, and fails if a threshold is missed.
#   loadtests/run.sh SCENARIO URL [SETTING…]      as in loadtests/run.sh soak http://127.0.0.1:7080 load.duration=20m
# After 20 s, `failover` runs the command in FAULT, or else kills a query node of `make cluster`.
# Exit status: 0 thresholds met, 1 thresholds missed, 2 the clients fell behind, or an error.
set -euo pipefail
cd "$(dirname "$0")/.."
scenario=${1:?a scenario: smoke, load, stress, spike, breakpoint, soak or failover} server=${2:?the URL of a server}
shift 2
ax=${AX_BIN:-${CARGO_TARGET_DIR:-target}/release/ax}
out=${BENCH_DIR:-bench}
mkdir -p "$out"

cluster() { AX_BIN=$ax tests/cluster/cluster.sh "$@"; }
die() { echo "run.sh: $*" >&2; exit 2; }

# `port_of NAME` is empty unless that process of `make cluster` runs.
port_of() { cluster status | awk -v name="$1" '$1 == name && $2 != "down" {print $3}'; }

# Kill a query node of `make cluster`, and restart it afterwards.
fail_over() {
  sleep 20
  cluster kill query-2 || return
  echo 'killed query-2'
  sleep 15
  cluster start query-2
  curl -fs -o /dev/null --retry 20 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$(port_of query-2)/readyz" || return
  echo 'query-2 is back'
}

fault=''
if [ "$scenario" = failover ]; then
  if [ -n "${FAULT:-}" ]; then
    (sleep 20 && exec bash -c "$FAULT") &
  else
    [[ $server =~ ^http://(127\.0\.0\.1|localhost):$(port_of haproxy)/?$ ]] ||
      die "$server is not the front of \`make cluster\`. Say what fails, as in FAULT='kubectl delete pod automatosx-query-1'"
    [ -n "$(port_of query-2)" ] || die 'query-2 is down already: tests/cluster/cluster.sh start query-2'
    fail_over &
  fi
  fault=$!
  # Restart the node however this script exits.
  trap 'jobs -rp | xargs -r kill; [ -n "${FAULT:-}" ] || cluster start query-2' EXIT
fi
rm -f "$out/$scenario".{json,html}
"$ax" perf run loadtests/people.toml "loadtests/$scenario.toml" --set "target.url=$server" "${@/#/--set=}" \
  --json "$out/$scenario.json" --html "$out/$scenario.html" && status=0 || status=$?
[ -e "$out/$scenario.html" ] || exit 2
echo "report: $out/$scenario.html"
if [ -n "$fault" ]; then
  ! kill -0 "$fault" 2>/dev/null || die 'invalid: the load ended before the fault did; set a longer load.duration'
  wait "$fault" || die 'invalid: the fault could not be caused, or the node did not come back'
fi
exit "$status"
