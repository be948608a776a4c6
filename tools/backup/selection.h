/*
 * Which partitions of archives a call works on.
 */
#ifndef KRC_BACKUP_SELECTION_H
#define KRC_BACKUP_SELECTION_H

#include "admin/options.h"
#include "archive/manifest.h"

/* Fails with KRC_E_NOT_FOUND if none of the manifests has a selected topic or partition. */
int krc_check_archived(const krc_options *options, const char *archive,
                       struct krc_manifest *const *manifests, size_t count,
                       krc_error *error) KRC_MUST_USE;

#endif
