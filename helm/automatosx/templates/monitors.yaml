{{- $name := printf "%s-monitors" (include "automatosx.fullname" .) }}
{{- $before := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $removes := contains "[[monitors]]" (dig "data" "monitors.toml" "" ($before | default dict) | b64dec) }}
{{- if and (not (include "automatosx.isStandby" .)) (or .Values.monitors .Values.monitorsJob.always $removes) }}
{{- /* A Secret, because the URL of a webhook often contains a token. */}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "monitors") | nindent 4 }}
stringData:
  monitors.toml: |
    {{- include "automatosx.declarations" (list . "monitors") | nindent 4 }}
---
{{ include "automatosx.applyJob" (dict "root" . "component" "monitors" "command" "monitors" "volume" (dict "secret" (dict "secretName" $name))) }}
{{- end }}
