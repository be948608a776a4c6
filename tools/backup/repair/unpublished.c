/*
 * Publishes the uploads that a killed backup has committed but not completed.
 *
 * Such an upload can be read, or damaged, only in a local directory.
 */
#include "backup/repair/unpublished.h"

#include "archive/staged_name.h"
#include "output/journal/missing.h"

int krc_publish_pending(struct krc_repairing *r, const struct krc_mended_partition *p)
{
    struct krc_commit_object c = krc_no_commit(r->storage, p->topic, p->partition);
    struct krc_missing_files missing = {0};
    const struct krc_manifest_history *h =
        krc_manifest_find(r->manifest, p->topic, p->partition, INT32_MAX);
    if (h == NULL || h->published_commit == p->last_commit)
        return KRC_OK;
    int rc = krc_commit_read_newest(&c, r->error);
    if (rc >= 0 && c.published < c.number)
        rc = krc_complete_files(&c, &missing, r->error);
    krc_missing_free(&missing);
    krc_commit_free(&c);
    return rc == KRC_E_MISMATCH ? KRC_OK : rc;
}

static int check_local_upload(struct krc_repairing *r, struct krc_manifest_file *file,
                              const char *upload)
{
    const struct krc_stored_file *row = &file->row;
    const struct krc_entry *e =
        krc_listing_find(&r->listing, krc_staged_name_of(row->name, upload).text);
    if (e == NULL || !row->checksum.is_known)
        return KRC_SOUND_UPLOAD;
    krc_locate_file(r, file, e->name, e->bytes);
    int rc = e->bytes >= row->bytes
                 ? krc_has_checksum(r->storage, e->name, row->bytes, row->checksum, r->error)
                 : 0;
    return rc < 0 ? rc : rc ? KRC_SOUND_UPLOAD : KRC_DAMAGED_UPLOAD;
}

/* An earlier run may have left an upload of the same name, which no commit has. */
int krc_find_upload(struct krc_repairing *r, struct krc_manifest_file *file)
{
    struct krc_listing staged = {KRC_LIST_STAGED, .prefix = file->row.name};
    if (r->executes || !krc_repair_has_journals(r) || file->row.is_finished)
        return KRC_NO_UPLOAD;
    int rc = krc_storage_list(r->storage, &staged, r->error);
    for (size_t i = 0; rc >= 0 && rc != KRC_SOUND_UPLOAD && i < staged.count; i++)
        rc = krc_storage_has(r->storage, KRC_HAS_PATHS)
                 ? check_local_upload(r, file, staged.entries[i].upload)
                 : KRC_SOUND_UPLOAD;
    krc_listing_free(&staged);
    return rc;
}
