# Sourced by each part of `make test-integrations`. Changes to a scratch directory. On exit, stops the part's processes,
# prints the end of their logs if the part failed, and deletes the directory.
# shellcheck disable=SC2034   # the parts use these variables
source "$(dirname "${BASH_SOURCE[0]}")/../servers/common.sh"
root=$(cd "$servers_dir/../.." && pwd)

skip() { echo "skipped: $*"; exit 0; }

need() { # PROGRAM...
  local program
  for program in "$@"; do command -v "$program" >/dev/null || skip "$program is not installed"; done
}

# Installs a server from conda-forge. Only a lack of micromamba is a skip: a failed download is a failure.
need_from_conda() { # NAME BINARY
  [ -x "$2" ] || command -v micromamba >/dev/null || skip "installing $1 needs micromamba"
  "$servers_dir/install.sh" "$1"
}

finish() {
  local status=$? log
  # SIGKILL would leave Keycloak's JVM running, because it is a child of the launcher script.
  { jobs -p | xargs -r kill || true; wait; } 2>/dev/null
  if [ $status != 0 ]; then
    for log in "$work"/*.log; do [ ! -e "$log" ] || { echo "--- ${log##*/}"; tail -n 25 "$log" | cut -c 1-300; }; done
  fi
  rm -rf "$work"
}

# Starts a process in the background, with its output in NAME.log and its ID in `started`.
start() { # NAME COMMAND...
  "${@:2}" >>"$work/$1.log" 2>&1 &
  started=$!
}

# Repeats a command until it succeeds. Fails at the deadline, or if the most recently started process has exited.
eventually() { # SECONDS DESCRIPTION COMMAND...
  local deadline=$((SECONDS + $1))
  until "${@:3}" >"$work/last-attempt.log" 2>&1; do
    kill -0 "$started" 2>/dev/null || die "the server exited while waiting until $2"
    [ $SECONDS -lt $deadline ] || die "timed out waiting until $2"
    sleep 0.5
  done
  echo "ok: $2"
}

expect() { # DESCRIPTION EXPECTED FOUND
  [ "$2" = "$3" ] || die "$1: expected '$2', found '$3'"
  echo "ok: $1"
}

# Starts `ax serve` with ax.toml.
start_ax() { # [FLAG...]
  start ax "$AX_BIN" serve --config ax.toml --data "$work/ax-data" --listen "127.0.0.1:$ax_port" "$@"
  ax_pid=$started
  eventually 120 'ax serve is ready' curl -fsS "$AX_SERVER/readyz"
}

stop_ax() {
  kill "$ax_pid"
  wait "$ax_pid"
}

finds() { # QUERY
  "$AX_BIN" search "$1"
}

need curl jq openssl python3
[ -x "${AX_BIN:-}" ] || die 'AX_BIN must name the binary to test'
AX_BIN=$(realpath "$AX_BIN")
work=$(mktemp -d)
trap finish EXIT
cd "$work" || exit

# Ten consecutive free ports below the ephemeral range: eight for the server under test, and two for `ax`.
port=$(python3 - <<'PYTHON'
import random, socket
for base in random.sample(range(22000, 30000, 10), 100):
    try:
        for port in range(base, base + 10):
            socket.create_server(("127.0.0.1", port)).close()
    except OSError:
        continue
    print(base)
    break
else:
    raise SystemExit("there are no free ports")
PYTHON
)
ax_port=$((port + 8)) webhook_port=$((port + 9))
export AX_SERVER=http://127.0.0.1:$ax_port NO_PROXY=127.0.0.1 no_proxy=127.0.0.1
unset AX_TOKEN
