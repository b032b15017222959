image: quay.io/coreos/etcd:v3.6.12
# 1, 3 or 5. Fixed from the first start on.
replicas: 3
storage: 8Gi
# The cluster's default if empty.
storageClass: ""
# `required` accepts only clients and peers that have a certificate from this chart. `disabled` uses plain HTTP without
# authentication. `migrating` accepts both, and is the step between the two: see docs/guides/etcd.md.
tls: required
