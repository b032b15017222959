{{/* Sign-in and permissions. `helm upgrade --reuse-values` brings no defaults of a newer chart: any value may be missing. */}}

{{/* Not empty when every caller has to say who it is. */}}
{{- define "automatosx.signIn" -}}
{{ if has .Values.signIn (list "oidc" "proxy" "keys") }}true{{ end }}
{{- end }}

{{/* Grants and code hosts in ax.toml. Only pods that answer searches act on them, so that only those are rolled. */}}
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

{{/* Sources of the volume with the secrets of code hosts. As with connections, a missing one does not stop the pod. */}}
{{- define "automatosx.codeHostSecrets" -}}
{{- range $name, $given := .Values.codeHosts }}{{ with and $given $given.client_secret }}
- secret: {name: {{ quote .existingSecret }}, optional: true, items: [{key: {{ quote .key }}, path: {{ quote $name }}}]}
{{- end }}{{ end }}
{{- end }}

{{/*
The ports of the provider and the code hosts, as a list in JSON; nothing without any. 443 is always there, since a provider
may have its keys and tokens at other addresses than its own.
*/}}
{{- define "automatosx.signInPorts" -}}
{{- $urls := compact (list (dig "oidc" "issuer" "" .Values.config)) }}
{{- range .Values.codeHosts }}{{ if . }}{{ $urls = append $urls (.url | default "") }}{{ end }}{{ end }}
{{- $ports := list (dict "port" 443) }}
{{- range $urls }}{{ $ports = append $ports (dict "port" (include "automatosx.portOf" . | int)) }}{{ end }}
{{- if $urls }}{{ uniq $ports | toJson }}{{ end }}
{{- end }}

{{/* Refuses to be open by oversight, and settings that do not go with the choice. */}}
{{- define "automatosx.checkSignIn" -}}
{{- $choice := .Values.signIn | default "" }}
{{- $config := .Values.config }}
{{- $issuer := dig "oidc" "issuer" "" $config }}
{{- $peers := dig "proxy" "peers" list $config }}
{{- if not $choice }}
{{- $choices := `
  signIn: oidc     people sign in at your provider of OpenID Connect
  signIn: proxy    an authenticating proxy says who they are
  signIn: keys     only API keys and the admin token get in
  signIn: none     whoever reaches the service reads all code
"Sign-in" in the README of the chart says what each needs.` }}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace (include "automatosx.fullname" .) | default dict }}
{{- if regexMatch "(?m)^required = true$" (dig "data" "ax.toml" "" $before) }}
{{- fail (printf "\n\nthis release has sign-in, which values without signIn would turn off. Set one of:%s\n" $choices) }}
{{- else if and (eq .Values.mode "cluster") .Release.IsInstall }}
{{- fail (printf "\n\nmode: cluster needs signIn, which says who gets in. Set one of:%s\n" $choices) }}
{{- end }}
{{- end }}

{{- if and (include "automatosx.signIn" .) (not .Values.adminToken.enabled) }}
{{- fail (printf "\n\nsignIn: %s needs adminToken.enabled\n" $choice) }}
{{- end }}
{{- if and (eq $choice "oidc") (not (and $issuer (dig "oidc" "client_id" "" $config))) }}
{{- fail "\n\nsignIn: oidc needs config.oidc.issuer and config.oidc.client_id\n" }}
{{- end }}
{{- if and (eq $choice "proxy") (not $peers) }}
{{- fail "\n\nsignIn: proxy needs config.proxy.peers: the addresses of the proxy, as in [10.0.3.0/24]\n" }}
{{- end }}
{{- if has $choice (list "oidc" "proxy") }}
{{- if not (dig "access" "url" "" $config) }}
{{- fail (printf "\n\nsignIn: %s needs config.access.url: what people open, as in https://search.example.org\n" $choice) }}
{{- end }}
{{- else if or $issuer (dig "oidc" "client_id" "" $config) }}
{{- fail "\n\nconfig.oidc needs signIn: oidc\n" }}
{{- else if $peers }}
{{- fail "\n\nconfig.proxy.peers needs signIn: proxy\n" }}
{{- else if compact (values (.Values.codeHosts | default dict)) }}
{{- fail "\n\ncodeHosts needs signIn: oidc or proxy\n" }}
{{- end }}
{{- if and (compact (values (.Values.grants | default dict))) (not (include "automatosx.signIn" .)) }}
{{- fail "\n\ngrants needs signIn: oidc, proxy or keys; without it everybody reads everything\n" }}
{{- end }}
{{- range $name, $given := .Values.codeHosts }}
{{- if and $given (eq (empty $given.client_secret) (empty $given.client_secret_file)) }}
{{- fail (printf "\n\ncodeHosts.%s needs one of client_secret: {existingSecret, key} and client_secret_file\n" $name) }}
{{- end }}
{{- end }}

{{- /* Pods get any address of their network, so a network does not tell the proxy from its neighbours. */}}
{{- $policy := .Values.networkPolicy }}
{{- $narrow := and $policy.enabled $policy.clients (not (has (dict "namespaceSelector" dict) $policy.clients)) }}
{{- range $peers }}
{{- if and (not $narrow) (contains "/" .) (not (regexMatch "^127[.]|[.][0-9]+/32$|/128$" (trim .))) }}
{{- fail (printf "\n\nconfig.proxy.peers: every pod in %s could claim to be anybody. Name the proxy alone in networkPolicy.clients, with networkPolicy.enabled\n" .) }}
{{- end }}
{{- end }}
{{- end }}
