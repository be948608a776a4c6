/*
 * Downloads the files of saved settings and groups concurrently, before they are needed one by one.
 */
#ifndef KRC_BACKUP_RESTORE_SAVED_FILES_H
#define KRC_BACKUP_RESTORE_SAVED_FILES_H

#include "backup/restore/input.h"

/*
 * Downloads the files of the selected parts, which must be sorted, if the backup is one archive in
 * a bucket.
 */
int krc_input_download_saved(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/* Returns the content of a downloaded file, or NULL if it was not downloaded. */
const struct krc_buffer *krc_input_downloaded(const struct krc_restore_input *backup,
                                              const char *name);

/* Returns 1 if a downloaded file or the point shows that the part's topic was compacted. */
int krc_input_seems_compacted(const struct krc_restore_input *backup,
                              const struct krc_input_part *part, krc_error *error) KRC_MUST_USE;

#endif
