/*
 * Decides where a group continues in one partition's copy, and explains how sure that is.
 */
#ifndef KRC_MIGRATE_MATCH_VERDICT_H
#define KRC_MIGRATE_MATCH_VERDICT_H

#include "migrate/match/sample.h"

/* Fills the results of `migration`.  KRC_MIGRATE_WAITS: call it again after krc_migrate_load has
 * fetched the missing data.  The only errors are KRC_E_NOMEM and KRC_E_INTERRUPTED. */
int krc_verdict_find(struct krc_migrate_log *from, struct krc_migrate_log *to,
                     struct krc_routes *routes, struct krc_migration *migration,
                     krc_error *error) KRC_MUST_USE;

#endif
