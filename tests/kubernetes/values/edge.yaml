# An ingress controller with HTTPS to the pod, and the settings that hook pods share with the roles.
secrets: {ingest: {webhook_secret: {value: secret}}}
certificates:
  query: {existingSecret: page, ca: ca.crt}
  store: {existingSecret: minio}
repositories: [{source: "https://git.example.org:8443/a"}]
config: {access: {url: "https://search.example.org"}, store: {url: "s3://code-search"}}
ipv6: true
ingress: {enabled: true, controller: ingress-nginx, host: search.example.org, extraHosts: ["*.example.net"], tlsSecret: page}
gateway: {enabled: true, parentRefs: [{name: public}], backendTLS: {enabled: true, caConfigMap: authority}}
pods:
  runtimeClassName: gvisor
  hostAliases: [{ip: 10.0.0.1, hostnames: [git.example.org]}]
  dnsConfig: {options: [{name: ndots, value: "2"}]}
  lifecycle: {preStop: {exec: {command: [ax, status]}}}
  probes: {liveness: {tcpSocket: {port: http}}}
hookPods:
  env: [{name: A, value: b}]
  volumes: [{name: a, emptyDir: {}}]
  volumeMounts: [{name: a, mountPath: /a}]
standalone: {persistence: {enabled: false, reserve: true}}
