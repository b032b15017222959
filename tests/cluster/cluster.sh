#!/usr/bin/env bash
# A whole cluster on this machine, in the shape of production, each part a real process: etcd, Kafka, an S3 store,
# two coordinators, two indexers, two ingest processes and three query nodes in three zones, and HAProxy in front.
#
#   cluster.sh up | down | status | token
#   cluster.sh kill NAME | stop NAME | start NAME | restart NAME | ready NAME | pause NAME | resume NAME
#   cluster.sh zone a|b|c     lists the processes of a zone
#
# Changes need the admin token: export AX_TOKEN=$(cluster.sh token)
# Logs, process IDs, data and configuration are in ${AX_CLUSTER:-.cluster}.
# HAProxy listens on ${AX_CLUSTER_PORT:-7080}. The other ports start 10000 above it.
# If you set AX_QUERY__HISTORY_URLS, only the ingest processes that it names are started.
set -euo pipefail
PATH=$PATH:/usr/sbin # Debian installs HAProxy there.
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
servers=$root/tests/servers
home=${AX_CLUSTER:-$root/.cluster}
front=${AX_CLUSTER_PORT:-7080}
base=$((front + 10000))
ax=${AX_BIN:-${CARGO_TARGET_DIR:-$root/target}/release/ax}
roles=(coordinator coordinator-2 indexer-1 indexer-2 query-1 query-2 query-3 ingest ingest-2)
names=(etcd kafka s3 "${roles[@]}" haproxy)
key=automatosx secret=automatosx-secret
# Ingest serves history only if the cluster has an admin token.
token=${AX_CLUSTER__ADMIN_TOKEN:-token-of-the-local-cluster}

say() { printf '%s\n' "$*" >&2; }
die() { say "cluster: $*"; exit 1; }
pid_of() { cat "$home/pids/$1" 2>/dev/null || true; }
# `kill -0` would also accept a zombie, and the init process of a container can take seconds to reap one.
alive() {
  local pid; pid=$(pid_of "$1")
  [ -n "$pid" ] && grep -qs '^State:\s[^ZX]' "/proc/$pid"/task/*/status
}

port_of() {
  case $1 in
    etcd) echo $((base + 1)) ;; etcd-peer) echo $((base + 2)) ;;
    kafka) echo $((base + 3)) ;; kafka-controller) echo $((base + 4)) ;;
    s3) echo $((base + 5)) ;; coordinator) echo $((base + 6)) ;;
    indexer-1) echo $((base + 7)) ;; indexer-2) echo $((base + 8)) ;;
    query-1) echo $((base + 9)) ;; query-1-grpc) echo $((base + 10)) ;;
    query-2) echo $((base + 11)) ;; query-2-grpc) echo $((base + 12)) ;;
    ingest) echo $((base + 13)) ;; ingest-2) echo $((base + 14)) ;;
    query-3) echo $((base + 15)) ;; query-3-grpc) echo $((base + 16)) ;;
    coordinator-2) echo $((base + 17)) ;; haproxy) echo "$front" ;;
  esac
}

zone_of() {
  case $1 in
    coordinator | indexer-1 | query-1) echo a ;;
    ingest | indexer-2 | query-2) echo b ;;
    coordinator-2 | ingest-2 | query-3) echo c ;;
  esac
}

zone() {
  local name
  [[ $1 = [abc] ]] || die "no zone is called $1; they are: a b c"
  for name in "${roles[@]}"; do [ "$(zone_of "$name")" != "$1" ] || echo "$name"; done
}

# An ingest process that the query nodes cannot reach would take repositories, and their history would be unavailable.
is_wanted() {
  [[ $1 != ingest* || -z ${AX_QUERY__HISTORY_URLS:-} || $AX_QUERY__HISTORY_URLS, = *:$(port_of "$1")[,/]* ]]
}

# All roles share one configuration file. AX_ variables supply the settings of each process.
write_config() {
  cat >"$home/ax.toml" <<TOML
[cluster]
shards = ${AX_SHARDS:-4}
lease_ttl_ms = 2000
admin_token = "$token"

[changes]
backend = "kafka"
bootstrap = "127.0.0.1:$(port_of kafka)"

[coordination]
backend = "etcd"
endpoints = ["http://127.0.0.1:$(port_of etcd)"]

[store]
url = "s3://automatosx"
endpoint = "http://127.0.0.1:$(port_of s3)"
access_key = "$key"
secret_key = "$secret"

[query]
drain_ms = 2000   # HAProxy notices a draining node within 1 s.
history_urls = ["http://127.0.0.1:$(port_of ingest)", "http://127.0.0.1:$(port_of ingest-2)"]
TOML
  cat >"$home/haproxy.cfg" <<CFG
global
  maxconn 2000
defaults
  mode http
  timeout connect 500ms
  timeout client 60s
  timeout server 60s
  timeout check 2s
  retries 3
  option redispatch 1
  retry-on conn-failure empty-response response-timeout 502 503
listen automatosx
  bind 127.0.0.1:$front
  balance leastconn
  option httpchk GET /readyz
  default-server check inter 500ms fall 2 rise 1 observe layer4 error-limit 1 on-error mark-down
  server query-1 127.0.0.1:$(port_of query-1)
  server query-2 127.0.0.1:$(port_of query-2)
  server query-3 127.0.0.1:$(port_of query-3)
CFG
}

# `launch NAME COMMAND...` runs it in the background, in a session of its own, with one log per name.
launch() {
  local name=$1; shift
  alive "$name" && return 0
  setsid "$@" >>"$home/logs/$name.log" 2>&1 </dev/null &
  echo $! >"$home/pids/$name"
}

role() {
  local name=$1 role=${1%%-*}; shift
  launch "$name" env AX_CLUSTER__NODE="$name" AX_CLUSTER__ZONE="$(zone_of "$name")" AX_CLUSTER__DATA="$home/data/$name" \
    "$@" "$ax" "$role" --config "$home/ax.toml"
}

start() {
  local address
  [[ " ${names[*]} " = *" $1 "* ]] || die "no process is called $1; they are: ${names[*]}"
  address=127.0.0.1:$(port_of "$1")
  case $1 in
    etcd) launch etcd "$servers/etcd.sh" --data "$home/data/etcd" --port "$(port_of etcd)" --peer-port "$(port_of etcd-peer)" ;;
    kafka) launch kafka "$servers/kafka.sh" --data "$home/data/kafka" --port "$(port_of kafka)" --controller-port "$(port_of kafka-controller)" ;;
    s3) mkdir -p "$home/data/s3/buckets/automatosx"
      launch s3 "$servers/s3.sh" --data "$home/data/s3" --port "$(port_of s3)" --access-key "$key" --secret-key "$secret" ;;
    coordinator*) role "$1" AX_COORDINATOR__LISTEN="$address" ;;
    indexer-*) role "$1" AX_INDEXER__LISTEN="$address" ;;
    query-*) role "$1" AX_QUERY__LISTEN="$address" AX_QUERY__GRPC_LISTEN="127.0.0.1:$(port_of "$1-grpc")" ;;
    ingest*) role "$1" AX_INGEST__LISTEN="$address" ;;
    haproxy) launch haproxy haproxy -db -f "$home/haproxy.cfg" ;;
  esac
}

# `await NAME WHAT COMMAND...` until the command succeeds, with a deadline.
await() {
  local name=$1 what=$2 deadline=$((SECONDS + 90)); shift 2
  until "$@" >/dev/null 2>&1; do
    alive "$name" || { tail -n 20 "$home/logs/$name.log" >&2; die "$name ended; its log: $home/logs/$name.log"; }
    [ $SECONDS -lt $deadline ] || die "$name: $what did not come within 90 s; its log: $home/logs/$name.log"
    sleep 0.1
  done
}

tcp() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
http() { curl -fsS -m 2 -o /dev/null "http://127.0.0.1:$1$2"; }

ready() {
  case $1 in
    etcd | s3) await "$1" 'health' http "$(port_of "$1")" /health ;;
    kafka) await kafka 'its port' tcp "$(port_of kafka)" ;;
    *) await "$1" 'readiness' http "$(port_of "$1")" /readyz ;;
  esac
}

# `start_all NAME...` returns when all of them are ready.
start_all() {
  local name
  for name; do ! is_wanted "$name" || start "$name"; done
  for name; do ! is_wanted "$name" || ready "$name"; done
}

# An unrelated server on one of these ports would pass the readiness check, and cause confusing failures later.
ports_are_free() {
  local name port
  for name in "${names[@]}"; do
    alive "$name" && continue
    for port in $(port_of "$name") $(port_of "$name-peer") $(port_of "$name-controller") $(port_of "$name-grpc"); do
      ! tcp "$port" || die "port $port, for $name, is taken; stop who has it, or choose others by AX_CLUSTER_PORT"
    done
  done
}

up() {
  [ -x "$ax" ] || die "$ax is missing; build it with 'make build'"
  "$servers/install.sh" etcd kafka s3 haproxy
  mkdir -p "$home/logs" "$home/pids" "$home/data"
  ports_are_free
  write_config
  start_all etcd kafka s3
  start_all "${roles[@]}"
  start_all haproxy
  status
  say "
search page   http://127.0.0.1:$front/
admin token   export AX_TOKEN=$token
add           $ax repos add PATH --wait
search        $ax search main
stop          make cluster-down"
}

signal() {
  local pid; pid=$(pid_of "$2")
  [ -n "$pid" ] || die "$2 was never started"
  kill "-$1" "$pid"
}

# `end SIGNAL NAME` returns once the process has exited, so that `start` can follow at once.
end() {
  local deadline=$((SECONDS + 30))
  signal "$1" "$2"
  while alive "$2"; do
    [ $SECONDS -lt $deadline ] || die "$2 is still running 30 s after SIG$1"
    sleep 0.05
  done
}

down() {
  local name deadline=$((SECONDS + 10))
  for ((i = ${#names[@]} - 1; i >= 0; i--)); do alive "${names[i]}" && signal TERM "${names[i]}"; done
  for name in "${names[@]}"; do
    while alive "$name"; do
      [ $SECONDS -lt $deadline ] || signal KILL "$name"
      sleep 0.1
    done
  done
  say "stopped; logs and data stay in $home"
}

status() {
  printf '%-14s %-8s %-8s %-5s %s\n' process pid port zone log
  local name
  for name in "${names[@]}"; do
    local state zone; zone=$(zone_of "$name") state=$(pid_of "$name"); alive "$name" || state=down
    printf '%-14s %-8s %-8s %-5s %s\n' "$name" "$state" "$(port_of "$name")" "${zone:--}" "$home/logs/$name.log"
  done
}

[ $# -ge 1 ] || set -- help
case $1 in
  up) up ;;
  down) down ;;
  status) status ;;
  token) echo "$token" ;;
  zone) zone "${2:?which zone?}" ;;
  kill) end KILL "${2:?which process?}" ;;
  stop) signal TERM "${2:?which process?}" ;;
  pause) signal STOP "${2:?which process?}" ;;
  resume) signal CONT "${2:?which process?}" ;;
  start) start "${2:?which process?}" ;;
  restart) end TERM "${2:?which process?}"; start_all "$2" ;;
  ready) ready "${2:?which process?}" ;;
  *) sed -n '2,12s/^# \{0,1\}//p' "$0" ;;
esac
