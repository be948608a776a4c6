/*
 * The path of a batch from its source to a reader has four steps:
 *
 *   1. The source shows its next batch, and can show it again (`show` in source.h).
 *   2. The filter judges the batch (txnfilter/batch_filter.h).
 *   3. The reader decides whether it wants the batch, and opens its records.
 *   4. The reader takes the batch from the source (`take` in source.h), or leaves it there.
 *
 * krc_fetch_item is the plain way through these steps.  A reader with other wishes, such as a merge
 * or a replay, puts the steps together in a taker of its own.
 */
#ifndef KRC_CONSUMER_SOURCE_TAKING_H
#define KRC_CONSUMER_SOURCE_TAKING_H

#include "consumer/source/source.h"

/*
 * Gets the item at `position`, and takes every batch.  `settled` is as for `show`.  Records are
 * decompressed to `scratch`.  After KRC_E_CORRUPT, KRC_E_TOO_LARGE or KRC_E_IO the position stays.
 */
int krc_fetch_item(struct krc_source *source, int64_t position, bool settled,
                   struct krc_buffer *scratch, struct krc_item *item,
                   krc_error *error) KRC_MUST_USE;

struct krc_taker;
typedef int krc_fetch_fn(struct krc_taker *taker, struct krc_source *source, int64_t position,
                         bool settled, struct krc_buffer *scratch, struct krc_item *item,
                         krc_error *error);

/* A reader's own way to take batches.  It is the first member of a struct with the reader's state. */
struct krc_taker {
    krc_fetch_fn *fetch; /* stands in for krc_fetch_item */

    /* Opens `item->records`.  If it is NULL, the calling thread decompresses them. */
    int (*open)(struct krc_taker *taker, struct krc_source *source, struct krc_buffer *scratch,
                struct krc_item *item, krc_error *error);
};

/*
 * Like krc_fetch_item, but it leaves the `records` of a full batch of magic 2 empty, so they are
 * neither decompressed nor validated.  With skip.corrupt.batches it opens them after all.  In this
 * function and the next two, `taker` may be NULL.
 */
KRC_MUST_USE krc_fetch_fn krc_fetch_packed;

/* Lets the filter judge a SHOWN item. */
int krc_judge_shown(struct krc_taker *taker, struct krc_source *source, struct krc_buffer *scratch,
                    struct krc_item *item, krc_error *error) KRC_MUST_USE;

/* Opens and counts the records of an item that was judged as RECORDS.  It may become PASSED. */
int krc_open_judged(struct krc_taker *taker, struct krc_source *source, struct krc_buffer *scratch,
                    struct krc_item *item, krc_error *error) KRC_MUST_USE;

/* Counts the open records in [from, to).  If there are none, the item becomes PASSED. */
void krc_count_item(struct krc_item *item);

/* Leaves the batch with its source, which will show it again, and makes the item a WAIT. */
static inline int krc_leave_batch(struct krc_item *item)
{
    krc_item_begin(item, item->from);
    item->type = KRC_ITEM_WAIT;
    return KRC_ANSWERED;
}

#endif
