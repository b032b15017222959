{{- /*
A private CA signs one certificate for the members and one for AutomatosX. The CA's key is not stored, so nobody can issue
another certificate. Upgrades reuse the existing Secrets.
*/}}
{{- if ne .Values.tls "disabled" }}
{{- $name := .Release.Name }}
{{- $members := (lookup "v1" "Secret" .Release.Namespace (printf "%s-members" $name)).data }}
{{- $client := (lookup "v1" "Secret" .Release.Namespace (printf "%s-client" $name)).data }}
{{- if ne (empty $members) (empty $client) }}
{{- fail (printf "\n\nOne of the Secrets %s-members and %s-client is missing. %s\n" $name $name
      "Restore it, or replace both certificates as described in docs/guides/etcd.md.") }}
{{- end }}
{{- if not $members }}
{{- /* A member accepts a peer only if one of the names in the certificate resolves to the peer's IP address. */}}
{{- $hosts := list }}
{{- range until (int .Values.replicas) }}
{{- $hosts = append $hosts (printf "%s-%d.%s-members" $name . $name) }}
{{- end }}
{{- $hosts = concat $hosts (list $name (printf "%s.%s.svc" $name .Release.Namespace)) }}
{{- $days := 3650 }}
{{- $ca := genCA (printf "%s-ca" $name) $days }}
{{- $issued := genSignedCert $name nil $hosts $days $ca }}
{{- $members = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) }}
{{- $issued = genSignedCert (printf "%s-client" $name) nil nil $days $ca }}
{{- $client = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) }}
{{- end }}
{{- range $suffix, $data := dict "members" $members "client" $client }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-{{ $suffix }}
  labels: {app.kubernetes.io/name: etcd, app.kubernetes.io/instance: {{ $name }}}
  # Running pods of AutomatosX can then still connect after etcd is reinstalled.
  annotations: {helm.sh/resource-policy: keep}
type: kubernetes.io/tls
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
