{{/* The pods of a role. */}}

{{/*
A role's settings as YAML: `pods`, overridden by the role's own settings. Lists are concatenated. Takes a list of
context and role.
*/}}
{{- define "automatosx.settings" -}}
{{- $root := index . 0 }}{{ $common := $root.Values.pods }}{{ $own := index $root.Values (index . 1) }}
{{- $all := mergeOverwrite (deepCopy $common) (deepCopy $own) }}
{{- range $name := list "env" "envFrom" "volumes" "volumeMounts" "initContainers" "containers" "tolerations" "hostAliases" }}
{{- $_ := set $all $name (concat (get $common $name | default list) (get $own $name | default list)) }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{/* Environment variables from Secrets. The webhook and OIDC secrets go only to the roles that use them. */}}
{{- define "automatosx.secretEnv" -}}
{{- $root := index . 0 }}{{ $role := index . 1 }}
{{- if $root.Values.adminToken.enabled }}
{{- range list "AX_CLUSTER__ADMIN_TOKEN" "AX_TOKEN" }}
- name: {{ . }}
  valueFrom: {secretKeyRef: { {{- include "automatosx.adminToken" $root -}} }}
{{- end }}
{{- end }}
{{- $only := dict "ingest" "ingest" "oidc" "query" "monitors" "query" "models" "query" }}
{{- range $section, $keys := $root.Values.secrets }}
{{- range $key, $given := $keys }}
{{- if and $given (has $role (list (get $only $section | default $role) "standalone")) }}
- name: AX_{{ upper $section }}__{{ upper $key }}
  valueFrom:
    secretKeyRef:
      name: {{ $given.existingSecret | default (printf "%s-secrets" (include "automatosx.fullname" $root)) }}
      key: {{ and $given.existingSecret $given.key | default (printf "%s.%s" $section $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The termination grace period in seconds. It covers `drain_ms`, during which a role keeps serving after SIGTERM. */}}
{{- define "automatosx.grace" -}}
{{- $drain := 10000 }}
{{- with .Values.config.query }}{{ if hasKey . "drain_ms" }}{{ $drain = int64 .drain_ms }}{{ end }}{{ end }}
{{- max 30 (add 20 (div $drain 1000)) }}
{{- end }}

{{/* A probe. Takes a dict with `path`, `scheme`, `defaults`, and the overrides from the values in `over`. */}}
{{- define "automatosx.probe" -}}
{{- $get := dict "path" .path "port" "http" }}
{{- if eq .scheme "https" }}{{ $_ := set $get "scheme" "HTTPS" }}{{ end }}
{{- $probe := merge (.over | default dict | deepCopy) (dict "httpGet" $get) .defaults }}
{{- if or $probe.exec $probe.tcpSocket $probe.grpc }}{{ $_ := unset $probe "httpGet" }}{{ end }}
{{- toYaml $probe }}
{{- end }}

{{/* The fields of a pod spec that roles and hooks share. Takes the pod's settings. */}}
{{- define "automatosx.placement" -}}
{{- range $name, $value := pick . "priorityClassName" "runtimeClassName" "nodeSelector" "tolerations" "affinity" "hostAliases" "dnsConfig" }}
{{- with $value }}
{{ toYaml (dict $name .) }}
{{- end }}
{{- end }}
{{- end }}

{{/* A role's pod template. Takes a list of context and role. */}}
{{- define "automatosx.pod" -}}
{{- $root := index . 0 }}{{ $role := index . 1 }}{{ $values := $root.Values }}
{{- $own := include "automatosx.settings" . | fromYaml }}
{{- $name := include "automatosx.workload" . }}
{{- $answers := has $role (list "query" "standalone") }}
{{- $reads := has $role (list "ingest" "standalone") }}
{{- $tokens := and $reads (include "automatosx.connectionTokens" $root | trim) }}
{{- $permissions := and $answers (include "automatosx.permissions" $root) }}
{{- $codeHosts := and $answers (include "automatosx.codeHostSecrets" $root | trim) }}
{{- $metricsApart := and $answers (include "automatosx.signIn" $root) }}
{{- $votes := and (eq $role "coordinator") (include "automatosx.quorum" $root) }}
{{- $scheme := ternary (include "automatosx.scheme" $root) "http" $answers }}
{{- $trusted := list }}
{{- if and (eq $scheme "https") $values.certificates.query.ca }}{{ $trusted = append $trusted "/etc/automatosx/certificates/query" }}{{ end }}
{{- if ($values.certificates.store).existingSecret }}{{ $trusted = append $trusted "/etc/automatosx/certificates/store" }}{{ end }}
{{- $resources := $own.resources | default dict }}
{{- if and $own.persistence.reserve (not $own.persistence.enabled) (not $own.persistence.existingClaim) }}
{{- $resources = merge $resources (dict "requests" (dict "ephemeral-storage" $own.persistence.size)) }}
{{- end }}
{{- $host := include "automatosx.host" $root -}}
metadata:
  labels:
    {{- /* Omit the chart version: it is irrelevant to the pods, and changing it would restart them. */}}
    {{- include "automatosx.selector" . | nindent 4 }}
    {{- with $values.labels }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- with $own.labels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    {{- /* A change to the configuration or secrets triggers a rolling restart. */}}
    checksum/config: {{ include "automatosx.config" $root | sha256sum }}
    checksum/secrets: {{ toJson $values.secrets | sha256sum }}
    {{- if and $reads $values.connections }}
    checksum/connections: {{ include "automatosx.connections" $root | sha256sum }}
    {{- end }}
    {{- with $permissions }}
    checksum/permissions: {{ sha256sum . }}
    {{- end }}
    {{- if $values.metrics.annotations }}
    prometheus.io/scrape: "true"
    prometheus.io/port: {{ if $metricsApart }}"7087"{{ else }}{{ include "automatosx.port" $role | quote }}{{ end }}
    prometheus.io/path: /metrics
    prometheus.io/scheme: {{ if $metricsApart }}http{{ else }}{{ $scheme }}{{ end }}
    {{- end }}
    {{- with $own.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ include "automatosx.serviceAccount" . }}
  automountServiceAccountToken: false
  {{- /* Otherwise, a service named `ax` would inject variables with the same prefix as configuration variables. */}}
  enableServiceLinks: false
  {{- if eq $scheme "https" }}
  {{- /* `kubectl exec … ax` connects to its own pod, ready or not, using the name in the certificate. */}}
  {{- $alias := dict "ip" (ternary "::1" "127.0.0.1" $values.ipv6) "hostnames" (list $host) }}
  {{- $_ := set $own "hostAliases" (prepend ($own.hostAliases | default list) $alias) }}
  {{- end }}
  {{- with $own.securityContext }}
  securityContext: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . }}
    {{- end }}
  {{- end }}
  terminationGracePeriodSeconds: {{ ternary (include "automatosx.grace" $root | int) 30 $answers }}
  {{- with include "automatosx.placement" $own | trim }}{{ . | nindent 2 }}{{ end }}
  {{- if and $own.topologySpreadConstraints (ne $role "standalone") }}
  topologySpreadConstraints:
    {{- range $own.topologySpreadConstraints }}
    {{- $selector := dict "matchLabels" (include "automatosx.selector" (list $root $role) | fromYaml) }}
    - {{ merge (deepCopy .) (dict "labelSelector" $selector) | toYaml | nindent 6 | trim }}
    {{- end }}
  {{- end }}
  {{- with $own.initContainers }}
  initContainers: {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: ax
      image: {{ include "automatosx.image" $root }}
      imagePullPolicy: {{ $values.image.pullPolicy }}
      args: [{{ ternary "serve" $role (eq $role "standalone") }}]
      env:
        - name: AX_CONFIG
          value: /etc/automatosx/config/ax.toml
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: AX_CLUSTER__NODE
          value: $(POD_NAME)
        {{- /* Kubernetes 1.35 and later copy this label from the node. Without the label, the zone is empty. */}}
        - name: AX_CLUSTER__ZONE
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        {{- if $votes }}
        - name: AX_COORDINATION__ADVERTISE
          value: {{ include "automatosx.member" (list $root "$(POD_NAME)") }}
        {{- end }}
        {{- if eq $role "query" }}
        {{- /* A pod IP is correct immediately after a pod moves, whereas a DNS name may be cached. */}}
        - name: POD_IP
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        - name: AX_QUERY__ADVERTISE
          value: http://{{ ternary "[$(POD_IP)]" "$(POD_IP)" $values.ipv6 }}:7081
        {{- end }}
        {{- if eq $scheme "https" }}
        - {name: AX_SERVER, value: "https://{{ $host }}:7080"}
        {{- end }}
        {{- with $trusted }}
        {{- /* Setting only one of these variables would replace the system CAs. */}}
        - {name: SSL_CERT_FILE, value: /etc/ssl/certs/ca-certificates.crt}
        - {name: SSL_CERT_DIR, value: {{ join ":" . | quote }}}
        {{- end }}
        {{- with include "automatosx.secretEnv" . | trim }}{{ . | nindent 8 }}{{ end }}
        {{- with $own.env }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $own.envFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        - name: http
          containerPort: {{ include "automatosx.port" $role }}
        {{- if eq $role "query" }}
        - name: grpc
          containerPort: 7081
        {{- else if $votes }}
        - name: quorum
          containerPort: 7086
        {{- end }}
        {{- if $metricsApart }}
        - name: metrics
          containerPort: 7087
        {{- end }}
        {{- if and (eq $role "standalone") $values.secrets.ingest.webhook_secret }}
        - name: webhooks
          containerPort: 7083
        {{- end }}
      {{- /* Startup may need to read the volume first. After that, only a hung process is restarted, never one whose
             dependency is down. */}}
      startupProbe:
        {{- include "automatosx.probe" (dict "path" "/healthz" "scheme" $scheme "over" $own.probes.startup
              "defaults" (dict "periodSeconds" 2 "timeoutSeconds" 2 "failureThreshold" 300)) | nindent 8 }}
      readinessProbe:
        {{- include "automatosx.probe" (dict "path" "/readyz" "scheme" $scheme "over" $own.probes.readiness
              "defaults" (dict "periodSeconds" (ternary 2 5 $answers) "timeoutSeconds" 2 "failureThreshold" 2)) | nindent 8 }}
      livenessProbe:
        {{- include "automatosx.probe" (dict "path" "/healthz" "scheme" $scheme "over" $own.probes.liveness
              "defaults" (dict "periodSeconds" 10 "timeoutSeconds" 5 "failureThreshold" 6)) | nindent 8 }}
      {{- with $own.containerSecurityContext }}
      securityContext: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $own.lifecycle }}
      lifecycle: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $resources }}
      resources: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - {name: config, mountPath: /etc/automatosx/config, readOnly: true}
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
        {{- range $section, $given := $values.certificates }}
        {{- if $given.existingSecret }}
        - {name: certificates-{{ $section }}, mountPath: /etc/automatosx/certificates/{{ $section }}, readOnly: true}
        {{- end }}
        {{- end }}
        {{- if $codeHosts }}
        - {name: code-hosts, mountPath: /etc/automatosx/code-hosts, readOnly: true}
        {{- end }}
        {{- if $tokens }}
        - {name: connections, mountPath: /etc/automatosx/connections, readOnly: true}
        {{- end }}
        {{- if and $values.gitCredentials.existingSecret (has $role (list "ingest" "standalone")) }}
        - {name: git, mountPath: /etc/automatosx/git, readOnly: true}
        {{- end }}
        {{- with $own.volumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- with $own.containers }}{{ toYaml . | nindent 4 }}{{ end }}
  volumes:
    - name: config
      configMap: {name: {{ include "automatosx.fullname" $root }}}
    - name: tmp
      emptyDir: {}
    {{- range $section, $given := $values.certificates }}
    {{- if $given.existingSecret }}
    - name: certificates-{{ $section }}
      secret:
        secretName: {{ $given.existingSecret }}
        {{- if eq $section "store" }}
        {{- /* Every file in this directory is trusted, and the Secret may also contain the server's private key. */}}
        items: [{key: {{ $given.ca | default "ca.crt" | quote }}, path: ca.crt}]
        {{- end }}
    {{- end }}
    {{- end }}
    {{- with $codeHosts }}
    - name: code-hosts
      projected:
        sources: {{- . | nindent 10 }}
    {{- end }}
    {{- with $tokens }}
    - name: connections
      projected:
        sources: {{- . | nindent 10 }}
    {{- end }}
    {{- if and $values.gitCredentials.existingSecret (has $role (list "ingest" "standalone")) }}
    - name: git
      secret: {secretName: {{ $values.gitCredentials.existingSecret }}}
    {{- end }}
    {{- with include "automatosx.dataVolume" (list $root $role $own) | trim }}{{ . | nindent 4 }}{{ end }}
    {{- with $own.volumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{/*
The `data` volume, if the pod must declare it: an existing claim, an ephemeral claim, or the node's disk. A
StatefulSet's claims need no entry.
*/}}
{{- define "automatosx.dataVolume" -}}
{{- $role := index . 1 }}{{ $disk := (index . 2).persistence }}
{{- if $disk.existingClaim }}
- name: data
  persistentVolumeClaim: {claimName: {{ $disk.existingClaim }}}
{{- else if not $disk.enabled }}
- name: data
  emptyDir: {sizeLimit: {{ $disk.size }}}
{{- else if or (eq $role "indexer") (and (eq $role "coordinator") (not (include "automatosx.quorum" (index . 0)))) }}
- name: data
  ephemeral:
    volumeClaimTemplate:
      spec: {{- include "automatosx.claim" $disk | nindent 8 }}
{{- end }}
{{- end }}

{{/* A PersistentVolumeClaim spec. Takes `persistence`. */}}
{{- define "automatosx.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ . | quote }}
{{- end }}
resources: {requests: {storage: {{ .size }}}}
{{- end }}

{{- define "automatosx.serviceAccount" -}}
{{- $root := index . 0 }}
{{- with (index $root.Values (index . 1)).serviceAccount -}}
{{ if .name }}{{ .name }}{{ else if .create }}{{ include "automatosx.workload" $ }}{{ else }}default{{ end }}
{{- end }}
{{- end }}
