#!/usr/bin/env bash
# Allows all users some operations on a topic or group. Once a resource has an ACL, other operations are denied.
#
#   kafka-allow.sh --bootstrap HOST:PORT --kind topic --name TOPIC --operations 'describe write'
set -euo pipefail
source "$(dirname "$0")/common.sh"

bootstrap='' kind='' name='' operations=''
read_flags 'bootstrap kind name operations' "$@"
[ -n "$bootstrap" ] && [ -n "$kind" ] && [ -n "$name" ] && [ -n "$operations" ] ||
  die 'needs --bootstrap, --kind, --name and --operations'
ensure kafka "$kafka_jars"
# shellcheck disable=SC2086 # each operation is an argument
exec java -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$kafka_jars/*" \
  "$servers_dir/kafka/Allow.java" "$bootstrap" "$kind" "$name" $operations
