/*
 * Decides whether a migration is exact.  A count that is unknown is negative.
 */
#include "migrate/exactness.h"

#include "admin/groups/plan.h"

bool krc_is_exact_migration(const struct krc_migration *m)
{
    bool was_compared = m->verdict != KRC_VERDICT_NOT_FOUND && m->verdict != KRC_VERDICT_SAME &&
                        !krc_migration_is_unproven(m);
    bool repeats_nothing = m->reprocessed >= 0 && m->reprocessed == m->reprocessed_uncommitted;
    bool misses_nothing = m->missing == 0 && !m->is_incomplete;
    return was_compared && repeats_nothing && misses_nothing && m->aborted == 0;
}
