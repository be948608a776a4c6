/*
 * Compares a compacted partition with its copy by the last record of each key.
 *
 * Compaction keeps those records and their order, except that it removes tombstones in the end.
 * Earlier records of a key prove nothing, because either side may have removed them.  So:
 *
 * - A key ends with the same record on both sides, or has a value on neither.
 * - With the policy "compact,delete", a side may also lack the keys that end before the first
 *   record that both sides have.  If the copy lacks them, they must be overdue.  If the source lacks
 *   them, they must fit below its log start.
 * - A record without a key is from before the topic became compacted, and the cleaner discards it.
 *   So a side with gaps may lack the first such records.
 * - A copy without gaps was never compacted, so it has all records of a cluster.
 * - The copy has the source's last record, unless cleanup has removed it.  Otherwise the copy is
 *   behind, and the keys that the copier has yet to reach are not judged.
 */
#ifndef KRC_MIGRATE_COMPARE_KEYS_H
#define KRC_MIGRATE_COMPARE_KEYS_H

#include "migrate/compare/review.h"

int krc_review_keys(struct krc_review *review) KRC_MUST_USE;

#endif
