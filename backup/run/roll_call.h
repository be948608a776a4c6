/*
 * Whether the files that a backup's newest point needs are still there.  It reads no records.
 */
#ifndef KRC_BACKUP_RUN_ROLL_CALL_H
#define KRC_BACKUP_RUN_ROLL_CALL_H

#include "base/findings/findings.h"

/* Adds a finding for each partition that lacks one.  It looks up every commit. */
int krc_call_the_roll(const char *archive, int64_t point_id, const krc_config *config,
                      krc_findings *findings, krc_error *error) KRC_MUST_USE;

#endif
