{{/* The URLs at which the other members reach a member. Each takes a list of the release name and the pod name. */}}
{{- define "etcd.plainPeerUrl" }}http://{{ index . 1 }}.{{ index . 0 }}-members:2380{{ end }}
{{- define "etcd.tlsPeerUrl" }}https://{{ index . 1 }}.{{ index . 0 }}-members:2382{{ end }}

{{- define "etcd.etcdctlEnv" -}}
- {name: ETCDCTL_CACERT, value: /etc/etcd/ca.crt}
- {name: ETCDCTL_CERT, value: /etc/etcd/tls.crt}
- {name: ETCDCTL_KEY, value: /etc/etcd/tls.key}
{{- end }}

{{/* The value of `tls` that the existing etcd uses. Empty for a new installation. */}}
{{- define "etcd.installedMode" }}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- with lookup "apps/v1" "StatefulSet" $namespace $name }}
{{- dig "metadata" "annotations" "automatosx/etcd-tls" "disabled" . }}
{{- else }}
{{- /* Volumes and certificates outlive `helm uninstall`. A volume without certificates is from an etcd without TLS. */}}
{{- if and (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-0" $name))
      (not (lookup "v1" "Secret" $namespace (printf "%s-members" $name))) }}disabled{{ end }}
{{- end }}
{{- end }}

{{/* etcd stores the peer URLs with its data, so some changes of `tls` would leave the members unable to reach each other. */}}
{{- define "etcd.checkMode" }}
{{- $mode := .Values.tls }}
{{- $installed := include "etcd.installedMode" . }}
{{- if not (has $mode (list "required" "migrating" "disabled")) }}
{{- fail (printf "\n\ntls must be required, migrating or disabled, not %v\n" $mode) }}
{{- else if and (eq $installed "disabled") (eq $mode "required") }}
{{- fail (print "\n\nThe existing etcd does not use TLS, and has not been changed. Apply once with `tls` set to \"migrating\", "
      "and then with \"required\". In the Terraform examples, the variable is `etcd_tls`. See docs/guides/etcd.md.\n") }}
{{- else if and (eq $installed "required") (ne $mode "required") }}
{{- fail (printf "\n\nThe existing etcd requires TLS, and cannot go back to %q. Set `tls` to \"required\".\n" $mode) }}
{{- end }}
{{- end }}
