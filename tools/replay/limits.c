/* Takes a replay's batches, as far as --max-records, the range and the output's format allow. */
#include "base/bytes.h"
#include "replay/bounds.h"
#include "replay/run.h"

int krc_open_in_parallel(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    const struct krc_partition_writer *w = taker->reader;
    return krc_unpacker_open(w->unpacker, &item->records, &item->batch, taker->scratch, error);
}

/* Returns the offset after the next `count` selected records, or INT64_MAX if the item has fewer. */
static int64_t end_of_records(const struct krc_partition_writer *w, const struct krc_item *item,
                              int64_t count)
{
    const struct krc_output *out = &w->run->output;
    struct krc_records records = item->records;
    struct krc_record record = {.offset = item->from};
    krc_error ignored; /* the sink meets it, too */
    while (count > 0 && krc_records_next(&records, &record))
        count -= record.offset >= item->from &&
                 krc_select_record(out->selection, out->decoder, &w->place, &record, true,
                                   &ignored) == 1;
    return count > 0 ? INT64_MAX : record.offset + 1;
}

/* Counts the item's records against the limit, and cuts the item where the limit is reached. */
static void apply_limit(struct krc_partition_writer *w, struct krc_item *item)
{
    const struct krc_output *output = &w->run->output;
    if (item->count > w->records_left && output->kind.format->whole_batches) {
        krc_item_end(item);
        w->records_left = 0;
        return;
    }
    if (item->count > w->records_left) {
        item->to = krc_least(item->to, end_of_records(w, item, w->records_left));
        krc_count_item(item);
    }
    w->records_left -= item->count;
}

/* A reader of whole batches ends before a batch that has its end offset inside. */
static bool ends_before(const struct krc_partition_writer *w, const struct krc_item *item)
{
    return w->run->output.kind.format->whole_batches &&
           item->batch.header.last_offset >= item->until;
}

int krc_show_within_limits(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    struct krc_partition_writer *w = taker->reader;
    struct krc_source *source = taker->source;
    const struct krc_batch_header *header = &item->batch.header;
    w->before = krc_tracker_point(&w->tracker);
    source->is_sated = w->records_left <= 0;
    int rc = source->ops->show(source, taker->settled, item, error);
    if (item->type != KRC_ITEM_SHOWN) {
        if (item->type == KRC_ITEM_OUT_OF_RANGE && krc_writer_is_past_range(w))
            krc_item_end(item);
        return rc;
    }
    if (header->magic == KRC_MAGIC_07 && w->run->output.kind.format->whole_batches)
        rc = krc_fail(error, KRC_E_UNSUPPORTED,
                      "several records of Kafka 0.7 share offset %lld, which a log segment "
                      "cannot represent: use another format",
                      (long long)header->base_offset);
    else if (!ends_before(w, item) || header->base_offset > item->from) /* a gap may come first */
        return rc;
    krc_item_end(item);
    return source->ops->take(source, item, rc, error);
}

int krc_take_within_limits(struct krc_taker *taker, struct krc_item *item, int rc, krc_error *error)
{
    if (item->type == KRC_ITEM_RECORDS && ends_before(taker->reader, item))
        krc_item_end(item);
    if (item->type == KRC_ITEM_RECORDS)
        rc = krc_open_judged(taker, item, error);
    if (rc > 0 && item->type == KRC_ITEM_RECORDS)
        apply_limit(taker->reader, item);
    return taker->source->ops->take(taker->source, item, rc, error);
}
