/*
 * Reads one side of a partition for a review, record by record.
 */
#include "migrate/compare/review.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/bytes.h"
#include "consumer/private.h"
#include "scan/scan.h"

struct rereading {
    struct krc_review *review;
    struct krc_review_reading *reading;
    struct krc_reviewed_log log;
    struct krc_buffer scratch;
    bool has_stopped;
};

static int visit_record(struct rereading *r, krc_review_fn *visit, const struct krc_record *record,
                        krc_error *error)
{
    struct krc_reviewed_record seen = {.timestamp_ms = record->timestamp_ms,
                                       .position = r->reading->bytes};
    krc_digest_fields(&r->review->c->digester, record, &seen.digest);
    int rc = visit(r->reading->arg, &seen, error);
    r->has_stopped |= rc > 0;
    return rc;
}

static int reread_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                        krc_error *error)
{
    struct rereading *r = arg;
    struct krc_record record;
    (void)owner;
    while (!r->has_stopped && krc_next(batch, &record) == 1) {
        r->log.ends_with_gap = record.offset + 1 < batch->item.to;
        if (r->reading->committed != NULL)
            KRC_TRY(visit_record(r, r->reading->committed, &record, error));
    }
    r->log.start = krc_least(r->log.start, batch->item.from);
    r->log.records += info->records;
    r->log.has_gaps |= batch->item.delivered < batch->item.to - batch->item.from;
    r->reading->bytes += batch->item.batch.header.size;
    KRC_TRY(krc_compare_count_records(r->review->c, info->records));
    return r->has_stopped ? KRC_SCAN_ENOUGH : KRC_OK;
}

static int visit_aborted_batch(struct rereading *r, const struct krc_batch_view *batch,
                               krc_error *error)
{
    const krc *handle = r->review->c->logs[r->reading->side];
    struct krc_records records;
    struct krc_record record;
    KRC_TRY(krc_records_open(&records, batch->bytes, &batch->header, handle->codecs,
                             (size_t)handle->config->max_decompressed_bytes, &r->scratch, error));
    while (krc_records_next(&records, &record))
        KRC_TRY(visit_record(r, r->reading->aborted, &record, error));
    return KRC_OK;
}

static int reread_passed(void *arg, void *owner, const struct krc_item *item, krc_error *error)
{
    struct rereading *r = arg;
    (void)owner;
    r->log.start = krc_least(r->log.start, item->from);
    if (item->fate == KRC_ABSENT)
        r->log.has_gaps = r->log.ends_with_gap = true;
    if (item->batch.bytes == NULL)
        return KRC_OK;
    if (item->fate == KRC_ABORTED && r->reading->aborted != NULL)
        KRC_TRY(visit_aborted_batch(r, &item->batch, error));
    r->reading->bytes += item->batch.header.size;
    return KRC_OK;
}

/* The first reading has passed on the notes. */
static int reread_event(void *arg, void *owner, const struct krc_event *event, krc_error *error)
{
    const struct rereading *r = arg;
    (void)error;
    return owner != NULL && krc_event_casts_doubt(event)
               ? krc_compare_doubt(r->review->c, owner, r->reading->side, event->message)
               : KRC_OK;
}

int krc_review_read(struct krc_review *review, struct krc_review_reading *reading)
{
    static const struct krc_scan_ops ops = {reread_batch, reread_event, .passed = reread_passed};
    enum krc_side side = reading->side;
    struct krc_comparison *row = &review->compared->row;
    struct rereading r = {.review = review, .reading = reading};
    struct krc_scan scan = {review->c->logs[side], &ops, .arg = &r};
    if (krc_compared_offsets(review->compared, side) == 0)
        return KRC_OK;
    r.log.start = krc_greatest(review->compared->logs[side].last_stable_offset, 0);
    int rc =
        krc_scan_once(&scan, krc_compared_topic(row, side), row->partition, KRC_EARLIEST,
                      krc_compared_until(&review->compared->logs[side]), row, review->c->error);
    krc_buffer_free(&r.scratch);
    if (rc < 0 || r.has_stopped)
        return krc_on_side(side, rc, review->c->error);
    review->changes += r.log.records != review->logs[side].records;
    review->logs[side] = r.log;
    return KRC_OK;
}

int krc_review_refuse(struct krc_review *review, const char *format, ...)
{
    struct krc_comparison *row = &review->compared->row;
    char text[512];
    va_list args;
    if (row->not_excused != NULL)
        return KRC_OK;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return krc_arena_keep(&review->c->result->texts, &row->not_excused, text, review->c->error);
}
