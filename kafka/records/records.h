/*
 * The records inside a batch.
 *
 * krc_records_open decompresses and checks the *whole* batch.  So a batch is delivered completely
 * or not at all, and krc_records_next cannot fail.  Nothing is copied: keys, values and headers
 * point into the batch, or into `scratch` if it was compressed.
 */
#ifndef KRC_KAFKA_RECORDS_RECORDS_H
#define KRC_KAFKA_RECORDS_RECORDS_H

#include "kafka/records/walk.h"

/* Starts a walk over the records of a batch.  `bytes` is the whole batch, with its CRC already
 * checked.  `scratch` receives up to `limit` decompressed bytes and up to KRC_VIEWS views.  Both
 * must outlive the walk. */
int krc_records_open(struct krc_records *records, const uint8_t *bytes,
                     const struct krc_batch_header *header, struct krc_codecs *codecs, size_t limit,
                     struct krc_buffer *scratch, krc_error *error) KRC_MUST_USE;

/* Reads the next record.  Returns false at the end. */
bool krc_records_next(struct krc_records *records, struct krc_record *record);

/* The inline fast path of krc_records_next.  Returns the next record if it is already parsed (has a
 * view) and its offset is in [from, to).  Otherwise returns NULL without advancing. */
static inline const struct krc_record *krc_records_next_view(struct krc_records *records,
                                                             int64_t from, int64_t to)
{
    int32_t index = records->count - records->left;
    if (index >= records->viewed)
        return NULL;
    const struct krc_record *view = &records->views[index];
    if (view->offset < from || view->offset >= to)
        return NULL;
    records->left--;
    return view;
}

/* The slow path of krc_records_count_between. */
int32_t krc_records_count_some(const struct krc_records *records, int64_t from, int64_t to);

/* Returns how many records of the batch have offsets in [from, to).  Does not move the walk. */
static inline int32_t krc_records_count_between(const struct krc_records *records, int64_t from,
                                                int64_t to)
{
    bool has_all = from <= records->first_offset && to > records->last_offset;
    return has_all ? records->count : krc_records_count_some(records, from, to);
}

/* Makes krc_records_next start at the first record again. */
void krc_records_rewind(struct krc_records *records);

/* Makes the walk return `views`, at least one, in place of the batch's own records. */
static inline void krc_records_replace(struct krc_records *records, const struct krc_record *views,
                                       int32_t count)
{
    records->views = views;
    records->count = records->viewed = records->left = count;
    records->first_offset = views[0].offset;
    records->last_offset = views[count - 1].offset;
}

#endif
