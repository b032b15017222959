#!/usr/bin/env bash
# Checks a packaged chart before a release pushes anything. Fails unless the chart refers to the release's image, and the
# registry confirms that pushing the chart would not replace the chart of another release.
#
#   check_chart.sh PACKAGE IMAGE:TAG oci://HOST/PATH/NAME [FLAG_FOR_HELM...]
set -euo pipefail
package=$1 image=$2 address=$3
shift 3

die() { echo "$*" >&2; exit 1; }
field() { sed -n "s/^$1: *//p" | tr -d '"'; }

manifests=$(helm template "$package")
grep -Fqx "image: $image" <(sed 's/^ *//' <<<"$manifests") || die "the chart does not refer to $image"

chart=$(helm show chart "$package")
version=$(field version <<<"$chart")
if published=$(helm show chart "$address" --version "$version" "$@" 2>&1); then
  # An equal appVersion means that this release is being run again.
  [ "$(field appVersion <<<"$published")" = "$(field appVersion <<<"$chart")" ] ||
    die "chart $version belongs to another release; raise the version in Chart.yaml"
elif ! grep -q ': not found$' <<<"$published"; then
  die "could not check whether chart $version is published: $published"
fi
