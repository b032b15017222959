# One pod behind an authenticating proxy such as oauth2-proxy, with the service as its upstream. The ingress points to the
# proxy.
signIn: proxy

config:
  access: {url: "https://search.example.org"}
  proxy:
    peers: [10.244.0.0/16]   # the pod network
    user_header: X-Forwarded-Email
    groups_header: X-Forwarded-Groups

# The proxy is the only pod in that network that can reach the service. The cluster's network must enforce this.
networkPolicy:
  clients:
    - podSelector: {matchLabels: {app.kubernetes.io/name: oauth2-proxy}}

grants:
  admins: {groups: [search-admins], role: admin}
  engineers: {groups: [engineering], repositories: ["**"]}
