/*
 * Tells whether a backup has seen another topic under a name.  The topic ids in the surviving
 * histories can prove it, and so can the ids in the saved settings, which outlast the loss of the
 * other metadata.  They cannot prove the opposite: a run may have saved records, and no settings.
 */
#ifndef KRC_BACKUP_RUN_REUSED_NAMES_H
#define KRC_BACKUP_RUN_REUSED_NAMES_H

#include "archive/manifest.h"
#include "base/partition_map.h"
#include "base/uuid.h"

/* A cache of which topic names were reused.  Zero the struct before its first use. */
struct krc_reused_names {
    struct krc_partition_map topics;
    /* The settings files of deleted topics that were already read. */
    struct krc_partition_map read_files;
};

/* Returns 1 if the name was reused, else 0.  `id` belongs to the topic that has the name now. */
int krc_is_name_reused(struct krc_reused_names *names, const struct krc_manifest *manifest,
                       const char *topic, const struct krc_uuid *id, krc_error *error) KRC_MUST_USE;

void krc_reused_names_free(struct krc_reused_names *names);

#endif
