# shellcheck shell=bash disable=SC2034 # others use its variables
# Shared by the packaging scripts: artifact names, the stripped binary and signatures. Nothing depends on the machine,
# the time or the build directory, so packages are reproducible.

package_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$package_dir/../../.." && pwd)

say() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; }
die() { say "$*"; exit 1; }

for tool in dpkg objcopy python3; do
  command -v "$tool" >/dev/null || die "needs $tool, on a Debian-like system"
done
[ -z "${COSIGN_KEY:-}" ] || command -v cosign >/dev/null || die "COSIGN_KEY is set, but there is no cosign"

version=$(sed -n '/^\[workspace.package\]/,/^$/s/^version = "\(.*\)"/\1/p' "$root/Cargo.toml")
architecture=$(dpkg --print-architecture)
revision=''
if [ -e "$root/.git" ]; then
  revision=$(git -C "$root" rev-parse HEAD)
  SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct)}
fi
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-1}
export SOURCE_DATE_EPOCH LC_ALL=C PYTHONDONTWRITEBYTECODE=1
umask 022

# `binary FROM TO` copies ax without its debug information, whose checksum depends on the build directory. It keeps
# function names, for profiles and backtraces.
binary() {
  [ -x "$1" ] || die "there is no program $1: \`make dist\` makes it"
  objcopy --strip-debug --remove-section=.gnu_debuglink "$1" "$2"
  # The linker's build ID also covers the debug information, so replace it with a hash of the stripped binary.
  python3 - "$2" "$(readelf --notes "$2" | sed -n 's/.*Build ID: //p')" <<'PYTHON'
import hashlib, pathlib, sys
file, old = pathlib.Path(sys.argv[1]), bytes.fromhex(sys.argv[2])
if old:
    before, after = file.read_bytes().split(old, 1)
    file.write_bytes(before + hashlib.shake_256(before + after).digest(len(old)) + after)
PYTHON
  chmod 755 "$2"
}

# `sign FILE...` writes FILE.sigstore.json if COSIGN_KEY names a cosign key.
sign() {
  local file
  [ -n "${COSIGN_KEY:-}" ] || return 0
  for file in "$@"; do
    cosign sign-blob --yes --key "$COSIGN_KEY" --use-signing-config=false --tlog-upload=false \
      --bundle "$file.sigstore.json" "$file" >/dev/null
  done
}
