#!/usr/bin/env bash
# shellcheck source-path=SCRIPTDIR
# Makes a Debian package and a tarball of ax, with units for systemd, shell completions, man pages and the manual.
#
#   package.sh [AX] [FOLDER]     AX defaults to the variable AX, FOLDER to target/package
#
# Writes automatosx_VERSION_ARCHITECTURE.deb and automatosx-VERSION-linux-ARCHITECTURE.tar.gz, and their SBOM beside
# them. Signs all with the cosign key in COSIGN_KEY, if there is one.
set -euo pipefail
source "$(dirname "$0")/common.sh"
command -v dpkg-shlibdeps >/dev/null || die "needs the package dpkg-dev"
ax=${1:-${AX:-$root/target/dist/ax}}
to=${2:-${CARGO_TARGET_DIR:-$root/target}/package}
name=automatosx-$version-linux-$architecture

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$to"

folder=$work/$name
mkdir "$folder"
binary "$ax" "$folder/ax"
"$package_dir/sbom.py" "$folder/ax" "$to/$name.cdx.json"
"$package_dir/notices.py" "$to/$name.cdx.json" >"$folder/LICENSE"
install -m 644 "$package_dir"/{ax.toml,ax@.service} "$root"/{CHANGELOG,SECURITY}.md "$folder"
cp -r "$root/docs" "$folder"
chmod -R u=rwX,go=rX "$folder/docs"
mkdir -p "$folder"/share/{man/man1,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}
"$folder/ax" man "$folder/share/man/man1"
find "$folder/share/man" -type f -exec gzip -9n {} +
"$folder/ax" completions bash >"$folder/share/bash-completion/completions/ax"
"$folder/ax" completions zsh >"$folder/share/zsh/vendor-completions/_ax"
"$folder/ax" completions fish >"$folder/share/fish/vendor_completions.d/ax.fish"
tar --create --directory "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner \
  --format=gnu "$name" | gzip -n >"$to/$name.tar.gz"

files=$work/files
install -D -m 755 "$folder/ax" "$files/usr/bin/ax"
install -D -m 644 "$package_dir/ax@.service" "$files/usr/lib/systemd/system/ax@.service"
install -D -m 644 "$package_dir/ax.toml" "$files/etc/automatosx/ax.toml"
install -D -m 644 "$folder/LICENSE" "$files/usr/share/doc/automatosx/copyright"
cp -r "$folder/docs/." "$folder"/{CHANGELOG,SECURITY}.md "$files/usr/share/doc/automatosx"
cp -r "$folder/share/." "$files/usr/share"
install -D -m 755 -t "$files/DEBIAN" "$package_dir"/debian/*
(cd "$files" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$files/DEBIAN/md5sums"
echo /etc/automatosx/ax.toml >"$files/DEBIAN/conffiles"
# The versions of the system libraries that the binary requires.
mkdir "$work/debian"
printf 'Source: automatosx\n\nPackage: automatosx\nArchitecture: any\n' >"$work/debian/control"
libraries=$(cd "$work" && dpkg-shlibdeps -O files/usr/bin/ax | sed 's/^shlibs:Depends=//')
cat >"$files/DEBIAN/control" <<CONTROL
Package: automatosx
Version: $version
Architecture: $architecture
Maintainer: AutomatosX <automatosx@users.noreply.github.com>
Installed-Size: $(du -ks --apparent-size "$files/usr" | cut -f 1)
Depends: $libraries, adduser, ca-certificates
Recommends: git, openssh-client
Section: devel
Priority: optional
Homepage: https://github.com/automatosx/automatosx
Description: code search over all your repositories
 Finds literals, regular expressions, words and symbols on all branches, and
 shows a push within about a second. One program, ax, is the standalone server,
 every role of a cluster, and the client.
CONTROL
dpkg-deb --root-owner-group --build "$files" "$to/automatosx_${version}_$architecture.deb" >/dev/null
sign "$to/automatosx_${version}_$architecture.deb" "$to/$name.tar.gz" "$to/$name.cdx.json"
say "$(cd "$to" && du -h --apparent-size "automatosx_${version}_$architecture.deb" "$name.tar.gz" | tr '\t\n' '  ')"
