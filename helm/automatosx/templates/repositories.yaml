{{- $name := printf "%s-repositories" (include "automatosx.fullname" .) }}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $removes := contains "[[repositories]]" (dig "data" "repositories.toml" "" ($before | default dict)) }}
{{- if or .Values.repositories .Values.repositoriesJob.always $removes }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "repositories") | nindent 4 }}
data:
  repositories.toml: |
    # From `repositories` of the chart's values.
    {{- if not .Values.repositories }}
    repositories = []
    {{- end }}
    {{- range .Values.repositories }}
    [[repositories]]
    {{- range $key, $value := . }}
    {{ $key }} = {{ toRawJson $value }}
    {{- end }}
    {{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "repositories") | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    {{- /* Keep a failed job, so that its log is available. */}}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: {{ .Values.repositoriesJob.backoffLimit }}
  activeDeadlineSeconds: {{ .Values.repositoriesJob.activeDeadlineSeconds }}
  template:
    metadata:
      {{- include "automatosx.hookMetadata" (dict "root" . "component" "repositories") | nindent 6 }}
    spec:
      {{- include "automatosx.client" (dict "root" . "args" (list "repos" "apply" "/etc/automatosx/repositories/repositories.toml")
            "configMap" $name) | nindent 6 }}
{{- end }}
