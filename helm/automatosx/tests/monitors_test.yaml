suite: declared monitors
templates: [monitors.yaml]
tests:
  - it: creates nothing by default
    asserts:
      - hasDocuments: {count: 0}
  - it: applies the monitors from a Secret
    set: {monitors: [{name: old-api, query: '"a\b" <c>', emails: [team@example.org]}]}
    asserts:
      - documentIndex: 0
        equal:
          path: 'stringData["monitors.toml"]'
          value: |
            # From `monitors` of the chart's values.
            [[monitors]]
            emails = ["team@example.org"]
            name = "old-api"
            query = "\"a\\b\" <c>"
      - documentIndex: 1
        equal: {path: "spec.template.spec.containers[0].args", value: [monitors, apply, /etc/automatosx/monitors/monitors.toml]}
      - documentIndex: 1
        contains: {path: spec.template.spec.volumes, content: {name: monitors, secret: {secretName: RELEASE-NAME-automatosx-monitors}}}
