/* An item is what a reader finds at its position: records, offsets without records, or an end. */
#ifndef KRC_TXNFILTER_ITEM_H
#define KRC_TXNFILTER_ITEM_H

#include "kafka/records/records.h"
#include "offsets/gaps.h"

enum { KRC_NOT_YET = 0, KRC_ANSWERED = 1 };

/* What is at a position: a batch of records, or offsets [from, to) without records to deliver. */
struct krc_item {
    enum {
        KRC_ITEM_RECORDS,
        KRC_ITEM_PASSED,
        KRC_ITEM_END,       /* the reader has reached its end offset */
        KRC_ITEM_CAUGHT_UP, /* nothing more is visible for now */
        KRC_ITEM_OUT_OF_RANGE,
        KRC_ITEM_WAIT,  /* the source has to wait for a broker */
        KRC_ITEM_SHOWN, /* a source shows `batch`, which the filter has not judged yet */
    } type;
    int64_t from, to;
    int64_t until;      /* for a batch that was shown, the offset at which the reader ends */
    enum krc_fate fate; /* for PASSED, why the offsets have no records to deliver */
    int control_type;   /* if the fate is KRC_CONTROL, an enum krc_control_type */
    /* The batch of a RECORDS or PASSED item.  `batch.bytes` is NULL if the passed offsets have no
     * batch. */
    struct krc_batch_view batch;
    /* For RECORDS, the batch's records.  Ignore any records outside [from, to). */
    struct krc_records records;
    int32_t count; /* for RECORDS, the number of records in [from, to) */
    /* For RECORDS, the number of offsets that have records.  It differs from `count` in Kafka 0.7,
     * where a set of records shares one offset. */
    int64_t delivered;
    int32_t epoch;            /* the leader epoch of these offsets, or -1 */
    const char *missing_file; /* the file whose absence has lost the offsets, or NULL */
    /* If `why` is the warning about an unproven gap, the flag to set once it is reported. */
    bool *was_warned;
    /* The item is a marker which shows that its transaction's records were wrongly delivered or
     * wrongly left out. */
    bool is_misjudged;
    int64_t misjudged_from; /* with `is_misjudged`, the first affected offset */
    /* Why the offsets are lost or skipped, or the transaction was misjudged.  Otherwise a note, or
     * "". */
    char why[512];
};

/* Initialises an item as an END at `position`. */
static inline void krc_item_begin(struct krc_item *item, int64_t position)
{
    item->type = KRC_ITEM_END;
    item->from = item->to = position;
    item->batch.bytes = NULL;
    item->batch.chunk = NULL;
    item->epoch = -1;
    item->is_misjudged = false;
    item->why[0] = '\0';
}

/* Ends the reader before the item's batch, which stays with its source. */
static inline void krc_item_end(struct krc_item *item)
{
    krc_item_begin(item, item->from);
}

/* Makes the item SHOWN, once its `batch` is set. */
static inline void krc_item_show(struct krc_item *item, int64_t until)
{
    item->type = KRC_ITEM_SHOWN;
    item->until = until;
}

/* The next record in [from, to); false: there are no more. */
static inline bool krc_item_next_record(struct krc_item *item, struct krc_record *record)
{
    while (krc_records_next(&item->records, record))
        if (record->offset >= item->from)
            return record->offset < item->to;
    return false;
}

static inline void krc_set_passed(struct krc_item *item, int64_t to, enum krc_fate fate)
{
    item->type = KRC_ITEM_PASSED;
    item->to = to;
    item->fate = fate;
    item->missing_file = NULL;
    item->was_warned = NULL;
}

#endif
