#!/usr/bin/env bash
# Checks the container image that services/ax/package/image.sh builds, and starts it as Kubernetes would: as its own
# user, with a read-only root file system.
#
#   image.sh [AX]     AX defaults to the variable AX
#
# Needs neither root nor a container engine. Without user namespaces, it reports that the start was skipped.
set -euo pipefail
cd "$(dirname "$0")/../.."
ax=$(realpath "${1:-${AX:-target/dist/ax}}")
source tests/servers/common.sh
tests/servers/install.sh package

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "image.sh: $*" >&2; exit 1; }
same() { [ "$2" = "$3" ] || fail "$1 is $2, not $3"; }

# Use a small binary, for speed.
services/ax/package/image.sh "$(type -P true)" "$work/first" >/dev/null
(umask 077 && TZ=Asia/Tokyo services/ax/package/image.sh "$(type -P true)" "$work/second" >/dev/null)
diff -r "$work/first" "$work/second" || fail "two builds differ"
refusal=$(MAX_MB=1 services/ax/package/image.sh "$(type -P true)" "$work/large" 2>&1) && fail "any size will do"
[[ $refusal == *'limit is 1 MB'* ]] || fail "$refusal"

# On Debian 13 and Ubuntu 24.04, libc6 diverts the loader. A copy of the package database reproduces that on any system.
mkdir -p "$work/dpkg/updates"
ln -s /var/lib/dpkg/{info,status} "$work/dpkg"
loader=$(ldd "$(type -P true)" | grep -o '/[^ ]*/ld-linux[^ ]*')
for file in "$loader" "$(realpath "$loader")"; do printf '%s\n' "$file" "$file.usr-is-merged" libc6; done >"$work/dpkg/diversions"
DPKG_ADMINDIR=$work/dpkg services/ax/package/image.sh "$(type -P true)" "$work/diverted" >/dev/null
diff -r "$work/first" "$work/diverted" || fail "a diversion of the loader changes the image"

PATH=$PATH:$cache/cosign-3.0.4/bin
if command -v cosign >/dev/null || from_conda "$cache/cosign-3.0.4" cosign=3.0.4; then
  export COSIGN_PASSWORD=test
  cosign generate-key-pair --output-key-prefix "$work/own" 2>/dev/null
  COSIGN_KEY=$work/own.key services/ax/package/image.sh "$(type -P true)" "$work/signed" >/dev/null
  verify() { cosign verify-blob --key "$work/own.pub" --insecure-ignore-tlog=true --bundle "$1.sigstore.json" "$1" 2>"$work/log"; }
  for file in "$work"/signed/*.{tar,cdx.json}; do
    verify "$file" || fail "$(cat "$work/log")"
    echo >>"$file"
    ! verify "$file" || fail "the signature of $file fits another file"
  done
  echo "image: signed, verified"
else
  echo "skipped: signatures, without cosign or micromamba"
fi

digest=$(services/ax/package/image.sh "$ax" "$work/image")

mkdir "$work/root"
# Checks the image's metadata, and prints its compressed size.
size=$(python3 - "$work"/image/*.image.tar "$digest" "$(git rev-parse HEAD)" "$work/root" <<'PYTHON'
import json, sys, tarfile

archive, digest, revision, root = sys.argv[1:]
layout = tarfile.open(archive)
blob = lambda digest: layout.extractfile(f"blobs/{digest.replace(':', '/')}")
manifest = json.load(blob(digest))
config = json.load(blob(manifest["config"]["digest"]))["config"]
assert config["User"] == "65532:65532", config
assert config["Labels"] == manifest["annotations"], config
assert config["Labels"]["org.opencontainers.image.revision"] == revision, config
(layer,) = manifest["layers"]
tarfile.open(fileobj=blob(layer["digest"])).extractall(root)
print(layer["size"])
PYTHON
)
mb=$((size / 1000000))
same "the list of programs" "$(find "$work/root" -type f -perm -100 -not -name '*.so*' -printf '%P ')" 'usr/bin/ax '
for component in pkg:cargo/tokio@ 'pkg:deb/.*/libc6@'; do
  grep -q "$component" "$work"/image/*.cdx.json || fail "the SBOM lacks $component"
done

# Runs in a private network namespace.
# shellcheck disable=SC2016 # its variables are its own
start='
  set -euo pipefail
  mount --bind "$1" "$1"
  mount -t tmpfs -o mode=777 tmpfs "$1/data"
  mkdir "$1/data/sample" "$1/dev"
  touch "$1/dev/null"
  mount --bind /dev/null "$1/dev/null"
  echo "a needle" >"$1/data/sample/hay"
  mount -o remount,bind,ro "$1"
  ip link set lo up
  ax() { unshare --user --map-user=65532 --map-group=65532 --root="$1" --wd=/data /usr/bin/ax "${@:2}"; }
  ax "$1" serve --data /data/ax --listen :7080 --repo /data/sample 2>"$2" &
  for _ in $(seq 600); do
    ! ax "$1" search needle 2>/dev/null || exit 0
    kill -0 $! || break
    sleep 0.1
  done
  cat "$2" >&2
  exit 1'
namespaces=(unshare --user --map-root-user --mount --net --pid --fork --mount-proc --kill-child)
# shellcheck disable=SC2016
if "${namespaces[@]}" sh -c 'ip link set lo up && mount -t tmpfs tmpfs "$1"' - "$work/root/data" 2>/dev/null; then
  found=$("${namespaces[@]}" bash -c "$start" - "$work/root" "$work/log") || fail "it did not answer"
  grep -q 'hay:1:a needle' <<<"$found" || fail "it answered $found"
  echo "image: started, searched"
else
  echo "skipped: the start of the image, without user namespaces or ip"
fi
echo "image: $mb MB packed, two builds alike"
