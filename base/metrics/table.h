/*
 * All metrics: constant, kind, name, unit, help.  The API, both text formats and
 * docs/reference/metrics.md come from this table.  Names follow Prometheus' conventions.
 *
 * A COUNTER or a SUM begins at 0.  A GAUGE has no sample until it is set.  An AGE is a gauge that
 * is computed from a timestamp at scrape time, so that it also grows while the reader is blocked.
 * Seconds are stored as milliseconds.
 */
#ifndef KRC_BASE_METRICS_TABLE_H
#define KRC_BASE_METRICS_TABLE_H

enum krc_stat_kind { KRC_KIND_COUNTER, KRC_KIND_SUM, KRC_KIND_GAUGE, KRC_KIND_AGE, KRC_KIND_CLOCK };

#define KRC_TOTAL_METRICS(X)                                                                       \
    X(NOW, CLOCK, "krc_sample_timestamp_seconds", "seconds", "When these values were read.")       \
    X(POLL_AGE, AGE, "krc_poll_age_seconds", "seconds",                                            \
      "Time since krc last read or waited for a cluster. It grows while the application or an "    \
      "output blocks.")                                                                            \
    X(ERRORS, COUNTER, "krc_errors_total", "",                                                     \
      "Errors that ended the reading of a partition, or of all.")                                  \
    X(CONNECTIONS, SUM, "krc_connections", "",                                                     \
      "Connections to brokers that are ready for requests.")                                       \
    X(CONNECTION_FAILURES, COUNTER, "krc_connection_failures_total", "",                           \
      "Connections that broke, or could not be opened.")                                           \
    X(RESPONSES, COUNTER, "krc_responses_total", "",                                               \
      "Responses from brokers, without handshakes.")                                               \
    X(STALLED, SUM, "krc_stalled_clients", "",                                                     \
      "Consumers and replay jobs that wait because of a problem with a broker, a leader or a "     \
      "coordinator.")                                                                              \
    X(MEMBERS, SUM, "krc_group_stable_members", "",                                                \
      "Consumers and replays that are in a group, and not rebalancing.")                           \
    X(OWNED, SUM, "krc_group_owned_partitions", "",                                                \
      "Partitions that are owned as a group member.")                                              \
    X(ASSIGNMENTS, COUNTER, "krc_group_assigned_partitions_total", "",                             \
      "Partitions that the group has assigned.")                                                   \
    X(GROUP_COMMITS, COUNTER, "krc_group_commits_total", "", "Commits that the group accepted.")   \
    X(GROUP_FAILURES, COUNTER, "krc_group_commit_failures_total", "",                              \
      "Commits that the group rejected, or did not answer.")                                       \
    X(STORE_COMMITS, COUNTER, "krc_store_commits_total", "",                                       \
      "Commits to an offset store, a bucket or the database of krc.sql that are durable.")         \
    X(STORE_FAILURES, COUNTER, "krc_store_commit_failures_total", "",                              \
      "Commits to an offset store or a bucket that failed; with krc.sql, also attempts to "        \
      "reach its database.")                                                                       \
    X(SINK_BYTES, COUNTER, "krc_sink_written_bytes_total", "bytes",                                \
      "Output of replays, before compression; an estimate for SQLite.")                            \
    X(SINK_COMMITTED, COUNTER, "krc_sink_committed_bytes_total", "bytes",                          \
      "The part of the output of replays that was committed.")                                     \
    X(SINK_FLUSH, COUNTER, "krc_sink_commit_seconds_total", "seconds",                             \
      "Time that replays waited for the disk to commit.")                                          \
    X(SINK_DELAY, GAUGE, "krc_sink_commit_delay_seconds", "seconds",                               \
      "Of a following replay: the commit.max.delay.ms that is in effect.")                         \
    X(BUCKET_FAILURES, COUNTER, "krc_bucket_request_failures_total", "",                           \
      "Requests to a bucket that were denied, failed at the server, or got no response.")          \
    X(POINT_TIME, GAUGE, "krc_restore_point_timestamp_seconds", "seconds",                         \
      "When the cluster was last in the state of a proven restore point of this backup; 0 before " \
      "the first.")                                                                                \
    X(BAD_RECORDS, COUNTER, "krc_bad_records_total", "",                                           \
      "Records that a service with its own database has set aside, as with on_bad in krc.sql.")

#define KRC_PARTITION_METRICS(X)                                                                   \
    X(POSITION, GAUGE, "krc_partition_position", "", "The next offset to read.")                   \
    X(COMMITTED, GAUGE, "krc_partition_committed_offset", "", "The committed offset.")             \
    X(LOG_START, GAUGE, "krc_partition_log_start_offset", "", "The log start offset.")             \
    X(LAST_STABLE, GAUGE, "krc_partition_last_stable_offset", "", "The last stable offset.")       \
    X(END, GAUGE, "krc_partition_end_offset", "",                                                  \
      "The high watermark; in a log directory, the log end offset.")                               \
    X(LAG, GAUGE, "krc_partition_lag_offsets", "offsets",                                          \
      "From the position to the last stable offset; to the end if that is not known, or with "     \
      "read_uncommitted. With krc.sql, from the row in the database.")                             \
    X(UNDECIDED, GAUGE, "krc_partition_undecided_offsets", "offsets",                              \
      "From the last stable offset to the end.")                                                   \
    X(UNDECIDED_AGE, AGE, "krc_partition_undecided_age_seconds", "seconds",                        \
      "For how long krc has seen the same open transaction block the last stable offset.")         \
    X(FETCH_AGE, AGE, "krc_partition_fetch_age_seconds", "seconds",                                \
      "Time since the last successful fetch from a broker. The lag is this old.")                  \
    X(BYTES, COUNTER, "krc_partition_read_bytes_total", "bytes",                                   \
      "Size of the batches that were read, as they are in the log.")                               \
    X(DELIVERED, COUNTER, "krc_partition_delivered_offsets_total", "offsets",                      \
      "Records in the batches that were delivered.")                                               \
    X(ABORTED, COUNTER, "krc_partition_aborted_offsets_total", "offsets",                          \
      "Offsets of aborted transactions.")                                                          \
    X(CONTROL, COUNTER, "krc_partition_control_offsets_total", "offsets",                          \
      "Offsets of control batches.")                                                               \
    X(ABSENT, COUNTER, "krc_partition_absent_offsets_total", "offsets",                            \
      "Offsets that compaction removed.")                                                          \
    X(LOST, COUNTER, "krc_partition_lost_offsets_total", "offsets",                                \
      "Offsets that were deleted before they were read.")                                          \
    X(SKIPPED, COUNTER, "krc_partition_skipped_offsets_total", "offsets",                          \
      "Offsets that were skipped because of corrupt or lost batches.")                             \
    X(RESETS, COUNTER, "krc_partition_resets_total", "",                                           \
      "Resets: the position was out of range, the log was truncated, or the topic was recreated.") \
    X(LOSS_TIME, GAUGE, "krc_partition_loss_timestamp_seconds", "seconds",                         \
      "When offsets were last lost or skipped, the position was reset, or a transaction was "      \
      "misjudged.")                                                                                \
    X(SINK_UNCOMMITTED, GAUGE, "krc_sink_uncommitted_bytes", "bytes",                              \
      "Output of a replay that is not durable yet, before compression.")                           \
    X(NULL_FIELDS, COUNTER, "krc_partition_null_fields_total", "",                                 \
      "Keys and values that could not be decoded, and fields that did not fit their columns.")     \
    X(WRONG_VALUES, COUNTER, "krc_partition_wrong_values_total", "",                               \
      "Keys and values that were written without some of their fields, raw values that "           \
      "contain the delimiter, and records in which the time field finds no time.")                 \
    X(HEALTH, GAUGE, "krc_sink_health", "",                                                        \
      "Of a following replay: 0 it writes, 1 it waits for a fault to pass, 2 it has failed.")      \
    X(DURABLE_TIME, GAUGE, "krc_sink_commit_timestamp_seconds", "seconds",                         \
      "When a commit of this run last became durable. An idle partition has no commits.")          \
    X(COMMIT_AGE, AGE, "krc_sink_commit_wait_seconds", "seconds",                                  \
      "For how long commits have been under way without one becoming durable.")                    \
    X(UNSAFE_AGE, AGE, "krc_sink_unsafe_age_seconds", "seconds",                                   \
      "Of a following replay: the greatest age that a record can have that is not durable, be it " \
      "read or not. Ages count from the arrival at the broker, or from the start of the run.")

#define KRC_STAT_ENUM(id, kind, name, unit, help) KRC_STAT_##id,
enum krc_stat {
    KRC_TOTAL_METRICS(KRC_STAT_ENUM) KRC_PARTITION_METRICS(KRC_STAT_ENUM) KRC_STAT_COUNT
};

#endif
