{{/* Validation that the schema cannot express. Each message names the offending value. */}}
{{- define "automatosx.check" -}}
{{- $config := .Values.config }}
{{- $quorum := include "automatosx.quorum" . }}
{{- if and (dig "coordination" "backend" "" $config) (ne .Values.mode "cluster") }}
{{- fail "\n\nconfig.coordination.backend needs mode: cluster\n" }}
{{- end }}
{{- if $quorum }}
{{- if or (lt (int .Values.coordinator.replicas) 3) (not .Values.coordinator.persistence.enabled) }}
{{- fail "\n\na quorum needs coordinator.replicas: 3 or 5, and coordinator.persistence.enabled: true\n" }}
{{- end }}
{{- if dig "coordination" "endpoints" "" $config }}
{{- fail "\n\nremove config.coordination.endpoints: the chart sets the quorum's endpoints automatically\n" }}
{{- end }}
{{- if not (or .Values.certificates.cluster.existingSecret .Values.secrets.coordination.password
      (dig "cluster" "ca_file" "" $config) (dig "coordination" "password_file" "" $config)) }}
{{- fail "\n\na quorum needs certificates.cluster or secrets.coordination.password\n" }}
{{- end }}
{{- end }}
{{- if eq .Values.mode "cluster" }}
{{- range $section, $key := dict "changes" "bootstrap" "coordination" "endpoints" "store" "url" }}
{{- if not (or (dig $section $key "" $config) (and $quorum (eq $section "coordination"))) }}
{{- $what := get (dict "changes" "the Kafka brokers, such as kafka:9092"
      "coordination" "the etcd endpoints, such as [http://etcd:2379]"
      "store" "the bucket, such as s3://code-search") $section }}
{{- fail (printf "\n\nmode: cluster needs config.%s.%s: %s\nSee examples/cluster.yaml in the chart for a complete example.\n" $section $key $what) }}
{{- end }}
{{- end }}
{{- range $role := list "query" "indexer" }}
{{- with (index $.Values $role).autoscaling }}
{{- if and .enabled (gt (int .minReplicas) (int .maxReplicas)) }}
{{- fail (printf "\n\n%s.autoscaling.minReplicas is %d, which exceeds maxReplicas, %d\n" $role (int .minReplicas) (int .maxReplicas)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- include "automatosx.checkSignIn" . }}
{{- if and .Values.ingress.enabled .Values.ingress.extraHosts (not .Values.ingress.host) }}
{{- fail "\n\ningress.extraHosts needs ingress.host\n" }}
{{- end }}
{{- range $name := list "ingress" "gateway" }}
{{- $route := get $.Values $name }}
{{- if and $route.enabled $route.path (ne (trimSuffix "/" ($route.path | default "")) (include "automatosx.basePath" $)) }}
{{- fail (printf "\n\n%s.path needs config.access.url with the same path, such as https://tools.example.org%s\n" $name $route.path) }}
{{- end }}
{{- end }}
{{- if .Values.gateway.enabled }}
{{- if not .Values.gateway.parentRefs }}
{{- fail "\n\ngateway.enabled needs gateway.parentRefs: the gateways to attach to, such as [{name: public}]\n" }}
{{- end }}
{{- if and (.Values.gateway.backendTLS).enabled (not .Values.certificates.query.existingSecret) }}
{{- fail "\n\ngateway.backendTLS needs certificates.query: without a certificate, the pods serve plain HTTP\n" }}
{{- end }}
{{- end }}
{{- $policy := .Values.networkPolicy }}
{{- if and $policy.enabled (not $policy.monitoring) (or .Values.metrics.serviceMonitor.enabled .Values.metrics.annotations) }}
{{- if $policy.clients }}
{{- fail "\n\nnetworkPolicy.clients also blocks Prometheus: add Prometheus to networkPolicy.monitoring\n" }}
{{- else if include "automatosx.signIn" . }}
{{- fail "\n\nsignIn restricts access to metrics: add Prometheus to networkPolicy.monitoring\n" }}
{{- end }}
{{- end }}
{{- range $section, $keys := .Values.secrets }}
{{- range $key, $given := $keys }}
{{- if and $given (not $given.value) (not (and $given.existingSecret $given.key)) }}
{{- fail (printf "\n\nsecrets.%s.%s needs existingSecret and key, or value\n" $section $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
