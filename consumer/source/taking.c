/* Takes a source's next batch, and opens its records; taking.h describes the steps. */
#include "consumer/source/taking.h"

#include "base/bytes.h"
#include "base/inline.h"

static inline int open_records(struct krc_taker *taker, struct krc_source *source,
                               struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    if (taker != NULL && taker->open != NULL)
        return taker->open(taker, source, scratch, item, error);
    return krc_records_open(&item->records, item->batch.bytes, &item->batch.header, source->codecs,
                            (size_t)source->config->max_decompressed_bytes, scratch, error);
}

/* A compressed batch of magic 0 or 1 does not say where it begins, so it is opened before it is judged. */
static bool is_wrapper(const struct krc_batch_header *header)
{
    return (header->magic == 0 || header->magic == 1) && header->codec != KRC_NONE;
}

KRC_COLD static int judge_wrapper(struct krc_taker *taker, struct krc_source *source,
                                  struct krc_buffer *scratch, struct krc_item *item,
                                  krc_error *error)
{
    int64_t first =
        item->to; /* a wrapper of magic 0 may end after its records: the rest is a gap */
    int rc = open_records(taker, source, scratch, item, error);
    if (rc < 0)
        return krc_pass_broken(&source->filter, source, item, rc, error);
    if (item->records.last_offset >= item->from) {
        first = item->records.first_offset;
        item->to = krc_least(item->records.last_offset + 1, item->until);
    }
    return krc_judge_batch(&source->filter, source, first, item, error);
}

KRC_INLINE int krc_judge_shown(struct krc_taker *taker, struct krc_source *source,
                               struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    const struct krc_batch_header *header = &item->batch.header;
    item->to = krc_least(header->last_offset + 1, item->until);
    return is_wrapper(header)
               ? judge_wrapper(taker, source, scratch, item, error)
               : krc_judge_batch(&source->filter, source, header->base_offset, item, error);
}

KRC_INLINE void krc_count_item(struct krc_item *item)
{
    const struct krc_records *records = &item->records;
    bool is_whole = item->from <= records->first_offset && item->to > records->last_offset;
    item->count =
        is_whole ? records->count : krc_records_count_between(records, item->from, item->to);
    item->delivered = item->batch.header.magic == KRC_MAGIC_07 ? item->count > 0 : item->count;
    if (item->count == 0)
        krc_set_passed(item, item->to, KRC_ABSENT);
}

KRC_INLINE int krc_open_judged(struct krc_taker *taker, struct krc_source *source,
                               struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    int rc = is_wrapper(&item->batch.header) ? KRC_OK
                                             : open_records(taker, source, scratch, item, error);
    if (rc < 0)
        return krc_pass_broken(&source->filter, source, item, rc, error);
    krc_count_item(item);
    return KRC_ANSWERED;
}

int krc_fetch_item(struct krc_source *source, int64_t position, bool settled,
                   struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    int rc = source->ops->show(source, position, settled, item, error);
    if (rc <= 0 || item->type != KRC_ITEM_SHOWN)
        return rc;
    rc = krc_judge_shown(NULL, source, scratch, item, error);
    if (item->type == KRC_ITEM_RECORDS)
        rc = krc_open_judged(NULL, source, scratch, item, error);
    return source->ops->take(source, item, rc, error);
}

/* Whether the header alone counts the item's records, because each of its offsets has one. */
static bool is_full_batch(const struct krc_item *item)
{
    const struct krc_batch_header *header = &item->batch.header;
    return header->magic == 2 && header->base_offset == item->from &&
           item->to > header->last_offset && header->count == item->to - item->from;
}

int krc_fetch_packed(struct krc_taker *taker, struct krc_source *source, int64_t position,
                     bool settled, struct krc_buffer *scratch, struct krc_item *item,
                     krc_error *error)
{
    int rc = source->ops->show(source, position, settled, item, error);
    if (rc <= 0 || item->type != KRC_ITEM_SHOWN)
        return rc;
    rc = krc_judge_shown(taker, source, scratch, item, error);
    if (item->type == KRC_ITEM_RECORDS && is_full_batch(item) && !source->filter.skip_corrupt) {
        item->records.count = item->records.left = 0;
        item->delivered = item->count = item->batch.header.count;
    } else if (item->type == KRC_ITEM_RECORDS) {
        rc = krc_open_judged(taker, source, scratch, item, error);
    }
    return source->ops->take(source, item, rc, error);
}
