#!/usr/bin/env bash
# Runs Gitea in the foreground on loopback, over HTTPS and without update checks.
#
#   gitea.sh --data DIR --port PORT --user NAME --password PASSWORD
#
# DIR must be new. The certificate authority is written to DIR/ca.pem. Gitea refuses to run as root, so under root it runs
# as `nobody`, who must be able to reach DIR.
set -euo pipefail
source "$(dirname "$0")/common.sh"

data='' port='' user='' password=''
read_flags 'data port user password' "$@"
[ -n "$data" ] && [ -n "$port" ] || die 'needs --data and --port'
[ -n "$user" ] && [ -n "$password" ] || die 'needs --user and --password'
ensure gitea "$gitea"
[ -x "$gitea" ] || gitea=$(command -v gitea) || die 'Gitea is not installed'

mkdir "$data"
cd "$data"
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -keyout ca.key -out ca.pem -subj /CN=tests \
  -addext keyUsage=critical,keyCertSign 2>/dev/null
openssl req -newkey rsa:2048 -nodes -keyout key.pem -subj /CN=gitea 2>/dev/null |
  openssl x509 -req -CA ca.pem -CAkey ca.key -set_serial 1 -days 2 -out cert.pem \
    -extfile <(echo subjectAltName=IP:127.0.0.1) 2>/dev/null
cat >app.ini <<INI
[server]
PROTOCOL = https
HTTP_ADDR = 127.0.0.1
HTTP_PORT = $port
ROOT_URL = https://127.0.0.1:$port/
CERT_FILE = $PWD/cert.pem
KEY_FILE = $PWD/key.pem
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[webhook]
ALLOWED_HOST_LIST = loopback
[cron.update_checker]
ENABLED = false
INI

run=(env HOME="$PWD" TMPDIR="$PWD")
if [ "$(id -u)" = 0 ]; then
  install -m 755 "$gitea" gitea # `nobody` cannot read root's cache.
  gitea=$PWD/gitea
  chown -R nobody .
  run=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups "${run[@]}" USER=nobody)
fi
run+=("$gitea" --work-path "$PWD" --config "$PWD/app.ini")
"${run[@]}" migrate
"${run[@]}" admin user create --username "$user" --email "$user@example.org" --password "$password" --must-change-password=false
exec "${run[@]}" web
