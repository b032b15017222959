# Sourced by common.sh. Identifies the Linux distribution, and installs or unpacks packages on Debian and Ubuntu.
# shellcheck disable=SC2034   # the scripts that source this file use the variables

# prerequisites_test.sh sets this prefix, so that absolute paths lead to a fake system.
sysroot=${AX_TEST_SYSROOT:-}
# An ordinary user's PATH often lacks these directories.
extra_path=$sysroot/usr/sbin:$sysroot/sbin:$sysroot/usr/local/go/bin

has() { # COMMAND...
  local name
  for name in "$@"; do command -v "$name" >/dev/null || return; done
}

# Sets `distribution` to debian, ubuntu, fedora, arch or unknown, and `codename` to a name such as trixie.
# A derivative, such as Linux Mint, is treated as its parent.
detect_distribution() {
  local key value ids='' own='' parent=''
  if [ -r "$sysroot/etc/os-release" ]; then
    while IFS='=' read -r key value; do
      value=${value//[\"\']/}
      case $key in
        ID | ID_LIKE) ids+=" $value " ;;
        VERSION_CODENAME) own=$value ;;
        UBUNTU_CODENAME | DEBIAN_CODENAME) parent=$value ;;
      esac
    done <"$sysroot/etc/os-release"
  fi
  codename=${parent:-${own:-unknown}}
  for distribution in ubuntu debian fedora arch unknown; do
    [[ $ids != *" $distribution "* ]] || break
  done
}
detect_distribution

uses_apt() { [[ $distribution == debian || $distribution == ubuntu ]] && has apt-get dpkg-deb; }
is_root() { [ "$(id -u)" = 0 ]; }

# Runs a command under a lock, because concurrent tests may all find the same thing missing.
with_lock() { # NAME COMMAND...
  mkdir -p "${cache:?}"
  {
    flock 9
    "${@:2}" 9>&-
  } 9>"$cache/$1.lock"
}

# Installs packages, as root or with sudo. The package lists are refreshed only if the first attempt fails.
apt_install() { # PACKAGE...
  local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300)
  if ! is_root; then
    has sudo && sudo true || return
    apt=(sudo "${apt[@]}")
  fi
  local install=("${apt[@]}" install --yes --no-install-recommends --no-remove "$@")
  ! "${install[@]}" >/dev/null 2>&1 || return 0
  "${apt[@]}" update || true # An unrelated repository may be unreachable.
  "${install[@]}" >/dev/null
}

# Unpacks packages into a new directory, with any libraries that they need and the system lacks. Unlike an
# installation, this starts no service and does not need root. A name that ends in `?` is skipped if apt lacks it.
unpack_packages() { # DIRECTORY PACKAGE...
  local directory=$1 work=$1.part deb
  shift
  rm -rf "$work"
  mkdir -p "$work"/{debs,files,lists/partial}
  work=$(cd "$work" && pwd)
  if ! download_packages "$work/debs" "$*" >"$work/log" 2>&1; then
    # Mirrors delete superseded versions, which stale lists still name. Private lists can be refreshed without root.
    local private=(-o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o Acquire::Languages=none)
    apt-get -qq "${private[@]}" update >"$work/log" 2>&1 || true
    rm -f "$work"/debs/*
    if ! download_packages "$work/debs" "$*" "${private[@]}" >>"$work/log" 2>&1; then
      tail -n 5 "$work/log" >&2
      die "cannot download these packages: ${*%\?}"
    fi
  fi
  for deb in "$work"/debs/*.deb; do dpkg-deb -x "$deb" "$work/files" || die "cannot unpack $deb"; done
  mv "$work/files" "$directory"
  rm -rf "$work"
}

download_packages() { # DIRECTORY 'PACKAGE...' [APT_OPTION...]
  local directory=$1 wanted name names=() available='' plan
  read -ra wanted <<<"$2"
  shift 2
  [[ ${wanted[*]} != *\?* ]] || available=$(apt-cache "$@" show "${wanted[@]%\?}") || return
  for name in "${wanted[@]}"; do
    if [[ $name != *\? ]] || grep -qxF "Package: ${name%\?}" <<<"$available"; then names+=("${name%\?}"); fi
  done
  # apt names the libraries, because they differ between releases: libnettle8 became libnettle8t64, for example.
  plan=$(apt-get "$@" --simulate install --no-install-recommends "${names[@]}") || return
  mapfile -t -O ${#names[@]} names < <(sed -n 's/^Inst \(lib[^ ]*\) (.*/\1/p' <<<"$plan")
  (cd "$directory" && apt-get -qq "$@" download "${names[@]}")
}

# Lets programs load the libraries that unpack_packages has put into a directory.
use_unpacked_libraries() { # DIRECTORY
  local libraries
  for libraries in "$1"/{,usr/}lib/*-linux-*; do
    [ ! -d "$libraries" ] || export LD_LIBRARY_PATH=$libraries${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
  done
}
