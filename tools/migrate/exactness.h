/* Decides whether a service may take a migrated offset over without an operator's check. */
#ifndef KRC_MIGRATE_EXACTNESS_H
#define KRC_MIGRATE_EXACTNESS_H

#include <krc-admin.h>

/* Returns whether the search has proven that a read_committed consumer gets each unread record
 * once, and neither a processed record nor one that the source has aborted. */
bool krc_is_exact_migration(const struct krc_migration *m);

#endif
