{{- /*
Members find one another by the names of their pods. One that lost its volume cannot come back by itself: docs/guides/etcd.md
says what to do.
*/}}
{{- $name := .Release.Name }}
{{- include "etcd.checkMode" . }}
{{- $tls := ne .Values.tls "disabled" }}
{{- $plain := ne .Values.tls "required" }}
{{- /* etcd can serve clients with and without TLS on one port, but needs a second port to do that for peers. */}}
{{- $clientUrls := list }}
{{- $peerUrls := list }}
{{- $peerPorts := list }}
{{- if $plain }}
{{- $clientUrls = append $clientUrls "http://0.0.0.0:2379" }}
{{- $peerUrls = append $peerUrls "http://0.0.0.0:2380" }}
{{- $peerPorts = append $peerPorts (dict "name" "peer" "port" 2380) }}
{{- end }}
{{- if $tls }}
{{- $clientUrls = append $clientUrls "https://0.0.0.0:2379" }}
{{- $peerUrls = append $peerUrls "https://0.0.0.0:2382" }}
{{- $peerPorts = append $peerPorts (dict "name" "peer-tls" "port" 2382) }}
{{- end }}
{{- $peerUrl := ternary "etcd.plainPeerUrl" "etcd.tlsPeerUrl" $plain }}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $name . }}
{{- $members = append $members (printf "%s=%s" $pod (include $peerUrl (list $name $pod))) }}
{{- end }}
{{- $ports := list (dict "port" 2379) }}
{{- range $peerPorts }}{{ $ports = append $ports (pick . "port") }}{{ end }}
{{- /* The kubelet has no client certificate, so its probes use a port that serves only health and metrics. */}}
{{- $probePort := ternary "health" "client" $tls }}
{{- $labels := dict "app.kubernetes.io/name" "etcd" "app.kubernetes.io/instance" $name }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector: {{- toYaml $labels | nindent 4 }}
  ports: [{name: client, port: 2379}]
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-members
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  clusterIP: None
  # None is ready before it has found a majority.
  publishNotReadyAddresses: true
  selector: {{- toYaml $labels | nindent 4 }}
  ports: {{ toJson $peerPorts }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
  annotations: {automatosx/etcd-tls: {{ .Values.tls }}}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-members
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml $labels | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- toYaml $labels | nindent 14 }}
        {{- end }}
      containers:
        - name: etcd
          image: {{ .Values.image }}
          command: [/usr/local/bin/etcd]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/data/etcd
            - --listen-client-urls={{ join "," $clientUrls }}
            - --advertise-client-urls={{ ternary "https" "http" $tls }}://$(POD_NAME).{{ $name }}-members:2379
            - --listen-peer-urls={{ join "," $peerUrls }}
            - --initial-advertise-peer-urls={{ include $peerUrl (list $name "$(POD_NAME)") }}
            - --initial-cluster={{ join "," $members }}
            - --initial-cluster-token={{ $name }}
            {{- if $tls }}
            - --listen-metrics-urls=http://0.0.0.0:2381
            {{- range list "" "peer-" }}
            - --{{ . }}cert-file=/etc/etcd/tls.crt
            - --{{ . }}key-file=/etc/etcd/tls.key
            - --{{ . }}trusted-ca-file=/etc/etcd/ca.crt
            - --{{ . }}client-cert-auth
            {{- end }}
            - --peer-cert-allowed-cn={{ $name }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- if $tls }}
            # These settings let `kubectl exec … etcdctl` work without flags.
            - {name: ETCDCTL_ENDPOINTS, value: "https://$(POD_NAME).{{ $name }}-members:2379"}
            {{- include "etcd.etcdctlEnv" . | nindent 12 }}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            {{- range $peerPorts }}
            - {name: {{ .name }}, containerPort: {{ .port }}}
            {{- end }}
            {{- if $tls }}
            - {name: health, containerPort: 2381}
            {{- end }}
          readinessProbe:
            httpGet: {path: /health, port: {{ $probePort }}}
            periodSeconds: 5
          # The state of this member alone: a restart does not bring a majority back.
          livenessProbe:
            httpGet: {path: "/health?serializable=true", port: {{ $probePort }}}
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- if $tls }}
            - {name: certificates, mountPath: /etc/etcd, readOnly: true}
      volumes:
        - name: certificates
          secret: {secretName: {{ $name }}-members, defaultMode: 0440}
            {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.storage }}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
---
# Only members, AutomatosX and the migration job may connect. Not every Kubernetes cluster enforces this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 2379}]
      from:
        - podSelector: {matchLabels: {app.kubernetes.io/name: automatosx}}
        {{- if eq .Values.tls "migrating" }}
        - podSelector: {matchLabels: {app.kubernetes.io/name: etcd-migration, app.kubernetes.io/instance: {{ $name }}}}
        {{- end }}
    - ports: {{ toJson $ports }}
      from: [{podSelector: {matchLabels: {{ toJson $labels }}}}]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - ports: {{ toJson $ports }}
      to: [{podSelector: {matchLabels: {{ toJson $labels }}}}]
