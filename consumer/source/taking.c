/* Takes a source's next batch, and opens its records; taking.h describes the steps. */
#include "consumer/source/taking.h"

#include "base/bytes.h"
#include "base/inline.h"

static inline int open_records(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    if (taker->open != NULL)
        return taker->open(taker, item, error);
    return krc_records_open(
        &item->records, item->batch.bytes, &item->batch.header, taker->source->codecs,
        (size_t)taker->source->config->max_decompressed_bytes, taker->scratch, error);
}

/* A compressed batch of magic 0 or 1 does not say where it begins, so it is opened before it is judged. */
static bool is_wrapper(const struct krc_batch_header *header)
{
    return (header->magic == 0 || header->magic == 1) && header->codec != KRC_NONE;
}

KRC_COLD static int judge_wrapper(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    struct krc_source *source = taker->source;
    int rc = open_records(taker, item, error);
    if (rc < 0)
        return krc_pass_broken(&source->filter, source, item, rc, error);
    if (item->records.last_offset < item->from) /* magic 0: only a gap is left, up to item->to */
        return krc_judge_batch(&source->filter, source, item->to, item, error);
    item->to = krc_least(item->records.last_offset + 1, item->until);
    return krc_judge_batch(&source->filter, source, item->records.first_offset, item, error);
}

KRC_INLINE void krc_count_item(struct krc_item *item)
{
    item->count = krc_records_count_between(&item->records, item->from, item->to);
    item->delivered = item->batch.header.magic == KRC_MAGIC_07 ? item->count > 0 : item->count;
    if (item->count == 0)
        krc_set_passed(item, item->to, KRC_ABSENT);
}

KRC_INLINE int krc_open_judged(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    int rc = is_wrapper(&item->batch.header) ? KRC_OK : open_records(taker, item, error);
    if (rc < 0)
        return krc_pass_broken(&taker->source->filter, taker->source, item, rc, error);
    krc_count_item(item);
    return KRC_ANSWERED;
}

int krc_fetch_item(struct krc_taker *taker, int64_t position, struct krc_item *item,
                   krc_error *error)
{
    struct krc_source *source = taker->source;
    const struct krc_batch_header *header = &item->batch.header;
    krc_item_begin(item, position);
    int rc = taker->show != NULL ? taker->show(taker, item, error)
                                 : source->ops->show(source, taker->settled, item, error);
    if (item->type != KRC_ITEM_SHOWN)
        return rc;
    item->to = krc_least(header->last_offset + 1, item->until);
    rc = is_wrapper(header)
             ? judge_wrapper(taker, item, error)
             : krc_judge_batch(&source->filter, source, header->base_offset, item, error);
    if (taker->take != NULL)
        return taker->take(taker, item, rc, error);
    if (item->type == KRC_ITEM_RECORDS)
        rc = krc_open_judged(taker, item, error);
    return source->ops->take(source, item, rc, error);
}

/* Whether the header alone counts the item's records, because each of its offsets has one. */
static bool is_full_batch(const struct krc_item *item)
{
    const struct krc_batch_header *header = &item->batch.header;
    return header->magic == 2 && header->base_offset == item->from &&
           item->to > header->last_offset && header->count == item->to - item->from;
}

int krc_take_packed(struct krc_taker *taker, struct krc_item *item, int rc, krc_error *error)
{
    struct krc_source *source = taker->source;
    if (item->type == KRC_ITEM_RECORDS && is_full_batch(item) && !source->filter.skip_corrupt) {
        item->records.count = item->records.left = 0;
        item->delivered = item->count = item->batch.header.count;
    } else if (item->type == KRC_ITEM_RECORDS) {
        rc = krc_open_judged(taker, item, error);
    }
    return source->ops->take(source, item, rc, error);
}
