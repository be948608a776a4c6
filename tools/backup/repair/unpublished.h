/*
 * A killed backup leaves the files of its last commit to the next one, as uploads.  A repair publishes them
 * first.  A plan cannot, and reads them where they are.
 */
#ifndef KRC_BACKUP_REPAIR_UNPUBLISHED_H
#define KRC_BACKUP_REPAIR_UNPUBLISHED_H

#include "backup/repair/repair.h"

/* One that fails here is a hole. */
int krc_publish_pending(struct krc_repairing *r, const struct krc_mended_partition *p) KRC_MUST_USE;

/* For a copy of a file that had no bytes yet when the manifest was loaded. */
static inline void krc_locate_file(const struct krc_repairing *r, struct krc_manifest_file *file,
                                   const char *name, int64_t size)
{
    file->storage = r->storage;
    file->name = name;
    file->size = size;
}

/* In a plan, returns what the repair would publish for a missing file, and locates that. */
enum { KRC_NO_UPLOAD, KRC_SOUND_UPLOAD, KRC_DAMAGED_UPLOAD };
int krc_find_upload(struct krc_repairing *r, struct krc_manifest_file *file) KRC_MUST_USE;

#endif
