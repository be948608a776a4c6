/*
 * Verifies archives of any format against their manifests, without a cluster.  Each file is read
 * once.  Segments and JSON lines are read as a restore reads them, in all their histories; other
 * formats are checked by their checksums.
 */
#ifndef KRC_BACKUP_VERIFY_ARCHIVE_H
#define KRC_BACKUP_VERIFY_ARCHIVE_H

#include "backup/verify/history.h"

/* Lets krc_open look up no more of an archive than these checks need. */
void krc_verify_only(krc_config *config, const struct krc_archive_checks *checks);

/*
 * Verifies the archives.  An error means that not everything could be checked.  Paths that are not
 * archives are left out.
 */
int krc_verify_archives(struct krc_archives *archives, const struct krc_archive_checks *checks,
                        krc_error *error) KRC_MUST_USE;

/* Compares a handle's other paths with the restore points in them, if they have any. */
int krc_verify_unlisted(const krc *handle, const struct krc_archive_checks *checks,
                        krc_error *error) KRC_MUST_USE;

#endif
