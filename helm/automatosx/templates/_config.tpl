{{/* The `ax` configuration file and its helpers. */}}

{{/* Converts a quantity such as 20Gi to bytes. Takes a dict with `quantity`, and the value's `name` for error messages. */}}
{{- define "automatosx.bytes" -}}
{{- $units := dict "" 1 "k" 1000 "M" 1000000 "G" 1000000000 "T" 1000000000000
      "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $text := toString .quantity }}
{{- if not (regexMatch "^[0-9]+([.][0-9]+)?([kMGT]|[KMGT]i)?$" $text) }}
{{- fail (printf "%s: %q is not a valid size; use a value such as 20Gi" .name $text) }}
{{- end }}
{{- mulf (regexFind "^[0-9.]+" $text | float64) (get $units (regexFind "[A-Za-z]+$" $text)) | int64 }}
{{- end }}

{{/* Formats a value as TOML. Numbers in values files are floats, which must not be printed as 1e+06. */}}
{{- define "automatosx.toml" -}}
{{- if kindIs "float64" . }}{{ if eq . (floor .) }}{{ int64 . }}{{ else }}{{ . }}{{ end }}
{{- else if or (kindIs "string" .) (kindIs "slice" .) }}{{ toRawJson . }}
{{- else }}{{ . }}
{{- end }}
{{- end }}

{{/* Settings that the chart derives from other values. `config` overrides them. */}}
{{- define "automatosx.ownConfig" -}}
{{- $any := ternary "[::]" "" .Values.ipv6 }}
{{- $certificates := "/etc/automatosx/certificates" }}
{{- $front := index .Values (include "automatosx.front" .) }}
{{- /* The cache gets only part of the volume: merges, the embedded store and the file system need the rest. */}}
{{- $share := ternary 0.8 0.4 (eq .Values.mode "cluster") }}
{{- $size := include "automatosx.bytes" (dict "quantity" $front.persistence.size
      "name" (printf "%s.persistence.size" (include "automatosx.front" .))) }}
cluster:
  data: /data
{{- if include "automatosx.signIn" . }}
access:
  required: true
{{- end }}
query:
  listen: {{ printf "%s:7080" $any | quote }}
  {{- if include "automatosx.signIn" . }}
  metrics_listen: {{ printf "%s:7087" $any | quote }}
  {{- end }}
  {{- if eq .Values.mode "cluster" }}
  grpc_listen: {{ printf "%s:7081" $any | quote }}
  {{- if include "automatosx.historyTLS" . }}
  history_urls: ["mtls://{{ include "automatosx.workload" (list . "history") }}:7082"]
  {{- else if .Values.adminToken.enabled }}
  history_urls: ["http://{{ include "automatosx.workload" (list . "history") }}:7083"]
  {{- end }}
  {{- end }}
  cache_bytes: {{ max 67108864 (int64 (mulf $share (float64 $size))) }}
ingest:
  listen: {{ printf "%s:7083" $any | quote }}
  {{- if include "automatosx.historyTLS" . }}
  history_listen: {{ printf "%s:7082" $any | quote }}
  {{- end }}
  {{- with .Values.gitCredentials.existingSecret }}
  credentials_file: /etc/automatosx/git/{{ $.Values.gitCredentials.key }}
  {{- end }}
{{- if eq .Values.mode "cluster" }}
indexer:
  listen: {{ printf "%s:7084" $any | quote }}
coordinator:
  listen: {{ printf "%s:7085" $any | quote }}
changes:
  backend: kafka
coordination:
  backend: etcd
  {{- if include "automatosx.quorum" . }}
  listen: {{ printf "%s:7086" $any | quote }}
  endpoints:
    {{- $name := include "automatosx.workload" (list . "coordinator") }}
    {{- range until (int .Values.coordinator.replicas) }}
    - {{ include "automatosx.member" (list $ (printf "%s-%d" $name .)) | quote }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Configuration keys for the files in `certificates`. The CAs of `query` and `store` are set by variables instead. */}}
{{- define "automatosx.certificateConfig" -}}
{{- range $section, $given := omit .Values.certificates "store" }}
{{- if $given.existingSecret }}
{{ $section }}:
  {{- range $key, $name := dict "ca_file" $given.ca "certificate_file" $given.certificate "key_file" $given.key }}
  {{- if and $name (ne (printf "%s.%s" $section $key) "query.ca_file") }}
  {{ $key }}: /etc/automatosx/certificates/{{ $section }}/{{ $name }}
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* ax.toml */}}
{{- define "automatosx.config" -}}
{{- $all := mergeOverwrite (include "automatosx.ownConfig" . | fromYaml)
      (include "automatosx.certificateConfig" . | fromYaml) (deepCopy .Values.config) }}
{{- with $all.access }}{{ if or .url .hosts }}
{{- /* With either setting, nodes reject all other host names, and the chart's jobs use the service's name. */}}
{{- $hosts := append (.hosts | default list) (include "automatosx.host" $) }}
{{- if $.Values.ingress.enabled }}
{{- range $.Values.ingress.extraHosts }}{{ if not (hasPrefix "*" .) }}{{ $hosts = append $hosts . }}{{ end }}{{ end }}
{{- end }}
{{- $_ := set . "hosts" (uniq $hosts) }}
{{- end }}{{ end }}
{{- range $name, $key := .Values.keys }}
{{- if not $.Values.adminToken.enabled }}{{ fail "keys needs adminToken.enabled; otherwise everyone has full write access" }}{{ end }}
{{- $_ := set $all (print "keys." $name) $key }}
{{- end }}
{{- range $section, $keys := $all }}

[{{ $section }}]
{{- $tables := dict }}
{{- range $key, $value := $keys }}
{{- if kindIs "map" $value }}{{ $_ := set $tables $key $value }}
{{- else if not (kindIs "invalid" $value) }}
{{ $key }} = {{ include "automatosx.toml" $value }}
{{- end }}
{{- end }}
{{- range $name, $table := $tables }}

[{{ $section }}.{{ $name }}]
{{- range $key, $value := $table }}
{{ toRawJson $key }} = {{ toString $value | toRawJson }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
