# Sourced by install.sh. Lists the tools that the build and the tests need, and installs or reports the missing ones.
# A probe tests for the tool itself, so a tool does not have to come from a package.
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

rust_version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' "$servers_dir/../../Cargo.toml")
node_version=20

# Columns: groups | tool | probe | packages for Debian and Ubuntu | for Fedora | for Arch. `-` means that there are none.
#
# librdkafka is compiled from source, and needs CMake and the headers. ripgrep is the oracle for search results, and
# setpriv stops a server when its test exits. Vim and Neovim run the recipes of the editor guides, script provides a
# terminal for the pager, and aiosmtpd receives the email of monitors.
prerequisites="
build           | Rust $rust_version or newer | has_rust      | -                       | -                  | -
build           | C and C++ compilers | has_compilers         | g++                     | gcc-c++            | gcc
build           | make                | has make              | make                    | make               | make
build           | awk                 | has awk               | mawk                    | gawk               | gawk
build           | patch               | has patch             | patch                   | patch              | patch
build           | CMake               | has cmake             | cmake                   | cmake              | cmake
build           | pkg-config          | has pkg-config        | pkg-config              | pkgconf-pkg-config | pkgconf
build           | protoc              | has_protoc            | protobuf-compiler       | protobuf-compiler  | protobuf
build           | protoc's well-known types | has_proto_types | libprotobuf-dev         | protobuf-devel     | protobuf
build           | OpenSSL headers     | has_openssl_headers   | libssl-dev              | openssl-devel      | openssl
build           | zlib headers        | has_header zlib.h     | zlib1g-dev              | zlib-devel         | zlib
build           | libcurl headers     | has_header curl/curl.h | libcurl4-openssl-dev   | libcurl-devel      | curl
build package   | CA certificates     | has_certificates      | ca-certificates         | ca-certificates    | ca-certificates
dist package    | binutils            | has objcopy readelf   | binutils                | binutils           | binutils
dist            | json_pp             | has json_pp           | perl                    | perl-JSON-PP       | perl
package         | dpkg-dev            | has_dpkg_dev          | dpkg-dev                | -                  | -
tools clouds package | Python 3.10 or newer | has_python      | python3                 | python3            | python
tools sshd https | git                | has git               | git                     | git                | git
tools           | ripgrep             | has rg                | ripgrep                 | ripgrep            | ripgrep
tools           | curl                | has curl              | curl                    | curl               | curl
tools           | tar and xz          | has tar xz            | tar xz-utils            | tar xz             | tar xz
tools           | util-linux          | has flock prlimit setpriv | util-linux          | util-linux         | util-linux
tools           | script              | has script            | bsdutils                | util-linux-script  | util-linux
tools           | Vim                 | has vim               | vim                     | vim-enhanced       | vim
tools           | Neovim              | has nvim              | neovim                  | neovim             | neovim
tools           | aiosmtpd            | has_aiosmtpd          | python3-aiosmtpd        | python3-aiosmtpd   | python-aiosmtpd
etcd            | etcd                | has etcd etcdctl      | etcd-server etcd-client | etcd               | etcd
haproxy         | HAProxy             | has haproxy           | haproxy                 | haproxy            | haproxy
sshd            | OpenSSH client      | has ssh ssh-keygen    | openssh-client          | openssh-clients    | openssh
sshd            | OpenSSH server      | has_sshd              | openssh-server          | openssh-server     | openssh
https           | openssl             | has openssl           | openssl                 | openssl            | openssl
https           | lighttpd with TLS   | has_lighttpd | lighttpd lighttpd-mod-openssl | lighttpd lighttpd-mod_openssl | lighttpd
kafka keycloak  | Java $kafka_java or newer | has_java        | default-jre-headless | java-latest-openjdk-devel | jdk-openjdk
kafka           | Maven               | has_kafka_or_maven    | maven                   | maven              | maven
keycloak        | Maven               | has mvn               | maven                   | maven              | maven
s3              | Go $versitygw_go or newer | has_s3_or_go    | -                       | golang             | go
browser azurite | Node.js $node_version or newer, with npm | has_node | nodejs npm      | nodejs npm         | nodejs npm
browser         | Chromium            | has_chromium | chromium fonts-dejavu-core | chromium dejavu-sans-fonts | chromium ttf-dejavu
headless        | Chromium headless shell | has chromium-headless-shell | chromium-headless-shell | -        | -
linters         | ShellCheck          | has shellcheck        | shellcheck              | ShellCheck         | shellcheck
linters pip     | pip                 | has_module pip        | python3-pip             | python3-pip        | python-pip
venv            | venv                | has_module ensurepip  | python3-venv            | python3            | python
network         | nft, ip and tc      | has nft ip tc         | nftables iproute2 | nftables iproute iproute-tc | nftables iproute2
perf            | perf                | perf --version        | linux-perf              | perf               | perf
"

# Prints a tool's packages for apt, allowing for the releases that differ from the table.
apt_packages() { # TOOL PACKAGES
  case $distribution/$codename/$1 in
    */bookworm/Node.js* | */jammy/Node.js* | */noble/Node.js*) ;; # too old
    ubuntu/*/Chromium*) ;;                                        # only a snap
    ubuntu/jammy/perf | ubuntu/noble/perf) echo "linux-tools-$(uname -r)" ;;
    *) echo "$2" ;;
  esac
}

# Prints how to get a tool without a package.
manual_hint() { # TOOL
  case $1 in
    Rust*) echo 'install it from https://rustup.rs, or run `rustup update`' ;;
    Go*) echo 'install it from https://go.dev/dl' ;;
    Node.js*) echo 'install it from https://nodejs.org' ;;
    Chromium*) echo 'run `npx playwright install --with-deps chromium`, and set CHROMIUM to the path of that browser (a snap does not work)' ;;
    dpkg-dev) echo 'the image and the packages can only be built on Debian or Ubuntu' ;;
  esac
}

# Tests the first version number in TEXT. Sets `found`, which the report shows.
version_at_least() { # MAJOR[.MINOR] TEXT
  local major minor
  IFS=. read -r major minor _ <<<"$1"
  [[ $2 =~ ([0-9]+)(\.([0-9]+))?[.0-9]* ]] || return
  found=${BASH_REMATCH[0]}
  ((BASH_REMATCH[1] > major || (BASH_REMATCH[1] == major && ${BASH_REMATCH[3]:-0} >= ${minor:-0})))
}

has_rust() { has cargo && version_at_least "$rust_version" "$("${RUSTC:-rustc}" --version)"; }
has_node() { has npm && version_at_least "$node_version" "$(node --version)"; }
# Unlike -version, -fullversion does not start a JVM.
has_java() { version_at_least "$kafka_java" "$(java -fullversion 2>&1 | sed -n 's/.*full version//p')"; }
has_kafka_or_maven() { [ -d "$kafka_jars" ] || has mvn; }
has_python() { python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))'; }
has_module() { python3 -c "import $1"; }
has_aiosmtpd() { "$sysroot/usr/bin/python3" -c 'import aiosmtpd'; }
has_dpkg_dev() { uses_apt && has dpkg-shlibdeps; }
has_protoc() { has "${PROTOC:-protoc}"; }
has_proto_types() { "${PROTOC:-protoc}" ${PROTOC_INCLUDE:+"-I$PROTOC_INCLUDE"} -o /dev/null google/protobuf/empty.proto; }
has_openssl_headers() { [ -n "${OPENSSL_DIR:-}" ] || has_header openssl/ssl.h || pkg-config --exists openssl; }

# CC and CXX may have several words, as in `ccache gcc`.
has_compilers() { ${CC:-cc} --version && ${CXX:-c++} --version; }
has_header() {
  [ -e "$sysroot/usr/include/$1" ] || ${CC:-cc} ${CFLAGS:-} -E - <<<"#include <$1>"
}

# Only minimal Debian and Ubuntu systems lack the certificates. Other systems store them in various places.
has_certificates() { ! uses_apt || [ -d "$sysroot/usr/share/ca-certificates/mozilla" ]; }

# With apt, install.sh unpacks these two servers into the cache.
has_sshd() { uses_apt || has sshd; }
has_lighttpd() {
  uses_apt || lighttpd -tt -f - <<<$'server.document-root = "/"\nserver.modules = ("mod_openssl")'
}

# With GOTOOLCHAIN=auto, an older Go downloads the version that a module requires. Before 1.21, the setting is empty.
has_s3_or_go() {
  [ -x "$versitygw" ] || version_at_least "$versitygw_go" "$(go env GOVERSION)" || [[ $(go env GOTOOLCHAIN) == *auto ]]
}

# A snap has a private /tmp, so the tests could not read its downloads. Ubuntu's chromium-browser only starts the snap.
has_chromium() {
  if [ -n "${CHROMIUM:-}" ]; then
    found="no program at CHROMIUM=$CHROMIUM"
    has "$CHROMIUM"
  else
    found=$(command -v chromium || command -v chromium-browser) &&
      [[ $found != */snap/bin/* && $distribution:$found != ubuntu:*/chromium-browser ]]
  fi
}

add_packages() { # PACKAGE_MANAGER 'PACKAGE...'
  local name
  for name in $2; do
    [[ $name == - || "${missing_packages[$1]} " == *" $name "* ]] || missing_packages[$1]+=" $name"
  done
}

# Runs the probes of some groups. Sets `missing` to the lines of the report, and `missing_packages` by package manager.
find_missing() { # GROUP...
  local groups tool probe apt dnf pacman found own hint pattern="$*"
  missing=()
  declare -gA missing_packages=([apt]='' [dnf]='' [pacman]='')
  while IFS='|' read -r groups tool probe apt dnf pacman; do
    [[ " $groups " =~ \ (${pattern// /|})\  ]] || continue
    found='' hint=''
    ! $probe </dev/null >/dev/null 2>&1 || continue
    apt=$(apt_packages "$tool" "$apt")
    add_packages apt "$apt"
    add_packages dnf "$dnf"
    add_packages pacman "$pacman"
    case $distribution in debian | ubuntu) own=${apt:--} ;; fedora) own=$dnf ;; arch) own=$pacman ;; *) own=- ;; esac
    if [ "$own" = - ] || [ -n "$found" ]; then hint=$(manual_hint "$tool"); fi
    missing+=("$tool${found:+ (found $found)}${hint:+: $hint}")
  done < <(sed 's/ *| */|/g' <<<"$prerequisites")
}

print_install_command() { # 'DISTRIBUTION...' TITLE COMMAND PACKAGES
  [[ -n $4 && "$1 unknown" == *"$distribution"* ]] || return 0
  local sudo='' as_root=''
  if ! is_root; then
    if has sudo; then sudo='sudo '; else as_root=' as root (sudo is not installed)'; fi
  fi
  printf 'To install the packages on %s, run%s:\n  %s\n' "$2" "$as_root" "$sudo$3$4"
}

report_missing() {
  say 'these prerequisites are missing:'
  printf '  - %s\n' "${missing[@]}"
  print_install_command 'debian ubuntu' 'Debian or Ubuntu' 'apt-get install' "${missing_packages[apt]}"
  print_install_command fedora Fedora 'dnf install' "${missing_packages[dnf]}"
  print_install_command arch 'Arch Linux' 'pacman -S --needed' "${missing_packages[pacman]}"
} >&2

# Installs the missing tools of some groups, if apt has them. Fails if any tool is still missing afterwards.
provide() { # GROUP...
  find_missing "$@"
  if [ -n "${missing_packages[apt]}" ] && uses_apt && { is_root || has sudo; }; then
    say "installing packages:${missing_packages[apt]}"
    local installed=true
    # shellcheck disable=SC2086 # each package is an argument
    with_lock apt apt_install ${missing_packages[apt]} || installed=false
    hash -r
    find_missing "$@"
    # If an old version comes first on the PATH, for example, then installing the package again would not help.
    if $installed; then missing_packages[apt]=''; else say 'could not install the packages'; fi
  fi
  [ ${#missing[@]} = 0 ]
}
