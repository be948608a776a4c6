/*
 * Converts a batch into an item: a gap before the batch, a marker, an aborted batch, or records.
 * The code is the same for all sources; it gets source-specific facts through krc_filter_ops.
 */
#ifndef KRC_TXNFILTER_BATCH_FILTER_H
#define KRC_TXNFILTER_BATCH_FILTER_H

#include "kafka/records/unpacker.h"
#include "offsets/gaps.h"
#include "txnfilter/markers.h"
#include "base/kind.h"

/* What is at a position: a batch of records, or offsets [from, to) without records to deliver. */
struct krc_item {
    enum {
        KRC_ITEM_RECORDS,
        KRC_ITEM_PASSED,
        KRC_ITEM_END,       /* the reader has reached its end offset */
        KRC_ITEM_CAUGHT_UP, /* nothing more is visible for now */
        KRC_ITEM_OUT_OF_RANGE,
        KRC_ITEM_WAIT, /* the source has to wait for a broker */
    } type;
    int64_t from, to;
    enum krc_fate fate; /* for PASSED, why the offsets have no records to deliver */
    /* The batch of a RECORDS or PASSED item.  `batch.bytes` is NULL if the passed offsets have no
     * batch. */
    struct krc_batch_view batch;
    /* For RECORDS, the batch's records.  Ignore any records outside [from, to). */
    struct krc_records records;
    int32_t count; /* for RECORDS, the number of records in [from, to) */
    /* For RECORDS, the number of offsets that have records.  It differs from `count` in Kafka 0.7,
     * where a set of records shares one offset. */
    int64_t delivered;
    int32_t epoch; /* the leader epoch of these offsets, or -1 */
    /* If the offsets are lost because a file is missing, the position of the file's path in
     * `why`. */
    struct krc_path_span missing;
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
    item->epoch = -1;
    item->is_misjudged = false;
    item->why[0] = '\0';
}

/* The next record in [from, to); false: there are no more. */
static inline bool krc_item_next_record(struct krc_item *item, struct krc_record *record)
{
    while (krc_records_next(&item->records, record))
        if (record->offset >= item->from)
            return record->offset < item->to;
    return false;
}

enum { KRC_NOT_YET = 0, KRC_ANSWERED = 1 };

/* The operations that differ between clusters, log directories and archives.  `gap` returns
 * KRC_ANSWERED, KRC_NOT_YET or an error. */
struct krc_source;
struct krc_filter_ops {
    /* Offsets from item->from to `to` are missing: decides why, and makes the item PASSED. */
    int (*gap)(struct krc_source *source, struct krc_item *item, int64_t to, krc_error *error);

    /* read_committed: whether the transaction of this batch is committed. */
    int (*fate)(struct krc_source *source, const struct krc_batch_header *header,
                enum krc_txn_fate *fate, krc_error *error);

    /* Adds the location of the current batch to an error. */
    void (*explain)(struct krc_source *source, krc_error *error);
};

struct krc_filter {
    const struct krc_filter_ops *ops;
    struct krc_codecs *codecs;
    struct krc_unpacker *unpacker; /* NULL: no other thread decompresses */
    /* Points to krc_unpacker_open, so that only a replay links this function. */
    krc_unpack_fn *unpack;
    size_t max_decompressed_bytes;
    bool read_uncommitted, skip_corrupt;
    /* Whole batches of magic 2 are not decompressed or validated, so the item's `records` stay
     * empty. */
    bool leaves_packed;
    bool whole_batches; /* end before a batch that exceeds `until` or `records_left` */
    /* Consume only batches that have nothing to deliver.  Any other batch stays, and yields a WAIT
     * item. */
    bool only_passes;
    struct krc_sequel *sequel; /* NULL unless batches are being merged */
    int64_t records_left;      /* end after this many records; KRC_NO_END: no limit */
    /* Selects the records that count towards `records_left`.  If it is NULL, all records count. */
    const struct krc_selection *selection;
    bool (*is_selected)(const struct krc_selection *selection, const struct krc_record *record);
};

/* Leaves the batch with its source, which offers it again. */
static inline int krc_leave_batch(struct krc_item *item, bool *taken)
{
    krc_item_begin(item, item->from);
    item->type = KRC_ITEM_WAIT;
    *taken = false;
    return KRC_ANSWERED;
}

typedef int krc_classify_fn(struct krc_filter *filter, struct krc_source *source,
                            const struct krc_batch_view *batch, int64_t until,
                            struct krc_buffer *scratch, struct krc_item *item, bool *taken,
                            krc_error *error);
krc_classify_fn krc_classify_batch;

/* Stands in for krc_classify_batch, to leave each batch that cannot continue a merged one. */
struct krc_sequel {
    krc_classify_fn *classify;
};

/*
 * Classifies a batch.  On entry, `item` must be an END at the position.  Sets `*taken` if the batch
 * is consumed; otherwise call this again with the same batch.  Returns KRC_ANSWERED, KRC_NOT_YET or
 * an error.
 */
KRC_MUST_USE static inline int krc_item_of_batch(struct krc_filter *filter,
                                                 struct krc_source *source,
                                                 const struct krc_batch_view *batch, int64_t until,
                                                 struct krc_buffer *scratch, struct krc_item *item,
                                                 bool *taken, krc_error *error)
{
    krc_classify_fn *classify =
        filter->sequel == NULL ? krc_classify_batch : filter->sequel->classify;
    return classify(filter, source, batch, until, scratch, item, taken, error);
}

void krc_set_passed(struct krc_item *item, int64_t to, enum krc_fate fate);

/* Makes `item` skip the missing offsets up to `to`, as the rule says.  The item's message has the
 * form "offsets 5 to 9 `are` `where`: why". */
void krc_pass_gap(struct krc_item *item, int64_t to, const struct krc_gap_rule *rule,
                  const char *are, const char *where);

#endif
