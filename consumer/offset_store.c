/*
 * Opens a consumer's offset store, and checks that its offsets belong to this cluster and group, and
 * not to a replay.
 */
#include <string.h>

#include "base/shell.h"
#include "consumer/private.h"

int krc_refuse_sink(struct krc_store *store, const char *path, krc_error *error)
{
    int rc = krc_store_has_sink(store, error);
    if (rc == 1)
        rc = krc_fail(error, KRC_E_STATE,
                      "%s holds the position of a replay output; moving it would duplicate or "
                      "lose records: use another store",
                      path);
    return rc;
}

void krc_note_upgrade(krc *handle)
{
    char note[KRC_UPGRADE_NOTE_MAX];
    if (krc_store_was_upgraded(handle->store, note))
        krc_note_kind(handle, KRC_KIND_STORE_UPGRADED, "", note);
}

int krc_open_offset_store(krc *handle, krc_error *error)
{
    KRC_TRACE(&handle->config->tracer, KRC_TRACE_STORE, "opening %s for group %s",
              handle->config->store_file, krc_store_group(handle->config));
    KRC_TRY(krc_store_open_until(&handle->store, handle->config->store_file, KRC_STORE_CREATE,
                                 &handle->config->interrupt, error));
    krc_note_upgrade(handle);
    return krc_refuse_sink(handle->store, handle->config->store_file, error);
}

void krc_retry_store_later(krc *handle)
{
    enum { BACKOFF_MIN_MS = 20, BACKOFF_MAX_MS = 1000 };
    handle->store_backoff_ms =
        krc_least(krc_greatest(2 * handle->store_backoff_ms, BACKOFF_MIN_MS), BACKOFF_MAX_MS);
    if (handle->client != NULL)
        handle->client->cluster.retry_alarm_ms = krc_loop_now_ms() + handle->store_backoff_ms;
}

struct krc_cluster_here krc_handle_here(const krc *handle)
{
    return (struct krc_cluster_here){.client = handle->client,
                                     .places = &handle->places,
                                     .moved = handle->config->moved_cluster};
}

const char *krc_cluster_name(const krc *handle)
{
    KRC_HOLD(handle);
    struct krc_cluster_here here = krc_handle_here(handle);
    return krc_cluster_id_here(&here);
}

int krc_check_store(krc *handle, krc_error *error)
{
    struct krc_cluster_here here = krc_handle_here(handle);
    if (handle->store == NULL || handle->cluster_checked)
        return KRC_OK;
    if (krc_cluster_id_here(&here)[0] == '\0') {
        /* Unlike a cluster, log directories cannot report their cluster id later, so the check is
         * final. */
        handle->cluster_checked = handle->client == NULL;
        return KRC_OK;
    }
    krc_commits_join_writer(handle);
    int rc =
        krc_take_cluster(krc_idle_store(handle), krc_store_group(handle->config), &here, error);
    handle->cluster_checked = rc >= 0;
    handle->claims_cluster = rc == 1;
    return rc < 0 ? rc : KRC_OK;
}

KRC_COLD int krc_refuse_renamed_group(krc *handle, const struct krc_topic_partition *place,
                                      krc_error *error)
{
    const char *group = krc_store_group(handle->config);
    struct krc_store *store = krc_idle_store(handle);
    if (strcmp(group, "default") == 0)
        return KRC_OK;
    int rc = krc_store_is_left_in_default(store, group, place->topic, place->partition, error);
    if (rc <= 0)
        return rc;
    struct krc_shell_text file = krc_shell_argument("--store", krc_store_path(store));
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s-%d: the store has its offset under the group \"default\", so group \"%s\" "
                    "would start again: to keep using \"default\", remove group.id (-g); to start "
                    "separately, use krc offsets reset; to continue under the new name, run: krc "
                    "offsets export %s -g default | krc offsets import %s %s",
                    place->topic, (int)place->partition, group, file.text, file.text,
                    KRC_SHELL("-g", group));
}
