/*
 * Publishes the uploads that a killed backup's last commit has left for the next run.  A repair
 * does this first.  A dry run cannot publish the uploads, and reads them in place.
 */
#ifndef KRC_BACKUP_REPAIR_UNPUBLISHED_H
#define KRC_BACKUP_REPAIR_UNPUBLISHED_H

#include "backup/repair/repair.h"

/* Publishes a partition's pending uploads.  A file that cannot be published is treated as
 * missing. */
int krc_publish_pending(struct krc_repairing *r, const struct krc_mended_partition *p) KRC_MUST_USE;

/*
 * Sets the location in a copy of a manifest entry, whose file had no bytes yet when the manifest
 * was loaded.
 */
static inline void krc_locate_file(const struct krc_repairing *r, struct krc_manifest_file *file,
                                   const char *name, int64_t size)
{
    file->storage = r->storage;
    file->name = name;
    file->size = size;
}

/* In a dry run, returns what the repair would publish for a missing file, and locates the
 * upload. */
enum { KRC_NO_UPLOAD, KRC_SOUND_UPLOAD, KRC_DAMAGED_UPLOAD };
int krc_find_upload(struct krc_repairing *r, struct krc_manifest_file *file) KRC_MUST_USE;

#endif
