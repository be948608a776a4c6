/* Tells services on krc.sql where a migration has moved their groups. */
#ifndef KRC_MIGRATE_SERVICES_H
#define KRC_MIGRATE_SERVICES_H

#include "admin/groups/plan.h"

/* Gives each change of a searched plan the metadata that it commits, and names each service's group. */
int krc_migration_set_metadata(const krc_admin *source, const krc_admin *target, krc_plan *plan,
                               krc_error *error) KRC_MUST_USE;

#endif
