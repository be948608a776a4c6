/*
 * krc-admin.h - inspect, reset and migrate Kafka's consumer groups, and restore backups.
 *
 * A handle (`krc_admin`) works on the groups of a cluster, of a log directory or of an offset
 * store.  Resets, imports and migrations have two steps: make a plan, which changes nothing, and
 * apply it.
 *
 * This example resets a group to the earliest offsets:
 *     int rc = krc_admin_open(&admin, config, &error);
 *     if (rc >= 0)
 *         rc = krc_admin_plan_reset(admin, "billing", KRC_TO_EARLIEST, 0, NULL,
 *                                   &plan, &error);
 *     for (size_t i = 0; rc >= 0 && (change = krc_plan_at(plan, i)) != NULL; i++)
 *         show(change->topic, change->partition, change->new_offset);
 *     if (rc >= 0)
 *         rc = krc_admin_apply(admin, plan, NULL, &error);
 *     krc_plan_free(plan);
 *     krc_admin_close(admin);
 *
 * Conventions
 *
 * The conventions of krc.h apply, as well as these:
 *   - Results are lists, whose functions are declared with their type.  `_count` is the number of
 *     rows, `_at` returns a row or NULL after the last, `_find` returns a row or NULL, and `_free`
 *     releases the list with all its rows and strings.  A list stays valid after its handle is
 *     closed.  A call that fails sets it to NULL, which counts as an empty list.
 *   - Rows belong to the library, and later versions may add fields at their ends.  Read them
 *     through the pointers that you get; do not allocate them, or use their size.  Enums may gain
 *     values.
 *   - An unknown number is -1.
 *   - These must not be NULL: a handle, a configuration, the options or list that a function adds
 *     to, and a pointer for a result unless the function allows it.  Any other NULL is safe: no
 *     options, an empty list, a row or name that is not found, or KRC_E_INVALID.
 *   - Calls wait up to "default.api.timeout.ms" for each response of a cluster, and can be
 *     interrupted (krc_config_set_interrupt).  Besides the errors that it names, each may fail with
 *     KRC_E_TIMEOUT, KRC_E_IO (no broker can be reached, or a file cannot be read), KRC_E_REFUSED
 *     (not authorized), KRC_E_INTERRUPTED, KRC_E_NOMEM, or an error of the offset store.
 */
#ifndef KRC_ADMIN_H
#define KRC_ADMIN_H

#include <stdio.h>

#include "krc.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- The handle ----------------------------------------------------------------------------- */

/* Open a handle for the groups of a cluster, a log directory or an offset store. */

/* A handle for administration. */
typedef struct krc_admin krc_admin;

/*
 * Opens a handle, without connecting yet.  The configuration is copied, and says where the groups
 * and the logs are:
 *
 *     properties                     groups and their offsets       logs
 *     -----------------------------  -----------------------------  ------------------------
 *     bootstrap.servers              in the cluster                 in the cluster
 *     log.dirs                       __consumer_offsets, read-only  in the log directory
 *     offset.store.file              in the store                   none
 *     a store and one of the others  in the store                   cluster or log directory
 *
 * The handle requests a cluster's metadata when it needs it, and reuses it for a second.  It lists
 * the partitions of a log directory only once, in this call.  A store is created when offsets are
 * first written to it.
 *
 * It can fail like krc_open.  KRC_E_INVALID means that none of these properties is set, or that
 * both of the first two are.
 */
KRC_API int krc_admin_open(krc_admin **admin, const krc_config *config,
                           krc_error *error) KRC_MUST_USE;

/* Closes a handle. */
KRC_API void krc_admin_close(krc_admin *admin);

/*
 * Returns the handle's internal consumer, for queries such as krc_load_topics and krc_list_offsets,
 * or NULL if the handle has only an offset store.  Do not assign partitions to the consumer, or
 * close it.  It is valid until the next call with `admin`.
 */
KRC_API krc *krc_admin_source(const krc_admin *admin);

/*
 * Gets the next KRC_EVENT_NOTE, unless a callback receives the notes (krc_config_set_note).
 * Returns 1 for a note, and 0 if no note is left.  krc keeps the first 1,024 unread notes; a
 * further note says how many it has dropped.
 */
KRC_API int krc_admin_event_next(krc_admin *admin, struct krc_event *event) KRC_MUST_USE;

/* ---- Options -------------------------------------------------------------------------------- */

/* Pass named options, a selection of partitions and a progress function to a call. */

/*
 * The named options of a call.  Each function lists the options that it accepts, if any.  Pass NULL
 * for no options.  A call fails with KRC_E_INVALID if it gets an option, a selection or a progress
 * function that it does not use.  No call keeps a reference to the object.
 */
typedef struct krc_options krc_options;

/* Creates an empty set of options.  Returns NULL if there is not enough memory. */
KRC_API krc_options *krc_options_new(void);

/* Frees a set of options. */
KRC_API void krc_options_free(krc_options *options);

/*
 * Sets an option, or adds a value to a repeatable option.  Switches are "true" or "false" (the
 * default), and numbers are decimal.  Returns KRC_E_INVALID if the name is unknown, or the value is
 * not valid.
 */
KRC_API int krc_options_set(krc_options *options, const char *name, const char *value,
                            krc_error *error) KRC_MUST_USE;

/* Selects all partitions of a topic in krc_options_select. */
enum { KRC_ALL_PARTITIONS = -1 };

/* Adds a partition, or all partitions of a topic, to the selection that a call works on.  Returns
 * KRC_E_INVALID if the topic name or the partition is not valid. */
KRC_API int krc_options_select(krc_options *options, const char *topic, int32_t partition,
                               krc_error *error) KRC_MUST_USE;

/*
 * Sets a filter for krc_admin_plan_restore, and for all calls on archives except krc_list_points.
 * `wants` decides which partitions the call works on, for example by a pattern; NULL removes the
 * filter.  The partitions that krc_options_select names must still exist.
 */
KRC_API void krc_options_set_filter(krc_options *options, krc_wants_fn *wants, void *arg);

/* Sets the word that messages use for an option, such as the flag that sets it.  By default, they
 * call it "option NAME".  Returns KRC_E_INVALID if the name is unknown. */
KRC_API int krc_options_set_label(krc_options *options, const char *name, const char *label,
                                  krc_error *error) KRC_MUST_USE;

/* A partial result of a long call.  Its contents are valid until the progress function returns. */
struct krc_progress {
    size_t done, total;              /* the numbers of finished partitions and of all partitions */
    const struct krc_change *change; /* set only by a migration */
    const struct krc_transaction *transaction; /* set only when transactions are listed */
    const struct krc_restored *restored;       /* set only by a restore */
    const struct krc_comparison *comparison;   /* set only by a comparison */
    /* How much a backup has read, or a comparison on both sides together; see also "count-records". */
    const struct krc_replay_progress *read;
    /* may grow: later versions can add fields here */
};

/* Receives each result as soon as it is known, in the calling thread.  It must not use the call's
 * handles.  To end the call, let the interrupt function return true. */
typedef void krc_progress_fn(void *arg, const struct krc_progress *progress);

/* Sets the progress function of a call. */
KRC_API void krc_options_set_progress(krc_options *options, krc_progress_fn *progress, void *arg);

/* ---- Groups --------------------------------------------------------------------------------- */

/* List consumer groups and their members. */

/* A partition that is assigned to a member.  This struct never grows. */
struct krc_owned {
    const char *topic;
    int32_t partition;
};

/* A member of a group. */
struct krc_member {
    const char *id, *client_id, *host;
    const char *instance_id; /* NULL unless the member is static */
    /* An array of the member's assigned partitions, except those of unknown topics. */
    const struct krc_owned *owned;
    size_t owned_count;
    /* may grow: later versions can add fields here */
};

/* A consumer group. */
struct krc_group {
    const char *id;
    /* The group's type: "classic", "consumer", "streams" or "share".  A share group has no
     * committed offsets.  The type is NULL if it is unknown, as in an offset store. */
    const char *type;
    const char *state;    /* Kafka's name: "Stable", "Empty", ...; NULL if unknown */
    const char *assignor; /* NULL if the group has no assignor, or it is unknown */
    int32_t coordinator;  /* the id of the coordinating broker */
    const void *members;  /* private: use krc_group_member */
    size_t member_count;
    /* Why the group or its offsets could not be read.  Its code is KRC_OK if they were read. */
    krc_error error;
    /* may grow: later versions can add fields here */
};

/* A list of groups, sorted by group id. */
typedef struct krc_group_list krc_group_list;
KRC_API size_t krc_group_count(const krc_group_list *groups);
KRC_API const struct krc_group *krc_group_at(const krc_group_list *groups, size_t i);
KRC_API const struct krc_group *krc_group_find(const krc_group_list *groups, const char *id);
KRC_API void krc_group_list_free(krc_group_list *groups);

/*
 * Describes a group, or all groups if `group` is NULL.  In a list of all groups, a group that
 * cannot be read is listed with its error.  Groups that do not consume topics, such as those of
 * Kafka Connect, are not listed.
 *
 * If brokers omit the groups of an unavailable partition of __consumer_offsets, the call fails with
 * KRC_E_TIMEOUT (docs/reference/connections.md).  With the option "partial", it returns the other
 * groups, and adds the finding groups-missing.
 *   - KRC_E_NOT_FOUND: the group or the store does not exist, or the log directory has no
 *     __consumer_offsets.
 *   - KRC_E_CORRUPT, KRC_E_UNSUPPORTED: a record of __consumer_offsets is damaged, or has a newer
 *     version.
 */
KRC_API int krc_admin_describe_groups(krc_admin *admin, const char *group,
                                      const krc_options *options, krc_group_list **groups,
                                      krc_error *error) KRC_MUST_USE;

/* Returns the i-th member of a group, or NULL after the last one. */
KRC_API const struct krc_member *krc_group_member(const struct krc_group *group, size_t i);

/* Returns the member that a partition is assigned to, or NULL if the partition has no owner. */
KRC_API const struct krc_member *krc_group_owner(const struct krc_group *group, const char *topic,
                                                 int32_t partition);

/* Returns 1, and adds a finding, if brokers may omit groups from a list of all groups because the
 * client does not have the Describe permission on the cluster.  Otherwise it returns 0. */
KRC_API int krc_admin_may_hide_groups(krc_admin *admin, krc_error *error) KRC_MUST_USE;

/* ---- Committed offsets ---------------------------------------------------------------------- */

/* Fetch, set and delete the offsets of groups. */

/* Where an offset lies relative to the start and the end of its log. */
enum krc_range {
    KRC_RANGE_UNKNOWN,
    KRC_IN_RANGE,
    KRC_BELOW_START, /* below the log start offset: its record is gone */
    KRC_BEYOND_END,  /* after the log end */
};

/* Returns a text such as "beyond the end", or NULL for an unknown range. */
KRC_API const char *krc_range_name(enum krc_range range);

/* A group's committed offset in a partition. */
struct krc_committed {
    const char *group;
    const char *topic;
    int32_t partition;
    int32_t leader_epoch; /* the leader epoch of the record before `offset` */
    int64_t offset;       /* the next offset to read, or -1 if the row has no offset */
    /* The commit's metadata, or NULL if it was not given.  Each NUL is encoded as the two bytes
     * C0 80. */
    const char *metadata;
    /* The history number of an offset in a store (docs/reference/store.md); otherwise 0. */
    int32_t history;
    int64_t commit_time_ms;
    struct krc_uuid topic_id;
    bool is_pending;        /* an open transaction has committed a newer offset */
    int64_t pending_offset; /* the offset in the open transaction; unknown in a cluster */
    enum krc_range range;   /* set by krc_admin_check_offsets, as is `nearest_offset` */
    int64_t nearest_offset; /* if the offset is out of range, the log's start or end */
    bool lacks_group;       /* krc_committed_from_text found no group name for this row */
    /* The row comes from krc_admin_fetch_offsets.  `member_count` is then the number of members
     * that the group had at that time. */
    bool is_fetched;
    size_t member_count;
    /* may grow: later versions can add fields here */
};

/* A list of committed offsets, sorted by group, topic and partition, with one row per
 * combination. */
typedef struct krc_committed_list krc_committed_list;
KRC_API size_t krc_committed_count(const krc_committed_list *offsets);
KRC_API const struct krc_committed *krc_committed_at(const krc_committed_list *offsets, size_t i);
KRC_API const struct krc_committed *krc_committed_find(const krc_committed_list *offsets,
                                                       const char *group, const char *topic,
                                                       int32_t partition);
KRC_API void krc_committed_list_free(krc_committed_list *offsets);

/*
 * Fetches the committed offsets of a group, or of all groups if `group` is NULL.  If partitions are
 * selected (krc_options_select), it fetches only their offsets.  Pass NULL for a result that you do
 * not need.  `groups` receives the groups' descriptions, which an offset store does not have.  If
 * you pass `groups`, a group that cannot be read is listed in it with its error, and fails the call
 * only if you named this group.
 *
 * Brokers silently omit the offsets of topics that you may not describe.  To detect this, select
 * the topics that you expect: the call then fails with KRC_E_REFUSED for such a topic, and with
 * KRC_E_NOT_FOUND for a selected topic or partition that has no offset.  Likewise, without Describe
 * on the cluster, brokers list only the groups that you may describe.
 *   - KRC_E_UNSUPPORTED: the named group is a share group.
 *   - KRC_E_MISMATCH: the store's offsets belong to another cluster than the logs (see
 *     "offset.store.moved.cluster").
 *
 * The other errors, and the option "partial", are the same as for krc_admin_describe_groups.
 */
KRC_API int krc_admin_fetch_offsets(krc_admin *admin, const char *group, const krc_options *options,
                                    krc_committed_list **offsets, krc_group_list **groups,
                                    krc_error *error) KRC_MUST_USE;

/* Returns the first topic whose offsets were left out because its name is not valid, or NULL.  The
 * name is escaped for a terminal. */
KRC_API const char *krc_committed_left_out(const krc_committed_list *offsets);

/* Adds a warning for each row whose `is_pending` is set. */
KRC_API void krc_findings_add_offsets(krc_findings *findings, const krc_committed_list *offsets);

/* Sets `range` and `nearest_offset` of each row whose log is known, without reading records.
 * Returns KRC_E_STATE if the handle has no logs. */
KRC_API int krc_admin_check_offsets(krc_admin *admin, krc_committed_list *offsets,
                                    const krc_options *options, krc_error *error) KRC_MUST_USE;

/* Creates an empty list.  Returns NULL if there is not enough memory. */
KRC_API krc_committed_list *krc_committed_list_new(void);

/*
 * Adds an offset to a list.  Pass -1 as `offset` if only the partition matters.  Returns
 * KRC_E_INVALID if the list already contains this partition of the group, or an argument is not
 * valid.
 */
KRC_API int krc_committed_put(krc_committed_list *offsets, const char *group, const char *topic,
                              int32_t partition, int64_t offset, krc_error *error) KRC_MUST_USE;

/* Like krc_committed_put, with more fields.  `metadata` and `topic_id` may be NULL. */
KRC_API int krc_committed_put_full(krc_committed_list *offsets, const char *group,
                                   const char *topic, int32_t partition, int64_t offset,
                                   int32_t leader_epoch, const char *metadata,
                                   const struct krc_uuid *topic_id, krc_error *error) KRC_MUST_USE;

/* Like krc_committed_put, but copies the i-th row of another list. */
KRC_API int krc_committed_put_from(krc_committed_list *offsets, const krc_committed_list *other,
                                   size_t i, krc_error *error) KRC_MUST_USE;

/*
 * Commits the listed offsets unchanged, even if they are out of range; use krc_admin_plan_import to
 * keep them in range.  A group that does not exist is created.  An offset store commits all offsets
 * in one transaction, and a cluster commits them group by group.  Before it commits anything, the
 * call checks for these errors:
 *
 *     KRC_E_STATE      the offsets are in a log directory or in a replay's store, which cannot be
 *                      changed
 *     KRC_E_BUSY       a group in a cluster has members; the message names them
 *     KRC_E_NOT_FOUND  the cluster has no such partition
 *     KRC_E_REFUSED    the client may not describe a topic; the message names the ACL to grant
 *     KRC_E_MISMATCH   a row's topic id differs from the log's, or the store belongs to another
 *                      cluster
 *     KRC_E_INVALID    a row has no offset, or is for a cluster and has no group
 *
 * If the call fails later, the message says which offsets were committed.  After KRC_E_TIMEOUT,
 * KRC_E_IO and KRC_E_INTERRUPTED, krc may not know whether they were committed.
 */
KRC_API int krc_admin_set_offsets(krc_admin *admin, const krc_committed_list *offsets,
                                  const krc_options *options, krc_error *error) KRC_MUST_USE;

/*
 * Deletes the offsets of the listed partitions, which must belong to one group.
 *   - KRC_E_STATE, KRC_E_BUSY: as for krc_admin_set_offsets.  However, a running group's offsets
 *     can be deleted for topics that no member is subscribed to.
 *   - KRC_E_MISMATCH: the store's offset differs from a row's offset, and the latter is not -1.
 *   - KRC_E_REFUSED: the coordinator has refused the deletion, at least for some partitions.
 *   - KRC_E_NOT_FOUND: the group does not exist.
 */
KRC_API int krc_admin_delete_offsets(krc_admin *admin, const krc_committed_list *offsets,
                                     const krc_options *options, krc_error *error) KRC_MUST_USE;

/* Deletes a group with all its offsets.  It can fail like krc_admin_delete_offsets, and returns
 * KRC_E_BUSY if the group has members. */
KRC_API int krc_admin_delete_group(krc_admin *admin, const char *group, const krc_options *options,
                                   krc_error *error) KRC_MUST_USE;

/* ---- Offsets as text ------------------------------------------------------------------------ */

/* Read and write offsets as CSV or JSON. */

/* The text formats of a list of offsets. */
enum krc_text_format {
    KRC_TEXT_CSV,           /* group,topic,partition,offset, as in kafka-consumer-groups.sh */
    KRC_TEXT_CSV_ONE_GROUP, /* topic,partition,offset */
    /* an array of {"group", "topic", "partition", "offset", "leaderEpoch", "metadata", "topicId"};
     * strings that are not UTF-8 are in "groupBase64" and "metadataBase64" */
    KRC_TEXT_JSON,
};

/*
 * Parses offsets in any krc_text_format, including the variations that spreadsheets and other tools
 * write, and the offsets of Spark and Kafka Connect (docs/reference/offset-files.md).  Only the
 * topic, the partition and the offset are required.  Option:
 *
 *     group  the group for rows that name no group.  If the text has a single group, this name
 *            replaces it.  If the text has several groups, including this group, only its rows are
 *            read.  Without this option, rows that name no group get the group "default", which
 *            only an offset store accepts
 *
 *   - KRC_E_INVALID: the message says where the text is wrong.
 */
KRC_API int krc_committed_from_text(krc_committed_list **offsets, const char *text, size_t len,
                                    const krc_options *options, krc_error *error) KRC_MUST_USE;

/*
 * Formats the rows that have an offset.  The text belongs to the list, and is valid until the next
 * such call.  Option:
 *
 *     printable   escape characters that are not safe for a terminal; such CSV cannot be read back
 *
 *   - KRC_E_INVALID: KRC_TEXT_CSV_ONE_GROUP with several groups.
 */
KRC_API int krc_committed_to_text(krc_committed_list *offsets, enum krc_text_format format,
                                  const krc_options *options, const char **text,
                                  krc_error *error) KRC_MUST_USE;

/* ---- Lag ------------------------------------------------------------------------------------ */

/* Measure how far consumer groups are behind. */

/* A group's lag in a partition. */
struct krc_lag {
    const char *topic;
    int32_t partition;
    const char *group;
    struct krc_uuid topic_id; /* the id of the topic that the offset was committed for */
    int64_t committed;
    struct krc_log_offsets log;
    enum krc_range range; /* whether the committed offset is inside the log */
    /* The lag: the number of offsets from the committed offset, or from the log start offset if it
     * is higher, to the last stable offset.  It is 0 if this range has only markers, and aborted or
     * compacted records.  It is -1 if no offset is committed, or the committed offset is beyond the
     * log end. */
    int64_t offsets;
    /* The number of records that a consumer has left to read.  Only the option "exact" counts
     * them. */
    int64_t records;
    int64_t undecided; /* offsets beyond the last stable offset */
    /* The true lag may be as low as 0, because krc is not authorized to read the topic, or because
     * of `has_empty_tail`. */
    bool is_upper_bound;
    /* The broker returns no records for the last offsets of the log (see "log.gaps"). */
    bool has_empty_tail;
    /* The offset was committed for an earlier topic of the same name, so the lag is unknown. */
    bool is_recreated;
    /* Why the log's offsets are unknown, unless the code is KRC_OK.  KRC_E_NOT_FOUND means that the
     * partition no longer exists. */
    krc_error error;
    /* may grow: later versions can add fields here */
};

/* A list of lags, in the same order as the committed offsets that were measured. */
typedef struct krc_lag_list krc_lag_list;
KRC_API size_t krc_lag_count(const krc_lag_list *lags);
KRC_API const struct krc_lag *krc_lag_at(const krc_lag_list *lags, size_t i);
KRC_API const struct krc_lag *krc_lag_find(const krc_lag_list *lags, const char *group,
                                           const char *topic, int32_t partition);
KRC_API void krc_lag_list_free(krc_lag_list *lags);

/*
 * Measures the lag of each committed offset as a read_committed consumer sees it, whatever
 * "isolation.level" is.  The call reads each log backwards to its last record, once for all groups.
 * Options:
 *
 *     exact     also count the unread records, which requires reading all of them
 *     read-max  for repeated measurements: the handle caches what it has read, and from the second
 *               call on, it reports a lag of more than this many offsets without reading the log
 *
 *   - KRC_E_STATE: the handle has no logs.
 */
KRC_API int krc_admin_measure_lag(krc_admin *admin, const krc_committed_list *offsets,
                                  const krc_options *options, krc_lag_list **lags,
                                  krc_error *error) KRC_MUST_USE;

/* ---- Resets and imports --------------------------------------------------------------------- */

/* Plan changes to the offsets of groups, and apply them. */

/* The status of a change in a plan.  The values between KRC_CHANGE_APPLIED and KRC_CHANGE_BEHIND
 * occur only in migrations and restores. */
enum krc_change_status {
    KRC_CHANGE_PLANNED, /* krc_admin_apply will commit the new offset */
    KRC_CHANGE_APPLIED,
    KRC_CHANGE_APPLIED_EARLIER, /* an earlier run with the same report has applied it */
    KRC_CHANGE_NOT_FOUND,       /* there is no offset to commit: see the evidence */
    KRC_CHANGE_AHEAD,           /* the target's group is already ahead, and is not rewound */
    KRC_CHANGE_SKIPPED,         /* the group has members, and is left alone: see the warning */
    KRC_CHANGE_BEHIND, /* "rewind-only" leaves it alone, so the new offset is the old one */
};

/* What a plan does to a group's offset in a partition.  In a migration, the names and offsets are
 * those in the target. */
struct krc_change {
    const char *group;
    const char *topic;
    int32_t partition;
    enum krc_change_status status;
    int64_t old_offset; /* -1 if no offset was committed, or it is unknown */
    int64_t new_offset; /* -1 if no offset was found, or an undo deletes the offset */
    /* The requested offset, which differs from `new_offset` if it is outside the log. */
    int64_t wanted_offset;
    const char *warning; /* why an import was not checked, or a change is left out; or NULL */
    const struct krc_migration *migration; /* NULL unless the plan is a migration */
    /* How many unread offsets a reset or an import skips, which is an upper bound of the records. */
    int64_t skipped;
    /* may grow: later versions can add fields here */
};

/* A list of changes, sorted by group, topic and partition.  A migration sorts by the names in the
 * source. */
typedef struct krc_plan krc_plan;
KRC_API size_t krc_plan_count(const krc_plan *plan);
KRC_API const struct krc_change *krc_plan_at(const krc_plan *plan, size_t i);
KRC_API const struct krc_change *krc_plan_find(const krc_plan *plan, const char *group,
                                               const char *topic, int32_t partition);
KRC_API void krc_plan_free(krc_plan *plan);

/* Where a reset moves a group. */
enum krc_reset_target {
    KRC_TO_EARLIEST, /* the log start offset */
    KRC_TO_LATEST,   /* the end that is visible at "isolation.level" */
    KRC_TO_TIME,     /* the offset that krc_offset_for_time finds for the time `value` */
    KRC_TO_OFFSET,   /* the offset `value` */
    KRC_TO_SHIFTED,  /* the committed offset plus `value`, which may be negative */
    KRC_TO_CURRENT,  /* the committed offset, which is committed again */
};

/*
 * Plans a reset of the selected partitions (krc_options_select), or of all partitions of the topics
 * in which the group has an offset.  KRC_TO_SHIFTED and KRC_TO_CURRENT then take only the partitions
 * that have one.  An offset below the log start is replaced by the log start, and if its records
 * were deleted, the plan is not complete (krc_plan_is_complete).  A shift forward stops at the log's
 * end.  An offset that changes loses its metadata and leader epoch.  A negative time is before 1970,
 * so -1 does not mean "latest".  Option:
 *
 *     rewind-only  leave alone each partition that would move forward.  A partition without an
 *                  offset counts as being at the log start
 *
 *   - KRC_E_OUT_OF_RANGE: an offset is beyond the end of its log, or the time is in the future.
 *   - KRC_E_NOT_FOUND: the topic or partition does not exist, or there is nothing to reset.
 *   - KRC_E_INVALID: KRC_TO_SHIFTED and KRC_TO_CURRENT need a committed offset.
 *   - KRC_E_STATE: KRC_TO_EARLIEST, KRC_TO_LATEST and KRC_TO_TIME need logs; or the groups are in a
 *     log directory; or the group only has a copy of the offsets in a store ("commit.to.group").
 *     If that store is no longer used, apply a reset to KRC_TO_CURRENT first.
 *
 * The call can also fail like krc_admin_fetch_offsets.
 */
KRC_API int krc_admin_plan_reset(krc_admin *admin, const char *group, enum krc_reset_target target,
                                 int64_t value, const krc_options *options, krc_plan **plan,
                                 krc_error *error) KRC_MUST_USE;

/*
 * Plans to commit the listed offsets with their metadata and leader epochs.  It treats an offset
 * outside its log, and a group that copies a store, as krc_admin_plan_reset does.  Options:
 *
 *     reset        plan a reset to these offsets instead: all partitions must exist, and the rows'
 *                  other fields are ignored
 *     rewind-only  as for krc_admin_plan_reset
 *
 *   - KRC_E_INVALID: the list is empty.
 *
 * The call also makes the checks of krc_admin_set_offsets, except that a group may have members
 * until the plan is applied.
 */
KRC_API int krc_admin_plan_import(krc_admin *admin, const krc_committed_list *offsets,
                                  const krc_options *options, krc_plan **plan,
                                  krc_error *error) KRC_MUST_USE;

/*
 * Commits the planned changes, and updates their status.  `admin` is the handle that has made the
 * plan; for a migration, the target.  It makes the same checks as krc_admin_set_offsets.  In
 * addition:
 *
 *   - KRC_E_MISMATCH: a topic was recreated since the plan was made (according to metadata that is
 *     up to a second old).
 *   - A reset fails with KRC_E_MISMATCH if somebody has committed one of its partitions since it
 *     was planned.
 *   - A migration checks again where the target is ahead, and appends to its report.
 *   - After an error, the changes that are known to be committed are KRC_CHANGE_APPLIED, and
 *     another call tries the rest.  Once all changes are applied, a call fails with KRC_E_STATE.
 */
KRC_API int krc_admin_apply(krc_admin *admin, krc_plan *plan, const krc_options *options,
                            krc_error *error) KRC_MUST_USE;

/*
 * Returns the existing groups that the plan changes.  A cluster's group that could not be read is
 * listed with its error.  The list is valid until the plan is freed.  Applying a migration reads
 * the groups again, so afterwards this function returns a newer list.
 */
KRC_API const krc_group_list *krc_plan_groups(const krc_plan *plan);

/* Returns all offsets that the plan's groups had before the change.  The list is valid and updated
 * like that of krc_plan_groups. */
KRC_API const krc_committed_list *krc_plan_old_offsets(const krc_plan *plan);

/* Returns false if the plan leaves a partition unchanged (not found, ahead or skipped), or if a
 * copy is incomplete, or the records at a requested offset were deleted.  The command then exits
 * with status 3. */
KRC_API bool krc_plan_is_complete(const krc_plan *plan);

/*
 * Adds a finding for each change that makes the plan incomplete or is uncertain.  It also adds
 * summary warnings, which name no partition.  If you apply the plan, call this function after
 * krc_admin_apply.
 */
KRC_API void krc_findings_add_plan(krc_findings *findings, const krc_plan *plan);

/* ---- Migration ------------------------------------------------------------------------------ */

/* Move groups to a cluster that has copies of their topics, and undo such a move. */

/* How certain the offset in the target is. */
enum krc_verdict {
    KRC_VERDICT_NOT_FOUND,
    KRC_VERDICT_BY_TIMESTAMP, /* records may be read again; see also is_incomplete */
    KRC_VERDICT_EXACT,        /* the offset of exactly the record that the group would read next */
    KRC_VERDICT_SAME,         /* both sides have the same offsets; nothing was searched */
};

/* Returns the name of a verdict, such as "exact" or "by timestamp". */
KRC_API const char *krc_verdict_name(enum krc_verdict verdict);

/* What the search has found in a partition; docs/migrate/verdicts.md explains verdicts and
 * counts. */
struct krc_migration {
    const char *topic;    /* the topic's name in the source */
    const char *to_topic; /* the topic's name in the target */
    int32_t partition;
    struct krc_uuid topic_id; /* the id of the topic that the offset was committed for */
    int64_t committed;        /* the group's committed offset in the source */
    int64_t offset;           /* the corresponding offset in the target, or -1 if not found */
    enum krc_verdict verdict;
    /* Explains how the offset was found, or why it was not, and what the group will notice. */
    const char *evidence;

    int64_t reprocessed; /* at most this many records are read a second time */
    /* How many of the `reprocessed` records are delivered only under read_uncommitted. */
    int64_t reprocessed_uncommitted;
    int64_t missing;    /* at least this many unread records are not in the copy */
    int64_t not_copied; /* unread records that come after the last copied record */
    int64_t extra;      /* records in the copy that the source does not deliver */
    /* Unread records may be missing from the copy, or the copy is behind the group. */
    bool is_incomplete;
    bool is_partial; /* there are more unread records than "unread-max" */

    /* The source offset of the next record that the group would read, or -1 if there is no such
     * record. */
    int64_t record_offset;
    /* How many records before and after `record_offset` also match in the copy, up to 8 each. */
    int neighbours_before, neighbours_after;
    bool by_neighbours;      /* the neighbouring records have decided between identical records */
    bool ignores_timestamps; /* the copy has timestamps of its own */
    const char *json;        /* this result as a line of a report, without the newline */
    int error_code; /* KRC_OK, or the error that has ended the search; the evidence has its text */
    const char *group; /* the group's name in the source */
    /* The offset of the copy's first record at or after `offset`, or else the copy's last stable
     * offset, or -1 if unknown.  The target's group counts as ahead only if it is beyond this
     * offset. */
    int64_t next_offset;
    /* -1 if krc cannot tell whether records before `offset` exist only in the copy, and otherwise 0.
     * Such records come from a producer that moved to the target before the group did.  `offset` is
     * before all that krc has found. */
    int64_t passed;
    /* At least this many of the copy's records from `offset` on are aborted in the source, or not
     * yet committed there.  A copier that uses read_uncommitted writes them as ordinary records. */
    int64_t aborted;
    /* If the source has no record left, a later target offset that avoids all `reprocessed` records;
     * otherwise -1.  It is right if only the copier has written to the copy. */
    int64_t clean_offset;
    /* may grow: later versions can add fields here */
};

/*
 * Plans to move groups to copies of their topics, in which the records may have other offsets.
 * `offsets` contains the groups' offsets in the source: all or some of the rows from
 * krc_admin_fetch_offsets.  Stop the consumers first, because offsets that they commit later are
 * not moved.  The `source` handle gets a note if a group has members, or if a transaction has a
 * newer offset pending.
 *
 * A partition whose search fails gets KRC_CHANGE_NOT_FOUND, and does not fail the call, so check
 * krc_plan_is_complete.  The progress function gets each partition when its search ends, before the
 * result is compared with the group's offset in the target.
 *
 * These options work like the flags in docs/reference/commands/offsets-migrate.md: to-group,
 * map-topic, topic-prefix, drop-metadata, report, ignore-timestamps, ignore-header, ignore-headers,
 * window-ms, unread-max.  The other options are:
 *
 *     force          rewind the target group even if it is ahead, and move a group even if the copy
 *                    is incomplete for it, or another of its offsets is not found (else
 *                    KRC_CHANGE_SKIPPED)
 *     skip-active    skip a group that has members in either cluster (KRC_CHANGE_SKIPPED); this
 *                    always applies when several groups are migrated
 *     same-offsets   copy the offsets unchanged, without comparing records; this needs no logs
 *     count-records  during a long comparison, also call the progress function without a `change`,
 *                    but with the number of records in `read`
 *     no-json        leave `json` NULL in the rows, which saves most of their memory
 *
 *   - KRC_E_NOT_FOUND: no row has an offset.
 *   - KRC_E_INVALID: two topics or groups would have the same name in the target, or a group in a
 *     cluster would have no name.
 *   - KRC_E_STATE: a handle has no logs, or the target's groups are in a log directory.
 *   - KRC_E_MISMATCH: the file is not a report, or the target's store belongs to another cluster.
 */
KRC_API int krc_admin_plan_migration(krc_admin *source, krc_admin *target,
                                     const krc_committed_list *offsets, const krc_options *options,
                                     krc_plan **plan, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_admin_plan_migration, for very many offsets.  It frees the list of offsets before the
 * search, to make its memory available, and also frees it on failure.  It does not call
 * krc_admin_may_hide_groups.
 */
KRC_API int krc_admin_plan_large_migration(krc_admin *source, krc_admin *target,
                                           krc_committed_list *offsets, const krc_options *options,
                                           krc_plan **plan, krc_error *error) KRC_MUST_USE;

/* Prints one JSON line for each change of a migration, even with the option "no-json".  Prints
 * nothing if the plan is not a migration. */
KRC_API void krc_plan_print_json(const krc_plan *plan, FILE *out);

/*
 * Plans to undo the migrations that a report file records.  The plan restores the offsets that
 * `target` had before, with their metadata and leader epochs, and deletes the offsets of partitions
 * that had no offset before.  A partition stays unchanged if it has one of these statuses:
 *
 *     KRC_CHANGE_APPLIED_EARLIER  the previous offset is already restored
 *     KRC_CHANGE_AHEAD            somebody has committed another offset since the migration
 *     KRC_CHANGE_SKIPPED          the group has members
 *     KRC_CHANGE_NOT_FOUND        the report has no previous offset, or the topic is gone
 *
 * krc_admin_apply checks these conditions again, and records the undo in the report.  Options:
 *
 *     only-group  a group to undo, by its name in the source; repeatable (default: all groups)
 *     force       also restore offsets that somebody has changed since the migration
 *
 *   - KRC_E_NOT_FOUND: the file does not exist, or it records no moved offset, at all or for a
 *     named group.
 *   - KRC_E_MISMATCH: the file is not a report, or belongs to another target.
 */
KRC_API int krc_admin_plan_undo(krc_admin *target, const char *report, const krc_options *options,
                                krc_plan **plan, krc_error *error) KRC_MUST_USE;

/* ---- Offsets outside Kafka ------------------------------------------------------------------ */

/* Translate the offsets in a file or a Spark checkpoint to those of a copied topic. */

/*
 * Reads offsets from a file, from standard input ("-"), or from a Spark checkpoint directory.  It
 * accepts the same formats and options as krc_committed_from_text.  From a checkpoint, it takes the
 * offsets at which the query resumes.  Spark's special offsets -2 and -1 become the log start
 * offset and the last stable offset of the handle's log.  The errors are the same as for
 * krc_admin_translate_file.
 */
KRC_API int krc_admin_read_offsets(krc_admin *admin, const char *path, const krc_options *options,
                                   krc_committed_list **offsets, krc_error *error) KRC_MUST_USE;

/* An offset in the input, and its translation. */
struct krc_translated {
    /* Where the offset is in the input, such as "line 2, column 7" or, in a Spark checkpoint,
     * "offsets/4, line 3, column 11". */
    const char *place;
    /* The result of the search.  Its `group` has the same text as `place`. */
    const struct krc_migration *migration;
    /* may grow: later versions can add fields here */
};

/* The offsets that a consumer resumes from, in the order of the input. */
typedef struct krc_translation krc_translation;
KRC_API size_t krc_translation_count(const krc_translation *translation);
KRC_API const struct krc_translated *krc_translation_at(const krc_translation *translation,
                                                        size_t i);
KRC_API void krc_translation_free(krc_translation *translation);

/*
 * Translates the offsets in a file for a copy of its topics.  docs/migrate/translate.md is the
 * guide.  The input is anything that krc_admin_read_offsets reads, and is never changed.  `to` is
 * created atomically, and may be NULL unless `from` is a directory.  An offset that is not found
 * does not fail the call, so check krc_translation_is_complete.
 *
 * These options work as in a migration: map-topic, topic-prefix, same-offsets, count-records,
 * no-json, ignore-timestamps, ignore-header, ignore-headers, window-ms, unread-max.  If topics are
 * selected, the offsets of other topics stay unchanged.  The progress count restarts when krc
 * translates the old batches of a Spark checkpoint.  With allow-beyond-end, an offset beyond the
 * end of the source stands for that end, and a warning names the records that only the consumer
 * has.
 *   - KRC_E_INVALID: the input is wrong, and the message says where; or `to` exists.
 *   - KRC_E_CORRUPT, KRC_E_UNSUPPORTED: a checkpoint is damaged, or has an unknown version.
 *   - KRC_E_BUSY: the checkpoint's query is running.
 *   - KRC_E_TOO_LARGE: the input exceeds 64 MiB.
 *   - KRC_E_NOT_FOUND: the input does not contain a selected topic.
 *   - KRC_E_STATE: a handle has no logs.
 */
KRC_API int krc_admin_translate_file(krc_admin *source, krc_admin *target, const char *from,
                                     const char *to, const krc_options *options,
                                     krc_translation **translation, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_admin_translate_file, for a text of `len` bytes in memory.  krc_translation_text returns
 * the result.
 */
KRC_API int krc_admin_translate_text(krc_admin *source, krc_admin *target, const char *text,
                                     size_t len, const krc_options *options,
                                     krc_translation **translation, krc_error *error) KRC_MUST_USE;

/* Returns whether the translation has output, which requires that all offsets were found. */
KRC_API bool krc_translation_has_output(const krc_translation *translation);

/*
 * Returns whether all offsets were found, and no topic's copy is incomplete.  Otherwise the command
 * exits with status 3.
 */
KRC_API bool krc_translation_is_complete(const krc_translation *translation);

/* Returns the translated text, or NULL if there is no output or the output is a directory. */
KRC_API const char *krc_translation_text(const krc_translation *translation);

/* Adds a finding for each offset that makes the translation incomplete or is uncertain.  It also
 * adds summary warnings, which name no partition. */
KRC_API void krc_findings_add_translation(krc_findings *findings,
                                          const krc_translation *translation);

/*
 * Reads the input of a translation.  Together with krc_admin_translate, it splits
 * krc_admin_translate_file into two steps, so that a program can choose topics after it has seen
 * the input.  `from` must outlive the second step.  Free the translation even if the second step
 * fails.
 */
KRC_API int krc_translation_read(krc_translation **translation, const char *from,
                                 krc_error *error) KRC_MUST_USE;

/* Returns the partitions of the input, listed under the group "". */
KRC_API const krc_committed_list *krc_translation_partitions(const krc_translation *translation);

/* Returns whether the input is a directory. */
KRC_API bool krc_translation_is_directory(const krc_translation *translation);

/* Translates what krc_translation_read has read.  Repeating the call returns KRC_E_STATE. */
KRC_API int krc_admin_translate(krc_admin *source, krc_admin *target, krc_translation *translation,
                                const char *to, const krc_options *options,
                                krc_error *error) KRC_MUST_USE;

/* ---- Comparing a copy ----------------------------------------------------------------------- */

/* Compare topics with their copies, record by record. */

/*
 * The comparison of a partition with its copy.  docs/reference/migration.md explains the counts,
 * under the names that they have in JSON.  An offset is -1 if there is no such record.  Only the
 * option "allow-cleanup" sets the fields after `is_sound`.
 */
struct krc_comparison {
    const char *topic;    /* the topic's name in the source */
    const char *to_topic; /* the topic's name in the target */
    int32_t partition;
    bool is_equal; /* all records are equal, and neither `doubt` nor `error` is set */
    bool is_in_source, is_in_target; /* a missing partition counts as empty */

    int64_t equal, changed, missing;
    int64_t before_start;
    int64_t not_copied;
    int64_t changed_keys, changed_values, changed_headers, changed_timestamps;

    /* The next four fields are lower bounds for the kinds of extra records. */
    int64_t extra;
    int64_t duplicates;
    int64_t aborted;
    int64_t reordered;
    int64_t earlier;

    /* The source offset of the first difference of each kind.  For an extra record, it is the
     * offset after the source record that the extra record follows. */
    int64_t first_difference, first_missing, first_extra, first_changed, first_not_copied;
    int64_t first_extra_in_target;

    /* The number of source offsets beyond the last stable offset, which are not compared. */
    int64_t undecided;
    const char *doubt; /* why a side may be missing records, such as a missing file; or NULL */
    krc_error error;   /* why the comparison has ended early, unless the code is KRC_OK */

    /* `is_equal`, or the option "allow-cleanup" has excused every difference. */
    bool is_sound;
    bool is_behind; /* the copier has not reached the end of the source */
    int64_t expired;
    int64_t overdue;
    int64_t compacted;
    int64_t different_keys;  /* keys of a compacted topic that end differently in the copy */
    const char *not_excused; /* why cleanup does not explain a difference; or NULL */
    /* may grow: later versions can add fields here */
};

/* A list of comparisons, sorted by topic and partition. */
typedef struct krc_comparison_list krc_comparison_list;
KRC_API size_t krc_comparison_count(const krc_comparison_list *list);
KRC_API const struct krc_comparison *krc_comparison_at(const krc_comparison_list *list, size_t i);
KRC_API void krc_comparison_list_free(krc_comparison_list *list);

/*
 * Compares the committed records of partitions with their copies, by order, key, value, headers and
 * timestamp, but not by offset.  It compares the selected partitions (krc_options_select), or all
 * topics except "__*", up to the end offsets seen at the start of the call.  Both handles may be
 * the same.  A partition that cannot be read does not fail the call, so check `is_equal` of each
 * row.  The progress function gets each finished partition, and is also called without a partition
 * to report how much was read.
 *
 * These options work as in a migration: map-topic, topic-prefix, ignore-timestamps, ignore-header,
 * ignore-headers.  One more is for topics that expire or are compacted:
 *
 *     allow-cleanup  excuse the differences that the source's retention or compaction explains
 *                    (docs/reference/migration.md).  Check `is_sound` instead of `is_equal`.  Each
 *                    partition is compared up to the end offsets seen when its turn comes
 *
 *   - KRC_E_STATE: a handle has no logs.
 *   - KRC_E_NOT_FOUND: the source has no topics, or does not have a selected topic.
 *   - KRC_E_INVALID: two topics would have the same name in the target.
 */
KRC_API int krc_admin_compare(krc_admin *source, krc_admin *target, const krc_options *options,
                              krc_comparison_list **list, krc_error *error) KRC_MUST_USE;

/* ---- Backups -------------------------------------------------------------------------------- */

/* Back up a cluster, check the backup, and repair it. */

/*
 * Backs up a cluster, as krc backup does.  `archive` is a directory or "s3://BUCKET/PREFIX".
 *
 * These options work like the flags in docs/reference/commands/backup.md: topic, exclude, compress,
 * jobs, join, and, in milliseconds, keep-ms and full-every-ms.  With the option follow, the call
 * keeps saving new records until the interrupt function returns true.
 *
 * The progress function gets `read`, and may be called from any thread.  The call returns KRC_OK
 * only if everything is saved and proven to be consistent.  KRC_E_INCOMPLETE means that records
 * were lost since the last run, that groups or settings may be missing, or that there is no
 * consistent restore point.  After this error, or an error in one partition, everything else is
 * still saved.  `error` has the first cause, and the configuration's list of findings
 * (krc_config_set_findings) has all causes.
 */
KRC_API int krc_run_backup(const krc_config *config, const char *archive,
                           const krc_options *options, krc_error *error) KRC_MUST_USE;

/* The health of a backup.  Times are milliseconds since 1970.  A number is -1 if it does not apply
 * or is unknown. */
struct krc_backup_status {
    bool is_ok;
    const char *problem;     /* the first reason why `is_ok` is false, or NULL */
    int64_t point, point_ms; /* the id and time of the newest restore point */
    bool is_consistent;      /* the newest point is consistent in the selected topics */
    /* When a backup run last found that the cluster still matched the newest restore point. */
    int64_t confirmed_ms;
    /* The id and time of the oldest restore point that can be listed. */
    int64_t oldest_point, oldest_point_ms;
    /* How many of the selected topics, partitions and groups the newest restore point has. */
    int64_t topics, partitions, groups;
    /* The size of the whole archive.  A large archive is measured only once a day. */
    int64_t files, bytes;
    int64_t run_begun_ms, run_ended_ms; /* when the last krc_run_backup began and ended */
    bool is_running;
    /* Why the last run has failed, or NULL.  While a backup is running, it describes the previous
     * run. */
    const char *failure;
    const char *loss;   /* the last loss that a run or a repair has found, or NULL */
    int64_t loss_ms;    /* when `loss` was found */
    int64_t checked_ms; /* backup runs have checked that each file exists since this time */
    /* may grow: later versions can add fields here */
};

/*
 * Checks whether a backup is healthy, as krc status does.  docs/reference/backups.md says what that
 * means.  Option:
 *
 *     max-age-ms  also require that a run has confirmed the newest restore point within this time
 *
 *   - KRC_E_NOT_FOUND: the location has no backup.
 *
 * All other problems are reported in `*status`.
 */
KRC_API int krc_check_backup(const krc_config *config, const char *archive,
                             const krc_options *options, struct krc_backup_status **status,
                             krc_error *error) KRC_MUST_USE;

/* Frees the result of krc_check_backup. */
KRC_API void krc_backup_status_free(struct krc_backup_status *status);

/*
 * Repairs a backup, as krc repair --execute does.  If "bootstrap.servers" is set, it reads damaged or
 * missing records from the cluster again.  Option:
 *
 *     dry-run  report the steps without changing anything
 *
 * Returns the number of repair steps, which is 0 for a sound backup, and adds a finding
 * "repair-step" for each step.  KRC_E_INCOMPLETE: all steps are done, but records or a restore
 * point are lost.  KRC_E_BUSY: a backup is running.
 */
KRC_API int krc_repair(const krc_config *config, const char *archive, const krc_options *options,
                       krc_error *error) KRC_MUST_USE;

/* ---- Restores ------------------------------------------------------------------------------- */

/* Write a backup into a cluster, exactly once. */

/* A partition of a restore. */
struct krc_restored {
    const char *topic;    /* the topic's name in the backup */
    const char *to_topic; /* the topic's name in the target */
    int32_t partition;
    int64_t records;              /* the number of the partition's records in the backup */
    int64_t bytes;                /* the size of the batches with these records */
    int64_t found;                /* records that the target had when the plan was made */
    int64_t restored;             /* records that the target is known to have now */
    const char *transactional_id; /* NULL if the partition is written without transactions */
    bool creates_topic;
    /* Some records have other offsets in the target (see krc_admin_translate_file).  This is known
     * only after the restore. */
    bool changes_offsets;
    /* may grow: later versions can add fields here */
};

/* The plan of a restore, and then its result; sorted by topic and partition. */
typedef struct krc_restore krc_restore;
KRC_API size_t krc_restore_count(const krc_restore *restore);
KRC_API const struct krc_restored *krc_restore_at(const krc_restore *restore, size_t i);
KRC_API void krc_restore_free(krc_restore *restore);

/*
 * Plans to restore the committed records of a backup into the handle's cluster.  The plan covers
 * the selected partitions, or all topics except "__*".  The call reads the whole backup, and
 * compares it with the records that the target already has.  Check the plan's findings before you
 * call krc_admin_restore.  The properties "skip.corrupt.batches" and "log.format" apply to the
 * backup.
 *
 * These options work like the flags in docs/reference/commands/restore.md: log-dir, jsonl,
 * as-it-was, saved-retention, history, exclude, no-groups, drop-metadata, replication-factor,
 * map-topic, topic-prefix, store, standby, force, transactional-id-prefix, no-transactions.  The
 * other options are:
 *
 *     base64           the JSON lines have all bytes in base64; this is not needed for a replay's
 *                      directory, which records its encoding
 *     start, start-ms  start at this offset, or at the first record of this time
 *     until, until-ms  stop before this offset, or before the first record of this time
 *     until-hwm        stop at the checkpointed high watermark
 *     point            restore records and groups as of a restore point (krc_list_points).  The
 *                      value is "latest", a point's id, "none", or "@" and a time in ms, which
 *                      selects the last point up to this time.  If no start, end or history is
 *                      given, the default is the point of an interrupted restore, or else "latest"
 *                      with as-it-was, or for an archive that krc_run_backup has created
 *     allow-members    write a topic although members of a service on krc.sql would read it, and
 *                      save its records again; otherwise krc_admin_restore fails with KRC_E_BUSY
 *     stay-connected   keep the plan's connections open for krc_admin_restore.  You must then run
 *                      the restore, or free the plan, before you close the handle
 *
 *   - KRC_E_CORRUPT: the backup is damaged; the message names the file, and the byte or line.
 *   - KRC_E_UNSUPPORTED: the backup does not have the records' original bytes.
 *   - KRC_E_NOT_FOUND: the input does not exist, or does not contain a named topic.
 *   - KRC_E_STATE: the handle's groups are not in a cluster.
 *   - KRC_E_MISMATCH: the store was not written by a restore.
 */
KRC_API int krc_admin_plan_restore(krc_admin *target, const krc_options *options,
                                   krc_restore **restore, krc_error *error) KRC_MUST_USE;

/*
 * Carries out a planned restore.  It creates missing topics, writes the records, commits the
 * groups' offsets, and applies the saved settings.  After an error or a crash, make a new plan and
 * call this function again; each record is still committed only once (docs/archive/restore.md).
 * The progress function gets the partitions between transactions.
 *
 * If the plan finishes a standby's interrupted restore, the call then also restores the newest
 * restore point, whose partitions, changes and id then replace the plan's.  If the plan was made
 * with a filter, pass the filter to this call too; otherwise a finding says that the restore is
 * incomplete.
 *   - KRC_E_STATE: the plan has a finding of the severity KRC_FINDING_FAILED.
 *   - KRC_E_MISMATCH, KRC_E_BUSY: somebody else has written to a partition.
 *   - KRC_E_FENCED: another restore has taken over.
 *   - KRC_E_TOO_LARGE, KRC_E_REFUSED: a broker rejects a record.
 *   - KRC_E_TRUNCATED, KRC_E_RECREATED: the target has lost records.
 */
KRC_API int krc_admin_restore(krc_admin *target, krc_restore *restore, const krc_options *options,
                              krc_error *error) KRC_MUST_USE;

/*
 * Returns the id of the restore point that the option "point" has chosen, or -1 if no restore point
 * is used.
 */
KRC_API int64_t krc_restore_point_id(const krc_restore *restore);

/* Returns the time of the chosen restore point, or -1 if no restore point is used. */
KRC_API int64_t krc_restore_point_time_ms(const krc_restore *restore);

/* Returns the i-th finding, or NULL after the last one.  krc_admin_restore appends further
 * findings.  A finding's `topic` is the topic's name in the backup. */
KRC_API const struct krc_finding *krc_restore_finding_at(const krc_restore *restore, size_t i);

/*
 * Returns whether no finding is incomplete or failed.  With the property "strict", no finding may be
 * unproven either.  Returns false for NULL.
 */
KRC_API bool krc_restore_is_complete(const krc_restore *restore);

/* Returns the i-th saved group offset, or NULL after the last one.  krc_admin_restore sets the new
 * offsets.  If a group is left out, the `warning` of its changes gives the reason. */
KRC_API const struct krc_change *krc_restore_change_at(const krc_restore *restore, size_t i);

/* ---- Archives ------------------------------------------------------------------------------- */

/*
 * List, verify and prune the files of an archive.  These calls need no handle and no cluster, and
 * the replay may be running.  Only krc_prune and the option "save-result" change the archive.
 *
 * `archive` is a replay's directory or "s3://BUCKET/PREFIX", in any format.  The configuration
 * supplies the interrupt function, the "s3.*" properties, and "archive.store.file" if the replay
 * kept its store elsewhere.  The calls work on the selected partitions, or on all partitions.
 *   - KRC_E_NOT_FOUND: no replay has written files to this location, or the archive does not
 *     contain a selected topic or partition.
 *   - KRC_E_CORRUPT, KRC_E_STORE: the manifest itself is damaged.
 */

/* Whether a committed file exists. */
enum krc_presence {
    KRC_PRESENCE_PRESENT, /* the file exists, and may be longer than its committed size */
    /* The file is committed, and this run or the next will give it its final name. */
    KRC_PRESENCE_STAGED,
    KRC_PRESENCE_MISSING, /* the file was moved or deleted */
    KRC_PRESENCE_SHORT,   /* the file has fewer bytes than were committed */
};

/* Returns the name of a value, such as "present" or "staged". */
KRC_API const char *krc_presence_name(enum krc_presence presence);

/* A file that a replay has committed. */
struct krc_archive_file {
    const char *path; /* the archive's location, followed by `name` */
    const char *name;
    const char *topic;
    int32_t partition, history;
    int64_t first_offset, last_offset;
    int64_t records, bytes;           /* how many of the file's records and bytes are committed */
    int64_t min_time_ms, max_time_ms; /* the range of the records' timestamps */
    /* The CRC-64/XZ of the committed bytes, as 16 hexadecimal digits, or NULL if no checksum is
     * stored. */
    const char *checksum;
    enum krc_presence presence;
    bool is_finished; /* krc never opens the file again, so it may be moved or deleted */
    /* may grow: later versions can add fields here */
};

/* A list of files, sorted by topic, partition, history and first offset. */
typedef struct krc_archive_file_list krc_archive_file_list;
KRC_API size_t krc_archive_file_count(const krc_archive_file_list *files);
KRC_API const struct krc_archive_file *krc_archive_file_at(const krc_archive_file_list *files,
                                                           size_t i);
KRC_API void krc_archive_file_list_free(krc_archive_file_list *files);

/*
 * Lists the files of an archive without reading them, as krc files does.  Check the result's
 * findings, which say whether the list is incomplete.  If a file is missing or too short, the
 * configuration's list of findings (krc_config_set_findings) also gets a finding.  Option:
 *
 *     shipped  accept that finished files have been moved or deleted
 */
KRC_API int krc_list_files(const krc_config *config, const char *archive,
                           const krc_options *options, krc_archive_file_list **files,
                           krc_error *error) KRC_MUST_USE;

/* Returns the i-th reason why the list is incomplete, or NULL after the last reason.
 * KRC_FINDING_INCOMPLETE means that files are missing from the list, and a lower severity that they
 * may be. */
KRC_API const struct krc_finding *krc_archive_file_finding_at(const krc_archive_file_list *files,
                                                              size_t i);

/* A state of the saved topics and their groups, as a backup has recorded it. */
struct krc_restore_point {
    int64_t id, time_ms;
    /* krc has proven that each transaction is wholly included or wholly absent, and that the group
     * offsets match the records. */
    bool is_consistent;
    bool is_damaged;    /* the point cannot be restored */
    const char *reason; /* why the point is not consistent, or NULL */
    /* The topics that were deleted or recreated since the previous point, separated by commas, or
     * NULL. */
    const char *gone_topics;
    /* may grow: later versions can add fields here */
};

/* A list of restore points, oldest first. */
typedef struct krc_restore_point_list krc_restore_point_list;
KRC_API size_t krc_restore_point_count(const krc_restore_point_list *points);
KRC_API const struct krc_restore_point *krc_restore_point_at(const krc_restore_point_list *points,
                                                             size_t i);
KRC_API void krc_restore_point_list_free(krc_restore_point_list *points);

/* Lists the restore points that cover all selected partitions, as krc points does. */
KRC_API int krc_list_points(const krc_config *config, const char *archive,
                            const krc_options *options, krc_restore_point_list **points,
                            krc_error *error) KRC_MUST_USE;

/* One history of a partition that was verified. */
struct krc_verified {
    const char *topic;
    int32_t partition, history;
    int64_t files, bytes; /* the number and total size of the files that exist */
    int64_t unchecked;    /* files for which an earlier release stored no checksum */
    /* The number of records that were read.  For Parquet and raw values, it is the manifest's
     * count. */
    int64_t records;
    /* What became of each offset when the files were read.  For Parquet and raw values, these are
     * the replay's counts. */
    struct krc_account account;
    /* may grow: later versions can add fields here */
};

/* The results of a verification, sorted by topic, partition and history. */
typedef struct krc_verification krc_verification;
KRC_API size_t krc_verification_count(const krc_verification *verification);
KRC_API const struct krc_verified *krc_verification_at(const krc_verification *verification,
                                                       size_t i);
KRC_API void krc_verification_free(krc_verification *verification);

/*
 * Verifies an archive, as krc verify does.  It reads all files, and checks them and the saved
 * groups against the manifest.  A damaged or missing file does not fail the call, so check
 * krc_verification_is_sound.  Options:
 *
 *     jobs         the number of threads, or KRC_AUTO_JOBS; with several, callbacks come from any of them
 *     log-dir      a location to which finished files were moved, or another group member's
 *                  archive; repeatable
 *     save-result  record any damage in the backup, so that krc_check_backup reports it until it is
 *                  repaired
 */
KRC_API int krc_verify_archive(const krc_config *config, const char *archive,
                               const krc_options *options, krc_verification **verification,
                               krc_error *error) KRC_MUST_USE;

/*
 * Returns the i-th finding, or NULL after the last one.  KRC_FINDING_FAILED means that a file is
 * damaged, KRC_FINDING_INCOMPLETE that something is missing, and KRC_FINDING_UNPROVEN that something
 * may be.
 */
KRC_API const struct krc_finding *krc_verification_finding_at(const krc_verification *verification,
                                                              size_t i);

/*
 * Returns whether no finding is incomplete or failed.  With the property "strict", no finding may be
 * unproven either.  Returns false for NULL.
 */
KRC_API bool krc_verification_is_sound(const krc_verification *verification);

/* What a prune expires in one history of a partition. */
struct krc_pruned {
    const char *topic;
    int32_t partition, history;
    int64_t files, records, bytes; /* how much expires, as far as the manifest has counted it */
    int64_t missing;               /* how many of the expired files were already missing */
    int64_t last_offset;           /* the highest offset that expires */
    /* may grow: later versions can add fields here */
};

/* A list of the histories in which files expire, sorted by topic, partition and history. */
typedef struct krc_pruning krc_pruning;
KRC_API size_t krc_pruning_count(const krc_pruning *pruning);
KRC_API const struct krc_pruned *krc_pruning_at(const krc_pruning *pruning, size_t i);
KRC_API void krc_pruning_free(krc_pruning *pruning);

/*
 * Deletes the finished files whose records are all older than `before_ms`, as krc prune --execute
 * does.  After a failure, repeat the call to delete the remaining files.  If "bootstrap.servers" is
 * set, krc asks that cluster what the command asks it.  The progress function counts files.
 *
 * These options work like the flags in docs/reference/commands/prune.md: dry-run, missing-only,
 * force, not-compacted, ignore-points.  With the option keep-ms, which is --keep in milliseconds,
 * pass 0 as `before_ms`.
 *
 *   - KRC_E_INVALID: `before_ms` is in the future.
 *   - KRC_E_BUSY: another prune has changed the archive during this call.
 */
KRC_API int krc_prune(const krc_config *config, const char *archive, int64_t before_ms,
                      const krc_options *options, krc_pruning **pruning,
                      krc_error *error) KRC_MUST_USE;

/* Returns the number of restore points that expire. */
KRC_API size_t krc_pruning_points(const krc_pruning *pruning);

/* Returns the i-th warning, or NULL after the last one.  The warnings say what is kept despite its
 * age, and which groups have not read the records that expire. */
KRC_API const struct krc_finding *krc_pruning_finding_at(const krc_pruning *pruning, size_t i);

/* ---- Transactions --------------------------------------------------------------------------- */

/* Find open transactions, and abort hanging ones. */

/* The state of a transaction in a partition. */
enum krc_transaction_state {
    KRC_TRANSACTION_OPEN,
    KRC_TRANSACTION_COMMITTED,
    KRC_TRANSACTION_ABORTED,
    KRC_TRANSACTION_DOUBTFUL, /* its marker may be in a corrupt batch that was skipped */
    /* The transaction is open, and no coordinator will end it.  A transaction also looks like this
     * if it is older than transaction.stuck.ms, and krc may not describe its transactional id. */
    KRC_TRANSACTION_HANGING,
};

/* Returns the name of a state, such as "open". */
KRC_API const char *krc_transaction_state_name(enum krc_transaction_state state);

/* A transactional id, as its coordinator describes it. */
struct krc_transactional_id {
    const char *name;
    int32_t coordinator; /* the id of the coordinating broker */
    const char *state;   /* Kafka's name: "Ongoing", "CompleteCommit", ...; NULL if unknown */
    int32_t timeout_ms;
    int64_t start_time_ms; /* when the id's open transaction began */
    /* may grow: later versions can add fields here */
};

/* A transaction's part in one partition. */
struct krc_transaction {
    const char *topic;
    int32_t partition;
    enum krc_transaction_state state;
    const struct krc_transactional_id *id; /* NULL if unknown */
    int64_t producer_id;
    int16_t producer_epoch;    /* the producer epoch of the transaction's newest batch */
    int32_t coordinator_epoch; /* from the producer's last marker; known only in a cluster */
    int64_t first_offset;      /* -1 if the log has only the transaction's marker */
    /* `last_offset`, `marker_offset` and `records` are known only in a log directory. */
    int64_t last_offset;
    int64_t marker_offset;
    int64_t records;
    /* The timestamp of the transaction's first batch, or the time at which the coordinator began
     * it. */
    int64_t first_time_ms;
    int64_t last_time_ms; /* the timestamp of the transaction's newest batch */
    int64_t marker_time_ms;
    bool blocks_last_stable_offset;
    /* may grow: later versions can add fields here */
};

/* The transactions of a partition. */
struct krc_transaction_summary {
    const char *topic;
    int32_t partition;
    int64_t committed, aborted; /* counted only in a log directory */
    int64_t open, doubtful, hanging;
    int64_t log_start_offset, last_stable_offset;
    int64_t high_watermark; /* known only in a cluster */
    int64_t log_end_offset; /* known only in a log directory */
    size_t first, count;    /* the range of this partition's rows in the list of transactions */
    krc_error error;        /* why the partition could not be examined, unless the code is KRC_OK */
    bool is_denied;         /* the error is that krc is not authorized to read the topic */
    /* may grow: later versions can add fields here */
};

/* Transactions that have not ended, partition by partition. */
typedef struct krc_transaction_list krc_transaction_list;
KRC_API size_t krc_transaction_count(const krc_transaction_list *list);
KRC_API const struct krc_transaction *krc_transaction_at(const krc_transaction_list *list,
                                                         size_t i);
KRC_API void krc_transaction_list_free(krc_transaction_list *list);

/*
 * Lists the open transactions of the selected partitions, or of all partitions.  A partition that
 * cannot be read does not fail the call: check the summaries.  The progress function also gets the
 * ended transactions of a log directory, in the order of their markers.  Option:
 *
 *     coordinators   for a log directory: HOST:PORT of its cluster, to ask for transactional ids
 *
 *   - KRC_E_STATE: the handle has no logs.
 *   - KRC_E_NOT_FOUND: the topic does not exist.
 *   - KRC_E_UNSUPPORTED: a broker is older than Kafka 3.0.
 */
KRC_API int krc_admin_list_transactions(krc_admin *admin, const krc_options *options,
                                        krc_transaction_list **list, krc_error *error) KRC_MUST_USE;

/* Returns the summary of the i-th examined partition, or NULL after the last one. */
KRC_API const struct krc_transaction_summary *
krc_transaction_summary_at(const krc_transaction_list *list, size_t i);

/* Returns the i-th error that kept krc from finding a log directory's transactional ids, or NULL
 * after the last one. */
KRC_API const krc_error *krc_transaction_id_error_at(const krc_transaction_list *list, size_t i);

/*
 * Aborts the hanging transaction that begins at `first_offset` in a cluster's partition, by writing
 * an abort marker.  The client needs the Alter permission on the cluster.  Options:
 *
 *     dry-run       only check whether the transaction can be aborted
 *     include-open  abort the transaction even if it may still be active; its producer then loses
 *                   records without notice
 *
 *   - KRC_E_BUSY: the transaction may still be active; the message says why.
 *   - KRC_E_NOT_FOUND: no such transaction is open.
 *   - KRC_E_STATE: the logs are not in a cluster.
 *
 * After KRC_E_TIMEOUT and KRC_E_IO, the transaction may or may not have been aborted.
 */
KRC_API int krc_admin_abort_transaction(krc_admin *admin, const char *topic, int32_t partition,
                                        int64_t first_offset, const krc_options *options,
                                        krc_error *error) KRC_MUST_USE;

#ifdef __cplusplus
}
#endif

#endif
