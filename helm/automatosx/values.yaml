# -- `standalone`: a single `ax serve` pod with a volume and no dependencies. `cluster`: separate pods for each role, using
# your own Kafka, etcd and object store.
mode: standalone

# -- Authentication method. `oidc`: users sign in with an identity provider. `proxy`: an authenticating proxy identifies
# users. `keys`: only API keys and the admin token. `none`: anyone who can reach the service can read all code. Required for a
# new cluster; otherwise, empty means `none`
signIn: ""

image:
  # -- The repository that you pushed the `make image` output to. A released chart defaults to that release's image
  repository: ghcr.io/automatosx/automatosx
  # -- Defaults to the chart's `appVersion`
  tag: ""
  # -- For example, `sha256:…`. Overrides the tag
  digest: ""
  pullPolicy: IfNotPresent
  # -- Names of image pull secrets
  pullSecrets: []

# -- `ax` settings, using the sections and keys in `docs/reference/configuration.md`, such as `{query: {timeout_ms: 5000}}`. `mode:
# cluster` requires `changes.bootstrap`, `coordination.endpoints` and `store.url`. With `coordination.backend: quorum`,
# neither etcd nor endpoints are needed.
config: {}

# -- Secret settings, using the same sections and keys. Either reference an existing Secret, as in `access_key:
# {existingSecret: bucket, key: AWS_ACCESS_KEY_ID}`, or give the value inline: `access_key: {value: …}`.
secrets:
  # -- `access_key`, `secret_key`, `session_token`. If unset, pods authenticate with their service accounts
  store: {}
  # -- `password` for Kafka
  changes: {}
  # -- `password` for etcd or the quorum
  coordination: {}
  # -- `webhook_secret`. Enables push webhooks at `/webhooks/`
  ingest: {}
  # -- `client_secret`. Only pods that serve searches receive it
  oidc: {}
  # -- `smtp_password`. Only pods that serve searches receive it
  monitors: {}
  # -- `chat_key` and `embeddings_key`. Only pods that serve searches receive them
  models: {}

# -- Token required for write operations, such as adding repositories. With `signIn`, it also grants read access to
# everything, and must have at least 20 characters.
adminToken:
  enabled: true
  # -- Name of an existing Secret. If empty, the chart creates one that survives upgrades and `helm uninstall`. Set this with
  # Argo CD, which would otherwise generate a new token on every sync
  existingSecret: ""
  key: token

# -- Certificates, each from an existing Secret in cert-manager's format. `ca`, `certificate` and `key` are file names in the
# Secret. An empty name is ignored.
certificates:
  # -- Mutual TLS between query nodes, which share a certificate for the DNS name `query.automatosx`. With a quorum, the
  # certificate must also cover `coordinator.automatosx`
  cluster: {existingSecret: "", ca: ca.crt, certificate: tls.crt, key: tls.key}
  # -- HTTPS for the web UI and the API. The certificate must cover the service, `NAME.NAMESPACE.svc`. The chart's jobs and
  # `kubectl exec … ax` use `ca`. Pods that serve searches then trust it in addition to the system CAs
  query: {existingSecret: "", ca: "", certificate: tls.crt, key: tls.key}
  # -- Kafka. `config.changes.tls: true` enables TLS with the system CAs
  changes: {existingSecret: "", ca: ca.crt, certificate: "", key: ""}
  # -- etcd
  coordination: {existingSecret: "", ca: ca.crt, certificate: "", key: ""}
  # -- The object store. Pods trust this CA in addition to the system CAs, also for other servers
  store: {existingSecret: "", ca: ca.crt}
  # -- Git servers that host remote repositories
  ingest: {existingSecret: "", ca: ca.crt}
  # -- The identity provider for `signIn: oidc`, and `codeHosts`
  access: {existingSecret: "", ca: ca.crt}
  # -- The trace collector
  telemetry: {existingSecret: "", ca: ca.crt}

# -- API keys by name, as printed by `ax keys generate NAME`. Entries contain only hashes. Removing an entry revokes the key.
keys: {}

# -- Roles and read permissions by name, using the keys in docs/reference/configuration.md, such as `{staff: {groups: [engineering],
# repositories: ["**"]}}`. With `signIn`, users can read only the repositories that a grant or a code host allows.
grants: {}

# -- Code hosts whose permissions are enforced, by name, such as `{github: {kind: github, client_id: Iv1.0123, client_secret:
# {existingSecret: github-app, key: secret}}}`. Only pods that serve searches receive the secrets.
codeHosts: {}

# -- Repositories to index, such as `[{source: "https://github.com/BurntSushi/ripgrep", branches: [master]}]`. `name` and
# `branches` are optional. Removing an entry removes it from the index. Manually added repositories are not affected.
repositories: []

# -- The job that registers `repositories` after each install, upgrade and rollback.
repositoriesJob:
  # -- Run the job even if the list is empty. Only needed to remove the last repository with Argo CD, `helm template` or `helm
  # rollback`, which cannot see the previous state
  always: false
  backoffLimit: 10
  activeDeadlineSeconds: 600

# -- Monitors, using the keys in docs/guides/monitors.md, such as `[{name: old-api, query: legacy_charge, emails:
# [team@example.com]}]`. They see all repositories. Allow their targets in `config.monitors` and `networkPolicy.egress`.
monitors: []

# -- The job that saves `monitors`. It has the same settings as `repositoriesJob`.
monitorsJob:
  always: false
  backoffLimit: 10
  activeDeadlineSeconds: 600

# -- Code hosts to index repositories from, by name, using the keys in docs/guides/connections.md, such as `{acme: {kind: github,
# orgs: [acme], token: {existingSecret: github, key: token}}}`. Removing a connection also removes its repositories.
connections: {}

# -- Credentials for HTTPS repositories: a file of `https://user:token@host[/path]` lines, read on each fetch.
gitCredentials:
  existingSecret: ""
  key: credentials

service:
  type: ClusterIP
  port: 80
  # -- Defaults to `https` if an ingress or gateway routes to pods with `certificates.query`, unless `type` is `LoadBalancer`
  appProtocol: ""
  # -- CIDR ranges that may connect to a `LoadBalancer`. Empty allows everyone
  loadBalancerSourceRanges: []
  annotations: {}

ingress:
  enabled: false
  className: ""
  # -- `traefik`, `alb` or `ingress-nginx`. Adds the controller's settings for health checks, large requests and HTTPS to the
  # pods. See docs/guides/deploy/kubernetes.md
  controller: ""
  annotations: {}
  # -- For example, `search.example.org`
  host: ""
  # -- Additional host names with the same routes
  extraHosts: []
  # -- Sub-path, such as `/code`. It defaults to the path of `config.access.url`, and must match it
  path: ""
  # -- Name of the Secret with the certificate for `host` and `extraHosts`
  tlsSecret: ""

# -- A Gateway API HTTPRoute.
gateway:
  enabled: false
  # -- Gateways to attach to, as in `[{name: public, namespace: gateways}]`
  parentRefs: []
  hostnames: []
  # -- Sub-path, such as `/code`. It defaults to the path of `config.access.url`, and must match it
  path: ""
  annotations: {}
  # -- A BackendTLSPolicy, which makes the gateway use HTTPS for pods with `certificates.query`. Requires Gateway API 1.4.
  backendTLS:
    enabled: false
    # -- Name of a ConfigMap with the CA certificate in `ca.crt`. If empty, the gateway uses its system CAs
    caConfigMap: ""

# -- Denies all traffic that is not allowed here, if the cluster's network enforces policies.
networkPolicy:
  enabled: true
  # -- Peers allowed to search and send webhooks, such as `[{namespaceSelector: {}}]`. Empty allows everyone. With `signIn:
  # proxy`, list only the proxy
  clients: []
  # -- Peers allowed to read metrics. Without `signIn`, they can also search, because the port is shared. If empty, every pod
  # is allowed, unless `clients` or `signIn` is set, in which case none is
  monitoring: []
  # -- Additional egress rules, in the format of a NetworkPolicy's `egress`
  egress: []

metrics:
  # -- Add `prometheus.io/scrape` and related annotations to pods
  annotations: false
  # -- A ServiceMonitor for the Prometheus operator.
  serviceMonitor:
    enabled: false
    interval: 15s
    # -- Must not exceed `interval`. If empty, the default of Prometheus applies
    scrapeTimeout: ""
    # -- Labels that your Prometheus selects on, often `release: …`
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

# -- Settings for the pods of all roles. A role's settings of the same name override them, except that lists are
# concatenated. `hookPods` lists the settings that also apply to the jobs and the test.
pods:
  labels: {}
  annotations: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}
  runtimeClassName: ""
  hostAliases: []
  dnsConfig: {}
  # -- `lifecycle` of the `ax` container
  lifecycle: {}
  # -- `labelSelector` defaults to the pods of the same role
  topologySpreadConstraints:
    - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
    - {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  initContainers: []
  # -- Additional containers
  containers: []
  # -- Overrides for the `startup`, `readiness` and `liveness` probes, such as `{startup: {failureThreshold: 600}}`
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

# -- Overrides for the pods of the jobs and of `helm test`: `labels`, `annotations`, `priorityClassName`,
# `affinity`, `env`, `volumes` and `volumeMounts`. From `pods`, they inherit labels, annotations, security contexts, DNS
# settings, the priority and runtime classes, and node selection, but no requests to inject a sidecar.
hookPods: {}

# -- The pod for `mode: standalone`. Also accepts all `pods` settings.
standalone:
  persistence:
    enabled: true
    # -- About three times the size of the indexed text
    size: 20Gi
    storageClass: ""
    # -- Name of an existing PersistentVolumeClaim
    existingClaim: ""
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 4Gi}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Query nodes serve searches. Also accepts all `pods` settings.
query:
  replicas: 2
  persistence:
    enabled: true
    # -- Segment cache, which uses 80% of the volume. Shards that do not fit are read from the object store on demand
    size: 50Gi
    storageClass: ""
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 8Gi}
  # -- Autoscaling on CPU usage.
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 8
    # -- Percent of `resources.requests.cpu`
    cpu: 70
    # -- `behavior` of the autoscaler
    behavior: {}
  # -- For every role, `minAvailable` replaces `maxUnavailable` if you set it
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  # -- Reads the bucket, creates plugins and repaired segments in it, and deletes quarantined changes. Use annotations such as
  # `eks.amazonaws.com/role-arn` to attach a cloud role
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Indexers turn changes into segments. Also accepts all `pods` settings.
indexer:
  # -- Replicas beyond `config.cluster.shards` stay idle
  replicas: 2
  persistence:
    # -- Use an ephemeral volume with the pod's lifetime, instead of the node's disk
    enabled: false
    size: 50Gi
    # -- Without a volume, request `size` as `ephemeral-storage`, so that the pod is scheduled on a node with enough disk
    reserve: false
    storageClass: ""
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 4Gi}
  # -- Autoscaling on CPU usage, and also on lag if `prometheus` is set (requires KEDA).
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 8
    cpu: 80
    behavior: {}
    # -- URL of a Prometheus that scrapes the indexers, such as `http://prometheus.monitoring:9090`
    prometheus: ""
    # -- Target number of pending changes per indexer
    lag: 20000
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Ingest reads repositories. Also accepts all `pods` settings.
ingest:
  # -- With two or more, history stays available while one restarts
  replicas: 2
  persistence:
    enabled: true
    # -- Clones of remote repositories. Each repository is on two volumes
    size: 50Gi
    storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 4Gi}
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Coordinators assign shards and collect garbage. One is the leader. Also accepts all `pods` settings.
coordinator:
  replicas: 2
  persistence:
    enabled: false
    size: 3Gi # `ax snapshot verify` stores two segments here
    storageClass: ""
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  podDisruptionBudget: {enabled: true, maxUnavailable: 1}
  serviceAccount: {create: true, name: "", annotations: {}}

# -- Listen on IPv6, for IPv6-only clusters
ipv6: false
# -- Labels for all objects
labels: {}
fullnameOverride: ""
# -- Additional objects, as YAML or as template strings
extraObjects: []
# -- Reserved for parent charts. This chart does not use it.
global: {}
