#!/usr/bin/env bash
# Runs one etcd in the foreground on loopback; killing this process kills the server itself.
#
#   etcd.sh --data DIR --port CLIENT_PORT --peer-port PORT [--name NAME] [--cluster NAME=URL,...]
#           [--quota BYTES] [--certificate FILE --key FILE --ca FILE --health-port PORT]
#
# With a certificate, it serves HTTPS and requires client certificates signed by --ca. Health checks then use plain HTTP
# on --health-port.
# The election timeout is 500 ms, which allows restarts within a second and leases of 1 s. Writes are flushed as in
# production, so that crash tests are realistic.
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port='' peer_port='' name=one cluster='' quota=0 certificate='' key='' ca='' health_port=''
read_flags 'data port peer-port name cluster quota certificate key ca health-port' "$@"
[ -n "$data" ] && [ -n "$port" ] && [ -n "$peer_port" ] || die 'needs --data, --port and --peer-port'
PATH=$PATH:/usr/sbin:/sbin
ensure etcd etcd

client=http://127.0.0.1:$port secure=()
if [ -n "$certificate" ]; then
  client=https://127.0.0.1:$port
  secure=(--cert-file "$certificate" --key-file "$key" --trusted-ca-file "$ca" --client-cert-auth
    --listen-metrics-urls "http://127.0.0.1:$health_port")
fi
peer=http://127.0.0.1:$peer_port
# etcd 3.4 refuses to start on 64-bit ARM without this variable.
[ "$(uname -m)" = aarch64 ] && export ETCD_UNSUPPORTED_ARCH=arm64

mkdir -p -m 700 "$data"
exec etcd "${secure[@]}" \
  --name "$name" --data-dir "$data" \
  --listen-client-urls "$client" --advertise-client-urls "$client" \
  --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
  --initial-cluster "${cluster:-$name=$peer}" --initial-cluster-token automatosx-tests \
  --heartbeat-interval 50 --election-timeout 500 --quota-backend-bytes "$quota" \
  --logger zap --log-outputs stderr
