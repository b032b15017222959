# Problems that do not resolve on their own. An alert pages if users are affected, or will be after one more failure. Outage
# alerts fire after 30 s, the maximum allowed indexing delay. Alertmanager's `group_wait` keeps restarts from paging.
groups:
  - name: automatosx-causes
    rules:
      # Process count by role. Query nodes are counted only if they are ready for searches. `ax serve` counts once for each
      # role: its three series differ only by name, which a plain `or` ignores.
      - record: ax:processes:count
        expr: |
          count by (namespace, role) (label_replace(
            ax_query_ready == 1 or on (__name__) {__name__=~"ax_indexer_shards|ax_ingest_repositories"}, "role", "$1", "__name__", "ax_([a-z]+)_.+"
          ))
      # Namespaces in which an AutomatosX process runs, or in which Prometheus tries to scrape one.
      - record: ax:present
        expr: |
          group by (namespace) (
            {__name__=~"ax_query_ready|ax_indexer_shards|ax_ingest_repositories|ax_coordinator_leading"}
              or up{job="automatosx"} or up{container="ax",role=~"standalone|query|indexer|ingest|coordinator"}
          )
      # If the scrape targets are gone too, an outage looks like an uninstall. Treat it as an outage for one day.
      - record: ax:expected
        expr: max_over_time(ax:present[1d])
      - alert: AxRoleMissing
        expr: |
          (
            label_replace(ax:expected, "role", "query", "", "")
              or label_replace(ax:expected, "role", "indexer", "", "")
              or label_replace(ax:expected, "role", "ingest", "", "")
          ) unless ax:processes:count
        for: 30s
        labels: {severity: page}
        annotations:
          summary: No {{ $labels.role }} process is running and ready, or Prometheus cannot reach any
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxRoleMissing.md

      # If etcd is down, there is no leader and pushes are delayed. If it is up, a failed indexer's shards are not reassigned.
      - alert: AxNoLeader
        expr: ax:expected unless max by (namespace) (ax_coordinator_leading) == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: No coordinator is the leader. If etcd is unavailable, pushes are delayed
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxNoLeader.md

      # Query nodes poll for new versions continuously, even when there are no pushes.
      - record: ax:shards_without_store:sum
        expr: sum by (namespace) (ax_query_shards_without_store) > 0
      - alert: AxStoreAway
        expr: ax:shards_without_store:sum
        for: 30s
        labels: {severity: page}
        annotations:
          summary: The object store is not responding, so pushes are delayed
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxStoreAway.md

      # A counter first appears with the value 1, which `increase` does not see.
      - alert: AxStoreDamaged
        expr: |
          sum by (namespace, code) (
            increase(ax_indexer_store_damage_total[1h]) > 0
            or ax_indexer_store_damage_total unless ax_indexer_store_damage_total offset 1h
          )
        labels: {severity: ticket}
        annotations:
          summary: The object store has lost or damaged index data ({{ $labels.code }}), and shards are being repaired
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxStoreDamaged.md

      - alert: AxShardUnloadable
        expr: sum by (namespace, code) (ax_query_faulty_shards) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: Query nodes cannot load or update shards ({{ $labels.code }})
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxShardUnloadable.md

      - alert: AxRepositoryUnregistered
        expr: max by (namespace) (ax_query_unregistered_repositories) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The restored index contains unregistered repositories, which are never updated
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxRepositoryUnregistered.md

      - alert: AxShardBlocked
        expr: max by (namespace, shard) (ax_indexer_blocked) == 1 unless on (namespace) ax:shards_without_store:sum
        for: 30s
        labels: {severity: page}
        annotations:
          summary: Shard {{ $labels.shard }} is stalled, so its new changes are not searchable
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxShardBlocked.md

      # Partial results count as successful, and may be fast. Suppressed during an outage that pages, which explains them.
      - alert: AxSearchPartial
        expr: |
          sum by (namespace) (rate(ax_query_partial_total[5m])) / sum by (namespace) (rate(ax_query_searches_total[5m])) > 0.25
            unless on (namespace) ALERTS{alertname=~"Ax.+",severity="page"}
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $value | humanizePercentage }} of searches return partial results'
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSearchPartial.md

      - alert: AxVoterMissing
        expr: max by (namespace) (ax_quorum_silent_voters) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The quorum is missing {{ $value }} of its voters, and may not survive the loss of another
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxVoterMissing.md

      # Query nodes count quarantined changes once a minute. Indexers report them immediately.
      - alert: AxChangesSetAside
        expr: |
          max by (namespace) (ax_query_quarantined_changes) > 0
            or sum by (namespace) (increase(ax_indexer_quarantined_total[5m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: Changes could not be indexed and were quarantined
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxChangesSetAside.md

      - alert: AxPluginUnwell
        expr: max by (namespace) (ax_plugins_unwell) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: A plugin cannot be loaded, or is throttled or disabled
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxPluginUnwell.md

      # These pushes are never emitted, so AxPushesLate does not see them. Ingest retries within five minutes.
      - alert: AxIngestFailing
        expr: sum by (namespace, code) (increase(ax_ingest_errors_total[15m])) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: Ingest keeps failing with {{ $labels.code }}, so pushes to a repository are not indexed
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxIngestFailing.md
      - alert: AxIngestFailing
        expr: sum by (namespace) (increase(ax_ingest_history_failures_total[15m])) > 0
        for: 30m
        labels: {severity: ticket, code: AX-A015}
        annotations:
          summary: Ingest keeps failing to index the history of a repository
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxIngestFailing.md

      # A standby lags for a moment after each push, and for longer during its first clone.
      - alert: AxStandbyMissing
        expr: sum by (namespace) (ax_ingest_missing_standbys) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: '{{ $value }} repositories have no current standby mirror'
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxStandbyMissing.md

      # Indexers retry within five minutes. The shard is not stalled, so AxShardBlocked does not fire.
      - alert: AxCompactionFailing
        expr: sum by (namespace, code) (increase(ax_indexer_setbacks_total[15m])) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: Compaction keeps failing with {{ $labels.code }}, so symbols and restore points may be missing
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxCompactionFailing.md

      # A rate limit can last an hour, and clears on its own.
      - alert: AxConnectionStuck
        expr: |
          (
            sum by (namespace, connection) (increase(ax_ingest_listings_total{result!="complete"}[1h])) > 0
              unless sum by (namespace, connection) (increase(ax_ingest_listings_total{result="complete"}[1h])) > 0
          ) or max by (namespace, connection) (ax_ingest_held_removals) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: Connection {{ $labels.connection }} cannot list repositories on its code host, or has removals on hold
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxConnectionStuck.md

      - alert: AxInvariantViolated
        expr: sum by (namespace, invariant) (increase(ax_invariant_violations_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: A response or a manifest violated invariant {{ $labels.invariant }}
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxInvariantViolated.md

      # The kubelet reports volumes, and node_exporter reports file systems outside Kubernetes. In Kubernetes, node_exporter
      # runs in another namespace, so it is ignored.
      - alert: AxDiskFilling
        expr: |
          (
              kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes
            or
              node_filesystem_avail_bytes{mountpoint!~"/(boot|dev|proc|run|sys)(/.*)?"} / node_filesystem_size_bytes
          ) < 0.1 and on (namespace) ax:processes:count
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: Only {{ $value | humanizePercentage }} of {{ $labels.persistentvolumeclaim }}{{ $labels.mountpoint }} is free; shards will stall when it is full
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxDiskFilling.md

      - alert: AxEtcdFull
        expr: max by (namespace) (ax_coordination_etcd_full) == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: etcd is full and rejects writes, so new repositories and processes are blocked
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxEtcdFull.md
      # Three quarters of etcd's default quota of 2 GiB.
      - alert: AxEtcdFull
        expr: max by (namespace) (ax_coordination_etcd_bytes) > 1.5 * 2 ^ 30
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: etcd has grown to {{ $value | humanize1024 }}B, and will reject writes at its quota (2 GiB by default)
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxEtcdFull.md

      - alert: AxMonitorsLate
        expr: max by (namespace) (ax_query_monitor_queue_age_seconds) > 3600
        labels: {severity: ticket}
        annotations:
          summary: An event of a monitor has been waiting for delivery for {{ $value | humanizeDuration }}
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxMonitorsLate.md

      - alert: AxModelFailing
        expr: |
          (sum by (namespace, kind) (increase(ax_query_model_requests_total{outcome!="done"}[30m])) >= 5)
            / sum by (namespace, kind) (increase(ax_query_model_requests_total[30m])) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Most requests to the {{ $labels.kind }} model fail or time out
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxModelFailing.md

      - alert: AxSnapshotFailing
        expr: max by (namespace) (ax_coordinator_snapshot_failing) == 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: Taking or copying the scheduled snapshot has been failing for 30 minutes
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSnapshotFailing.md

      # This pages, because the standby soon refuses searches, and the cause may be the loss of the primary.
      - alert: AxRegionBehind
        expr: max by (namespace) (ax_coordinator_standby_lag_seconds) > 60
        for: 5m
        labels: {severity: page}
        annotations:
          summary: The standby region is {{ $value | humanizeDuration }} behind its primary
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxRegionBehind.md

      - alert: AxCertificateEnds
        expr: ax_certificate_expires_seconds - time() < 2 * 86400
        labels: {severity: page}
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} expires within two days, after which connections will fail
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxCertificateEnds.md
      - alert: AxCertificateEnds
        expr: ax_certificate_expires_seconds - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxCertificateEnds.md
