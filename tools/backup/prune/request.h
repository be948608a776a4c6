/*
 * The arguments of krc_prune.
 */
#ifndef KRC_BACKUP_PRUNE_REQUEST_H
#define KRC_BACKUP_PRUNE_REQUEST_H

#include "admin/options.h"
#include "backup/prune/retention.h"

struct krc_prune_request {
    const krc_config *config;
    const char *archive;
    int64_t before_ms;
    const krc_options *options;
    /* If this is not NULL, the restore points to keep decide what expires, instead of
     * `before_ms`. */
    const struct krc_retention *retention;
    bool trusts_files; /* the caller knows that the newest point lacks no file */
};

/* Like krc_prune, for options that were already validated. */
int krc_prune_as(const struct krc_prune_request *request, krc_pruning **pruning,
                 krc_error *error) KRC_MUST_USE;

#endif
