#!/usr/bin/env bash
# Runs the blob service of Azurite, Microsoft's emulator of Azure Storage, in the foreground on loopback, without telemetry.
#
#   azurite.sh --data DIR --port PORT --access-key ACCOUNT --secret-key BASE64_KEY
#
# The account's endpoint is http://127.0.0.1:PORT/ACCOUNT.
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port='' access_key='' secret_key=''
read_flags 'data port access-key secret-key' "$@"
[ -n "$data" ] && [ -n "$port" ] || die 'needs --data and --port'
[ -n "$access_key" ] && [ -n "$secret_key" ] || die 'needs --access-key and --secret-key'
ensure azurite "$azurite"

mkdir -p "$data"
export AZURITE_ACCOUNTS=$access_key:$secret_key
exec "$azurite/node_modules/.bin/azurite-blob" --blobHost 127.0.0.1 --blobPort "$port" --location "$data" \
  --disableTelemetry --silent
