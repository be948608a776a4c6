/*
 * The internals of a recorder, which its files share: waiting.c keeps what the replay has reported,
 * taking.c adds points that wait, and publishing.c saves them.
 */
#ifndef KRC_BACKUP_POINTS_WAITING_H
#define KRC_BACKUP_POINTS_WAITING_H

#include <pthread.h>

#include "admin/handle.h"
#include "backup/points/known_topics.h"
#include "backup/points/journals.h"
#include "backup/points/recorder.h"
#include "backup/points/catalog.h"
#include "backup/points/late_losses.h"
#include "backup/points/take.h"

/* The limit on restore points that wait for their records.  It exceeds the number that is taken
 * between two commits to a bucket. */
enum { KRC_WAITING_MAX = 256 };

struct krc_topic_pause {
    /* Until when points wait for the paused topic, by the monotonic clock; 0: the pause is over. */
    int64_t lasts_from_ms;
    char why[300];
};

/* The open transaction that holds a partition's records back.  Times are by the monotonic clock. */
struct krc_blocker {
    int64_t stable;  /* where it begins; -1: the partition is not blocked */
    int64_t seen_ms; /* when a point first saw it */
    bool is_stuck;
    int64_t
        excused_ms; /* when a young transaction last explained the wait of the partition's points */
};

struct krc_waiting_point {
    struct krc_saved_point point;
    int64_t taken_ms;
    /* The restore point lacks partitions that were created after the replay had listed its
     * partitions. */
    bool lacks_logs;
    /* For each partition of the restore point, what has happened to it since. */
    struct krc_log_since *since;
};

struct krc_recorder {
    struct krc_recorder_options options;
    krc_config *config;
    /* `admin` and `storage` are opened when needed, and closed after a failure. */
    krc_admin *admin;
    struct krc_storage *storage;
    struct krc_take_context means;
    /* Until when unproven points are not queued, and until when they are not published. */
    int64_t prefers_proven_ms, keeps_proven_ms;
    bool is_ending; /* a following backup has stopped reading */
    struct krc_waiting_point waiting[KRC_WAITING_MAX];
    size_t count;
    struct krc_point_catalog catalog;
    struct krc_confirmation confirmed;
    struct krc_known_topics known_topics;
    struct krc_watched_journals journals;
    struct krc_partition_map
        blocked; /* partitions that are or were blocked -> index in `blockers` */
    struct krc_blocker *blockers;
    size_t blocker_count;
    int64_t judges_ms; /* when they are judged again */

    pthread_mutex_t mutex; /* guards the fields below */
    struct krc_partition_map by_name;
    struct krc_partition_reports {
        /* The replay's newest report for the partition, and its last report for a deleted topic
         * with the same name. */
        struct krc_durable newest, of_deleted;
    } *reports;
    size_t report_count;
    _Atomic int64_t read_ms;
    struct krc_partition_map paused; /* topics that are or were paused -> index in `pauses` */
    struct krc_topic_pause *pauses;
    size_t pause_count;
    struct krc_partition_map given_up;
    atomic_bool was_fenced; /* another run has taken over a partition in `given_up` */
    krc_error failure;      /* set if a partition or a topic could not be added to these tables */
};

void krc_waiting_free(struct krc_waiting_point *w);
void krc_recorder_drop_oldest(struct krc_recorder *r, size_t count);

/* Returns the time until which no unproven point may replace this point. */
static inline int64_t krc_proven_lasts_until(const struct krc_recorder *r,
                                             const struct krc_waiting_point *w)
{
    return r->options.follows ? w->taken_ms + KRC_UNPROVEN_AFTER_MS : INT64_MAX;
}

/* ---- The replay's reports -------------------------------------------------------------------- */

/* Returns the replay's last report about a log.  The report's `topic` must not be used. */
struct krc_durable krc_recorder_report_of(struct krc_recorder *r, const struct krc_point_log *log);
bool krc_recorder_has_given_up(struct krc_recorder *r, const struct krc_point_log *log);

/* Whether the replay has been unable to read the topic for several attempts; if so, why. */
bool krc_recorder_is_paused(struct krc_recorder *r, const char *topic,
                            struct krc_topic_pause *pause);

/*
 * The first function tells whether the archive lacks records of a log.  The second returns the
 * point's first such log, or NULL.
 */
bool krc_recorder_lags(struct krc_recorder *r, const struct krc_point_log *log);
const struct krc_point_log *krc_recorder_lagging_log(struct krc_recorder *r,
                                                     const struct krc_saved_point *point);

/* Finds the newest of the first `count` waiting restore points that can be published, and returns
 * the number of points up to and including it. */
size_t krc_recorder_count_publishable(struct krc_recorder *r, size_t count);

/* ---- blockers.c ------------------------------------------------------------------------------ */

/* Takes note of the transactions that block a follower's new point.  Returns 1 if it has just judged
 * one of them to be young, which it does about once a minute. */
int krc_recorder_judge_blockers(struct krc_recorder *r, const struct krc_waiting_point *w,
                                krc_error *error) KRC_MUST_USE;

/* Returns NULL if the partition has never been blocked. */
struct krc_blocker *krc_recorder_blocker_of(const struct krc_recorder *r,
                                            const struct krc_point_log *log);

/* ---- compacted_logs.c ------------------------------------------------------------------------ */

/* Returns whether only the current replay knows that a partition may lack tombstones, because no
 * saved restore point has counted its offset gaps. */
bool krc_recorder_has_sole_evidence(const struct krc_recorder *r,
                                    const struct krc_waiting_point *w);

/*
 * Checks the compacted logs before a point is added.  Returns 1 if a log may lack tombstones, and
 * the next round cures that.
 */
int krc_recorder_check_compacted(struct krc_recorder *r, struct krc_waiting_point *w,
                                 krc_error *error) KRC_MUST_USE;

/* ---- Topics that are deleted under a follower: deleted_topics.c ------------------------------ */

/* Whether the waiting point at `index` lacks a log that the previous waiting point has. */
bool krc_recorder_loses_logs_at(const struct krc_recorder *r, size_t index);

/* Whether the replay is about to save more of a log that `earlier` has, and `later` lacks. */
bool krc_recorder_awaits_deleted(struct krc_recorder *r, const struct krc_saved_point *earlier,
                                 const struct krc_waiting_point *later);

/*
 * Adds a point with the records that were saved of deleted logs since the archive's newest point.
 * Call it before `next` is added.
 */
int krc_recorder_close_deleted(struct krc_recorder *r, const struct krc_saved_point *next,
                               krc_error *error) KRC_MUST_USE;

/* ---- The cluster and the archive ------------------------------------------------------------- */

/*
 * These get the cluster's handle: the first with metadata up to a second old, the second with fresh
 * metadata.
 */
int krc_recorder_open_cluster(struct krc_recorder *r, krc **handle, krc_error *error) KRC_MUST_USE;
int krc_recorder_list_anew(struct krc_recorder *r, krc **handle, krc_error *error) KRC_MUST_USE;
int krc_recorder_open_storage(struct krc_recorder *r, krc_error *error) KRC_MUST_USE;

/*
 * Closes the cluster and the storage after a failure.  Adds `doing` to the error, and returns it.
 */
int krc_recorder_close_after(struct krc_recorder *r, const char *doing, krc_error *error);

int krc_recorder_explain_topics(struct krc_recorder *r, krc *handle, struct krc_saved_point *point,
                                krc_error *error) KRC_MUST_USE;
bool krc_is_log_there(krc *handle, const struct krc_point_log *log);

#endif
