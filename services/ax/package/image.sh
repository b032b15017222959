#!/usr/bin/env bash
# shellcheck source-path=SCRIPTDIR
# Builds the container image, which contains only ax, its shared libraries and CA certificates.
#
#   image.sh [AX] [FOLDER]     AX defaults to the variable AX, FOLDER to target/package
#
# Writes automatosx-VERSION-ARCHITECTURE.image.tar, an OCI layout that containerd, Docker, Podman and skopeo read, and
# its SBOM beside it. Signs both with the cosign key in COSIGN_KEY, if there is one. Prints the image's digest.
# With MAX_MB, it fails unless the image is smaller than that.
set -euo pipefail
source "$(dirname "$0")/common.sh"
ax=${1:-${AX:-$root/target/dist/ax}}
to=${2:-${CARGO_TARGET_DIR:-$root/target}/package}
name=automatosx-$version-$architecture.image

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/files
mkdir -p "$files"/{etc/ssl/certs,usr/bin,data,tmp,var/lib/dpkg/status.d}
chmod 1777 "$files/tmp"
binary "$ax" "$files/usr/bin/ax"

# Use only the package's certificates, because this machine may trust additional CAs.
cat /usr/share/ca-certificates/mozilla/*.crt >"$files/etc/ssl/certs/ca-certificates.crt" ||
  die "needs the package ca-certificates"
# ssh, libraries and runtimes look up the user and the home folder; names come from /etc/hosts first.
echo 'ax:x:65532:65532::/data:/sbin/nologin' >"$files/etc/passwd"
echo 'ax:x:65532:' >"$files/etc/group"
echo 'hosts: files dns' >"$files/etc/nsswitch.conf"
install -m 644 /etc/os-release "$files/etc/os-release"

# Prints the package that contains a file, with its architecture if several can be installed, as in `libc6:amd64`.
# With a merged /usr, dpkg knows the file under either /lib or /usr/lib. The pattern skips its notes about diversions.
owning_package() {
  local file
  file=$(realpath "$1")
  { dpkg-query -S "$file" "${file#/usr}" 2>/dev/null || true; } | sed -n 's|^\([^ ,]*\)\(, [^ ]*\)*: /.*|\1|p' | sed -n 1p
}

# The loader and the libraries, where the loader finds them without a cache.
mapfile -t libraries < <(ldd "$files/usr/bin/ax" | grep -o '/[^ ]*')
packages=(ca-certificates)
for library in "${libraries[@]}"; do
  install -D -m 755 "$library" "$files$library"
  package=$(owning_package "$library")
  packages+=("${package:?no package has $library}")
done
mapfile -t packages < <(printf '%s\n' "${packages[@]}" | sort -u)
# Vulnerability and licence scanners read this list of installed packages.
for package in "${packages[@]}"; do
  dpkg-query -s "$package" >"$files/var/lib/dpkg/status.d/${package%:*}"
  copyright=/usr/share/doc/${package%:*}/copyright
  install -D -m 644 "$copyright" "$files$copyright"
done

mkdir -p "$to" "$files/usr/share/doc/automatosx"
"$package_dir/sbom.py" "$files/usr/bin/ax" "$to/$name.cdx.json" "${packages[@]}"
"$package_dir/notices.py" "$to/$name.cdx.json" >"$files/usr/share/doc/automatosx/copyright"
"$package_dir/oci.py" "$files" "$to/$name.tar" --version "$version" --architecture "$architecture" --revision "$revision"
mb=$(($(stat --format=%s "$to/$name.tar") / 1000000))
[ -z "${MAX_MB:-}" ] || [ "$mb" -lt "$MAX_MB" ] || die "$to/$name.tar has $mb MB; the limit is $MAX_MB MB"
sign "$to/$name.tar" "$to/$name.cdx.json"
say "$to/$name.tar: $mb MB"
