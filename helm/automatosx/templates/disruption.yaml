{{- if eq .Values.mode "cluster" }}
{{- range $role := splitList " " (include "automatosx.roles" .) }}
{{- with (index $.Values $role).podDisruptionBudget }}
{{- if .enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "automatosx.workload" (list $ $role) }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $ $role) | nindent 4 }}
spec:
  {{- if hasKey . "minAvailable" }}
  minAvailable: {{ .minAvailable }}
  {{- else }}
  maxUnavailable: {{ .maxUnavailable }}
  {{- end }}
  {{- /* No indexer is ready while Kafka or the object store is down. Allow nodes to be drained anyway. */}}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "automatosx.selector" (list $ $role) | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
