suite: what stands beside the pods
values: [../examples/trial.yaml]
release: {name: automatosx, namespace: search}
tests:
  - it: lets one pod of a role go at a time
    template: disruption.yaml
    documentSelector: {path: metadata.name, value: automatosx-query}
    asserts:
      - equal: {path: spec.maxUnavailable, value: 1}
      - equal: {path: 'spec.selector.matchLabels["app.kubernetes.io/component"]', value: query}

  - it: scales query nodes by CPU
    template: autoscaling.yaml
    set: {query.autoscaling: {enabled: true, minReplicas: 3, cpu: 55}}
    asserts:
      - isKind: {of: HorizontalPodAutoscaler}
      - equal: {path: spec.scaleTargetRef, value: {apiVersion: apps/v1, kind: StatefulSet, name: automatosx-query}}
      - equal: {path: spec.minReplicas, value: 3}
      - equal: {path: "spec.metrics[0].resource.target.averageUtilization", value: 55}

  - it: leaves the number of replicas to the autoscaler
    template: workloads.yaml
    set: {query.autoscaling.enabled: true}
    documentSelector: {path: metadata.name, value: automatosx-query}
    asserts:
      - notExists: {path: spec.replicas}

  - it: scales indexers by their own lag
    template: autoscaling.yaml
    set: {indexer.autoscaling: {enabled: true, prometheus: "http://prometheus:9090", lag: 1000000}}
    asserts:
      - isKind: {of: ScaledObject}
      - equal: {path: spec.scaleTargetRef, value: {apiVersion: apps/v1, kind: Deployment, name: automatosx-indexer}}
      - equal:
          path: "spec.triggers[1].metadata"
          value:
            serverAddress: http://prometheus:9090
            query: sum(ax_indexer_lag_records{namespace="search",pod=~"automatosx-indexer-.*"})
            threshold: "1000000"

  - it: sends webhooks to ingest and all else to query nodes, by an Ingress
    template: ingress.yaml
    set: {ingress: {enabled: true, host: search.example.org}, secrets.ingest.webhook_secret.value: secret}
    asserts:
      - equal:
          path: "spec.rules[0].http.paths"
          value:
            - {path: /webhooks/, pathType: Prefix, backend: {service: {name: automatosx-ingest, port: {number: 7083}}}}
            - {path: /, pathType: Prefix, backend: {service: {name: automatosx, port: {name: http}}}}

  - it: has no route for webhooks without their secret, by a Gateway
    template: ingress.yaml
    set: {gateway: {enabled: true, parentRefs: [{name: public}]}}
    asserts:
      - isKind: {of: HTTPRoute}
      - equal:
          path: spec.rules
          value: [{matches: [{path: {type: PathPrefix, value: /}}], backendRefs: [{name: automatosx, port: 80}]}]

  - it: has a name for all ingest pods, which query nodes ask for history
    template: services.yaml
    documentSelector: {path: metadata.name, value: automatosx-history}
    asserts:
      - equal: {path: spec.clusterIP, value: None}
      - equal: {path: 'spec.selector["app.kubernetes.io/component"]', value: ingest}

  - it: ships the alerts as rules
    template: monitoring.yaml
    set: {metrics.prometheusRule.enabled: true}
    documentSelector: {path: metadata.name, value: automatosx-causes}
    asserts:
      - isKind: {of: PrometheusRule}
      - contains: {path: "spec.groups[0].rules", content: {alert: AxNoLeader, for: 30s}, any: true}

  - it: ships the dashboards for Grafana's sidecar
    template: monitoring.yaml
    set: {metrics.dashboards.enabled: true}
    documentSelector: {path: metadata.name, value: automatosx-dashboard-overview}
    asserts:
      - exists: {path: metadata.labels.grafana_dashboard}
      - matchRegex: {path: 'data["automatosx-overview.json"]', pattern: '"uid": "automatosx-overview"'}

  - it: replaces maxUnavailable with minAvailable
    template: disruption.yaml
    documentSelector: {path: metadata.name, value: automatosx-query}
    set: {query.podDisruptionBudget.minAvailable: 50%}
    asserts:
      - equal: {path: spec.minAvailable, value: 50%}
      - notExists: {path: spec.maxUnavailable}

  - it: sets the scrape timeout of every endpoint
    template: monitoring.yaml
    set: {signIn: keys, networkPolicy.enabled: false, metrics.serviceMonitor: {enabled: true, scrapeTimeout: 5s}}
    asserts:
      - equal: {path: "spec.endpoints[0].scrapeTimeout", value: 5s}
      - equal: {path: "spec.endpoints[1].scrapeTimeout", value: 5s}
