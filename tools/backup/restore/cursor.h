/*
 * Reads the committed batches of a backup's partition.  What is lost becomes a finding.
 */
#ifndef KRC_BACKUP_RESTORE_CURSOR_H
#define KRC_BACKUP_RESTORE_CURSOR_H

#include "backup/restore/input.h"
#include "util/crc64.h"
#include "consumer/source/tracker.h"

/* A cursor must not move in memory until it has ended. */
struct krc_input_cursor {
    struct krc_restore_input *backup;
    const struct krc_input_part *part;
    struct krc_item item; /* the present batch */
    struct krc_buffer scratch;
    struct krc_topic_partition place;
    struct krc_tracker tracker;
    /* Batches stored in the restore point, which are read after the tracker has ended. */
    const struct krc_buffer *tail;
    size_t tail_at;
    /* For a repartition topic, the end of the last lost offsets.  It is copied to the partition's
     * `purged_until`. */
    int64_t purged_until;
    bool has_met_loss;
    krc_error failure; /* an error that was raised while handling an event */
};

/* Gets the source of batches for a partition of the input.  `*source` is NULL if the partition has
 * no records. */
int krc_input_source(struct krc_restore_input *backup, const struct krc_input_part *part,
                     struct krc_source **source, krc_error *error) KRC_MUST_USE;

/* Returns how many of a partition's files are in a bucket.  The partition must have been surveyed
 * (survey.h). */
int64_t krc_input_downloads(const struct krc_input_part *part);

/* These functions start downloads early for a cursor that will begin at `offset`.  The first is for
 * a few small partitions that are read in the order of the calls.  The second is for partitions
 * that are about to be read concurrently. */
int krc_input_expect(const struct krc_restore_input *backup, const struct krc_input_part *part,
                     int64_t offset, krc_error *error) KRC_MUST_USE;
int krc_input_read_ahead(const struct krc_restore_input *backup, const struct krc_input_part *part,
                         int64_t offset, krc_error *error) KRC_MUST_USE;

/*
 * Starts a cursor.  `offset` is the part's `from`, or where an item has begun or ended.  End a
 * cursor after an error, too.  It is safe to end a cursor that is all zero or has already ended.
 */
int krc_input_seek(struct krc_input_cursor *cursor, struct krc_restore_input *backup,
                   const struct krc_input_part *part, int64_t offset,
                   krc_error *error) KRC_MUST_USE;
void krc_input_end(struct krc_input_cursor *cursor);

/* Advances to the next item.  Returns 1, or 0 at the end. */
int krc_input_next(struct krc_input_cursor *cursor, krc_error *error) KRC_MUST_USE;

/* Like krc_input_next, but also stops at items that a restore skips, such as markers. */
int krc_input_step(struct krc_input_cursor *cursor, krc_error *error) KRC_MUST_USE;

/* Whether the present item belongs to the backup's restore point. */
bool krc_input_is_in_point(const struct krc_input_cursor *cursor);

/* Prepares the present item for krc_item_next_record. */
int krc_input_unpack(struct krc_input_cursor *cursor, krc_error *error) KRC_MUST_USE;

/*
 * Passes each committed record of a range to `each`, until `each` returns nonzero.  It keeps to the
 * restore's point, but includes the records of a checkpoint, and reports no findings.  Returns 1 if
 * it has passed all records, and 0 if it was stopped or the backup lacks some.
 */
typedef int krc_saved_record_fn(void *arg, const struct krc_batch_header *header,
                                const struct krc_record *record, krc_error *error);
int krc_input_read_range(const struct krc_restore_input *backup, const struct krc_input_part *part,
                         struct krc_offset_range range, krc_saved_record_fn *each, void *arg,
                         krc_error *error) KRC_MUST_USE;

/* Returns the name of the first field in which a saved record differs from a cluster's record, or
 * NULL if they are equal.  `has_own_time` means that the cluster sets the timestamps. */
const char *krc_record_difference(const struct krc_record *a, const struct krc_record *b,
                                  bool has_own_time);

static inline uint64_t krc_key_hash(const struct krc_record *record)
{
    return krc_crc64(0, record->key.data, record->key.len);
}

#endif
