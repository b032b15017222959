{{/* A list from the values as a TOML file. Takes a list with the root and the key, such as `repositories`. */}}
{{- define "automatosx.declarations" -}}
{{- $list := last . -}}
# From `{{ $list }}` of the chart's values.
{{- range index (first .).Values $list }}
[[{{ $list }}]]
{{- range $key, $value := . }}
{{ $key }} = {{ toRawJson $value }}
{{- end }}
{{- else }}
{{ $list }} = []
{{- end }}
{{- end }}

{{/* Non-empty in a standby region, which copies its repositories and monitors, and rejects changes. */}}
{{- define "automatosx.isStandby" -}}
{{- dig "standby" "follow" "" .Values.config }}
{{- end }}

{{/* A job that runs `ax COMMAND apply`. Takes a dict with `root`, `component`, `command`, and the `volume` with the file. */}}
{{- define "automatosx.applyJob" -}}
{{- $job := index .root.Values (printf "%sJob" .component) }}
{{- $file := printf "/etc/automatosx/%s/%s.toml" .component .component -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "automatosx.fullname" .root }}-{{ .component }}
  namespace: {{ .root.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list .root .component) | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    {{- /* Keep a failed job, so that its log is available. */}}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: {{ $job.backoffLimit }}
  activeDeadlineSeconds: {{ $job.activeDeadlineSeconds }}
  template:
    metadata:
      {{- include "automatosx.hookMetadata" . | nindent 6 }}
    spec:
      {{- include "automatosx.client" (set . "args" (list .command "apply" $file)) | nindent 6 }}
{{- end }}
