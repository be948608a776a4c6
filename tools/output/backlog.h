/*
 * Records that wait to be encoded.  They come back sorted by the numbers of their directories
 * (output/placement.h), and within a directory in the order in which they came.  The memory needed does
 * not depend on their number, nor on the number of directories.
 */
#ifndef KRC_OUTPUT_BACKLOG_H
#define KRC_OUTPUT_BACKLOG_H

#include "output/columns/slice.h"
#include "archive/spool.h"

/* Starts zeroed, except for spool.scratch. */
struct krc_backlog {
    struct krc_spool spool;
    int32_t first_directory, last_directory; /* valid only if the spool is not empty */
    struct krc_backlog_parts *parts;         /* NULL unless the backlog is spread */
};

static inline bool krc_backlog_is_empty(const struct krc_backlog *backlog)
{
    return backlog->parts == NULL && krc_spool_length(&backlog->spool) == 0;
}

/* Adds a slice of records, which must all belong into this directory. */
int krc_backlog_add(struct krc_backlog *backlog, const struct krc_slice *slice, int32_t directory,
                    krc_error *error) KRC_MUST_USE;

/*
 * Keeps the records of the first directories apart from now on, which saves a round of sorting, but takes
 * up to 4 MiB.  The backlog must not be empty, and no number may be negative.
 */
int krc_backlog_spread(struct krc_backlog *backlog, krc_error *error) KRC_MUST_USE;

void krc_backlog_clear(struct krc_backlog *backlog);

/* Passes all records to `each`, and leaves the backlog empty, even after an error. */
typedef int krc_backlog_fn(void *arg, const struct krc_slice *slice, int32_t directory,
                           krc_error *error);
int krc_backlog_drain(struct krc_backlog *backlog, krc_backlog_fn *each, void *arg,
                      krc_error *error) KRC_MUST_USE;

#endif
