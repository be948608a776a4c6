/*
 * Remembers where a partition began, so that it can return there when the application's database
 * has rolled back all commits since.
 *
 * krc installs no hook on the application's connection, so it never sees a transaction end.  After a
 * rollback it reads the partition's row again, and the row's commit time shows whether the row was
 * written before or after the last seek.
 */
#ifndef KRC_CONSUMER_ORIGIN_H
#define KRC_CONSUMER_ORIGIN_H

#include "consumer/source/history.h"

/* Values of `rows_from_ms`. */
#define KRC_ANY_ROW INT64_MIN /* the partition was told to start at its stored offset */
#define KRC_NO_ROW INT64_MAX  /* the partition has another start, and no commit since */

/* The start of a partition's assignment, or the target of its last seek. */
struct krc_reading_origin {
    int64_t start;            /* as the application gave it: an offset, KRC_LATEST and so on */
    int64_t offset;           /* the offset that `start` resolved to; -1: not known yet */
    struct krc_uuid topic_id; /* the id of the topic that `offset` belongs to */
    /* After a rollback, a stored offset with this commit time or a later one is used instead of
     * `offset`. */
    int64_t rows_from_ms;
    int64_t end;                 /* the offset that `until` resolved to, or KRC_NO_END if unknown */
    struct krc_history *unsaved; /* resets that were uncommitted at the seek; NULL: none */
    /* The offsets that auto.offset.reset has chosen since the assignment or seek. */
    struct krc_chosen_reset reset;
};

static inline struct krc_reading_origin krc_origin_at(int64_t start)
{
    return (struct krc_reading_origin){.start = start,
                                       .offset = -1,
                                       .rows_from_ms =
                                           start == KRC_STORED ? KRC_ANY_ROW : KRC_NO_ROW,
                                       .end = KRC_NO_END};
}

static inline void krc_origin_free(struct krc_reading_origin *origin)
{
    if (origin->unsaved != NULL)
        krc_history_free(origin->unsaved);
    free(origin->unsaved);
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

#endif
