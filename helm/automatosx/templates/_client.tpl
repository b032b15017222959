{{/*
The spec of a pod that runs a client command against this release. Takes a dict with `root`, `args`, and an optional
`configMap`, which is mounted at /etc/automatosx/repositories.
*/}}
{{- define "automatosx.client" -}}
{{- $root := .root }}{{ $pods := $root.Values.pods }}
restartPolicy: {{ ternary "OnFailure" "Never" (hasKey . "configMap") }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml $pods.securityContext | nindent 2 }}
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- with $pods.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $pods.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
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
    securityContext: {{- toYaml $pods.containerSecurityContext | nindent 6 }}
    resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 256Mi}}
    volumeMounts:
      {{- with .configMap }}
      - {name: repositories, mountPath: /etc/automatosx/repositories, readOnly: true}
      {{- end }}
      {{- if $root.Values.certificates.query.existingSecret }}
      - {name: certificates, mountPath: /etc/automatosx/certificates, readOnly: true}
      {{- end }}
volumes:
  {{- with .configMap }}
  - name: repositories
    configMap: {name: {{ . }}}
  {{- end }}
  {{- with $root.Values.certificates.query.existingSecret }}
  - name: certificates
    secret: {secretName: {{ . }}}
  {{- end }}
{{- end }}
