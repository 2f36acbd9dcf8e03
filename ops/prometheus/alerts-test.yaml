# Tests of alerts.yaml: promtool test rules ops/prometheus/alerts-test.yaml
# Each test compares all alerts that fire, so it also fails if an alert fires that should not.
rule_files: [alerts.yaml]
evaluation_interval: 30s
tests:
  - name: a healthy cluster with an election and a restart
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_groups{job="shop", instance="n1", state="healthy"}'
        values: 129+0x30
      - series: 'pekko_raft_cluster_groups{job="shop", instance="n1", state="unavailable"}'
        values: 0 0 0 0 0 0
      - series: 'pekko_raft_cluster_groups{job="shop", instance="n1", state="under_replicated"}'
        values: 0 129 129 0+0x27
      - series: 'pekko_raft_cluster_nodes{job="shop", instance="n1", state="down"}'
        values: 0 1 0+0x28
      - series: 'pekko_raft_leader{job="shop", instance="n1", group="raft-placement", peer="s1"}'
        values: 0+0x30
      - series: 'pekko_raft_peers{job="shop", instance="n1", role="leader"}'
        values: 43+0x30
      - series: 'pekko_raft_cluster_backup_time_seconds{job="shop", instance="n1"}'
        values: NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN
      - series: 'pekko_raft_leader_changes_max{job="shop", instance="n1"}'
        values: 3+0x30
      - series: 'pekko_raft_follower_lag_max{job="shop", instance="n1"}'
        values: 200000 200000 0+0x28
      - series: 'pekko_raft_journal_free_bytes{job="shop", instance="n1"}'
        values: 50000000000+0x30
      - series: 'pekko_raft_journal_failures_total{job="shop", instance="n1"}'
        values: 0+0x30
      - series: 'pekko_raft_damaged{job="shop", instance="n1"}'
        values: 1 0+0x29
      - series: 'pekko_raft_warnings_total{job="shop", instance="n1", event="QuorumLost"}'
        values: 1+1x30
      - series: 'pekko_raft_journal_sync_seconds_bucket{job="shop", instance="n1", le="0.064"}'
        values: 0+999x30
      - series: 'pekko_raft_journal_sync_seconds_bucket{job="shop", instance="n1", le="4.096"}'
        values: 0+1000x30
      - series: 'pekko_raft_journal_sync_seconds_bucket{job="shop", instance="n1", le="+Inf"}'
        values: 0+1000x30
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: one node sees a second Pekko Cluster
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_split{job="shop", instance="n1"}'
        values: 0 1
      - series: 'pekko_raft_cluster_split{job="shop", instance="n2"}'
        values: 0 0
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="RaftClusterSplit"}', value: 1}

  - name: one group of 1000 is unavailable, and only one node has a peer of it
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_groups{job="shop", instance="n1", state="unavailable"}'
        values: 0 1+0x10
      - series: 'pekko_raft_cluster_groups{job="shop", instance="n2", state="unavailable"}'
        values: 0+0x11
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="RaftGroupsUnavailable"}', value: 1}

  - name: a node stays down
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_nodes{job="shop", instance="n1", state="down"}'
        values: 1+0x10
      - series: 'pekko_raft_cluster_groups{job="shop", instance="n1", state="under_replicated"}'
        values: 129+0x10
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="RaftNodeDown"}', value: 1}
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="RaftNodeDown"}', value: 1}
          - {labels: '{alertname="RaftGroupsUnderReplicated"}', value: 1}

  - name: all nodes stop
    interval: 1m
    input_series:
      - series: 'pekko_raft_peers{job="shop", instance="n1", role="leader"}'
        values: 5 5 stale
      - series: 'pekko_raft_peers{job="shop", instance="n2", role="leader"}'
        values: 5+0x5 stale
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="RaftClusterSilent"}', value: 1}

  - name: one group is unstable, and one follower stays behind
    interval: 1m
    input_series:
      - series: 'pekko_raft_leader_changes_max{job="shop", instance="n1"}'
        values: 6+0x10
      - series: 'pekko_raft_follower_lag_max{job="shop", instance="n1"}'
        values: 200000+0x10
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="RaftLeaderChangesOften"}', value: 1}
          - {labels: '{alertname="RaftFollowerBehind"}', value: 1}

  - name: the archive is away for five minutes
    interval: 1m
    input_series:
      - series: 'pekko_raft_archive_age_seconds{job="shop", instance="n1"}'
        values: 5+60x5 5 5
      - series: 'pekko_raft_archive_age_seconds{job="without", instance="n1"}'
        values: NaN NaN NaN NaN NaN NaN NaN NaN
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="RaftArchiveBehind"}', value: 1}
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: []

  - name: a restore drill fails, and the archive warns
    interval: 1m
    input_series:
      - series: 'pekko_raft_archive_drill_failed{job="shop", instance="n1"}'
        values: 0 1 1 1 1 0
      - series: 'pekko_raft_archive_warnings{job="shop", instance="n1"}'
        values: 0 1 1 1 1 0
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="RaftArchiveWarning"}', value: 1}
          - {labels: '{alertname="RaftRestoreDrillFailed"}', value: 1}
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: a warning of the status lasts, such as a late scrub
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_problems{job="shop", instance="n1", severity="warning"}'
        values: 0 1+0x64 0
      - series: 'pekko_raft_cluster_problems{job="shop", instance="n1", severity="notice"}'
        values: 1+0x66
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 62m
        exp_samples:
          - {labels: '{alertname="RaftStatusWarning"}', value: 1}
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 66m
        exp_samples: []

  - name: a backup of three days ago is too old only without an archive
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_backup_time_seconds{job="archived", instance="n1"}'
        values: -259200+0x6
      - series: 'pekko_raft_archive_age_seconds{job="archived", instance="n1"}'
        values: 5+0x6
      - series: 'pekko_raft_cluster_backup_time_seconds{job="shop", instance="n1"}'
        values: -259200+0x6
      - series: 'pekko_raft_archive_age_seconds{job="shop", instance="n1"}'
        values: NaN NaN NaN NaN NaN NaN NaN
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="RaftBackupOld", job="shop"}', value: 1}

  - name: a restore drill has never run, which matters only with an archive
    interval: 4m
    input_series:
      - series: 'pekko_raft_archive_age_seconds{job="shop", instance="n1"}'
        values: 5+0x410
      - series: 'pekko_raft_archive_drill_time_seconds{job="shop", instance="n1"}'
        values: NaN
      - series: 'pekko_raft_archive_age_seconds{job="drilled", instance="n1"}'
        values: 5+0x410
      - series: 'pekko_raft_archive_drill_time_seconds{job="drilled", instance="n1"}'
        values: 1+0x410
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="RaftRestoreDrillMissing", job="shop"}', value: 1}

  - name: the last restore drill ran on a machine whose clock was a year ahead
    interval: 1m
    input_series:
      - series: 'pekko_raft_archive_drill_time_seconds{job="shop", instance="n1"}'
        values: 31536000+0x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RaftRestoreDrillOld"}', value: 1}

  - name: restore drills stop
    interval: 1m
    input_series:
      - series: 'pekko_raft_archive_drill_time_seconds{job="shop", instance="n1"}'
        values: -690600+0x30
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RaftRestoreDrillOld"}', value: 1}

  - name: a compaction takes a replica above half of its disk, and later its growth does from one outage, and not from the next
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_more_groups_needed{job="shop", instance="n1"}'
        values: 0 1 1 1 0 0 1+0x80
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples:
          - {labels: '{alertname="RaftMoreGroupsNeeded"}', value: 1}

  - name: one node does not erase
    interval: 1m
    input_series:
      - series: 'pekko_raft_erasure_overdue_seconds{job="shop", instance="n1"}'
        values: 0+60x20
      - series: 'pekko_raft_erasure_overdue_seconds{job="shop", instance="n2"}'
        values: 0+0x20
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RaftErasureOverdue", instance="n1"}', value: 1}

  - name: one clock is behind, and another node has no majority
    interval: 1m
    input_series:
      - series: 'pekko_raft_clock_skew_seconds{job="shop", instance="n1"}'
        values: -3600+0x10
      - series: 'pekko_raft_clock_skew_seconds{job="shop", instance="n2"}'
        values: 0.3+0x10
      - series: 'pekko_raft_clock_uncertain{job="shop", instance="n1"}'
        values: 1 0+0x9
      - series: 'pekko_raft_clock_uncertain{job="shop", instance="n2"}'
        values: 1+0x10
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftClockWrong", instance="n1"}', value: 1}
          - {labels: '{alertname="RaftTimeUncertain", instance="n2"}', value: 1}

  - name: no backup is set up
    interval: 4m
    input_series:
      - series: 'pekko_raft_cluster_backup_time_seconds{job="shop", instance="n1"}'
        values: NaN+0x20
      - series: 'pekko_raft_cluster_backup_time_seconds{job="saved", instance="n1"}'
        values: 0+240x20
      - series: 'pekko_raft_cluster_backup_time_seconds{job="archived", instance="n1"}'
        values: NaN+0x20
      - series: 'pekko_raft_archive_age_seconds{job="archived", instance="n1"}'
        values: 5+0x20
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="RaftNoBackup", job="shop"}', value: 1}

  - name: backups stop
    interval: 1m
    input_series:
      - series: 'pekko_raft_cluster_backup_time_seconds{job="shop", instance="n1"}'
        values: -90000+0x70
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="RaftBackupOld"}', value: 1}

  - name: one type fails, and another is slow
    interval: 1m
    input_series:
      - series: 'pekko_raft_entity_commands_seconds_count{job="shop", instance="n1", type="Cart"}'
        values: 0+1000x30
      - series: 'pekko_raft_entity_failures_total{job="shop", instance="n1", type="Cart"}'
        values: 0+100x30
      - series: 'pekko_raft_entity_commands_seconds_count{job="shop", instance="n1", type="Order"}'
        values: 0+1000x30
      - series: 'pekko_raft_entity_failures_total{job="shop", instance="n1", type="Order"}'
        values: 0+10x30
      - series: 'pekko_raft_entity_commands_seconds_bucket{job="shop", instance="n1", type="Cart", le="0.064"}'
        values: 0+999x30
      - series: 'pekko_raft_entity_commands_seconds_bucket{job="shop", instance="n1", type="Cart", le="4.096"}'
        values: 0+1000x30
      - series: 'pekko_raft_entity_commands_seconds_bucket{job="shop", instance="n1", type="Cart", le="+Inf"}'
        values: 0+1000x30
      - series: 'pekko_raft_entity_commands_seconds_bucket{job="shop", instance="n1", type="Order", le="0.064"}'
        values: 0+900x30
      - series: 'pekko_raft_entity_commands_seconds_bucket{job="shop", instance="n1", type="Order", le="4.096"}'
        values: 0+1000x30
      - series: 'pekko_raft_entity_commands_seconds_bucket{job="shop", instance="n1", type="Order", le="+Inf"}'
        values: 0+1000x30
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftCommandsFail", type="Cart"}', value: 1}
          - {labels: '{alertname="RaftCommandsSlow", type="Order"}', value: 1}

  - name: a disk is slow, full and damaged
    interval: 1m
    input_series:
      - series: 'pekko_raft_journal_sync_seconds_bucket{job="shop", instance="n1", le="0.064"}'
        values: 0+900x30
      - series: 'pekko_raft_journal_sync_seconds_bucket{job="shop", instance="n1", le="4.096"}'
        values: 0+1000x30
      - series: 'pekko_raft_journal_sync_seconds_bucket{job="shop", instance="n1", le="+Inf"}'
        values: 0+1000x30
      - series: 'pekko_raft_journal_free_bytes{job="shop", instance="n1"}'
        values: 1000000000+0x30
      - series: 'pekko_raft_journal_failures_total{job="shop", instance="n1"}'
        values: 0+1x30
      - series: 'pekko_raft_damaged{job="shop", instance="n1"}'
        values: 1+0x30
      - series: 'pekko_raft_scrub_findings_total{job="shop", instance="n1"}'
        values: 0 1+0x29
      - series: 'pekko_raft_scrub_outvoted{job="shop", instance="n1"}'
        values: 0+0x30
      - series: 'pekko_raft_scrub_outvoted{job="shop", instance="n2"}'
        values: 1+0x30
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftDiskSlow", instance="n1"}', value: 1}
          - {labels: '{alertname="RaftDiskAlmostFull", instance="n1"}', value: 1}
          - {labels: '{alertname="RaftJournalWriteFailed", instance="n1"}', value: 1}
          - {labels: '{alertname="RaftPeerNotRepaired", instance="n1"}', value: 1}
          - {labels: '{alertname="RaftDataDamaged", instance="n1"}', value: 1}
          - {labels: '{alertname="RaftFilesOutvoted", instance="n2"}', value: 1}

  - name: the first and a later event of a group beyond max-groups
    interval: 1m
    input_series:
      - series: 'pekko_raft_warnings_total{job="shop", instance="n1", group="(other)", peer="(other)", event="ApplyFailed"}'
        values: _x10 1+0x14 2+0x10
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="RaftPeerNeedsOperator", instance="n1", event="ApplyFailed"}', value: 1}
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 26m
        exp_samples:
          - {labels: '{alertname="RaftPeerNeedsOperator", instance="n1", event="ApplyFailed"}', value: 1}

  - name: certificates that expire in six and in eight days, and a node without one
    interval: 1m
    input_series:
      - series: 'pekko_raft_certificate_expiry_seconds{job="shop", instance="n1"}'
        values: 518400+0x1
      - series: 'pekko_raft_certificate_expiry_seconds{job="shop", instance="n2"}'
        values: 691200+0x1
      - series: 'pekko_raft_certificate_expiry_seconds{job="shop", instance="n3"}'
        values: NaN NaN
    promql_expr_test:
      - expr: count by (alertname, instance, type, event) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="RaftCertificateExpiring", instance="n1"}', value: 1}

  - name: projections that stop, keep failing, use up their restarts, move twice, or are paused
    interval: 1m
    input_series:
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="stops", state="stopped"}'
        values: 1+0x10
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="fails", state="failing"}'
        values: 1+0x10
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="gives-up", state="failing"}'
        values: 1 1 1 0+0x7
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="gives-up", state="stopped"}'
        values: 0 0 0 1+0x7
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="moves", state="stopped"}'
        values: 1 1 0 0 0 1 1 0+0x3
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="paused", state="paused"}'
        values: 1+0x10
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="paused", state="stopped"}'
        values: 0+0x10
    promql_expr_test:
      - expr: count by (alertname, projection) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, projection) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="RaftProjectionDown", projection="stops"}', value: 1}
          - {labels: '{alertname="RaftProjectionDown", projection="fails"}', value: 1}
          - {labels: '{alertname="RaftProjectionDown", projection="gives-up"}', value: 1}

  - name: instances that wait for slices during a rollout, or for good
    interval: 1m
    input_series:
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="rolls", state="waiting"}'
        values: 1+0x20 0+0x50
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="overlaps", state="waiting"}'
        values: 1+0x71
    promql_expr_test:
      - expr: count by (alertname, projection) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="RaftProjectionWaiting", projection="overlaps"}', value: 1}

  - name: a projection that has missed events, also while another node can't tell
    interval: 1m
    input_series:
      - series: 'pekko_raft_projection_missed_events{job="shop", instance="n1", projection="misses"}'
        values: 0 1+0x5
      - series: 'pekko_raft_projection_missed_events{job="shop", instance="n2", projection="misses"}'
        values: NaN NaN NaN NaN NaN NaN NaN
      - series: 'pekko_raft_projection_missed_events{job="shop", instance="n1", projection="complete"}'
        values: 0+0x6
    promql_expr_test:
      - expr: count by (alertname, projection) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="RaftProjectionIncomplete", projection="misses"}', value: 1}

  - name: projections that skip an event, have skipped one long ago, or are rebuilt
    interval: 1m
    input_series:
      - series: 'pekko_raft_projection_skipped{job="shop", instance="n1", projection="skips"}'
        values: 0+0x19 1+0x10
      - series: 'pekko_raft_projection_skipped{job="shop", instance="n1", projection="long-ago"}'
        values: 3+0x30
      - series: 'pekko_raft_projection_skipped{job="shop", instance="n1", projection="rebuilt"}'
        values: 3+0x19 0+0x10
    promql_expr_test:
      - expr: count by (alertname, projection) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="RaftProjectionSkips", projection="skips"}', value: 1}

  - name: projections with a high lag that hang, are rebuilt, or are paused
    interval: 1m
    input_series:
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="hangs", state="running"}'
        values: 1+0x30
      - series: 'pekko_raft_projection_lag_seconds{job="shop", instance="n1", projection="hangs"}'
        values: 0+60x30
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="rebuilt", state="running"}'
        values: 1+0x30
      - series: 'pekko_raft_projection_lag_seconds{job="shop", instance="n1", projection="rebuilt"}'
        values: 0+0x5 90000-1000x24
      - series: 'pekko_raft_projection_state{job="shop", instance="n1", projection="paused", state="running"}'
        values: 0+0x30
      - series: 'pekko_raft_projection_lag_seconds{job="shop", instance="n1", projection="paused"}'
        values: 0+60x30
    promql_expr_test:
      - expr: count by (alertname, projection) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, projection) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="RaftProjectionBehind", projection="hangs"}', value: 1}
