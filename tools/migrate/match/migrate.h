/*
 * Finds committed offsets in copies of their logs.  The caller fills the fields of each struct
 * krc_migration up to `committed`; `to_topic` may be NULL if it is the same.
 */
#ifndef KRC_MIGRATE_MATCH_MIGRATE_H
#define KRC_MIGRATE_MATCH_MIGRATE_H

#include "migrate/match/settings.h"

/*
 * Finds the offsets in copies of logs where a group continues as it would in the source: no record
 * that is still to be delivered is before it; if that is uncertain, an earlier offset is used (see
 * migrate/match/match.h).  If cluster and topic are the same, so is the offset; otherwise records
 * are compared by content: key, value, headers, timestamp.  Then it counts what the group will miss
 * or read again (migrate/match/audit.h).  Partitions are searched concurrently; list the partitions
 * of a topic together, and the offsets of a partition in ascending order.
 *
 * Both handles have read_committed and no assignments; for clusters, load the topics first.  Either
 * may be NULL with `same_offsets`.  A failure of a partition is KRC_VERDICT_NOT_FOUND with the
 * reason; a returned error concerns all: KRC_E_NOMEM, KRC_E_INTERRUPTED, or that of `done`.
 */
int krc_migrate(krc *from, krc *to, const struct krc_migrate_options *options,
                struct krc_migration *const *migrations, size_t count,
                krc_error *error) KRC_MUST_USE;

#endif
