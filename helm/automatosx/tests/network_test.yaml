suite: what pods may reach
templates: [networkpolicy.yaml]
tests:
  - it: opens the ports that the configuration names, and the standard ones for addresses without
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-indexer}
    set:
      mode: cluster
      config:
        changes: {bootstrap: "kafka-1:9093, kafka-2:9094"}
        coordination: {endpoints: ["https://etcd.example.org", "http://[fd00::1]:2379/"]}
        store: {url: "s3://code-search", endpoint: "http://minio"}
    asserts:
      - equal: {path: "spec.egress[1].ports", value: [{port: 9093}, {port: 9094}, {port: 443}, {port: 2379}, {port: 80}]}

  - it: opens the ports of other stores, which have the endpoint of the first unless they name one
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx}
    set:
      config.store:
        url: s3://code-search
        endpoint: http://minio:9000
        others: ["s3://a", "s3://b?endpoint=https://far:9443&region=r", "s3://c?region=r&endpoint=http://near", /backups]
    asserts:
      - equal: {path: "spec.egress[1].ports", value: [{port: 9000}, {port: 9443}, {port: 80}]}

  - it: lets a server with an embedded store reach a bucket for copies, and its credentials
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx}
    set: {config.store.others: ["s3://backups/ax"]}
    asserts:
      - equal: {path: "spec.egress[1].ports", value: [{port: 443}]}
      - equal: {path: "spec.egress[3].ports", value: [{port: 80}, {port: 988}]}

  - it: opens nothing for folders
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx}
    set: {config.store.others: [/backups, "file:///copies"]}
    asserts:
      - lengthEqual: {path: spec.egress, count: 2}

  - it: lets only the named clients search
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx}
    set: {networkPolicy.clients: [{ipBlock: {cidr: 10.0.0.0/8}}]}
    asserts:
      - equal:
          path: spec.ingress
          value:
            - ports: [{port: 7080}]
              from:
                - ipBlock: {cidr: 10.0.0.0/8}
                - podSelector: {matchLabels: {app.kubernetes.io/name: automatosx, app.kubernetes.io/instance: RELEASE-NAME}}

  - it: lets no other pod send webhooks by the rule for metrics
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-ingest}
    set: {mode: cluster, networkPolicy.clients: [{ipBlock: {cidr: 10.0.0.0/8}}]}
    asserts:
      - equal:
          path: spec.ingress[0].from
          value: [{podSelector: {matchLabels: {app.kubernetes.io/name: automatosx, app.kubernetes.io/instance: RELEASE-NAME}}}]

  - it: opens Kafka's default port for a broker without a port
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-indexer}
    set: {mode: cluster, config.changes.bootstrap: "kafka-1,SSL://kafka-2:9093"}
    asserts:
      - equal: {path: "spec.egress[1].ports", value: [{port: 9092}, {port: 9093}]}

  - it: opens the ports of declared repositories
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx}
    set:
      repositories:
        - source: https://git.example.org:8443/a
        - source: ssh://git@git.example.org:7999/b
        - source: https://git.example.org:443/c
        - source: git@git.example.org:1234/d # a path, not a port
    asserts:
      - equal:
          path: "spec.egress[1].ports"
          value: [{port: 443}, {port: 22}, {port: 80}, {port: 9418}, {port: 8443}, {port: 7999}]

  - it: lets ingest reach a git server in the cluster
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx}
    asserts:
      - contains: {path: "spec.egress[1].to", content: {namespaceSelector: {}}}

  - it: opens the IPv6 addresses of credentials in an IPv6 cluster
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx}
    set: {ipv6: true, config.store.url: "s3://code-search"}
    asserts:
      - contains: {path: "spec.egress[3].to", content: {ipBlock: {cidr: "fd00:ec2::23/128"}}}
      - contains: {path: "spec.egress[3].to", content: {ipBlock: {cidr: "fd00:ec2::254/128"}}}
