#!/usr/bin/env bash
# Runs each `$ ` line in the `console` blocks of the plugin guides, in one shell. The output must contain the lines
# below the command, where `…` matches anything. A `toml` block that starts with `# NAME` is written to that file.
#   tests/plugins/guides.sh AX
set -uo pipefail
ax=$(realpath "$1")
source "$(dirname "$0")/tools.sh"
guides=$(realpath "$(dirname "$0")/../../docs/guides/plugins")
need_rust || { echo "skipped: the guides to plugins, without Rust's target wasm32-unknown-unknown"; exit 0; }
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -rf "$work"' EXIT
# The guides call the binary `ax`, whatever its file is named.
mkdir "$work/.bin" && ln -s "$ax" "$work/.bin/ax"
PATH=$work/.bin:$PATH
cd "$work" || exit
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
export XDG_CONFIG_HOME=$work/config AX_QUERY__LISTEN=127.0.0.1:$port AX_SERVER=http://127.0.0.1:$port

has_all() { # LINE...
  local line pattern
  for line; do
    pattern=$(sed 's/[][\\.*^$]/\\&/g; s/  */ */g; s/…/.*/g' <<<"$line")
    grep -q -- "$pattern" "$work/printed" || return 1
  done
}

step() { # COMMAND LINE...
  local deadline=$((SECONDS + 60)) status
  [[ $1 != *'&' ]] || { eval "${1%&} >>$work/background 2>&1 </dev/null &"; return; }
  while :; do
    eval "$1" >"$work/printed" 2>&1 </dev/null
    status=$?
    has_all "${@:2}" && [[ $status = 0 || $# -gt 1 ]] && break
    # A change takes a moment to become searchable.
    [[ $1 =~ ^ax\ (search|x|query) && $SECONDS -lt $deadline ]] || { tail "$work/background"; cat "$work/printed"; die "$1: expected: ${*:2}"; }
    sleep 0.2 # tidy: sleep: between two tries
  done
  printf '%4d s  %s\n' $SECONDS "$1"
}

for page in README templates publishing upgrading policy; do
  block='' file='' next=()
  while IFS= read -r -u 3 text; do
    if [[ $text = '```'* || $block = console && $text = '$ '* ]]; then
      [ ${#next[@]} = 0 ] || step "${next[@]}"
      next=()
      if [[ $text = '$ '* ]]; then next=("${text#$ }"); else block=${text#'```'} file=''; fi
    elif [ "$block" = console ]; then
      next+=("$text")
    elif [ "$block" = toml ]; then
      file=${file:-${text#\# }}
      echo "$text" >>"$file"
    fi
  done 3<"$guides/$page.md"
done
