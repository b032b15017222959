suite: values that cannot work
templates: [workloads.yaml]
tests:
  - it: refuses a misspelt value
    set: {query.replcas: 3}
    asserts:
      - failedTemplate: {errorPattern: "additional properties 'replcas' not allowed"}

  - it: refuses a misspelt setting of ax
    set: {config.query.timeout: 3}
    asserts:
      - failedTemplate: {errorPattern: "additional properties 'timeout' not allowed"}

  - it: says what a cluster lacks
    set: {mode: cluster}
    asserts:
      - failedTemplate: {errorPattern: "needs config.changes.bootstrap: the Kafka brokers, such as kafka:9092"}

  - it: wants to know where a secret is
    set: {secrets.store.access_key: {existingSecret: bucket}}
    asserts:
      - failedTemplate: {errorPattern: "secrets.store.access_key needs existingSecret and key, or value"}

  - it: accepts the condition of a parent chart
    set: {enabled: true}
    asserts:
      - hasDocuments: {count: 1}

  - it: refuses an autoscaler whose minimum exceeds its maximum
    values: [../examples/trial.yaml]
    set: {query.autoscaling: {enabled: true, minReplicas: 9}}
    asserts:
      - failedTemplate: {errorPattern: "query.autoscaling.minReplicas is 9, which exceeds maxReplicas, 8"}

  - it: refuses a route without a gateway
    set: {gateway.enabled: true}
    asserts:
      - failedTemplate: {errorPattern: "gateway.enabled needs gateway.parentRefs"}

  - it: refuses HTTPS from a gateway to pods without a certificate
    set: {gateway: {enabled: true, parentRefs: [{name: public}], backendTLS: {enabled: true}}}
    asserts:
      - failedTemplate: {errorPattern: "gateway.backendTLS needs certificates.query"}

  - it: refuses extra hosts without a first host
    set: {ingress: {enabled: true, extraHosts: [b.example.org]}}
    asserts:
      - failedTemplate: {errorPattern: "ingress.extraHosts needs ingress.host"}
