# An example for Alertmanager 0.25 and newer: pages go to PagerDuty and Slack, tickets to Slack and by mail.
# Secrets are in files beside it. `amtool check-config alertmanager.yaml` checks your own version.
global:
  slack_api_url_file: /etc/alertmanager/slack-url
  smtp_smarthost: smtp.example.org:587
  smtp_from: alertmanager@example.org
  smtp_auth_username: alertmanager
  smtp_auth_password_file: /etc/alertmanager/smtp-password

route:
  receiver: tickets
  # One fault often raises several alerts. Together they are one message, and one incident.
  group_by: [namespace]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 3d
  routes:
    - matchers: [severity="page"]
      receiver: pages
      # An outage fires after 30 s. What is over two minutes later, as a pod that moves, wakes nobody.
      group_wait: 2m
      repeat_interval: 4h

inhibit_rules:
  # Who is paged needs no ticket of the same name.
  - source_matchers: [severity="page"]
    target_matchers: [severity="ticket"]
    equal: [namespace, alertname]

receivers:
  - name: pages
    pagerduty_configs:
      - routing_key_file: /etc/alertmanager/pagerduty-key
        description: '{{ (index .Alerts 0).Annotations.summary }}'
        details:
          runbooks: '{{ range .Alerts }}{{ .Annotations.runbook_url }} {{ end }}'
    slack_configs: &slack
      - channel: '#code-search'
        send_resolved: true
        title: '{{ .Status }}: {{ .CommonLabels.namespace }}'
        text: |-
          {{ range .Alerts }}{{ .Annotations.summary }}: <{{ .Annotations.runbook_url }}|{{ .Labels.alertname }}>
          {{ end }}
  - name: tickets
    slack_configs: *slack
    email_configs:
      - to: code-search@example.org
        send_resolved: true
