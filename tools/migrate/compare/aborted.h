/*
 * Counts all copies of aborted records, in bounded memory.
 *
 * A comparison finds the origin of only so many extra records (counts.h), and of no changed record.
 * In a compacted topic, an aborted record among the others would pass for an old version of its key.
 */
#ifndef KRC_MIGRATE_COMPARE_ABORTED_H
#define KRC_MIGRATE_COMPARE_ABORTED_H

#include "migrate/compare/review.h"

/* Returns 1 if the copy has aborted records, and counts them in the row. */
int krc_review_aborted(struct krc_review *review) KRC_MUST_USE;

#endif
