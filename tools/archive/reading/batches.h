/*
 * Reads the batches in some files of one partition, in the order of their offsets.  Segments have
 * them as they were in Kafka; the records of JSON lines are put into new batches.
 */
#ifndef KRC_ARCHIVE_READING_BATCHES_H
#define KRC_ARCHIVE_READING_BATCHES_H

#include "archive/reading/checked.h"
#include "consumer/config/config.h"
#include "kafka/logdir/log.h"
#include "kafka/records/records.h"

/* What to read.  Everything in it must outlive the reader, except the list of `extents`. */
struct krc_batches_plan {
    const struct krc_log_place *place;
    const krc_config *config;
    struct krc_prefetch *prefetch;
    /* The files to read, which must exist.  Segments must all belong to one history. */
    struct krc_extents extents;
    struct krc_codecs *codecs;
    /* The compression codec for large batches that are built from JSON lines. */
    int codec;
    /* The reader may leave out the first records, as far as they are earlier than this.  It then leaves
     * waypoints among them.  Only a plan with a single file may set it. */
    int64_t earliest_ms;
};

struct krc_batches {
    const struct krc_batches_ops *ops;
    bool has_more; /* the next batch begins in bytes that are loaded already */
};

struct krc_batches_ops {
    /*
     * Reads the next batch, which is valid until the next call or while its chunk is held.  Returns
     * 1, or 0 at the end.  The first batches may end before the first extent begins.
     */
    int (*next)(struct krc_batches *batches, struct krc_batch_view *batch, krc_error *error);

    /*
     * Skips the damage after KRC_E_CORRUPT, with skip.corrupt.batches.  Sets `*to` to the offset at
     * which the damage ends, or to -1 if only the next batch will show it.
     */
    int (*skip)(struct krc_batches *batches, int64_t *to, krc_error *error);

    /* Adds the file and position of the last batch to an error's message. */
    void (*explain)(const struct krc_batches *batches, krc_error *error);
    void (*close)(struct krc_batches *batches);
};

/* These functions open a reader, and take ownership of the plan's list of files, which must not be
 * empty.  Close `*batches` after an error, too. */
int krc_segment_batches_open(struct krc_batches **batches, const struct krc_batches_plan *plan,
                             krc_error *error) KRC_MUST_USE;
int krc_line_batches_open(struct krc_batches **batches, const struct krc_batches_plan *plan,
                          krc_error *error) KRC_MUST_USE;

KRC_MUST_USE static inline int krc_batches_open(struct krc_batches **batches,
                                                const struct krc_batches_plan *plan,
                                                krc_error *error)
{
    return plan->extents.list->file->manifest->settings.has_segments
               ? krc_segment_batches_open(batches, plan, error)
               : krc_line_batches_open(batches, plan, error);
}

static inline void krc_batches_close(struct krc_batches *batches)
{
    if (batches != NULL)
        batches->ops->close(batches);
}

#endif
