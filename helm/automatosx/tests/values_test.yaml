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
