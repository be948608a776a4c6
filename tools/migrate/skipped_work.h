/*
 * Finds the reasons why a consumer may skip work although its offset was translated correctly, and
 * adds them to the doubts of a migration's plan.  Call these functions after the search.
 */
#ifndef KRC_MIGRATE_SKIPPED_WORK_H
#define KRC_MIGRATE_SKIPPED_WORK_H

#include <krc-admin.h>

/* Looks for progress in the target that the plan leaves in place, as after a rehearsal. */
int krc_check_rehearsal(krc_admin *source, const krc_admin *target, const krc_plan *plan,
                        krc_error *error) KRC_MUST_USE;

/* Looks for offset maps (admin/groups/offset_map.h) that would mean other records in the target. */
int krc_check_offset_maps(const krc_admin *source, const krc_admin *target, krc_plan *plan,
                          krc_error *error) KRC_MUST_USE;

#endif
