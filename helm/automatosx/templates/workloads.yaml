{{- include "automatosx.check" . }}
{{- range $role := splitList " " (include "automatosx.roles" .) }}
{{- $own := index $.Values $role }}
{{- $name := include "automatosx.workload" (list $ $role) }}
{{- $votes := not (empty (and (eq $role "coordinator") (include "automatosx.quorum" $))) }}
{{- /* Persist repository clones, segments and the quorum log. Other roles start with an empty volume. */}}
{{- $keeps := or $votes (has $role (list "standalone" "ingest" "query")) }}
---
apiVersion: apps/v1
kind: {{ ternary "StatefulSet" "Deployment" $keeps }}
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $ $role) | nindent 4 }}
spec:
  {{- if not (and $own.autoscaling $own.autoscaling.enabled) }}
  replicas: {{ ternary 1 $own.replicas (eq $role "standalone") }}
  {{- end }}
  selector:
    matchLabels: {{- include "automatosx.selector" (list $ $role) | nindent 6 }}
  {{- if $keeps }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  {{- if eq $role "ingest" }}
  {{- /* Query nodes find ingest through DNS. Let cached records expire before the next pod restarts. */}}
  minReadySeconds: 30
  {{- end }}
  {{- if and $own.persistence.enabled (not $own.persistence.existingClaim) }}
  {{- if $votes }}
  {{- /* An accidental scale-down must not delete the logs of a majority. */}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}
  {{- else if ne $role "standalone" }}
  {{- /* The data can be fetched again, so the volumes are deleted along with their replicas. */}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "automatosx.claim" $own.persistence | nindent 8 }}
  {{- end }}
  {{- else }}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  {{- end }}
  template: {{- include "automatosx.pod" (list $ $role) | nindent 4 }}
{{- end }}
