#!/usr/bin/env bash
# Tests against real third-party programs, and prints a summary. `make test-integrations` calls this script.
#
#   AX_BIN=target/release/ax tests/integrations/run.sh [PART...]
#
# Exits with 1 if a part fails. If a tool is missing, a part prints a line that starts with `skipped:`. The script then
# reports that part as skipped, and exits with 3 unless another part has failed.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
all=(minio seaweedfs azurite keycloak gitea models review terraform)
[ $# -gt 0 ] || set -- "${all[@]}"

run_part() {
  case $1 in
    minio | seaweedfs | azurite) tests/integrations/store.sh "$1" ;;
    keycloak | gitea | models | review) "tests/integrations/$1.sh" ;;
    terraform) tests/kubernetes/install.sh chart && tests/terraform/terraform.sh ;;
  esac
}

for name in "$@"; do
  [[ " ${all[*]} " == *" $name "* ]] || { echo "unknown part '$name'; choose from: ${all[*]}" >&2; exit 2; }
done
[ -x "${AX_BIN:-}" ] || { echo "AX_BIN must name the binary to test; \`make test-integrations\` builds it" >&2; exit 2; }
AX_BIN=$(realpath "$AX_BIN")
export AX_BIN

log=$(mktemp)
trap 'rm "$log"' EXIT
summary='' status=0
for name in "$@"; do
  printf '\n== %s\n' "$name"
  started=$SECONDS
  if ! run_part "$name" 2>&1 | tee "$log"; then
    result=FAILED status=1
  elif grep -q '^skipped:' "$log"; then
    result=SKIPPED
    [ $status = 1 ] || status=3
  else
    result=passed
  fi
  summary+=$(printf '\n  %-12s %-8s %5d s\n' "$name" $result $((SECONDS - started)); sed -n 's/^skipped:/      &/p' "$log")
done
printf '\nIntegration tests of %s:%s\n' "$AX_BIN" "$summary"
exit $status
