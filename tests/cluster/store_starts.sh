#!/usr/bin/env bash
# Starts `ax serve` repeatedly on a real MinIO or SeaweedFS on loopback, and fails unless every start passes the store's probe.
# It installs the stores from conda-forge, so it needs micromamba.
#
#   AX_BIN=target/release/ax tests/cluster/store_starts.sh minio|seaweedfs [STARTS]
set -euo pipefail
source "$(dirname "$0")/../servers/common.sh"
kind=${1:?name the store: minio or seaweedfs} starts=${2:-50} ax=${AX_BIN:?set AX_BIN to the binary}
stores=$cache/stores-1
[ -x "$stores/bin/weed" ] || from_conda "$stores" minio-server seaweedfs || die 'needs micromamba'

work=$(mktemp -d) store='' server=''
trap 'kill -KILL $store $server 2>/dev/null || true; rm -rf "$work"' EXIT
read -ra ports < <(python3 -c '
import socket
listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(9)]
print(*(listener.getsockname()[1] for listener in listeners))')
export AX_STORE__ENDPOINT=http://127.0.0.1:${ports[0]} AX_STORE__URL=s3://bucket/ax
export AX_STORE__ACCESS_KEY=access-key AX_STORE__SECRET_KEY=secret-key
export AX_CLUSTER__SHARDS=1 AX_QUERY__GRPC_LISTEN=127.0.0.1:0

mkdir "$work/store"
case $kind in
  minio)
    MINIO_ROOT_USER=access-key MINIO_ROOT_PASSWORD=secret-key MINIO_UPDATE=off MINIO_BROWSER=off \
      "$stores/bin/minio" server --address "127.0.0.1:${ports[0]}" "$work/store" >"$work/store.log" 2>&1 &
    ;;
  seaweedfs)
    AWS_ACCESS_KEY_ID=access-key AWS_SECRET_ACCESS_KEY=secret-key \
      "$stores/bin/weed" server -dir "$work/store" -ip 127.0.0.1 -ip.bind 127.0.0.1 -master.telemetry=false \
      -s3 -s3.port "${ports[0]}" -s3.port.grpc "${ports[1]}" -s3.port.iceberg 0 \
      -master.port "${ports[2]}" -master.port.grpc "${ports[3]}" -volume.port "${ports[4]}" -volume.port.grpc "${ports[5]}" \
      -filer.port "${ports[6]}" -filer.port.grpc "${ports[7]}" >"$work/store.log" 2>&1 &
    ;;
  *) die "unknown store $kind; use minio or seaweedfs" ;;
esac
store=$!
curl -fsS -o /dev/null --retry 60 --retry-delay 1 --retry-all-errors -X PUT --aws-sigv4 aws:amz:us-east-1:s3 \
  --user access-key:secret-key -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$AX_STORE__ENDPOINT/bucket" 2>/dev/null ||
  die "$kind did not start: $(tail -n 5 "$work/store.log")"

passed=0 slowest=0
for start in $(seq "$starts"); do
  began=$SECONDS
  "$ax" serve --data "$work/data" --listen "127.0.0.1:${ports[8]}" >"$work/ax.log" 2>&1 &
  server=$!
  while kill -0 "$server" 2>/dev/null && [ $((SECONDS - began)) -lt 180 ]; do
    if curl -fso /dev/null "http://127.0.0.1:${ports[8]}/healthz"; then
      passed=$((passed + 1))
      break
    fi
    sleep 0.2
  done
  slowest=$((SECONDS - began > slowest ? SECONDS - began : slowest))
  kill -KILL "$server" 2>/dev/null || say "start $start failed: $(tail -n 2 "$work/ax.log")"
  wait "$server" 2>/dev/null || true
done
echo "$kind: $passed of $starts starts passed; the slowest took $slowest s"
[ "$passed" = "$starts" ]
