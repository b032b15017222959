#!/usr/bin/env bash
# Runs one S3 server in the foreground on loopback; killing this process kills the server itself.
#
#   s3.sh --data DIR --port PORT --access-key KEY --secret-key SECRET [--mode read-only]
#
# A bucket is a directory under DIR/buckets. `GET /health` returns 200 when the server is ready. With --mode read-only,
# it rejects writes as S3 does for read-only credentials, while another server can write to the same data. README.md
# explains the choice of server.
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port='' access_key='' secret_key='' mode=''
read_flags 'data port access-key secret-key mode' "$@"
[ -n "$data" ] && [ -n "$port" ] || die 'needs --data and --port'
[ -n "$access_key" ] && [ -n "$secret_key" ] || die 'needs --access-key and --secret-key'
case $mode in '') may=() ;; read-only) may=(--readonly) ;; *) die "unknown mode $mode" ;; esac
ensure s3 "$versitygw"

mkdir -p "$data/buckets"
# Pass secrets in the environment, because every user of the machine can read arguments.
export ROOT_ACCESS_KEY=$access_key ROOT_SECRET_KEY=$secret_key
exec "$versitygw" --port "127.0.0.1:$port" --health /health --keep-alive "${may[@]}" \
  posix "$data/buckets"
