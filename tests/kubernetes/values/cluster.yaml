# Everything that is off by default, in `mode: cluster`, with keys instead of cloud roles.
mode: cluster
signIn: oidc
config:
  access: {url: "https://search.example.org", hosts: [search.internal], session_seconds: 3600, audit_log: "-"}
  oidc: {issuer: "https://id.example.org:8443/realms/staff", client_id: search, scopes: [email, groups], trust_email: true}
  changes: {bootstrap: "kafka:9093", tls: true}
  coordination: {endpoints: ["https://etcd:2379"]}
  store: {url: "s3://code-search/prefix", endpoint: "https://s3.example.org:9000"}
secrets:
  oidc: {client_secret: {value: secret}}
  store: {access_key: {value: key}, secret_key: {value: secret}}
  ingest: {webhook_secret: {value: secret}}
certificates:
  access: {existingSecret: provider}
  cluster: {existingSecret: nodes}
  query: {existingSecret: page}
  changes: {existingSecret: kafka}
ingress: {enabled: true}
gateway: {enabled: true, parentRefs: [{name: public}]}
networkPolicy: {monitoring: [{namespaceSelector: {}}]}
metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}, dashboards: {enabled: true}}
query:
  autoscaling: {enabled: true, behavior: {scaleDown: {stabilizationWindowSeconds: 600}}}
  persistence: {enabled: false}
  serviceAccount: {create: false, name: search}
indexer:
  autoscaling: {enabled: true}
  persistence: {enabled: true, storageClass: fast}
ingest: {persistence: {storageClass: slow}}
coordinator: {podDisruptionBudget: {enabled: false}}
ipv6: true
fullnameOverride: search
keys:
  ci: {hashes: ["01010101:abababababababababababababababababababababababababababababababab"], scope: ingest, expires: "2027-06-30"}
  bot: {hashes: ["02020202:abababababababababababababababababababababababababababababababab"], scope: search, repositories: ["acme/**"]}
grants:
  admins: {users: [ann@example.org], role: admin}
  open: {everybody: true, public: true, connections: [acme]}
codeHosts:
  gitlab: {kind: gitlab, url: "https://git.example.org:8443", client_id: search, client_secret: {existingSecret: gitlab, key: secret}}
connections:
  acme:
    kind: gitlab
    url: https://git.example.org:8443
    groups: [acme/platform]
    token: {existingSecret: gitlab, key: token}
    exclude: {archived: true, larger_than_bytes: 2000000000, repos: ["**/old-*"]}
