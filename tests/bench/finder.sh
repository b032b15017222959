#!/usr/bin/env bash
# Times the file finder's page among a million paths, beside ripgrep over a list of them, which does not rank.
#   finder.sh AX
# The paths are those of this repository, below a thousand folders. Their import takes some minutes.
set -euo pipefail
ax=$(realpath "$1") work=$(mktemp -d) address=127.0.0.1:${PORT:-7089}
git -C "$(dirname "$0")/../.." ls-files | grep -v gitattributes | sed -n 1,1000p >"$work/own"
cd "$work"
git init -q -b main repo
blob=$(echo x | git -C repo hash-object -w --stdin)
sed "s/^/100644 $blob\t/" own | git -C repo update-index --index-info
tree=$(seq -f "040000 tree $(git -C repo write-tree)"$'\tpart%g' 1000 | git -C repo mktree)
git -C repo update-ref HEAD "$(git -C repo -c user.name=bench -c user.email=bench@example.org commit-tree -m all "$tree")"
git -C repo repack -adq    # as a clone is; a loose blob would be opened anew for each path
git -C repo ls-tree -r --name-only HEAD >paths
"$ax" serve --data data --listen "$address" >log 2>&1 &
trap 'kill -9 $!; rm -rf "$work"' EXIT
curl -fs --retry 30 --retry-all-errors --retry-delay 1 "http://$address/readyz"
"$ax" repos add "$work/repo" --wait --server "http://$address"

median_ms() {
  for _ in {1..9}; do
    local began=${EPOCHREALTIME/./}
    "$@" >out
    echo $(((${EPOCHREALTIME/./} - began) / 1000))
  done | sort -n | sed -n 5p
}
echo "$(wc -l <paths) paths"
for letters in e shard qrycomp part77engsnap; do
  echo "$letters: $(median_ms curl -fs "http://$address/files?q=$letters") ms," \
    "ripgrep $(median_ms rg -i "$(sed 's/\B/.*/g' <<<"$letters")" paths) ms"
done
