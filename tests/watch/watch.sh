#!/usr/bin/env bash
# Runs the cluster of tests/cluster/cluster.sh with a monitoring stack: Prometheus with the chart's alerts,
# Alertmanager with the example's routes, node_exporter, and for traces `jaeger`, `otelcol` or `otelcol-contrib` from the
# PATH, or else Jaeger from conda-forge.
#
#   watch.sh up | down | status | install
#
# Everything listens on loopback only, and nothing is sent to anybody. Files are in ${AX_CLUSTER:-.cluster}/watch.
# AX_WATCH_FASTER=N divides the alerts' windows and waiting times of five minutes or more by N, as drill.sh does.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
source "$root/tests/servers/common.sh"
export AX_CLUSTER=${AX_CLUSTER:-$root/.cluster}
home=$AX_CLUSTER/watch
base=$((${AX_CLUSTER_PORT:-7080} + 10020))
prometheus=127.0.0.1:$((base + 1)) alertmanager=127.0.0.1:$((base + 2)) node=127.0.0.1:$((base + 3))
otlp=127.0.0.1:$((base + 4)) jaeger=127.0.0.1:$((base + 5)) zipkin=127.0.0.1:$((base + 6))
faster=${AX_WATCH_FASTER:-1}
names=(prometheus alertmanager node-exporter collector jaeger)
unpacked=$cache/prometheus-3-$codename tracing=$cache/jaeger-1.31.0
packages=(prometheus prometheus-alertmanager prometheus-node-exporter)
for_pages=(fonts-glyphicons-halflings
  libjs-{bootstrap4,d3,eonasdan-bootstrap-datetimepicker,jquery,jquery-hotkeys,moment,moment-timezone,mustache,popper.js,rickshaw})

# Unpacked rather than installed, since the packages would also start their services, on every interface.
install() {
  [ ! -d "$unpacked" ] || return 0
  uses_apt || die 'cannot download Prometheus without apt; `make watch` needs Debian or Ubuntu, and `make lint` needs promtool and amtool on the PATH'
  say "unpacking ${packages[*]} (35 MB) to $unpacked"
  # promtool is a separate package on newer systems.
  unpack_packages "$unpacked" "${packages[@]}" 'promtool?' "${for_pages[@]/%/?}"
}

pid_of() { cat "$home/$1.pid" 2>/dev/null || true; }
alive() { local pid; pid=$(pid_of "$1"); [ -n "$pid" ] && kill -0 "$pid" 2>/dev/null; }

launch() {
  local name=$1; shift
  alive "$name" && return 0
  setsid "$@" >>"$home/$name.log" 2>&1 </dev/null &
  echo $! >"$home/$name.pid"
}

# `await NAME ADDRESS` until it answers, with a deadline.
await() {
  local deadline=$((SECONDS + 60))
  until curl -fsS -m 2 -o /dev/null "http://$2" 2>/dev/null; do
    alive "$1" || { tail -n 5 "$home/$1.log" >&2; die "$1 ended; its log: $home/$1.log"; }
    [ $SECONDS -lt $deadline ] || die "$1 did not answer within 60 s; its log: $home/$1.log"
    sleep 0.1
  done
}

install_jaeger() {
  [ -x "$tracing/bin/jaeger-all-in-one" ] || from_conda "$tracing" jaeger-all-in-one=1.31.0 || return
  [ -d "$tracing/python" ] ||
    python3 -m pip install -qq --only-binary :all: --target "$tracing/python" grpcio==1.86.1 opentelemetry-proto==1.46.2
}

# Unused ports cannot be disabled, and default to all interfaces. JAEGER_DISABLED turns off Jaeger's own traces.
start_jaeger() {
  launch jaeger env JAEGER_DISABLED=true "$tracing/bin/jaeger-all-in-one" --memory.max-traces=100000 \
    --query.http-server.host-port="$jaeger" --collector.zipkin.host-port="$zipkin" \
    --{collector.grpc-server,reporter.grpc}.host-port=127.0.0.1:$((base + 7)) \
    --{admin.http,collector.http-server,http-server,query.grpc-server}.host-port=127.0.0.1:0 \
    --processor.{jaeger-binary,jaeger-compact,zipkin-compact}.server-host-port=127.0.0.1:0
  await jaeger "$jaeger/api/services"
  launch collector env PYTHONPATH="$tracing/python" python3 "$here/collector.py" "$otlp" "http://$zipkin/api/v2/spans"
}

start_collector() {
  local program
  if program=$(command -v jaeger || command -v otelcol-contrib || command -v otelcol); then
    "$here/config.py" collector "$program" "$otlp" "$jaeger" "$home" >"$home/collector.yaml"
    launch collector "$program" --config "$home/collector.yaml"
  elif install_jaeger; then
    start_jaeger
  else
    say 'no traces: they need micromamba and pip, or jaeger or otelcol on the PATH'
    return 0
  fi
  # A cluster that was already running sends no spans until its processes restart.
  export AX_TELEMETRY__OTLP_ENDPOINT=http://$otlp
}

up() {
  install
  mkdir -p "$home/alerts"
  start_collector
  "$root/tests/cluster/cluster.sh" up
  "$here/config.py" alertmanager "$root/docs/runbooks/alertmanager.yaml" >"$home/alertmanager.yaml"
  for file in "$root"/helm/automatosx/alerts/*.yaml; do
    "$here/config.py" rules "$faster" "$file" >"$home/alerts/$(basename "$file")"
  done
  "$root/tests/cluster/cluster.sh" status |
    "$here/config.py" prometheus "$faster" "$prometheus" "$alertmanager" "$node" >"$home/prometheus.yaml"
  launch node-exporter "$unpacked/usr/bin/prometheus-node-exporter" --web.listen-address="$node"
  # Debian's Alertmanager always reads its templates from /usr/share, so it gets a private mount namespace.
  local view=()
  # shellcheck disable=SC2016 # its variables are its own
  [ -e /usr/share/prometheus/alertmanager/default.tmpl ] ||
    view=(unshare --map-root-user --mount sh -c 'mount --bind "$0" /usr/share && exec "$@"' "$unpacked/usr/share")
  [ ${#view[@]} = 0 ] || "${view[@]}" true ||
    die 'Alertmanager needs a user namespace; on Ubuntu, run `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`'
  launch alertmanager "${view[@]}" "$unpacked/usr/bin/prometheus-alertmanager" --config.file="$home/alertmanager.yaml" \
    --storage.path="$home/alertmanager" --web.listen-address="$alertmanager" --cluster.listen-address=
  launch prometheus "$unpacked/usr/bin/prometheus" --config.file="$home/prometheus.yaml" \
    --web.local-assets="$unpacked/usr/share/prometheus/web/" \
    --storage.tsdb.path="$home/prometheus" --storage.tsdb.retention.time=7d --web.listen-address="$prometheus"
  await node-exporter "$node/metrics"
  await alertmanager "$alertmanager/-/ready"
  await prometheus "$prometheus/-/ready"
  await prometheus "$prometheus/classic/alerts"
  status
  say "all of it ends with 'make watch-down'"
}

status() {
  local name address
  printf '\n%-14s %-8s %s\n' watching pid address
  for name in "${names[@]}"; do
    case $name in
      prometheus) address=http://$prometheus/classic/alerts ;; alertmanager) address=http://$alertmanager ;;
      node-exporter) address=http://$node/metrics ;;
      jaeger) address=http://$jaeger; alive jaeger || continue ;;
      collector) address="http://$otlp (OTLP)$(sed -n 's/^# /, /p' "$home/collector.yaml" 2>/dev/null || true)" ;;
    esac
    if alive "$name"; then printf '%-14s %-8s %s\n' "$name" "$(pid_of "$name")" "$address"
    else printf '%-14s %-8s\n' "$name" down; fi
  done
}

down() {
  local name
  for name in "${names[@]}"; do ! alive "$name" || kill "$(pid_of "$name")"; done
  for name in "${names[@]}"; do while alive "$name"; do sleep 0.1; done; done
  "$root/tests/cluster/cluster.sh" down
}

case ${1:-help} in
  up) up ;;
  down) down ;;
  status) status ;;
  install) install && echo "$unpacked/usr/bin" ;;
  *) sed -n '2,11s/^# \{0,1\}//p' "$0" ;;
esac
