{{- $metrics := .Values.metrics }}
{{- $name := include "automatosx.fullname" . }}
{{- if $metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "automatosx.labels" (list . "metrics") | nindent 4 }}
    {{- with $metrics.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "automatosx.selector" (list . "") | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: {{ splitList " " (include "automatosx.roles" .) | toJson }}}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ $metrics.serviceMonitor.interval }}
      {{- with $metrics.serviceMonitor.scrapeTimeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
      relabelings:
        - {sourceLabels: [__meta_kubernetes_service_label_app_kubernetes_io_component], targetLabel: role}
        {{- if include "automatosx.signIn" . }}
        {{- /* Pods that serve searches require credentials on this port, and have a separate metrics port. */}}
        - {sourceLabels: [role], regex: {{ include "automatosx.front" . }}, action: drop}
    - port: metrics
      path: /metrics
      interval: {{ $metrics.serviceMonitor.interval }}
      {{- with $metrics.serviceMonitor.scrapeTimeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
      relabelings:
        - {sourceLabels: [__meta_kubernetes_service_label_app_kubernetes_io_component], targetLabel: role}
        {{- else if eq (include "automatosx.scheme" .) "https" }}
        {{- /* Only pods that serve searches use TLS on this port, and the certificate is not for the pod's name. */}}
        - {sourceLabels: [role], regex: {{ include "automatosx.front" . }}, targetLabel: __scheme__, replacement: https}
      tlsConfig: {insecureSkipVerify: true}
        {{- end }}
{{- end }}
{{- if $metrics.prometheusRule.enabled }}
{{- range $path, $_ := .Files.Glob "alerts/*.yaml" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}-{{ base $path | trimSuffix ".yaml" | replace "_" "-" | lower }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "automatosx.labels" (list $ "alerts") | nindent 4 }}
    {{- with $metrics.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- $.Files.Get $path | nindent 2 }}
{{- end }}
{{- end }}
{{- if $metrics.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard-{{ base $path | trimSuffix ".json" | replace "_" "-" | lower }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "automatosx.labels" (list $ "dashboards") | nindent 4 }}
    {{- with $metrics.dashboards.labels }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with $metrics.dashboards.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- /* The sidecar writes the dashboards of all charts to one directory. */}}
  automatosx-{{ base $path }}: {{ $.Files.Get $path | toJson }}
{{- end }}
{{- end }}
