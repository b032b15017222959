# A cluster without etcd: three coordinators form a quorum, each with a volume. First:
#   kubectl create secret generic quorum --from-literal password="$(head -c 24 /dev/urandom | base64)"
mode: cluster
signIn: keys
config:
  changes: {bootstrap: "kafka:9092"}
  coordination: {backend: quorum}
  store: {url: "s3://code-search"}
secrets:
  coordination:
    password: {existingSecret: quorum, key: password}
coordinator:
  replicas: 3
  persistence: {enabled: true}
