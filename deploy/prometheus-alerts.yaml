# Alerts for Coracle clusters. List this file under `rule_files`, and scrape each cluster as a separate job.
#
# Only the leader reports metrics about other members. Rules on those metrics aggregate by job, so they survive a leader change.
# `and … coracle_version_info` keeps a rule from matching etcd or other programs.
groups:
  - name: coracle
    rules:
      - alert: CoracleClusterDown
        expr: count by (job) (last_over_time(coracle_version_info[1d])) unless on (job) coracle_version_info
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.job }} can be scraped. This alert resolves automatically after a day."
      - alert: CoracleNoLeader
        expr: etcd_server_has_leader == 0 and on (job, instance) coracle_version_info
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader: it has stopped or is partitioned, or a majority is down. On hosts, groups with their own majority still serve."
      - alert: CoracleMemberSilent
        expr: max by (job, raft_group, member) (coracle_peer_silent == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.job }} does not respond to the leader. Start or replace it."
      - alert: CoracleMemberRemoved
        expr: sum by (job, raft_group) (increase(coracle_automatic_removals_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "An unreachable member of {{ $labels.job }} was removed automatically. Run `coracle cluster status`."
      - alert: CoracleNoSpareVoter
        # Excludes clusters of one or two voters, which never have a spare voter.
        expr: max by (job, raft_group) (coracle_tolerated_failures == 0 and coracle_voters >= 3)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "One more failure would leave {{ $labels.job }} without a majority of its members or hosts. Run `coracle cluster status`."
      - alert: CoracleMemberBehind
        expr: max by (job, raft_group, member) (coracle_follower_lag_entries > 10000)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.job }} is more than 10,000 entries behind."
      - alert: CoracleApplyStalled
        expr: coracle_oldest_unapplied_age_seconds > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} applies entries more than 30 s late. Read its log."
      - alert: CoracleFrequentElections
        # A host reports the sum of its groups' leader changes, so the rule uses the mean per group.
        expr: >-
          max by (job, raft_group) (
            (increase(etcd_server_leader_changes_seen_total[15m]) / clamp_min(max_over_time(coracle_groups[15m]), 1)
              or increase(etcd_server_leader_changes_seen_total[15m])) > 4
            and on (job, instance) coracle_version_info)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} keeps changing. Check network, disks and JVM pauses."
      - alert: CoracleDiskNearlyFull
        expr: coracle_disk_free_bytes < 2 ^ 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has less than 1 GiB of free disk space."
      - alert: CoracleDiskSlow
        expr: >-
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1
          and on (job, instance) coracle_version_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the syncs of {{ $labels.instance }} take over 100 ms."
      - alert: CoracleSnapshotsFail
        expr: increase(coracle_snapshot_save_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write a snapshot, so its log keeps growing. Read its log."
      - alert: CoracleCertificateExpires
        # Lower this for certificates that are renewed less than a week before they expire.
        expr: coracle_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }}, or of its certificate authority, expires in less than a week."
      - alert: CoracleMixedVersions
        expr: count by (job, raft_group) (count by (job, raft_group, framework_version, application_version) (coracle_version_info)) > 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "The members of {{ $labels.job }} run different versions. Finish the upgrade."
      - alert: CoracleStoreNearlyFull
        expr: >-
          max by (job, raft_group) (
            coracle_store_live_bytes / coracle_store_live_limit_bytes >= 0.8
            or coracle_store_heap_bytes / coracle_store_heap_limit_bytes >= 0.8)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The store of {{ $labels.job }} has used 80 % of its limit or of a heap. Run `coracle cluster status`."
      - alert: CoracleStoreFull
        # Uses a time window, because a store at its limit refuses only intermittently while keys are added and deleted.
        expr: max by (job, raft_group) (max_over_time(coracle_store_growth_refused[5m]) == 1)
        labels: {severity: critical}
        annotations:
          summary: "The store of {{ $labels.job }} refuses new keys and locks. Run `coracle cluster status`."
      - alert: CoracleHoldsLost
        expr: increase(coracle_store_lost_holds_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost a lock or a leadership that it was holding. Check network and JVM pauses."
      - alert: CoracleReplicasStopped
        expr: coracle_groups_stopped > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Replicas of type {{ $labels.type }} have stopped on {{ $labels.instance }}. Run `coracle cluster groups`."
      - alert: CoracleGroupsWithoutLeader
        # Tolerates one replica per move in progress, because a new replica is temporarily in this state.
        expr: >-
          coracle_groups_leaderless > 0
          unless on (job) sum by (job) (coracle_groups_leaderless) <= max by (job) (coracle_placement_moving)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Groups of type {{ $labels.type }} know no leader on {{ $labels.instance }}. Run `coracle cluster groups`."
      - alert: CoracleGroupsNotLed
        # Also detects a group whose replicas have all stopped, or whose hosts are all down. Older hosts report only coracle_groups.
        expr: sum by (job, type) (coracle_groups_leading) < max by (job, type) (coracle_groups_in_cluster or coracle_groups)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No host of {{ $labels.job }} leads some groups of type {{ $labels.type }}. Run `coracle cluster groups`."
      - alert: CoracleReplicasBehind
        # Tolerates one replica per move in progress, because a new replica is temporarily in this state.
        expr: >-
          coracle_groups_behind > 0
          unless on (job) sum by (job) (coracle_groups_behind) <= max by (job) (coracle_placement_moving)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Replicas of type {{ $labels.type }} on {{ $labels.instance }} have not caught up, or do not vote. Stop no other host."
      - alert: CoracleReplicasWarn
        # Tolerates one replica per move in progress, because a new replica warns that it is not a voter yet.
        expr: >-
          coracle_groups_warning > 0
          unless on (job) sum by (job) (coracle_groups_warning) <= max by (job) (coracle_placement_moving)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Replicas of type {{ $labels.type }} have warnings on {{ $labels.instance }}. Run `coracle cluster groups`."
      - alert: CoracleEffectsWait
        expr: >-
          max by (job) (coracle_effects_events_age_seconds) > 60 or max by (job) (coracle_effects_messages_age_seconds) > 60
          or max by (job) (coracle_effects_timers_overdue_seconds) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Events, messages or timers of {{ $labels.job }} have waited for over a minute. Run `coracle cluster effects`."
      - alert: CoracleWorkParked
        expr: max by (job, type) (coracle_effects_parked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Timers or messages of entities in {{ $labels.job }} keep failing or are paused. Run `coracle entities parked {{ $labels.type }}`."
      - alert: CoracleEffectsNearlyFull
        expr: max by (job) (coracle_effects_fill_ratio) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The effects or idempotency keys of {{ $labels.job }} are near maxEffectBytes, where commands are refused. Run `coracle cluster effects`."
      - alert: CoracleKeyRetentionShortened
        expr: min by (job) (coracle_effects_keys_retention_seconds and coracle_effects_keys_shortened > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} remembers idempotency keys for only {{ $value | humanizeDuration }}, so a later retry is applied again. Raise the heap or maxEffectBytes."
      - alert: CoracleGroupsWithoutSpareVoter
        expr: sum by (job, type) (coracle_groups_at_risk) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "One more failure would stop groups of type {{ $labels.type }} in {{ $labels.job }}. Run `coracle cluster groups`."
      - alert: CoracleReplicasMissing
        expr: max by (job) (coracle_placement_missing_replicas) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Groups of {{ $labels.job }} have fewer replicas than they should. Run `coracle cluster placement`."
      - alert: CoracleZoneAtRisk
        expr: max by (job) (coracle_placement_zones_at_risk) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The loss of one zone would stop groups of {{ $labels.job }}, or leave it without a majority of its hosts. Run `coracle cluster placement`."
      - alert: CoracleMovesStalled
        # Uses a time window, because a stalled move is rolled back and retried, which makes the gauge flap.
        expr: max by (job) (max_over_time(coracle_placement_stalled[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Moves of replicas in {{ $labels.job }} keep failing, or make no progress. Run `coracle cluster placement`."
      - alert: CoraclePlacementBlocked
        expr: max by (job) (max_over_time(coracle_placement_obstacles[5m])) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "Groups of {{ $labels.job }} cannot be placed as required. Run `coracle cluster placement`."
      - alert: CoracleBackupOld
        # Assumes nightly backups. Uses the minimum, because a member that was down may not know of the last backup yet.
        expr: min by (job, raft_group) (coracle_backup_age_seconds < Inf) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last complete backup of {{ $labels.job }} is more than 26 hours old."
      - alert: CoracleNoBackup
        # Gives a new or restored cluster one night to take its first backup.
        expr: min by (job, raft_group) (coracle_backup_age_seconds >= 0) == Inf
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: "No member of {{ $labels.job }} knows of any complete backup."
