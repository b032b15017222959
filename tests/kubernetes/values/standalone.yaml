# Everything that is off by default, in `mode: standalone`.
image: {digest: "sha256:0000000000000000000000000000000000000000000000000000000000000000", pullSecrets: [registry]}
signIn: keys
grants: {open: {everybody: true, public: true}}
secrets: {ingest: {webhook_secret: {value: secret}}}
certificates:
  query: {existingSecret: page, ca: ca.crt}
  ingest: {existingSecret: git}
  telemetry: {existingSecret: collector}
repositories: [{source: "https://git.example.org/a"}]
gitCredentials: {existingSecret: git}
service: {type: LoadBalancer, annotations: {example.org/a: b}}
ingress: {enabled: true, className: nginx, annotations: {example.org/a: b}, host: search.example.org, tlsSecret: page}
gateway: {enabled: true, parentRefs: [{name: public}], hostnames: [search.example.org], annotations: {example.org/a: b}}
networkPolicy: {clients: [{namespaceSelector: {}}], monitoring: [{namespaceSelector: {}}], egress: [{ports: [{port: 8080}]}]}
metrics:
  annotations: true
  serviceMonitor: {enabled: true, labels: {release: prometheus}}
  prometheusRule: {enabled: true, labels: {release: prometheus}}
  dashboards: {enabled: true, annotations: {example.org/a: b}}
pods:
  labels: {a: b}
  annotations: {a: b}
  priorityClassName: high
  nodeSelector: {a: b}
  tolerations: [{key: a, operator: Exists}]
  affinity: {nodeAffinity: {}}
  env: [{name: A, value: b}]
  envFrom: [{secretRef: {name: a}}]
  volumes: [{name: a, emptyDir: {}}]
  volumeMounts: [{name: a, mountPath: /a}]
  initContainers: [{name: first, image: busybox}]
  containers: [{name: beside, image: busybox}]
  probes: {startup: {failureThreshold: 600}}
standalone: {persistence: {existingClaim: data}, serviceAccount: {annotations: {a: b}}}
labels: {team: platform}
extraObjects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
  - |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: {{ .Release.Name }}-b}
connections:
  acme:
    kind: gitlab
    url: https://git.example.org:8443
    groups: [acme/platform]
    token: {existingSecret: gitlab, key: token}
    exclude: {archived: true, larger_than_bytes: 2000000000, repos: ["**/old-*"]}
