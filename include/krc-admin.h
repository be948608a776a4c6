/*
 * krc-admin.h - inspect, reset and migrate Kafka's consumer groups, and restore backups.
 *
 * A handle (`krc_admin`) works on the groups of a cluster, of a log directory or of an offset
 * store.  Resets, imports and migrations have two steps: make a plan, which changes nothing, and
 * apply it.
 *
 *     int rc = krc_admin_open(&admin, config, &error);
 *     if (rc >= 0)
 *         rc = krc_admin_plan_reset(admin, "billing", KRC_TO_EARLIEST, 0, NULL, &plan, &error);
 *     for (size_t i = 0; rc >= 0 && (change = krc_plan_at(plan, i)) != NULL; i++)
 *         show(change->topic, change->partition, change->old_offset, change->new_offset);
 *     if (rc >= 0)
 *         rc = krc_admin_apply(admin, plan, NULL, &error);
 *     krc_plan_free(plan);
 *     krc_admin_close(admin);
 *
 * The conventions of krc.h apply, and these:
 *   - Results are lists.  `_count` is the number of rows, `_at` returns a row or NULL after the
 *     last, `_find` returns a row or NULL, and `_free` releases the list with all its rows and
 *     strings.  A list stays valid after its handle is closed.  A call that fails sets it to NULL,
 *     which counts as an empty list.
 *   - Rows belong to the library, and later versions may add fields at their ends.  Read them
 *     through the pointers that you get; do not allocate them, or use their size.  Enums may gain
 *     values.
 *   - A number that is not known is -1.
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

/* ---- The handle ---------------------------------------------------------------------------- */

typedef struct krc_admin krc_admin;

/*
 * Opens a handle, without connecting yet.  The configuration is copied, and says where the groups
 * and the logs are:
 *
 *     properties                       groups and their offsets       logs
 *     bootstrap.servers                in the cluster                 in the cluster
 *     log.dirs                         __consumer_offsets, read-only  in the log directory
 *     offset.store.file                in the store                   none
 *     that, and one of the other two   in the store                   cluster or log directory
 *
 * The handle requests a cluster's metadata when it needs it, and reuses it for a second.  It lists
 * the partitions of a log directory once, here.  A store is created when offsets are first written
 * to it.
 *
 * KRC_E_INVALID: none of these properties is set, or both of the first two.  Other errors as
 * krc_open.
 */
KRC_API int krc_admin_open(krc_admin **admin, const krc_config *config,
                           krc_error *error) KRC_MUST_USE;
KRC_API void krc_admin_close(krc_admin *admin);

/* The consumer inside, for queries such as krc_load_topics and krc_list_offsets; NULL: the handle has no
 * logs.  Do not assign partitions to it, or close it.  It is valid until the next call with `admin`. */
KRC_API krc *krc_admin_source(const krc_admin *admin);

/* The next KRC_EVENT_NOTE, if there is no function for them (krc_config_set_note): 1 a note, 0 no
 * more.  krc keeps the first 1,024 unread ones; another note says how many it has dropped. */
KRC_API int krc_admin_event_next(krc_admin *admin, struct krc_event *event) KRC_MUST_USE;

/* ---- Options ------------------------------------------------------------------------------- */

/*
 * Options of a call, by name; each function lists its own, and some have none yet.  NULL stands for
 * none.  A call fails with KRC_E_INVALID if it gets an option, a selection or a progress function
 * that it does not use.  It does not keep the object.
 */
typedef struct krc_options krc_options;

KRC_API krc_options *krc_options_new(void); /* NULL: out of memory */
KRC_API void krc_options_free(krc_options *options);

/* Sets an option, or adds a value to a repeatable one.  Switches are "true" or "false" (the
 * default); numbers are decimal.  KRC_E_INVALID: an unknown name or an invalid value. */
KRC_API int krc_options_set(krc_options *options, const char *name, const char *value,
                            krc_error *error) KRC_MUST_USE;

/* Adds a partition, or all of a topic, to the selection: those that the call works on.
 * KRC_E_INVALID: not a valid topic name or partition. */
enum { KRC_ALL_PARTITIONS = -1 };
KRC_API int krc_options_select(krc_options *options, const char *topic, int32_t partition,
                               krc_error *error) KRC_MUST_USE;

/* Messages that recommend an option call it "option NAME".  A program can have them use its own
 * word instead, such as the flag that sets the option.  KRC_E_INVALID: an unknown name. */
KRC_API int krc_options_set_label(krc_options *options, const char *name, const char *label,
                                  krc_error *error) KRC_MUST_USE;

/* A result of a long call.  All of it is valid until the progress function returns. */
struct krc_progress {
    size_t done, total;                        /* partitions */
    const struct krc_change *change;           /* of a migration; else NULL */
    const struct krc_transaction *transaction; /* of a listing of transactions; else NULL */
    const struct krc_restored *restored;       /* of a restore; else NULL */
    const struct krc_comparison *comparison;   /* of a comparison; else NULL */
    const struct krc_replay_progress *read;    /* by a comparison, on both sides; else NULL */
    /* may grow */
};

/* `progress` gets each result as soon as it is known, in the calling thread.  It must not use the
 * call's handles.  To end the call, let the interrupt function return true. */
typedef void krc_progress_fn(void *arg, const struct krc_progress *progress);
KRC_API void krc_options_set_progress(krc_options *options, krc_progress_fn *progress, void *arg);

/* For the calls on archives but krc_list_points, and for krc_admin_plan_restore: `wants` decides which
 * partitions they work on, for example by a pattern.  What krc_options_select names must still exist.
 * NULL: no filter. */
KRC_API void krc_options_set_filter(krc_options *options, krc_wants_fn *wants, void *arg);

/* ---- Groups -------------------------------------------------------------------------------- */

/* A partition that is assigned to a member.  This struct never grows. */
struct krc_owned {
    const char *topic;
    int32_t partition;
};

struct krc_member {
    const char *id, *client_id, *host;
    const char *instance_id;       /* NULL: none */
    const struct krc_owned *owned; /* an array: its assignment, without unknown topics */
    size_t owned_count;
    /* may grow */
};

struct krc_group {
    const char *id;
    /* "classic", "consumer", "streams", or "share", which has no committed offsets; NULL: not
     * known, as in a store */
    const char *type;
    const char *state;    /* Kafka's name: "Stable", "Empty", ...; NULL: not known */
    const char *assignor; /* NULL: none, or not known */
    int32_t coordinator;  /* a broker's id */
    const void *members;  /* private: use krc_group_member */
    size_t member_count;
    krc_error error; /* code KRC_OK, or why the group or its offsets could not be read */
    /* may grow */
};

/* Sorted by id. */
typedef struct krc_group_list krc_group_list;

KRC_API size_t krc_group_count(const krc_group_list *groups);
KRC_API const struct krc_group *krc_group_at(const krc_group_list *groups, size_t i);
KRC_API const struct krc_group *krc_group_find(const krc_group_list *groups, const char *id);
KRC_API void krc_group_list_free(krc_group_list *groups);

/* The i-th member of a group, and the member that a partition is assigned to; NULL: none. */
KRC_API const struct krc_member *krc_group_member(const struct krc_group *group, size_t i);
KRC_API const struct krc_member *krc_group_owner(const struct krc_group *group, const char *topic,
                                                 int32_t partition);

/*
 * Describes a group, or all groups if `group` is NULL; then a group that cannot be read is listed
 * with its error.  Groups that do not consume topics, such as those of Kafka Connect, are not
 * listed.
 *
 * Brokers do not list the groups in a partition of __consumer_offsets that has no leader or is moving.
 * If that lasts five seconds, the call fails with KRC_E_TIMEOUT.  To notice it, krc needs Describe on
 * all groups, or on that topic.  With the option "partial", the call returns the other groups, and
 * adds the finding groups-missing.
 *
 * KRC_E_NOT_FOUND: no such group or store, or the log directory has no __consumer_offsets.
 * KRC_E_CORRUPT, KRC_E_UNSUPPORTED: a record of that topic is damaged, or of a newer version.
 */
KRC_API int krc_admin_describe_groups(krc_admin *admin, const char *group,
                                      const krc_options *options, krc_group_list **groups,
                                      krc_error *error) KRC_MUST_USE;

/* 1, and a finding: brokers may leave some out of a list of all groups, because we lack Describe on the
 * cluster.  Else 0. */
KRC_API int krc_admin_may_hide_groups(krc_admin *admin, krc_error *error) KRC_MUST_USE;

/* ---- Committed offsets --------------------------------------------------------------------- */

/* An offset, compared with its log. */
enum krc_range {
    KRC_RANGE_UNKNOWN,
    KRC_IN_RANGE,
    KRC_BELOW_START, /* below the log start offset: its record is gone */
    KRC_BEYOND_END,  /* after the log end */
};
KRC_API const char *krc_range_name(enum krc_range range); /* "beyond the end"; NULL: unknown */

/* A group's committed offset in a partition. */
struct krc_committed {
    const char *group;
    const char *topic;
    int32_t partition;
    int32_t leader_epoch; /* of the record before the offset */
    int64_t offset;       /* of the next record to read; -1: none */
    const char *metadata; /* NULL: not given.  A NUL in it is the two bytes C0 80 */
    int32_t history;      /* in a store (docs/reference/store.md); else 0 */
    int64_t commit_time_ms;
    struct krc_uuid topic_id;
    bool is_pending;        /* an open transaction has a newer commit, of: */
    int64_t pending_offset; /* a cluster does not report it */
    enum krc_range range;   /* set by krc_admin_check_offsets, with: */
    int64_t nearest_offset; /* if the offset is out of range, the log's start or end */
    bool lacks_group;       /* its text named no group: see krc_committed_from_text */
    bool is_fetched;        /* by krc_admin_fetch_offsets, when its group had: */
    size_t member_count;
    /* may grow */
};

/* Sorted by group, topic and partition, with one row for each. */
typedef struct krc_committed_list krc_committed_list;

KRC_API krc_committed_list *krc_committed_list_new(void); /* NULL: out of memory */
KRC_API size_t krc_committed_count(const krc_committed_list *offsets);
KRC_API const struct krc_committed *krc_committed_at(const krc_committed_list *offsets, size_t i);
KRC_API const struct krc_committed *krc_committed_find(const krc_committed_list *offsets,
                                                       const char *group, const char *topic,
                                                       int32_t partition);
KRC_API void krc_committed_list_free(krc_committed_list *offsets);

/* The first topic whose offsets were left out because its name is not valid, escaped for a
 * terminal; NULL: none. */
KRC_API const char *krc_committed_left_out(const krc_committed_list *offsets);

/*
 * Add a row: of an offset; with more fields, of which the last two may be NULL; or a copy of the
 * i-th row of another list.  `offset` is -1 where only the partition matters.
 * KRC_E_INVALID: the list has this partition of the group already, or an argument is not valid.
 */
KRC_API int krc_committed_put(krc_committed_list *offsets, const char *group, const char *topic,
                              int32_t partition, int64_t offset, krc_error *error) KRC_MUST_USE;
KRC_API int krc_committed_put_full(krc_committed_list *offsets, const char *group,
                                   const char *topic, int32_t partition, int64_t offset,
                                   int32_t leader_epoch, const char *metadata,
                                   const struct krc_uuid *topic_id, krc_error *error) KRC_MUST_USE;
KRC_API int krc_committed_put_from(krc_committed_list *offsets, const krc_committed_list *other,
                                   size_t i, krc_error *error) KRC_MUST_USE;

/*
 * Fetches the committed offsets of a group, or of all groups if `group` is NULL: those of the
 * selected partitions (krc_options_select), or all.  Either result may be NULL.  `groups` gets the
 * descriptions that come with the offsets (in a store there are none); a group that cannot be read
 * then has its error there, and fails the call only if it was named.
 *
 * Brokers leave out the offsets of topics that you may not describe, and do not say so.  Select the
 * topics that you expect: then such a topic is KRC_E_REFUSED, and a selected topic or partition
 * without an offset is KRC_E_NOT_FOUND.  Without Describe on the cluster, "all groups" are likewise
 * only those that you may describe.
 *
 * KRC_E_UNSUPPORTED: the named group is a share group.  KRC_E_MISMATCH: the store's offsets are of
 * another cluster than the logs (see "offset.store.moved.cluster").  Other errors, and the option
 * "partial", as krc_admin_describe_groups.
 */
KRC_API int krc_admin_fetch_offsets(krc_admin *admin, const char *group, const krc_options *options,
                                    krc_committed_list **offsets, krc_group_list **groups,
                                    krc_error *error) KRC_MUST_USE;

/* Adds a warning for each row that `is_pending`. */
KRC_API void krc_findings_add_offsets(krc_findings *findings, const krc_committed_list *offsets);

/* Sets `range` and `nearest_offset` of each row whose log is known, without reading records.
 * KRC_E_STATE: the handle has no logs. */
KRC_API int krc_admin_check_offsets(krc_admin *admin, krc_committed_list *offsets,
                                    const krc_options *options, krc_error *error) KRC_MUST_USE;

/*
 * Commits these offsets as they are, also if they are out of range; krc_admin_plan_import keeps
 * them in range.  A group that does not exist is created.  A store takes all in one transaction; a
 * cluster takes them group by group, after all have passed these checks:
 *
 *     KRC_E_STATE      a log directory cannot be changed, nor can the store of a replay
 *     KRC_E_BUSY       a group in a cluster has members; the message names them
 *     KRC_E_NOT_FOUND  the cluster has no such partition
 *     KRC_E_REFUSED    we may not describe a topic; the message names the right to grant
 *     KRC_E_MISMATCH   a row has another topic id than the log, or the store is of another cluster
 *     KRC_E_INVALID    a row has no offset, or is for a cluster and has no group
 *
 * The message of a later error says what was committed.  After KRC_E_TIMEOUT, KRC_E_IO and
 * KRC_E_INTERRUPTED that may be unknown.
 */
KRC_API int krc_admin_set_offsets(krc_admin *admin, const krc_committed_list *offsets,
                                  const krc_options *options, krc_error *error) KRC_MUST_USE;

/*
 * Delete the offsets of these partitions, which must be of one group; or a group with all its
 * offsets.  KRC_E_STATE, KRC_E_BUSY: as above.  KRC_E_MISMATCH: the store has another offset than a
 * row (unless that is -1).  KRC_E_REFUSED: the coordinator has refused it, or some partitions.
 * KRC_E_NOT_FOUND: no such group.
 */
KRC_API int krc_admin_delete_offsets(krc_admin *admin, const krc_committed_list *offsets,
                                     const krc_options *options, krc_error *error) KRC_MUST_USE;
KRC_API int krc_admin_delete_group(krc_admin *admin, const char *group, const krc_options *options,
                                   krc_error *error) KRC_MUST_USE;

/* ---- Offsets as text ----------------------------------------------------------------------- */

enum krc_text_format {
    KRC_TEXT_CSV,           /* group,topic,partition,offset, as kafka-consumer-groups.sh has it */
    KRC_TEXT_CSV_ONE_GROUP, /* topic,partition,offset */
    /* an array of {"group", "topic", "partition", "offset", "leaderEpoch", "metadata", "topicId"};
     * strings that are not UTF-8 are in "groupBase64" and "metadataBase64" */
    KRC_TEXT_JSON,
};

/*
 * Parses any of these formats, also as spreadsheets and other tools write them, and the offsets of
 * Spark and Kafka Connect (docs/migrate/offsets.md).  Only topic, partition and offset are required.
 * Option:
 *
 *     group   the group of rows that name none; also replaces the text's group if it has only one,
 *             and is selected if it is one of several.  Without this option, rows that name no
 *             group are in the group "default", which only a store accepts
 *
 * KRC_E_INVALID: the message says where the text is wrong.
 */
KRC_API int krc_committed_from_text(krc_committed_list **offsets, const char *text, size_t len,
                                    const krc_options *options, krc_error *error) KRC_MUST_USE;

/*
 * Formats the rows that have an offset.  The text belongs to the list, and is valid until the next
 * such call.  Option:
 *
 *     printable   escape characters that are not safe for a terminal; such CSV cannot be read back
 *
 * KRC_E_INVALID: KRC_TEXT_CSV_ONE_GROUP with several groups.
 */
KRC_API int krc_committed_to_text(krc_committed_list *offsets, enum krc_text_format format,
                                  const krc_options *options, const char **text,
                                  krc_error *error) KRC_MUST_USE;

/* ---- Lag ----------------------------------------------------------------------------------- */

/* A group's lag in a partition. */
struct krc_lag {
    const char *topic;
    int32_t partition;
    const char *group;
    struct krc_uuid topic_id; /* that the offset was committed for */
    int64_t committed;
    struct krc_log_offsets log;
    enum krc_range range; /* of the committed offset */
    /* The lag: offsets from the committed one, or the log start if that is higher, to the last
     * stable offset.  0 if only markers, aborted and compacted records are left there; -1 without a
     * committed offset, or beyond the end. */
    int64_t offsets;
    int64_t records;     /* that a consumer would get from there; only with option "exact" */
    int64_t undecided;   /* offsets beyond the last stable offset */
    bool is_upper_bound; /* the lag may be 0: we may not read the topic, or: */
    bool has_empty_tail; /* the broker returns no records for its last offsets (see "log.gaps") */
    bool is_recreated;   /* the offset is of an earlier topic of this name: the lag is not known */
    krc_error error;     /* code KRC_OK, or why the log is not known; KRC_E_NOT_FOUND: it is gone */
    /* may grow */
};

/* In the order of the offsets that were measured. */
typedef struct krc_lag_list krc_lag_list;

KRC_API size_t krc_lag_count(const krc_lag_list *lags);
KRC_API const struct krc_lag *krc_lag_at(const krc_lag_list *lags, size_t i);
KRC_API const struct krc_lag *krc_lag_find(const krc_lag_list *lags, const char *group,
                                           const char *topic, int32_t partition);
KRC_API void krc_lag_list_free(krc_lag_list *lags);

/*
 * Measures the lag of each row for a read_committed consumer, whatever "isolation.level" is.  That
 * reads each log backwards to its last record, once for all groups.  Options:
 *
 *     exact      also count the records, which reads all unread ones
 *     read-max   for monitors: the handle remembers what it has read.  From the second call on, it
 *                takes a lag of more than this many offsets as real, without reading
 *
 * KRC_E_STATE: the handle has no logs.
 */
KRC_API int krc_admin_measure_lag(krc_admin *admin, const krc_committed_list *offsets,
                                  const krc_options *options, krc_lag_list **lags,
                                  krc_error *error) KRC_MUST_USE;

/* ---- Plans: reset and import --------------------------------------------------------------- */

enum krc_change_status {
    KRC_CHANGE_PLANNED, /* krc_admin_apply will commit it */
    KRC_CHANGE_APPLIED,
    /* only in migrations and restores: */
    KRC_CHANGE_APPLIED_EARLIER, /* by a run with the same report; it is left alone */
    KRC_CHANGE_NOT_FOUND,       /* there is no offset to commit: see the evidence */
    KRC_CHANGE_AHEAD,           /* the group is further on in the target, and stays there */
    KRC_CHANGE_SKIPPED,         /* the group has members, and is left alone: see the warning */
};

/* What a plan does to a group's offset in a partition.  In a migration these are the target's. */
struct krc_change {
    const char *group;
    const char *topic;
    int32_t partition;
    enum krc_change_status status;
    int64_t old_offset;    /* -1: none, or not known */
    int64_t new_offset;    /* -1: not found; or an undo deletes the offset */
    int64_t wanted_offset; /* differs from the new one if it is outside the log */
    const char *warning;   /* why an import was not checked, or a change is left out; or NULL */
    const struct krc_migration *migration; /* NULL: the plan is not a migration */
    /* may grow */
};

/* In the order of groups, topics and partitions; a migration has the source's order. */
typedef struct krc_plan krc_plan;

KRC_API size_t krc_plan_count(const krc_plan *plan);
KRC_API const struct krc_change *krc_plan_at(const krc_plan *plan, size_t i);
KRC_API const struct krc_change *krc_plan_find(const krc_plan *plan, const char *group,
                                               const char *topic, int32_t partition);
KRC_API void krc_plan_free(krc_plan *plan);

/* The groups that the plan changes, if they exist, and all their offsets before the change.  A
 * cluster's group that could not be read has its error here.  Both lists are valid until the plan
 * is freed.  Applying a migration reads the group again: after that, these return newer lists. */
KRC_API const krc_group_list *krc_plan_groups(const krc_plan *plan);
KRC_API const krc_committed_list *krc_plan_old_offsets(const krc_plan *plan);

/* False if a plan leaves a partition unchanged (not found, ahead or skipped), or a copy is
 * incomplete.  The command exits with status 3 then. */
KRC_API bool krc_plan_is_complete(const krc_plan *plan);

/* Adds a finding for each change that keeps the plan from being complete, or is in doubt, and
 * warnings without a place that sum those up.  Call it after krc_admin_apply, if you apply the plan. */
KRC_API void krc_findings_add_plan(krc_findings *findings, const krc_plan *plan);

/* Where a reset moves a group. */
enum krc_reset_target {
    KRC_TO_EARLIEST, /* the log start offset */
    KRC_TO_LATEST,   /* the end that is visible at "isolation.level" */
    KRC_TO_TIME,     /* krc_offset_for_time of `value` */
    KRC_TO_OFFSET,   /* `value` */
    KRC_TO_SHIFTED,  /* the committed offset plus `value`, which may be negative */
    KRC_TO_CURRENT,  /* the committed offset, even if it is out of range: commits it again */
};

/*
 * Plans a reset of the selected partitions (krc_options_select), or of all in which the group has
 * an offset.  An offset outside the log is replaced by the log's start or end.  One that moves
 * loses its metadata and leader epoch.  A negative time is one before 1970: -1 is not "latest".
 *
 * KRC_E_NOT_FOUND: no such topic or partition, or nothing to reset.  KRC_E_INVALID: the last two
 * targets need a committed offset.  KRC_E_STATE: the first three need logs; or the groups are in a
 * log directory.  Other errors as krc_admin_fetch_offsets.
 */
KRC_API int krc_admin_plan_reset(krc_admin *admin, const char *group, enum krc_reset_target target,
                                 int64_t value, const krc_options *options, krc_plan **plan,
                                 krc_error *error) KRC_MUST_USE;

/*
 * Plans to commit these offsets with their metadata and leader epochs, and keeps them inside their
 * logs as a reset does.  Option:
 *
 *     reset   make it a reset to these offsets: all logs must exist, and other fields are not used
 *
 * KRC_E_INVALID: the list is empty.  Other errors as the checks of krc_admin_set_offsets; members
 * are no error yet.
 */
KRC_API int krc_admin_plan_import(krc_admin *admin, const krc_committed_list *offsets,
                                  const krc_options *options, krc_plan **plan,
                                  krc_error *error) KRC_MUST_USE;

/*
 * Commits the planned changes, and updates their status.  `admin` is the handle that has made the
 * plan; for a migration, the target.  Checks and errors are those of krc_admin_set_offsets, and:
 *
 *   - KRC_E_MISMATCH: a topic was recreated since the plan was made (going by metadata that is up
 *     to a second old).
 *   - A reset fails with KRC_E_MISMATCH if somebody has committed one of its partitions since it
 *     was planned.
 *   - A migration checks again where the target is ahead, and appends to its report.
 *   - After an error, the changes that are known to be committed are KRC_CHANGE_APPLIED, and
 *     another call tries the rest.  Once all are applied, that is KRC_E_STATE.
 */
KRC_API int krc_admin_apply(krc_admin *admin, krc_plan *plan, const krc_options *options,
                            krc_error *error) KRC_MUST_USE;

/* ---- Migration ----------------------------------------------------------------------------- */

/* How certain the offset in the target is. */
enum krc_verdict {
    KRC_VERDICT_NOT_FOUND,
    KRC_VERDICT_BY_TIMESTAMP, /* records may be read again; see also is_incomplete */
    KRC_VERDICT_EXACT,        /* the offset of the very record that the group would read next */
    KRC_VERDICT_SAME,         /* both sides have the same offsets; nothing was searched */
};
KRC_API const char *krc_verdict_name(enum krc_verdict verdict); /* "exact", "by timestamp", ... */

/* What the search has found in a partition; docs/migrate/verdicts.md explains verdicts and counts. */
struct krc_migration {
    const char *topic;    /* in the source */
    const char *to_topic; /* in the target */
    int32_t partition;
    struct krc_uuid topic_id; /* that the offset was committed for */
    int64_t committed;        /* in the source */
    int64_t offset;           /* in the target; -1: not found */
    enum krc_verdict verdict;
    const char *evidence; /* how it was found, or why not, and what the group will notice */

    int64_t reprocessed;             /* at most this many records are read a second time */
    int64_t reprocessed_uncommitted; /* of those, the ones that only read_uncommitted delivers */
    int64_t missing;                 /* at least this many unread records are not in the copy */
    int64_t not_copied;              /* unread records after the last one in the copy */
    int64_t extra;                   /* records in the copy that the source does not deliver */
    bool is_incomplete; /* unread records are passed or may be missing, or the copy is behind */
    bool is_partial;    /* there are more unread records than "unread-max" */

    int64_t record_offset;                   /* of the next record in the source; -1: none */
    int neighbours_before, neighbours_after; /* how many around it agree in the copy, up to 8 */
    bool by_neighbours;                      /* they have decided between equal records */
    bool ignores_timestamps;                 /* the copy has timestamps of its own */
    const char *json;                        /* its line in a report, without the newline */
    int error_code; /* KRC_OK, or the error that has ended the search; the evidence has its text */
    const char *group; /* in the source */
    /* Of the copy's first record from `offset` on, or else its last stable offset; -1: not known.  A
     * group that is not beyond it is not ahead. */
    int64_t next_offset;
    /* At least this many records before `offset` are only in the copy, so that nobody has read them:
     * those of a producer that has moved first.  -1: krc cannot tell; the evidence says why. */
    int64_t passed;
    int64_t safe_offset; /* before those records; without any, the same as `offset` */
    /* may grow */
};

/*
 * Plans to move groups to copies of their topics, in which records may have other offsets.
 * `offsets` are their offsets in the source: those of krc_admin_fetch_offsets, or some of them.
 * Stop their consumers first: what they commit later is not moved.  The source gives a note if a
 * group has members, or a fetched offset has a newer one pending in a transaction.
 *
 * krc searches the copy for the record at each offset, by key, value, headers and timestamp, and
 * compares the unread records.  If it is in doubt, it chooses an earlier offset.  A partition that
 * fails is KRC_CHANGE_NOT_FOUND, and does not fail the call: check krc_plan_is_complete.  The
 * progress function gets each partition when its search ends, before it is compared with the
 * target's group; all groups of a partition come together, and share what is read.
 *
 *     to-group            the group's name in the target (default: the same)
 *     map-topic           OLD=NEW: a topic's name in the target; repeatable
 *     topic-prefix        what the other topics' names begin with there
 *     force               rewind the target group where it is ahead
 *     skip-active         leave a group alone if it has members in either cluster
 *                         (KRC_CHANGE_SKIPPED); with several groups, krc always does
 *     report              a file that gets a JSON line for each partition that is found or
 *                         committed.  A run with an existing report continues it: it leaves alone
 *                         what was committed, unless the target no longer has an offset there, and
 *                         searches the rest again
 *     same-offsets        keep the offsets, and compare nothing; this needs no logs
 *     safe-offsets        continue before the records that only the copy has, at `safe_offset`
 *     no-json             leave `json` NULL in the rows, which is most of their memory
 *     ignore-timestamps   the copy has other timestamps; this reads both logs whole
 *     ignore-header       a header that is not compared; repeatable
 *     ignore-headers      compare no headers
 *     window-ms           how far timestamps may go back within a log (default 120000)
 *     unread-max          how many unread records of a partition to compare (default 1000000)
 *
 * KRC_E_NOT_FOUND: no row has an offset.  KRC_E_INVALID: two topics or groups have the same name in
 * the target, or a cluster's group would have none.
 * KRC_E_STATE: a handle has no logs, or the target's groups are in a log directory.
 * KRC_E_MISMATCH: the file is not a report, or the target's store is of another cluster.
 */
KRC_API int krc_admin_plan_migration(krc_admin *source, krc_admin *target,
                                     const krc_committed_list *offsets, const krc_options *options,
                                     krc_plan **plan, krc_error *error) KRC_MUST_USE;

/* The same for very many offsets: it frees the list before the search, which can then use its memory, and
 * also if it fails.  It leaves krc_admin_may_hide_groups to you. */
KRC_API int krc_admin_plan_large_migration(krc_admin *source, krc_admin *target,
                                           krc_committed_list *offsets, const krc_options *options,
                                           krc_plan **plan, krc_error *error) KRC_MUST_USE;

/* Prints the `json` of each change in a line, also with "no-json"; nothing if the plan is no migration. */
KRC_API void krc_plan_print_json(const krc_plan *plan, FILE *out);

/*
 * Plans to put back the offsets that `target` had before the migrations in a report, with their
 * metadata and leader epochs; where it had none, to delete them.  These stay as they are:
 *
 *     KRC_CHANGE_APPLIED_EARLIER   it is back already
 *     KRC_CHANGE_AHEAD             somebody has committed another offset since
 *     KRC_CHANGE_SKIPPED           the group has members
 *     KRC_CHANGE_NOT_FOUND         the report lacks the previous offset, or the topic is gone
 *
 * krc_admin_apply checks that again, and notes the undo in the report.  Options:
 *
 *     only-group   a group to undo, by its name in the source; repeatable (default: all)
 *     force        also put back offsets that somebody has changed since
 *
 * KRC_E_NOT_FOUND: no such file, or it has moved nothing, or nothing of a named group.
 * KRC_E_MISMATCH: it is not a report, or that of another target.
 */
KRC_API int krc_admin_plan_undo(krc_admin *target, const char *report, const krc_options *options,
                                krc_plan **plan, krc_error *error) KRC_MUST_USE;

/* ---- Offsets outside Kafka ----------------------------------------------------------------- */

/*
 * krc_committed_from_text for a file, "-" (standard input), or a checkpoint directory of Spark, of
 * which it takes the offsets where the query resumes.  Spark's -2 and -1 become the start and the
 * last stable offset of the handle's log.  Errors are those of krc_admin_translate_file.
 */
KRC_API int krc_admin_read_offsets(krc_admin *admin, const char *path, const krc_options *options,
                                   krc_committed_list **offsets, krc_error *error) KRC_MUST_USE;

struct krc_translated {
    const char *place; /* "line 2, column 7"; in a checkpoint "offsets/4, line 3, column 11" */
    const struct krc_migration *migration; /* its group is the place, too */
    /* may grow */
};

/* The offsets that a consumer resumes from, in the order of the input. */
typedef struct krc_translation krc_translation;

KRC_API size_t krc_translation_count(const krc_translation *translation);
KRC_API const struct krc_translated *krc_translation_at(const krc_translation *translation,
                                                        size_t i);
KRC_API void krc_translation_free(krc_translation *translation);

/* There is output only if all offsets were found.  It is complete if no copy is incomplete, either;
 * otherwise the command exits with status 3. */
KRC_API bool krc_translation_has_output(const krc_translation *translation);
KRC_API bool krc_translation_is_complete(const krc_translation *translation);

/* Adds a finding for each offset that keeps it from being complete, or is in doubt, and warnings
 * without a place that sum those up. */
KRC_API void krc_findings_add_translation(krc_findings *findings,
                                          const krc_translation *translation);

/* The output; NULL: there is none, or it is a directory. */
KRC_API const char *krc_translation_text(const krc_translation *translation);

/*
 * Find the record of each offset in the target, as a migration does, and write the input again with
 * the target's offsets and topic names (docs/migrate/translate.md).  The input is anything that
 * krc_admin_read_offsets reads, and is never changed.  `to` is created whole or not at all; it may
 * be NULL unless `from` is a directory.  An offset that is not found does not fail the call: check
 * krc_translation_is_complete.
 *
 * Options, as in a migration: map-topic, topic-prefix, same-offsets, safe-offsets, no-json,
 * ignore-timestamps, ignore-header, ignore-headers, window-ms, unread-max.  If topics are selected,
 * the others stay as they are.  Progress is counted anew for the old batches of a checkpoint.
 *
 * KRC_E_INVALID: the message says where the input is wrong; or `to` exists.  KRC_E_CORRUPT,
 * KRC_E_UNSUPPORTED: a checkpoint is damaged, or of an unknown version.  KRC_E_BUSY: its query is
 * running.  KRC_E_TOO_LARGE: over 64 MiB.  KRC_E_NOT_FOUND: the input lacks a selected topic.
 * KRC_E_STATE: a handle has no logs.
 */
KRC_API int krc_admin_translate_file(krc_admin *source, krc_admin *target, const char *from,
                                     const char *to, const krc_options *options,
                                     krc_translation **translation, krc_error *error) KRC_MUST_USE;
KRC_API int krc_admin_translate_text(krc_admin *source, krc_admin *target, const char *text,
                                     size_t len, const krc_options *options,
                                     krc_translation **translation, krc_error *error) KRC_MUST_USE;

/*
 * krc_admin_translate_file in two steps, for a program that chooses topics by what the input has: those
 * partitions are in the group "".  `from` must outlive the second step.  Free the translation whatever
 * that returns.  KRC_E_STATE: the second step was tried before.
 */
KRC_API int krc_translation_read(krc_translation **translation, const char *from,
                                 krc_error *error) KRC_MUST_USE;
KRC_API const krc_committed_list *krc_translation_partitions(const krc_translation *translation);
KRC_API bool krc_translation_is_directory(const krc_translation *translation);
KRC_API int krc_admin_translate(krc_admin *source, krc_admin *target, krc_translation *translation,
                                const char *to, const krc_options *options,
                                krc_error *error) KRC_MUST_USE;

/* ---- Comparing a copy ---------------------------------------------------------------------- */

/* A partition and its copy; docs/migrate/verdicts.md explains the counts.  An offset of -1 means: none. */
struct krc_comparison {
    const char *topic;    /* in the source */
    const char *to_topic; /* in the target */
    int32_t partition;
    bool is_equal; /* all records are, and there is neither a doubt nor an error */
    bool is_in_source, is_in_target; /* a partition that a side lacks counts as empty */

    /* Each record of the source is one of these: */
    int64_t equal, changed, missing;
    int64_t before_start; /* the copy begins after them */
    int64_t not_copied;   /* the copy ends before them: it is behind */

    /* Of the changed ones, how many differ in each field. */
    int64_t changed_keys, changed_values, changed_headers, changed_timestamps;

    int64_t extra;      /* records that only the copy has at their place.  At least so many are: */
    int64_t duplicates; /* further copies of committed records */
    int64_t aborted;    /* copies of aborted records, or of those beyond the last stable offset */
    int64_t reordered;  /* missing at another place */
    int64_t earlier;    /* before the first record of a source that has lost its start */

    /* Offsets in the source; for extra records, the one after the record that they follow. */
    int64_t first_difference, first_missing, first_extra, first_changed, first_not_copied;
    int64_t first_extra_in_target;

    int64_t undecided; /* the source's offsets beyond its last stable one; they are not compared */
    const char *doubt; /* why a side may lack records, such as a missing file; or NULL */
    krc_error error;   /* code KRC_OK, or why the comparison has ended early */
    /* may grow */
};

/* Sorted by topic and partition. */
typedef struct krc_comparison_list krc_comparison_list;

KRC_API size_t krc_comparison_count(const krc_comparison_list *list);
KRC_API const struct krc_comparison *krc_comparison_at(const krc_comparison_list *list, size_t i);
KRC_API void krc_comparison_list_free(krc_comparison_list *list);

/*
 * Compares the committed records of the selected partitions (krc_options_select), or of all topics
 * but "__*", with their copies: by order, key, value, headers and timestamp, but not by offset.  It
 * reads up to the ends that the logs have when it begins.  Both handles may be the same.  A
 * partition that cannot be read does not fail the call: check `is_equal` of each row.  The progress
 * function gets each finished partition, and no partition while it only has new counts.
 *
 * Options, as in a migration: map-topic, topic-prefix, ignore-timestamps, ignore-header,
 * ignore-headers.
 *
 * KRC_E_STATE: a handle has no logs.  KRC_E_NOT_FOUND: the source has no such topic, or none at all.
 * KRC_E_INVALID: two topics have the same name in the target.
 */
KRC_API int krc_admin_compare(krc_admin *source, krc_admin *target, const krc_options *options,
                              krc_comparison_list **list, krc_error *error) KRC_MUST_USE;

/* ---- Backup and restore -------------------------------------------------------------------- */

/*
 * Backs up a cluster, as krc backup does: its topics with their settings and groups, and a restore point.
 * `archive` is a directory or "s3://BUCKET/PREFIX"; call it again to add what is new.  Options:
 *
 *     topic       a name, or ^ and a regular expression; repeatable (default: all but "__*")
 *     exclude     the same for topics to leave out
 *     compress    of a new archive: zstd (default) or none
 *     keep-ms     prune afterwards, as krc_prune does with this option, unless the run has failed, or
 *                 has found a loss
 *     full-every-ms  save a compacted partition anew when its last full copy is that old, or has
 *                 missed tombstones, so that keep-ms can free the old copy
 *     jobs        threads that read the cluster (default 1)
 *     follow      go on until the interrupt function returns true
 *     join        share the work with the other members of "group.id"
 *
 * The progress function gets `read`, from any thread.  Returns KRC_OK only if all is saved and proven.
 * KRC_E_INCOMPLETE: records were lost since the last run, groups or settings may be missing, or there is
 * no consistent point.  After that, or the error of one partition, the rest is saved.  The error has the
 * first cause, and the list of the configuration (krc_config_set_findings) has all.
 */
KRC_API int krc_run_backup(const krc_config *config, const char *archive,
                           const krc_options *options, krc_error *error) KRC_MUST_USE;

/* Times are milliseconds since 1970.  -1: there is none, or it is unknown. */
struct krc_backup_status {
    bool is_ok;
    const char *problem;                   /* the first reason why it is not; else NULL */
    int64_t point, point_ms;               /* the newest restore point */
    bool is_consistent;                    /* in the selected topics */
    int64_t confirmed_ms;                  /* when a run last found the cluster like that point */
    int64_t oldest_point, oldest_point_ms; /* that can be listed */
    int64_t topics, partitions, groups;    /* of the newest point, as far as they are selected */
    int64_t files, bytes; /* of the whole archive; a large one is counted once a day */
    int64_t run_begun_ms, run_ended_ms; /* of the last krc_run_backup */
    bool is_running;
    const char *failure; /* of that run, or of the one before it while it runs; NULL: none */
    const char *loss;    /* the last one that a run or a repair has found; NULL: none */
    int64_t loss_ms;     /* when */
    int64_t checked_ms;  /* runs have looked for every file since this time */
    /* may grow */
};

/*
 * Tells whether a backup is healthy, as krc status does: its last run has not failed, and its newest point
 * restores in full, by what runs have recorded.  This reads a few small files, and no records:
 * krc_verify_archive does that.  Option:
 *
 *     max-age-ms   a run must also have confirmed the point within this time
 *
 * KRC_E_NOT_FOUND: there is no backup.  Anything else that is wrong is in the result.
 */
KRC_API int krc_check_backup(const krc_config *config, const char *archive,
                             const krc_options *options, struct krc_backup_status **status,
                             krc_error *error) KRC_MUST_USE;
KRC_API void krc_backup_status_free(struct krc_backup_status *status);

/*
 * Mends a backup, as krc repair does: checks all its files, rebuilds its metadata from what survives, and
 * records what is gone.  With "bootstrap.servers", it reads damaged or missing records again.  It deletes
 * nothing, but moves damaged files to _krc/damaged/.  Option:
 *
 *     dry-run   change nothing
 *
 * Returns the number of its steps, each of which is a finding "repair-step"; 0: the backup is sound.
 * KRC_E_INCOMPLETE: all steps are done, but records or a point are gone.  KRC_E_BUSY: a backup is running.
 */
KRC_API int krc_repair(const krc_config *config, const char *archive, const krc_options *options,
                       krc_error *error) KRC_MUST_USE;

/*
 * Backs up a cluster's topics, as krc replay --with-groups does: krc_replay with KRC_REPLAY_SEGMENT,
 * and krc_admin_save_groups for the topics of `partitions` and those that `wants` accepts.  The
 * groups are saved once a minute by a second thread, which also calls `wants` and `event`, and again
 * at the end, also after `stop`; an interrupt leaves three seconds for that.  A topic keeps the
 * groups that were saved before while it fails with KRC_E_TRUNCATED or KRC_E_RECREATED.
 *
 * It also saves restore points (krc_list_points): one for each run, and with `follow` one every few
 * seconds.  A note says why there is none, or why one is not proven.  With `join`, the members of a
 * group share one bucket, and each saves the groups and points of all `topics`.
 *
 * Returns what krc_admin_save_groups does: above 0, the backup may lack groups or settings; with the
 * property "strict", also a proven point.  Lost offsets are in the accounts that `result` gets.
 * Errors are those of both calls.
 * KRC_E_INVALID: another format, `join` without a bucket, `recover`, no cluster, or an
 * "auto.offset.reset" that skips records.
 */
KRC_API int krc_back_up(const krc_config *config, const krc_replay_options *options,
                        krc_error *error) KRC_MUST_USE;

/*
 * Saves the settings of the selected topics (krc_options_select), and all groups' offsets in them,
 * for a restore.  `directory` is that of a replay of segments; call this after krc_replay.
 *
 * Returns how many groups and topics' settings it was refused; a note names each.  Without Describe
 * on the cluster, brokers may hide groups, which counts as one more.
 * KRC_E_STATE: the handle's groups are not in a cluster.  KRC_E_NOT_FOUND: no such topic or directory.
 * KRC_E_BUSY: another process is saving there.
 */
KRC_API int krc_admin_save_groups(krc_admin *admin, const char *directory,
                                  const krc_options *options, krc_error *error) KRC_MUST_USE;

/* A partition of a restore. */
struct krc_restored {
    const char *topic;    /* in the backup */
    const char *to_topic; /* in the target */
    int32_t partition;
    int64_t records;              /* in the backup */
    int64_t bytes;                /* of their batches */
    int64_t found;                /* records that the target had when the plan was made */
    int64_t restored;             /* records that it is known to have now */
    const char *transactional_id; /* NULL: it is written without transactions */
    bool creates_topic;
    bool changes_offsets; /* known after the restore: see krc_admin_translate_file */
    /* may grow */
};

enum krc_severity {
    KRC_SEVERITY_WARNING,
    KRC_SEVERITY_INCOMPLETE, /* the target will differ from the original; the command exits with 3 */
    KRC_SEVERITY_OBSTACLE,   /* krc_admin_restore will not begin */
};

/* What would go wrong, or has. */
struct krc_restore_finding {
    enum krc_severity severity;
    const char *topic; /* in the backup; "": none */
    const char *message;
    /* may grow */
};

/* The plan of a restore, and then its result; sorted by topic and partition. */
typedef struct krc_restore krc_restore;

KRC_API size_t krc_restore_count(const krc_restore *restore);
KRC_API const struct krc_restored *krc_restore_at(const krc_restore *restore, size_t i);
KRC_API void krc_restore_free(krc_restore *restore);

/* The id and the time of the restore point that the option "point" has chosen; -1: none. */
KRC_API int64_t krc_restore_point_id(const krc_restore *restore);
KRC_API int64_t krc_restore_point_time_ms(const krc_restore *restore);

/* The i-th finding, and the i-th saved offset of a group; NULL: there are no more.
 * krc_admin_restore appends findings, and sets the new offsets.  The changes of a group that is
 * left out have the reason in `warning`. */
KRC_API const struct krc_restore_finding *krc_restore_finding_at(const krc_restore *restore,
                                                                 size_t i);
KRC_API const struct krc_change *krc_restore_change_at(const krc_restore *restore, size_t i);

/*
 * Plans to write the committed records of a backup into the handle's cluster: those of the selected
 * partitions, or of all topics but "__*".  This reads the whole backup, and compares it with what
 * the target has.  Check the findings.  "skip.corrupt.batches" and "log.format" apply to the backup.
 *
 *     log-dir             an archive of segments, or a broker's log directory; repeatable
 *     jsonl               or JSON lines: a file, a replay's directory, or "-"; repeatable.  The
 *                         plan keeps their records, compressed, in a temporary file
 *     base64              the lines have all bytes in base64; a replay's directory knows that
 *     start, start-ms     start at this offset, or at the first record of this time
 *     until, until-ms     stop before it
 *     until-hwm           stop at the checkpointed high watermark
 *     point               records and groups as of a restore point (krc_list_points): "latest", its
 *                         id, "@" and a time in ms for the last one that is not later, or "none".
 *                         For an archive that krc_run_backup has begun, the default is "latest",
 *                         unless there is a start, an end or a history.  Without those, the point
 *                         of an interrupted restore comes first
 *     as-it-was           only the records from each partition's log start offset at the point,
 *                         which is "latest" by default
 *     saved-retention     give topics their saved retention, and accept existing ones that have it,
 *                         if it deletes only records that were overdue within a day of the point,
 *                         and that no saved group has yet to read
 *     history             of a truncated or recreated log: 1 is the first (default: the newest)
 *     exclude             a topic to leave out, or "^" and a regular expression; repeatable
 *     no-groups           neither read nor change any group
 *     replication-factor  of new topics; -1: the target's default (default: the saved one)
 *     map-topic           OLD=NEW: a topic's name in the target; repeatable
 *     topic-prefix        what the other topics' names begin with there
 *     store               a SQLite file for the progress, so that the next plan compares less
 *     force               accept settings that delete records or replace timestamps, and rewind
 *                         groups that are ahead
 *     transactional-id-prefix   what precedes a topic's name in its id (default "krc-restore-")
 *     no-transactions     write as without the right to use that id
 *     stay-connected      keep the plan's connections for krc_admin_restore; call that, or free the
 *                         plan, before you close the handle
 *
 * KRC_E_CORRUPT: the message names the file, and the byte or line.  KRC_E_UNSUPPORTED: the backup
 * does not have the original bytes.  KRC_E_NOT_FOUND: no such file, or it lacks a named topic.
 * KRC_E_STATE: the handle's groups are not in a cluster.  KRC_E_MISMATCH: the store is not a restore's.
 */
KRC_API int krc_admin_plan_restore(krc_admin *target, const krc_options *options,
                                   krc_restore **restore, krc_error *error) KRC_MUST_USE;

/*
 * Creates missing topics, writes the records, commits the groups, and applies saved settings.  After
 * an error or a crash, plan and call it again: each record is committed once
 * (docs/archive/restore.md).  The progress function gets partitions between transactions.
 *
 * If the plan finishes the interrupted point of a standby, the call then restores the newest point,
 * whose partitions, changes and id replace the plan's.  If the plan had a filter, this call needs
 * the filter, too; without it, a finding says that the restore is incomplete.
 *
 * KRC_E_STATE: the plan has an obstacle.  KRC_E_MISMATCH, KRC_E_BUSY: somebody else has written to a
 * partition.  KRC_E_FENCED: another restore has taken over.  KRC_E_TOO_LARGE, KRC_E_REFUSED: a
 * broker rejects a record.  KRC_E_TRUNCATED, KRC_E_RECREATED: the target has lost records.
 */
KRC_API int krc_admin_restore(krc_admin *target, krc_restore *restore, const krc_options *options,
                              krc_error *error) KRC_MUST_USE;

/* ---- Archives ------------------------------------------------------------------------------ */

/*
 * These calls need no handle and no cluster, and change nothing, so the replay may be running.
 * `archive` is a replay's directory or "s3://BUCKET/PREFIX", in any format.  The configuration has
 * the interrupt function, the "s3.*" properties, and "archive.store.file" if the replay kept its
 * store elsewhere.  They work on the selected partitions, or on all.
 *
 * KRC_E_NOT_FOUND: no replay has written files there, or the archive lacks a selected topic or
 * partition.  KRC_E_CORRUPT, KRC_E_STORE: the manifest itself is damaged.
 */

enum krc_presence {
    KRC_PRESENCE_PRESENT, /* it may have more than its committed bytes */
    KRC_PRESENCE_STAGED,  /* committed; this run or the next will give it its name */
    KRC_PRESENCE_MISSING, /* it was moved or deleted */
    KRC_PRESENCE_SHORT,   /* it has fewer bytes than were committed */
};
KRC_API const char *krc_presence_name(enum krc_presence presence); /* "present", "staged", ... */

/* A file that a replay has committed. */
struct krc_archive_file {
    const char *path; /* the archive, followed by: */
    const char *name;
    const char *topic;
    int32_t partition, history;
    int64_t first_offset, last_offset;
    int64_t records, bytes;           /* that are committed */
    int64_t min_time_ms, max_time_ms; /* of its records */
    const char *checksum; /* CRC-64/XZ of those bytes, in 16 hexadecimal digits; NULL: unchecked */
    enum krc_presence presence;
    bool is_finished; /* krc never opens it again, so it may be moved or deleted */
    /* may grow */
};

/* Sorted by topic, partition, history and first offset. */
typedef struct krc_archive_file_list krc_archive_file_list;

KRC_API size_t krc_archive_file_count(const krc_archive_file_list *files);
KRC_API const struct krc_archive_file *krc_archive_file_at(const krc_archive_file_list *files,
                                                           size_t i);
KRC_API void krc_archive_file_list_free(krc_archive_file_list *files);

/* Why the list may lack files (a warning), or does (anything worse); NULL: there are no more. */
KRC_API const struct krc_restore_finding *
krc_archive_file_finding_at(const krc_archive_file_list *files, size_t i);

/*
 * Lists the files, as krc files does, without reading them.  Check the findings.  The list of the
 * configuration (krc_config_set_findings) also gets one if a file is missing or short.  Option:
 *
 *     shipped     finished files may be gone
 */
KRC_API int krc_list_files(const krc_config *config, const char *archive,
                           const krc_options *options, krc_archive_file_list **files,
                           krc_error *error) KRC_MUST_USE;

/* A state of the saved topics and their groups, as krc_back_up has recorded it. */
struct krc_restore_point {
    int64_t id, time_ms;
    bool is_consistent; /* proven: each transaction is whole or absent, and the groups agree */
    bool is_damaged;    /* it cannot be restored */
    const char *reason; /* why it is not consistent; else NULL */
    /* deleted or recreated since the point before, with commas between them; NULL: none */
    const char *gone_topics;
    /* may grow */
};

/* The oldest first. */
typedef struct krc_restore_point_list krc_restore_point_list;

KRC_API size_t krc_restore_point_count(const krc_restore_point_list *points);
KRC_API const struct krc_restore_point *krc_restore_point_at(const krc_restore_point_list *points,
                                                             size_t i);
KRC_API void krc_restore_point_list_free(krc_restore_point_list *points);

/* Lists the restore points, as krc points does: those that cover all that is selected. */
KRC_API int krc_list_points(const krc_config *config, const char *archive,
                            const krc_options *options, krc_restore_point_list **points,
                            krc_error *error) KRC_MUST_USE;

/* One history of a partition that was verified. */
struct krc_verified {
    const char *topic;
    int32_t partition, history;
    int64_t files, bytes; /* that are there */
    int64_t unchecked;    /* of those files: an earlier release stored no checksum */
    int64_t records;      /* that were read; for Parquet and raw values, that the manifest counts */
    struct krc_account account; /* of that reading; for those formats, of the replay */
    /* may grow */
};

/* Sorted by topic, partition and history. */
typedef struct krc_verification krc_verification;

KRC_API size_t krc_verification_count(const krc_verification *verification);
KRC_API const struct krc_verified *krc_verification_at(const krc_verification *verification,
                                                       size_t i);
KRC_API void krc_verification_free(krc_verification *verification);

/* KRC_SEVERITY_OBSTACLE: a file is damaged.  KRC_SEVERITY_INCOMPLETE: something is missing, or may
 * be.  NULL: there are no more. */
KRC_API const struct krc_restore_finding *
krc_verification_finding_at(const krc_verification *verification, size_t i);

/* Whether no finding is more than a warning; false for NULL. */
KRC_API bool krc_verification_is_sound(const krc_verification *verification);

/*
 * Reads all files, and checks them and the saved groups against the manifest, as krc verify does.  A
 * damaged or missing file does not fail the call: check krc_verification_is_sound.  Options:
 *
 *     log-dir     a place to which finished files were moved, or another member's archive; repeatable
 *     save-result store the damage in the backup, so that krc_check_backup reports it until a repair
 */
KRC_API int krc_verify_archive(const krc_config *config, const char *archive,
                               const krc_options *options, krc_verification **verification,
                               krc_error *error) KRC_MUST_USE;

/* What a prune expires in one history of a partition. */
struct krc_pruned {
    const char *topic;
    int32_t partition, history;
    int64_t files, records, bytes; /* as far as the manifest has counted them */
    int64_t missing;               /* of those files, how many were gone before */
    int64_t last_offset;           /* that expires */
    /* may grow */
};

/* Sorted by topic, partition and history; only those in which something expires. */
typedef struct krc_pruning krc_pruning;

KRC_API size_t krc_pruning_count(const krc_pruning *pruning);
KRC_API const struct krc_pruned *krc_pruning_at(const krc_pruning *pruning, size_t i);
KRC_API size_t krc_pruning_points(const krc_pruning *pruning); /* restore points that expire */
KRC_API void krc_pruning_free(krc_pruning *pruning);

/* Warnings: what is spared, and which groups have not read what expires.  NULL: there are no more. */
KRC_API const struct krc_restore_finding *krc_pruning_finding_at(const krc_pruning *pruning,
                                                                 size_t i);

/*
 * Expires the finished files whose records are all older than a time, as krc prune --execute does: it
 * records that, and then deletes them.  A replay may be running.  After a failure, the same call
 * deletes the rest.  With "bootstrap.servers", that cluster says which topics are compacted, and where
 * the groups are.  The progress function counts files.  Options:
 *
 *     dry-run        only plan
 *     missing-only   delete nothing, and expire only the files that are gone
 *     force          also in compacted topics; also files that are gone, and whose age is unknown
 *     ignore-points  also what the newest point needs, in an archive that krc_run_backup has begun
 *     keep-ms        expire by restore points instead; `before_ms` is then 0.  This keeps the points
 *                    within that time of the newest proven one, and the last proven one before them.
 *                    Only files below the log start offsets of all those points expire
 *
 * KRC_E_BUSY: another prune has come between.
 */
KRC_API int krc_prune(const krc_config *config, const char *archive, int64_t before_ms,
                      const krc_options *options, krc_pruning **pruning,
                      krc_error *error) KRC_MUST_USE;

/* ---- Transactions -------------------------------------------------------------------------- */

enum krc_transaction_state {
    KRC_TRANSACTION_OPEN,
    KRC_TRANSACTION_COMMITTED,
    KRC_TRANSACTION_ABORTED,
    KRC_TRANSACTION_DOUBTFUL, /* its marker may be in a corrupt batch that was skipped */
    /* open, and no coordinator will end it; also if we may not describe its transactional id */
    KRC_TRANSACTION_HANGING,
};
KRC_API const char *krc_transaction_state_name(enum krc_transaction_state state);

struct krc_transactional_id {
    const char *name;
    int32_t coordinator; /* a broker's id */
    const char *state;   /* Kafka's name: "Ongoing", "CompleteCommit", ...; NULL: not known */
    int32_t timeout_ms;
    int64_t start_time_ms; /* of its open transaction */
    /* may grow */
};

/* A transaction's part in one partition. */
struct krc_transaction {
    const char *topic;
    int32_t partition;
    enum krc_transaction_state state;
    const struct krc_transactional_id *id; /* NULL: not known */
    int64_t producer_id;
    int16_t producer_epoch;    /* of its newest batch */
    int32_t coordinator_epoch; /* of the producer's last marker; only in a cluster */
    int64_t first_offset;      /* -1: only its marker is left */
    int64_t last_offset;       /* this and the next two: only in a log directory */
    int64_t marker_offset;
    int64_t records;
    int64_t first_time_ms; /* of its first batch, or when its coordinator began it */
    int64_t last_time_ms;  /* of its newest batch */
    int64_t marker_time_ms;
    bool blocks_last_stable_offset;
    /* may grow */
};

/* The transactions of a partition. */
struct krc_transaction_summary {
    const char *topic;
    int32_t partition;
    int64_t committed, aborted; /* only in a log directory */
    int64_t open, doubtful, hanging;
    int64_t log_start_offset, last_stable_offset;
    int64_t high_watermark; /* only in a cluster */
    int64_t log_end_offset; /* only in a log directory */
    size_t first, count;    /* its rows in the list of transactions */
    krc_error error;        /* code KRC_OK, or why nothing is known of the partition */
    bool is_denied;         /* that is because we may not read the topic */
    /* may grow */
};

/* Transactions that have not ended, partition by partition. */
typedef struct krc_transaction_list krc_transaction_list;

KRC_API size_t krc_transaction_count(const krc_transaction_list *list);
KRC_API const struct krc_transaction *krc_transaction_at(const krc_transaction_list *list,
                                                         size_t i);
KRC_API void krc_transaction_list_free(krc_transaction_list *list);

/* The i-th partition that was looked at, and the i-th error that has left transactional ids of a
 * log directory unknown; NULL: there are no more. */
KRC_API const struct krc_transaction_summary *
krc_transaction_summary_at(const krc_transaction_list *list, size_t i);
KRC_API const krc_error *krc_transaction_id_error_at(const krc_transaction_list *list, size_t i);

/*
 * Lists the open transactions of the selected partitions, or of all.  A partition that cannot be
 * read does not fail the call: check the summaries.  The progress function also gets the ended
 * transactions of a log directory, in the order of their markers.  Option:
 *
 *     coordinators   for a log directory: HOST:PORT of its cluster, to ask for transactional ids
 *
 * KRC_E_STATE: the handle has no logs.  KRC_E_NOT_FOUND: no such topic.  KRC_E_UNSUPPORTED: a
 * broker is older than Kafka 3.0.
 */
KRC_API int krc_admin_list_transactions(krc_admin *admin, const krc_options *options,
                                        krc_transaction_list **list, krc_error *error) KRC_MUST_USE;

/*
 * Ends the hanging transaction that begins at an offset of a cluster's partition, with an abort
 * marker.  That needs the right to ALTER the cluster.  Options:
 *
 *     dry-run        only check
 *     include-open   also abort it if it may be alive: its producer loses records without notice
 *
 * KRC_E_BUSY: it may be alive; the message says why.  KRC_E_NOT_FOUND: no such transaction is open.
 * KRC_E_STATE: the logs are not in a cluster.  After KRC_E_TIMEOUT and KRC_E_IO it may have been
 * aborted.
 */
KRC_API int krc_admin_abort_transaction(krc_admin *admin, const char *topic, int32_t partition,
                                        int64_t first_offset, const krc_options *options,
                                        krc_error *error) KRC_MUST_USE;

#ifdef __cplusplus
}
#endif

#endif
