#!/usr/bin/env bash
# Installs what building and testing need and this machine lacks, and says what and how long.
#
#   install.sh [build|browser|headless|linters|deny|mdbook|gitea|etcd|kafka|s3|clouds|sshd|https|haproxy|network|tools|perf|all]... (all when nothing is named)
#   install.sh [minio|seaweedfs|azurite|keycloak]...   (for `make test-integrations`; not part of `all`)
#
# Idempotent, and quick when nothing is missing. Debian packages need root or sudo; the rest goes to
# ${AX_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/automatosx} and needs neither.
set -euo pipefail
source "$(dirname "$0")/common.sh"
PATH=$PATH:/usr/sbin:/sbin:/usr/local/go/bin

has() { command -v "$1" >/dev/null; }
installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

# `packages HOW_LONG NAME...` installs the Debian packages that are not there.
packages() {
  local how_long=$1 missing=() name
  shift
  has dpkg-query || die "this is not a Debian-like system; install by hand what these packages hold: $*"
  for name in "$@"; do installed "$name" || missing+=("$name"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  local root=()
  [ "$(id -u)" = 0 ] || root=(sudo)
  [ ${#root[@]} = 0 ] || has sudo || die "needs root or sudo to install: ${missing[*]}"
  say "installing Debian packages (about $how_long): ${missing[*]}"
  # The lists may be stale or absent on a fresh image; refresh them only when the install fails.
  local apt=("${root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300)
  local install=("${apt[@]}" install --yes --no-install-recommends "${missing[@]}")
  "${install[@]}" >/dev/null 2>&1 || { "${apt[@]}" update && "${install[@]}" >/dev/null; }
}

# protoc, with the well-known types that its package only recommends, for etcd's contracts and for raft;
# the rest for librdkafka, which is built from source because
# distributions carry versions that are too old.
install_build() {
  has cargo || die "needs Rust: https://rustup.rs"
  packages '30 s' protobuf-compiler libprotobuf-dev g++ make patch cmake pkg-config libssl-dev zlib1g-dev libcurl4-openssl-dev
  packages '5 s' dpkg-dev ca-certificates
}

install_etcd() {
  has etcd && has etcdctl || packages '10 s' etcd-server etcd-client
}

# The page is tested in a real browser, driven from Node.js.
install_browser() {
  has "${CHROMIUM:-chromium}" || packages '40 s' chromium fonts-dejavu-core
  has npm || packages '40 s' nodejs npm
  [ "$(node -p 'parseInt(process.versions.node)')" -ge 20 ] || die "needs Node.js 20 or newer (https://nodejs.org); here is $(node -v)"
}

# Chromium without its toolbars, for measuring: without a graphics card, drawing them takes as long as a page.
install_headless() {
  has chromium-headless-shell || packages '30 s' chromium-headless-shell
}

install_linters() {
  has shellcheck || packages '10 s' shellcheck
  [ ! -d "$linters" ] || return 0
  has pip || packages '20 s' python3-pip
  say "installing ruff and mypy (about 10 s) to $linters"
  rm -rf "$linters.part"
  pip install -q --target "$linters.part" "ruff==$ruff_version" "mypy==$mypy_version"
  mv "$linters.part" "$linters"
}

install_haproxy() {
  has haproxy || packages '5 s' haproxy
}

# For faults between network namespaces.
install_network() {
  has nft && has tc || packages '5 s' nftables iproute2
}

# ripgrep is the oracle that search results are compared with; setpriv (util-linux) ties a server's
# life to its test's. Vim and Neovim run the recipes of the editor guides, and script (bsdutils) provides a terminal for the pager.
# aiosmtpd receives the email of monitors.
install_tools() {
  has rg || packages '5 s' ripgrep
  has git || packages '10 s' git
  has setpriv || packages '5 s' util-linux
  has vim || packages '10 s' vim
  has nvim || packages '10 s' neovim
  has script || packages '5 s' bsdutils
  /usr/bin/python3 -c 'import aiosmtpd' 2>/dev/null || packages '5 s' python3-aiosmtpd
}

# What `ax perf inspect` samples with. Its test does without where there is none, as in some containers.
install_perf() {
  has perf || (packages '10 s' linux-perf) || say "there is no linux-perf to be had: no test will sample a process"
}

java_is_new_enough() {
  local version
  version=$(java -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p' | head -1)
  [ "${version:-0}" -ge "$kafka_java" ]
}

install_kafka() {
  [ ! -d "$kafka_jars" ] || ! has java || return 0
  has java || packages '40 s' default-jre-headless
  java_is_new_enough || die "needs Java $kafka_java or newer on the PATH; here is $(java -version 2>&1 | head -1)"
  [ ! -d "$kafka_jars" ] || return 0
  has mvn || packages '30 s' maven
  say "downloading Kafka $kafka_version by maven (about 10 s, 45 MB) to $kafka_jars"
  local part=$kafka_jars.part
  rm -rf "$part"
  mvn -q -B -f "$servers_dir/kafka/pom.xml" "-Dkafka.version=$kafka_version" \
    dependency:copy-dependencies "-DoutputDirectory=$part"
  mv "$part" "$kafka_jars"
}

install_kafka_archive() {
  [ ! -e "$kafka_archive" ] || return 0
  say "archiving Kafka's classes (about 15 s) to $kafka_archive"
  "$servers_dir/kafka/archive.sh" || say "Kafka will start more slowly without the archive"
}

install_clouds() {
  has python3 || packages '10 s' python3
}

install_s3() {
  [ ! -x "$versitygw" ] || return 0
  has go || die "needs Go $versitygw_go or newer to build the S3 server (https://go.dev/dl)"
  say "building versitygw $versitygw_version with $(go env GOVERSION) (about 2 min on two cores) to $versitygw"
  local part=${versitygw%/*}.part
  rm -rf "$part"
  mkdir -p "$part"
  if ! GOFLAGS=-mod=mod GOBIN=$part nice go install -ldflags='-s -w' \
    "github.com/versity/versitygw/cmd/versitygw@$versitygw_version" >"$part/log" 2>&1; then
    tail -n 20 "$part/log" >&2
    die "versitygw did not build; it needs Go $versitygw_go or newer, here is $(go version)"
  fi
  mv "$part" "${versitygw%/*}"
}

# Unpacked beside the system rather than installed: an installed package starts its server, on the well-known
# port and for everybody, and neither a test nor its user asked for that.
git_server_packages=(openssh-server libwrap0 lighttpd lighttpd-mod-openssl)

install_git_servers() {
  [ ! -d "$git_servers" ] || return 0
  # As root, sshd wants a user to be nobody with; the package would make the same one.
  [ "$(id -u)" != 0 ] || id sshd >/dev/null 2>&1 ||
    useradd --system --no-create-home --home-dir /run/sshd --shell /usr/sbin/nologin sshd
  # What the unpacked servers, their scripts and their clients need of the system.
  packages '10 s' git openssh-client openssl libnettle8 libpcre2-8-0 libxxhash0 libnsl2
  say "unpacking ${git_server_packages[*]} (1 MB) to $git_servers"
  local part=$git_servers.part
  rm -rf "$part"
  mkdir -p "$part/debs"
  ( cd "$part/debs" && apt-get -qq download "${git_server_packages[@]}" >/dev/null 2>&1 ) ||
    die "cannot download ${git_server_packages[*]}; apt-get update may help"
  local deb
  for deb in "$part"/debs/*.deb; do dpkg-deb -x "$deb" "$part"; done
  rm -r "$part/debs"
  mv "$part" "$git_servers"
}

install_sshd() { install_git_servers; }
install_https() { install_git_servers; }

# Licences, bans and sources of what we depend on: part of the lints.
install_deny() {
  [ ! -x "$cargo_deny" ] || return 0
  ! from_conda "${cargo_deny%/bin/*}" "cargo-deny=$cargo_deny_version" || return 0
  has cargo || die "needs Rust: https://rustup.rs"
  say "building cargo-deny $cargo_deny_version (about 2 min on two cores) to ${cargo_deny%/bin/*}"
  local log=${cargo_deny%/bin/*}.log
  # Its own profile optimises across all crates at the end, on one core. It runs for a second.
  if ! CARGO_TARGET_DIR=$cache/target-cargo-deny CARGO_PROFILE_RELEASE_LTO=off \
    CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 CARGO_PROFILE_RELEASE_OPT_LEVEL=1 \
    cargo install --locked "cargo-deny@$cargo_deny_version" --root "${cargo_deny%/bin/*}" >"$log" 2>&1; then
    tail -n 20 "$log" >&2
    die "cargo-deny did not build"
  fi
  rm -rf "$cache/target-cargo-deny"
}

install_mdbook() {
  [ ! -x "$mdbook" ] || return 0
  ! from_conda "${mdbook%/bin/*}" "mdbook=$mdbook_version" || return 0
  has cargo || die "needs Rust: https://rustup.rs"
  say "building mdBook $mdbook_version (a few minutes) to ${mdbook%/bin/*}"
  CARGO_TARGET_DIR=$cache/target-mdbook cargo install --quiet --locked --debug --no-default-features --features search \
    "mdbook@$mdbook_version" --root "${mdbook%/bin/*}"
  rm -rf "$cache/target-mdbook"
}

# The code host of two tutorials and an integration test, which are skipped without it.
install_gitea() {
  has gitea || [ -x "$gitea" ] || from_conda "${gitea%/bin/*}" "gitea=$gitea_version" ||
    say "cannot install Gitea; install micromamba, or put gitea on the PATH"
}

install_minio() {
  [ -x "$minio" ] || from_conda "${minio%/bin/*}" "minio-server=$minio_version" || die 'cannot install MinIO; it needs micromamba'
}

install_seaweedfs() {
  [ -x "$weed" ] || from_conda "${weed%/bin/*}" "seaweedfs=$seaweedfs_version" || die 'cannot install SeaweedFS; it needs micromamba'
}

install_azurite() {
  [ ! -d "$azurite" ] || return 0
  has npm || packages '40 s' nodejs npm
  say "downloading Azurite $azurite_version with npm (about 1 min) to $azurite"
  rm -rf "$azurite.part"
  npm install --silent --no-audit --no-fund --no-update-notifier --ignore-scripts --prefix "$azurite.part" "azurite@$azurite_version"
  mv "$azurite.part" "$azurite"
}

# Keycloak's build step runs once here, so that each start can skip it.
install_keycloak() {
  has java || packages '40 s' default-jre-headless
  [ ! -d "$keycloak" ] || return 0
  has mvn || packages '30 s' maven
  say "downloading and preparing Keycloak $keycloak_version (about 1 min, 160 MB) in $keycloak"
  local part=$keycloak.part
  rm -rf "$part"
  mkdir -p "$part"
  mvn -q -B -f "$servers_dir/kafka/pom.xml" "-Dkafka.version=$kafka_version" dependency:copy \
    "-Dartifact=org.keycloak:keycloak-quarkus-dist:$keycloak_version:tar.gz" "-DoutputDirectory=$part"
  tar -xzf "$part"/*.tar.gz -C "$part" --strip-components=1
  rm "$part"/*.tar.gz
  JAVA_OPTS_APPEND='-XX:TieredStopAtLevel=1' "$part/bin/kc.sh" build --db=dev-mem >&2
  mv "$part" "$keycloak"
}

mkdir -p "$cache"
# Test processes run side by side and each may find the same thing missing.
exec 9>"$cache/install.lock"
flock 9
[ $# -gt 0 ] || set -- all
for what in "$@"; do
  case $what in
    build | browser | headless | linters | deny | mdbook | gitea | etcd | kafka | s3 | clouds | sshd | https | haproxy | network | tools | perf) "install_$what" 9>&- ;;
    minio | seaweedfs | azurite | keycloak) "install_$what" 9>&- ;;
    all) for each in build tools perf etcd haproxy git_servers clouds kafka kafka_archive s3; do "install_$each" 9>&-; done ;;
    *) die "unknown: $what; known: build browser headless linters deny mdbook gitea etcd kafka s3 clouds sshd https haproxy network tools perf minio seaweedfs azurite keycloak all" ;;
  esac
done
