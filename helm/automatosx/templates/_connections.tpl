{{/* Code host connections. Only ingest uses them, so only its pods receive the tokens and restart on a change. */}}

{{/* The connections section of ax.toml. */}}
{{- define "automatosx.connections" -}}
{{- range $name, $given := .Values.connections }}{{ if $given }}
{{- if not (or $given.orgs $given.groups $given.users $given.repos $given.urls) }}
{{- fail (printf "\n\nconnections.%s selects no repositories: set orgs, groups, users, repos or urls\n" $name) }}
{{- end }}
[connections.{{ $name }}]
{{- range $key, $value := omit $given "token" "token_file" "exclude" }}
{{ $key }} = {{ include "automatosx.toml" $value }}
{{- end }}
{{- with or (and $given.token (printf "/etc/automatosx/connections/%s" $name)) $given.token_file }}
token_file = {{ toRawJson . }}
{{- end }}
{{- range $key, $value := $given.exclude }}
exclude.{{ $key }} = {{ include "automatosx.toml" $value }}
{{- end }}
{{- end }}{{ end }}
{{- end }}

{{/*
Volume sources for connection tokens. Unlike environment variables, files are updated when a Secret is rotated. A
missing Secret fails its connection, not the pod.
*/}}
{{- define "automatosx.connectionTokens" -}}
{{- range $name, $given := .Values.connections }}{{ with and $given $given.token }}
- secret: {name: {{ quote .existingSecret }}, optional: true, items: [{key: {{ quote .key }}, path: {{ quote $name }}}]}
{{- end }}{{ end }}
{{- end }}

{{/* The non-standard ports in the URLs of connections and declared repositories, each preceded by a comma. */}}
{{- define "automatosx.remotePorts" -}}
{{- $urls := list }}
{{- range $given := .Values.connections }}{{ if $given }}
{{- $urls = append (concat $urls ($given.urls | default list)) ($given.url | default "") }}
{{- end }}{{ end }}
{{- range .Values.repositories }}{{ $urls = append $urls .source }}{{ end }}
{{- $ports := list }}
{{- range $urls }}{{ $ports = append $ports (regexFind "://[^/]+" . | regexFind ":[0-9]+$" | trimPrefix ":") }}{{ end }}
{{- range without (uniq $ports) "" "443" "22" "80" "9418" }}, {port: {{ . }}}{{ end }}
{{- end }}
