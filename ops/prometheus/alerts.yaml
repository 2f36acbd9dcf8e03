# Alerting rules for Pekko Raft. The runbook_url of each alert leads to the section of
# docs/operations that says what to do.
#
# The rules take one Prometheus job for one cluster. They hold for any number of groups, because
# none of them uses a gauge that pekko-raft.metrics.max-groups limits. Each node reports the cluster
# as it sees it, and the rules take the worst report.
groups:
  - name: pekko-raft-cluster
    rules:
      - alert: RaftClusterSplit
        expr: max by (job) (pekko_raft_cluster_split) > 0
        labels: {severity: critical}
        annotations:
          summary: "The nodes are in more than one Pekko Cluster, so shards and singletons may run twice."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-pekko-cluster-is-split
      - alert: RaftGroupsUnavailable
        expr: max by (job) (pekko_raft_cluster_groups{state="unavailable"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} groups serve no requests, as seen from at least one node."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#no-quorum
      - alert: RaftGroupsUnderReplicated
        expr: max by (job) (pekko_raft_cluster_groups{state="under_replicated"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} groups have fewer healthy replicas than they should have."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-node-is-down
      - alert: RaftNodeDown
        expr: max by (job) (pekko_raft_cluster_nodes{state="down"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes do not answer."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-node-is-down
      - alert: RaftClusterSilent
        expr: count by (job) (last_over_time(pekko_raft_peers[1d])) unless count by (job) (pekko_raft_peers)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node reports metrics any more."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#no-node-reports-metrics
      - alert: RaftLeaderChangesOften
        expr: max by (job) (pekko_raft_leader_changes_max) > 5
        labels: {severity: warning}
        annotations:
          summary: "A group has had {{ $value }} new leaders in 15 minutes."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#leaders-change-often
      - alert: RaftFollowerBehind
        expr: max by (job) (pekko_raft_follower_lag_max) > 100000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A follower is {{ $value }} entries behind its leader."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-follower-is-behind
      - alert: RaftMoreGroupsNeeded
        expr: max by (job) (pekko_raft_cluster_more_groups_needed) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A single replica takes more than half of a disk. The store needs larger disks or more groups."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/deployment.md#change-the-number-of-groups
      - alert: RaftArchiveBehind
        # The maximum also finds a node that does not reach the archive, and could not take it over.
        expr: max by (job) (pekko_raft_archive_age_seconds) > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The newest restorable instant is {{ $value | humanizeDuration }} old. `ctl status` says why."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-archive-is-behind
      - alert: RaftArchiveWarning
        expr: max by (job) (pekko_raft_archive_warnings) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The archive has lost something, has uncertain times, or is late with its scrub or expiry. `ctl status` says which."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-archive-has-a-warning
      - alert: RaftRestoreDrillFailed
        expr: max by (job) (pekko_raft_archive_drill_failed) > 0
        labels: {severity: critical}
        annotations:
          summary: "The restore drill could not restore the archive. `ctl status` says what the drill has found."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-restore-drill-has-failed
      - alert: RaftRestoreDrillOld
        # Adapt the age to the schedule of `pekko-raft backup verify --restore`.
        # A time in the future counts too, or a wrong clock of the last drill would silence this alert.
        expr: abs(time() - max by (job) (pekko_raft_archive_drill_time_seconds)) > 8 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last restore drill is {{ $value | humanizeDuration }} old, or its machine had a wrong clock."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-last-drill-or-backup-is-old
      - alert: RaftRestoreDrillMissing
        # The cluster has an archive, but no drill has ever run. A daily schedule gets time for its first run.
        expr: count by (job) (pekko_raft_archive_age_seconds >= 0) unless count by (job) (pekko_raft_archive_drill_time_seconds > 0)
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: "No restore drill has ever tested the archive. Schedule `pekko-raft backup verify --restore`."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-last-drill-or-backup-is-old
      - alert: RaftErasureOverdue
        expr: pekko_raft_erasure_overdue_seconds > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} still has deleted data after its deadline. Its log and `ctl erase` say why."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/journal/erasure.md#an-erasure-is-overdue
      - alert: RaftClockWrong
        expr: abs(pekko_raft_clock_skew_seconds) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is wrong, or has jumped, by {{ $value | humanizeDuration }}. Check its NTP."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-clock-is-wrong
      - alert: RaftTimeUncertain
        expr: pekko_raft_clock_uncertain == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The time is uncertain on {{ $labels.instance }}. `ctl status` says why."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-clock-is-wrong
      - alert: RaftBackupOld
        # Silent until the first backup. Adapt the age to your schedule. It is also silent with an
        # archive, whose base backups set this metric too, but may be a week apart. If you make daily
        # backups beside the archive, remove the line with `unless`.
        expr: >
          time() - max by (job) (pekko_raft_cluster_backup_time_seconds) > 26 * 3600
          unless on (job) pekko_raft_archive_age_seconds >= 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last complete backup is more than 26 hours old."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-last-drill-or-backup-is-old
      - alert: RaftNoBackup
        # Both metrics are NaN until there is a backup or an archive.
        expr: >
          count by (job) (pekko_raft_cluster_backup_time_seconds)
          unless on (job) pekko_raft_cluster_backup_time_seconds > -Inf
          unless on (job) pekko_raft_archive_age_seconds >= 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The cluster has neither a backup nor an archive."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/backup.md#turn-the-archive-on
      - alert: RaftStatusWarning
        # Finds the warnings that have no metric of their own, such as a late scrub of a node. If you
        # accept one permanently, raise the 0 to 1.
        expr: max by (job) (pekko_raft_cluster_problems{severity="warning"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The cluster has had a warning for an hour. `ctl status` says which."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-status-has-a-warning

  - name: pekko-raft-event-store
    rules:
      - alert: RaftCommandsFail
        expr: >
          sum by (job, type) (rate(pekko_raft_entity_failures_total[5m]))
          / sum by (job, type) (rate(pekko_raft_entity_commands_seconds_count[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the commands to {{ $labels.type }} fail."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#writes-are-slow-or-fail
      - alert: RaftCommandsSlow
        expr: histogram_quantile(0.99, sum by (job, type, le) (rate(pekko_raft_entity_commands_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1% of the commands to {{ $labels.type }} take longer than 1 s."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#writes-are-slow-or-fail
      - alert: RaftProjectionDown
        # An instance is also stopped while it moves to another node, but only for seconds.
        expr: max by (job, projection) (pekko_raft_projection_state{state=~"stopped|failing"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Projection {{ $labels.projection }} has stopped or keeps failing. `ctl projections {{ $labels.projection }}` says why."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/journal/projections.md#a-projection-has-stopped-or-keeps-failing
      - alert: RaftProjectionWaiting
        # A rollout that changes the number of instances ends sooner.
        expr: max by (job, projection) (pekko_raft_projection_state{state="waiting"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Instances of projection {{ $labels.projection }} want the same slices, and only one gets their events."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/journal/projections.md#an-instance-keeps-waiting
      - alert: RaftProjectionIncomplete
        expr: max by (job, projection) (pekko_raft_projection_missed_events > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Projection {{ $labels.projection }} has missed events, so its results are incomplete."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/journal/projections.md#a-projection-is-incomplete
      - alert: RaftProjectionSkips
        expr: >
          max by (job, projection) (pekko_raft_projection_skipped)
          > max by (job, projection) (pekko_raft_projection_skipped offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "Projection {{ $labels.projection }} has skipped events. `ctl skipped {{ $labels.projection }}` lists them."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/journal/projections.md#skip-an-event
      - alert: RaftProjectionBehind
        # Finds a handler that hangs. During a rebuild, the lag is high too, but falls.
        expr: >
          max by (job, projection) (pekko_raft_projection_lag_seconds > 600)
          > max by (job, projection) (pekko_raft_projection_lag_seconds offset 5m)
          and on (job, projection) pekko_raft_projection_state{state="running"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Projection {{ $labels.projection }} is {{ $value | humanizeDuration }} behind, and falls further behind."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/journal/projections.md#a-projection-falls-behind

  - name: pekko-raft-nodes
    rules:
      - alert: RaftDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(pekko_raft_journal_sync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 1% of the syncs on {{ $labels.instance }} take longer than 100 ms."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#slow-disk
      - alert: RaftDiskAlmostFull
        expr: pekko_raft_journal_free_bytes < 5e9
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has less than 5 GB of free disk space."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-disk-is-nearly-full
      - alert: RaftJournalWriteFailed
        expr: increase(pekko_raft_journal_failures_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A write to the disk of {{ $labels.instance }} has failed."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-write-to-the-disk-has-failed
      - alert: RaftCertificateExpiring
        # Shorten the week if your certificates are renewed later than that.
        expr: pekko_raft_certificate_expiry_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/security.md#renewing-certificates
      - alert: RaftDataDamaged
        expr: pekko_raft_scrub_unrepaired > 0 or increase(pekko_raft_scrub_findings_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged data, or replicas that differ. Its log says which; `ctl status` says whether it is repaired."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#the-scrub
      - alert: RaftFilesOutvoted
        expr: pekko_raft_scrub_outvoted > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps outvoted files until the next erasure. Check the data, and then run `ctl release-outvoted`."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#outvoted-files
      - alert: RaftPeerNotRepaired
        expr: pekko_raft_damaged > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} peers on {{ $labels.instance }} have lost data and wait for their repair."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-peer-has-lost-data
      - alert: RaftPeerNeedsOperator
        # The second part catches the first event: its counter appears with the value 1, which increase() ignores.
        expr: >
          sum by (job, instance, event) (
            increase(pekko_raft_warnings_total{event=~"DataLost|IncarnationMismatch|PeerFailed|ApplyFailed|StateDiverged|StateQuarantined"}[5m]) > 0
            or (pekko_raft_warnings_total{event=~"DataLost|IncarnationMismatch|PeerFailed|ApplyFailed|StateDiverged|StateQuarantined"}
                unless last_over_time(pekko_raft_warnings_total[1h] offset 5m)))
        labels: {severity: critical}
        annotations:
          summary: "A peer on {{ $labels.instance }} has reported {{ $labels.event }}."
          runbook_url: https://repository.invalid/pekko-raft/blob/main/docs/operations/failures.md#a-peer-reports-an-event
