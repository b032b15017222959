#!/usr/bin/env bash
# Installs the missing tools and servers that the build and the tests need.
#
#   install.sh prerequisites   installs the system packages for `make test`, and compiles nothing
#   install.sh [all]           installs everything for `make test` except the browser
#   install.sh GROUP...        installs only the named groups, which are listed below
#
# If a tool cannot be installed, the script lists all such tools and exits with 1, before it builds any server.
# It installs system packages only on Debian and Ubuntu, as root or with sudo. Everything else goes into
# ${AX_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/automatosx}.
set -euo pipefail
source "$(dirname "$0")/prerequisites.sh"
PATH=$PATH:$extra_path

# A group consists of its rows in prerequisites.sh, and of the function install_GROUP if there is one.
test_groups=(build tools etcd haproxy sshd https clouds kafka s3)
other_groups=(browser headless dist package linters pip venv deny mdbook network perf gitea minio seaweedfs azurite keycloak)

# PEP 668 does not restrict an installation with --target.
install_linters() {
  [ ! -d "$linters" ] || return 0
  say "installing ruff and mypy (about 10 s) to $linters"
  rm -rf "$linters.part"
  python3 -m pip install -q --no-compile --target "$linters.part" "ruff==$ruff_version" "mypy==$mypy_version"
  mv "$linters.part" "$linters"
}

# Only one test needs perf, and some kernels have no package for it. A failure is recorded, so that later runs do not
# call sudo and apt again.
install_optional_perf() {
  local failed=$cache/perf-unavailable
  if [ -e "$failed" ] || provide perf; then return 0; fi
  say 'perf is not installed, so the profiling test will be skipped; to try again, run `tests/servers/install.sh perf`'
  : >"$failed"
}

install_kafka() {
  [ ! -d "$kafka_jars" ] || return 0
  say "downloading Kafka $kafka_version by maven (about 10 s, 45 MB) to $kafka_jars"
  local part=$kafka_jars.part
  rm -rf "$part"
  # Maven exits before the JVM's optimising compiler would pay off.
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" mvn -q -B -f "$servers_dir/kafka/pom.xml" "-Dkafka.version=$kafka_version" \
    dependency:copy-dependencies "-DoutputDirectory=$part"
  mv "$part" "$kafka_jars"
}

install_kafka_archive() {
  [ ! -e "$kafka_archive" ] || return 0
  say "archiving Kafka's classes (about 15 s) to $kafka_archive"
  "$servers_dir/kafka/archive.sh" || say "Kafka will start more slowly without the archive"
}

install_s3() {
  [ ! -x "$versitygw" ] || return 0
  say "building versitygw $versitygw_version with $(go env GOVERSION) (about 2 min on two cores) to $versitygw"
  local part=${versitygw%/*}.part
  rm -rf "$part"
  mkdir -p "$part"
  # To save CPU time, the compiler omits debug information, does not inline, and collects its garbage less often.
  if ! GOGC=400 GOFLAGS=-mod=mod GOBIN=$part go install -gcflags='all=-dwarf=false -l' -ldflags='-s -w' \
    "github.com/versity/versitygw/cmd/versitygw@$versitygw_version" >"$part/log" 2>&1; then
    tail -n 20 "$part/log" >&2
    die "versitygw did not build; it needs Go $versitygw_go or newer, here is $(go version)"
  fi
  mv "$part" "${versitygw%/*}"
}

# These packages are only unpacked, because installing them would start servers on public ports.
# Without apt, the tests use the system's sshd and lighttpd.
unpack_git_servers() {
  uses_apt && [ ! -d "$git_servers" ] || return 0
  say "unpacking sshd and lighttpd to $git_servers"
  unpack_packages "$git_servers" openssh-server lighttpd lighttpd-mod-openssl
}

install_https() { with_lock git_servers unpack_git_servers; }

install_sshd() {
  # When root runs sshd, it needs the privilege separation user that its package would create.
  if uses_apt && is_root && ! id sshd >/dev/null 2>&1; then
    useradd --system --no-create-home --home-dir /run/sshd --shell /usr/sbin/nologin sshd
  fi
  with_lock git_servers unpack_git_servers
}

# The lints use cargo-deny to check the licences, bans and sources of dependencies.
install_deny() {
  [ ! -x "$cargo_deny" ] || return 0
  ! from_conda "${cargo_deny%/bin/*}" "cargo-deny=$cargo_deny_version" || return 0
  has cargo || die "needs Rust: https://rustup.rs"
  say "building cargo-deny $cargo_deny_version (about 2 min on two cores) to ${cargo_deny%/bin/*}"
  local log=${cargo_deny%/bin/*}.log
  # Its release profile uses slow, single-threaded LTO, which is not worthwhile for a tool that runs for a second.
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
  say "downloading Azurite $azurite_version with npm (about 1 min) to $azurite"
  rm -rf "$azurite.part"
  npm install --silent --no-audit --no-fund --no-update-notifier --ignore-scripts --prefix "$azurite.part" "azurite@$azurite_version"
  mv "$azurite.part" "$azurite"
}

# The browser tests are quicker with the headless shell, but also work with the full Chromium.
install_optional_headless() {
  [ -n "${CHROMIUM:-}" ] || provide headless || true
}

# Keycloak's build step runs once here, so that each start can skip it.
install_keycloak() {
  [ ! -d "$keycloak" ] || return 0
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

known="all prerequisites ${test_groups[*]} ${other_groups[*]}"
required=() steps=()
for group in "${@:-all}"; do
  [[ " $known " == *" $group "* ]] || die "unknown: $group; known: $known"
  case $group in
    prerequisites) required+=("${test_groups[@]}" browser) steps+=(optional_perf optional_headless sshd https) ;;
    all) required+=("${test_groups[@]}") steps+=(optional_perf "${test_groups[@]}" kafka_archive) ;;
    *) required+=("$group") steps+=("$group") ;;
  esac
done

provide "${required[@]}" || { report_missing; exit 1; }
# Each step has its own lock, so that a slow build does not delay the other steps' callers.
for step in "${steps[@]}"; do
  if declare -F "install_$step" >/dev/null; then with_lock "$step" "install_$step"; fi
done
