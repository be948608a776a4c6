/*
 * A comparison with a chosen bound on its memory.
 */
#ifndef KRC_MIGRATE_COMPARE_COMPARE_H
#define KRC_MIGRATE_COMPARE_COMPARE_H

#include <krc-admin.h>

/* Like krc_admin_compare.  `keys_max` is the capacity of the table of keys (key_table.h). */
int krc_compare_within(krc_admin *source, krc_admin *target, const krc_options *options,
                       size_t keys_max, krc_comparison_list **list, krc_error *error) KRC_MUST_USE;

#endif
