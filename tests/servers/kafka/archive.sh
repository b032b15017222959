#!/usr/bin/env bash
# Creates a Java class data archive for Kafka, which cuts the CPU time of each broker start from about 5 seconds to 3.
# It starts one broker on loopback to list the classes. Java ignores an archive that is missing or out of date.
set -euo pipefail
source "$(dirname "$0")/../common.sh"

work=$(mktemp -d)
read -r port controller_port < <(python3 -c '
import socket
listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
print(*(listener.getsockname()[1] for listener in listeners))')
touch "$work/output"
JAVA_TOOL_OPTIONS=-XX:DumpLoadedClassList=$work/classes "$servers_dir/kafka.sh" \
  --data "$work/data" --port "$port" --controller-port "$controller_port" >"$work/output" 2>&1 &
broker=$!
trap 'kill -KILL "$broker" 2>/dev/null || true; rm -rf "$work"' EXIT

until grep -q 'Kafka Server started' "$work/output"; do
  kill -0 "$broker" 2>/dev/null && [ "$SECONDS" -lt 180 ] || die "Kafka did not start: $(tail -n 5 "$work/output")"
  sleep 0.2
done
kill "$broker"
wait "$broker" || true
trap 'rm -rf "$work"' EXIT

java -XX:+UseSerialGC -Xshare:dump "-XX:SharedClassListFile=$work/classes" "-XX:SharedArchiveFile=$kafka_archive.part" \
  -cp "$kafka_jars/*" >"$work/output" 2>&1 || die "Java could not create the archive: $(tail -n 5 "$work/output")"
mv "$kafka_archive.part" "$kafka_archive"
