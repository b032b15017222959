#!/usr/bin/env bash
# Checks that services/ax/package/package.sh is reproducible, which files survive an upgrade of the Debian package, and
# the systemd unit if systemd is installed. Then packages AX, and runs both copies.
#
#   package.sh AX
set -euo pipefail
ax=$(realpath "${1:?name the binary to package}")
cd "$(dirname "$0")/../.."
tests/servers/install.sh package
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "package.sh: $*" >&2; exit 1; }
program=$(type -P true) # Use a small binary, for speed.

services/ax/package/package.sh "$program" "$work/first"
(umask 077 && TZ=Asia/Tokyo services/ax/package/package.sh "$program" "$work/second")
diff -r "$work/first" "$work/second" || fail "two builds differ"

dpkg-deb --raw-extract "$work"/first/*.deb "$work/root"
[ "$(cat "$work/root/DEBIAN/conffiles")" = /etc/automatosx/ax.toml ] || fail "an update would replace ax.toml"
grep -q '^Depends: libc6 (>= .*, adduser, ca-certificates$' "$work/root/DEBIAN/control" ||
  fail "a dependency is missing"
(cd "$work/root" && md5sum --quiet --check DEBIAN/md5sums) || fail "files are not those in its list"

unit='ax@.service'
if command -v systemd-analyze >/dev/null; then
  # The command reports misspelt settings, but still exits with 0.
  complaints=$(systemd-analyze verify --root="$work/root" --recursive-errors=no \
    "/usr/lib/systemd/system/$unit" 2>&1) || true
  [ -z "$complaints" ] || fail "$complaints"
  # The exposure score ranges from 0, fully restricted, to 100.
  systemd-analyze security --offline=yes --threshold=20 "$work/root/usr/lib/systemd/system/$unit" >"$work/exposure" ||
    fail "$(grep '✗' "$work/exposure")"
  echo "packages: $unit verified"
else
  echo "skipped: $unit, without systemd-analyze"
fi
echo "packages: two builds alike"

services/ax/package/package.sh "$ax" "$work/real"
dpkg-deb --extract "$work"/real/*.deb "$work/from-deb"
tar -xzf "$work"/real/*.tar.gz -C "$work"
for packaged in "$work/from-deb/usr/bin/ax" "$work"/automatosx-*/ax; do
  [ "$("$packaged" --version)" = "$("$ax" --version)" ] || fail "$packaged does not print the version of $ax"
done
echo "packages: both copies of ax run"

for share in "$work/from-deb/usr/share" "$work"/automatosx-*/share; do
  for file in man/man1/ax-search.1.gz bash-completion/completions/ax zsh/vendor-completions/_ax \
    fish/vendor_completions.d/ax.fish; do
    zgrep -q vimgrep "$share/$file" || fail "$share/$file does not describe the options of ax search"
  done
done
echo "packages: both have man pages and completions"
