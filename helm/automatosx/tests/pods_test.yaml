suite: pods
templates: [workloads.yaml, config.yaml]
values: [../examples/trial.yaml]
tests:
  - it: joins the settings of all pods with those of a role
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set:
      pods: {env: [{name: A, value: a}], nodeSelector: {disk: ssd}, priorityClassName: low}
      query: {env: [{name: B, value: b}], nodeSelector: {size: large}, priorityClassName: high}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].env", content: {name: A, value: a}}
      - contains: {path: "spec.template.spec.containers[0].env", content: {name: B, value: b}}
      - equal: {path: spec.template.spec.nodeSelector, value: {disk: ssd, size: large}}
      - equal: {path: spec.template.spec.priorityClassName, value: high}

  - it: leaves a longer drain its time
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set: {config.query.drain_ms: 60000}
    asserts:
      - equal: {path: spec.template.spec.terminationGracePeriodSeconds, value: 80}

  - it: leaves the number of pods to an autoscaler
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-indexer}
    set: {indexer.autoscaling.enabled: true}
    asserts:
      - notExists: {path: spec.replicas}

  - it: gives the secret of webhooks to nobody but ingest
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set: {secrets.ingest.webhook_secret.value: x}
    asserts:
      - notContains: {path: "spec.template.spec.containers[0].env", any: true, content: {name: AX_INGEST__WEBHOOK_SECRET}}

  - it: finds a secret that is given as text under the chart's own key
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set: {secrets.changes.password: {value: x, key: other}}
    asserts:
      - contains:
          path: spec.template.spec.containers[0].env
          content:
            name: AX_CHANGES__PASSWORD
            valueFrom: {secretKeyRef: {name: RELEASE-NAME-automatosx-secrets, key: changes.password}}

  - it: lets the client in a pod with HTTPS ask that pod
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set: {certificates.query.existingSecret: page}
    asserts:
      - equal: {path: spec.template.spec.hostAliases, value: [{ip: 127.0.0.1, hostnames: [RELEASE-NAME-automatosx.NAMESPACE.svc]}]}
      - contains:
          path: spec.template.spec.containers[0].env
          content: {name: AX_SERVER, value: "https://RELEASE-NAME-automatosx.NAMESPACE.svc:7080"}

  - it: refuses to be scraped by a Prometheus that it keeps out
    template: workloads.yaml
    set: {metrics.annotations: true, networkPolicy.clients: [{podSelector: {}}]}
    asserts:
      - failedTemplate: {errorPattern: networkPolicy.monitoring}

  - it: passes on host aliases, DNS settings, the runtime class and lifecycle hooks
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set:
      certificates.query.existingSecret: page
      pods:
        hostAliases: [{ip: 10.0.0.1, hostnames: [git]}]
        dnsConfig: {searches: [example.org]}
        runtimeClassName: gvisor
        lifecycle: {preStop: {sleep: {seconds: 5}}}
      query.hostAliases: [{ip: 10.0.0.2, hostnames: [id]}]
    asserts:
      - equal:
          path: spec.template.spec.hostAliases
          value:
            - {ip: 127.0.0.1, hostnames: [RELEASE-NAME-automatosx.NAMESPACE.svc]}
            - {ip: 10.0.0.1, hostnames: [git]}
            - {ip: 10.0.0.2, hostnames: [id]}
      - equal: {path: spec.template.spec.dnsConfig, value: {searches: [example.org]}}
      - equal: {path: spec.template.spec.runtimeClassName, value: gvisor}
      - equal: {path: "spec.template.spec.containers[0].lifecycle", value: {preStop: {sleep: {seconds: 5}}}}

  - it: overrides the path or the handler of a probe
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set: {pods.probes: {startup: {httpGet: {path: /readyz}}, liveness: {tcpSocket: {port: http}}}}
    asserts:
      - equal: {path: "spec.template.spec.containers[0].startupProbe.httpGet", value: {path: /readyz, port: http}}
      - notExists: {path: "spec.template.spec.containers[0].livenessProbe.httpGet"}
      - equal: {path: "spec.template.spec.containers[0].livenessProbe.tcpSocket", value: {port: http}}

  - it: reserves the node's disk for an indexer
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-indexer}
    set: {indexer.persistence.reserve: true}
    asserts:
      - equal:
          path: "spec.template.spec.containers[0].resources.requests"
          value: {cpu: 100m, memory: 256Mi, ephemeral-storage: 5Gi}

  - it: reserves no disk for an indexer that has a volume
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-indexer}
    set: {indexer.persistence: {reserve: true, enabled: true}}
    asserts:
      - equal: {path: "spec.template.spec.containers[0].resources.requests", value: {cpu: 100m, memory: 256Mi}}

  - it: trusts the CA of the object store in addition to the system CAs
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-indexer}
    set: {certificates.store.existingSecret: minio}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].env", content: {name: SSL_CERT_FILE, value: /etc/ssl/certs/ca-certificates.crt}}
      - contains: {path: "spec.template.spec.containers[0].env", content: {name: SSL_CERT_DIR, value: /etc/automatosx/certificates/store}}
      - contains:
          path: spec.template.spec.volumes
          content: {name: certificates-store, secret: {secretName: minio, items: [{key: ca.crt, path: ca.crt}]}}

  - it: trusts the CAs of the service and of the object store together
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    set: {certificates: {store: {existingSecret: minio}, query: {existingSecret: page, ca: ca.crt}}}
    asserts:
      - contains:
          path: "spec.template.spec.containers[0].env"
          content: {name: SSL_CERT_DIR, value: "/etc/automatosx/certificates/query:/etc/automatosx/certificates/store"}

  - it: writes no setting for the CA of the object store, because ax has none
    template: config.yaml
    documentSelector: {path: kind, value: ConfigMap}
    set: {certificates.store.existingSecret: minio}
    asserts:
      - notMatchRegex: {path: 'data["ax.toml"]', pattern: ca_file}
