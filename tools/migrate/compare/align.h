/*
 * Pairs the records of a partition with those of its copy, in bounded memory and without I/O.
 *
 * After a difference, both sides continue at an anchor: the nearest record that they have in common.
 * The records before it are paired in the same way by fewer and fewer fields, which finds the changed
 * ones; the rest are lone.
 *
 *     NEAR       anchors are searched in a window of each side
 *     SCOUTING   the windows have none.  Both sides are read on and dropped, except for ever sparser
 *                samples, until one side has a sample of the other, or both end.  Then they are rewound
 *     CROSSING   the records up to that anchor are paired window by window.  Where windows have
 *                nothing in common, the side that is further from the anchor gives way
 */
#ifndef KRC_MIGRATE_COMPARE_ALIGN_H
#define KRC_MIGRATE_COMPARE_ALIGN_H

#include "migrate/compare/counts.h"

struct krc_digest_queue {
    struct krc_record_digest *digests;
    size_t head, end, capacity;
};

struct krc_anchor_search {
    /* Record identity -> for each side, 1 + the index of its first occurrence. */
    struct krc_tally seen;
    /* The index of each side's next record or, once the search has ended, of the record that both
     * sides have. */
    int64_t index[KRC_SIDES];
};

/* Starts zeroed, except for `window` and `counts`. */
struct krc_aligner {
    /* How many records of each side are searched at a time; at least 32. */
    size_t window;
    struct krc_counts counts;
    struct krc_digest_queue queues[KRC_SIDES];
    enum { KRC_ALIGN_NEAR, KRC_ALIGN_SCOUTING, KRC_ALIGN_CROSSING } state;
    struct krc_anchor_search scout;
    /* The offsets at which the long-range search for a common record began. */
    int64_t rewind_to[KRC_SIDES];
    /* In KRC_ALIGN_CROSSING, how many records each side has left before the common record. */
    int64_t left[KRC_SIDES];
};

static inline size_t krc_align_queued(const struct krc_aligner *aligner, enum krc_side side)
{
    return aligner->queues[side].end - aligner->queues[side].head;
}

/*
 * Appends `count` records to a side, for the caller to fill.  Memory stays bounded if the caller
 * always appends to the side with fewer queued records.
 */
int krc_align_append(struct krc_aligner *aligner, enum krc_side side, size_t count,
                     struct krc_record_digest **digests, krc_error *error) KRC_MUST_USE;

/* Pairs and counts as many queued records as possible, or all of them if both sides have ended.
 * After KRC_ALIGN_REWINDS, the caller must append both sides again from `rewind_to`. */
enum { KRC_ALIGN_WAITS, KRC_ALIGN_REWINDS };
int krc_align(struct krc_aligner *aligner, const bool ended[KRC_SIDES],
              krc_error *error) KRC_MUST_USE;

void krc_aligner_free(struct krc_aligner *aligner);

#endif
