# Values for the chart helm/automatosx that connect it to this etcd, if the etcd release is named automatosx-etcd.
config:
  coordination:
    endpoints: ["https://automatosx-etcd:2379"]
certificates:
  coordination: {existingSecret: automatosx-etcd-client, ca: ca.crt, certificate: tls.crt, key: tls.key}
