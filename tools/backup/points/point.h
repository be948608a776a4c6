/*
 * A restore point: which records of an archive, and which offsets of groups, belong together.
 * docs/reference/archive.md has its file.
 */
#ifndef KRC_BACKUP_POINTS_POINT_H
#define KRC_BACKUP_POINTS_POINT_H

#include "admin/committed.h"
#include "backup/points/saved_names.h"
#include "admin/settings/topic_settings.h"
#include "archive/identity.h"
#include "base/partition_map.h"
#include "kafka/records/batch.h"

#define KRC_POINTS "_krc/points/"
/* Names the newest point, so that a reader notices its loss. */
#define KRC_NEWEST_POINT "_krc/newest-point"
/* The directory of the records of backup runs (backup/points/run_record.h). */
#define KRC_RUNS "_krc/runs/"
#define KRC_LAST_POINT INT64_C(9999999999999) /* the highest id */

struct krc_point_log {
    const char *topic;
    int32_t partition;
    struct krc_uuid topic_id;
    int32_t history, leader_epoch; /* no record has a later leader epoch; -1: unknown */
    /* The point has the committed records before this offset, except those in `later`. */
    int64_t until;
    /* Each entry excludes a producer's transactional batches, from an offset on, from the restore
     * point. */
    struct krc_later_txns {
        int64_t producer, from;
    } *later;
    size_t later_count;
    /* The highest first offset, and the lowest first timestamp, of the transactions that the point
     * leaves out.  `open_ms` is 0 if none is known. */
    int64_t open, open_ms;

    int64_t absent;           /* offsets that were compacted before the archive got to them */
    bool may_lack_tombstones; /* the `absent` offsets may have had tombstones for saved keys */
    /*
     * While the topic's settings are hidden: the longest time between two checks of the log during
     * which a gap appeared; 0: no gap has appeared.
     */
    int64_t unchecked_ms;

    /* A copy of the restore point's batches from the first open transaction on, because a replay
     * stops there.  It is empty if the archive has all batches. */
    struct krc_buffer tail;
    int64_t tail_from;

    int64_t start;      /* the log start offset; -1: unknown */
    size_t settings;    /* 1 + the index of the topic's settings in the point; 0: unknown */
    int32_t partitions; /* the topic's partition count; 0: unknown */
    /* When a compacted partition was last saved in full, or 0 if unknown. */
    int64_t copied_ms;

    /* These fields are not saved with the point: */
    int64_t stable; /* the last stable offset when the point was begun */
    /* How far a backup had read the log when the point was begun; 0: unknown. */
    int64_t read_before;
    bool are_settings_refused;
    /* The partition's topic has a problem, so the proof of consistency leaves the partition out. */
    bool is_unseen;
};

/* Returns the offset up to which the point needs the archive. */
static inline int64_t krc_log_needed_until(const struct krc_point_log *log)
{
    return log->tail.len > 0 ? log->tail_from : log->until;
}

static inline bool krc_log_is_behind(const struct krc_point_log *log,
                                     const struct krc_point_log *other)
{
    return log->history != other->history ? log->history < other->history
                                          : log->until < krc_log_needed_until(other);
}

#define KRC_EVERY_TOPIC ""

static inline bool krc_is_every_topic(const char *topic)
{
    return *topic == '\0';
}

/* A reason why a restore point is not proven to be consistent, in one topic or in
 * KRC_EVERY_TOPIC. */
struct krc_doubt {
    const char *topic, *reason;
    /* Taking a new restore point may remove this doubt.  The field is not saved. */
    bool is_curable;
};

/* A topic of the archive that the cluster no longer had. */
struct krc_deleted_topic {
    const char *name;
    struct krc_uuid id; /* zero: unknown */
};

/* How much of a restore point is not proven to be consistent.  Unless the scope is KRC_DOUBTS_ALL,
 * the topics that no doubt names are consistent with each other. */
enum krc_doubt_scope { KRC_DOUBTS_TOPICS, KRC_DOUBTS_GROUPS, KRC_DOUBTS_ALL };

/* A restore point in memory.  A zeroed struct is an empty point. */
struct krc_saved_point {
    int64_t id, time_ms;
    int64_t taking_ms; /* how long before `time_ms` the point was begun; not saved */
    /* Why the restore point is not proven to be consistent, or "" if it is proven. */
    char reason[400];
    enum krc_doubt_scope scope;
    struct krc_doubt *doubts;
    size_t doubt_count;
    struct krc_point_log *logs;
    size_t log_count;
    struct krc_partition_map by_name;
    /* The groups' committed offsets at the restore point.  May be NULL. */
    krc_committed_list *offsets;
    /* The archive's topics that the cluster no longer had, sorted by name. */
    struct krc_deleted_topic *deleted;
    size_t deleted_count;
    bool omits_topics; /* the point lacks topics that both the archive and the cluster had */
    struct krc_topic_settings *settings; /* topics with equal settings share an entry */
    size_t settings_count;
    struct krc_arena texts;
};

/* Adds a log, and copies the topic's name.  Returns 1 if the point already has the partition. */
int krc_point_add_log(struct krc_saved_point *point, struct krc_point_log log,
                      krc_error *error) KRC_MUST_USE;
const struct krc_point_log *krc_point_find_log(const struct krc_saved_point *point,
                                               const char *topic, int32_t partition);
void krc_saved_point_free(struct krc_saved_point *point); /* leaves the point empty */

/* Returns whether the restore point records each topic that it should have had, but lacks.  Points
 * written by release 6632b9bf do not. */
static inline bool krc_point_knows_what_it_lacks(const struct krc_saved_point *point)
{
    return point->log_count > 0 && (point->logs->start >= 0 || point->logs->partitions > 0);
}

/* Returns the settings of a log's topic, or NULL if they are unknown. */
const struct krc_topic_settings *krc_point_settings(const struct krc_saved_point *point,
                                                    const struct krc_point_log *log);
bool krc_is_log_compacted(const struct krc_saved_point *point, const struct krc_point_log *log);

int krc_point_add_deleted(struct krc_saved_point *point, struct krc_deleted_topic topic,
                          krc_error *error) KRC_MUST_USE;
const struct krc_deleted_topic *krc_point_find_deleted(const struct krc_saved_point *point,
                                                       const char *topic);

/* Adds a doubt, which is a reason why the restore point is not proven to be consistent.  A topic
 * keeps its first doubt.  A doubt about all topics hides no other doubt, because each has its own
 * consequence: applications may repeat records, or skip them, or lack their offsets. */
enum krc_curability { KRC_LASTING, KRC_CURABLE };
void krc_point_add_doubt(struct krc_saved_point *point, enum krc_doubt_scope scope,
                         const char *topic, enum krc_curability curability, const char *format, ...)
    KRC_PRINTF(5, 6);
#define krc_point_doubt_topic(point, ...) krc_point_add_doubt(point, KRC_DOUBTS_TOPICS, __VA_ARGS__)
#define krc_point_doubt_groups(point, ...) \
    krc_point_add_doubt(point, KRC_DOUBTS_GROUPS, KRC_EVERY_TOPIC, KRC_LASTING, __VA_ARGS__)
#define krc_point_doubt(point, ...) \
    krc_point_add_doubt(point, KRC_DOUBTS_ALL, KRC_EVERY_TOPIC, KRC_LASTING, __VA_ARGS__)

static inline bool krc_point_is_doubted_whole(const struct krc_saved_point *point)
{
    return point->scope != KRC_DOUBTS_TOPICS;
}

/* Returns why the restore point is unproven in this particular topic, or NULL. */
const char *krc_point_doubt_of(const struct krc_saved_point *point, const char *topic);

static inline bool krc_point_is_proven_in(const struct krc_saved_point *point, const char *topic)
{
    return !krc_point_is_doubted_whole(point) && krc_point_doubt_of(point, topic) == NULL;
}

/* Excludes the topics that are already unproven from the proof of consistency.  Returns how many
 * partitions were newly excluded. */
size_t krc_point_exclude_unproven_topics(struct krc_saved_point *point);

/* Whether the log's `later` covers these transactions. */
bool krc_point_withholds(const struct krc_point_log *log, struct krc_later_txns txns);
bool krc_point_has_batch(const struct krc_point_log *log, const struct krc_batch_header *header);

/* Whether a whole batch begins at this byte. */
bool krc_tail_batch_at(const struct krc_buffer *tail, size_t at, struct krc_batch_header *header);

/*
 * Leaves a producer's transactional batches from an offset on out of the point.  Only the first
 * call for a producer counts.
 */
int krc_point_leave_out(struct krc_point_log *log, struct krc_later_txns later,
                        krc_error *error) KRC_MUST_USE;

/* ---- point_file.c ---------------------------------------------------------------------------- */

struct krc_point_name {
    char text[sizeof KRC_POINTS + 48];
};
/* Returns the name of a point's file.  The names sort newest first. */
struct krc_point_name krc_point_name(int64_t id);

/* Returns the id in the name of a point's file, or 0 for any other name. */
int64_t krc_point_id_of(const char *name);

/*
 * Formats a point's file.  Only the first line has the id and the time.  Free the text after an
 * error, too.
 */
int krc_point_print(const struct krc_saved_point *point, char **text,
                    krc_error *error) KRC_MUST_USE;

/*
 * Loads a point.  Returns 1, or 0 if its file does not exist.  Errors name the file.  Free the
 * point after an error, too.
 */
int krc_point_load(struct krc_saved_point *point, struct krc_storage *storage, int64_t id,
                   krc_error *error) KRC_MUST_USE;

/*
 * The part of a point to load.  From a server, only this part is downloaded, so the checksum cannot
 * be checked.  A local point is always loaded in full.
 */
enum krc_point_part {
    /* Load only the id, the time and the reasons why the restore point is unproven. */
    KRC_POINT_HEAD,
    /* Load everything except the groups' offsets, and also check the end of the file. */
    KRC_POINT_LOGS,
};
int krc_point_load_part(struct krc_saved_point *point, struct krc_storage *storage, int64_t id,
                        enum krc_point_part part, krc_error *error) KRC_MUST_USE;

/*
 * Loads KRC_POINT_LOGS for a search.  Returns 0 and leaves the point empty if its file is gone or
 * damaged, which other code reports.
 */
int krc_point_try_logs(struct krc_saved_point *point, struct krc_storage *storage, int64_t id,
                       krc_error *error) KRC_MUST_USE;

/* Like krc_point_load, but parses a text in memory, which must be NUL-terminated. */
int krc_point_parse(struct krc_saved_point *point, int64_t id, struct krc_bytes text,
                    krc_error *error) KRC_MUST_USE;

#endif
