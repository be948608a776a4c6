/*
 * Finds out whether a backup has seen another topic with the same name.
 *
 * The run saves settings meanwhile.  It copies a deleted topic's file before it replaces it, so the
 * topic's own file is read first here.
 */
#include "backup/run/reused_names.h"

#include "backup/restore/saved.h"
#include "util/cleanup.h"

/* `id` is NULL for the file of a deleted topic.  A damaged file shows nothing. */
static int note_if_reused(struct krc_reused_names *names, struct krc_storage *storage,
                          const char *file, const struct krc_uuid *id, krc_error *error)
{
    struct krc_saved_topic saved = {0};
    int rc = krc_saved_topic_get(&saved, storage, file, error);
    if (rc >= 0 && saved.topic != NULL && (id == NULL || krc_is_other_topic(&saved.id, id)))
        rc = krc_partition_map_add(&names->topics, saved.topic, 0, 0, error);
    krc_saved_topic_free(&saved);
    return rc == KRC_E_CORRUPT || rc == KRC_E_INVALID ? KRC_OK : rc;
}

static int note_deleted_names(struct krc_reused_names *names, struct krc_storage *storage,
                              krc_error *error)
{
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_FILES, .prefix = KRC_SAVED_DELETED};
    KRC_TRY(krc_storage_list(storage, &l, error));
    for (size_t i = 0; i < l.count; i++) {
        const char *file = l.entries[i].name;
        if (krc_partition_map_find(&names->read_files, file, 0) != NULL)
            continue;
        KRC_TRY(note_if_reused(names, storage, file, NULL, error));
        KRC_TRY(krc_partition_map_add(&names->read_files, file, 0, 0, error));
    }
    return KRC_OK;
}

int krc_is_name_reused(struct krc_reused_names *names, const struct krc_manifest *m,
                       const char *topic, const struct krc_uuid *id, krc_error *error)
{
    for (size_t i = 0; i < m->history_count; i++)
        if (strcmp(m->histories[i].topic, topic) == 0 &&
            krc_is_other_topic(&m->histories[i].topic_id, id))
            return 1;
    KRC_TRY(note_if_reused(names, m->storage, krc_saved_name(topic).text, id, error));
    KRC_TRY(note_deleted_names(names, m->storage, error));
    return krc_partition_map_find(&names->topics, topic, 0) != NULL;
}

void krc_reused_names_free(struct krc_reused_names *names)
{
    krc_partition_map_free(&names->topics);
    krc_partition_map_free(&names->read_files);
}
