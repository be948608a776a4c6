/* Fetches what many logs of one side need (`want` in log.h), in shared requests. */
#ifndef KRC_MIGRATE_MATCH_LOAD_H
#define KRC_MIGRATE_MATCH_LOAD_H

#include "migrate/match/log.h"

/*
 * Loads what each log asks for in `want`, and clears `want`.  All logs must have the same handle.
 * A log that fails to load is read directly from then on: its search either does not need the part
 * that failed, or reports the error.  The only error returned is KRC_E_NOMEM.
 */
int krc_migrate_load(struct krc_migrate_log *const *logs, size_t count,
                     krc_error *error) KRC_MUST_USE;

#endif
