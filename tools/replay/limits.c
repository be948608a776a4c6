/* Takes a replay's batches, as far as --max-records and the output's format allow. */
#include "base/bytes.h"
#include "replay/partition.h"
#include "replay/run.h"

int krc_open_in_parallel(struct krc_taker *taker, struct krc_source *source,
                         struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    const struct krc_writer_taker *t = (struct krc_writer_taker *)taker;
    (void)source;
    return krc_unpacker_open(t->writer->unpacker, &item->records, &item->batch, scratch, error);
}

/* Returns the offset after the next `count` selected records, or INT64_MAX if the item has fewer. */
static int64_t end_of_records(const struct krc_item *item, int64_t count,
                              const struct krc_selection *selection)
{
    struct krc_records records = item->records;
    struct krc_record record = {.offset = item->from};
    while (count > 0 && krc_records_next(&records, &record))
        count -= record.offset >= item->from &&
                 (selection == NULL || krc_is_selected(selection, &record));
    return count > 0 ? INT64_MAX : record.offset + 1;
}

/* Counts the item's records against the limit, and cuts the item where the limit is reached. */
static void apply_limit(struct krc_writer_taker *t, struct krc_item *item)
{
    const struct krc_output *output = &t->writer->run->output;
    if (item->count > t->records_left && output->kind.format->whole_batches) {
        krc_item_begin(item, item->from);
        t->records_left = 0;
        return;
    }
    if (item->count > t->records_left) {
        item->to = krc_least(item->to, end_of_records(item, t->records_left, output->selection));
        krc_count_item(item);
    }
    t->records_left -= item->count;
}

/* A reader of whole batches ends before a batch that has its end offset inside. */
static int judge_whole(struct krc_taker *taker, struct krc_source *source,
                       struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    const struct krc_batch_header *header = &item->batch.header;
    bool is_cut = header->last_offset >= item->until;
    int rc = KRC_ANSWERED;
    if (header->magic == KRC_MAGIC_07)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "several records of Kafka 0.7 share offset %lld, which a log segment "
                        "cannot represent: use another format",
                        (long long)header->base_offset);
    if (!is_cut || header->base_offset > item->from) /* a gap may come first */
        rc = krc_judge_shown(taker, source, scratch, item, error);
    if (is_cut && rc > 0 && (item->type == KRC_ITEM_SHOWN || item->type == KRC_ITEM_RECORDS))
        krc_item_begin(item, item->from);
    return rc;
}

int krc_fetch_within_limits(struct krc_taker *taker, struct krc_source *source, int64_t position,
                            bool settled, struct krc_buffer *scratch, struct krc_item *item,
                            krc_error *error)
{
    struct krc_writer_taker *t = (struct krc_writer_taker *)taker;
    source->is_sated = t->records_left <= 0;
    int rc = source->ops->show(source, position, settled, item, error);
    if (rc <= 0 || item->type != KRC_ITEM_SHOWN)
        return rc;
    rc = t->writer->run->output.kind.format->whole_batches
             ? judge_whole(taker, source, scratch, item, error)
             : krc_judge_shown(taker, source, scratch, item, error);
    if (item->type == KRC_ITEM_RECORDS)
        rc = krc_open_judged(taker, source, scratch, item, error);
    if (rc > 0 && item->type == KRC_ITEM_RECORDS)
        apply_limit(t, item);
    return source->ops->take(source, item, rc, error);
}
