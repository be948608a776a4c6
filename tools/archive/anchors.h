/*
 * Anchors detect that a log's records were replaced.  Brokers that are rolled back to a disk
 * snapshot reuse offsets and leader epochs for different records, and only the records reveal it.
 * So a backup keeps a few facts of some batches that it has read, its *anchors*, and compares them
 * with the log before it reads on (replay/anchor_check.h).
 *
 * The anchors are the last batch, and the first batch of each recent leader epoch.  So an anchor is
 * left to compare after a truncation.
 */
#ifndef KRC_ARCHIVE_ANCHORS_H
#define KRC_ARCHIVE_ANCHORS_H

#include "kafka/records/batch.h"

enum { KRC_ANCHORS_MAX = 6, KRC_ANCHORS_TEXT_SIZE = 112 * KRC_ANCHORS_MAX };

/* The anchors of a partition: facts about saved batches, which later show whether the log still has
 * the same records.  A zeroed struct has no anchors. */
struct krc_anchors {
    struct krc_anchor {
        /* The first and the last offset of the batch. */
        int64_t first, last;
        int32_t epoch;
        enum krc_anchor_kind {
            KRC_ANCHOR_PLAIN,
            KRC_ANCHOR_TRANSACTIONAL,
            KRC_ANCHOR_CLEANED,
            /* The anchor describes no batch, but marks the offset just before the log start
             * offset. */
            KRC_ANCHOR_EXPIRED
        } kind;
        int64_t time_ms;
        uint32_t crc;
        /* The batch's largest timestamp if the batch is too large to fetch in every run, and
         * otherwise -1. */
        int64_t newest_ms;
    } list[KRC_ANCHORS_MAX]; /* in ascending order of offsets */
    int count;
};

static inline const struct krc_anchor *krc_last_anchor(const struct krc_anchors *anchors)
{
    return anchors->count > 0 ? &anchors->list[anchors->count - 1] : NULL;
}

struct krc_anchor krc_anchor_of(const struct krc_batch_header *batch);

/*
 * Updates the anchors; call it for each batch, in order.  It ignores the old message formats, which
 * brokers convert.
 */
void krc_anchors_add(struct krc_anchors *anchors, const struct krc_batch_header *batch);

/* Returns the anchors for a history that begins at the start of its log, and has no batch yet. */
struct krc_anchors krc_anchors_at_start(int64_t log_start);

/* Keeps only the anchors that begin before this offset. */
void krc_anchors_cut(struct krc_anchors *anchors, int64_t offset);

/*
 * These convert anchors to and from the metadata of a committed offset (docs/reference/archive.md).
 * Any other text parses as no anchors.
 */
void krc_anchors_print(const struct krc_anchors *anchors, char text[KRC_ANCHORS_TEXT_SIZE]);
struct krc_anchors krc_anchors_parse(const char *text);

#endif
