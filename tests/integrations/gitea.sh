#!/usr/bin/env bash
# Connects an organisation on a real Gitea, and checks that pushes arrive by webhook before and after its secret changes.
#
#   AX_BIN=target/release/ax tests/integrations/gitea.sh
set -euo pipefail
source "$(dirname "$0")/common.sh"
host=127.0.0.1:$port password=$(openssl rand -hex 16)

api() { # PATH [JSON]
  curl -sS --fail-with-body --cacert gitea/ca.pem -u "ada:$password" ${2:+--json "$2"} "https://$host/api/v1/$1"
}

git_as_ada() {
  GIT_CONFIG_GLOBAL=/dev/null GIT_SSL_CAINFO=$work/gitea/ca.pem git -c user.name=Ada -c user.email=ada@example.org "$@"
}

push() { # WORD
  echo "$1" >"clone/$1.txt"
  git_as_ada -C clone add .
  git_as_ada -C clone commit -q -m "Add $1"
  git_as_ada -C clone push -q
}

connection_is_ok() {
  "$AX_BIN" connections | grep -E '^acme +gitea .* ok$'
}

create_webhook() {
  "$AX_BIN" connections webhook acme --url "http://127.0.0.1:$webhook_port" --create
  expect 'Gitea has one webhook' 1 "$(api orgs/acme/hooks | jq length)"
}

# Polls and syncs are far apart, so only a webhook can announce these pushes. There are two, because a fetch that began at
# start-up could find the first.
check_pushes() { # WORD DESCRIPTION
  local number
  for number in 1 2; do
    push "$1$number"
    eventually 60 "push $number $2 is searchable" finds "$1$number"
  done
}

need git
command -v gitea >/dev/null || need_from_conda gitea "$gitea"
chmod 711 "$work" # Under root, Gitea runs as `nobody`.
start gitea "$servers_dir/gitea.sh" --data "$work/gitea" --port "$port" --user ada --password "$password"
eventually 300 'Gitea is ready' api user
api orgs '{"username": "acme"}' >/dev/null
api orgs/acme/repos '{"name": "web", "description": "storefront", "auto_init": true}' >/dev/null
api orgs/acme/repos '{"name": "api", "description": "invoices", "auto_init": true, "private": true}' >/dev/null
api users/ada/tokens '{"name": "search", "scopes": ["write:organization", "read:repository", "read:user"]}' |
  jq -er .sha1 >gitea-token
git_as_ada clone -q "https://ada:$password@$host/acme/api.git" clone

cat >ax.toml <<TOML
[connections.acme]
kind = "gitea"
url = "https://$host"
orgs = ["acme"]
token_file = "gitea-token"
sync_seconds = 3600

[ingest]
ca_file = "gitea/ca.pem"
listen = "127.0.0.1:$webhook_port"
webhook_secret_file = "webhook-secret"
poll_remote_seconds = 86400
TOML
openssl rand -hex 32 >webhook-secret
start_ax
eventually 120 'the public repository is searchable' finds storefront
eventually 120 'the private repository is searchable' finds invoices
eventually 60 'the connection is ok' connection_is_ok
create_webhook
check_pushes teapot 'with the first secret'
stop_ax

openssl rand -hex 32 >webhook-secret
start_ax
eventually 60 'the connection is ok after a restart' connection_is_ok
create_webhook
check_pushes kettle 'with the replaced secret'
