/*
 * Repeats the searches of a migration in the other histories of an archive (admin/histories.h).
 */
#ifndef KRC_MIGRATE_OTHER_HISTORIES_H
#define KRC_MIGRATE_OTHER_HISTORIES_H

#include "migrate/match/report.h"

/*
 * Adds a doubt to the plan for each offset that another history, on either side, would translate
 * differently.  `order` has all entries of the plan, in the order that krc_migrate needs.
 */
int krc_search_other_histories(krc *from, krc *to, const struct krc_migrate_options *options,
                               krc_plan *plan, struct krc_report_entry *const *order,
                               krc_error *error) KRC_MUST_USE;

#endif
