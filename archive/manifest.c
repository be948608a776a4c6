/*
 * What can be said about an archive and its files once the manifest is loaded.
 */
#include "archive/manifest.h"

#include <stdio.h>

int krc_manifest_path(struct krc_manifest *m, const struct krc_storage *storage, const char *name,
                      const char **path, krc_error *error)
{
    const char *location = storage != NULL ? storage->location : "";
    size_t size = strlen(location) + strlen(name) + 2;
    char *text = krc_arena_take(&m->texts, size);
    if ((*path = text) == NULL)
        return krc_fail_nomem(error, size);
    snprintf(text, size, "%s%s%s", location, storage != NULL ? "/" : "", name);
    return KRC_OK;
}

int krc_manifest_place_file(struct krc_manifest_file *file, struct krc_storage *storage,
                            const struct krc_entry *entry, krc_error *error)
{
    KRC_TRY(krc_manifest_path(file->manifest, storage, entry->name, &file->path, error));
    file->storage = storage;
    file->name = file->path + strlen(storage->location) + 1;
    file->size = entry->bytes;
    file->state = file->size < file->row.bytes ? KRC_ARCHIVED_SHORT : KRC_ARCHIVED_PRESENT;
    return KRC_OK;
}

const char *krc_file_lack(const struct krc_manifest_file *file)
{
    if (file->storage != NULL)
        return file->state == KRC_ARCHIVED_SHORT ? "is truncated" : NULL;
    return file->state == KRC_ARCHIVED_STAGED ? "is not published yet; run the replay again"
                                              : "is missing";
}

int krc_manifest_check_readable(const struct krc_manifest *m, bool reads_committed,
                                krc_error *error)
{
    const struct krc_archive_settings *s = &m->settings;
    bool is_other_format = !s->has_segments && !s->has_lines;
    if (is_other_format || s->is_decoded)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "%s was written with %s%s, as its %s says, so it cannot give the original "
                        "records back; only segments and plain JSON lines are backups",
                        m->storage->location, is_other_format ? "--format " : "--decode",
                        is_other_format ? s->format : "", krc_last_part(m->path));
    if (s->has_lines && !s->is_committed && reads_committed)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "%s was written with --isolation-level read_uncommitted, so its aborted "
                        "records cannot be told from the committed ones: only that level reads it",
                        m->storage->location);
    return KRC_OK;
}

void krc_manifest_close(struct krc_manifest *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->history_count; i++)
        free(m->histories[i].read);
    free(m->histories);
    free(m->files);
    krc_listing_free(&m->listing);
    krc_arena_free(&m->texts);
    krc_storage_close(m->storage);
    free(m);
}
