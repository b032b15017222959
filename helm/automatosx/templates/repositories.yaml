{{- $name := printf "%s-repositories" (include "automatosx.fullname" .) }}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $removes := contains "[[repositories]]" (dig "data" "repositories.toml" "" ($before | default dict)) }}
{{- if and (not (include "automatosx.isStandby" .)) (or .Values.repositories .Values.repositoriesJob.always $removes) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "repositories") | nindent 4 }}
data:
  repositories.toml: |
    {{- include "automatosx.declarations" (list . "repositories") | nindent 4 }}
---
{{ include "automatosx.applyJob" (dict "root" . "component" "repositories" "command" "repos" "volume" (dict "configMap" (dict "name" $name))) }}
{{- end }}
