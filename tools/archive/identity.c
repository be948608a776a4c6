/*
 * The rules by which evidence shows that two logs are the same, or are not.  A difference costs an
 * alarm and a new copy, so it must be one that no sound log has.
 */
#include "archive/identity.h"

enum krc_identity krc_identity_by_ids(const struct krc_uuid *a, const struct krc_uuid *b)
{
    if (krc_uuid_is_zero(a) || krc_uuid_is_zero(b))
        return KRC_LOG_UNKNOWN;
    return krc_uuid_equal(a, b) ? KRC_LOG_SAME : KRC_LOG_RECREATED;
}

static bool has_earlier_epoch(const struct krc_anchor *saved, const struct krc_batch_header *batch)
{
    return batch->leader_epoch >= 0 && batch->leader_epoch < saved->epoch;
}

/* Brokers convert the old message formats.  A cleaner may remove a batch, or rewrite it within its
 * offsets.  A server that makes its batches for each fetch may end one elsewhere. */
enum krc_identity krc_identity_at_anchor(const struct krc_anchor *saved,
                                         const struct krc_batch_header *batch)
{
    const struct krc_anchor live = krc_anchor_of(batch);
    bool is_equal = live.last == saved->last && live.crc == saved->crc;
    if (saved->kind == KRC_ANCHOR_EXPIRED)
        return KRC_LOG_REPLACED;
    if (batch->magic != 2)
        return is_equal ? KRC_LOG_SAME : KRC_LOG_UNKNOWN;
    if (live.first < saved->first || has_earlier_epoch(saved, batch))
        return KRC_LOG_REPLACED;
    if (is_equal)
        return KRC_LOG_SAME;
    if (live.first > saved->first || live.kind == KRC_ANCHOR_CLEANED ||
        saved->kind == KRC_ANCHOR_CLEANED)
        return KRC_LOG_UNKNOWN;
    bool has_same_shape = live.last == saved->last && live.kind == saved->kind;
    return has_same_shape || live.time_ms != saved->time_ms ? KRC_LOG_REPLACED : KRC_LOG_UNKNOWN;
}

enum krc_identity krc_identity_after_anchor(const struct krc_anchor *saved,
                                            const struct krc_batch_header *batch)
{
    if (saved->kind == KRC_ANCHOR_EXPIRED) /* a log may start within a batch */
        return KRC_LOG_UNKNOWN;
    bool overlaps = batch->base_offset <= saved->last;
    return overlaps || has_earlier_epoch(saved, batch) ? KRC_LOG_REPLACED : KRC_LOG_UNKNOWN;
}

/* In a log with other producers, no marker will ever end a saved transaction. */
enum krc_identity krc_identity_by_records(const struct krc_record_evidence *e)
{
    if (e->differs || (e->ends_in_transaction && e->has_other_producers))
        return KRC_LOG_REPLACED;
    if (e->is_shorter)
        return KRC_LOG_TRUNCATED;
    return e->equal_records > 0 && (!e->lacks_last || e->is_compacted) ? KRC_LOG_SAME
                                                                       : KRC_LOG_UNKNOWN;
}

/* A log that still has the anchor explains other bytes, but only the checksum proves the records.  A log
 * that differs at a later anchor may have diverged after the file. */
enum krc_identity krc_identity_by_file(const struct krc_file_evidence *e)
{
    if (e->bytes == KRC_BYTES_EQUAL)
        return KRC_LOG_SAME;
    if (e->has_other_records || (e->bytes == KRC_BATCHES_DIFFER && e->anchor != KRC_LOG_SAME))
        return KRC_LOG_REPLACED;
    return krc_is_other_log(e->anchor) && (e->contains_anchor || e->bytes == KRC_BYTES_DIFFER)
               ? KRC_LOG_REPLACED
               : KRC_LOG_UNKNOWN;
}

enum krc_beginning krc_beginning_of(const struct krc_manifest_history *h)
{
    if (h->cause != KRC_HISTORY_RECREATED)
        return h->cause == KRC_HISTORY_FIRST ? KRC_BEGAN_FIRST : KRC_BEGAN_BY_TRUNCATION;
    const struct krc_manifest_history *before = h - 1;
    enum krc_identity topic = krc_identity_by_ids(&before->topic_id, &h->topic_id);
    if (topic != KRC_LOG_SAME)
        return topic == KRC_LOG_UNKNOWN ? KRC_BEGAN_UNKNOWN : KRC_BEGAN_BY_RECREATION;
    return before->account.lost > 0 ? KRC_BEGAN_AS_REPAIR : KRC_BEGAN_AS_FULL_COPY;
}
