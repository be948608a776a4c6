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
    int32_t first_directory, last_directory; /* valid only if the backlog is not empty */
};

/* Adds a slice of records, which must all belong into this directory. */
int krc_backlog_add(struct krc_backlog *backlog, const struct krc_slice *slice, int32_t directory,
                    krc_error *error) KRC_MUST_USE;

/* Passes all records to `each`, and leaves the backlog empty, even after an error. */
typedef int krc_backlog_fn(void *arg, const struct krc_slice *slice, int32_t directory,
                           krc_error *error);
int krc_backlog_drain(struct krc_backlog *backlog, krc_backlog_fn *each, void *arg,
                      krc_error *error) KRC_MUST_USE;

#endif
