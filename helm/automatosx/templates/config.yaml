apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "automatosx.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "config") | nindent 4 }}
data:
  ax.toml: |
    {{- regexReplaceAll "(?m) +$" (include "automatosx.config" . | trim | nindent 4) "" }}
    {{- with include "automatosx.connections" . | trim }}{{ . | nindent 4 }}{{ end }}
    {{- with include "automatosx.permissions" . | trim }}{{ . | nindent 4 }}{{ end }}
{{- $given := dict }}
{{- range $section, $keys := .Values.secrets }}
{{- range $key, $secret := $keys }}
{{- if $secret }}{{ if not $secret.existingSecret }}
{{- $_ := set $given (printf "%s.%s" $section $key) ($secret.value | b64enc) }}
{{- end }}{{ end }}
{{- end }}
{{- end }}
{{- if $given }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "automatosx.fullname" . }}-secrets
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "config") | nindent 4 }}
data: {{- toYaml $given | nindent 2 }}
{{- end }}
{{- if and .Values.adminToken.enabled (not .Values.adminToken.existingSecret) }}
{{- $name := printf "%s-admin" (include "automatosx.fullname" .) }}
{{- $key := .Values.adminToken.key }}
{{- $token := randAlphaNum 40 | b64enc }}
{{- with lookup "v1" "Secret" .Release.Namespace $name }}{{ $token = get .data $key | default $token }}{{ end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "config") | nindent 4 }}
  annotations:
    {{- /* Keep the token, so that clients can still use it after a reinstall. */}}
    helm.sh/resource-policy: keep
data:
  {{ $key }}: {{ $token }}
{{- end }}
