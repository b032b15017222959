#!/usr/bin/env bash
# Checks the format of the Terraform modules and examples, and validates and tests them against the real provider schemas.
#   tests/terraform/terraform.sh [FOLDER below terraform/]...
# Every provider is mocked, so nothing contacts a cloud. providers.sh installs the tools. If one is missing, the script
# prints a line that starts with `skipped:`.
set -euo pipefail
source "$(dirname "$0")/providers.sh"
cd "$here/../../terraform"

terraform fmt -check -diff -recursive . || fail "run: terraform fmt -recursive terraform"

# The roles' permissions must cover every prefix of the object store. Otherwise, each cloud would deny a new prefix.
mapfile -t written < <(sed -n 's|^//! \(g{generation}/s{shard:05}/\)\?\([a-z]*\)/.*|\2|p' "$here/../../libs/store/src/layout.rs")
[ ${#written[@]} -gt 0 ] || fail "libs/store/src/layout.rs lists no folders any more"
for name in "${written[@]}"; do
  grep -q "\"$name\"" modules/common/rights.tf || fail "modules/common/rights.tf lacks the store's folder $name"
done

# Runs a command, and prints its output if it fails. `mine` is the calling check's scratch directory.
quiet() { "$@" >"$mine/log" 2>&1 || { cat "$mine/log" >&2; fail "failed: $*"; }; }

# Validates an example's charts and values with Helm and the Kubernetes schemas, if the tools of tests/kubernetes are
# installed.
kinds=$(printf '%s\n' "$cache"/kubernetes-*/schemas/* | tail -n 1)
render() {
  local name chart files file
  python3 "$here/mocked.py" releases "$mine/log" "$mine" >"$mine/releases"
  while read -r name chart files; do
    local with=()
    for file in $files; do with+=(--values "$file"); done
    quiet helm lint --strict "$1/$chart" "${with[@]}"
    quiet helm template "$name" "$1/$chart" --namespace automatosx "${with[@]}"
    if [ -d "$kinds" ] && command -v kubeconform >/dev/null; then
      mv "$mine/log" "$mine/manifests.yaml"
      quiet kubeconform -strict -schema-location "$kinds/{{.ResourceKind}}{{.KindSuffix}}.json" "$mine/manifests.yaml"
    else
      echo "skipped: the manifests of $name, without kubeconform or its schemas"
    fi
  done <"$mine/releases"
}

# A provider that a test file does not mock would try to reach a real cloud or cluster.
require_mocks() {
  local name file
  quiet terraform -chdir="$1" providers -no-color
  for name in $(sed -n 's|.*provider\[.*/\([a-z]*\)\].*|\1|p' "$mine/log" | sort -u); do
    while read -r file; do
      grep -q "^mock_provider \"$name\"" "$file" || fail "$file does not mock the provider $name"
    done < <(find "$1" -name '*.tftest.hcl')
  done
}

# The oldest supported Terraform applies `prevent_destroy` to the cleanup after a test, so that error is expected.
test_with_oldest() {
  "$oldest/bin/terraform" -chdir="$1" test -no-color >"$mine/log" 2>&1 && return
  grep -q ' passed, 0 failed' "$mine/log" && grep '^Error: ' "$mine/log" | sort -u |
    cmp -s - <(echo 'Error: Instance cannot be destroyed') && return
  cat "$mine/log" >&2
  fail "the tests of $1 fail with Terraform $oldest_version"
}

test_azure_replacement() {
  local resource
  ! terraform -chdir=modules/azure test -no-color -test-directory=tests/replacement >"$mine/log" 2>&1 ||
    fail 'Terraform would replace the storage account'
  for resource in azurerm_storage_account.store azurerm_storage_container.store; do
    tr '\n' ' ' <"$mine/log" | grep -q "Resource $resource has lifecycle.prevent_destroy" ||
      { cat "$mine/log" >&2; fail "$resource is not protected from replacement"; }
  done
}

check() {
  local folder=$1 mine=$work/$1
  mkdir -p "$mine"
  export TF_DATA_DIR=$mine/data   # nothing is written into the clone
  quiet terraform -chdir="$folder" get
  quiet terraform -chdir="$folder" validate -no-color
  require_mocks "$folder"
  if [ ! -d "$folder/tests" ]; then
    :
  elif [[ $folder == modules/* ]]; then
    quiet terraform -chdir="$folder" test -no-color
    [ -z "$oldest" ] || test_with_oldest "$folder"
  elif ! terraform -chdir="$folder" test -json -verbose >"$mine/log"; then
    quiet terraform -chdir="$folder" test -no-color   # Repeat the test for readable output.
  elif command -v helm >/dev/null; then
    render "$folder"
  else
    echo "skipped: the charts of $folder, without helm"
  fi
  case $folder in
    modules/azure) test_azure_replacement ;;
    modules/gcp)
      TF_CLI_CONFIG_FILE=$work/google.tfrc quiet terraform -chdir="$folder" test -no-color -test-directory=tests/reported_address
      ;;
  esac
  echo "terraform/$folder: good"
}

oldest_version=1.9.8
oldest=$(conda_directory "terraform=$oldest_version") || echo "skipped: Terraform $oldest_version, which could not be installed"
cli_config hashicorp/google >"$work/google.tfrc"

[ $# -gt 0 ] || set -- modules/* examples/*
for folder in "$@"; do
  check "${folder%/}"
done

echo "Real providers: ${providers[*]}. Not checked against a real schema, because conda-forge lacks it:"
echo "  - azurerm 5, which the Azure module requires"
echo "  - confluent, and the Google provider's bootstrap_address; the hand-written schemas in tests/terraform/schemas stand in"
