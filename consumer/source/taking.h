/*
 * The path of a batch from its source to a reader.  krc_fetch_item goes through its steps:
 *
 *   1. The source shows its next batch, and can show it again (`show` in source.h).
 *   2. The filter judges the batch (txnfilter/batch_filter.h).
 *   3. The reader opens the records and takes the batch (`take` in source.h), or leaves it there.
 */
#ifndef KRC_CONSUMER_SOURCE_TAKING_H
#define KRC_CONSUMER_SOURCE_TAKING_H

#include "consumer/source/source.h"

/* Both return KRC_ANSWERED, KRC_NOT_YET or an error.  `rc` is the result of judging the item. */
struct krc_taker;
typedef int krc_show_fn(struct krc_taker *taker, struct krc_item *item, krc_error *error);
typedef int krc_take_fn(struct krc_taker *taker, struct krc_item *item, int rc, krc_error *error);

/* A reader of a source.  Each of its functions may be NULL; by default it takes every batch. */
struct krc_taker {
    struct krc_source *source;
    struct krc_buffer *scratch; /* receives decompressed records */
    bool settled;               /* as for the source's `show` */
    krc_show_fn *show;          /* replaces step 1 */
    /* Replaces step 3, also for gaps, markers and errors.  It calls krc_open_judged if it needs the
     * records, and then either the source's `take` or krc_leave_batch. */
    krc_take_fn *take;
    /* Replaces krc_records_open, for example to decompress on another thread. */
    int (*open)(struct krc_taker *taker, struct krc_item *item, krc_error *error);
    void *reader; /* the state of these functions */
};

/* Gets the item at `position`.  After an error, the source has not moved past it. */
int krc_fetch_item(struct krc_taker *taker, int64_t position, struct krc_item *item,
                   krc_error *error) KRC_MUST_USE;

/* Takes every batch, but leaves the `records` of a full batch of magic 2 empty, so they are neither
 * decompressed nor validated.  With skip.corrupt.batches it opens them after all. */
KRC_MUST_USE krc_take_fn krc_take_packed;

/* Opens and counts the records of an item that was judged as RECORDS.  It may become PASSED. */
int krc_open_judged(struct krc_taker *taker, struct krc_item *item, krc_error *error) KRC_MUST_USE;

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
