/* Finds the partitions of a comparison in which a stuck transaction hides committed records. */
#ifndef KRC_MIGRATE_COMPARE_STUCK_H
#define KRC_MIGRATE_COMPARE_STUCK_H

#include "migrate/compare/reading.h"

/* Judges each end that is KRC_END_OPEN.  The partitions share any wait for their transactions. */
int krc_compare_judge_ends(struct krc_comparing *c, struct krc_compared *list,
                           size_t count) KRC_MUST_USE;

#endif
