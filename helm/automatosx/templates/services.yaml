{{- $front := include "automatosx.front" . }}
{{- $webhooks := .Values.secrets.ingest.webhook_secret }}
{{- $controller := include "automatosx.controller" . }}
{{- $protocol := .Values.service.appProtocol }}
{{- /* On a load balancer, `appProtocol` makes Azure replace its TCP probe with a request for `/`, which requires sign-in. */}}
{{- if and .Values.certificates.query.existingSecret (or .Values.ingress.enabled .Values.gateway.enabled)
      (ne .Values.service.type "LoadBalancer") }}
{{- $protocol = $protocol | default "https" }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "automatosx.fullname" . }}
  namespace: {{ .Release.Namespace }}
  {{- /* In cluster mode, each pod's metrics are scraped through its role's service. */}}
  labels: {{- include "automatosx.labels" (list . (ternary "search" $front (eq $front "query"))) | nindent 4 }}
  {{- with mergeOverwrite (include "automatosx.serviceAnnotations" . | fromYaml) (.Values.service.annotations | default dict) }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "automatosx.selector" (list . $front) | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.service.port }}, targetPort: http{{ with $protocol }}, appProtocol: {{ quote . }}{{ end }}}
    {{- if and $webhooks (eq $front "standalone") }}
    - {name: webhooks, port: 7083, targetPort: webhooks}
    {{- end }}
{{- if and $webhooks $controller (eq $front "standalone") }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "automatosx.webhookService" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "webhooks") | nindent 4 }}
  {{- if eq $controller "alb" }}
  {{- /* `ax serve` has no health route on this port. */}}
  annotations: {alb.ingress.kubernetes.io/success-codes: "200,404"}
  {{- end }}
spec:
  selector: {{- include "automatosx.selector" (list . $front) | nindent 4 }}
  ports:
    - {name: webhooks, port: 7083, targetPort: webhooks}
{{- end }}
{{- if and (eq $front "standalone") (include "automatosx.signIn" .) }}
---
{{- /* This port is unauthenticated, so it is not on the service above, which may be a load balancer. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "automatosx.workload" (list . "metrics") }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . $front) | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "automatosx.selector" (list . $front) | nindent 4 }}
  ports:
    - {name: metrics, port: 7087, targetPort: metrics}
{{- end }}
{{- if eq .Values.mode "cluster" }}
{{- range $role := splitList " " (include "automatosx.roles" .) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "automatosx.workload" (list $ $role) }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $ $role) | nindent 4 }}
spec:
  {{- if ne $role "ingest" }}
  clusterIP: None
  {{- end }}
  {{- /* Peer discovery and scraping must work before a pod is ready. Webhooks go only to ready pods. */}}
  publishNotReadyAddresses: {{ ne $role "ingest" }}
  selector: {{- include "automatosx.selector" (list $ $role) | nindent 4 }}
  ports:
    - {name: http, port: {{ include "automatosx.port" $role }}, targetPort: http}
    {{- if eq $role "query" }}
    - {name: grpc, port: 7081, targetPort: grpc}
    {{- if include "automatosx.signIn" $ }}
    - {name: metrics, port: 7087, targetPort: metrics}
    {{- end }}
    {{- else if and (eq $role "coordinator") (include "automatosx.quorum" $) }}
    - {name: quorum, port: 7086, targetPort: quorum}
    {{- end }}
{{- end }}
---
{{- /* Each ingest process has its own mirrors, so query nodes need the address of each. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "automatosx.workload" (list . "history") }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "history") | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "automatosx.selector" (list . "ingest") | nindent 4 }}
  ports:
    - {name: http, port: 7083, targetPort: http}
    {{- if include "automatosx.historyTLS" . }}
    - {name: tls, port: 7082}
    {{- end }}
{{- end }}
