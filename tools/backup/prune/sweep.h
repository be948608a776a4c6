/*
 * Deletes what a manifest has as expired, once that is recorded.
 */
#ifndef KRC_BACKUP_PRUNE_SWEEP_H
#define KRC_BACKUP_PRUNE_SWEEP_H

#include "backup/prune/request.h"
#include "archive/manifest.h"

/* First the files, and then the commits, by which the next prune would find those that are left. */
int krc_prune_sweep(const struct krc_prune_request *request, struct krc_manifest *manifest,
                    krc_error *error) KRC_MUST_USE;

#endif
