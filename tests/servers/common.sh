# Shared by the scripts in this directory: server locations, versions and flag parsing. Programs that the distribution
# lacks are cached outside the clone, so that clones share them. Each version has its own directory.
# shellcheck disable=SC2034   # those who source this use them

ruff_version=0.17.8
mypy_version=2.5.0
kafka_version=4.1.1
kafka_java=17          # the oldest Java that runs it
versitygw_version=v1.8.0
versitygw_go=1.25      # the oldest Go that builds it
cargo_deny_version=0.19.0
mdbook_version=0.5.2
gitea_version=1.25.5
minio_version=2025.01.20.14.49.07
seaweedfs_version=4.18
azurite_version=3.35.0
keycloak_version=26.4.7
terraform_version=1.15.5

servers_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/servers/system.sh
source "$servers_dir/system.sh"
cache=${AX_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/automatosx}
kafka_jars=$cache/kafka-$kafka_version
kafka_archive=$kafka_jars.jsa
versitygw=$cache/versitygw-$versitygw_version/versitygw
cargo_deny=$cache/cargo-deny-$cargo_deny_version/bin/cargo-deny
mdbook=$cache/mdbook-$mdbook_version/bin/mdbook
gitea=$cache/gitea-$gitea_version/bin/gitea
minio=$cache/minio-$minio_version/bin/minio
weed=$cache/seaweedfs-$seaweedfs_version/bin/weed
azurite=$cache/azurite-$azurite_version
keycloak=$cache/keycloak-$keycloak_version
linters=$cache/linters-$ruff_version-$mypy_version
git_servers=$cache/git-servers-2-$codename   # sshd and lighttpd, unpacked

say() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; }
die() { say "$*"; exit 1; }

# `read_flags 'NAME...' ARGUMENT...` reads `--NAME VALUE` into variables, with underscores for dashes, and rejects other
# flags. Its local variables end in an underscore, so that they cannot shadow a flag's variable.
read_flags() {
  local known_=" $1 " flag_
  shift
  while [ $# -gt 0 ]; do
    flag_=${1#--}
    case $known_ in *" $flag_ "*) ;; *) die "unknown flag $1; known:$known_" ;; esac
    [ $# -ge 2 ] || die "$1 needs a value"
    printf -v "${flag_//-/_}" '%s' "$2"
    shift 2
  done
}

# Installs a server unless the given file or command exists. Checking first avoids the installer's start-up time.
ensure() {
  command -v "$2" >/dev/null || [ -e "$2" ] || "$servers_dir/install.sh" "$1"
}

# `from_conda FOLDER PACKAGE...` puts programs of conda-forge into FOLDER/bin. False without micromamba.
from_conda() {
  local folder=$1
  shift
  command -v micromamba >/dev/null && micromamba create -q -y -p "$folder" --override-channels -c conda-forge "$@" >&2
}
