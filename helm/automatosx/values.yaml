# -- `standalone`: one pod of `ax serve` with a volume, which needs nothing else. `cluster`: the roles apart, on your own
# Kafka, etcd and object store.
mode: standalone

# -- Who gets in. `oidc`: people sign in at a provider. `proxy`: an authenticating proxy says who they are. `keys`: only API
# keys and the admin token. `none`: whoever reaches the service reads all code. A new cluster needs one; otherwise empty
# is `none`
signIn: ""

image:
  # -- Where you pushed what `make image` built. The chart of a release names the image of that release
  repository: ghcr.io/automatosx/automatosx
  # -- The chart's `appVersion` if empty
  tag: ""
  # -- As in `sha256:…`; counts instead of the tag
  digest: ""
  pullPolicy: IfNotPresent
  # -- Names of secrets
  pullSecrets: []

# -- Settings of `ax`, by the sections and keys of `docs/configuration.md`, as in `{query: {timeout_ms: 5000}}`.
# `mode: cluster` needs `changes.bootstrap`, `coordination.endpoints` and `store.url`. With
# `coordination.backend: quorum` it needs no etcd and no endpoints.
config: {}

# -- Settings that are secret, by the same sections and keys. Each names a secret of yours, as in
# `access_key: {existingSecret: bucket, key: AWS_ACCESS_KEY_ID}`, or has the text itself: `access_key: {value: …}`.
secrets:
  # -- `access_key`, `secret_key`, `session_token`. Without them, the service accounts of the pods say who they are
  store: {}
  # -- `password` for Kafka
  changes: {}
  # -- `password` for etcd or the quorum
  coordination: {}
  # -- `webhook_secret`. With it, pushes may be announced at `/webhooks/`
  ingest: {}
  # -- `client_secret`. Only pods that answer searches get it
  oidc: {}

# -- What changes something, such as adding repositories, needs this token. With `signIn` it also reads everything,
# and has at least 20 characters.
adminToken:
  enabled: true
  # -- Name of a secret of yours. If empty the chart makes one, and keeps it over upgrades and `helm uninstall`. Name one
  # with Argo CD, which would make a new token at each synchronisation
  existingSecret: ""
  key: token

# -- Certificates, each from a secret of yours, as cert-manager makes them. `ca`, `certificate` and `key` are the names of the
# files in it; an empty one is not used.
certificates:
  # -- Mutual TLS between query nodes, which share a certificate for the DNS name `query.automatosx`. With a quorum it
  # needs `coordinator.automatosx`, too
  cluster: {existingSecret: "", ca: ca.crt, certificate: tls.crt, key: tls.key}
  # -- HTTPS for the search page and the API. The certificate has to be for the service, `NAME.NAMESPACE.svc`; `ca` is for the
  # chart's jobs and for `kubectl exec … ax`. Pods that answer searches then trust it beside the system's authorities
  query: {existingSecret: "", ca: "", certificate: tls.crt, key: tls.key}
  # -- Kafka. `config.changes.tls: true` uses TLS with the system's authorities
  changes: {existingSecret: "", ca: ca.crt, certificate: "", key: ""}
  # -- etcd
  coordination: {existingSecret: "", ca: ca.crt, certificate: "", key: ""}
  # -- Servers of remote repositories
  ingest: {existingSecret: "", ca: ca.crt}
  # -- The provider of `signIn: oidc`, and `codeHosts`
  access: {existingSecret: "", ca: ca.crt}
  # -- The collector of traces
  telemetry: {existingSecret: "", ca: ca.crt}

# -- API keys for programs, by name, as `ax keys generate NAME` prints them. They have only hashes. What is taken out is refused.
keys: {}

# -- Roles, and who reads what, by name, with the keys of docs/configuration.md, as in `{staff: {groups: [engineering],
# repositories: ["**"]}}`. With `signIn`, people read only what a grant or a code host gives them.
grants: {}

# -- Code hosts whose own permissions count, by name, as in `{github: {kind: github, client_id: Iv1.0123, client_secret:
# {existingSecret: github-app, key: secret}}}`. Only pods that answer searches get the secrets.
codeHosts: {}

# -- Repositories to keep, as in `[{source: "https://github.com/BurntSushi/ripgrep", branches: [master]}]`. `name` and
# `branches` may be left out. What is taken out of the list goes from the index; repositories that people added stay.
repositories: []

# -- The job that registers them after each installation, upgrade and rollback.
repositoriesJob:
  # -- Also with an empty list. It is needed only to take out the last repository with Argo CD, `helm template` or
  # `helm rollback`, which do not see what was there before
  always: false
  backoffLimit: 10
  activeDeadlineSeconds: 600

# -- Code hosts whose repositories are indexed, by name, with the keys of docs/connections.md, as in `{acme: {kind: github,
# orgs: [acme], token: {existingSecret: github, key: token}}}`. What is taken out goes, with its repositories.
connections: {}

# -- Passwords and tokens for repositories over HTTPS: a file with lines `https://user:token@host[/path]`, read at each fetch.
gitCredentials:
  existingSecret: ""
  key: credentials

service:
  type: ClusterIP
  port: 80
  annotations: {}

ingress:
  enabled: false
  className: ""
  annotations: {}
  # -- As in `search.example.org`
  host: ""
  # -- Name of the secret with the certificate for `host`
  tlsSecret: ""

# -- An HTTPRoute of the Gateway API.
gateway:
  enabled: false
  # -- Gateways to attach to, as in `[{name: public, namespace: gateways}]`
  parentRefs: []
  hostnames: []
  annotations: {}

# -- All that is not named here is denied, where the cluster's network enforces policies.
networkPolicy:
  enabled: true
  # -- Who may search and send webhooks, as in `[{namespaceSelector: {}}]`; everybody if empty. With
  # `signIn: proxy`, the proxy alone
  clients: []
  # -- Who may read metrics; without `signIn` also search, which then has the same port. If empty: nobody with `clients` or
  # `signIn`, otherwise every pod
  monitoring: []
  # -- Further rules for what pods may reach, in the form of a NetworkPolicy's `egress`
  egress: []

metrics:
  # -- Annotate pods with `prometheus.io/scrape` and the like
  annotations: false
  # -- For the Prometheus operator.
  serviceMonitor:
    enabled: false
    interval: 15s
    # -- As your Prometheus selects them, often `release: …`
    labels: {}
  # -- Alerts for the Prometheus operator. They cover all namespaces: enable them in only one release per Prometheus.
  prometheusRule:
    enabled: false
    labels: {}
  # -- Dashboards as ConfigMaps, which the sidecar of Grafana's chart loads.
  dashboards:
    enabled: false
    labels: {grafana_dashboard: "1"}
    annotations: {}

# -- Settings of all pods. Those of a role have the same names, and count instead; lists are joined.
pods:
  labels: {}
  annotations: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # -- Without a `labelSelector`, the pods of the same role are spread
  topologySpreadConstraints:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
    - {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  initContainers: []
  # -- Further containers
  containers: []
  # -- Fields of `startup`, `readiness` and `liveness` probes, as in `{startup: {failureThreshold: 600}}`
  probes: {}
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}

# -- `mode: standalone`. Also takes what `pods` has.
standalone:
  persistence:
    enabled: true
    # -- About three times the text to be searched
    size: 20Gi
    storageClass: ""
    # -- A claim of yours
    existingClaim: ""
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 4Gi}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Query nodes answer searches. Also takes what `pods` has.
query:
  replicas: 2
  persistence:
    enabled: true
    # -- Copies of segments, fetched again when they are lost. Four fifths are used
    size: 50Gi
    storageClass: ""
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 8Gi}
  # -- By CPU.
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 8
    # -- Percent of `resources.requests.cpu`
    cpu: 70
    # -- `behavior` of the autoscaler
    behavior: {}
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  # -- Needs to read the bucket only. Annotations give it a role of your cloud, as in `eks.amazonaws.com/role-arn`
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Indexers turn changes into segments. Also takes what `pods` has.
indexer:
  # -- More than `config.cluster.shards` are of no use
  replicas: 2
  persistence:
    # -- A volume as long as a pod lives; otherwise the disk of its host
    enabled: false
    size: 50Gi
    storageClass: ""
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 4Gi}
  # -- By CPU; also by lag with `prometheus`, which needs KEDA.
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 8
    cpu: 80
    behavior: {}
    # -- Address of a Prometheus that has the indexers' metrics, as in `http://prometheus.monitoring:9090`
    prometheus: ""
    # -- Changes that wait, for each indexer
    lag: 20000
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Ingest reads repositories. Also takes what `pods` has.
ingest:
  replicas: 1
  persistence:
    enabled: true
    # -- Clones of remote repositories
    size: 50Gi
    storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 4Gi}
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Coordinators assign shards and collect garbage; one leads. Also takes what `pods` has.
coordinator:
  replicas: 2
  persistence:
    enabled: false
    size: 3Gi # `ax snapshot verify` has two segments on it
    storageClass: ""
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Listen on IPv6, for clusters that have nothing else
ipv6: false
# -- Labels for all objects
labels: {}
fullnameOverride: ""
# -- Further objects, as YAML or as text with templates
extraObjects: []
# -- For charts that contain this one: not used here.
global: {}
