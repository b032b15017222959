# Service level objectives (SLOs) and their error budget burn rates, computed per namespace.
#
# A burn rate of 1 consumes exactly the error budget. At 14.4, one hour consumes half a day's budget, and the alert pages. The
# short window resolves the alert soon after recovery. A slow burn opens a ticket.
groups:
  - name: automatosx-objectives
    rules:
      # At most 1 in 1,000 reads may fail. A timeout (504) is the caller's own deadline, and counts as slow instead.
      - record: ax:slo_total:rate5m
        labels: {slo: errors}
        expr: sum by (namespace) (rate(ax_query_http_requests_total{route=~"/|/api/v1/(search|search/stream|symbols|definitions|references|file|blame|commits|diff|trend|review|rewrite)"}[5m]))
      - record: ax:slo_bad:rate5m
        labels: {slo: errors}
        expr: sum by (namespace) (rate(ax_query_http_requests_total{route=~"/|/api/v1/(search|search/stream|symbols|definitions|references|file|blame|commits|diff|trend|review|rewrite)",status=~"5..",status!="504"}[5m]))
      - record: ax:slo_allowed:ratio
        labels: {slo: errors}
        expr: vector(0.001)

      # At most 1 in 20 searches may take more than 100 ms.
      - record: ax:slo_total:rate5m
        labels: {slo: speed}
        expr: sum by (namespace) (rate(ax_query_search_seconds_count[5m]))
      - record: ax:slo_bad:rate5m
        labels: {slo: speed}
        expr: sum by (namespace) (rate(ax_query_search_seconds_count[5m])) - sum by (namespace) (rate(ax_query_search_seconds_bucket{le="0.1"}[5m]))
      - record: ax:slo_allowed:ratio
        labels: {slo: speed}
        expr: vector(0.05)

      # At most 1 in 100 manifests may be published more than 2 s after their oldest change was emitted. Prometheus 3 formats
      # the bucket bound as 2.0. Time since the commit is not usable, because imports of old repositories would be years late.
      # Indexers whose release lacks this bucket count as on time.
      - record: ax:slo_total:rate5m
        labels: {slo: freshness}
        expr: sum by (namespace) (rate(ax_indexer_emitted_to_published_seconds_count[5m]))
      - record: ax:slo_bad:rate5m
        labels: {slo: freshness}
        expr: sum by (namespace) (rate(ax_indexer_emitted_to_published_seconds_count[5m]) - ignoring (le) rate(ax_indexer_emitted_to_published_seconds_bucket{le=~"2|2[.]0"}[5m]))
      - record: ax:slo_allowed:ratio
        labels: {slo: freshness}
        expr: vector(0.01)

      # Burn rates of all three SLOs. Averaging both rates over the window gives each event equal weight.
      - record: ax:slo_burn:5m
        expr: ax:slo_bad:rate5m / ax:slo_total:rate5m / on (slo) group_left () ax:slo_allowed:ratio
      - record: ax:slo_burn:1h
        expr: avg_over_time(ax:slo_bad:rate5m[1h]) / avg_over_time(ax:slo_total:rate5m[1h]) / on (slo) group_left () ax:slo_allowed:ratio
      - record: ax:slo_burn:6h
        expr: avg_over_time(ax:slo_bad:rate5m[6h]) / avg_over_time(ax:slo_total:rate5m[6h]) / on (slo) group_left () ax:slo_allowed:ratio
      - record: ax:slo_burn:3d
        expr: avg_over_time(ax:slo_bad:rate5m[3d]) / avg_over_time(ax:slo_total:rate5m[3d]) / on (slo) group_left () ax:slo_allowed:ratio

      # Require at least ten failures, so that one failed search on a quiet night does not page.
      - record: ax:slo_bad:increase1h
        expr: avg_over_time(ax:slo_bad:rate5m[1h]) * 3600
      # With a large error budget, reaching 14.4 would take 45 minutes. For speed, a burn rate of 5 is 25% of all searches.
      - record: ax:slo_urgent
        expr: (ax:slo_burn:1h > 14.4 or ax:slo_burn:1h{slo="speed"} > 5) and ax:slo_burn:5m > 5 and ax:slo_bad:increase1h >= 10
      - record: ax:slo_lasting
        expr: ax:slo_burn:3d > 1 and ax:slo_burn:6h > 1 and ax:slo_bad:increase1h > 0

      - alert: AxSearchErrors
        expr: ax:slo_urgent{slo="errors"}
        labels: {severity: page}
        annotations:
          summary: Many searches are failing
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSearchErrors.md
      - alert: AxSearchErrors
        expr: ax:slo_lasting{slo="errors"}
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: More than 1 in 1,000 searches are failing
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSearchErrors.md

      - alert: AxSearchSlow
        expr: ax:slo_urgent{slo="speed"}
        labels: {severity: page}
        annotations:
          summary: Many searches take longer than 100 ms
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSearchSlow.md
      - alert: AxSearchSlow
        expr: ax:slo_lasting{slo="speed"}
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: More than 1 in 20 searches take longer than 100 ms
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSearchSlow.md

      # Do not page again for the backlog left by another outage.
      - alert: AxPushesLate
        expr: |
          ax:slo_urgent{slo="freshness"} unless on (namespace)
            max_over_time(ALERTS{alertname=~"Ax(NoLeader|RoleMissing|ShardBlocked|StoreAway)",alertstate="firing"}[1h])
        labels: {severity: page}
        annotations:
          summary: Many pushes take more than 2 s to become searchable
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxPushesLate.md
      # The maximum allowed delay is 30 s. A shard that is being rebuilt is expected to lag, and then catches up.
      - alert: AxPushesLate
        expr: |
          max by (namespace, shard) (ax_indexer_lag_seconds) > 30
            unless on (namespace, shard) max_over_time(ax_indexer_rebuilding[5m]) == 1
            unless on (namespace) max_over_time(ALERTS{alertname=~"Ax(NoLeader|RoleMissing|ShardBlocked|StoreAway)"}[5m])
        for: 2m
        labels: {severity: page, slo: freshness}
        annotations:
          summary: Changes in shard {{ $labels.shard }} have waited for {{ $value | humanizeDuration }} to become searchable
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxPushesLate.md
      - alert: AxPushesLate
        expr: ax:slo_lasting{slo="freshness"}
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: More than 1 in 100 pushes take more than 2 s to become searchable
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxPushesLate.md
      - alert: AxPushesLate
        expr: max by (namespace, shard) (ax_indexer_rebuilding) == 1
        for: 2h
        labels: {severity: ticket, slo: freshness}
        annotations:
          summary: Shard {{ $labels.shard }} has been rebuilding for two hours; its new changes are delayed until it finishes
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxPushesLate.md
