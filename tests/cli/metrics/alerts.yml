# For promtool test rules: each alert is silent, fires, and ends. One value for each minute.
rule_files: [../../../examples/alerts.yml]
tests:
  - name: lag that lasts, but not a short peak
    interval: 1m
    input_series:
      - series: krc_partition_lag_offsets{topic="t",partition="0"}
        values: 200000x20 0
      - series: krc_partition_lag_offsets{topic="t",partition="1"}
        values: 200000x9 0 200000x10
    alert_rule_test:
      - {alertname: KrcLagHigh, eval_time: 14m}
      - alertname: KrcLagHigh
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, topic: t, partition: "0"}
            exp_annotations: {summary: "t-0 is 200000 offsets behind"}
      - {alertname: KrcLagHigh, eval_time: 21m}

  - name: an old transaction, but not if the broker is silent
    interval: 1m
    input_series:
      - series: krc_partition_undecided_age_seconds{topic="t",partition="0"}
        values: 0+60x25 stale
      - series: krc_partition_fetch_age_seconds{topic="t",partition="0"}
        values: 0x30
      - series: krc_partition_undecided_age_seconds{topic="t",partition="1"}
        values: 0+60x30
      - series: krc_partition_fetch_age_seconds{topic="t",partition="1"}
        values: 0+60x30
    alert_rule_test:
      - {alertname: KrcTransactionOpen, eval_time: 20m}
      - alertname: KrcTransactionOpen
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: warning, topic: t, partition: "0"}
            exp_annotations: {summary: "an open transaction blocks t-0; see krc txns"}
      - {alertname: KrcTransactionOpen, eval_time: 26m}

  - name: a loss before the first scrape, also after krc has ended
    interval: 1m
    input_series:
      - series: krc_partition_loss_timestamp_seconds{topic="t",partition="0"}
        values: _ _ 100x9 stale
    alert_rule_test:
      - {alertname: KrcOffsetsLost, eval_time: 1m}
      - alertname: KrcOffsetsLost
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, topic: t, partition: "0"}
            exp_annotations: {summary: "t-0 may have lost records; see krc's messages"}
      - {alertname: KrcOffsetsLost, eval_time: 62m}

  - name: bad records, also before the first scrape
    interval: 1m
    input_series:
      - series: krc_bad_records_total{instance="early"}
        values: _ 3x200
      - series: krc_bad_records_total{instance="late"}
        values: 0x100 1x100
    alert_rule_test:
      - alertname: KrcBadRecords
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: early}
            exp_annotations: &bad
              summary: "a service has set records aside; see its log and its table of bad records"
      - {alertname: KrcBadRecords, eval_time: 90m}
      - alertname: KrcBadRecords
        eval_time: 102m
        exp_alerts:
          - exp_labels: {severity: warning, instance: late}
            exp_annotations: *bad
      - {alertname: KrcBadRecords, eval_time: 170m}

  - name: wrong values
    interval: 1m
    input_series:
      - series: krc_partition_null_fields_total{topic="early"}
        values: _ 3x200
      - series: krc_partition_wrong_values_total{topic="late"}
        values: 0x100 1x100
    alert_rule_test:
      - alertname: KrcWrongValues
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, topic: early}
            exp_annotations: &wrong
              summary: "krc has written null or wrong values; see its messages"
      - {alertname: KrcWrongValues, eval_time: 90m}
      - alertname: KrcWrongValues
        eval_time: 102m
        exp_alerts:
          - exp_labels: {severity: warning, topic: late}
            exp_annotations: *wrong
      - {alertname: KrcWrongValues, eval_time: 170m}

  - name: no fetch
    interval: 1m
    input_series:
      - series: krc_partition_fetch_age_seconds{topic="t",partition="0"}
        values: 0+60x6 0
    alert_rule_test:
      - {alertname: KrcNotFetching, eval_time: 5m}
      - alertname: KrcNotFetching
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, topic: t, partition: "0"}
            exp_annotations: {summary: "t-0 is not fetched, so its lag is not known"}
      - {alertname: KrcNotFetching, eval_time: 7m}

  - name: a blocked output
    interval: 1m
    input_series:
      - series: krc_poll_age_seconds
        values: 0+60x3 0
    alert_rule_test:
      - {alertname: KrcBlocked, eval_time: 2m}
      - alertname: KrcBlocked
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "krc waits for its output or its application"}
      - {alertname: KrcBlocked, eval_time: 4m}

  - name: a cluster that is down
    interval: 1m
    input_series:
      - series: krc_stalled_clients
        values: 1x6 0
    alert_rule_test:
      - {alertname: KrcClusterStalled, eval_time: 4m}
      - alertname: KrcClusterStalled
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "krc waits for a broker, a leader or a coordinator"}
      - {alertname: KrcClusterStalled, eval_time: 7m}

  - name: an error, until a restart
    interval: 1m
    input_series:
      - series: krc_errors_total
        values: 0 1 0
    alert_rule_test:
      - {alertname: KrcFailed, eval_time: 0m}
      - alertname: KrcFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "reading has failed; see krc's messages"}
      - {alertname: KrcFailed, eval_time: 2m}

  - name: no answer
    interval: 1m
    input_series:
      - series: up{job="krc"}
        values: 0x3 1
      - series: up{job="other"}
        values: 0x4
    alert_rule_test:
      - {alertname: KrcDown, eval_time: 1m}
      - alertname: KrcDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: krc}
            exp_annotations: {summary: "krc does not run"}
      - {alertname: KrcDown, eval_time: 4m}

  - name: an old file
    interval: 1m
    input_series:
      - series: krc_sample_timestamp_seconds
        values: 0x6 420
    alert_rule_test:
      - {alertname: KrcDown, eval_time: 4m}
      - alertname: KrcDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "krc does not run"}
      - {alertname: KrcDown, eval_time: 7m}

  - name: KrcPartitionWaiting
    interval: 1m
    input_series:
      - series: krc_sink_health{topic="t",partition="0"}
        values: 1x6 0
    alert_rule_test:
      - {alertname: KrcPartitionWaiting, eval_time: 4m}
      - alertname: KrcPartitionWaiting
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, topic: t, partition: "0"}
            exp_annotations: {summary: "t-0 waits for a fault to pass"}
      - {alertname: KrcPartitionWaiting, eval_time: 7m}

  - name: KrcPartitionFailed
    interval: 1m
    input_series:
      - series: krc_sink_health{topic="t",partition="0"}
        values: 1 2 stale
    alert_rule_test:
      - {alertname: KrcPartitionFailed, eval_time: 0m}
      - alertname: KrcPartitionFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, topic: t, partition: "0"}
            exp_annotations: {summary: "t-0 has failed; see krc's messages"}
      - {alertname: KrcPartitionFailed, eval_time: 2m}

  - name: KrcCommitStuck
    interval: 1m
    input_series:
      - series: krc_sink_commit_wait_seconds{topic="t",partition="0"}
        values: 0+60x3 stale
    alert_rule_test:
      - {alertname: KrcCommitStuck, eval_time: 2m}
      - alertname: KrcCommitStuck
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, topic: t, partition: "0"}
            exp_annotations: {summary: "a commit of t-0 does not end"}
      - {alertname: KrcCommitStuck, eval_time: 4m}

  - name: KrcRecordsUnsafe
    interval: 1m
    input_series:
      - series: krc_sink_unsafe_age_seconds{topic="t",partition="0"}
        values: 0+60x16 0
    alert_rule_test:
      - {alertname: KrcRecordsUnsafe, eval_time: 15m}
      - alertname: KrcRecordsUnsafe
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: critical, topic: t, partition: "0"}
            exp_annotations: {summary: "t-0 may have old records that are not archived"}
      - {alertname: KrcRecordsUnsafe, eval_time: 17m}

  - name: KrcRecordsUnsafe with hourly files
    interval: 1m
    input_series:
      - series: krc_sink_unsafe_age_seconds{topic="t",partition="0"}
        values: 0+60x80
      - series: krc_sink_commit_delay_seconds
        values: 4500x80
    alert_rule_test:
      - {alertname: KrcRecordsUnsafe, eval_time: 74m}
      - alertname: KrcRecordsUnsafe
        eval_time: 76m
        exp_alerts:
          - exp_labels: {severity: critical, topic: t, partition: "0"}
            exp_annotations: {summary: "t-0 may have old records that are not archived"}

  - name: KrcRestorePointOld
    interval: 1m
    input_series:
      - series: krc_restore_point_timestamp_seconds
        values: 0x27 1680
    alert_rule_test:
      - {alertname: KrcRestorePointOld, eval_time: 25m}
      - alertname: KrcRestorePointOld
        eval_time: 27m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "the backup has no recent restore point; see krc's messages"}
      - {alertname: KrcRestorePointOld, eval_time: 28m}
