/*
 * Decides whether retention explains that a partition and its copy begin with different records.
 */
#ifndef KRC_MIGRATE_COMPARE_RETENTION_H
#define KRC_MIGRATE_COMPARE_RETENTION_H

#include "migrate/compare/review.h"

/*
 * Returns 1 if the source's settings allow it to delete all records up to this offset, which the
 * copy lacks.  Otherwise the row gets the reason.
 */
int krc_review_overdue(struct krc_review *review, int64_t last_offset) KRC_MUST_USE;

/* Reviews a topic that is not compacted. */
int krc_review_retention(struct krc_review *review) KRC_MUST_USE;

#endif
