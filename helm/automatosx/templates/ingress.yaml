{{- $name := include "automatosx.fullname" . }}
{{- $hooks := include "automatosx.webhookService" . }}
{{- $webhooks := .Values.secrets.ingest.webhook_secret }}
{{- $certificate := .Values.certificates.query }}
{{- $controller := include "automatosx.controller" . }}
{{- $base := include "automatosx.basePath" . }}
{{- with .Values.ingress }}
{{- if .enabled }}
{{- $annotations := mergeOverwrite (include "automatosx.ingressAnnotations" $ | fromYaml) (.annotations | default dict) }}
{{- /* ingress-nginx has one backend protocol per Ingress, and webhooks use plain HTTP. */}}
{{- $split := and $webhooks $certificate.existingSecret (eq $controller "ingress-nginx") }}
---
{{ include "automatosx.ingress" (dict "root" $ "name" $name "annotations" $annotations "tlsSecret" .tlsSecret
      "search" true "webhooks" (and $webhooks (not $split))) }}
{{- if $split }}
---
{{- /* The certificate of the first Ingress applies to the whole host. cert-manager lets only one Ingress own it. */}}
{{ include "automatosx.ingress" (dict "root" $ "name" (printf "%s-webhooks" $name) "webhooks" true
      "annotations" (set $annotations "nginx.ingress.kubernetes.io/backend-protocol" "HTTP")) }}
{{- end }}
{{- if and $certificate.existingSecret (eq $controller "traefik") }}
---
{{- /* By default, Traefik expects a certificate for the pod's IP address. */}}
apiVersion: traefik.io/v1alpha1
kind: ServersTransport
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $ "search") | nindent 4 }}
spec:
  serverName: {{ include "automatosx.host" $ }}
  {{- if $certificate.ca }}
  rootCAsSecrets: [{{ $certificate.existingSecret | quote }}]
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.gateway }}
{{- if .enabled }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $ "search") | nindent 4 }}
  {{- with .annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{- toYaml .parentRefs | nindent 4 }}
  {{- with .hostnames }}
  hostnames: {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- if $webhooks }}
    - matches: [{path: {type: PathPrefix, value: {{ $base }}/webhooks/}}]
      backendRefs: [{name: {{ $hooks }}, port: 7083}]
    {{- end }}
    - matches: [{path: {type: PathPrefix, value: {{ $base | default "/" }}}}]
      backendRefs: [{name: {{ $name }}, port: {{ $.Values.service.port }}}]
{{- if (.backendTLS).enabled }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $ "search") | nindent 4 }}
spec:
  targetRefs: [{group: "", kind: Service, name: {{ $name }}, sectionName: http}]
  validation:
    hostname: {{ include "automatosx.host" $ }}
    {{- with .backendTLS.caConfigMap }}
    caCertificateRefs: [{group: "", kind: ConfigMap, name: {{ quote . }}}]
    {{- else }}
    wellKnownCACertificates: System
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
