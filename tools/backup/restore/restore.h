/*
 * What the files of a restore share.  docs/internals/admin.md explains why it is exactly once.
 * Calls go from the files below to those above:
 *
 *     walk.c       a position in both the backup and the target
 *     store.c      numbers in the store
 *     new_copy.c   how a new full copy relates to a standby
 *     checkpoint.c what complete restores have left
 *     early_expiry.c  what a standby has deleted too early
 *     progress.c   how far this one has come
 *     settings.c   which settings a topic gets, and what others would spoil
 *     changed_settings.c  which changes of settings a standby follows
 *     own_point.c  the point of an interrupted run
 *     standby.c    what earlier runs have done to topics and groups
 *     catch_up.c   how much of the backup the target's log has already
 *     copy.c       the rounds that write the rest
 *     creation.c   how the target lets a missing topic be created
 *     differences.c  how the result will differ from the original
 *     topics.c     checking, creating and configuring the topics
 *     moved_groups.c  the offsets that others have committed in a standby
 *     groups.c     the groups' offsets
 *     stuck_topics.c  the topics that a standby leaves as they are
 *     plan.c       names in the target, and all checks
 *     api.c        the calls of krc-admin.h
 */
#ifndef KRC_BACKUP_RESTORE_RESTORE_H
#define KRC_BACKUP_RESTORE_RESTORE_H

#include "admin/handle.h"
#include "util/topic_set.h"
#include "backup/restore/cursor.h"
#include "backup/restore/point_marks.h"
#include "backup/restore/saved.h"

/* The maximum number of topics or groups whose requests are sent together. */
enum { KRC_TOGETHER_MAX = 256 };
/* The size of a topic's first transaction.  It is small so that short runs make progress too; later
 * transactions grow. */
enum { KRC_FIRST_ROUND_BYTES = 1 << 20 };

/* The backup's records in [from, to) have consecutive offsets in the target. */
struct krc_restore_mapping {
    int64_t from, to, target, records;
};

/* A position in both the backup and the target.  The backup's records before it are the target's
 * committed records before offset `target`. */
struct krc_restore_place {
    int64_t source; /* the offset in the backup at which the current batch begins */
    int32_t skip;   /* how many records of the current batch are before this position */
    int64_t target;
    int64_t records; /* how many records are before this position in total */
    /* How many of the partition's committed group offsets (`stops`) have been translated. */
    size_t stops;
    size_t mappings;                    /* how many of the partition's `mappings` are complete */
    struct krc_restore_mapping mapping; /* the mapping that is still growing */
};

/* A committed offset of some groups, and the offset of their next record in the target. */
struct krc_group_stop {
    int64_t source, target;
};

struct krc_restore_partition {
    struct krc_restored row;
    const struct krc_input_part *part;
    struct krc_restore_place done;
    struct krc_restore_place last_item; /* where the last item before `done` begins */
    /* The store shows that an earlier run has written to this partition. */
    bool was_stored;
    bool has_earlier_copy; /* an earlier run has restored a different full copy of the partition */
    bool is_complete;      /* a round has found all records committed */
    int markers;           /* how many transaction markers our commit has written after `done` */
    /* The end of the target's log or, if others have appended to it, of the restored records. */
    int64_t end_offset;
    /* The target's log start offset, when it was last fetched. */
    int64_t log_start;
    struct krc_group_stop *stops; /* the committed offsets to translate, ascending */
    size_t stop_count, stored_stops;
    /* The run will store a checkpoint; only then are `mappings` collected. */
    bool leaves_checkpoint;
    struct krc_restore_mapping *mappings;
    size_t stored_mappings;
    int64_t earlier_mappings; /* how many mappings earlier runs have left in the store */
    /* The offset from which the restore point excludes some transactions. */
    int64_t withheld_from;
    struct krc_log_offsets listed; /* the target's log offsets, fetched in advance for catch_up.c */
    bool is_listed;
    int64_t overdue_until; /* the saved retention may delete the records before this offset */
    /* For a new full copy: retention has deleted the originals of the target's records before this
     * offset. */
    int64_t expired_until;
};

struct krc_restore_topic {
    const char *name, *to_name;
    /* The transactional id, or NULL if the topic is written without transactions. */
    const char *transactional_id;
    /* The topic's selected partitions. */
    struct krc_restore_partition *partitions;
    size_t count;
    int32_t partition_count; /* how many partitions the original topic had */
    struct krc_saved_topic saved;
    struct krc_topic_facts facts; /* this and the next two fields describe the target */
    /* The topic's current settings in the target, or empty if they are unknown. */
    struct krc_topic_settings settings;
    size_t batch_max;
    /* A restore has configured this topic, so this restore may change its settings. */
    bool converges;
    /* The original topic was compacted, but a record has no key. */
    bool lacks_keys;
    /* The topic's uncompressed batches are compressed with gzip (packing.h). */
    bool packs;
    /* The state of the topic's unselected partitions in the target. */
    enum { KRC_OTHERS_EMPTY, KRC_OTHERS_FILLED, KRC_OTHERS_BUSY } others;
    /* The sum of the end offsets of the unselected partitions. */
    uint64_t others_ends;
    /* retention.ms and retention.bytes in the target, before this run loosened them. */
    int64_t found_ms, found_bytes;
    /* The settings to end up with, to create the topic with, and to alter next (settings.h). */
    struct krc_topic_settings wanted, initial, changes;
    bool has_stale_logs; /* a leader used outdated settings, without lasting effect */
    int16_t replicas; /* the replication factor for creating the topic; -1: the target's default */
    /* The settings and replicas that the topic would get if it were created. */
    struct krc_topic_preview preview;
    struct krc_topic_call *call;
    /* Records that the saved retention may delete at once (overdue.h). */
    struct krc_overdue_records {
        int64_t records;
        bool are_given_up;
        /* Why the restore keeps these records although "saved-retention" was requested, or NULL. */
        const char *objection;
    } overdue;
    /* What the store says about this topic of the target (standby.h). */
    struct krc_earlier_runs {
        bool was_restored, may_have_holds;
        struct krc_uuid original_id;
        struct krc_topic_settings wanted;
    } earlier;
    /* The settings that an earlier run has set, and that the original no longer has. */
    struct krc_topic_settings dropped;
    bool is_configured; /* this run has left the topic with all its wanted settings */
    bool is_stuck;      /* it cannot follow the backup (stuck_topics.h) */
};

struct krc_restore {
    uint64_t admin_id;
    krc_config *config;
    /* `store_path` is NULL if there is no store. */
    const char *store_path, *force_label, *exclude_label, *retention_label, *standby_label,
        *members_label;
    bool forces, wants_saved_retention, drops_metadata, allows_members, has_alter_api;
    bool follows; /* the option "standby" */
    /* The user has to name a point, so the plan must not be executed (earlier_point.h). */
    bool needs_point;
    bool is_sequel;        /* the plan comes after one that resumes an interrupted restore */
    bool has_chosen_point; /* the point was chosen by its id or time */
    /* These three are set only if the plan resumes the point of an interrupted restore: */
    krc_options *newest_options; /* the plan's options, but for the newest point */
    /* The target is a standby, so a restore of the newest point follows this restore
     * (standby.h). */
    bool is_standby;
    /* The restore of the newest point, which is set once this restore has finished. */
    krc_restore *sequel;
    struct krc_point_marks marks;
    /* When to renew the entries in the group krc-restore that name this run's point
     * (point_marks.h); 0: the run has no such entries. */
    int64_t marks_due_ms;
    /* The time by which the partition leaders should have applied the topics' current settings. */
    int64_t settled_ms;
    int tag; /* a hash of the point, used if `marks` are unusable (point_tags.h); 0: none */
    /* The entry that names the interrupted restore's point, or NULL.  This field and `excluded` are
     * valid only while the plan is made. */
    const struct krc_point_mark_row *resumed;
    struct krc_topic_set excluded;
    struct krc_restore_input backup;
    struct krc_findings findings;
    /* Findings that are withheld from the application, because this plan is discarded if the record
     * of an interrupted restore proves to be stale, or because a standby's topics may prove to be
     * stuck. */
    struct krc_findings held;
    struct krc_restore_topic *topics;
    struct krc_restore_partition *partitions;
    struct krc_topic_call *calls; /* one for each topic */
    size_t topic_count, count;
    size_t stuck_count; /* how many stuck topics `topics` has after the first `topic_count` */
    struct krc_saved_point completed; /* the point of an earlier run, which standby.c caches */
    struct krc_restore_group *groups;
    size_t group_count;
    krc_committed_list *extra_offsets; /* those that only a standby has (moved_groups.h), or NULL */
    struct krc_arena arena;

    /* The remaining fields are valid only during a public call. */
    krc_admin *admin;
    const krc_options *options;
    /* A consumer of the target cluster.  The command keeps it open between planning and
     * restoring. */
    krc *logs;
    struct krc_client *client;
    struct krc_store *store;
    krc_error *error;
};

#define KRC_REPORT(r, kind, spot, ...) \
    krc_report(&(r)->findings, KRC_FOUND_##kind, spot, (r)->error, __VA_ARGS__)

/* Fails with KRC_E_STATE if the plan has an obstacle. */
static inline int krc_restore_refuse_obstacle(const krc_restore *r)
{
    const struct krc_finding *obstacle = krc_findings_first_failure(&r->findings);
    return obstacle != NULL
               ? krc_fail(r->error, KRC_E_STATE, "cannot restore: %s", obstacle->message)
               : KRC_OK;
}

/* Sets the topic's entry in the restore's `calls`, for the next krc_call_topics. */
static inline void krc_queue_call(struct krc_restore_topic *t, enum krc_topic_verb verb,
                                  struct krc_topic_settings *settings)
{
    *t->call = (struct krc_topic_call){verb,      t->to_name,         settings,
                                       &t->facts, t->partition_count, .replicas = t->replicas};
}

static inline bool krc_restore_creates(const struct krc_restore_topic *t)
{
    return t->facts.partitions == 0;
}

static inline bool krc_restore_conflicts_with_target(const krc_restore *r)
{
    return r->findings.counts[KRC_FOUND_RECORDS_DIFFER] > 0 ||
           r->findings.counts[KRC_FOUND_TARGET_REFUSES] > 0;
}

static inline bool krc_restore_follows(const krc_restore *r, const struct krc_restore_topic *t)
{
    return r->follows && t->earlier.was_restored;
}

static inline bool krc_restore_follows_settings(const krc_restore *r,
                                                const struct krc_restore_topic *t)
{
    return krc_restore_follows(r, t) && t->saved.settings.count > 0 && t->settings.count > 0;
}

/* Returns the advice for a topic whose records differ, unless stuck_topics.c adds a standby's. */
static inline const char *krc_restore_advice(const krc_restore *r, const char *advice)
{
    return r->follows ? "" : advice;
}

static inline bool krc_restore_lacks_records(const struct krc_restore_topic *t)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->partitions[i].row.restored < t->partitions[i].row.records)
            return true;
    return false;
}

static inline bool krc_restore_has_found_records(const struct krc_restore_topic *t)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->partitions[i].row.found > 0)
            return true;
    return false;
}

/* Whether the plan has found no work of an earlier run. */
static inline bool krc_restore_is_untouched(const struct krc_restore_topic *t)
{
    return !krc_restore_has_found_records(t) &&
           (krc_restore_lacks_records(t) || krc_restore_creates(t));
}

/* ---- walk.c ---------------------------------------------------------------------------------- */

struct krc_restore_walk {
    struct krc_restore_partition *partition;
    /* The caller must end this cursor, even after an error. */
    struct krc_input_cursor cursor;
    struct krc_restore_place at, last_item;
    int32_t left; /* how many records of the current batch are after `at` */
};

/* Starts to iterate over a partition's backup, at the position up to which it is restored
 * (`done`). */
int krc_restore_walk_begin(krc_restore *r, struct krc_restore_partition *p,
                           struct krc_restore_walk *walk) KRC_MUST_USE;

/*
 * The first function advances to an item that has records left; the second reads the next record.
 * Both return 1, or 0 at the end.
 */
int krc_restore_walk_item(struct krc_restore_walk *walk, krc_error *error) KRC_MUST_USE;
int krc_restore_walk_record(struct krc_restore_walk *walk, struct krc_record *record,
                            krc_error *error) KRC_MUST_USE;

/* Advances over `count` records that have consecutive offsets from `source` and `target` on. */
int krc_restore_walk_pass(struct krc_restore_walk *walk, int64_t source, int64_t target,
                          int32_t count, krc_error *error) KRC_MUST_USE;

/* Moves the partition's `done` to the walk's position, once all records before it are committed. */
void krc_restore_walk_keep(const struct krc_restore_walk *walk);

/* ---- store.c --------------------------------------------------------------------------------- */

/* Opens the store, if the restore has one. */
int krc_restore_open_store(krc_restore *r, bool writes) KRC_MUST_USE;
/* Begins a transaction; krc_store_end follows only after a success. */
int krc_restore_begin_storing(krc_restore *r) KRC_MUST_USE;

/* Parses the next number of a text.  Returns false if it is missing or below `least`. */
bool krc_restore_take_number(const char **text, int64_t least, int64_t *number);
/* Loads a row of numbers.  Returns 1 if the row has `count` numbers, none of them negative. */
int krc_restore_load_numbers(krc_restore *r, const char *key, int64_t *numbers,
                             int count) KRC_MUST_USE;
int krc_restore_put_numbers(krc_restore *r, const char *key, const int64_t *numbers,
                            int count) KRC_MUST_USE;

/* ---- checkpoint.c --------------------------------------------------------------------------------- */

/* Loads, for each partition, the checkpoint of earlier restores from which this run continues.
 * Call it before the input is surveyed. */
int krc_restore_load_checkpoints(krc_restore *r) KRC_MUST_USE;
/* Advances each partition's `done` past its checkpoint.  Call it once the partitions' `stops`
 * are filled. */
int krc_restore_begin_at_checkpoints(krc_restore *r) KRC_MUST_USE;
/* Translates a group's offset as the run did that has left the partition's checkpoint. */
int krc_restore_translate_in_checkpoint(krc_restore *r, const struct krc_restore_partition *p,
                                        struct krc_group_stop *stop) KRC_MUST_USE;

/*
 * Loads `earlier_mappings`, the number of mappings up to the stored progress.  Returns 1 if found.
 */
int krc_restore_load_mappings(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *p) KRC_MUST_USE;
/* Stores the mappings, and the checkpoint of a complete partition.  Call it in a transaction. */
int krc_restore_save_checkpoint(krc_restore *r, const struct krc_restore_topic *t,
                                struct krc_restore_partition *p) KRC_MUST_USE;

/* ---- progress.c: without a store these do nothing -------------------------------------------- */

/* Returns the number of the history that the stored progress counts in; 0: there is no progress, or a
 * checkpoint vouches for it. */
int krc_restore_stored_history(krc_restore *r, const struct krc_restore_topic *t,
                               const struct krc_restore_partition *p) KRC_MUST_USE;

/* Loads `done` from the store, and returns 1 if found.  The target's log has yet to confirm it. */
int krc_restore_load_progress(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *p) KRC_MUST_USE;
int krc_restore_save_progress(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *first, size_t count) KRC_MUST_USE;

/* ---- catch_up.c ------------------------------------------------------------------------------ */

/*
 * Asks for the offsets of the first incomplete partitions of each topic together, and forgets older
 * results.  This only saves round trips, but must be repeated after a fence that has changed the
 * offsets.
 */
int krc_restore_list_logs(krc_restore *r, struct krc_restore_topic *topics, size_t count,
                          size_t partitions) KRC_MUST_USE;

/* Returns whether the target's partitions end at the restored position (`done`), apart from the
 * markers of this restore's own commit. */
bool krc_restore_logs_are_as_left(const struct krc_restore_topic *t);

/*
 * Moves `done` over the target's committed records, and sets `end_offset`.  KRC_E_MISMATCH: they
 * are not those of the backup.  KRC_E_BUSY: a transaction is open after them.  KRC_E_TRUNCATED: the
 * log ends before `done`, or its leader does not know the true end yet.
 */
int krc_restore_catch_up(krc_restore *r, const struct krc_restore_topic *t,
                         struct krc_restore_partition *p) KRC_MUST_USE;

/*
 * Like krc_restore_catch_up, for the first call.  Starts from the stored progress if the log
 * confirms it.
 */
int krc_restore_find_progress(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *p) KRC_MUST_USE;

/* ---- copy.c ---------------------------------------------------------------------------------- */

/* Begins to find and connect to the coordinators and leaders of the first topics, as far as they are
 * known.  That only spares round trips. */
void krc_restore_connect_ahead(krc_restore *r);

int krc_restore_copy(krc_restore *r) KRC_MUST_USE;

/* ---- topics.c -------------------------------------------------------------------------------- */

/*
 * These report findings: the first about permissions and partitions; the second about settings,
 * once the progress is known.
 */
int krc_restore_look_up_topics(krc_restore *r) KRC_MUST_USE;
int krc_restore_check_topic(krc_restore *r, struct krc_restore_topic *t) KRC_MUST_USE;

/*
 * The first function creates the missing topics, before the records are written.  The second
 * applies the settings that are due afterwards.
 */
int krc_restore_prepare_topics(krc_restore *r) KRC_MUST_USE;
int krc_restore_configure_topics(krc_restore *r) KRC_MUST_USE;

/*
 * Checks whether settings explain a failed copy.  Returns 1 if another run has changed a topic's
 * settings, or if its logs may not have received the settings yet.  `waits` counts the second case.
 */
int krc_restore_has_lost_holds(krc_restore *r, int *waits) KRC_MUST_USE;

/* ---- groups.c -------------------------------------------------------------------------------- */

struct krc_restore_group {
    struct krc_change change;
    const struct krc_committed *saved;
    const struct krc_restore_topic *topic;
    const struct krc_restore_partition *partition;
    /* The group's saved offset, or the offset at which the group's history of the log diverges from
     * the restored history. */
    int64_t source;
    /* In the target, the group has a committed offset under the topic's old name. */
    bool reads_original;
    bool exists;            /* the target knows the group */
    bool has_misplaced_map; /* its saved metadata is an offset map that may not fit the target */
    /* The offsets that a restore with this store has committed last, and is about to commit; -1: none. */
    int64_t own_offset, next_offset;
    /* The group has members in the target, or somebody has moved it there in any partition. */
    bool is_in_use;
    bool has_members; /* in the target; it is set only in the first row of a group */
};

/* Returns the group's offset in the target.  It is final once krc_restore_is_translated is true. */
int64_t krc_restore_translate(const struct krc_restore_group *g);
bool krc_restore_is_translated(const struct krc_restore_group *g);

/* Lists the groups, and fills each partition's `stops` with the committed offsets to translate. */
int krc_restore_plan_groups(krc_restore *r) KRC_MUST_USE;

/* Reports groups whose offsets in the target would stay ahead of the restore, so that they would
 * skip input records whose results are lost.  Call it once the restore's progress is known. */
int krc_restore_check_groups_ahead(krc_restore *r) KRC_MUST_USE;
int krc_restore_commit_groups(krc_restore *r) KRC_MUST_USE;

/* ---- offset_maps.c --------------------------------------------------------------------------- */

/* Sets each group's `has_misplaced_map`.  Call it again between the copy and the commits, because a
 * plan cannot foresee the copy's own transaction markers. */
int krc_restore_check_offset_maps(krc_restore *r) KRC_MUST_USE;

/* ---- plan.c ---------------------------------------------------------------------------------- */

/* Makes the plan.  The backup must be open. */
int krc_restore_make_plan(krc_restore *r) KRC_MUST_USE;

#endif
