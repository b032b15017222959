{{/* The settings that ingress controllers need. `ingress.controller` selects them. */}}

{{/* The ingress controller, or empty. It is not derived from `className`, because several controllers use `nginx`. */}}
{{- define "automatosx.controller" -}}
{{ if .Values.ingress.enabled }}{{ .Values.ingress.controller | default "" }}{{ end }}
{{- end }}

{{/*
The service that receives webhooks. They always use plain HTTP, and controllers apply a service's annotations to all of
its ports. With a controller, `mode: standalone` therefore has a separate service for webhooks.
*/}}
{{- define "automatosx.webhookService" -}}
{{- if eq .Values.mode "cluster" }}{{ include "automatosx.workload" (list . "ingest") }}
{{- else if include "automatosx.controller" . }}{{ include "automatosx.workload" (list . "webhooks") }}
{{- else }}{{ include "automatosx.fullname" . }}
{{- end }}
{{- end }}

{{/* The path of `config.access.url` without a final slash, such as `/code`, or empty. */}}
{{- define "automatosx.basePath" -}}
{{ (dig "access" "url" "" .Values.config | default "" | trim | urlParse).path | trimSuffix "/" }}
{{- end }}

{{/* The controller's annotations for the Ingress, as YAML. */}}
{{- define "automatosx.ingressAnnotations" -}}
{{- $controller := include "automatosx.controller" . }}
{{- if eq $controller "ingress-nginx" }}
{{- /* The default is 1 MB. A webhook has up to 8 MiB, and a plugin up to 64 MiB. */}}
nginx.ingress.kubernetes.io/proxy-body-size: 64m
{{- if .Values.certificates.query.existingSecret }}
nginx.ingress.kubernetes.io/backend-protocol: HTTPS
{{- end }}
{{- else if eq $controller "alb" }}
{{- /* The default path is `/`, which requires sign-in. The default target type needs a node port. */}}
alb.ingress.kubernetes.io/healthcheck-path: /readyz
alb.ingress.kubernetes.io/target-type: ip
{{- end }}
{{- end }}

{{/* The controller's annotations for the search service, as YAML. */}}
{{- define "automatosx.serviceAnnotations" -}}
{{- $controller := include "automatosx.controller" . }}
{{- if .Values.certificates.query.existingSecret }}
{{- if eq $controller "traefik" }}
traefik.ingress.kubernetes.io/service.serversscheme: https
traefik.ingress.kubernetes.io/service.serverstransport: {{ .Release.Namespace }}-{{ include "automatosx.fullname" . }}@kubernetescrd
{{- else if eq $controller "alb" }}
alb.ingress.kubernetes.io/backend-protocol: HTTPS
alb.ingress.kubernetes.io/healthcheck-protocol: HTTPS
{{- end }}
{{- end }}
{{- end }}

{{/* An Ingress. Takes a dict with `root`, `name`, `annotations`, `tlsSecret`, and the booleans `search` and `webhooks`. */}}
{{- define "automatosx.ingress" -}}
{{- $root := .root }}{{ $ingress := $root.Values.ingress }}
{{- $hosts := prepend ($ingress.extraHosts | default list) ($ingress.host | default "") | uniq -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .name }}
  namespace: {{ $root.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $root "search") | nindent 4 }}
  {{- with .annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .tlsSecret }}
  {{- $_ := required "ingress.tlsSecret needs ingress.host" $ingress.host }}
  tls: [{secretName: {{ . }}, hosts: {{ toJson $hosts }}}]
  {{- end }}
  rules:
    {{- range $hosts }}
    - http:
        paths:
          {{- if $.webhooks }}
          - {path: {{ include "automatosx.basePath" $root }}/webhooks/, pathType: Prefix, backend: {service: {name: {{ include "automatosx.webhookService" $root }}, port: {number: 7083}}}}
          {{- end }}
          {{- if $.search }}
          - {path: {{ include "automatosx.basePath" $root | default "/" }}, pathType: Prefix, backend: {service: {name: {{ include "automatosx.fullname" $root }}, port: {name: http}}}}
          {{- end }}
      {{- with . }}
      host: {{ . | quote }}
      {{- end }}
    {{- end }}
{{- end }}
