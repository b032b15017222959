{{/* Names, labels and the image. */}}

{{/* The prefix of all object names: the release name, followed by the chart name unless it already contains it. */}}
{{- define "automatosx.fullname" -}}
{{- if .Values.fullnameOverride }}{{ .Values.fullnameOverride | trunc 40 | trimSuffix "-" }}
{{- else if contains .Chart.Name .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- else }}{{ printf "%s-%s" .Release.Name .Chart.Name | trunc 40 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{/* A role's workload name. Takes a list of context and role. The `standalone` workload has no suffix. */}}
{{- define "automatosx.workload" -}}
{{- $root := index . 0 }}{{ $role := index . 1 -}}
{{ include "automatosx.fullname" $root }}{{ if ne $role "standalone" }}-{{ $role }}{{ end }}
{{- end }}

{{/* The roles that run, separated by spaces. */}}
{{- define "automatosx.roles" -}}
{{ if eq .Values.mode "cluster" }}coordinator ingest indexer query{{ else }}standalone{{ end }}
{{- end }}

{{/* Not empty when the coordinators form a quorum. */}}
{{- define "automatosx.quorum" -}}
{{ if eq (dig "coordination" "backend" "" .Values.config) "quorum" }}true{{ end }}
{{- end }}

{{/* A quorum member's address. Takes a list of context and pod name. */}}
{{- define "automatosx.member" -}}
{{- $root := index . 0 -}}
{{ index . 1 }}.{{ include "automatosx.workload" (list $root "coordinator") }}.{{ $root.Release.Namespace }}.svc:7086
{{- end }}

{{/* The role that serves searches. */}}
{{- define "automatosx.front" -}}
{{ if eq .Values.mode "cluster" }}query{{ else }}standalone{{ end }}
{{- end }}

{{/* Pod selector labels. Takes a list of context and role. An empty role selects the pods of all roles. */}}
{{- define "automatosx.selector" -}}
{{- $root := index . 0 }}{{ $role := index . 1 -}}
app.kubernetes.io/name: {{ $root.Chart.Name }}
app.kubernetes.io/instance: {{ $root.Release.Name }}
{{- if $role }}
app.kubernetes.io/component: {{ $role }}
{{- end }}
{{- end }}

{{/* All labels of an object. Takes a list of context and component. */}}
{{- define "automatosx.labels" -}}
{{- $root := index . 0 -}}
{{ include "automatosx.selector" . }}
app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $root.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" }}
{{- with $root.Values.labels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "automatosx.image" -}}
{{- with .Values.image -}}
{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{/* The scheme of the web UI within the cluster: http or https. */}}
{{- define "automatosx.scheme" -}}
{{ if .Values.certificates.query.existingSecret }}https{{ else }}http{{ end }}
{{- end }}

{{/* Non-empty if query nodes request history from ingest over mutual TLS. */}}
{{- define "automatosx.historyTLS" -}}
{{ if and (eq .Values.mode "cluster") .Values.adminToken.enabled .Values.certificates.cluster.existingSecret }}true{{ end }}
{{- end }}

{{/* The name of the search service within the cluster. */}}
{{- define "automatosx.host" -}}
{{ include "automatosx.fullname" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "automatosx.server" -}}
{{ include "automatosx.scheme" . }}://{{ include "automatosx.host" . }}:{{ .Values.service.port }}
{{- end }}

{{/* A role's port for `/healthz`, `/readyz` and `/metrics`. With sign-in, search pods serve open metrics on 7087. */}}
{{- define "automatosx.port" -}}
{{ get (dict "standalone" 7080 "query" 7080 "ingest" 7083 "indexer" 7084 "coordinator" 7085) . }}
{{- end }}

{{/* Name and key of the secret with the admin token, as `name: x, key: y`. */}}
{{- define "automatosx.adminToken" -}}
{{- with .Values.adminToken -}}
name: {{ .existingSecret | default (printf "%s-admin" (include "automatosx.fullname" $)) }}, key: {{ .key }}
{{- end }}
{{- end }}
