# Each rule stays silent at first, then fires for the instance `bad` and not for `good`.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="good"}', values: '1+0x30'}
      - {series: 'up{instance="bad"}', values: '0+0x30'}
      - {series: 'pawl_ready{instance="good"}', values: '1'}
      - {series: 'pawl_ready{instance="bad"}', values: '1'}
      - {series: 'up{instance="another-service"}', values: '0+0x30'}
    alert_rule_test:
      - {alertname: PawlNodeDown, eval_time: 0m}
      - alertname: PawlNodeDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: critical}
            exp_annotations: {summary: "Prometheus cannot scrape the node."}

  - interval: 1m
    input_series:
      - {series: 'pawl_groups_leaderless{instance="good"}', values: '0+0x30'}
      - {series: 'pawl_groups_leaderless{instance="bad"}', values: '1+0x30'}
    alert_rule_test:
      - {alertname: PawlGroupWithoutLeader, eval_time: 0m}
      - alertname: PawlGroupWithoutLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: critical}
            exp_annotations: {summary: "A group has no leader, so its names are unavailable."}

  - interval: 1m
    input_series:
      - {series: 'pawl_disk_full{instance="good"}', values: '0+0x30'}
      - {series: 'pawl_disk_full{instance="bad"}', values: '1+0x30'}
    alert_rule_test:
      - {alertname: PawlDiskFull, eval_time: 0m}
      - alertname: PawlDiskFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: critical}
            exp_annotations: {summary: "The disk is full."}

  - interval: 1m
    input_series:
      - {series: 'pawl_disk_stalled{instance="good"}', values: '0+0x30'}
      - {series: 'pawl_disk_stalled{instance="bad"}', values: '1+0x30'}
    alert_rule_test:
      - {alertname: PawlDiskStalled, eval_time: 0m}
      - alertname: PawlDiskStalled
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: critical}
            exp_annotations: {summary: "Disk writes hang."}

  - interval: 1m
    input_series:
      - {series: 'pawl_tls_certificate_expiry_timestamp_seconds{instance="good"}', values: '259200+0x30'}
      - {series: 'pawl_tls_certificate_expiry_timestamp_seconds{instance="bad"}', values: '86400+0x30'}
    alert_rule_test:
      - {alertname: PawlCertificateExpiryImminent, eval_time: 0m}
      - alertname: PawlCertificateExpiryImminent
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: critical}
            exp_annotations: {summary: "The certificate has expired, or will within 2 days."}

  - interval: 1m
    input_series:
      - {series: 'pawl_tls_certificate_expiry_timestamp_seconds{instance="good"}', values: '1900800+0x30'}
      - {series: 'pawl_tls_certificate_expiry_timestamp_seconds{instance="bad"}', values: '1728000+0x30'}
    alert_rule_test:
      - {alertname: PawlCertificateExpiresSoon, eval_time: 4m}
      - alertname: PawlCertificateExpiresSoon
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "The certificate expires within 21 days."}

  - interval: 1m
    input_series:
      - {series: 'pawl_tls_ca_expiry_timestamp_seconds{instance="good"}', values: '5270400+0x30'}
      - {series: 'pawl_tls_ca_expiry_timestamp_seconds{instance="bad"}', values: '5097600+0x30'}
    alert_rule_test:
      - {alertname: PawlCaExpiresSoon, eval_time: 4m}
      - alertname: PawlCaExpiresSoon
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "The CA certificate expires within 60 days."}

  - interval: 1m
    input_series:
      - {series: 'pawl_tls_reload_failed{instance="good"}', values: '0+0x30'}
      - {series: 'pawl_tls_reload_failed{instance="bad"}', values: '1+0x30'}
    alert_rule_test:
      - {alertname: PawlCertificateReloadFailed, eval_time: 4m}
      - alertname: PawlCertificateReloadFailed
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "The node refused new certificates; see its log."}

  - interval: 1m
    input_series:
      - {series: 'pawl_ready{instance="good"}', values: '1+0x30'}
      - {series: 'pawl_ready{instance="bad"}', values: '0+0x30'}
    alert_rule_test:
      - {alertname: PawlNodeNotReady, eval_time: 9m}
      - alertname: PawlNodeNotReady
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "The node is not ready; /readyz gives the cause."}

  - interval: 1m
    input_series:
      - {series: 'pawl_member_connected{instance="good",member="3"}', values: '1+0x30'}
      - {series: 'pawl_member_connected{instance="bad",member="3"}', values: '0+0x30'}
    alert_rule_test:
      - {alertname: PawlMemberDisconnected, eval_time: 0m}
      - alertname: PawlMemberDisconnected
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning, member: "3"}
            exp_annotations: {summary: "A member is unreachable; another failure may lose the quorum."}

  - interval: 1m
    input_series:
      - {series: 'pawl_groups_under_replicated{instance="good"}', values: '0+0x30'}
      - {series: 'pawl_groups_under_replicated{instance="bad"}', values: '1+0x30'}
    alert_rule_test:
      - {alertname: PawlUnderReplicated, eval_time: 4m}
      - alertname: PawlUnderReplicated
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "A replica is down, far behind or not voting."}

  - interval: 1m
    input_series:
      - {series: 'pawl_group_leader_changes_total{instance="good"}', values: '0+4x30'}
      - {series: 'pawl_group_leader_changes_total{instance="bad"}', values: '0+16x30'}
      - {series: 'pawl_groups{instance="good"}', values: '16+0x30'}
      - {series: 'pawl_groups{instance="bad"}', values: '16+0x30'}
    alert_rule_test:
      - {alertname: PawlFrequentElections, eval_time: 9m}
      - alertname: PawlFrequentElections
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "Groups average over 4 leader changes in 10 minutes."}

  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{instance="good"}', values: '1 2 3+0x28'}
      - {series: 'process_start_time_seconds{instance="bad"}', values: '1 2 3 4+0x27'}
      - {series: 'pawl_ready{instance="good"}', values: '1+0x30'}
      - {series: 'pawl_ready{instance="bad"}', values: '1+0x30'}
    alert_rule_test:
      - {alertname: PawlFrequentRestarts, eval_time: 0m}
      - alertname: PawlFrequentRestarts
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "The node restarted more than twice in 30 minutes."}

  - interval: 1m
    input_series:
      - {series: 'pawl_limit_used{instance="good",limit="lock_bytes"}', values: '80+0x30'}
      - {series: 'pawl_limit_used{instance="bad",limit="lock_bytes"}', values: '81+0x30'}
      - {series: 'pawl_limit_max{instance="good",limit="lock_bytes"}', values: '100+0x30'}
      - {series: 'pawl_limit_max{instance="bad",limit="lock_bytes"}', values: '100+0x30'}
      - {series: 'pawl_limit_used{instance="good",limit="history_bytes"}', values: '100+0x30'}
      - {series: 'pawl_limit_used{instance="bad",limit="history_bytes"}', values: '100+0x30'}
      - {series: 'pawl_limit_max{instance="good",limit="history_bytes"}', values: '100+0x30'}
      - {series: 'pawl_limit_max{instance="bad",limit="history_bytes"}', values: '100+0x30'}
    alert_rule_test:
      - {alertname: PawlLimitNearlyFull, eval_time: 4m}
      - alertname: PawlLimitNearlyFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning, limit: lock_bytes}
            exp_annotations: {summary: "A limit that refuses requests is over 80% used."}

  - interval: 1m
    input_series:
      - {series: 'process_open_fds{instance="good"}', values: '80+0x30'}
      - {series: 'process_open_fds{instance="bad"}', values: '81+0x30'}
      - {series: 'process_max_fds{instance="good"}', values: '100+0x30'}
      - {series: 'process_max_fds{instance="bad"}', values: '100+0x30'}
      - {series: 'pawl_ready{instance="good"}', values: '1+0x30'}
      - {series: 'pawl_ready{instance="bad"}', values: '0+0x30'}
      - {series: 'process_open_fds{instance="not-pawl"}', values: '81+0x30'}
      - {series: 'process_max_fds{instance="not-pawl"}', values: '100+0x30'}
    alert_rule_test:
      - {alertname: PawlFileDescriptorsLow, eval_time: 4m}
      - alertname: PawlFileDescriptorsLow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "Over 80% of the file descriptors are in use."}

  - interval: 1m
    input_series:
      - {series: 'pawl_remembered_seconds{instance="good"}', values: '30+0x30'}
      - {series: 'pawl_remembered_seconds{instance="bad"}', values: '30+0x30'}
      - {series: 'pawl_remembered_requests{instance="good"}', values: '10+0x30'}
      - {series: 'pawl_remembered_requests{instance="bad"}', values: '100+0x30'}
      - {series: 'pawl_remembered_requests_max{instance="good"}', values: '100+0x30'}
      - {series: 'pawl_remembered_requests_max{instance="bad"}', values: '100+0x30'}
    alert_rule_test:
      - {alertname: PawlShortRetryWindow, eval_time: 4m}
      - alertname: PawlShortRetryWindow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "Idempotency records are evicted within a minute."}

  - interval: 1m
    input_series:
      - {series: 'pawl_answers_total{instance="good",outcome="timed-out"}', values: '0+4x30'}
      - {series: 'pawl_answers_total{instance="bad",outcome="timed-out"}', values: '0+6x30'}
      - {series: 'pawl_answers_total{instance="good",outcome="lock-held"}', values: '0+96x30'}
      - {series: 'pawl_answers_total{instance="bad",outcome="lock-held"}', values: '0+94x30'}
    alert_rule_test:
      - {alertname: PawlRequestsFailing, eval_time: 4m}
      - alertname: PawlRequestsFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "Over 5% of requests fail from overload, timeouts or lost leaders."}

  - interval: 1m
    input_series:
      - {series: 'pawl_log_write_seconds_bucket{instance="good",le="0.065536"}', values: '0+100x30'}
      - {series: 'pawl_log_write_seconds_bucket{instance="bad",le="0.065536"}', values: '0+90x30'}
      - {series: 'pawl_log_write_seconds_bucket{instance="good",le="0.131072"}', values: '0+100x30'}
      - {series: 'pawl_log_write_seconds_bucket{instance="bad",le="0.131072"}', values: '0+100x30'}
      - {series: 'pawl_log_write_seconds_bucket{instance="good",le="+Inf"}', values: '0+100x30'}
      - {series: 'pawl_log_write_seconds_bucket{instance="bad",le="+Inf"}', values: '0+100x30'}
    alert_rule_test:
      - {alertname: PawlSlowDisk, eval_time: 9m}
      - alertname: PawlSlowDisk
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "Over 1% of log writes take more than 100 ms."}

  - interval: 1m
    input_series:
      - {series: 'pawl_cross_group_recoveries_total{instance="good"}', values: '0+0x17 5+0x12'}
      - {series: 'pawl_cross_group_recoveries_total{instance="bad"}', values: '0+1x30'}
    alert_rule_test:
      - {alertname: PawlTransactionsStuck, eval_time: 9m}
      - alertname: PawlTransactionsStuck
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "Cross-group transactions stay open and block their keys."}

  - interval: 1m
    input_series:
      - {series: 'pawl_oldest_hold_seconds{instance="good"}', values: '2+0x10'}
      - {series: 'pawl_oldest_hold_seconds{instance="bad"}', values: '0+60x10'}
    alert_rule_test:
      - {alertname: PawlOldHold, eval_time: 1m}
      - alertname: PawlOldHold
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations: {summary: "A transaction has held its keys for over 30 seconds; the log names them."}

  - interval: 1m
    input_series:
      - {series: 'pawl_clock_offset_seconds{instance="a", member="1"}', values: '0.2+0x10'}
      - {series: 'pawl_clock_offset_seconds{instance="a", member="2"}', values: '-90+0x10'}
    alert_rule_test:
      - {alertname: PawlClockOffset, eval_time: 1m}
      - alertname: PawlClockOffset
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: a, member: "2", severity: warning}
            exp_annotations: {summary: "The clock of member 2 differs from the voters' median by 5 seconds or more."}

  - interval: 1m
    input_series:
      - {series: 'pawl_peers_rejected_repeatedly{instance="good"}', values: '0+0x10'}
      - {series: 'pawl_peers_rejected_repeatedly{instance="bad"}', values: '1+0x10'}
    alert_rule_test:
      - {alertname: PawlRejectsPeerMessages, eval_time: 1m}
      - alertname: PawlRejectsPeerMessages
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning}
            exp_annotations:
              summary: "The node keeps rejecting a peer's messages, so it may never catch up; pawl health names the peer."

  - interval: 1m
    input_series:
      - {series: 'pawl_suspended{instance="good",what="locks"}', values: '0+0x30'}
      - {series: 'pawl_suspended{instance="bad",what="locks"}', values: '1+0x30'}
    alert_rule_test:
      - {alertname: PawlSuspendedAfterRestore, eval_time: 4m}
      - alertname: PawlSuspendedAfterRestore
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning, what: locks}
            exp_annotations: {summary: "A restore has suspended locks; `pawl resume` gives the remedy."}

  - interval: 1m
    input_series:
      - {series: 'pawl_archive_lag_seconds{job="off",instance="a"}', values: '0+0x20'}
      - {series: 'pawl_archive_lag_seconds{job="good",instance="b"}', values: '10+0x20'}
      - {series: 'pawl_archive_lag_seconds{job="good",instance="unreached"}', values: '10+60x20'}
      - {series: 'pawl_archive_lag_seconds{job="bad",instance="c"}', values: '10+60x20'}
      - {series: 'pawl_archive_lag_seconds{job="bad",instance="new"}', values: '0+0x20'}
    alert_rule_test:
      - {alertname: PawlArchiveLagging, eval_time: 9m}
      - alertname: PawlArchiveLagging
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: bad, severity: warning}
            exp_annotations: {summary: "The archive has stored nothing for over ten minutes."}

  - interval: 5m
    input_series:
      - {series: 'pawl_last_backup_timestamp_seconds{job="good",instance="a"}', values: '0+0x360'}
      - {series: 'pawl_last_backup_timestamp_seconds{job="good",instance="b"}', values: '0+300x360'}
      - {series: 'pawl_last_backup_timestamp_seconds{job="bad",instance="c"}', values: '60+0x360'}
    alert_rule_test:
      - {alertname: PawlBackupTooOld, eval_time: 26h}
      - alertname: PawlBackupTooOld
        eval_time: 28h
        exp_alerts:
          - exp_labels: {job: bad, severity: warning}
            exp_annotations: {summary: "No backup has been stored in the last 26 hours."}

  - interval: 1m
    input_series:
      - {series: 'pawl_writes_refused{instance="good",cause="not-serving"}', values: '0+0x10'}
      - {series: 'pawl_writes_refused{instance="bad",cause="not-serving"}', values: '1+0x10'}
    alert_rule_test:
      - {alertname: PawlWritesRefused, eval_time: 0m}
      - alertname: PawlWritesRefused
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: bad, severity: critical, cause: not-serving}
            exp_annotations: {summary: "The node refuses writes (not-serving); `pawl health` gives the reason."}

  - interval: 5m
    input_series:
      - {series: 'pawl_zone_groups_at_risk{job="good",instance="a",zone="east",cause="moving"}', values: '3 0+0x11'}
      - {series: 'pawl_zone_groups_at_risk{job="bad",instance="a",zone="east",cause="members"}', values: '1+0x12'}
    alert_rule_test:
      - {alertname: PawlZoneAtRisk, eval_time: 0m}
      - alertname: PawlZoneAtRisk
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: bad, severity: warning, zone: east}
            exp_annotations: {summary: "The cluster would not survive losing zone east; `pawl health` gives the remedy."}

  - interval: 1m
    input_series:
      - {series: 'pawl_answers_total{instance="good",outcome="permission-denied"}', values: '0 1+0x19'}
      - {series: 'pawl_answers_total{instance="bad",outcome="unauthenticated"}', values: '0+2x20'}
    alert_rule_test:
      - {alertname: PawlAccessDenied, eval_time: 0m}
      - alertname: PawlAccessDenied
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: bad, severity: warning, outcome: unauthenticated}
            exp_annotations:
              summary: "Requests fail as unauthenticated; the log lines `access denied` name their addresses."

  # The nodes of `bad` are down for two hours, and come back at another address as another cluster.
  - interval: 1h
    input_series:
      - {series: 'pawl_cluster_info{job="good",instance="a",cluster_name="one"}', values: '1+0x40'}
      - {series: 'pawl_cluster_info{job="good",instance="b",cluster_name="one"}', values: '1+0x40'}
      - {series: 'pawl_cluster_info{job="bad",instance="c",cluster_name="two"}', values: '1 1'}
      - {series: 'pawl_cluster_info{job="bad",instance="d",cluster_name="three"}', values: '_ _ _ 1+0x37'}
    alert_rule_test:
      - {alertname: PawlClusterChanged, eval_time: 2h}
      - alertname: PawlClusterChanged
        eval_time: 3h
        exp_alerts:
          - exp_labels: {job: bad, severity: critical}
            exp_annotations:
              summary: "The cluster's name has changed within a day; unless it was restored on purpose, its data is gone."
      - {alertname: PawlClusterChanged, eval_time: 26h}
