# promtool test rules tests/watch/alerts_test.yaml
# Each test asks for all alerts that fire at a moment, so that one too many fails it as well.
rule_files: [../../helm/automatosx/alerts/*.yaml]
evaluation_interval: 1m

tests:
  # Objectives: 100 searches a minute, and what is late or fails among them.
  - name: 2 % of the searches fail for an hour, in one namespace of two
    interval: 1m
    input_series:
      - {series: 'ax_query_http_requests_total{namespace="a",route="/api/v1/search",status="200"}', values: '0+98x600'}
      - {series: 'ax_query_http_requests_total{namespace="a",route="/api/v1/search",status="503"}', values: '0x400 0+2x60 120x140'}
      - {series: 'ax_query_http_requests_total{namespace="b",route="/api/v1/search",status="200"}', values: '0+98x600'}
      - {series: 'ax_query_http_requests_total{namespace="b",route="/api/v1/search",status="504"}', values: '0+2x600'}
      - {series: 'ax_query_http_requests_total{namespace="b",route="/api/v1/status",status="500"}', values: '0+2x600'}
    promql_expr_test:
      - {expr: 'count by (namespace, alertname, severity) (ALERTS{alertstate="firing"})', eval_time: 400m, exp_samples: []}
      - expr: 'count by (namespace, alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 459m
        exp_samples: [{labels: '{namespace="a",alertname="AxSearchErrors",severity="page"}', value: 1}]
      - {expr: 'count by (namespace, alertname, severity) (ALERTS{alertstate="firing",severity="page"})', eval_time: 500m, exp_samples: []}

  - name: 3 searches in 1,000 fail, which can wait until morning
    interval: 1m
    input_series:
      - {series: 'ax_query_http_requests_total{route="/",status="200"}', values: '0+997x180'}
      - {series: 'ax_query_http_requests_total{route="/",status="500"}', values: '0+3x180'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 180m
        exp_samples: [{labels: '{alertname="AxSearchErrors",severity="ticket"}', value: 1}]

  - name: five failures of a quiet night wake nobody
    interval: 1m
    input_series:
      - {series: 'ax_query_http_requests_total{route="/",status="200"}', values: '0x60 0+0x60'}
      - {series: 'ax_query_http_requests_total{route="/",status="500"}', values: '0x30 0+1x5 5x30'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 36m, exp_samples: []}

  - name: most searches are slow
    interval: 1m
    input_series:
      - {series: 'ax_query_search_seconds_count', values: '0+100x120'}
      - {series: 'ax_query_search_seconds_bucket{le="0.1"}', values: '0+20x120'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing",severity="page"})'
        eval_time: 30m
        exp_samples: [{labels: '{alertname="AxSearchSlow",severity="page"}', value: 1}]

  - name: 4 % of the searches are slow, which is within the objective
    interval: 1m
    input_series:
      - {series: 'ax_query_search_seconds_count', values: '0+100x120'}
      - {series: 'ax_query_search_seconds_bucket{le="0.1"}', values: '0+96x120'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 120m, exp_samples: []}

  - name: a fifth of the pushes is late
    interval: 1m
    input_series:
      - {series: 'ax_indexer_emitted_to_published_seconds_count', values: '0+10x120'}
      - {series: 'ax_indexer_emitted_to_published_seconds_bucket{le="2"}', values: '0+8x120'}
      - {series: 'ax_indexer_emitted_to_published_seconds_bucket{le="2.5"}', values: '0+10x120'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing",severity="page"})'
        eval_time: 30m
        exp_samples: [{labels: '{alertname="AxPushesLate",severity="page"}', value: 1}]

  - name: pushes are in time, in Prometheus 3, while one indexer is of a release without the bucket
    interval: 1m
    input_series:
      - {series: 'ax_indexer_emitted_to_published_seconds_count{instance="old"}', values: '0+10x30'}
      - {series: 'ax_indexer_emitted_to_published_seconds_count{instance="new"}', values: '0+10x30'}
      - {series: 'ax_indexer_emitted_to_published_seconds_bucket{instance="new",le="2.0"}', values: '0+10x30'}
    promql_expr_test:
      - {expr: 'sum(ax:slo_bad:rate5m)', eval_time: 30m, exp_samples: [{labels: '{}', value: 0}]}

  - name: a rebuild wakes nobody, and is a ticket when it does not end
    interval: 1m
    input_series:
      - {series: 'ax_indexer_rebuilding{shard="0"}', values: '1x130'}
      - {series: 'ax_indexer_lag_seconds{shard="0"}', values: '0+60x130'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 60m, exp_samples: []}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 130m
        exp_samples: [{labels: '{alertname="AxPushesLate",severity="ticket"}', value: 1}]

  # Causes.
  - name: a standalone server that was not ready for a moment has all roles
    interval: 1m
    input_series:
      - {series: 'ax_query_ready{instance="a"}', values: '1 1 0 1x30'}
      - {series: 'ax_indexer_shards{instance="a"}', values: '2x33'}
      - {series: 'ax_ingest_repositories{instance="a"}', values: '2x33'}
      - {series: 'ax_coordinator_leading{instance="a"}', values: '1x33'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 30m, exp_samples: []}

  - name: all indexers end, and one query node of two
    interval: 1m
    input_series:
      - {series: 'ax_query_ready{instance="a"}', values: '1x60'}
      - {series: 'ax_query_ready{instance="b"}', values: '1x30 0x30'}
      - {series: 'ax_ingest_repositories{instance="c",role="standalone"}', values: '9x60'}
      - {series: 'ax_indexer_shards{instance="d"}', values: '2x30 stale'}
      - {series: 'ax_coordinator_leading{instance="e"}', values: '1x60'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 30m, exp_samples: []}
      - expr: 'count by (alertname, severity, role) (ALERTS{alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{labels: '{alertname="AxRoleMissing",severity="page",role="indexer"}', value: 1}]

  - name: ingest never starts, and indexers and coordinators stay away for more than a day
    interval: 1m
    input_series:
      - {series: 'ax_query_ready', values: '1x1500'}
      - {series: 'ax_indexer_shards', values: '1x5 stale'}
      - {series: 'ax_coordinator_leading', values: '1x5 stale'}
    promql_expr_test:
      - expr: 'count by (alertname, role) (ALERTS{alertstate="firing"})'
        eval_time: 25h
        exp_samples:
          - {labels: '{alertname="AxRoleMissing",role="indexer"}', value: 1}
          - {labels: '{alertname="AxRoleMissing",role="ingest"}', value: 1}
          - {labels: '{alertname="AxNoLeader"}', value: 1}

  - name: three roles and the leader are missed for as long as there are targets, and a day more
    interval: 1m
    input_series:
      - {series: 'ax_query_ready{namespace="gone"}', values: '1x5 stale'}
      - {series: 'up{namespace="pods",container="ax",role="standalone"}', values: '0x1500'}
      - {series: 'up{namespace="machines",job="automatosx"}', values: '0x1500'}
      - {series: 'up{namespace="foreign",role="query"}', values: '0x1500'}
    promql_expr_test:
      - expr: 'count by (namespace) (ALERTS{alertstate="firing"})'
        eval_time: 23h
        exp_samples:
          - {labels: '{namespace="gone"}', value: 4}
          - {labels: '{namespace="pods"}', value: 4}
          - {labels: '{namespace="machines"}', value: 4}
      - expr: 'count by (namespace) (ALERTS{alertstate="firing"})'
        eval_time: 25h
        exp_samples:
          - {labels: '{namespace="pods"}', value: 4}
          - {labels: '{namespace="machines"}', value: 4}

  - name: the lead changes, then nobody has it
    interval: 1m
    input_series:
      - {series: 'ax_coordinator_leading{instance="a"}', values: '1x20 0x60'}
      - {series: 'ax_coordinator_leading{instance="b"}', values: '0x20 1x20 stale'}
      - {series: 'ax_query_ready', values: '1x60'}
      - {series: 'ax_indexer_shards', values: '1x60'}
      - {series: 'ax_ingest_repositories', values: '1x60'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 40m, exp_samples: []}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 50m
        exp_samples: [{labels: '{alertname="AxNoLeader",severity="page"}', value: 1}]

  - name: one shard stands still, and is not late besides
    interval: 1m
    input_series:
      - {series: 'ax_indexer_blocked{shard="0"}', values: '1x20'}
      - {series: 'ax_indexer_blocked{shard="1"}', values: '0x20'}
      - {series: 'ax_indexer_lag_seconds{shard="0"}', values: '0+60x20'}
      - {series: 'ax_indexer_lag_seconds{shard="1"}', values: '0x20'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, shard) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="AxShardBlocked",severity="page",shard="0"}', value: 1}]

  - name: one shard publishes nothing, another one is late for a moment
    interval: 1m
    input_series:
      - {series: 'ax_indexer_lag_seconds{shard="1"}', values: '0+10x20'}
      - {series: 'ax_indexer_lag_seconds{shard="2"}', values: '0x9 40 0x10'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, shard) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="AxPushesLate",severity="page",shard="1"}', value: 1}]

  - name: the store is away, and shards stand still for it; before, it was away for a moment
    interval: 1m
    input_series:
      - {series: 'ax_query_shards_without_store', values: '0x10 2 0x19 2x20'}
      - {series: 'ax_indexer_blocked{shard="0"}', values: '0x32 1x20'}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 30m, exp_samples: []}
      - expr: 'count by (alertname, severity) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 45m
        exp_samples: [{labels: '{alertname="AxStoreAway",severity="page"}', value: 1}]

  - name: answers are partial, few of them, most of them, and all while the store is away
    interval: 1m
    input_series:
      - {series: 'ax_query_searches_total{namespace="few"}', values: '0+100x40'}
      - {series: 'ax_query_partial_total{namespace="few"}', values: '0+5x40'}
      - {series: 'ax_query_searches_total{namespace="most"}', values: '0+100x40'}
      - {series: 'ax_query_partial_total{namespace="most"}', values: '0+60x40'}
      - {series: 'ax_query_searches_total{namespace="away"}', values: '0+100x40'}
      - {series: 'ax_query_partial_total{namespace="away"}', values: '0+100x40'}
      - {series: 'ax_query_shards_without_store{namespace="away"}', values: '1x40'}
    promql_expr_test:
      - expr: 'count by (alertname, namespace) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="AxSearchPartial",namespace="most"}', value: 1}
          - {labels: '{alertname="AxStoreAway",namespace="away"}', value: 1}

  - name: an indexer finds damage once, and a query node cannot load a shard for a moment, and later for good
    interval: 1m
    input_series:
      - {series: 'ax_indexer_store_damage_total{code="AX-S002"}', values: '_x10 1x130'}
      - {series: 'ax_query_faulty_shards{code="AX-S007"}', values: '0x10 1x2 0x100 1x25'}
    promql_expr_test:
      - expr: 'count by (alertname, code) (ALERTS{alertstate="firing"})'
        eval_time: 13m
        exp_samples: [{labels: '{alertname="AxStoreDamaged",code="AX-S002"}', value: 1}]
      - expr: 'count by (alertname, code) (ALERTS{alertstate="firing"})'
        eval_time: 130m
        exp_samples: [{labels: '{alertname="AxShardUnloadable",code="AX-S007"}', value: 1}]

  - name: a restore leaves a repository without a registration
    interval: 1m
    input_series:
      - {series: 'ax_query_unregistered_repositories', values: '0x10 1x30'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: []}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{labels: '{alertname="AxRepositoryUnregistered"}', value: 1}]

  - name: a voter is restarted, and later stays away
    interval: 1m
    input_series:
      - {series: 'ax_quorum_silent_voters{instance="leader"}', values: '1x4 0x14 1x20'}
      - {series: 'ax_quorum_silent_voters{instance="other"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 30m, exp_samples: []}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AxVoterMissing",severity="ticket"}', value: 1}]

  - name: changes are set aside
    interval: 1m
    input_series:
      - {series: 'ax_query_quarantined_changes{instance="a"}', values: '0x5 3x20'}
      - {series: 'ax_query_quarantined_changes{instance="b"}', values: '0x5 3x20'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples: [{labels: '{alertname="AxChangesSetAside",severity="ticket"}', value: 1}]

  - name: a plugin is throttled for two minutes, and later switched off
    interval: 1m
    input_series:
      - {series: 'ax_plugins_unwell', values: '0 1 1 0x7 1x9'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 7m
        exp_samples: []
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 18m
        exp_samples: [{labels: '{alertname="AxPluginUnwell",severity="ticket"}', value: 1}]

  - name: a remote refuses ingest every five minutes, and another is away for ten
    interval: 1m
    input_series:
      - {series: 'ax_ingest_errors_total{code="AX-R006"}', values: '0x4 1x4 2x4 3x4 4x4 5x4 6x4 7x4 8x4 9x4'}
      - {series: 'ax_ingest_errors_total{code="AX-R003"}', values: '0+1x10 10x40'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, code) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AxIngestFailing",severity="ticket",code="AX-R006"}', value: 1}]

  - name: one compaction job fails every five minutes, and another recovers after ten
    interval: 1m
    input_series:
      - {series: 'ax_indexer_setbacks_total{code="AX-X001"}', values: '0x4 1x4 2x4 3x4 4x4 5x4 6x4 7x4 8x4 9x4'}
      - {series: 'ax_indexer_setbacks_total{code="AX-S004"}', values: '0+1x10 10x40'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, code) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AxCompactionFailing",severity="ticket",code="AX-X001"}', value: 1}]

  - name: one connection loses its token, one fails now and then, and one holds removals
    interval: 1m
    input_series:
      - {series: 'ax_ingest_listings_total{connection="refused",result="complete"}', values: '0+1x10 10x110'}
      - {series: 'ax_ingest_listings_total{connection="refused",result="AX-H003"}', values: '_x10 1+1x110'}
      - {series: 'ax_ingest_listings_total{connection="flaky",result="complete"}', values: '0+1x120'}
      - {series: 'ax_ingest_listings_total{connection="flaky",result="AX-H005"}', values: '0+1x120'}
      - {series: 'ax_ingest_held_removals{connection="flaky"}', values: '0x120'}
      - {series: 'ax_ingest_held_removals{connection="held"}', values: '0x60 7x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 80m
        exp_samples: []
      - expr: 'count by (alertname, severity, connection) (ALERTS{alertstate="firing"})'
        eval_time: 110m
        exp_samples:
          - {labels: '{alertname="AxConnectionStuck",severity="ticket",connection="refused"}', value: 1}
          - {labels: '{alertname="AxConnectionStuck",severity="ticket",connection="held"}', value: 1}

  - name: an invariant is violated once
    interval: 1m
    input_series:
      - {series: 'ax_invariant_violations_total{invariant="I4"}', values: '0x25'}
      - {series: 'ax_invariant_violations_total{invariant="I8"}', values: '0x5 1x20'}
    promql_expr_test:
      - expr: 'count by (alertname, invariant) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples: [{labels: '{alertname="AxInvariantViolated",invariant="I8"}', value: 1}]

  - name: volumes fill, of ours and of somebody else
    interval: 1m
    input_series:
      - {series: 'ax_query_ready{namespace="a"}', values: '1x40'}
      - {series: 'ax_indexer_shards{namespace="a"}', values: '1x40'}
      - {series: 'ax_ingest_repositories{namespace="a"}', values: '1x40'}
      - {series: 'ax_coordinator_leading{namespace="a"}', values: '1x40'}
      - {series: 'kubelet_volume_stats_available_bytes{namespace="a",persistentvolumeclaim="data-0"}', values: '5x40'}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="a",persistentvolumeclaim="data-0"}', values: '100x40'}
      - {series: 'kubelet_volume_stats_available_bytes{namespace="a",persistentvolumeclaim="data-1"}', values: '50x40'}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="a",persistentvolumeclaim="data-1"}', values: '100x40'}
      - {series: 'node_filesystem_avail_bytes{namespace="b",mountpoint="/"}', values: '5x40'}
      - {series: 'node_filesystem_size_bytes{namespace="b",mountpoint="/"}', values: '100x40'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, persistentvolumeclaim) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{labels: '{alertname="AxDiskFilling",severity="ticket",persistentvolumeclaim="data-0"}', value: 1}]

  - name: a plain machine's disk fills
    interval: 1m
    input_series:
      - {series: 'ax_query_ready', values: '1x40'}
      - {series: 'ax_indexer_shards', values: '1x40'}
      - {series: 'ax_ingest_repositories', values: '1x40'}
      - {series: 'ax_coordinator_leading', values: '1x40'}
      - {series: 'node_filesystem_avail_bytes{mountpoint="/var"}', values: '5x40'}
      - {series: 'node_filesystem_size_bytes{mountpoint="/var"}', values: '100x40'}
      - {series: 'node_filesystem_avail_bytes{mountpoint="/run/lock"}', values: '0x40'}
      - {series: 'node_filesystem_size_bytes{mountpoint="/run/lock"}', values: '100x40'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, mountpoint) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{labels: '{alertname="AxDiskFilling",severity="ticket",mountpoint="/var"}', value: 1}]

  - name: etcd grows, then refuses writes
    interval: 1m
    input_series:
      - {series: 'ax_coordination_etcd_bytes', values: '1e9x20 1.9e9x40'}
      - {series: 'ax_coordination_etcd_full', values: '0x50 1x10'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: []}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 45m
        exp_samples: [{labels: '{alertname="AxEtcdFull",severity="ticket"}', value: 1}]
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 55m
        exp_samples:
          - {labels: '{alertname="AxEtcdFull",severity="ticket"}', value: 1}
          - {labels: '{alertname="AxEtcdFull",severity="page"}', value: 1}

  - name: snapshots fail for ten minutes in one cluster, and for good in another
    interval: 1m
    input_series:
      - {series: 'ax_coordinator_snapshot_failing{namespace="a"}', values: '0x25 1x10'}
      - {series: 'ax_coordinator_snapshot_failing{namespace="b"}', values: '1x35'}
    promql_expr_test:
      - expr: 'count by (alertname, namespace) (ALERTS{alertstate="firing"})'
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="AxSnapshotFailing",namespace="b"}', value: 1}

  - name: one standby region catches up after a large copy, and another loses its primary
    interval: 1m
    input_series:
      - {series: 'ax_coordinator_standby_lag_seconds{namespace="a"}', values: '15x6 75+60x3'}
      - {series: 'ax_coordinator_standby_lag_seconds{namespace="b"}', values: '15+60x10'}
    promql_expr_test:
      - expr: 'count by (alertname, namespace) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="AxRegionBehind",namespace="b"}', value: 1}

  - name: a monitor's event waits for over an hour, and a history cannot be indexed
    interval: 1m
    input_series:
      - {series: 'ax_query_monitor_queue_age_seconds', values: '0+60x70'}
      - {series: 'ax_ingest_history_failures_total', values: '0x30 1+1x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 55m, exp_samples: []}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="AxMonitorsLate"}', value: 1}
          - {labels: '{alertname="AxIngestFailing"}', value: 1}

  - name: standby mirrors lag briefly, and then for over an hour
    interval: 1m
    input_series:
      - {series: 'ax_ingest_missing_standbys', values: '3x20 0 2x70'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 70m, exp_samples: []}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 90m
        exp_samples: [{labels: '{alertname="AxStandbyMissing"}', value: 1}]

  - name: all requests to the chat model fail, and a tenth of those for embeddings
    interval: 1m
    input_series:
      - {series: 'ax_query_model_requests_total{kind="chat",outcome="failed"}', values: '0+1x30'}
      - {series: 'ax_query_model_requests_total{kind="embeddings",outcome="failed"}', values: '0+1x30'}
      - {series: 'ax_query_model_requests_total{kind="embeddings",outcome="done"}', values: '0+9x30'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: 'count by (alertname, kind) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="AxModelFailing",kind="chat"}', value: 1}

  - name: certificates end in 30 days, in 10, and tomorrow
    interval: 1m
    input_series:
      - {series: 'ax_certificate_expires_seconds{file="a.pem"}', values: '2592000x5'}
      - {series: 'ax_certificate_expires_seconds{file="b.pem"}', values: '864000x5'}
      - {series: 'ax_certificate_expires_seconds{file="c.pem"}', values: '86400x5'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, file) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="AxCertificateEnds",severity="ticket",file="b.pem"}', value: 1}
          - {labels: '{alertname="AxCertificateEnds",severity="ticket",file="c.pem"}', value: 1}
          - {labels: '{alertname="AxCertificateEnds",severity="page",file="c.pem"}', value: 1}
