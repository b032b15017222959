{{/* Sign-in and permissions. `helm upgrade --reuse-values` skips a newer chart's defaults, so any value may be missing. */}}

{{/* Not empty if every caller must authenticate. */}}
{{- define "automatosx.signIn" -}}
{{ if has .Values.signIn (list "oidc" "proxy" "keys") }}true{{ end }}
{{- end }}

{{/* Grants and code hosts in ax.toml. Only pods that serve searches use them, so only those pods restart on a change. */}}
{{- define "automatosx.permissions" -}}
{{- range $name, $given := .Values.grants }}{{ if $given }}
[grants.{{ $name }}]
{{- range $key, $value := $given }}
{{ $key }} = {{ include "automatosx.toml" $value }}
{{- end }}
{{- end }}{{ end }}
{{- range $name, $given := .Values.codeHosts }}{{ if $given }}
[code_hosts.{{ $name }}]
{{- range $key, $value := omit $given "client_secret" "client_secret_file" }}
{{ $key }} = {{ include "automatosx.toml" $value }}
{{- end }}
client_secret_file = {{ $given.client_secret_file | default (printf "/etc/automatosx/code-hosts/%s" $name) | toRawJson }}
{{- end }}{{ end }}
{{- end }}

{{/* Volume sources for code host secrets. As with connections, a missing Secret does not block the pod. */}}
{{- define "automatosx.codeHostSecrets" -}}
{{- range $name, $given := .Values.codeHosts }}{{ with and $given $given.client_secret }}
- secret: {name: {{ quote .existingSecret }}, optional: true, items: [{key: {{ quote .key }}, path: {{ quote $name }}}]}
{{- end }}{{ end }}
{{- end }}

{{/*
The ports of the identity provider and the code hosts, as a JSON list; empty if there are none. 443 is always included,
because a provider may serve its keys and tokens from other URLs.
*/}}
{{- define "automatosx.signInPorts" -}}
{{- $urls := compact (list (dig "oidc" "issuer" "" .Values.config)) }}
{{- range .Values.codeHosts }}{{ if . }}{{ $urls = append $urls (.url | default "") }}{{ end }}{{ end }}
{{- $ports := list (dict "port" 443) }}
{{- range $urls }}{{ $ports = append $ports (dict "port" (include "automatosx.portOf" . | int)) }}{{ end }}
{{- if $urls }}{{ uniq $ports | toJson }}{{ end }}
{{- end }}

{{/* Rejects accidentally open installations, and settings that conflict with `signIn`. */}}
{{- define "automatosx.checkSignIn" -}}
{{- $choice := .Values.signIn | default "" }}
{{- $config := .Values.config }}
{{- $issuer := dig "oidc" "issuer" "" $config }}
{{- $peers := dig "proxy" "peers" list $config }}
{{- if not $choice }}
{{- $choices := `
  signIn: oidc     users sign in with your OpenID Connect provider
  signIn: proxy    an authenticating proxy identifies users
  signIn: keys     only API keys and the admin token are accepted
  signIn: none     anyone who can reach the service can read all code
See "Sign-in" in the chart's README for the settings that each option requires.` }}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace (include "automatosx.fullname" .) | default dict }}
{{- if regexMatch "(?m)^required = true$" (dig "data" "ax.toml" "" $before) }}
{{- fail (printf "\n\nthis release has sign-in enabled, and upgrading without signIn would disable it. Set one of:%s\n" $choices) }}
{{- else if and (eq .Values.mode "cluster") .Release.IsInstall }}
{{- fail (printf "\n\nmode: cluster needs signIn, which selects the authentication method. Set one of:%s\n" $choices) }}
{{- end }}
{{- end }}

{{- if and (include "automatosx.signIn" .) (not .Values.adminToken.enabled) }}
{{- fail (printf "\n\nsignIn: %s needs adminToken.enabled\n" $choice) }}
{{- end }}
{{- if and (eq $choice "oidc") (not (and $issuer (dig "oidc" "client_id" "" $config))) }}
{{- fail "\n\nsignIn: oidc needs config.oidc.issuer and config.oidc.client_id\n" }}
{{- end }}
{{- if and (eq $choice "proxy") (not $peers) }}
{{- fail "\n\nsignIn: proxy needs config.proxy.peers: the proxy's addresses, such as [10.0.3.0/24]\n" }}
{{- end }}
{{- if has $choice (list "oidc" "proxy") }}
{{- if not (dig "access" "url" "" $config) }}
{{- fail (printf "\n\nsignIn: %s needs config.access.url: the public URL of the web UI, such as https://search.example.org\n" $choice) }}
{{- end }}
{{- else if or $issuer (dig "oidc" "client_id" "" $config) }}
{{- fail "\n\nconfig.oidc needs signIn: oidc\n" }}
{{- else if $peers }}
{{- fail "\n\nconfig.proxy.peers needs signIn: proxy\n" }}
{{- else if compact (values (.Values.codeHosts | default dict)) }}
{{- fail "\n\ncodeHosts needs signIn: oidc or proxy\n" }}
{{- end }}
{{- if and (compact (values (.Values.grants | default dict))) (not (include "automatosx.signIn" .)) }}
{{- fail "\n\ngrants needs signIn: oidc, proxy or keys; otherwise everyone can read everything\n" }}
{{- end }}
{{- range $name, $given := .Values.codeHosts }}
{{- if and $given (eq (empty $given.client_secret) (empty $given.client_secret_file)) }}
{{- fail (printf "\n\ncodeHosts.%s needs exactly one of client_secret: {existingSecret, key} and client_secret_file\n" $name) }}
{{- end }}
{{- end }}

{{- /* A pod can get any address in the pod network, so a CIDR range cannot distinguish the proxy from other pods. */}}
{{- $policy := .Values.networkPolicy }}
{{- $narrow := and $policy.enabled $policy.clients (not (has (dict "namespaceSelector" dict) $policy.clients)) }}
{{- range $peers }}
{{- if and (not $narrow) (contains "/" .) (not (regexMatch "^127[.]|[.][0-9]+/32$|/128$" (trim .))) }}
{{- fail (printf "\n\nconfig.proxy.peers: any pod in %s could impersonate any user. List only the proxy in networkPolicy.clients, and set networkPolicy.enabled\n" .) }}
{{- end }}
{{- end }}
{{- end }}
