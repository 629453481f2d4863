# Prometheus alert rules for pawl. After a change, run: promtool test rules alerts_test.yml
groups:
  - name: pawl
    rules:
      - alert: PawlNodeDown
        expr: up == 0 and on (job, instance) (up{job="pawl"} or last_over_time(pawl_ready[1d]))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape the node.

      - alert: PawlGroupWithoutLeader
        expr: pawl_groups_leaderless > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A group has no leader, so its names are unavailable.

      - alert: PawlDiskFull
        expr: pawl_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk is full.

      - alert: PawlDiskStalled
        expr: pawl_disk_stalled == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Disk writes hang.

      - alert: PawlWritesRefused
        expr: pawl_writes_refused == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The node refuses writes ({{ $labels.cause }}); `pawl health` gives the reason.

      # Assumes one cluster for each job and namespace.
      - alert: PawlClusterChanged
        expr: count by (job, namespace) (count by (job, namespace, cluster_name) (last_over_time(pawl_cluster_info[1d]))) > 1
        labels: {severity: critical}
        annotations:
          summary: The cluster's name has changed within a day; unless it was restored on purpose, its data is gone.

      - alert: PawlCertificateExpiryImminent
        expr: pawl_tls_certificate_expiry_timestamp_seconds - time() < 2 * 86400
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The certificate has expired, or will within 2 days.

      - alert: PawlCertificateExpiresSoon
        expr: pawl_tls_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The certificate expires within 21 days.

      - alert: PawlCaExpiresSoon
        expr: pawl_tls_ca_expiry_timestamp_seconds - time() < 60 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The CA certificate expires within 60 days.

      - alert: PawlCertificateReloadFailed
        expr: pawl_tls_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The node refused new certificates; see its log.

      - alert: PawlNodeNotReady
        expr: pawl_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The node is not ready; /readyz gives the cause.

      - alert: PawlMemberDisconnected
        expr: pawl_member_connected == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A member is unreachable; another failure may lose the quorum.

      - alert: PawlUnderReplicated
        expr: pawl_groups_under_replicated > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A replica is down, far behind or not voting.

      - alert: PawlFrequentElections
        expr: increase(pawl_group_leader_changes_total[10m]) / pawl_groups > 4
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Groups average over 4 leader changes in 10 minutes.

      - alert: PawlFrequentRestarts
        expr: changes(process_start_time_seconds[30m]) > 2 and last_over_time(pawl_ready[30m])
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The node restarted more than twice in 30 minutes.

      - alert: PawlLimitNearlyFull
        expr: pawl_limit_used{limit!~"history_bytes|log_.*|remembered_keys"} / (pawl_limit_max > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A limit that refuses requests is over 80% used.

      - alert: PawlFileDescriptorsLow
        expr: process_open_fds / process_max_fds > 0.8 and pawl_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Over 80% of the file descriptors are in use.

      - alert: PawlShortRetryWindow
        expr: pawl_remembered_seconds < 60 and pawl_remembered_requests / pawl_remembered_requests_max > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Idempotency records are evicted within a minute.

      - alert: PawlRequestsFailing
        expr: >-
          sum without (outcome) (rate(pawl_answers_total{outcome=~"overloaded|timed-out|leadership-lost"}[5m]))
          / sum without (outcome) (rate(pawl_answers_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Over 5% of requests fail from overload, timeouts or lost leaders.

      - alert: PawlAccessDenied
        expr: increase(pawl_answers_total{outcome=~"unauthenticated|permission-denied"}[15m]) > 10
        labels: {severity: warning}
        annotations:
          summary: Requests fail as {{ $labels.outcome }}; the log lines `access denied` name their addresses.

      - alert: PawlSlowDisk
        expr: histogram_quantile(0.99, rate(pawl_log_write_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Over 1% of log writes take more than 100 ms.

      - alert: PawlTransactionsStuck
        expr: rate(pawl_cross_group_recoveries_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Cross-group transactions stay open and block their keys.

      - alert: PawlOldHold
        expr: pawl_oldest_hold_seconds >= 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A transaction has held its keys for over 30 seconds; the log names them.

      - alert: PawlClockOffset
        expr: abs(pawl_clock_offset_seconds) >= 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The clock of member {{ $labels.member }} differs from the voters' median by 5 seconds or more.

      - alert: PawlRejectsPeerMessages
        expr: pawl_peers_rejected_repeatedly > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The node keeps rejecting a peer's messages, so it may never catch up; pawl health names the peer.

      - alert: PawlSuspendedAfterRestore
        expr: pawl_suspended == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A restore has suspended {{ $labels.what }}; `pawl resume` gives the remedy.

      - alert: PawlZoneAtRisk
        expr: max by (job, namespace, zone) (pawl_zone_groups_at_risk) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The cluster would not survive losing zone {{ $labels.zone }}; `pawl health` gives the remedy.

      - alert: PawlArchiveLagging
        expr: min by (job, namespace) (pawl_archive_lag_seconds > 0) > 600
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The archive has stored nothing for over ten minutes.

      - alert: PawlBackupTooOld
        expr: time() - max by (job, namespace) (pawl_last_backup_timestamp_seconds) > 26 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: No backup has been stored in the last 26 hours.
