/*
 * Downloads the files of saved settings and groups concurrently.
 *
 * A file that cannot be downloaded or parsed is reported later, by the code that needs it.
 */
#include "backup/restore/saved_files.h"

#include <stdio.h>

#include "backup/points/saved_names.h"
#include "backup/restore/saved.h"
#include "base/vec.h"

static int download_saved_file(void *backup, size_t index, krc_error *error)
{
    const struct krc_restore_input *b = backup;
    struct krc_downloaded_file *file = &b->downloaded.list[index];
    int rc = krc_storage_get(b->archives->manifests[0]->storage, file->name, &file->text, error);
    if (rc <= 0)
        krc_buffer_free(&file->text);
    return rc == KRC_E_REFUSED ? KRC_OK : rc;
}

static int want_saved_file(struct krc_restore_input *b, const char *topic, krc_error *error)
{
    const struct krc_object_name name = krc_saved_name(topic);
    const struct krc_entry *entry =
        krc_listing_find(&b->archives->manifests[0]->listing, name.text);
    if (entry == NULL || krc_partition_map_find(&b->downloaded.by_name, name.text, 0) != NULL)
        return KRC_OK;
    KRC_TRY(KRC_GROW(b->downloaded.list, b->downloaded.count, error));
    KRC_TRY(
        krc_partition_map_add(&b->downloaded.by_name, name.text, 0, b->downloaded.count, error));
    b->downloaded.list[b->downloaded.count++] = (struct krc_downloaded_file){.name = entry->name};
    return KRC_OK;
}

int krc_input_download_saved(struct krc_restore_input *b, krc_error *error)
{
    if (b->archives->count != 1 ||
        !krc_storage_has(b->archives->manifests[0]->storage, KRC_HAS_SERVER))
        return KRC_OK;
    for (size_t i = 0; i < b->count; i++)
        if (b->parts[i].is_selected)
            KRC_TRY(want_saved_file(b, b->parts[i].topic, error));
    return krc_storage_run_each(b->archives->manifests[0]->storage, b->downloaded.count,
                                download_saved_file, b, error);
}

const struct krc_buffer *krc_input_downloaded(const struct krc_restore_input *b, const char *name)
{
    const size_t *at = krc_partition_map_find(&b->downloaded.by_name, name, 0);
    return at != NULL && b->downloaded.list[*at].text.len > 0 ? &b->downloaded.list[*at].text
                                                              : NULL;
}

int krc_input_seems_compacted(const struct krc_restore_input *b, const struct krc_input_part *part,
                              krc_error *error)
{
    const struct krc_topic_settings *then = krc_point_settings(&b->point, part->in_point);
    if (b->keeps_to_point && then != NULL)
        return krc_settings_compact(then);
    const struct krc_buffer *text = krc_input_downloaded(b, krc_saved_name(part->topic).text);
    if (text == NULL)
        return 0;
    struct krc_saved_topic saved = {0};
    int rc = krc_saved_topic_parse(&saved, (struct krc_bytes){text->data, text->len}, error);
    if (rc != KRC_E_NOMEM)
        rc = krc_settings_compact(&saved.settings);
    krc_saved_topic_free(&saved);
    return rc;
}
