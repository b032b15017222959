#!/usr/bin/env bash
# Runs etcd.py in private network and mount namespaces. There, the members can use their real ports and host names on
# loopback addresses, and nothing outside is reachable.
set -euo pipefail
source "$(dirname "$0")/../kubernetes/tools.sh"
script=$(realpath "$(dirname "$0")/etcd.py")
skip() { echo "skipped: the bundled etcd, because $*"; exit 0; }

# Debian's etcd 3.4 only provides the client. Its server can refuse plain connections on a port that also serves TLS.
"$servers_dir/install.sh" etcd || true
"$here/install.sh" etcd
for tool in bundled-etcd etcdctl helm ip unshare; do
  has "$tool" || skip "$tool is not installed"
done
python=python3
if ! python3 -c 'import yaml' 2>/dev/null; then
  python=$cache/pyyaml-6/bin/python3
  [ -x "$python" ] || from_conda "$cache/pyyaml-6" pyyaml=6 || skip 'PyYAML is not installed'
fi

if unshare --map-root-user --net --mount true 2>/dev/null; then
  unshare --map-root-user --net --mount "$python" "$script"
elif sudo --non-interactive unshare --net --mount true 2>/dev/null; then
  sudo unshare --net --mount env "PATH=$PATH" "$python" -B "$script"
else
  skip 'it needs user namespaces, or sudo without a password'
fi
