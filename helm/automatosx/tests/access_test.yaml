suite: a release with sign-in
release: {name: automatosx, namespace: search}
values: [../examples/cluster.yaml]
set:
  codeHosts.gitlab:
    {kind: gitlab, url: "https://git.example.org:8443", client_id: search, client_secret: {existingSecret: gitlab, key: secret}}
tests:
  - it: has it in the configuration, with the name by which jobs ask
    template: config.yaml
    documentSelector: {path: kind, value: ConfigMap}
    set:
      config.access.hosts: [search.internal]
      keys.bot: {hashes: ["01010101:abababababababababababababababababababababababababababababababab"], scope: search, repositories: ["a/**"]}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: '\[access\]\nhosts = \["search.internal","automatosx.search.svc"\]\nrequired = true\n'}
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^metrics_listen = ":7087"$'}
      - matchRegex: {path: 'data["ax.toml"]', pattern: 'repositories = \["a/\*\*"\]\nscope = "search"'}
      - matchRegex: {path: 'data["ax.toml"]', pattern: '\[grants.admins\]\ngroups = \["search-admins"\]\nrole = "admin"\n'}
      - matchRegex:
          path: 'data["ax.toml"]'
          pattern: |
            \[code_hosts.gitlab\]
            client_id = "search"
            kind = "gitlab"
            url = "https://git.example.org:8443"
            client_secret_file = "/etc/automatosx/code-hosts/gitlab"

  - it: wants the secret of a code host
    template: workloads.yaml
    set: {codeHosts.github: {kind: github, client_id: search}}
    asserts:
      - failedTemplate: {errorPattern: "codeHosts.github needs exactly one of client_secret"}

  - it: gives query nodes the secrets and a port for metrics, and rolls them for a grant
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: automatosx-query}
    set: {metrics.annotations: true, certificates.query.existingSecret: page}
    asserts:
      - exists: {path: 'spec.template.metadata.annotations["checksum/permissions"]'}
      - isSubset: {path: spec.template.metadata.annotations, content: {prometheus.io/port: "7087", prometheus.io/scheme: http}}
      - contains: {path: "spec.template.spec.containers[0].ports", content: {name: metrics, containerPort: 7087}}
      - contains:
          path: spec.template.spec.containers[0].env
          content: {name: AX_OIDC__CLIENT_SECRET, valueFrom: {secretKeyRef: {name: code-search-oidc, key: client-secret}}}
      - contains:
          path: spec.template.spec.volumes
          content:
            name: code-hosts
            projected: {sources: [{secret: {name: gitlab, optional: true, items: [{key: secret, path: gitlab}]}}]}

  - it: leaves the other roles alone
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: automatosx-ingest}
    set: {metrics.annotations: true}
    asserts:
      - notExists: {path: 'spec.template.metadata.annotations["checksum/permissions"]'}
      - isSubset: {path: spec.template.metadata.annotations, content: {prometheus.io/port: "7083"}}
      - notContains: {path: "spec.template.spec.containers[0].env", content: {name: AX_OIDC__CLIENT_SECRET}, any: true}
      - notContains: {path: spec.template.spec.volumes, content: {name: code-hosts}, any: true}

  - it: gives the job for repositories the admin token
    template: repositories.yaml
    documentSelector: {path: kind, value: Job}
    asserts:
      - contains:
          path: spec.template.spec.containers[0].env
          content: &token {name: AX_TOKEN, valueFrom: {secretKeyRef: {name: automatosx-admin, key: token}}}

  - it: gives it to the test, too
    template: tests/status.yaml
    asserts:
      - contains: {path: "spec.containers[0].env", content: *token}

  - it: has the port for metrics in the service of query nodes
    template: services.yaml
    documentSelector: {path: metadata.name, value: automatosx-query}
    asserts:
      - contains: {path: spec.ports, content: {name: metrics, port: 7087, targetPort: metrics}}

  - it: has a service for the metrics of one pod, apart from that for people
    template: services.yaml
    documentSelector: {path: metadata.name, value: automatosx-metrics}
    set: {mode: standalone, service.type: LoadBalancer}
    asserts:
      - isSubset: {path: spec, content: {clusterIP: None, ports: [{name: metrics, port: 7087, targetPort: metrics}]}}
      - equal: {path: 'metadata.labels["app.kubernetes.io/component"]', value: standalone}

  - it: keeps the metrics port off the load balancer
    template: services.yaml
    documentSelector: {path: metadata.name, value: automatosx}
    set: {mode: standalone, service.type: LoadBalancer}
    asserts:
      - notContains: {path: spec.ports, content: {port: 7087}, any: true}

  - it: has query nodes scraped at that port alone, without TLS
    template: monitoring.yaml
    documentSelector: {path: kind, value: ServiceMonitor}
    set: {certificates.query.existingSecret: page}
    asserts:
      - contains: {path: "spec.endpoints[0].relabelings", content: {sourceLabels: [role], regex: query, action: drop}}
      - equal: {path: "spec.endpoints[1].port", value: metrics}
      - notExists: {path: "spec.endpoints[1].tlsConfig"}

  - it: lets Prometheus read metrics and not search, and query nodes reach provider and code hosts
    template: networkpolicy.yaml
    documentSelector: {path: metadata.name, value: automatosx-query}
    set: {config.oidc.issuer: "https://id.example.org:9443/realms/staff", networkPolicy.clients: [{ipBlock: {cidr: 10.0.0.0/8}}]}
    asserts:
      - equal:
          path: spec.ingress[0].from
          value:
            - ipBlock: {cidr: 10.0.0.0/8}
            - &own {podSelector: {matchLabels: {app.kubernetes.io/name: automatosx, app.kubernetes.io/instance: automatosx}}}
      - equal:
          path: spec.ingress[1]
          value: {ports: [{port: 7087}], from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
      - equal: {path: "spec.egress[4].ports", value: [{port: 443}, {port: 9443}, {port: 8443}]}

  - it: lets no other pod read metrics unless it is named
    template: networkpolicy.yaml
    documentSelector: {path: metadata.name, value: automatosx-indexer}
    set: {networkPolicy.monitoring: [], metrics.serviceMonitor.enabled: false}
    asserts:
      - equal: {path: "spec.ingress[0].from", value: [*own]}
      - lengthEqual: {path: spec.egress, count: 3}
