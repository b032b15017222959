# A standby region for the cluster in cluster.yaml, which needs `config.standby.publish: true`:
#
#   helm install automatosx helm/automatosx -f helm/automatosx/examples/cluster.yaml -f helm/automatosx/examples/standby.yaml
#
# The Secret `code-search-admin` contains the primary's admin token. The coordinators' role must be able to read the primary's
# bucket. See docs/guides/standby.md.
config:
  standby:
    follow: "s3://example-code-search?region=eu-central-1"
    publish: true   # takes effect after `ax promote`
  access: {url: "https://search-standby.example.org"}
  changes: {bootstrap: "kafka-1.standby.example.org:9093,kafka-2.standby.example.org:9093,kafka-3.standby.example.org:9093"}
  coordination:
    endpoints: ["https://etcd-1.standby.example.org:2379", "https://etcd-2.standby.example.org:2379", "https://etcd-3.standby.example.org:2379"]
  store: {url: "s3://example-code-search-standby", region: eu-west-1}

adminToken: {existingSecret: code-search-admin}

ingress: {host: search-standby.example.org, tlsSecret: search-standby-example-org}
