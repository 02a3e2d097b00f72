# Unit tests for `promtool test rules`. Each check lists all alerts that fire.
rule_files: [../../../../../deploy/prometheus-alerts.yaml]
evaluation_interval: 1m

tests:
  - name: one voter of three dies, the leader changes, and the voter returns
    interval: 1m
    input_series:
      - {series: 'coracle_voters{job="c",instance="a"}', values: 3+0x9}
      - {series: 'coracle_voters{job="c",instance="b"}', values: 3+0x9}
      - {series: 'coracle_tolerated_failures{job="c",instance="a"}', values: 1 0 0 0 NaN NaN NaN NaN NaN NaN}
      - {series: 'coracle_tolerated_failures{job="c",instance="b"}', values: NaN NaN NaN NaN 0 0 0 1}
      - {series: 'coracle_peer_silent{job="c",instance="a",member="3"}', values: 0 1 1 1 NaN NaN NaN NaN NaN NaN}
      - {series: 'coracle_peer_silent{job="c",instance="b",member="3"}', values: NaN NaN NaN NaN 1 1 1 0}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleMemberSilent",member="3"}', value: 1}
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleMemberSilent",member="3"}', value: 1}
          - {labels: '{alertname="CoracleNoSpareVoter"}', value: 1}
      - eval_time: 7m
        expr: *firing
        exp_samples: []

  - name: a single member in memory without TLS, beside a broken etcd
    interval: 1m
    input_series:
      - {series: 'coracle_version_info{job="c",instance="a"}', values: 1+0x9}
      - {series: 'coracle_voters{job="c",instance="a"}', values: 1+0x9}
      - {series: 'coracle_tolerated_failures{job="c",instance="a"}', values: 0+0x9}
      - {series: 'coracle_disk_free_bytes{job="c",instance="a"}', values: NaN NaN NaN NaN NaN NaN}
      - {series: 'coracle_certificate_expiry_timestamp_seconds{job="c",instance="a"}', values: NaN NaN NaN NaN NaN NaN}
      - {series: 'etcd_server_has_leader{job="c",instance="etcd"}', values: 0+0x9}
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples: []

  - name: the majority dies, then the last member
    interval: 1m
    input_series:
      - {series: 'coracle_version_info{job="c",instance="a"}', values: 1 1 1 stale}
      - {series: 'etcd_server_has_leader{job="c",instance="a"}', values: 1 0 0 stale}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleNoLeader",instance="a"}', value: 1}
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleClusterDown"}', value: 1}

  - name: a member is well for 20 minutes, then everything degrades
    interval: 1m
    input_series:
      - {series: 'coracle_version_info{job="c",instance="a"}', values: 1+0x40}
      - {series: 'coracle_follower_lag_entries{job="c",instance="a",member="2"}', values: 0+400x40}
      - {series: 'coracle_oldest_unapplied_age_seconds{job="c",instance="a"}', values: 0+1x40}
      - {series: 'etcd_server_leader_changes_seen_total{job="c",instance="a"}', values: 1+0x20 2+1x19}
      - {series: 'coracle_disk_free_bytes{job="c",instance="a"}', values: 4e9-1e8x40}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="c",instance="a",le="0.064"}', values: 0+60x20 1200+0x19}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="c",instance="a",le="0.256"}', values: 0+60x40}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="c",instance="a",le="+Inf"}', values: 0+60x40}
      - {series: 'coracle_snapshot_save_failures_total{job="c",instance="a"}', values: 0+0x20 1+0x19}
      - {series: 'coracle_certificate_expiry_timestamp_seconds{job="c",instance="a"}', values: 606600+0x40}
    promql_expr_test:
      - eval_time: 20m
        expr: *firing
        exp_samples: []
      - eval_time: 40m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleMemberBehind",member="2"}', value: 1}
          - {labels: '{alertname="CoracleFrequentElections"}', value: 1}
          - {labels: '{alertname="CoracleApplyStalled",instance="a"}', value: 1}
          - {labels: '{alertname="CoracleDiskNearlyFull",instance="a"}', value: 1}
          - {labels: '{alertname="CoracleDiskSlow",instance="a"}', value: 1}
          - {labels: '{alertname="CoracleSnapshotsFail",instance="a"}', value: 1}
          - {labels: '{alertname="CoracleCertificateExpires",instance="a"}', value: 1}

  - name: an upgrade is not finished
    interval: 1m
    input_series:
      - {series: 'coracle_version_info{job="c",instance="a",framework_version="1",application_version="1"}', values: 1+0x360}
      - {series: 'coracle_version_info{job="c",instance="b",framework_version="1",application_version="2"}', values: 1+0x360}
    promql_expr_test:
      - eval_time: 5h
        expr: *firing
        exp_samples: []
      - eval_time: 6h
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleMixedVersions"}', value: 1}

  - name: a store reaches its limit, and keys are deleted
    interval: 1m
    input_series:
      - {series: 'coracle_store_live_bytes{job="c",instance="a"}', values: 79 79 80 90 100 10+0x9}
      - {series: 'coracle_store_live_limit_bytes{job="c",instance="a"}', values: 100+0x14}
      - {series: 'coracle_store_growth_refused{job="c",instance="a"}', values: 0 0 0 0 1 0+0x9}
      - {series: 'coracle_store_growth_refused{job="c",instance="stopped"}', values: NaN NaN NaN NaN NaN NaN}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples: []
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleStoreNearlyFull"}', value: 1}
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleStoreNearlyFull"}', value: 1}
          - {labels: '{alertname="CoracleStoreFull"}', value: 1}
      - eval_time: 10m
        expr: *firing
        exp_samples: []

  - name: a store fills a heap far below its limit, and a process loses a hold
    interval: 1m
    input_series:
      - {series: 'coracle_store_live_bytes{job="c",instance="a"}', values: 20+0x20}
      - {series: 'coracle_store_live_limit_bytes{job="c",instance="a"}', values: 100+0x20}
      - {series: 'coracle_store_heap_bytes{job="c",instance="a"}', values: 30+0x20}
      - {series: 'coracle_store_heap_limit_bytes{job="c",instance="a"}', values: 35 35 35 300+0x17}
      - {series: 'coracle_store_lost_holds_total{job="c",instance="p"}', values: 0 0 1+0x18}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleStoreNearlyFull"}', value: 1}
          - {labels: '{alertname="CoracleHoldsLost",instance="p"}', value: 1}
      - eval_time: 20m
        expr: *firing
        exp_samples: []

  - name: a replica of a host stops, and other groups lose their leaders
    interval: 1m
    input_series:
      - {series: 'coracle_groups_stopped{job="c",instance="a",type="cart"}', values: 0 1 1 1 1 1}
      - {series: 'coracle_groups_leaderless{job="c",instance="b",type="cart"}', values: 0 9 0 0 3 3}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleReplicasStopped",instance="a"}', value: 1}
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleReplicasStopped",instance="a"}', value: 1}
          - {labels: '{alertname="CoracleGroupsWithoutLeader",instance="b"}', value: 1}

  - name: no host leads a group, one replica stays behind, and another warns
    interval: 1m
    input_series:
      - {series: 'coracle_groups{job="c",instance="a",type="cart"}', values: 4+0x20}
      - {series: 'coracle_groups{job="c",instance="b",type="cart"}', values: 4+0x20}
      - {series: 'coracle_groups_leading{job="c",instance="a",type="cart"}', values: 2+0x20}
      - {series: 'coracle_groups_leading{job="c",instance="b",type="cart"}', values: 2 1 1 1 2+0x16}
      - {series: 'coracle_groups_behind{job="c",instance="a",type="cart"}', values: 1+0x20}
      - {series: 'coracle_groups_warning{job="c",instance="b",type="cart"}', values: 1+0x20}
    promql_expr_test:
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleGroupsNotLed"}', value: 1}
      - eval_time: 16m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleReplicasBehind",instance="a"}', value: 1}
          - {labels: '{alertname="CoracleReplicasWarn",instance="b"}', value: 1}

  - name: memory shortens the retention of keys in one job, and keepKeys in another
    interval: 1m
    input_series:
      - {series: 'coracle_effects_keys_retention_seconds{job="c",instance="a"}', values: 3600+0x20}
      - {series: 'coracle_effects_keys_shortened{job="c",instance="a"}', values: 1+0x20}
      - {series: 'coracle_effects_keys_retention_seconds{job="d",instance="b"}', values: 600+0x20}
      - {series: 'coracle_effects_keys_shortened{job="d",instance="b"}', values: 0+0x20}
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleKeyRetentionShortened"}', value: 1}

  - name: a publisher is down, and its events fill the group
    interval: 1m
    input_series:
      - {series: 'coracle_effects_events_age_seconds{job="c",instance="a",topic="t"}', values: 0+60x20}
      - {series: 'coracle_effects_fill_ratio{job="c",instance="a"}', values: 0+0.1x20}
    promql_expr_test:
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleEffectsWait"}', value: 1}
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CoracleEffectsWait"}', value: 1}
          - {labels: '{alertname="CoracleEffectsNearlyFull"}', value: 1}
