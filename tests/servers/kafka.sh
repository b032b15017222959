#!/usr/bin/env bash
# Runs one Kafka broker in the foreground on loopback; killing this process kills the broker itself.
#
#   kafka.sh --data DIR --port PORT --controller-port PORT [--advertised-port PORT] [--heap 512m]
#            [--node 2 --join DIR] [--setting NAME=VALUE] [--scram 'SCRAM-SHA-512=[name=N,password=P]']
#
# Clients connect to the advertised port, which can belong to a proxy. The broker is its own controller by default. To
# join another broker, pass a new node ID, and that broker's directory and controller port. Storage is formatted only on
# first use, so a restart with the same directory and ports keeps the data.
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port='' controller_port='' advertised_port='' heap=512m node=1 join='' setting='' scram=''
read_flags 'data port controller-port advertised-port heap node join setting scram' "$@"
[ -n "$data" ] && [ -n "$port" ] && [ -n "$controller_port" ] || die 'needs --data, --port and --controller-port'
ensure kafka "$kafka_jars"

roles=broker listeners=PLAINTEXT://127.0.0.1:$port
if [ -z "$join" ]; then
  roles+=,controller listeners+=,CONTROLLER://127.0.0.1:$controller_port
fi

mkdir -p "$data"
config=$data/server.properties
sed -e "s|@data@|$data|" -e "s|@port@|$port|" -e "s|@controller_port@|$controller_port|" \
  -e "s|@advertised_port@|${advertised_port:-$port}|" \
  -e "s|@roles@|$roles|" -e "s|@node@|$node|" -e "s|@listeners@|$listeners|" "$servers_dir/kafka/server.properties" >"$config"
echo "$setting" >>"$config"

# Short-lived and small: the first compiler tier and the serial collector start faster and leave the
# cores to the test.
java_flags=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xshare:auto -cp "$kafka_jars/*"
  -Dorg.slf4j.simpleLogger.showDateTime=true '-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS')
[ ! -e "$kafka_archive" ] || java_flags+=("-XX:SharedArchiveFile=$kafka_archive")

if [ ! -e "$data/log/meta.properties" ]; then
  if [ -n "$join" ]; then
    id=$(sed -n 's/^cluster.id=//p' "$join/log/meta.properties")
  else
    id=$(head -c 16 /dev/urandom | base64 | tr '+/' '-_' | tr -d '=')
    id=A${id:1} # a leading dash would be read as a flag
  fi
  java "${java_flags[@]}" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
    kafka.tools.StorageTool format --cluster-id "$id" --config "$config" ${scram:+--add-scram "$scram"}
fi
exec java "-Xms$heap" "-Xmx$heap" "${java_flags[@]}" kafka.Kafka "$config"
