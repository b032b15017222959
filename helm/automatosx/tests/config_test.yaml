suite: the configuration of ax
templates: [config.yaml]
tests:
  - it: writes numbers, lists and tables as TOML
    values: [../examples/trial.yaml]
    set:
      config.query.cache_bytes: 68719476736   # a float in Helm, which prints as 6.8719476736e+10
      config.changes.kafka: {client.rack: "1"}
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^cache_bytes = 68719476736$'}
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^endpoints = \["http://trial-etcd:2379"\]$'}
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^\[changes\.kafka\]\n"client\.rack" = "1"$'}

  - it: requests history over mutual TLS if the nodes have a certificate
    values: [../examples/trial.yaml]
    set: {certificates.cluster.existingSecret: nodes}
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^history_listen = ":7082"$'}
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^history_urls = \["mtls://.*-history:7082"\]$'}

  - it: declares keys
    set:
      keys.ci: {hashes: ["01010101:abababababababababababababababababababababababababababababababab"], scope: ingest}
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^\[keys\.ci\]\nhashes = \["01010101:(ab)+"\]\nscope = "ingest"$'}

  - it: has nothing of sign-in without it
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - notMatchRegex: {path: 'data["ax.toml"]', pattern: '\[access\]|metrics_listen'}

  - it: keeps the cache smaller than its volume
    set: {standalone.persistence.size: 1.5Ti}
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: '(?m)^cache_bytes = 659706976665$'}

  - it: names the files of certificates
    set: {certificates.coordination.existingSecret: etcd, certificates.query: {existingSecret: page, ca: ca.crt}}
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: 'ca_file = "/etc/automatosx/certificates/coordination/ca.crt"'}
      - matchRegex: {path: 'data["ax.toml"]', pattern: 'key_file = "/etc/automatosx/certificates/query/tls.key"'}
      - notMatchRegex: {path: 'data["ax.toml"]', pattern: 'certificates/query/ca.crt'}   # ax has no such key

  - it: keeps the admin token that is there
    kubernetesProvider:
      scheme: {v1/Secret: {gvr: {version: v1, resource: secrets}, namespaced: true}}
      objects:
        - apiVersion: v1
          kind: Secret
          metadata: {name: RELEASE-NAME-automatosx-admin, namespace: NAMESPACE}
          data: {token: b2xk}
    documentSelector: {path: kind, value: Secret}
    asserts:
      - equal: {path: data.token, value: b2xk}
