suite: the choice of who gets in
templates: [workloads.yaml, NOTES.txt]
values: [../examples/trial.yaml]
tests:
  - it: is asked of a new cluster
    template: workloads.yaml
    set: {signIn: ""}
    asserts:
      - failedTemplate: {errorPattern: "mode: cluster needs signIn"}

  - it: is not asked of a cluster that is upgraded, which is warned
    release: {upgrade: true}
    # As after `--reuse-values`.
    set: {signIn: null, grants: null, codeHosts: null, secrets.oidc: null, certificates.access: null}
    asserts:
      - {template: workloads.yaml, hasDocuments: {count: 4}}
      - {template: NOTES.txt, matchRegexRaw: {pattern: "WARNING: signIn is not set"}}

  - it: is not asked of one pod
    set: {mode: standalone, signIn: ""}
    asserts:
      - {template: workloads.yaml, hasDocuments: {count: 1}}
      - {template: NOTES.txt, notMatchRegexRaw: {pattern: WARNING}}

  - it: is not undone by an upgrade that forgets it
    template: workloads.yaml
    release: {upgrade: true}
    set: {signIn: ""}
    kubernetesProvider: &signedIn
      scheme: {v1/ConfigMap: {gvr: {version: v1, resource: configmaps}, namespaced: true}}
      objects:
        - apiVersion: v1
          kind: ConfigMap
          metadata: {name: RELEASE-NAME-automatosx, namespace: NAMESPACE}
          data: {ax.toml: "[access]\nrequired = true\n"}
    asserts:
      - failedTemplate: {errorPattern: "this release has sign-in"}

  - it: is undone by one that says so
    release: {upgrade: true}
    kubernetesProvider: *signedIn
    asserts:
      - {template: workloads.yaml, hasDocuments: {count: 4}}
      - {template: NOTES.txt, notMatchRegexRaw: {pattern: WARNING}}

  - it: needs the admin token
    template: workloads.yaml
    set: {signIn: keys, adminToken.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "signIn: keys needs adminToken.enabled"}

  - it: needs a provider for oidc
    template: workloads.yaml
    set: {signIn: oidc, config.oidc.client_id: search}
    asserts:
      - failedTemplate: {errorPattern: "needs config.oidc.issuer"}

  - it: needs peers for a proxy
    template: workloads.yaml
    set: {signIn: proxy}
    asserts:
      - failedTemplate: {errorPattern: "needs config.proxy.peers"}

  - it: needs the address that people open
    template: workloads.yaml
    set: {signIn: proxy, config.proxy.peers: [10.0.0.7]}
    asserts:
      - failedTemplate: {errorPattern: "needs config.access.url"}

  - it: refuses a provider that was not chosen
    template: workloads.yaml
    set: {signIn: keys, config.oidc.issuer: "https://id.example.org"}
    asserts:
      - failedTemplate: {errorPattern: "config.oidc needs signIn: oidc"}

  - it: refuses a proxy that was not chosen
    template: workloads.yaml
    set: {config.proxy.peers: [10.0.0.7]}
    asserts:
      - failedTemplate: {errorPattern: "config.proxy.peers needs signIn: proxy"}

  - it: refuses grants that would keep nobody out
    template: workloads.yaml
    set: {grants.open: {everybody: true, public: true}}
    asserts:
      - failedTemplate: {errorPattern: "grants needs signIn"}

  - it: refuses code hosts without people
    template: workloads.yaml
    set: {signIn: keys, codeHosts.github: {kind: github, client_id: search, client_secret_file: /secret}}
    asserts:
      - failedTemplate: {errorPattern: "codeHosts needs signIn"}

  - it: refuses a network of proxies that every pod may be in
    template: workloads.yaml
    set: {signIn: proxy, config.access.url: "https://search.example.org", config.proxy.peers: ["fd00::/32"]}
    asserts:
      - failedTemplate: {errorPattern: "any pod in fd00::/32 could impersonate any user"}

  - it: refuses it with all pods as clients, too
    template: workloads.yaml
    values: [../examples/proxy.yaml]
    set: {networkPolicy.clients: [{namespaceSelector: {}}]}
    asserts:
      - failedTemplate: {errorPattern: "could impersonate any user"}

  - it: refuses it without policies, too
    template: workloads.yaml
    values: [../examples/proxy.yaml]
    set: {networkPolicy.enabled: false}
    asserts:
      - failedTemplate: {errorPattern: "could impersonate any user"}

  - it: takes single addresses of proxies as they are
    template: workloads.yaml
    set: {signIn: proxy, config.access.url: "https://search.example.org", config.proxy.peers: [10.0.0.7, 10.0.0.8/32, "::1/128"]}
    asserts:
      - hasDocuments: {count: 4}

  - it: warns of an ingress that may lead around the proxy
    template: NOTES.txt
    values: [../examples/proxy.yaml]
    set: {ingress.enabled: true}
    asserts:
      - matchRegexRaw: {pattern: "WARNING: the ingress"}

  - it: wants to know who may read metrics
    template: workloads.yaml
    set: {signIn: keys, metrics.serviceMonitor.enabled: true}
    asserts:
      - failedTemplate: {errorPattern: "add Prometheus to networkPolicy.monitoring"}
