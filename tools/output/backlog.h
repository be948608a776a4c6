/*
 * Records that wait to be encoded.  They come back sorted by their period of time, and within a
 * period in the order in which they came.  The memory needed does not depend on their number, nor
 * on the number of periods.
 */
#ifndef KRC_OUTPUT_BACKLOG_H
#define KRC_OUTPUT_BACKLOG_H

#include "output/columns/slice.h"
#include "archive/spool.h"

/* Starts zeroed, except for spool.scratch. */
struct krc_backlog {
    struct krc_spool spool;
    int32_t first_period, last_period; /* valid only if the backlog is not empty */
};

/* Adds a slice of records, which must all belong to the day or hour `period` (krc_period_of). */
int krc_backlog_add(struct krc_backlog *backlog, const struct krc_slice *slice, int32_t period,
                    krc_error *error) KRC_MUST_USE;

/* Passes all records to `each`, and leaves the backlog empty, even after an error. */
typedef int krc_backlog_fn(void *arg, const struct krc_slice *slice, int32_t period,
                           krc_error *error);
int krc_backlog_drain(struct krc_backlog *backlog, krc_backlog_fn *each, void *arg,
                      krc_error *error) KRC_MUST_USE;

#endif
