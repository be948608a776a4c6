/*
 * Recognises the groups that only have a copy of the offsets in a store or a replay's output.
 */
#ifndef KRC_ADMIN_GROUPS_MIRRORED_H
#define KRC_ADMIN_GROUPS_MIRRORED_H

#include "admin/groups/plan.h"

/*
 * For a reset or an import: fails with KRC_E_STATE if the plan moves such a copy, because nothing
 * reads it, and the next copy would overwrite the change.  Otherwise it drops the marks, because the
 * new offsets are no copies.  So a reset to the current offsets releases a group until its next copy.
 */
int krc_plan_refuse_mirrored(const krc_admin *admin, krc_plan *plan, krc_error *error) KRC_MUST_USE;

#endif
