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
#define KRC_NO_ROW INT64_MAX  /* it was given another start, and has not committed since */

/* The start of a partition's assignment, or the target of its last seek. */
struct krc_reading_origin {
    int64_t start;            /* as the application gave it: an offset, KRC_LATEST and so on */
    int64_t offset;           /* the offset that `start` resolved to; -1: not known yet */
    struct krc_uuid topic_id; /* of the topic that `offset` is in */
    int64_t rows_from_ms;     /* a row with this commit time or a later one overrides the origin */
    int64_t end;              /* the offset that `until` stood for; KRC_NO_END: not known */
    struct krc_history *unsaved;   /* resets that were uncommitted at the seek; NULL: none */
    struct krc_chosen_reset reset; /* where the resets since then have led */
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
 * Records the offset that the origin resolved to.  Call it before the position jumps, with the
 * point that the tracker has reached.  Only the first call counts.  A start at a stored offset
 * needs no origin, because that row is still there.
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
