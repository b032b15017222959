{{/* Connections to code hosts. Only ingest acts on them, so that only its pods get the tokens and are rolled. */}}

{{/* Their part of ax.toml. */}}
{{- define "automatosx.connections" -}}
{{- range $name, $given := .Values.connections }}{{ if $given }}
{{- if not (or $given.orgs $given.groups $given.users $given.repos $given.urls) }}
{{- fail (printf "\n\nconnections.%s includes nothing: give it orgs, groups, users, repos or urls\n" $name) }}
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
Sources of the volume with their tokens. Files follow a rotated Secret, which variables would not. A missing one fails
its connection, and not the pod.
*/}}
{{- define "automatosx.connectionTokens" -}}
{{- range $name, $given := .Values.connections }}{{ with and $given $given.token }}
- secret: {name: {{ quote .existingSecret }}, optional: true, items: [{key: {{ quote .key }}, path: {{ quote $name }}}]}
{{- end }}{{ end }}
{{- end }}

{{/* The ports that their addresses name, each behind a comma. */}}
{{- define "automatosx.connectionPorts" -}}
{{- $ports := list }}
{{- range $given := .Values.connections }}{{ if $given }}
{{- range append ($given.urls | default list) ($given.url | default "") }}
{{- $ports = append $ports (regexFind "://[^/]+" . | regexFind ":[0-9]+$" | trimPrefix ":") }}
{{- end }}
{{- end }}{{ end }}
{{- range without (uniq $ports) "" "443" "22" "80" "9418" }}, {port: {{ . }}}{{ end }}
{{- end }}
