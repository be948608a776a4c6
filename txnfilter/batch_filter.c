/*
 * Classifies a batch.  It checks for a gap before the batch, then for a marker, and then for an
 * aborted transaction.
 */
#include "txnfilter/batch_filter.h"

#include <stdio.h>

#include "base/bytes.h"

void krc_set_passed(struct krc_item *item, int64_t to, enum krc_fate fate)
{
    item->type = KRC_ITEM_PASSED;
    item->to = to;
    item->fate = fate;
    item->missing.length = 0;
    item->was_warned = NULL;
}

void krc_pass_gap(struct krc_item *item, int64_t to, const struct krc_gap_rule *rule,
                  const char *are, const char *where)
{
    krc_set_passed(item, to, krc_gap_fate(rule->verdict));
    if (rule->why != NULL)
        snprintf(item->why, sizeof item->why, "offsets %lld to %lld %s %.200s: %s",
                 (long long)item->from, (long long)to - 1, are, where, rule->why);
}

/* Handles a batch that cannot be decoded: skips it if corruption may be skipped, or fails. */
static int pass_broken(struct krc_filter *f, struct krc_source *s, struct krc_item *item,
                       int64_t to, int rc, krc_error *error)
{
    f->ops->explain(s, error);
    if (rc != KRC_E_CORRUPT || !f->skip_corrupt)
        return rc;
    krc_set_passed(item, to, KRC_SKIPPED);
    snprintf(item->why, sizeof item->why, "%.500s", error->message);
    return KRC_ANSWERED;
}

/* Sets the item's type: PASSED for a marker or an aborted batch, and RECORDS for a batch to
 * deliver. */
static int filter(struct krc_filter *f, struct krc_source *s, struct krc_item *item, int64_t to,
                  krc_error *error)
{
    const struct krc_batch_header *h = &item->batch.header;
    enum krc_txn_fate fate;
    int type;
    item->type = KRC_ITEM_RECORDS;
    if (h->control) {
        int rc = krc_batch_control_type(item->batch.bytes, h, &type, error);
        if (rc < 0)
            return pass_broken(f, s, item, to, rc, error);
        krc_set_passed(item, to, KRC_CONTROL);
        return KRC_ANSWERED;
    }
    if (f->read_uncommitted || !h->transactional)
        return KRC_ANSWERED;
    KRC_TRY(f->ops->fate(s, h, &fate, error));
    switch (fate) {
    case KRC_TXN_COMMITTED:
        return KRC_ANSWERED;
    case KRC_TXN_ABORTED:
        krc_set_passed(item, to, KRC_ABORTED);
        return KRC_ANSWERED;
    case KRC_TXN_UNDECIDED:
        item->type = KRC_ITEM_END;
        return KRC_ANSWERED;
    case KRC_TXN_UNKNOWN:
        break;
    }
    krc_set_passed(item, to, KRC_SKIPPED);
    snprintf(item->why, sizeof item->why,
             "offsets %lld to %lld belong to a transaction of producer %lld whose outcome is "
             "unknown: the log before its next marker is corrupt or incomplete",
             (long long)item->from, (long long)to - 1, (long long)h->producer_id);
    return KRC_ANSWERED;
}

/*
 * Opens the records of a batch.  For a compressed batch of magic 0 or 1, the first offset is known
 * only afterwards.
 */
static inline int open_records(struct krc_filter *f, const struct krc_batch_view *batch,
                               struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    if (f->unpacker != NULL)
        return f->unpack(f->unpacker, &item->records, batch, scratch, error);
    return krc_records_open(&item->records, batch->bytes, &batch->header, f->codecs,
                            f->max_decompressed_bytes, scratch, error);
}

static bool is_wrapper(const struct krc_batch_header *h)
{
    return (h->magic == 0 || h->magic == 1) && h->codec != KRC_NONE;
}

/*
 * Returns the offset after the next `records_left` selected records from item->from on, or
 * INT64_MAX if the batch has fewer.
 */
static int64_t end_of_records(const struct krc_filter *f, const struct krc_item *item)
{
    int64_t count = f->records_left;
    struct krc_records records = item->records;
    struct krc_record record = {.offset = item->from};
    while (count > 0 && krc_records_next(&records, &record))
        count -= record.offset >= item->from &&
                 (f->selection == NULL || f->is_selected(f->selection, &record));
    return count > 0 ? INT64_MAX : record.offset + 1;
}

static void hand_out(struct krc_filter *f, struct krc_item *item, int64_t to)
{
    bool is_whole = item->from <= item->records.first_offset && to > item->records.last_offset;
    item->count =
        is_whole ? item->records.count : krc_records_count_between(&item->records, item->from, to);
    if (item->count > f->records_left) {
        if (f->whole_batches) {
            item->type = KRC_ITEM_END;
            item->to = item->from;
            item->batch.bytes = NULL; /* the batch is not used */
            f->records_left = 0;
            return;
        }
        to = krc_least(to, end_of_records(f, item));
        item->count = krc_records_count_between(&item->records, item->from, to);
    }
    f->records_left -= item->count;
    item->delivered = item->batch.header.magic == KRC_MAGIC_07 ? item->count > 0 : item->count;
    item->to = to;
    if (item->count == 0)
        krc_set_passed(item, to, KRC_ABSENT);
}

int krc_classify_batch(struct krc_filter *f, struct krc_source *s,
                       const struct krc_batch_view *batch, int64_t until,
                       struct krc_buffer *scratch, struct krc_item *item, bool *taken,
                       krc_error *error)
{
    const struct krc_batch_header *h = &batch->header;
    int64_t base = h->base_offset, to = krc_least(h->last_offset + 1, until);
    bool opened = is_wrapper(h);
    int rc;
    if (opened) {
        rc = open_records(f, batch, scratch, item, error);
        if (rc < 0) {
            rc = pass_broken(f, s, item, to, rc, error);
            *taken = rc >= 0;
            return rc;
        }
        base = to; /* a wrapper of magic 0 may end after its records: the rest is a gap */
        if (item->records.last_offset >= item->from) {
            base = item->records.first_offset;
            to = krc_least(item->records.last_offset + 1, until);
        }
    }
    item->epoch = h->leader_epoch; /* a gap before the batch gets the batch's epoch, too */
    if (base > item->from)
        return f->ops->gap(s, item, krc_least(base, until), error);
    if (f->whole_batches && h->last_offset >= until)
        return KRC_ANSWERED; /* the item stays END, because the end offset is inside the batch */
    item->batch = *batch;
    *taken = true;
    rc = filter(f, s, item, to, error);
    if (f->only_passes && (rc < 0 || item->type != KRC_ITEM_PASSED))
        return krc_leave_batch(item, taken);
    if (rc < 0 || item->type != KRC_ITEM_RECORDS)
        return rc;
    if (f->leaves_packed && h->magic == 2 && base == item->from && h->count == to - base &&
        to > h->last_offset) {
        item->records.count = item->records.left = 0;
        item->delivered = item->count = h->count;
        item->to = to;
        return KRC_ANSWERED;
    }
    rc = opened ? KRC_OK : open_records(f, batch, scratch, item, error);
    if (rc < 0)
        return pass_broken(f, s, item, to, rc, error);
    hand_out(f, item, to);
    return KRC_ANSWERED;
}
