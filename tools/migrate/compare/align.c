/*
 * Pairs the records of a partition with the records of its copy. align.h describes the states.
 */
#include "migrate/compare/align.h"

#include <stdlib.h>

#include "base/bytes.h"

enum { CONTINUES = KRC_ALIGN_REWINDS + 1 };

/* The fields by which records are paired, in this order. */
static const unsigned levels[] = {KRC_BY_ALL, KRC_BY_KEY | KRC_BY_VALUE | KRC_BY_TIME,
                                  KRC_BY_KEY | KRC_BY_VALUE, KRC_BY_KEY | KRC_BY_TIME,
                                  KRC_BY_VALUE | KRC_BY_TIME};
enum { LEVELS = sizeof levels / sizeof *levels };

/* ---- Queues ---------------------------------------------------------------------------------- */

int krc_align_append(struct krc_aligner *a, enum krc_side side, size_t count,
                     struct krc_record_digest **digests, krc_error *error)
{
    struct krc_digest_queue *q = &a->queues[side];
    size_t queued = krc_align_queued(a, side);
    if (q->head > queued) {
        memcpy(q->digests, q->digests + q->head, queued * sizeof *q->digests);
        q->head = 0;
        q->end = queued;
    }
    if (q->end + count >= q->capacity) {
        size_t capacity = 2 * q->end + count + 1;
        void *larger = capacity > SIZE_MAX / sizeof *q->digests
                           ? NULL
                           : realloc(q->digests, capacity * sizeof *q->digests);
        if (larger == NULL)
            return krc_fail_nomem(error, capacity * sizeof *q->digests);
        q->digests = larger;
        q->capacity = capacity;
    }
    *digests = q->digests + q->end;
    q->end += count;
    return KRC_OK;
}

void krc_aligner_free(struct krc_aligner *a)
{
    free(a->queues[KRC_ORIGINAL].digests);
    free(a->queues[KRC_COPY].digests);
    krc_tally_clear(&a->scout.seen);
    krc_tally_clear(&a->counts.lone);
    free(a->counts.ranges);
    a->counts.ranges = NULL;
    a->counts.range_count = 0;
}

static const struct krc_record_digest *head_of(const struct krc_aligner *a, enum krc_side side)
{
    return &a->queues[side].digests[a->queues[side].head];
}

/* The first records of both queues, up to these indexes. */
struct stretch {
    size_t end[KRC_SIDES];
};

static struct stretch stretch_of(const struct krc_aligner *a, const int64_t counts[KRC_SIDES])
{
    struct stretch s;
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        s.end[side] = a->queues[side].head + (size_t)krc_least(counts[side], (int64_t)a->window);
    return s;
}

static int64_t length_of(const struct krc_aligner *a, struct stretch s, enum krc_side side)
{
    return (int64_t)(s.end[side] - a->queues[side].head);
}

static int take_lone(struct krc_aligner *a, enum krc_side side, int64_t count, krc_error *error)
{
    for (; count > 0; count--, a->queues[side].head++)
        KRC_TRY(krc_count_lone(&a->counts, side, head_of(a, side), error));
    return KRC_OK;
}

/* ---- Anchors --------------------------------------------------------------------------------- */

/* Takes a side's next record.  1: it is the anchor. */
static int visit(struct krc_anchor_search *search, enum krc_side side, uint64_t identity,
                 bool keeps, krc_error *error)
{
    int64_t *first = krc_tally_find(&search->seen, identity);
    if (first != NULL && first[!side] > 0) {
        search->index[!side] = first[!side] - 1;
        return 1;
    }
    search->index[side]++;
    if (first != NULL || !keeps)
        return 0;
    KRC_TRY(krc_tally_add(&search->seen, identity, &first, error));
    first[side] = search->index[side];
    return 0;
}

/* 1: `before` ends at the anchor; 0: there is none.  The cost is that of the distance. */
static int find_anchor(const struct krc_aligner *a, struct stretch s, unsigned fields,
                       struct stretch *before, krc_error *error)
{
    struct krc_anchor_search search = {0};
    const int64_t length[] = {length_of(a, s, KRC_ORIGINAL), length_of(a, s, KRC_COPY)};
    int rc = 0;
    for (int64_t i = 0; rc == 0 && (i < length[KRC_ORIGINAL] || i < length[KRC_COPY]); i++)
        for (enum krc_side side = 0; rc == 0 && side < KRC_SIDES; side++)
            if (i < length[side])
                rc = visit(&search, side, krc_digest_identity(head_of(a, side) + i, fields),
                           i < length[!side], error);
    krc_tally_clear(&search.seen);
    *before = stretch_of(a, search.index);
    return rc;
}

static int take_all(struct krc_aligner *a, struct stretch s, int level, krc_error *error);

/* Takes a stretch up to its last anchor of this level.  1: it has one. */
static int take_anchored(struct krc_aligner *a, struct stretch s, int level, krc_error *error)
{
    int has_anchor = 0;
    while (length_of(a, s, KRC_ORIGINAL) > 0 && length_of(a, s, KRC_COPY) > 0) {
        if (krc_digest_differences(head_of(a, KRC_ORIGINAL), head_of(a, KRC_COPY)) &
            levels[level]) {
            struct stretch before;
            int rc = find_anchor(a, s, levels[level], &before, error);
            if (rc <= 0)
                return rc < 0 ? rc : has_anchor;
            KRC_TRY(take_all(a, before, level + 1, error));
        }
        krc_count_pair(&a->counts, head_of(a, KRC_ORIGINAL), head_of(a, KRC_COPY));
        a->queues[KRC_ORIGINAL].head++;
        a->queues[KRC_COPY].head++;
        has_anchor = 1;
    }
    return has_anchor;
}

static int take_all(struct krc_aligner *a, struct stretch s, int level, krc_error *error)
{
    for (; level < LEVELS; level++)
        KRC_TRY(take_anchored(a, s, level, error));
    KRC_TRY(take_lone(a, KRC_ORIGINAL, length_of(a, s, KRC_ORIGINAL), error));
    return take_lone(a, KRC_COPY, length_of(a, s, KRC_COPY), error);
}

/* ---- Near ------------------------------------------------------------------------------------ */

/* All records of a good copy pass only here. */
static void take_equal(struct krc_aligner *a)
{
    size_t here = krc_align_queued(a, KRC_ORIGINAL), there = krc_align_queued(a, KRC_COPY);
    size_t count = 0, both = here < there ? here : there;
    if (both == 0)
        return;
    const struct krc_record_digest *x = head_of(a, KRC_ORIGINAL), *y = head_of(a, KRC_COPY);
    while (count < both &&
           memcmp(&x[count], &y[count], offsetof(struct krc_record_digest, offset)) == 0)
        count++;
    if (count > 0)
        krc_count_equal(&a->counts, x, count);
    a->queues[KRC_ORIGINAL].head += count;
    a->queues[KRC_COPY].head += count;
}

static int step_near(struct krc_aligner *a, const bool ended[KRC_SIDES], krc_error *error)
{
    take_equal(a);
    const int64_t queued[] = {(int64_t)krc_align_queued(a, KRC_ORIGINAL),
                              (int64_t)krc_align_queued(a, KRC_COPY)};
    bool is_last = true;
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        if (ended[side] && queued[side] == 0)
            return take_lone(a, !side, queued[!side], error);
    for (enum krc_side side = 0; side < KRC_SIDES; side++) {
        if (!ended[side] && queued[side] <= (int64_t)a->window)
            return KRC_ALIGN_WAITS;
        is_last &= queued[side] <= (int64_t)a->window;
    }
    if (is_last)
        return take_all(a, stretch_of(a, queued), 0, error);
    int has_anchor = take_anchored(a, stretch_of(a, queued), 0, error);
    KRC_TRY(has_anchor);
    if (!has_anchor) {
        a->state = KRC_ALIGN_SCOUTING;
        a->rewind_to[KRC_ORIGINAL] = head_of(a, KRC_ORIGINAL)->offset;
        a->rewind_to[KRC_COPY] = head_of(a, KRC_COPY)->offset;
    }
    return CONTINUES;
}

/* ---- Far ------------------------------------------------------------------------------------- */

/* Each doubling of the distance adds a 32nd of a window. */
static bool is_sample(const struct krc_aligner *a, int64_t index)
{
    return index == 0 || index >> __builtin_ctzll((uint64_t)index) < (int64_t)a->window / 16;
}

static int end_scouting(struct krc_aligner *a)
{
    for (enum krc_side side = 0; side < KRC_SIDES; side++) {
        a->left[side] = a->scout.index[side];
        a->scout.index[side] = 0;
        a->queues[side].head = a->queues[side].end = 0;
    }
    krc_tally_clear(&a->scout.seen);
    a->state = KRC_ALIGN_CROSSING;
    return KRC_ALIGN_REWINDS;
}

static int step_scouting(struct krc_aligner *a, const bool ended[KRC_SIDES], krc_error *error)
{
    const int64_t *index = a->scout.index;
    enum krc_side side = index[KRC_COPY] < index[KRC_ORIGINAL] ? KRC_COPY : KRC_ORIGINAL;
    if (ended[side] && krc_align_queued(a, side) == 0)
        side = !side;
    if (krc_align_queued(a, side) == 0)
        return ended[side] ? end_scouting(a) : KRC_ALIGN_WAITS;
    int is_anchor = visit(&a->scout, side, krc_digest_identity(head_of(a, side), KRC_BY_ALL),
                          is_sample(a, index[side]), error);
    KRC_TRY(is_anchor);
    a->queues[side].head++;
    return is_anchor ? end_scouting(a) : CONTINUES;
}

/* Takes some of the windows, of which at least one ends before the anchor. */
static int cross_windows(struct krc_aligner *a, struct stretch s, krc_error *error)
{
    enum krc_side further = a->left[KRC_COPY] > a->left[KRC_ORIGINAL] ? KRC_COPY : KRC_ORIGINAL;
    int rc = 0;
    for (int level = 0; rc == 0 && level < LEVELS; level++)
        rc = take_anchored(a, s, level, error);
    return rc != 0 ? rc : take_lone(a, further, (int64_t)a->window / 2, error);
}

static int step_crossing(struct krc_aligner *a, const bool ended[KRC_SIDES], krc_error *error)
{
    int64_t queued[KRC_SIDES], window = (int64_t)a->window;
    for (enum krc_side side = 0; side < KRC_SIDES; side++) {
        queued[side] = (int64_t)krc_align_queued(a, side);
        if (ended[side]) /* it may have been compacted since the scouting */
            a->left[side] = krc_least(a->left[side], queued[side]);
        if (queued[side] < krc_least(a->left[side], window))
            return KRC_ALIGN_WAITS;
    }
    if (a->left[KRC_ORIGINAL] <= window && a->left[KRC_COPY] <= window) {
        a->state = KRC_ALIGN_NEAR;
        KRC_TRY(take_all(a, stretch_of(a, a->left), 0, error));
        return CONTINUES;
    }
    KRC_TRY(cross_windows(a, stretch_of(a, a->left), error));
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        a->left[side] -= queued[side] - (int64_t)krc_align_queued(a, side);
    return CONTINUES;
}

int krc_align(struct krc_aligner *a, const bool ended[KRC_SIDES], krc_error *error)
{
    int rc = CONTINUES;
    while (rc == CONTINUES)
        switch (a->state) {
        case KRC_ALIGN_NEAR:
            rc = step_near(a, ended, error);
            break;
        case KRC_ALIGN_SCOUTING:
            rc = step_scouting(a, ended, error);
            break;
        case KRC_ALIGN_CROSSING:
            rc = step_crossing(a, ended, error);
            break;
        }
    return rc;
}
