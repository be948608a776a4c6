/* Finds files in an archive that a query engine would read, although the manifest does not list them. */
#ifndef KRC_BACKUP_VERIFY_STRAYS_H
#define KRC_BACKUP_VERIFY_STRAYS_H

#include "backup/verify/archive.h"

int krc_verify_strays(const struct krc_manifest *manifest, const struct krc_archive_checks *checks,
                      krc_error *error) KRC_MUST_USE;

#endif
