#!/usr/bin/env bash
# Runs MinIO in the foreground on loopback, without its console and update check.
#
#   minio.sh --data DIR --port PORT --access-key KEY --secret-key SECRET
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port='' access_key='' secret_key=''
read_flags 'data port access-key secret-key' "$@"
[ -n "$data" ] && [ -n "$port" ] || die 'needs --data and --port'
[ -n "$access_key" ] && [ -n "$secret_key" ] || die 'needs --access-key and --secret-key'
ensure minio "$minio"

mkdir -p "$data/objects"
export MINIO_ROOT_USER=$access_key MINIO_ROOT_PASSWORD=$secret_key
export MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off
exec "$minio" server --address "127.0.0.1:$port" --certs-dir "$data/certs" "$data/objects"
