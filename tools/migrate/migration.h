/*
 * The search of a migration alone, for offsets that belong to no group.
 */
#ifndef KRC_MIGRATE_MIGRATION_H
#define KRC_MIGRATE_MIGRATION_H

#include "admin/options.h"

/*
 * Makes a read-only plan, without looking at any group.  `offsets` must not be empty, and each row
 * must have an offset.  `is_history`: no consumer will resume at these offsets, so they are only
 * located in the copy.  Free the plan whatever this returns.
 */
int krc_find_in_copy(krc_admin *source, krc_admin *target, const krc_committed_list *offsets,
                     const krc_options *options, bool is_history, krc_plan **plan,
                     krc_error *error) KRC_MUST_USE;

#endif
