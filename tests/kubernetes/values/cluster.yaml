# Everything that is off by default, in `mode: cluster`, with keys instead of cloud roles.
mode: cluster
config:
  changes: {bootstrap: "kafka:9093", tls: true}
  coordination: {endpoints: ["https://etcd:2379"]}
  store: {url: "s3://code-search/prefix", endpoint: "https://s3.example.org:9000"}
secrets:
  store: {access_key: {value: key}, secret_key: {value: secret}}
  ingest: {webhook_secret: {value: secret}}
certificates:
  cluster: {existingSecret: nodes}
  query: {existingSecret: page}
  changes: {existingSecret: kafka}
ingress: {enabled: true}
gateway: {enabled: true, parentRefs: [{name: public}]}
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
connections:
  acme:
    kind: gitlab
    url: https://git.example.org:8443
    groups: [acme/platform]
    token: {existingSecret: gitlab, key: token}
    exclude: {archived: true, larger_than_bytes: 2000000000, repos: ["**/old-*"]}
