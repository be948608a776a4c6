/* Finds files in an archive that a query engine would read, although the manifest does not list them. */
#ifndef KRC_BACKUP_VERIFY_STRAYS_H
#define KRC_BACKUP_VERIFY_STRAYS_H

#include "archive/manifest.h"

/* Checks the partitions for which `selects` returns true. */
int krc_verify_strays(const struct krc_manifest *manifest,
                      bool (*selects)(const void *selection, const char *topic, int32_t partition),
                      const void *selection, krc_findings *findings, krc_error *error) KRC_MUST_USE;

#endif
