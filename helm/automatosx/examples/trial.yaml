# A small `mode: cluster` installation that uses the servers in trial-backends.yaml. See that file for instructions.
mode: cluster
signIn: none   # anyone who can reach the service can read all code

config:
  changes: {bootstrap: "trial-kafka:9092"}
  coordination: {endpoints: ["http://trial-etcd:2379"]}
  store: {url: "s3://code-search", endpoint: "http://trial-s3:9000"}

secrets:
  store:
    access_key: {existingSecret: trial-s3, key: access-key}
    secret_key: {existingSecret: trial-s3, key: secret-key}

query:
  persistence: {size: 5Gi}
  resources: {requests: {cpu: 100m, memory: 256Mi}}
indexer:
  persistence: {size: 5Gi}
  resources: {requests: {cpu: 100m, memory: 256Mi}}
ingest:
  persistence: {size: 5Gi}
  resources: {requests: {cpu: 100m, memory: 256Mi}}
coordinator:
  replicas: 1
  resources: {requests: {cpu: 50m, memory: 64Mi}}
