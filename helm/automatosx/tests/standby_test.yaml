suite: a standby region
values: [../examples/cluster.yaml, ../examples/standby.yaml]
tests:
  - it: names its primary
    templates: [config.yaml]
    documentSelector: {path: kind, value: ConfigMap}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: '\[standby\]\nfollow = "s3://example-code-search\?region=eu-central-1"'}

  - it: runs no job that makes changes
    templates: [repositories.yaml, monitors.yaml]
    set: {monitors: [{name: old-api, query: legacy_charge}]}
    asserts:
      - hasDocuments: {count: 0}
