{{- /*
Before the members close their plain HTTP ports, this job changes the peer URLs that etcd has stored. If the job fails, Helm
leaves the members as they are. The etcd image has no shell, so each command is a container.
*/}}
{{- if and (eq .Values.tls "required") (eq (include "etcd.installedMode" .) "migrating") }}
{{- $name := .Release.Name }}
{{- $endpoints := list }}
{{- $commands := list }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $name . }}
{{- $endpoints = append $endpoints (printf "https://%s.%s-members:2379" $pod $name) }}
{{- /* etcd derives the ID of a founding member from its first peer URL and the cluster token. */}}
{{- $id := print (include "etcd.plainPeerUrl" (list $name $pod)) $name | sha1sum | trunc 16 }}
{{- $url := include "etcd.tlsPeerUrl" (list $name $pod) }}
{{- $commands = append $commands (list "member" "update" $id (print "--peer-urls=" $url)) }}
{{- end }}
{{- /* The first check proves that every member already listens with TLS. */}}
{{- $health := list "endpoint" "health" }}
{{- $commands = append (prepend $commands $health) $health }}
{{- $labels := dict "app.kubernetes.io/name" "etcd-migration" "app.kubernetes.io/instance" $name }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-migration
  labels: {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 4
  template:
    metadata:
      labels: {{- toYaml $labels | nindent 8 }}
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      volumes:
        - name: certificates
          secret: {secretName: {{ $name }}-client, defaultMode: 0440}
      initContainers:
        {{- range $step, $command := $commands }}
        {{- if eq (add1 $step) (len $commands) }}
      containers:
        {{- end }}
        - name: step-{{ $step }}
          image: {{ $.Values.image }}
          command: [/usr/local/bin/etcdctl]
          args: {{ toJson $command }}
          env:
            - {name: ETCDCTL_ENDPOINTS, value: {{ join "," $endpoints | quote }}}
            {{- include "etcd.etcdctlEnv" . | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: certificates, mountPath: /etc/etcd, readOnly: true}
        {{- end }}
{{- end }}
