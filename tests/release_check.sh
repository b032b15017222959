#!/usr/bin/env bash
# Runs the checks that are too slow for every change, and prints a summary. `make release-check` calls this script.
#
#   AX_BIN=target/dist/ax tests/release_check.sh [CHECK...]
#
# Exits with 1 if a check fails. If a tool or a permission is missing, a check prints a line that starts with
# `skipped:`. The script then reports that check as skipped, and exits with 3 unless another check has failed.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
all=(repetitions rustdoc fuzz planted install image packages docs guides tutorials terraform chart kubernetes rollout restarts crashes zones)
[ $# -gt 0 ] || set -- "${all[@]}"

# The tests expect their own build of ax. SEED selects other cases for the simulation and the property tests.
check_repetitions() { env -u AX_BIN tests/run.sh --full --seed "${SEED:-1}"; }
check_rustdoc() { RUSTDOCFLAGS='-D warnings' tools/cargo.sh doc --locked --workspace --no-deps; }
check_fuzz() { CI=true tests/fuzz/fuzz.sh "${FUZZ_SECONDS:-60}"; }
check_install() { tests/cargo_install.sh; }
check_image() { tests/image/image.sh "$AX_BIN"; }
check_packages() { tests/image/package.sh "$AX_BIN"; }
check_docs() { make docs && tests/browser/run.sh site "${CARGO_TARGET_DIR:-target}/site"; }
check_guides() { tests/plugins/guides.sh "$AX_BIN"; }
check_terraform() { tests/kubernetes/install.sh chart && tests/terraform/terraform.sh && tests/terraform/etcd.sh; }
check_chart() { tests/kubernetes/chart.sh; }
check_restarts() { tests/cluster/failover.sh restarts; }
check_crashes() { tests/cluster/failover.sh crashes; }
check_zones() { tests/cluster/failover.sh zones; }

# One bug for each kind of invariant, chosen because most seeds find them. `make planted` runs all.
check_planted() { make planted BUG='no-boundary resume-at-end token-ignored results-outlive watch-given-up'; }

# The quick tutorials are part of the end-to-end tests. The runner exits with 3 after it has printed `skipped:`.
check_tutorials() {
  local pages page programs failed=0
  pages=$(grep -lE '^check: *release' docs/tutorials/*.md) || { echo 'no tutorial has "check: release"'; return 1; }
  programs=$(mktemp -d)
  add_tutorial_programs "$programs"
  for page in $pages; do
    if grep -q wasm32-unknown-unknown "$page" && ! add_wasm_target; then
      echo "skipped: $page needs Rust's wasm32-unknown-unknown target"
      continue
    fi
    "$AX_BIN" tutorial run --check "$page" || [ $? = 3 ] || failed=1
  done
  rm -r "$programs"
  return "$failed"
}

# Installs the programs that tutorials require, and extends the PATH. If one is still missing, its tutorials are skipped.
add_tutorial_programs() {
  source tests/servers/common.sh
  source tests/kubernetes/tools.sh # adds the directory of helm to the PATH
  has helm || tests/kubernetes/install.sh chart
  has prometheus && has promtool || PATH=$PATH:$(tests/watch/watch.sh install)
  tests/servers/install.sh etcd haproxy kafka gitea
  # Under root, the tutorials run Gitea as `nobody`, who cannot read root's cache.
  [ ! -x "$gitea" ] || { install -m 755 "$gitea" "$1" && chmod 755 "$1" && PATH=$PATH:$1; }
}

# Installs the Rust target for plugins, and extends the PATH. The subshell contains the CARGO_TARGET_DIR of tools.sh.
add_wasm_target() {
  local extended
  extended=$(source tests/plugins/tools.sh && need_rust && echo "$PATH") && PATH=$extended
}

check_kubernetes() {
  if [ "$(id -u)" = 0 ]; then
    tests/kubernetes/cluster.sh
  elif sudo --non-interactive true 2>/dev/null; then
    sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" tests/kubernetes/cluster.sh
  else
    echo 'skipped: the Kubernetes cluster needs root, or sudo without a password'
  fi
}

check_rollout() {
  local previous programs failed=0
  previous=$(tests/cluster/previous.sh) || return
  tests/run_ignored.sh e2e operations::rollout::no_query_fails_during_a_downgrade_to_the_previous_release_and_back || failed=1
  # Without `ax-old` on the PATH, the upgrade tutorial uses the same binary for both releases.
  programs=$(mktemp -d)
  ln -s "$(realpath "$previous")" "$programs/ax-old"
  PATH=$programs:$PATH "$AX_BIN" tutorial run --check docs/tutorials/upgrade.md || [ $? = 3 ] || failed=1
  rm -r "$programs"
  return "$failed"
}

for name in "$@"; do
  declare -F "check_$name" >/dev/null || { echo "unknown check '$name'; choose from: ${all[*]}" >&2; exit 2; }
done
[ -x "${AX_BIN:-}" ] || { echo "AX_BIN must name the binary to check; \`make release-check\` builds it" >&2; exit 2; }
AX_BIN=$(realpath "$AX_BIN")
export AX_BIN

log=$(mktemp)
trap 'rm "$log"' EXIT
summary='' status=0
for name in "$@"; do
  printf '\n== %s\n' "$name"
  started=$SECONDS
  if ! "check_$name" 2>&1 | tee "$log"; then
    result=FAILED status=1
  elif grep -q '^skipped:' "$log"; then
    result=SKIPPED
    [ $status = 1 ] || status=3
  else
    result=passed
  fi
  summary+=$(printf '\n  %-12s %-8s %5d s\n' "$name" $result $((SECONDS - started)); sed -n 's/^skipped:/      &/p' "$log")
done
printf '\nRelease checks of %s:%s\n' "$AX_BIN" "$summary"
exit $status
