# What does not mend itself. A page is for what people notice, or will as soon as one more thing fails.
# Outages fire after 30 s, the longest that a push may wait. Alertmanager's `group_wait` keeps a restart from waking anybody.
groups:
  - name: automatosx-causes
    rules:
      # Processes by role; of query nodes, those that a balancer sends searches to. `ax serve` is one of each: its
      # three series differ by name only, which a plain `or` does not look at.
      - record: ax:processes:count
        expr: |
          count by (namespace, role) (label_replace(
            ax_query_ready == 1 or on (__name__) {__name__=~"ax_indexer_shards|ax_ingest_repositories"}, "role", "$1", "__name__", "ax_([a-z]+)_.+"
          ))
      # Where a process of ours runs, or Prometheus tries to reach one.
      - record: ax:present
        expr: |
          group by (namespace) (
            {__name__=~"ax_query_ready|ax_indexer_shards|ax_ingest_repositories|ax_coordinator_leading"}
              or up{job="automatosx"} or up{container="ax",role=~"standalone|query|indexer|ingest|coordinator"}
          )
      # When even the targets are gone, an outage looks like an uninstallation. It counts as an outage for a day.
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
          summary: No process of the role {{ $labels.role }} runs and is ready, or Prometheus reaches none
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxRoleMissing.md

      # Without etcd nobody leads, and pushes wait. With etcd, the shards of an indexer that ends go to nobody.
      - alert: AxNoLeader
        expr: ax:expected unless max by (namespace) (ax_coordinator_leading) == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: No coordinator leads. If etcd is away, pushes wait
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxNoLeader.md

      # Query nodes look for new versions all the time, whether there are pushes or not.
      - record: ax:shards_without_store:sum
        expr: sum by (namespace) (ax_query_shards_without_store) > 0
      - alert: AxStoreAway
        expr: ax:shards_without_store:sum
        for: 30s
        labels: {severity: page}
        annotations:
          summary: The object store does not answer, so that pushes wait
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
          summary: The restored index has repositories that are not registered, and are never updated
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxRepositoryUnregistered.md

      - alert: AxShardBlocked
        expr: max by (namespace, shard) (ax_indexer_blocked) == 1 unless on (namespace) ax:shards_without_store:sum
        for: 30s
        labels: {severity: page}
        annotations:
          summary: Shard {{ $labels.shard }} stands still, so that new changes in it are not found
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxShardBlocked.md

      # They count as answered, and may be quick. An outage that pages is cause enough for them.
      - alert: AxSearchPartial
        expr: |
          sum by (namespace) (rate(ax_query_partial_total[5m])) / sum by (namespace) (rate(ax_query_searches_total[5m])) > 0.25
            unless on (namespace) ALERTS{alertname=~"Ax.+",severity="page"}
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the answers say that something is missing'
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSearchPartial.md

      - alert: AxVoterMissing
        expr: max by (namespace) (ax_quorum_silent_voters) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The quorum lacks {{ $value }} of its voters, and may not survive the loss of another
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxVoterMissing.md

      # Query nodes count them once a minute; indexers know at once.
      - alert: AxChangesSetAside
        expr: |
          max by (namespace) (ax_query_quarantined_changes) > 0
            or sum by (namespace) (increase(ax_indexer_quarantined_total[5m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: Changes could not be indexed and are set aside
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxChangesSetAside.md

      - alert: AxPluginUnwell
        expr: max by (namespace) (ax_plugins_unwell) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: A plugin cannot be loaded, or is throttled or switched off
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxPluginUnwell.md

      # Such pushes are never emitted, so that AxPushesLate does not see them. Ingest tries again within five minutes.
      - alert: AxIngestFailing
        expr: sum by (namespace, code) (increase(ax_ingest_errors_total[15m])) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: Ingest keeps failing with {{ $labels.code }}, so that pushes to a repository are not found
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxIngestFailing.md

      # A rate limit may last an hour, and mends itself.
      - alert: AxConnectionStuck
        expr: |
          (
            sum by (namespace, connection) (increase(ax_ingest_listings_total{result!="complete"}[1h])) > 0
              unless sum by (namespace, connection) (increase(ax_ingest_listings_total{result="complete"}[1h])) > 0
          ) or max by (namespace, connection) (ax_ingest_held_removals) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: The connection {{ $labels.connection }} cannot list its code host, or holds removals back
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxConnectionStuck.md

      - alert: AxInvariantViolated
        expr: sum by (namespace, invariant) (increase(ax_invariant_violations_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: An answer or a manifest broke invariant {{ $labels.invariant }}
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxInvariantViolated.md

      # Volumes by the kubelet, and file systems of plain machines by node_exporter. In Kubernetes, the latter is in another
      # namespace, and does not count.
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
          summary: Only {{ $value | humanizePercentage }} of {{ $labels.persistentvolumeclaim }}{{ $labels.mountpoint }} is free; shards stand still once it is full
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxDiskFilling.md

      - alert: AxEtcdFull
        expr: max by (namespace) (ax_coordination_etcd_full) == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: etcd is full and refuses writes, so that new repositories and processes wait
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxEtcdFull.md
      # Three quarters of etcd's default quota of 2 GiB.
      - alert: AxEtcdFull
        expr: max by (namespace) (ax_coordination_etcd_bytes) > 1.5 * 2 ^ 30
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: etcd has grown to {{ $value | humanize1024 }}B, and refuses writes at its quota, 2 GiB by default
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxEtcdFull.md

      - alert: AxSnapshotFailing
        expr: max by (namespace) (ax_coordinator_snapshot_failing) == 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: The scheduled snapshot, or its copy, has failed for half an hour
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxSnapshotFailing.md

      - alert: AxCertificateEnds
        expr: ax_certificate_expires_seconds - time() < 2 * 86400
        labels: {severity: page}
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} ends within two days; then connections fail
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxCertificateEnds.md
      - alert: AxCertificateEnds
        expr: ax_certificate_expires_seconds - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}
          runbook_url: https://github.com/automatosx/automatosx/blob/main/docs/runbooks/AxCertificateEnds.md
