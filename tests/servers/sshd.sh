#!/usr/bin/env bash
# Runs one OpenSSH server in the foreground on loopback, for this user's keys in DIR only; killing this
# process kills the server itself.
#
#   sshd.sh --data DIR --port PORT
#
# The first start creates DIR/user_key and DIR/known_hosts for clients.
# A repository is reached as ssh://USER@127.0.0.1:PORT/absolute/path.
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port=''
read_flags 'data port' "$@"
[ -n "$data" ] && [ -n "$port" ] || die 'needs --data and --port'
ensure sshd "$git_servers"

mkdir -p -m 700 "$data"
data=$(cd "$data" && pwd)
for key in host_key user_key; do
  [ -e "$data/$key" ] || ssh-keygen -q -t ed25519 -N '' -C "$key" -f "$data/$key"
done
cp "$data/user_key.pub" "$data/authorized_keys"
echo "[127.0.0.1]:$port $(cut -d' ' -f1,2 "$data/host_key.pub")" >"$data/known_hosts"
cat >"$data/sshd_config" <<CONFIG
ListenAddress 127.0.0.1
Port $port
HostKey $data/host_key
AuthorizedKeysFile $data/authorized_keys
PidFile none
UsePAM no
# The test's directory is inside a world-writable directory.
StrictModes no
PasswordAuthentication no
KbdInteractiveAuthentication no
AcceptEnv GIT_PROTOCOL
# The shell of each login would run the start-up files of this user, which can take seconds.
SetEnv HOME=$data
CONFIG
# When root runs sshd, it needs this directory for privilege separation.
[ "$(id -u)" != 0 ] || mkdir -p -m 755 /run/sshd
if uses_apt; then
  sshd=$git_servers/usr/sbin/sshd
  use_unpacked_libraries "$git_servers"
  # OpenSSH 9.8 and 10.0 each moved a part of the server into a helper, which sshd runs by its absolute path.
  for helper in Session Auth; do
    program=$git_servers/usr/lib/openssh/sshd-${helper,}
    [ ! -x "$program" ] || echo "Sshd${helper}Path $program" >>"$data/sshd_config"
  done
else
  sshd=$(PATH=$PATH:$extra_path command -v sshd)
fi
# From 9.8, sshd blocks an address after failed logins, which tests cause on purpose. Older versions reject the option.
if "$sshd" -t -f "$data/sshd_config" -o PerSourcePenalties=no 2>/dev/null; then
  echo 'PerSourcePenalties no' >>"$data/sshd_config"
fi
exec "$sshd" -D -e -f "$data/sshd_config"
