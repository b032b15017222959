#!/usr/bin/env bash
# Tests how install.sh finds, installs and reports prerequisites. Each test runs it on a fake system, which has its own
# os-release and a PATH of stubs, so nothing is installed or downloaded. Exits with 1 if a test fails.
set -uo pipefail
installer=$(cd "$(dirname "$0")" && pwd)/install.sh
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT

# Writes a fake command, which records its calls.
stub() { # NAME [SCRIPT]
  printf '#!%s\necho "%s $*" >>"$HOME/calls"\n%s\n' "$BASH" "$1" "${2:-}" >"$root/usr/bin/$1"
}
remove() { (cd "$root/usr/bin" && rm "$@"); }

# The template has every prerequisite, and an ordinary user with sudo.
root=$work/template
mkdir -p "$root"/{etc,bin,usr/bin,usr/share/ca-certificates/mozilla}
for name in basename cp dirname env flock grep mkdir mv rm sed tail true uname; do ln -s "$(type -P "$name")" "$root/bin"; done
for name in apt-get awk c++ cargo cc chromium cmake curl dpkg-deb etcd etcdctl git haproxy lighttpd make mvn npm nvim \
  openssl patch perf pkg-config prlimit protoc python3 rg script setpriv ssh ssh-keygen sshd tar vim xz; do
  stub "$name"
done
stub id 'echo 1000'
stub sudo 'exec "$@"'
stub rustc 'echo rustc 1.200.0'
stub go 'echo go1.100.0'
stub node 'echo v100.0.0'
stub java 'echo "openjdk full version \"100+36\"" >&2'
chmod +x "$root"/usr/bin/*

system() { # OS_RELEASE_LINE...
  root=$work/$test
  cp -a "$work/template" "$root"
  printf '%s\n' "$@" >"$root/etc/os-release"
  [[ $* == *debian* ]] || remove apt-get dpkg-deb
}

fail() { printf 'FAILED: %s: %s\n%s\n' "$test" "$1" "$output"; exit 1; }

run() { # EXPECTED_STATUS GROUP [VARIABLE=VALUE...]
  : >"$root/calls"
  output=$(env -i "PATH=$root/usr/bin:$root/bin" "HOME=$root" "AX_TEST_SYSROOT=$root" "${@:3}" \
    "$BASH" "$installer" "$2" 2>&1 </dev/null)
  local status=$?
  [ "$status" = "$1" ] || fail "the exit status is $status, not $1"
}
prints() { for text in "$@"; do [[ $output == *"$text"* ]] || fail "the output lacks: $text"; done; }
omits() { [[ $output != *"$1"* ]] || fail "the output contains: $1"; }
calls() { grep -qE "^($1)" "$root/calls" || fail "no call matches: $1"; }
never_calls() { ! grep -E "^($1)" "$root/calls" || fail 'the calls above are unexpected'; }

test_complete_system_needs_no_package_manager() {
  system ID=gentoo
  run 0 prerequisites
  [ -z "$output" ] || fail 'expected no output'
  never_calls 'sudo|cargo|go install|mvn'
  rm "$root/bin/flock"
  run 0 build
}

test_fedora_gets_a_dnf_command() {
  system ID=fedora
  remove cmake sshd
  stub protoc 'exit 1'
  stub cc '[ "$1" = --version ] || ! grep -q curl'
  run 1 prerequisites
  prints 'well-known types' 'sudo dnf install cmake protobuf-devel libcurl-devel openssh-server'
  omits pacman
}

test_arch_derivative_gets_each_package_once() {
  system ID=manjaro 'ID_LIKE="arch"'
  remove protoc c++
  run 1 build
  prints 'sudo pacman -S --needed gcc protobuf'
  omits 'protobuf protobuf'
}

test_unknown_system_gets_every_command() {
  system
  rm "$root/etc/os-release"
  remove c++
  run 1 build
  prints 'apt-get install g++' 'dnf install gcc-c++' 'pacman -S --needed gcc'
}

test_all_problems_are_reported_before_any_build() {
  system ID=debian VERSION_CODENAME=trixie
  remove sudo chromium python3
  stub rustc 'echo rustc 1.85.0'
  stub go 'echo go1.19.8'
  stub node 'echo v18.19.1'
  stub java 'echo "openjdk full version \"1.8.0_432\"" >&2'
  run 1 prerequisites
  prints 'found '{1.85.0,1.19.8,18.19.1,1.8.0} '- Chromium' '- Python 3' 'sudo is not installed'
  run 1 all
  never_calls 'apt-get|cargo|go install|mvn'
}

test_old_go_is_accepted_if_it_downloads_toolchains() {
  system ID=arch
  stub go 'if [ "$2" = GOVERSION ]; then echo go1.22.2; else echo "$GOTOOLCHAIN"; fi'
  run 0 prerequisites GOTOOLCHAIN=auto
  run 1 prerequisites GOTOOLCHAIN=local
}

test_debian_installs_only_missing_packages_despite_stale_lists() {
  system ID=debian
  remove cmake
  stub apt-get 'grep -q update ~/calls && if [[ $* == *" install "* ]]; then cp ~/usr/bin/{make,cmake}; fi'
  run 0 build
  calls 'sudo .* install .*--no-remove cmake$'
  run 0 build
  never_calls 'sudo|apt-get'
}

test_denied_sudo_still_gives_the_list() {
  system ID=debian
  remove cmake cargo
  stub sudo 'exit 1'
  run 1 build
  prints '- Rust' 'apt-get install cmake'
}

test_download_refreshes_stale_lists_without_root() {
  system ID=debian
  stub apt-get 'exit 100'
  run 1 https
  prints 'cannot download'
  stub apt-get 'echo "Inst libnettle8t64 (3.10)"; [[ $* != *" download "* ]] || grep -q update ~/calls'
  run 0 https
  calls 'apt-get .*Lists=.* download .*libnettle8t64'
  never_calls sudo
}

test_ubuntu_avoids_the_snap_and_old_node() {
  system ID=ubuntu ID_LIKE=debian VERSION_CODENAME=noble
  remove node
  mv "$root"/usr/bin/chromium{,-browser}
  run 1 browser
  prints nodejs.org 'set CHROMIUM'
  never_calls apt-get
  run 1 browser "CHROMIUM=$BASH"
  omits Chromium
}

test_unavailable_perf_is_tried_once() {
  system ID=ubuntu ID_LIKE=debian VERSION_CODENAME=noble
  remove perf
  run 0 prerequisites
  calls 'apt-get .* linux-tools-'
  run 0 prerequisites
  never_calls 'sudo|apt-get'
}

passed=0 failed=0
for test in $(compgen -A function test_); do
  if ("$test"); then passed=$((passed + 1)); else failed=$((failed + 1)); fi
done
echo "prerequisites: $passed passed, $failed failed"
[ "$failed" = 0 ]
