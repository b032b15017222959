# A production cluster that uses an existing Kafka, etcd and bucket:
#
#   helm install automatosx helm/automatosx -f helm/automatosx/examples/cluster.yaml --set image.repository=YOURS
#
# The Secret `code-search-kafka` contains the CA certificate and the Kafka user's password. The service accounts provide
# access to the bucket. To use access keys instead, see `secrets.store` in values.yaml.
mode: cluster
signIn: oidc

config:
  access: {url: "https://search.example.org"}
  oidc: {issuer: "https://id.example.org", client_id: code-search}   # the redirect URI is /auth/callback
  cluster: {shards: 16}   # four per indexer; do not change it, use `ax generation start` to multiply it
  changes:
    bootstrap: kafka-1.example.org:9093,kafka-2.example.org:9093,kafka-3.example.org:9093
    tls: true
    sasl: scram-sha-512
    username: code-search
  coordination:
    endpoints: ["https://etcd-1.example.org:2379", "https://etcd-2.example.org:2379", "https://etcd-3.example.org:2379"]
  store: {url: "s3://example-code-search", region: eu-central-1}

secrets:
  oidc:
    client_secret: {existingSecret: code-search-oidc, key: client-secret}
  changes:
    password: {existingSecret: code-search-kafka, key: password}
  ingest:
    webhook_secret: {existingSecret: code-search-webhooks, key: secret}

certificates:
  changes: {existingSecret: code-search-kafka}
  coordination: {existingSecret: code-search-etcd, certificate: tls.crt, key: tls.key}

grants:
  admins: {groups: [search-admins], role: admin}
  engineers: {groups: [engineering], repositories: ["**"]}

gitCredentials: {existingSecret: code-search-git}

repositories:
  - source: https://git.example.org/platform/api
  - {source: https://git.example.org/platform/web, branches: [main, "release/*"]}

query:
  replicas: 3
  autoscaling: {enabled: true, minReplicas: 3, maxReplicas: 12}
  serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/code-search-query"}}
indexer:
  persistence: {reserve: true}   # each indexer requests 50Gi of its node's disk
  autoscaling: {enabled: true, maxReplicas: 8, prometheus: "http://prometheus.monitoring:9090"}
  serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/code-search-indexer"}}
ingest:
  replicas: 2
  serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/code-search-ingest"}}
coordinator:
  serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/code-search-coordinator"}}

ingress: {enabled: true, className: traefik, controller: traefik, host: search.example.org, tlsSecret: search-example-org}

networkPolicy:
  monitoring: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]

metrics:
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboards: {enabled: true}
