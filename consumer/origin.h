/*
 * Remembers where a partition began, and where its seeks have led, so that it can return there when
 * the application's database has rolled back the commits since.
 *
 * krc does not see which of the application's transactions and savepoints commit.  After a rollback it
 * reads the partition's row again, and the row's commit time shows after which seek the row was
 * written.
 */
#ifndef KRC_CONSUMER_ORIGIN_H
#define KRC_CONSUMER_ORIGIN_H

#include "consumer/source/history.h"
#include "offsets/finished.h"

/* Values of `rows_from_ms`. */
#define KRC_ANY_ROW INT64_MIN /* the partition was told to start at its stored offset */
#define KRC_NO_ROW INT64_MAX  /* the partition has another start, and no commit since */

struct krc_assigned_partition;

/* The start of a partition's assignment, or the target of a seek. */
struct krc_reading_origin {
    int64_t start;            /* as the application gave it: an offset, KRC_LATEST and so on */
    int64_t offset;           /* the offset that `start` resolved to; -1: not known yet */
    struct krc_uuid topic_id; /* the id of the topic that `offset` belongs to */
    /* After a rollback, a stored offset with this commit time or a later one is used instead of
     * `offset`. */
    int64_t rows_from_ms;
    bool follows_row; /* there was a seek to KRC_STORED since, so an older row is used, too */
    int64_t end;      /* the offset that `until` resolved to, or KRC_NO_END if unknown */
    struct krc_history *unsaved; /* resets that were uncommitted at the seek; NULL: none */
    /* The target of a krc_seek_checkpoint, and the function that opens the partition there; or NULL. */
    struct krc_sought_checkpoint *sought;
    int (*open_sought)(struct krc_assigned_partition *assigned, krc_error *error);
    /* The offsets that auto.offset.reset has chosen since the assignment or seek. */
    struct krc_chosen_reset reset;
    /* These two are set by the next seek or rollback: the records that were finished until then, and
     * those that were only delivered. */
    struct krc_finished finished;
    struct krc_interval unfinished;
    bool is_rolled_back; /* krc_rollback was called, and the row was not read since */
    /* With an attached database, the origin before this seek, while the seek can still be undone. */
    struct krc_reading_origin *earlier;
};

static inline struct krc_reading_origin krc_origin_at(int64_t start)
{
    return (struct krc_reading_origin){.start = start,
                                       .offset = -1,
                                       .rows_from_ms =
                                           start == KRC_STORED ? KRC_ANY_ROW : KRC_NO_ROW,
                                       .end = KRC_NO_END};
}

static inline void krc_origin_free_parts(struct krc_reading_origin *origin)
{
    if (origin->unsaved != NULL)
        krc_history_free(origin->unsaved);
    free(origin->unsaved);
    free(origin->sought);
}

/* Makes the seek to this origin final. */
static inline void krc_origin_forget_earlier(struct krc_reading_origin *origin)
{
    for (struct krc_reading_origin *earlier; (earlier = origin->earlier) != NULL; free(earlier)) {
        origin->earlier = earlier->earlier;
        krc_origin_free_parts(earlier);
    }
}

static inline void krc_origin_free(struct krc_reading_origin *origin)
{
    krc_origin_forget_earlier(origin);
    krc_origin_free_parts(origin);
}

/* Returns whether the stored offset was committed since this assignment or seek, or continues it. */
static inline bool krc_origin_has_row(const struct krc_reading_origin *origin,
                                      const struct krc_history *stored)
{
    return stored->stored_offset >= 0 && stored->stored_ms >= origin->rows_from_ms;
}

/* Makes final all seeks that came before a stored offset, which must be known to be durable. */
static inline void krc_origin_settle(struct krc_reading_origin *origin,
                                     const struct krc_history *stored)
{
    while (origin->earlier != NULL && !krc_origin_has_row(origin, stored))
        origin = origin->earlier;
    krc_origin_forget_earlier(origin);
}

/*
 * Records the offset at which the partition's assignment or last seek began.  Call it before the
 * position moves, with the point that the tracker has reached.  Only the first call counts.
 * Nothing needs to be recorded for a start at a stored offset, because its row survives a rollback.
 */
static inline void krc_origin_locate(struct krc_reading_origin *origin,
                                     const struct krc_tracker *tracker,
                                     const struct krc_commit_position *reached)
{
    if (origin->offset >= 0 || tracker->stored.found)
        return;
    origin->offset = reached->account.from;
    origin->topic_id = reached->topic_id;
}

/* ---- origin.c ------------------------------------------------------------------------------- */

/* Replaces the origin with the target of a seek, and keeps the old one as its `earlier`. */
int krc_origin_push(struct krc_reading_origin *origin, int64_t target,
                    krc_error *error) KRC_MUST_USE;

/*
 * Undoes the first seek that passes finished records which the stored offset does not cover, and all
 * later seeks.  `stored` must be durable.  Returns whether it has undone any seek.
 */
bool krc_origin_undo_seeks(struct krc_reading_origin *origin, const struct krc_history *stored);

/* After that: returns the delivered but unfinished records that the remaining seeks pass. */
struct krc_interval krc_origin_passed(const struct krc_reading_origin *origin,
                                      const struct krc_history *stored);

#endif
