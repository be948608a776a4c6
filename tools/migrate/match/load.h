/* Fetches what many logs of one side need (`want` in log.h), in shared requests. */
#ifndef KRC_MIGRATE_MATCH_LOAD_H
#define KRC_MIGRATE_MATCH_LOAD_H

#include "migrate/match/log.h"

/*
 * Loads what the logs want.  They must have the same handle, and want nothing afterwards.  A log
 * that fails is read directly from then on: its search either does not need the part that failed,
 * or reports the error.  Only KRC_E_NOMEM is returned.
 */
int krc_migrate_load(struct krc_migrate_log *const *logs, size_t count,
                     krc_error *error) KRC_MUST_USE;

#endif
