{{/*
The settings of the jobs and the test as YAML: a part of `pods`, overridden by `hookPods`. Helm waits for
these pods, so they inherit nothing that could keep them from starting or finishing. That excludes sidecars, requests
to inject a sidecar, the roles' volumes and variables, and affinity to other pods.
*/}}
{{- define "automatosx.hookSettings" -}}
{{- $pods := deepCopy .Values.pods }}
{{- $all := pick $pods "priorityClassName" "runtimeClassName" "nodeSelector" "tolerations" "dnsConfig" "hostAliases" }}
{{- $_ := set $all "affinity" (pick ($pods.affinity | default dict) "nodeAffinity") }}
{{- range $field := list "labels" "annotations" }}
{{- $kept := dict }}
{{- range $key, $value := get $pods $field | default dict }}
{{- if not (and (regexMatch "inject|^dapr[.]io/enabled$" $key) (has (lower $value) (list "true" "enabled" "ingress"))) }}
{{- $_ := set $kept $key $value }}
{{- end }}
{{- end }}
{{- $_ := set $all $field $kept }}
{{- end }}
{{- mergeOverwrite $all (.Values.hookPods | default dict | deepCopy) | toYaml }}
{{- end }}

{{/* A hook pod's labels and annotations. Takes a dict with `root`, `component`, and the chart's own `annotations`. */}}
{{- define "automatosx.hookMetadata" -}}
{{- $own := include "automatosx.hookSettings" .root | fromYaml }}
{{- $component := list .root .component }}
{{- /* The network policies select pods by the selector labels, so those take precedence. */ -}}
labels:
  {{- mergeOverwrite (include "automatosx.labels" $component | fromYaml) $own.labels
        (include "automatosx.selector" $component | fromYaml) | toYaml | nindent 2 }}
{{- with mergeOverwrite $own.annotations (.annotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/*
The spec of a pod that runs a client command against this release. Takes a dict with `root`, `args`, and an optional
`volume`, which is mounted at /etc/automatosx/ under the name of its `component`.
*/}}
{{- define "automatosx.client" -}}
{{- $root := .root }}{{ $pods := $root.Values.pods }}
{{- $own := include "automatosx.hookSettings" $root | fromYaml }}
restartPolicy: {{ ternary "OnFailure" "Never" (hasKey . "volume") }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml $pods.securityContext | nindent 2 }}
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- include "automatosx.placement" $own }}
containers:
  - name: ax
    image: {{ include "automatosx.image" $root }}
    imagePullPolicy: {{ $root.Values.image.pullPolicy }}
    args: {{ toJson .args }}
    env:
      - name: AX_SERVER
        value: {{ include "automatosx.server" $root }}
      {{- if $root.Values.adminToken.enabled }}
      - name: AX_TOKEN
        valueFrom: {secretKeyRef: { {{- include "automatosx.adminToken" $root -}} }}
      {{- end }}
      {{- with $root.Values.certificates.query }}
      {{- if and .existingSecret .ca }}
      - name: SSL_CERT_FILE
        value: /etc/automatosx/certificates/{{ .ca }}
      {{- end }}
      {{- end }}
      {{- with $own.env }}{{ toYaml . | nindent 6 }}{{ end }}
    securityContext: {{- toYaml $pods.containerSecurityContext | nindent 6 }}
    resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 256Mi}}
    volumeMounts:
      {{- if .volume }}
      - {name: {{ .component }}, mountPath: /etc/automatosx/{{ .component }}, readOnly: true}
      {{- end }}
      {{- if $root.Values.certificates.query.existingSecret }}
      - {name: certificates, mountPath: /etc/automatosx/certificates, readOnly: true}
      {{- end }}
      {{- with $own.volumeMounts }}{{ toYaml . | nindent 6 }}{{ end }}
volumes:
  {{- if .volume }}
  - name: {{ .component }}
    {{- toYaml .volume | nindent 4 }}
  {{- end }}
  {{- with $root.Values.certificates.query.existingSecret }}
  - name: certificates
    secret: {secretName: {{ . }}}
  {{- end }}
  {{- with $own.volumes }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
