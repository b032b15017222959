#!/usr/bin/env bash
# Runs SeaweedFS with its S3 gateway in the foreground on loopback, without telemetry.
#
#   seaweedfs.sh --data DIR --port PORT --access-key KEY --secret-key SECRET
#
# PORT serves S3. The master, the volume server and the filer use the next seven ports.
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port='' access_key='' secret_key=''
read_flags 'data port access-key secret-key' "$@"
[ -n "$data" ] && [ -n "$port" ] || die 'needs --data and --port'
[ -n "$access_key" ] && [ -n "$secret_key" ] || die 'needs --access-key and --secret-key'
ensure seaweedfs "$weed"

mkdir -p "$data"
cd "$data"
export AWS_ACCESS_KEY_ID=$access_key AWS_SECRET_ACCESS_KEY=$secret_key
exec "$weed" -logtostderr server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 \
  -s3 -s3.port="$port" -s3.port.grpc=$((port + 1)) -s3.port.iceberg=0 -s3.localSocket=s3.sock \
  -master.port=$((port + 2)) -master.port.grpc=$((port + 3)) -master.telemetry=false -master.volumeSizeLimitMB=256 \
  -volume.port=$((port + 4)) -volume.port.grpc=$((port + 5)) -volume.max=32 -volume.preStopSeconds=0 \
  -filer -filer.port=$((port + 6)) -filer.port.grpc=$((port + 7)) -filer.localSocket=filer.sock
