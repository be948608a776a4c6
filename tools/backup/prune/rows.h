/*
 * Keeps krc.db from growing with files that have expired.
 */
#ifndef KRC_BACKUP_PRUNE_ROWS_H
#define KRC_BACKUP_PRUNE_ROWS_H

#include "backup/prune/request.h"
#include "archive/manifest.h"

/*
 * Merges the rows of expired files, but only of files without a `storage`.  Call it after the
 * expiry is recorded.
 */
int krc_prune_rows(const struct krc_prune_request *request, const struct krc_manifest *manifest,
                   krc_error *error) KRC_MUST_USE;

#endif
