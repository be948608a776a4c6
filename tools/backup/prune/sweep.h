/* Deletes what a manifest marks as expired, once the expiry is recorded. */
#ifndef KRC_BACKUP_PRUNE_SWEEP_H
#define KRC_BACKUP_PRUNE_SWEEP_H

#include "backup/prune/request.h"
#include "archive/manifest.h"

/* Deletes the expired files, and only then their commit objects, which the next prune needs to find
 * any remaining files. */
int krc_prune_sweep(const struct krc_prune_request *request, struct krc_manifest *manifest,
                    krc_error *error) KRC_MUST_USE;

#endif
