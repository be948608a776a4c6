/*
 * What can be said about an archive and its files once the manifest is loaded.
 */
#include "archive/manifest.h"

#include <stdio.h>

#include "base/bytes.h"

static int compare_partitions(const struct krc_manifest_history *h, const char *topic,
                              int32_t partition)
{
    int order = strcmp(h->topic, topic);
    return order != 0 ? order : (h->partition > partition) - (h->partition < partition);
}

size_t krc_manifest_count_up_to(const struct krc_manifest *m, const char *topic, int32_t partition,
                                int32_t number)
{
    size_t low = 0;
    for (size_t high = m->history_count; low < high;) {
        size_t middle = low + (high - low) / 2;
        int order = compare_partitions(&m->histories[middle], topic, partition);
        if (order < 0 || (order == 0 && m->histories[middle].number <= number))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct krc_manifest_history *krc_manifest_find(const struct krc_manifest *m, const char *topic,
                                               int32_t partition, int32_t number)
{
    size_t count = krc_manifest_count_up_to(m, topic, partition, number);
    struct krc_manifest_history *h = count > 0 ? &m->histories[count - 1] : NULL;
    return h != NULL && compare_partitions(h, topic, partition) == 0 &&
                   (h->number == number || number == INT32_MAX)
               ? h
               : NULL;
}

const struct krc_manifest_history *krc_first_of_log(const struct krc_manifest_history *h)
{
    while (h->cause == KRC_HISTORY_TRUNCATED)
        h--;
    return h;
}

const struct krc_manifest_history *krc_last_of_log(const struct krc_manifest_history *h)
{
    while (!h->is_newest && h[1].cause == KRC_HISTORY_TRUNCATED)
        h++;
    return h;
}

int64_t krc_history_kept_until(const struct krc_manifest_history *h,
                               const struct krc_manifest_history *later)
{
    int64_t until = KRC_NO_END;
    for (; h < later; h++)
        until = krc_least(until, h[1].account.from);
    return until;
}

/* A segment may have markers after its last record. */
struct krc_offset_range krc_range_of_file(const struct krc_manifest_history *h, size_t i)
{
    const struct krc_stored_file *row = &h->files[i].row;
    int64_t next = i + 1 < h->file_count ? h->files[i + 1].row.first_offset : h->account.to;
    bool ends_with_record = row->last_offset >= 0 && (!h->manifest->settings.has_segments ||
                                                      h->files[i].state == KRC_ARCHIVED_UNLISTED);
    return (struct krc_offset_range){row->first_offset,
                                     ends_with_record ? row->last_offset + 1 : next};
}

bool krc_file_has_expired(const struct krc_manifest_history *h,
                          const struct krc_manifest_file *file)
{
    const struct krc_file_span *span = &file->span;
    return krc_is_stand_in(file) ? krc_expired_skip(&h->expired, span->from) >= span->to
                                 : krc_expired_has_file(&h->expired, span->from, span->to);
}

int krc_manifest_path(struct krc_manifest *m, const struct krc_storage *storage, const char *name,
                      const char **path, krc_error *error)
{
    if (storage == NULL)
        return krc_arena_keep(&m->texts, path, name, error);
    return krc_arena_format(&m->texts, path, error, "%s/%s", storage->location, name);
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
    if (file->state == KRC_ARCHIVED_SKIPPED)
        return "was not looked up";
    if (file->state == KRC_ARCHIVED_STAGED && file->row.is_finished &&
        file->manifest->origin == KRC_FROM_JOURNAL)
        return "is missing, but its commit has a copy; run the backup again, or krc replay "
               "--recover";
    return file->state == KRC_ARCHIVED_STAGED
               ? "is not published yet; run the replay again, or krc replay --recover"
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
                        m->storage->location,
                        s->has_column_list ? "--columns"
                        : is_other_format  ? "--format "
                                           : "--decode",
                        is_other_format && !s->has_column_list ? s->format : "",
                        krc_last_part(m->path));
    if (s->has_lines && !s->is_committed && reads_committed)
        return krc_fail(
            error, KRC_E_UNSUPPORTED,
            "%s was written with --isolation-level read_uncommitted, so its aborted records cannot "
            "be told from the committed ones: read it with the same isolation level",
            m->storage->location);
    return KRC_OK;
}

void krc_manifest_close(struct krc_manifest *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->history_count; i++) {
        free(m->histories[i].read);
        free(m->histories[i].expired.list);
    }
    free(m->histories);
    free(m->files);
    krc_listing_free(&m->listing);
    krc_arena_free(&m->texts);
    krc_storage_close(m->storage);
    free(m);
}
