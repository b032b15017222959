#!/usr/bin/env bash
# Injects one fault at a time into a temporary cluster, during searches and pushes. Each fault must fire its alert
# within 60 s and page for no other alert, and the runbook's commands must resolve it. Prints the table in
# docs/runbooks/README.md. Before the faults, every dashboard panel must have data.
#
#   drill.sh [ALERT...]     all when none is named
#
# Windows and waiting times of five minutes or more are divided by 60, so that an hour passes in a minute. Thresholds
# and the waiting times of outages stay.
# Query nodes look for new versions every 0.5 s instead of 5.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
export AX_WATCH_FASTER=60 AX_QUERY__POLL_MS=500 AX_COORDINATOR__COLLECT_SECONDS=5 AX_SHARDS=2
export AX_CLUSTER_PORT=${AX_CLUSTER_PORT:-7280}
export AX_BIN=${AX_BIN:-$root/target/release/ax} AX_SERVER=http://127.0.0.1:$AX_CLUSTER_PORT
AX_CLUSTER=$(mktemp -d -t ax-watch.XXXXXX)
export AX_CLUSTER
prometheus=http://127.0.0.1:$((AX_CLUSTER_PORT + 10021)) alertmanager=http://127.0.0.1:$((AX_CLUSTER_PORT + 10022))
repository=$AX_CLUSTER/repository disk=$AX_CLUSTER/disk keys=$AX_CLUSTER/keys etcd=$((AX_CLUSTER_PORT + 10001))
backup=$AX_CLUSTER/backup host_port=$((AX_CLUSTER_PORT + 10030))
AX_TOKEN=$("$root/tests/cluster/cluster.sh" token)
export AX_STORE__OTHERS=$backup AX_TOKEN

say() { printf '%s\n' "$*" >&2; }
die() { say "drill: $*"; exit 1; }
cluster() { "$root/tests/cluster/cluster.sh" "$@" 2>/dev/null; }
processes() { cluster status | awk -v role="$1" '$1 ~ "^" role "(-|$)" {print $1}'; }
pid_of() { cat "$AX_CLUSTER/pids/$1"; }
stopped() { ! kill -0 "$(pid_of "$1")" 2>/dev/null; }

# Local equivalents of the runbooks' commands. Kubernetes commands are skipped.
kubectl() { :; }
helm() { :; }
export CHART=$root/helm/automatosx
cmctl() { :; }
ax() { "$AX_BIN" "$@"; }
etcdctl() { ETCDCTL_API=3 command etcdctl --endpoints="http://127.0.0.1:$etcd" "$@"; }
systemctl() { # restart|set-property ax@ROLE
  local role=${2#ax@} name
  case $1 in
    restart) for name in $(processes "$role"); do
        stopped "$name" || cluster stop "$name"
        wait_until 30 stopped "$name"
        cluster start "$name"
      done ;;
    set-property) unthrottle ;;
    *) die "this drill knows no systemctl $1" ;;
  esac
}

wait_until() { # SECONDS COMMAND...
  local deadline=$((SECONDS + $1)); shift
  until "$@"; do [ $SECONDS -lt $deadline ] || return 1; sleep 0.2; done
}

# Pauses a role's processes periodically, to simulate a container's CPU limit.
throttle() { # ROLE RUN_SECONDS PAUSE_SECONDS
  local pids
  pids=$(for name in $(processes "$1"); do pid_of "$name"; done)
  (
    # shellcheck disable=SC2086 # several pids
    trap 'kill -CONT $pids; exit' TERM
    # shellcheck disable=SC2086
    while kill -STOP $pids; do sleep "$3"; kill -CONT $pids; sleep "$2"; done
  ) &
  throttling=$!
}
unthrottle() {
  kill "$throttling"
  wait "$throttling" || true
  throttling=''
}

# Each alert has a function that injects its fault. A `mend_` function performs the runbook's manual steps.
declare -A faults=(
  [AxSearchErrors]="query nodes start with limits that are far too low"
  [AxSearchSlow]="query nodes get a core for a few milliseconds in a hundred"
  [AxPushesLate]="the object store stops for 3 s again and again"
  [AxStoreAway]="the object store is killed"
  [AxShardBlocked]="Kafka is killed"
  [AxRoleMissing]="all indexers are killed"
  [AxNoLeader]="all coordinators are killed"
  [AxChangesSetAside]="the object store loses a large text, and the shards are built anew"
  [AxSearchPartial]="query nodes start with a deadline of 2 ms"
  [AxConnectionStuck]="a code host is away"
  [AxPluginUnwell]="a version of a plugin is rejected while it is installed"
  [AxSnapshotFailing]="the store for backups refuses writes"
  [AxDiskFilling]="somebody fills a disk"
  [AxCertificateEnds]="query nodes get a certificate for a day"
  [AxEtcdFull]="somebody else's keys reach etcd's quota"
)

fault_AxSearchErrors() {
  export AX_QUERY__MAX_REQUESTS=1 AX_QUERY__MAX_QUEUED=0
  systemctl restart ax@query
}
mend_AxSearchErrors() { unset AX_QUERY__MAX_REQUESTS AX_QUERY__MAX_QUEUED; }

# A node starts timing a search after reading the request, so each search must span at least one pause.
fault_AxSearchSlow() { throttle query 0.003 0.1; }
fault_AxPushesLate() { throttle s3 0.1 3; }

fault_AxStoreAway() { cluster kill s3; }
mend_AxStoreAway() { cluster start s3; }

fault_AxShardBlocked() { cluster kill kafka; }
mend_AxShardBlocked() { cluster start kafka; }

fault_AxRoleMissing() { for name in $(processes indexer); do cluster kill "$name"; done; }
fault_AxNoLeader() { for name in $(processes coordinator); do cluster kill "$name"; done; }

fault_AxChangesSetAside() {
  mv "$AX_CLUSTER/data/s3/buckets/automatosx/blobs" "$AX_CLUSTER/lost"
  ax shards rebuild --all >/dev/null
}
mend_AxChangesSetAside() { cp -r "$AX_CLUSTER/lost/." "$AX_CLUSTER/data/s3/buckets/automatosx/blobs"; }

fault_AxSearchPartial() {
  export AX_QUERY__TIMEOUT_MS=2
  systemctl restart ax@query
}
mend_AxSearchPartial() { unset AX_QUERY__TIMEOUT_MS; }

# The mock code host serves an empty repository list from a directory.
fault_AxConnectionStuck() {
  ! ax connections add acme --kind gitea --url "http://127.0.0.1:$host_port" --org acme --sync-seconds 2 >&2 ||
    die "somebody listens on port $host_port"
}
mend_AxConnectionStuck() {
  mkdir -p "$AX_CLUSTER/host/api/v1/orgs/acme"
  echo '[]' >"$AX_CLUSTER/host/api/v1/orgs/acme/repos"
  python3 -m http.server --bind 127.0.0.1 --directory "$AX_CLUSTER/host" "$host_port" &>/dev/null &
  host=$!
  wait_until 10 curl -fs -o /dev/null "http://127.0.0.1:$host_port/"
}

fault_AxPluginUnwell() {
  mkdir -p "$AX_CLUSTER/acme"
  printf '%s\n' 'name = "acme"' 'version = "1.0.0"' 'world = "command"' 'interface = "1.0.0"' >"$AX_CLUSTER/acme/plugin.toml"
  echo '(module (memory (export "memory") 1) (func (export "run") (param i32 i32) (result i32) unreachable)
    (func (export "cabi_realloc") (param i32 i32 i32 i32) (result i32) unreachable))' >"$AX_CLUSTER/acme/plugin.wat"
  { ax plugin publish --in "$AX_CLUSTER/acme" --key-file "$keys/author" && ax plugin install acme &&
    ax plugin review acme@1.0.0 rejected; } >&2
}

fault_AxSnapshotFailing() {
  mount -o remount,ro "$backup"
  ax snapshot schedule --every 1h --to "$backup" >&2
}
mend_AxSnapshotFailing() { mount -o remount,rw "$backup"; }

fault_AxDiskFilling() { head -c 60M /dev/zero >"$disk/core"; }
mend_AxDiskFilling() { rm "$disk/core"; }

# Query nodes use TLS between them from the start.
certificate() { # DAYS
  openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj '/CN=query' -keyout "$keys/node.key" \
    2>/dev/null |
    openssl x509 -req -CA "$keys/ca.pem" -CAkey "$keys/ca.key" -CAcreateserial -days "$1" -out "$keys/node.pem" \
      -extfile <(echo 'subjectAltName=DNS:query.automatosx') 2>/dev/null
}
fault_AxCertificateEnds() {
  certificate 1
  systemctl restart ax@query
}
mend_AxCertificateEnds() { certificate 90; }

fault_AxEtcdFull() {
  cluster stop etcd
  wait_until 30 stopped etcd
  "$root/tests/servers/etcd.sh" --data "$AX_CLUSTER/data/etcd" --port "$etcd" --peer-port $((etcd + 1)) \
    --quota 16777216 >>"$AX_CLUSTER/logs/etcd.log" 2>&1 &
  echo $! >"$AX_CLUSTER/pids/etcd"
  wait_until 30 etcdctl endpoint health >/dev/null 2>&1
  while head -c 1000000 /dev/urandom | base64 -w0 | etcdctl put junk >/dev/null 2>&1; do :; done
}

# Records the firing alerts in `now`, as in `page AxNoLeader`, and all pages since the fault in `pages`.
look() {
  now=$(curl -fsS "$alertmanager/api/v2/alerts?active=true&silenced=false&inhibited=false" |
    jq -r '.[].labels | "\(.severity) \(.alertname)"') || die "Alertmanager does not answer"
  pages=$(grep '^page ' <<<"$pages"$'\n'"$now" | sort -u || true)
}
# Most alerts also have a ticket severity, which must not be mistaken for the page.
expected() { if grep -q "^| \[$1\].* | ticket |" "$root/docs/runbooks/README.md"; then echo "ticket $1"; else echo "page $1"; fi; }
fires() { look && grep -qx "$(expected "$1")" <<<"$now"; }
# SLO tickets keep firing for a long time, because their windows cover days.
is_over() { look && ! grep -qE "^page |^$(expected "$1")$" <<<"$now"; }

# The after-effects of a fault can fire its alert again. Do not attribute that to the next fault.
is_calm() {
  local calm_until=$((SECONDS + 10))
  while [ $SECONDS -lt $calm_until ]; do
    is_over '' || return 1
    sleep 0.5
  done
}

# The commands below a runbook's heading "Mitigation".
mitigation() {
  awk '/^## / {here = /Mitigation/} /^```/ {code = here && !code; next} code' "$root/docs/runbooks/$1.md" |
    sed 's/\bNAME\b/acme/g'
}

drill() { # ALERT
  local alert=$1 began fired=never ended=never others
  wait_until 120 is_calm || die "somebody is paged before there is a fault: $now"
  pages='' began=$SECONDS
  say "$alert: the fault begins"
  "fault_$alert"
  ! wait_until 60 fires "$alert" || fired="$((SECONDS - began)) s"
  began=$SECONDS
  say "$alert: fired: $fired; the runbook's commands follow"
  ! declare -F "mend_$alert" >/dev/null || "mend_$alert"
  set +eo pipefail # Behave like an operator's interactive shell.
  eval "$(mitigation "$alert")" >&2
  set -eo pipefail
  ! wait_until 120 is_over "$alert" || ended="$((SECONDS - began)) s"
  others=$(sed "/^page $alert$/d; s/^page //" <<<"$pages" | paste -sd' ')
  rows+=("| ${faults[$alert]} | [$alert]($alert.md) | $fired | ${others:-none} | $ended |")
  say "${rows[-1]}"
  [ "$fired" != never ] && [ "$ended" != never ] && [ -z "$others" ] || failed=1
}

end() {
  local status=$?
  [ -z "$load" ] || kill "$load"
  [ -z "$host" ] || kill "$host"
  [ -z "$throttling" ] || unthrottle
  "$here/watch.sh" down
  for folder in "$disk" "$backup"; do ! mountpoint -q "$folder" || umount "$folder"; done
  if [ $status = 0 ]; then rm -r "$AX_CLUSTER"; else say "logs are in $AX_CLUSTER"; fi
}

load='' host='' throttling='' pages='' failed=0 rows=()
mkdir -p "$repository" "$disk" "$keys" "$backup"
trap end EXIT
mount -t tmpfs -o size=64M tmpfs "$disk" || die "only root can mount the small disk that AxDiskFilling fills"
mount -t tmpfs -o size=1G tmpfs "$backup"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj '/CN=drill' \
  -addext keyUsage=critical,keyCertSign -keyout "$keys/ca.key" -out "$keys/ca.pem" 2>/dev/null
certificate 90
export AX_CLUSTER__CA_FILE=$keys/ca.pem AX_CLUSTER__CERTIFICATE_FILE=$keys/node.pem AX_CLUSTER__KEY_FILE=$keys/node.key
"$here/watch.sh" up
git -C "$repository" init -q
seq 200000 >"$repository/large.txt"
git -C "$repository" add -A
git -C "$repository" -c user.name=drill -c user.email=drill@localhost commit -qm 'A text over 512 KiB'
ax repos add "$repository" --wait
"$here/load.sh" "$AX_SERVER" "$repository" 2>"$AX_CLUSTER/logs/load.log" &
load=$!
wait_until 90 "$here/panels.py" "$prometheus" >"$AX_CLUSTER/panels" ||
  die "panels have no data: $(tail -n 5 "$AX_CLUSTER/panels")"
say "every panel of the dashboards has data"
if [ -e "$AX_CLUSTER/watch/jaeger.pid" ]; then
  is_traced() { curl -fsS "http://127.0.0.1:$((AX_CLUSTER_PORT + 10025))/api/services" | grep -q query; }
  wait_until 30 is_traced || die "Jaeger has no trace of a search"
  say "Jaeger has traces"
fi

if [ $# = 0 ]; then
  # Keep this order, because AxPushesLate ignores a backlog that another fault has left.
  mapfile -t all < <(sed -n 's/^fault_\(.*\)() .*/\1/p' "$here/drill.sh")
  set -- "${all[@]}"
fi
for alert; do drill "$alert"; done
echo '| fault | alert | fires after | other pages | over after the mitigation |'
printf '%s\n' '|---|---|---|---|---|' "${rows[@]}"
[ $failed = 0 ]
