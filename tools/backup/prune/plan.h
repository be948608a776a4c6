/*
 * Decides which files expire.  It changes only the manifest in memory.
 */
#ifndef KRC_BACKUP_PRUNE_PLAN_H
#define KRC_BACKUP_PRUNE_PLAN_H

#include "backup/prune/request.h"
#include "base/findings/findings.h"
#include "archive/manifest.h"

struct krc_pruning {
    struct krc_pruned *rows;
    size_t count, points;
    struct krc_findings findings;
    struct krc_arena texts;
};

/* Sets `is_doomed` on the files that expire, and adds them to the expired ranges of their
 * histories. */
int krc_prune_plan(const struct krc_prune_request *request, struct krc_manifest *manifest,
                   krc_pruning *pruning, krc_error *error) KRC_MUST_USE;

#endif
