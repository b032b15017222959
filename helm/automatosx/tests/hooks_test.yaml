suite: the pods of the repositories job and of the test
templates: [repositories.yaml, tests/status.yaml]
set:
  repositories: [{source: "https://git.example.org/a"}]
tests:
  - it: gives the job the metadata and scheduling settings of all pods
    template: repositories.yaml
    documentSelector: {path: kind, value: Job}
    set: &common
      pods:
        labels: {team: platform, sidecar.istio.io/inject: "false"}
        annotations: {linkerd.io/inject: disabled}
        priorityClassName: high
        runtimeClassName: gvisor
        affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: []}}
    asserts:
      - isSubset: {path: spec.template.metadata.labels, content: {team: platform, sidecar.istio.io/inject: "false"}}
      - equal: {path: spec.template.metadata.annotations, value: {linkerd.io/inject: disabled}}
      - equal: {path: spec.template.spec.priorityClassName, value: high}
      - equal: {path: spec.template.spec.runtimeClassName, value: gvisor}
      - exists: {path: spec.template.spec.affinity.nodeAffinity}

  - it: gives the test the same settings, and keeps it a hook
    template: tests/status.yaml
    set: *common
    asserts:
      - isSubset: {path: metadata.labels, content: {team: platform, app.kubernetes.io/component: test}}
      - isSubset: {path: metadata.annotations, content: {linkerd.io/inject: disabled, helm.sh/hook: test}}
      - equal: {path: spec.priorityClassName, value: high}
      - exists: {path: spec.affinity.nodeAffinity}

  - it: omits the settings that would keep a hook from starting or finishing
    template: tests/status.yaml
    set:
      pods:
        labels: {sidecar.istio.io/inject: "true"}
        annotations: {linkerd.io/inject: enabled, vault.hashicorp.com/agent-inject: "true", dapr.io/enabled: "true"}
        affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: []}}
        containers: [{name: sidecar, image: busybox}]
    asserts:
      - notExists: {path: 'metadata.labels["sidecar.istio.io/inject"]'}
      - equal:
          path: metadata.annotations
          value: {helm.sh/hook: test, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
      - notExists: {path: spec.affinity}
      - lengthEqual: {path: spec.containers, count: 1}

  - it: prefers the settings for hooks
    template: tests/status.yaml
    set:
      pods: {labels: {team: platform}, priorityClassName: high}
      hookPods:
        labels: {team: tools, sidecar.istio.io/inject: "true"}
        priorityClassName: low
        env: [{name: A, value: a}]
        volumes: [{name: extra, emptyDir: {}}]
        volumeMounts: [{name: extra, mountPath: /extra}]
    asserts:
      - isSubset: {path: metadata.labels, content: {team: tools, sidecar.istio.io/inject: "true"}}
      - equal: {path: spec.priorityClassName, value: low}
      - contains: {path: "spec.containers[0].env", content: {name: A, value: a}}
      - contains: {path: "spec.containers[0].volumeMounts", content: {name: extra, mountPath: /extra}}
      - contains: {path: spec.volumes, content: {name: extra, emptyDir: {}}}
