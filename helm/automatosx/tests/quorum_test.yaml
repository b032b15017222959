suite: coordinators without etcd
release: {name: automatosx, namespace: search}
values: [../examples/quorum.yaml]
templates: [workloads.yaml, config.yaml, NOTES.txt]
tests:
  - it: gives each coordinator a name and a volume that last
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: automatosx-coordinator}
    asserts:
      - isKind: {of: StatefulSet}
      - equal: {path: spec.persistentVolumeClaimRetentionPolicy.whenScaled, value: Retain}
      - notContains: {path: spec.template.spec.volumes, content: {name: data}, any: true}
      - contains:
          path: spec.template.spec.containers[0].env
          content: {name: AX_COORDINATION__ADVERTISE, value: "$(POD_NAME).automatosx-coordinator.search.svc:7086"}

  - it: names them as they advertise themselves
    template: config.yaml
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: '"automatosx-coordinator-2.automatosx-coordinator.search.svc:7086"\]'}

  - it: refuses a quorum that no failure would leave
    template: workloads.yaml
    set: {coordinator.replicas: 2}
    asserts:
      - failedTemplate: {errorPattern: "coordinator.replicas"}

  - it: accepts an even number of members, and warns
    set: {coordinator.replicas: 4}
    asserts:
      - {template: workloads.yaml, hasDocuments: {count: 4}}
      - {template: NOTES.txt, matchRegexRaw: {pattern: "a quorum of 4 tolerates no more failures than a quorum of 3"}}
