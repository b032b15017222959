apiVersion: v1
kind: Pod
metadata:
  name: {{ include "automatosx.fullname" . }}-test
  namespace: {{ .Release.Namespace }}
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
  {{- include "automatosx.hookMetadata" (dict "root" . "component" "test" "annotations" $hook) | nindent 2 }}
spec:
  {{- include "automatosx.client" (dict "root" . "args" (list "status")) | nindent 2 }}
