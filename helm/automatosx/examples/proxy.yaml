# One pod behind an authenticating proxy, as oauth2-proxy, whose upstream is the service. The proxy has the ingress.
signIn: proxy

config:
  access: {url: "https://search.example.org"}
  proxy:
    peers: [10.244.0.0/16]   # the network of pods
    user_header: X-Forwarded-Email
    groups_header: X-Forwarded-Groups

# Of all pods in that network, only the proxy reaches the service. The cluster's network has to enforce this.
networkPolicy:
  clients:
    - podSelector: {matchLabels: {app.kubernetes.io/name: oauth2-proxy}}

grants:
  admins: {groups: [search-admins], role: admin}
  engineers: {groups: [engineering], repositories: ["**"]}
