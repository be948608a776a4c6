/*
 * The option "allow-cleanup": excuses the differences that retention or compaction explains.
 */
#ifndef KRC_MIGRATE_COMPARE_CLEANUP_H
#define KRC_MIGRATE_COMPARE_CLEANUP_H

#include "migrate/compare/policy.h"

/*
 * Completes the row of a partition that krc_compare_read has compared.  If cleanup has changed a log
 * meanwhile, and the result is bad, the partition is compared again.  `policy` is a cache.
 */
int krc_excuse_cleanup(struct krc_comparing *c, struct krc_compared *compared,
                       struct krc_cleanup_policy *policy) KRC_MUST_USE;

#endif
