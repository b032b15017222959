#!/usr/bin/env bash
# Builds, lints and tests each template in each language. Then installs five of them in the cluster of `make cluster`, and
# upgrades each, under load. Takes about ten minutes with an optimised ax.
#   AX_BIN=target/release/ax tests/plugins/languages.sh
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/tools.sh"
need_rust && need_python && need_javascript || die "this needs Rust's target for WebAssembly, pip and npm"
work=$(mktemp -d)
export XDG_CONFIG_HOME=$work/config AX_CLUSTER=$work/cluster AX_CLUSTER_PORT=${AX_CLUSTER_PORT:-7380}
AX_TOKEN=$("$here/../cluster/cluster.sh" token)
export AX_SERVER=http://127.0.0.1:$AX_CLUSTER_PORT AX_TOKEN
load=''
end() {
  [ -z "$load" ] || kill "$load"
  [ ! -d "$AX_CLUSTER" ] || "$here/../cluster/cluster.sh" down
  rm -rf "$work"
}
trap end EXIT
cd "$work"
ax() { "$AX_BIN" "$@"; }

for language in ${LANGUAGES-rust python javascript}; do
  for template in "$templates"/*/; do
    name=$(basename "$template")-$language began=$SECONDS
    ax plugin new "$name" --template "$(basename "$template")" --lang "$language" >/dev/null
    ax plugin test --in "$name" >"$work/log" 2>&1 || { cat "$work/log"; die "$name fails"; }
    printf '%-28s %3d s %6s  %s\n' "$name" $((SECONDS - began)) "$(du -h "$name/target/plugin.wasm" | cut -f 1)" "$(sed -n 's/.* ok //p' "$work/log")"
    case $language in
      rust) (cd "$name" && cargo clippy --quiet --release --target wasm32-unknown-unknown -- -D warnings) ;;
      javascript) tsc --noEmit --strict --allowJs --checkJs --target es2022 --module esnext "$name/plugin.js" "$name/host.d.ts" ;;
    esac
  done
done

"$here/../cluster/cluster.sh" up >/dev/null 2>&1
mkdir shop && cp -r "$here/../../docs" "$here/../../libs/store/src" shop
echo '// SPDX-License-Identifier: MIT; OPS-7; https://bob:hunter22@db.example' >shop/src/marked.rs
ax repos add "$work/shop" --wait >/dev/null
sleep 1 # tidy: sleep: the second query node may be a moment behind
# The plugins change the content of the other reads.
"$AX_BIN" drill load --query manifest --query-only --duration 25m &
load=$!
five=(team-owners:python ticket-links:javascript secrets:rust recency-ranker:rust count-by:rust)
for one in "${five[@]}"; do
  name=our-${one%:*}
  ax plugin new "$name" --template "${one%:*}" --lang "${one#*:}" >/dev/null
  ax plugin publish --in "$name" 2>/dev/null
  ax plugin install "$name" --grant config,search
done
for one in "${five[@]}"; do
  name=our-${one%:*}
  sed -i 's/^version = .*/version = "2.0.0"/; s/=core/=engine/' "$name/plugin.toml"
  ax plugin publish --in "$name" 2>/dev/null
  ax plugin upgrade "$name"
done
for _ in $(seq 120); do
  ! ax x our-count-by team 'field.ticket:OPS-7 "bob:********@"' | paste -sd ' ' | grep -x ' *1  engine' || { found=1; break; }
  sleep 1 # tidy: sleep: between two tries
done
ax plugin
[ -n "${found-}" ] || die "the plugins do not work together"
kill "$load"
wait "$load" || { load=''; die "searches failed"; }
load=''
