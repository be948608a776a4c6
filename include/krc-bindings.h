/*
 * krc-bindings.h - write a binding for another language, or a general tool on top of krc.
 *
 * The Python package and the command use these functions.  A program that reads topics needs only
 * krc.h.  Both headers belong to the same library, and have the same promise of compatibility.
 *
 * Conventions
 *
 * The conventions of krc.h apply, and so do its rules for threads.
 */
#ifndef KRC_BINDINGS_H
#define KRC_BINDINGS_H

#include "krc.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Batches --------------------------------------------------------------------------------- */

/* Pass many records to another language at once, and follow a consumer that it drives. */

/* A range [start, end) in the bytes of a batch.  For a null value, both positions are -1. */
struct krc_span {
    int64_t start, end;
};

/* A record, as positions in the bytes of its batch. */
struct krc_record_spans {
    int64_t offset, timestamp_ms;
    struct krc_span key, value, headers;
};

/*
 * Describes many records at once, for languages in which one call per record is slow.  It covers
 * all records that krc_next has not returned yet, and krc_next still returns them afterwards.
 * `spans` must have room for the `records` of struct krc_batch_info.  Returns the bytes that
 * contain the records, which are valid until the batch is released.  Like krc_next, it may be called
 * in another thread.
 */
KRC_API struct krc_bytes krc_batch_spans(const krc_batch *batch, struct krc_record_spans *spans);

/*
 * Frees the records of a batch, once the application has copied them.  You still hold the batch,
 * and can pass it to krc_done or krc_retry, but it no longer counts toward "buffered.max.bytes".
 * Like krc_release, this call uses the handle.
 */
KRC_API void krc_drop_records(krc_batch *batch);

/*
 * Returns whether all records are delivered, but krc still checks what the run has left out.  It is
 * true for two seconds at most, and a poll with a timeout above 0 waits that long.  A program that keeps
 * its own deadline should also continue to poll, or it misses KRC_E_INCOMPLETE.
 */
KRC_API bool krc_is_ending(const krc *krc);

/*
 * Like krc_ack, but first checks that the records are still in the log.  Use it if you keep records
 * for a long time, and pass the krc_batch_topic_id and the leader epoch of their batch.  If the
 * topic was recreated or truncated, so that the records are gone, it acknowledges nothing and
 * returns 1.  An offset that is already acknowledged is not an error.
 */
KRC_API int krc_ack_checked(krc *krc, const char *topic, int32_t partition, int64_t next_offset,
                            const struct krc_uuid *topic_id, int32_t leader_epoch,
                            krc_error *error) KRC_MUST_USE;

/* ---- Imitating another client ---------------------------------------------------------------- */

/* Give programs the groups and the stored offsets that they expect of librdkafka. */

/*
 * Makes the consumer the only member of a group without a coordinator, so that it gets all
 * partitions of these topics.  All events and calls of a member apply.  It commits to the offset
 * store; log directories without a store get one in memory.  If nothing is committed, their
 * partitions start at the log start offset.  They end as usual.
 *   - KRC_E_STATE: the consumer reads a cluster, and has no offset store.
 *   - KRC_E_NOT_FOUND: the log directories contain none of the topics.
 */
KRC_API int krc_join_alone(krc *krc, const char *const *topics, size_t count,
                           krc_error *error) KRC_MUST_USE;

/*
 * Sets the offset that the next commit stores for an assigned partition.  It is for applications
 * that track offsets themselves.
 *
 * Before the partition's first batch, you may set any offset, and reading starts there.  The call
 * may then wait for the cluster's metadata, like krc_load_topics.
 *
 * Afterwards, the call acknowledges like krc_ack.  With an offset store, it returns 1 if krc can no
 * longer count the records before the offset.
 *   - KRC_E_INVALID: the offset is below an acknowledged offset, or beyond the position; call
 *     krc_seek first.
 *   - KRC_E_NOT_FOUND: the partition is not assigned, or does not exist in the cluster.
 */
KRC_API int krc_set_commit_offset(krc *krc, const char *topic, int32_t partition, int64_t offset,
                                  krc_error *error) KRC_MUST_USE;

/* Which offset is committed for a staged offset. */
enum krc_staging_mode {
    KRC_STAGE_EXACTLY,
    /* An acknowledged offset also skips the markers that were read after it. */
    KRC_STAGE_PAST_MARKERS,
};

/*
 * Starts timed commits of the offsets that you pass to krc_stage_offset, like librdkafka's stored
 * offsets.  Every `interval_ms`, each staged offset that is beyond the committed one is sent to the
 * group.  Polls make these commits, and so does the thread of "work.between.polls".
 *
 * Returns KRC_E_STATE if there is no group, if there is an offset store, or with
 * "enable.auto.commit".
 */
KRC_API int krc_begin_staging(krc *krc, int interval_ms, enum krc_staging_mode mode,
                              krc_error *error) KRC_MUST_USE;

/*
 * Replaces the staged offset of an assigned partition, and copies its metadata.  A negative offset
 * removes the staged offset.  It is also removed, without a commit, when the partition is revoked,
 * truncated or recreated.
 */
KRC_API int krc_stage_offset(krc *krc, const struct krc_exact_offset *offset,
                             krc_error *error) KRC_MUST_USE;

/* The result of a timed commit of staged offsets. */
struct krc_staged_commit {
    const krc_error *error; /* its code is 0 after a success */
    const struct krc_committed_query *offsets;
    size_t count;
};

/*
 * Takes the oldest result of the timed commits, or returns false if there is no result.  It is
 * valid until you take the next result.  krc keeps the newest 64 results.  If `commit` is NULL, the
 * call only checks whether there is a result.
 */
KRC_API bool krc_next_staged_commit(krc *krc, struct krc_staged_commit *commit);

/*
 * Like krc_commit_exactly, but commits to the group in the background.  It waits only for the
 * metadata of a topic that is not known yet.  The offsets are copied, and `done` is called as in
 * krc_commit_async.
 *   - KRC_E_BUSY: a commit is in progress.
 *   - KRC_E_STATE: there is an offset store.
 */
KRC_API int krc_commit_exactly_async(krc *krc, const struct krc_exact_offset *offsets, size_t count,
                                     krc_committed_fn *done, void *arg,
                                     krc_error *error) KRC_MUST_USE;

/* ---- Patterns -------------------------------------------------------------------------------- */

/* Match the names of topics exactly as a subscription does. */

/* Returns 1 if the regular expression selects the topic, and 0 if it does not.  KRC_E_INVALID: it is
 * invalid, or the match has hit a limit. */
KRC_API int krc_topic_matches(const char *pattern, const char *topic,
                              krc_error *error) KRC_MUST_USE;

/* ---- Properties ------------------------------------------------------------------------------ */

/* List the properties, and explain a configuration to its user. */

/* Returns whether other users can read a configured file that contains a secret.  If so, `text`
 * receives a warning that names the file. */
KRC_API bool krc_config_warning(const krc_config *config, char *text, size_t size);

/* Explains why a property of other Kafka clients is not needed with krc.  Returns NULL unless
 * krc_config_set accepts this name and value without any effect. */
KRC_API const char *krc_config_needless(const char *name, const char *value);

/* Returns whether "auto.offset.reset" may skip existing records in a partition that has no
 * committed offset, as latest and by_duration do. */
KRC_API bool krc_config_skips_existing(const krc_config *config);

/* The description of a property. */
struct krc_property {
    const char *name;
    const char *type;          /* "int", "string", "one of: a, b", ... */
    const char *default_value; /* "" if there is no default */
    const char *meaning;
};

/* Describes the i-th property.  Returns false if there are no more. */
KRC_API bool krc_config_property(size_t i, struct krc_property *property);

/* Lets `config` use the OAuth tokens of `other`, if both have the same settings for getting
 * tokens. */
KRC_API void krc_config_share_tokens(krc_config *config, const krc_config *other);

/* ---- Brokers --------------------------------------------------------------------------------- */

/* Describe the connections and the replicas. */

/* Writes the last error of each broker to `text`, to explain why no records arrive.  If there are
 * no errors, the text is empty. */
KRC_API void krc_describe_brokers(const krc *krc, char *text, size_t size);

/* Also requests the eligible leader replicas of the loaded topics.  Before Kafka 4.0, they remain
 * unknown.  It can fail like krc_load_topics. */
KRC_API int krc_load_eligible_leaders(krc *krc, krc_error *error) KRC_MUST_USE;

/* The state of the connections to a broker. */
enum krc_broker_state {
    KRC_BROKER_UNUSED, /* it has no connection, and none has failed */
    KRC_BROKER_CONNECTING,
    KRC_BROKER_DOWN, /* a connection has failed, and no other one works */
    KRC_BROKER_UP,
};

/* The traffic with a broker or a bootstrap server, since krc first learned of it. */
struct krc_broker_traffic {
    int32_t id; /* -1 for a bootstrap server */
    enum krc_broker_state state;
    char address[272]; /* HOST:PORT */
    char error[400];   /* why a connection has failed, or "" if all have worked since */
    int64_t connects, failures;
    int64_t requests, responses, in_flight;
    int64_t sent_bytes, received_bytes;
    int64_t response_ms;            /* the sum of the times from a request to its response */
    int64_t throttles, throttle_ms; /* how often, and how long in total, a quota has delayed krc */
};

/* Describes the traffic with each broker.  It writes up to `capacity` entries, and returns their
 * total number. */
KRC_API size_t krc_list_traffic(const krc *krc, struct krc_broker_traffic *entries,
                                size_t capacity);

/* The data that krc has fetched for a partition, and that no poll has returned yet. */
struct krc_fetched {
    int32_t broker;      /* the broker that the partition is fetched from, or -1 */
    int64_t next_offset; /* where the next fetch starts; -1 if unknown */
    int64_t bytes;
    int64_t log_start_offset; /* from the newest response; -1 if unknown */
};

/* Fills in `fetched` for an assigned partition.  Returns false if the partition is not being read
 * from a cluster. */
KRC_API bool krc_describe_fetched(const krc *krc, const char *topic, int32_t partition,
                                  struct krc_fetched *fetched);

/* Like krc_source_partition, but it counts only the partitions of one topic. */
KRC_API bool krc_source_topic_partition(const krc *krc, const char *topic, size_t i,
                                        struct krc_partition *partition);

/* ---- Adding metrics -------------------------------------------------------------------------- */

/* List the metrics, and count what happens outside the library. */

/* The description of a metric. */
struct krc_metric {
    const char *name; /* such as "krc_partition_lag_offsets" */
    const char *unit; /* "seconds", "bytes", "offsets" or "" */
    const char *help;
    bool is_counter;     /* false for a gauge */
    bool has_partitions; /* it has one sample per partition */
};

/* Describes the i-th metric.  Returns false if there are no more. */
KRC_API bool krc_stats_metric(size_t i, struct krc_metric *metric);

/*
 * Makes a partition's lag count from the offset in your own database instead of from the position,
 * until the partition is unassigned.  It is for programs that store checkpoints, and does nothing
 * if `stats` is NULL.  Returns KRC_E_INVALID if the topic name is not valid, or a number is
 * negative.
 */
KRC_API int krc_stats_set_saved(krc_stats *stats, const char *topic, int32_t partition,
                                int64_t next_offset, krc_error *error) KRC_MUST_USE;

/* Counts a transaction of your own database as a successful or failed commit to an offset store.
 * It does nothing if `stats` is NULL. */
KRC_API void krc_stats_count_commit(krc_stats *stats, bool succeeded);

/* Counts a bad record that your program has set aside.  It does nothing if `stats` is NULL. */
KRC_API void krc_stats_count_bad_record(krc_stats *stats);

/* Makes a consumer record its metrics in `stats`, which may be NULL, and returns the previous
 * krc_stats.  The consumer must have no assigned partitions. */
KRC_API krc_stats *krc_swap_stats(krc *krc, krc_stats *stats);

/* Lets krc_stats_text count the findings of this list by kind.  Call it before the metrics are
 * read. */
KRC_API void krc_stats_set_findings(krc_stats *stats, const krc_findings *findings);

/* ---- Adding findings ------------------------------------------------------------------------- */

/* Judge a consumer's run as the command does, and list the kinds of findings. */

/* Adds an event that a consumer has raised.  Pass every event. */
KRC_API void krc_findings_add_event(krc_findings *findings, const struct krc_event *event);

/* Adds an error that a consumer has returned.  Pass every error. */
KRC_API void krc_findings_add_error(krc_findings *findings, const krc_error *error);

/* Adds a partition's account when reading has ended.  It counts only if it shows a loss that the
 * list does not know about, for example because events were dropped. */
KRC_API void krc_findings_add_account(krc_findings *findings, const char *topic, int32_t partition,
                                      const struct krc_account *account);

/*
 * Adds a finding if the checkpoints of the consumer's log directories list partitions that have no
 * directory.  krc_source_partition omits such partitions, so call this before you read or replay
 * whole topics.  `wants` selects the partitions, or is NULL for all of them, and `until` is as in
 * krc_assign.
 */
KRC_API void krc_findings_add_absent(krc_findings *findings, const krc *krc, krc_wants_fn *wants,
                                     void *arg, int64_t until);

/* Receives a finding.  It may be called from any thread, one call at a time.  It must not add to
 * the list, or call krc_finding_at. */
typedef void krc_finding_fn(void *arg, const struct krc_finding *finding);

/* Sets a function that receives each finding when it is added.  Call this before the list is
 * used. */
KRC_API void krc_findings_listen(krc_findings *findings, krc_finding_fn *listener, void *arg);

/* Returns the name of a severity, such as "note". */
KRC_API const char *krc_finding_severity_name(enum krc_finding_severity severity);

/* A kind of finding, as `krc help` prints it.  Later versions may add fields. */
struct krc_finding_kind {
    const char *name;
    enum krc_finding_severity severity;
    const char *cause, *cure;
    /* may grow */
};

/* Returns the i-th kind of finding, or NULL if there are no more. */
KRC_API const struct krc_finding_kind *krc_finding_kind_at(size_t i);

/* ---- Steps of a replay ----------------------------------------------------------------------- */

/* Prepare a replay or a read of a time range, and watch it.  libkrc-core does not include this. */

/*
 * Learns whether a replay of a cluster has read all its partitions up to their current ends.  It is
 * called several times a second, in the same way as the callbacks in krc_replay_options, and with
 * their `arg`.
 */
typedef void krc_caught_up_fn(void *arg, bool is_caught_up);

/* Sets the krc_caught_up_fn of replays that use this configuration.  NULL removes it. */
KRC_API void krc_config_set_caught_up(krc_config *config, krc_caught_up_fn *caught_up);

/*
 * Like krc_list_offsets, for one KRC_OFFSET_FOR_TIME query per partition that will be read up to
 * `until`.  If `until` is also a time, the call first waits for open transactions that hide the
 * start, which uses up part of the handle's "window.wait.ms".
 *
 * If deleted records may belong to the range, it raises KRC_KIND_WINDOW_UNPROVEN, and the handle's run
 * ends with KRC_E_INCOMPLETE.  Its notes go to the note callback if there is one, or else to the list
 * of findings, or else to the events.
 */
KRC_API int krc_list_window_starts(krc *handle, struct krc_offset_query *queries, size_t count,
                                   int64_t until, krc_error *error) KRC_MUST_USE;

/* Receives a partition with the `start` and `until` to pass to krc_assign. */
typedef void krc_range_fn(void *arg, const struct krc_replay_partition *partition);

/*
 * Finds the partitions of these names and patterns, looks up their starts as krc_replay_topics does,
 * and calls `take` for each.  It assigns nothing, and the handle must have no assignments yet.
 *
 * If a named topic, a partition's directory or the start of a time range is missing, the call lists
 * the rest, and the handle's run ends with KRC_E_INCOMPLETE.  Notes go where those of
 * krc_list_window_starts go.
 *   - KRC_E_NOT_FOUND: there is nothing to read, or a pattern matches no topic.
 *   - KRC_E_INVALID: a name or a pattern is not valid, or the range ends before it starts.
 */
KRC_API int krc_list_ranges(krc *handle, const char *const *topics, size_t count,
                            const struct krc_replay_range *range, krc_range_fn *take, void *arg,
                            krc_error *error) KRC_MUST_USE;

/*
 * Checks that no file of an archive is missing, before you read it.  A reader would raise
 * KRC_EVENT_LOST only when it reaches the missing file.
 *
 * Returns KRC_E_INCOMPLETE if an archive in "log.dirs" lists a file of these topics that is missing
 * or too short.  If `count` is 0, it checks all topics.
 */
KRC_API int krc_check_archives(const krc_config *config, const char *const *topics, size_t count,
                               krc_error *error) KRC_MUST_USE;

/* ---- Arrow ---------------------------------------------------------------------------------- */

/* Collect records in columns, and export them through Arrow's C data interface.  libkrc-core does
 * not include this. */

/*
 * A builder for the columns that docs/reference/tables.md describes.  It follows "decode.key",
 * "decode.value", "columns.portable", "record.filter" and "record.drop".  Its notes go to the function
 * of krc_config_set_note.  Only one thread may use it at a time.  Once it has failed to get a schema or
 * to allocate memory, all its calls fail.
 */
typedef struct krc_arrow krc_arrow;

/* Creates a builder. */
KRC_API int krc_arrow_new(krc_arrow **arrow, const krc_config *config,
                          krc_error *error) KRC_MUST_USE;

/* Frees a builder, after reporting like krc_arrow_report. */
KRC_API void krc_arrow_free(krc_arrow *arrow);

/* Returns whether the columns depend on the records' schemas, so that you should call
 * krc_arrow_preview first. */
KRC_API bool krc_arrow_needs_preview(const krc_arrow *arrow);

/*
 * Chooses the columns from a sample batch, as krc_batch_spans describes it.  If records name their
 * schemas, the columns cover the previewed batches, and all versions of their topics' subjects.
 *
 * krc_arrow_add, krc_arrow_fill, krc_arrow_schema and krc_arrow_take make the columns final.
 */
KRC_API int krc_arrow_preview(krc_arrow *arrow, const struct krc_batch_info *info,
                              const uint8_t *data, const struct krc_record_spans *spans,
                              krc_error *error) KRC_MUST_USE;

/*
 * Adds the records of a batch, as krc_batch_spans describes them.
 *   - KRC_E_MISMATCH with the kind KRC_KIND_NULL_ROWS: a record cannot be decoded, does not fit the
 *     columns, or has fields that its schema file does not declare.  The error names one such
 *     record.  All records are added nevertheless, so you may continue: what is missing is null,
 *     and "key_bytes" or "value_bytes" contains the data.
 *   - KRC_E_CORRUPT with the kind KRC_KIND_UNUSABLE_SCHEMA: the same for a record whose schema id
 *     avro:FILE does not accept.
 *
 * With "arrow.strict=false", neither is an error.  If you poll for the batches yourself, set
 * "record.filter" and "record.drop" only for the builder, because krc_poll refuses them.
 */
KRC_API int krc_arrow_add(krc_arrow *arrow, const struct krc_batch_info *info, const uint8_t *data,
                          const struct krc_record_spans *spans, krc_error *error) KRC_MUST_USE;

/*
 * Polls for up to `timeout_ms`, which must not be negative, and adds the records without
 * acknowledging them.  Returns 1 if there are enough records for an array (about 8 MiB), and
 * otherwise 0.  Its errors and events are those of krc_poll and krc_arrow_add.
 */
KRC_API int krc_arrow_fill(krc_arrow *arrow, krc *consumer, int timeout_ms,
                           krc_error *error) KRC_MUST_USE;

struct ArrowSchema;

/* Exports the columns as a struct type.  The caller releases the schema, and may keep it after
 * krc_arrow_free. */
KRC_API int krc_arrow_schema(krc_arrow *arrow, struct ArrowSchema *schema,
                             krc_error *error) KRC_MUST_USE;

struct ArrowArray;

/* Exports the records that were added since the last call, or discards them if `array` is NULL.
 * The caller releases the array, and may keep it after krc_arrow_free. */
KRC_API int krc_arrow_take(krc_arrow *arrow, struct ArrowArray *array,
                           krc_error *error) KRC_MUST_USE;

/* With "arrow.strict=false", raises a note that says how many keys and values could not be decoded
 * since the last call, if there were any. */
KRC_API void krc_arrow_report(krc_arrow *arrow);

#ifdef __cplusplus
}
#endif

#endif
