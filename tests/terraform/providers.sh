#!/usr/bin/env bash
# Sourced by the scripts in this directory. Installs Terraform and the real providers from conda-forge (2.5 GB, once), and
# configures Terraform to use them without a registry. Sets `work` to a temporary directory. On exit, it deletes that
# directory and stops all background jobs. If a tool is missing, it prints `skipped:` and ends the script with status 0.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
source "$here/../servers/common.sh"
export CHECKPOINT_DISABLE=1 TF_IN_AUTOMATION=1

providers=(aws=6.46.0 azurerm=4.74.0 google=7.33.0 helm=3.1.2 kubernetes=3.1.0 random=3.9.0)

fail() { echo "terraform: $*" >&2; exit 1; }
skip() { echo "skipped: terraform, because $*"; exit 0; }

# `conda_directory PACKAGE...` installs the packages unless they are cached, and prints their directory.
conda_directory() {
  local directory
  directory=$cache/terraform-$(echo "$*" | sha256sum | cut -c 1-16)
  mkdir -p "$cache"
  (
    flock 9
    [ ! -e "$directory/installed" ] || exit 0
    rm -rf "$directory"
    from_conda "$directory" "$@" && touch "$directory/installed"
  ) 9>"$cache/terraform.lock" && echo "$directory"
}

installed=$(conda_directory "terraform=$terraform_version" "${providers[@]/#/terraform-provider-}") ||
  skip 'Terraform and its providers could not be installed with micromamba'
PATH=$installed/bin:$PATH:/usr/local/go/bin$(printf ':%s' "$cache"/kubernetes-*/bin)

# The stub serves the hand-written schemas in schemas/, for providers and attributes that conda-forge lacks.
stub=$cache/terraform-stub-$(cat "$here"/stub/* | sha256sum | cut -c 1-16)
if [ ! -x "$stub" ]; then
  (cd "$here/stub" && CGO_ENABLED=0 nice go build -ldflags='-s -w' -o "$stub.$$" .) ||
    skip 'the stub provider could not be built with Go'
  mv "$stub.$$" "$stub"
fi

work=$(mktemp -d)
trap 'jobs -p | xargs -r kill 2>/dev/null || true; wait; rm -rf "$work"' EXIT

# `cli_config OWNER/NAME...` prints a Terraform CLI configuration that uses the stub for these providers.
cli_config() {
  local provider name
  echo 'provider_installation { dev_overrides {'
  for provider in "$@"; do
    name=${provider#*/}
    ln -sf "$here/schemas/$provider.schema" "$work/$name.schema"
    cp -f "$stub" "$work/terraform-provider-$name"
    echo "  \"$provider\" = \"$work\""
  done
  for provider in "${providers[@]}"; do
    name=hashicorp/${provider%=*}
    [[ " $* " == *" $name "* ]] || echo "  \"$name\" = \"$(echo "$installed"/plugins/*/"$name"/*/*)\""
  done
  echo '} }'
}
export TF_CLI_CONFIG_FILE=$work/providers.tfrc
cli_config confluentinc/confluent >"$TF_CLI_CONFIG_FILE"
