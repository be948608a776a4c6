/*
 * Finds committed offsets in copies of their logs.  The caller fills the fields of each struct
 * krc_migration up to `committed`; `to_topic` may be NULL if it is the same.
 */
#ifndef KRC_MIGRATE_MATCH_MIGRATE_H
#define KRC_MIGRATE_MATCH_MIGRATE_H

#include "migrate/match/settings.h"

/*
 * Translates committed offsets to copies of their logs, so that each group continues as it would in
 * the source.  No unread record is before the translated offset; if that is uncertain, an earlier
 * offset is used (migrate/match/match.h).  If cluster and topic are the same, the offset stays the
 * same.  Otherwise records are compared by key, value, headers and timestamp.  The function then
 * counts what the group will miss or read again (migrate/match/audit.h).
 * Partitions are searched concurrently.  List the partitions of a topic together, and the offsets
 * of a partition in ascending order.
 * Both handles must use read_committed and have no assignments; for clusters, load the topics
 * first.  Either handle may be NULL with `same_offsets`.
 * A partition that fails gets KRC_VERDICT_NOT_FOUND and the reason.  A returned error concerns all
 * partitions: KRC_E_NOMEM, KRC_E_INTERRUPTED, or the error of the callback `done`.
 */
int krc_migrate(krc *from, krc *to, const struct krc_migrate_options *options,
                struct krc_migration *const *migrations, size_t count,
                krc_error *error) KRC_MUST_USE;

#endif
