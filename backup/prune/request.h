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
    const struct krc_retention *retention; /* in place of `before_ms`; or NULL */
};

#endif
