suite: declared connections
templates: [config.yaml, workloads.yaml, networkpolicy.yaml]
values: [../examples/cluster.yaml]
set:
  connections:
    acme:
      kind: github
      url: https://git.example.org:8443
      orgs: [acme]
      token: {existingSecret: github, key: token}
      exclude: {forks: true, larger_than_bytes: 2000000000}
    few: {kind: list, urls: ["ssh://git@example.org:7999/a", "git@example.org:1234/b"]}
tests:
  - it: writes them into the configuration, with a file for the token
    template: config.yaml
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex:
          path: 'data["ax.toml"]'
          pattern: |
            \[connections.acme\]
            kind = "github"
            orgs = \["acme"\]
            url = "https://git.example.org:8443"
            token_file = "/etc/automatosx/connections/acme"
            exclude.forks = true
            exclude.larger_than_bytes = 2000000000

  - it: gives ingest the tokens, and rolls it
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-ingest}
    asserts:
      - exists: {path: 'spec.template.metadata.annotations["checksum/connections"]'}
      - contains:
          path: spec.template.spec.volumes
          content:
            name: connections
            projected: {sources: [{secret: {name: github, optional: true, items: [{key: token, path: acme}]}}]}

  - it: leaves the other roles alone
    template: workloads.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-query}
    asserts:
      - notExists: {path: 'spec.template.metadata.annotations["checksum/connections"]'}
      - notContains: {path: spec.template.spec.volumes, content: {name: connections}, any: true}

  - it: opens the ports of their hosts
    template: networkpolicy.yaml
    documentSelector: {path: metadata.name, value: RELEASE-NAME-automatosx-ingest}
    asserts:
      - equal:
          path: spec.egress[2].ports
          value: [{port: 443}, {port: 22}, {port: 80}, {port: 9418}, {port: 8443}, {port: 7999}]
