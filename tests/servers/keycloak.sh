#!/usr/bin/env bash
# Runs Keycloak in the foreground on loopback, over plain HTTP and with its database in memory.
#
#   keycloak.sh --port PORT --password PASSWORD
#
# PASSWORD is for the user `admin` in the realm `master`.
set -euo pipefail
source "$(dirname "$0")/common.sh"

port='' password=''
read_flags 'port password' "$@"
[ -n "$port" ] && [ -n "$password" ] || die 'needs --port and --password'
ensure keycloak "$keycloak"

export KC_BOOTSTRAP_ADMIN_USERNAME=admin KC_BOOTSTRAP_ADMIN_PASSWORD=$password
# A short-lived server starts faster without the optimising compiler.
export JAVA_OPTS_KC_HEAP='-Xms256m -Xmx768m' JAVA_OPTS_APPEND='-XX:TieredStopAtLevel=1'
# With a local cache, Keycloak opens no cluster ports.
exec "$keycloak/bin/kc.sh" start --optimized --cache=local \
  --http-enabled=true --http-host=127.0.0.1 --http-port="$port" --hostname="http://127.0.0.1:$port"
