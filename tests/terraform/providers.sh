#!/usr/bin/env bash
# Sourced by the scripts beside it: lets Terraform work without a network. For each provider it finds a stub, which is built
# with Go once, in a few seconds. Leaves a folder in `work`, which is removed at the end, with all processes that were begun.
# Without Terraform or Go there is nothing to do: it says so, and ends the script with success.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
source "$here/../servers/common.sh"
terraform_folder=$cache/terraform-$terraform_version
PATH=$PATH:/usr/local/go/bin:$terraform_folder/bin$(printf ':%s' "$cache"/kubernetes-*/bin)
command -v terraform >/dev/null || from_conda "$terraform_folder" "terraform=$terraform_version" || true

fail() { echo "terraform: $*" >&2; exit 1; }
skip() { echo "skipped: terraform, since $*"; exit 0; }

for tool in terraform go; do
  command -v "$tool" >/dev/null || skip "there is no $tool on this machine"
done

stub=$cache/terraform-stub-$(cat "$here"/stub/* | sha256sum | cut -c 1-16)
if [ ! -x "$stub" ]; then
  mkdir -p "$cache"
  (cd "$here/stub" && CGO_ENABLED=0 nice go build -ldflags='-s -w' -o "$stub.$$" .) ||
    skip 'the stub of the providers cannot be built here'
  mv "$stub.$$" "$stub"
fi

work=$(mktemp -d)
trap 'jobs -p | xargs -r kill 2>/dev/null || true; wait; rm -rf "$work"' EXIT
{
  echo 'provider_installation { dev_overrides {'
  for schema in "$here"/schemas/*/*.schema; do
    owner=$(basename "$(dirname "$schema")")
    name=$(basename "$schema" .schema)
    ln -s "$schema" "$work/$name.schema"
    cp "$stub" "$work/terraform-provider-$name"
    echo "  \"$owner/$name\" = \"$work\""
  done
  echo '} }'
} >"$work/providers.tfrc"
export TF_CLI_CONFIG_FILE=$work/providers.tfrc CHECKPOINT_DISABLE=1 TF_IN_AUTOMATION=1
