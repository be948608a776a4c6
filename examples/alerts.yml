# Alert rules for Prometheus: add this file to rule_files, and adapt the limits.
groups:
  - name: krc
    rules:
      - alert: KrcLagHigh
        expr: krc_partition_lag_offsets > 100000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.topic }}-{{ $labels.partition }} is {{ $value }} offsets behind"

      # By default, brokers abort a transaction after 15 minutes at the latest.
      - alert: KrcTransactionOpen
        expr: krc_partition_undecided_age_seconds > 1200
          and krc_partition_fetch_age_seconds < 60
        labels: {severity: warning}
        annotations:
          summary:
            "an open transaction blocks {{ $labels.topic }}-{{ $labels.partition }}; see krc txns"

      # Not increase(): most losses are found at the start, before the first scrape.
      - alert: KrcOffsetsLost
        expr: time() - max_over_time(krc_partition_loss_timestamp_seconds[1h]) < 3600
        labels: {severity: critical}
        annotations:
          summary:
            "{{ $labels.topic }}-{{ $labels.partition }} may have lost records; see krc's messages"

      # The second line also fires for records that were set aside before the first scrape.
      - alert: KrcBadRecords
        expr: increase(krc_bad_records_total[1h]) > 0
          or (krc_bad_records_total > 0 unless krc_bad_records_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "a service has set records aside; see its log and its table of bad records"

      - alert: KrcWrongValues
        expr: increase(krc_partition_null_fields_total[1h]) > 0
          or increase(krc_partition_wrong_values_total[1h]) > 0
          or (krc_partition_null_fields_total > 0 unless krc_partition_null_fields_total offset 1h)
          or (krc_partition_wrong_values_total > 0 unless krc_partition_wrong_values_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "krc has written null or wrong values; see its messages"

      - alert: KrcNotFetching
        expr: krc_partition_fetch_age_seconds > 300
        labels: {severity: warning}
        annotations:
          summary:
            "{{ $labels.topic }}-{{ $labels.partition }} is not fetched, so its lag is not known"

      - alert: KrcBlocked
        expr: krc_poll_age_seconds > 120
        labels: {severity: warning}
        annotations:
          summary: "krc waits for its output or its application"

      - alert: KrcClusterStalled
        expr: krc_stalled_clients > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "krc waits for a broker, a leader or a coordinator"

      - alert: KrcPartitionWaiting
        expr: krc_sink_health == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary:
            "{{ $labels.topic }}-{{ $labels.partition }} waits for a fault to pass"

      - alert: KrcPartitionFailed
        expr: krc_sink_health == 2
        labels: {severity: critical}
        annotations:
          summary:
            "{{ $labels.topic }}-{{ $labels.partition }} has failed; see krc's messages"

      - alert: KrcCommitStuck
        expr: krc_sink_commit_wait_seconds > 120
        labels: {severity: warning}
        annotations:
          summary:
            "a commit of {{ $labels.topic }}-{{ $labels.partition }} does not end"

      # The second part allows for a longer commit.max.delay.ms, as with --rotate 1h.
      - alert: KrcRecordsUnsafe
        expr: krc_sink_unsafe_age_seconds > 900 unless krc_sink_unsafe_age_seconds
          < ignoring(topic, partition) group_left krc_sink_commit_delay_seconds
        labels: {severity: critical}
        annotations:
          summary:
            "{{ $labels.topic }}-{{ $labels.partition }} may have old records that are not archived"

      # A point waits for its records. The time is 0 until a run has its first point.
      - alert: KrcRestorePointOld
        expr: time() - krc_restore_point_timestamp_seconds > 600
        for: 15m
        labels: {severity: critical}
        annotations:
          summary:
            "the backup has no recent restore point; see krc's messages"

      # A following replay has KrcPartitionFailed instead.
      - alert: KrcFailed
        expr: krc_errors_total > 0 unless ignoring(topic, partition) krc_sink_health
        labels: {severity: critical}
        annotations:
          summary: "reading has failed; see krc's messages"

      # A file stays when krc ends. If a timer starts krc, allow more than its interval.
      - alert: KrcDown
        expr: up{job="krc"} == 0 or time() - krc_sample_timestamp_seconds > 120
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "krc does not run"
