/*
 * The damage that a verification has saved in a backup, for krc status.  It has an object of its own,
 * because a running backup replaces the record of its run.
 */
#ifndef KRC_BACKUP_POINTS_VERIFIED_H
#define KRC_BACKUP_POINTS_VERIFIED_H

#include "admin/options.h"
#include "archive/storage.h"
#include "base/findings/findings.h"

#define KRC_VERIFIED "_krc/verified"

/*
 * Replaces the saved damage of the selected partitions with the damage in `found`.  NULL means no
 * damage.
 */
int krc_verified_save(struct krc_storage *storage, krc_restore_selects_fn *selects,
                      const void *selection, const krc_findings *found,
                      krc_error *error) KRC_MUST_USE;

/* Reports the saved damage of the partitions that the options select. */
int krc_verified_report(struct krc_storage *storage, const krc_options *options,
                        krc_findings *findings, krc_error *error) KRC_MUST_USE;

#endif
