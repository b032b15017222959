#!/usr/bin/env bash
# Follows the Keycloak recipe in docs/guides/identity-providers.md through Keycloak's admin API, and signs in three users.
#
#   AX_BIN=target/release/ax tests/integrations/keycloak.sh
set -euo pipefail
source "$(dirname "$0")/common.sh"
provider=http://127.0.0.1:$port password=$(openssl rand -hex 16)

# Admin tokens last for one minute, so each call gets a new token.
admin() { # PATH [JSON]
  local token
  token=$(curl -fsS "$provider/realms/master/protocol/openid-connect/token" \
    -d "grant_type=password&client_id=admin-cli&username=admin&password=$password" | jq -r .access_token)
  curl -sS --fail-with-body -H "Authorization: Bearer $token" ${2:+--json "$2"} "$provider/admin/realms$1"
}

add_user() { # NAME GROUPS_AS_JSON
  admin /acme/users "$(jq -n --arg name "$1" --argjson groups "$2" --arg password "$password" '{
    username: $name, firstName: $name, lastName: "Tester", email: "\($name)@example.org", emailVerified: true,
    enabled: true, groups: $groups, credentials: [{type: "password", value: $password}]}')"
}

# Submits Keycloak's form as a browser would. Saves USER.cookies and the last page, USER.html, and prints its status.
sign_in() { # USER
  local browse=(curl -sSL -b "$1.cookies" -c "$1.cookies") form
  rm -f "$1.cookies"
  form=$("${browse[@]}" "$AX_SERVER/auth/login" | sed -n 's/.*id="kc-form-login".* action="\([^"]*\)".*/\1/p')
  [ -n "$form" ] || die "/auth/login did not lead to Keycloak's sign-in form"
  "${browse[@]}" -o "$1.html" -w '%{http_code}' -d "username=$1&password=$password" "${form//&amp;/\&}"
}

scope() { # USER
  curl -sS -b "$1.cookies" "$AX_SERVER/api/v1/me" | jq -r .scope
}

# Prints the status of a request that only admins may send.
list_people() { # USER
  curl -sS -o /dev/null -w '%{http_code}' -b "$1.cookies" "$AX_SERVER/api/v1/people"
}

configure() { # [EXTRA_OIDC_SETTING]
  cat >ax.toml <<TOML
[cluster]
admin_token_file = "admin-token"

[access]
url = "$AX_SERVER"

[oidc]
issuer = "$provider/realms/acme"
client_id = "code-search"
client_secret_file = "oidc-secret"
${1:-}

[grants.admins]
groups = ["search-admins"]
role = "admin"
TOML
}

"$servers_dir/install.sh" keycloak
start keycloak "$servers_dir/keycloak.sh" --port "$port" --password "$password"
eventually 600 'Keycloak is ready' admin ''
admin '' '{"realm": "acme", "enabled": true}'

# Steps 1 to 4 of the recipe.
admin /acme/clients "$(jq -n --arg uri "$AX_SERVER/auth/callback" \
  '{clientId: "code-search", publicClient: false, standardFlowEnabled: true, redirectUris: [$uri]}')"
client=/acme/clients/$(admin '/acme/clients?clientId=code-search' | jq -r '.[0].id')
admin "$client/client-secret" | jq -er .value >oidc-secret
admin "$client/protocol-mappers/models" '{
  "name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
  "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}}'
for group in search-admins engineering contractors; do admin /acme/groups "{\"name\": \"$group\"}"; done
add_user ada '["search-admins", "engineering"]'
add_user bob '["engineering"]'
add_user eve '["contractors"]'

openssl rand -hex 24 >admin-token
configure
start_ax
for user in ada bob eve; do expect "$user signs in" 200 "$(sign_in $user)"; done
expect 'a member of the group is an admin' 'admin 200' "$(scope ada) $(list_people ada)"
expect 'a user outside the group is not an admin' 'search 403' "$(scope bob) $(list_people bob)"
stop_ax

configure 'required_claims = ["groups=engineering"]'
start_ax
expect 'a user with the required claim signs in' '200 search' "$(sign_in bob) $(scope bob)"
expect 'an outsider is refused' '403 AX-A018' "$(sign_in eve) $(grep -o AX-A018 eve.html | sort -u)"
expect 'the outsider has no session' 401 "$(list_people eve)"
