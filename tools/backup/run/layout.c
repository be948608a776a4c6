/*
 * Finds out how an archive was created, so that a backup can continue it.
 *
 * Reads only the settings, so it costs the same for an archive of any size.
 */
#include "backup/run/layout.h"

#include <stdio.h>

#include "archive/commit.h"
#include "archive/manifest.h"
#include "consumer/config/config.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"

/* "1024", "24h", "1024, 15m", "500ms" or "none", as output/settings.c writes it. */
static void parse_stored_rotation(const char *text, struct krc_archive_layout *layout)
{
    for (char *unit; *text >= '0' && *text <= '9'; text = unit + strspn(unit, "hms, ")) {
        int64_t number = strtoll(text, &unit, 10);
        int64_t factor = *unit == 'h' ? 3600000 : *unit != 'm' ? 0 : unit[1] == 's' ? 1 : 60000;
        if (factor == 0)
            layout->rotate_bytes = number;
        else if (number <= INT64_MAX / factor)
            layout->rotate_ms = number * factor;
    }
}

int krc_archive_layout_of(struct krc_archive_layout *layout, struct krc_store *store,
                          const char *location, krc_error *error)
{
    const char *format, *compression = "none", *rotation = "", *group = "", *cluster_id = "";
    int rc = krc_store_get_setting(store, "format", &format, error);
    if (rc <= 0)
        return rc;
    if (strcmp(format, "segment") != 0)
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s is an archive of --format %s, which is not a backup: back up to "
                        "another directory or prefix",
                        location, format);
    layout->exists = true;
    KRC_TRY(krc_store_get_setting(store, "compression", &compression, error));
    layout->is_compressed = strcmp(compression, "none") != 0;
    KRC_TRY(krc_store_get_setting(store, "rotation", &rotation, error));
    parse_stored_rotation(rotation, layout);
    KRC_TRY(krc_store_get_setting(store, "group.id", &group, error));
    snprintf(layout->group, sizeof layout->group, "%s", group);
    KRC_TRY(krc_store_get_setting(store, "cluster.id", &cluster_id, error));
    snprintf(layout->cluster_id, sizeof layout->cluster_id, "%s", cluster_id);
    return KRC_OK;
}

int krc_archive_open_settings(struct krc_store **store, struct krc_storage *storage,
                              const char *store_file, const krc_config *config, krc_error *error)
{
    char path[4200];
    int has_journals =
        krc_storage_has(storage, KRC_HAS_PATHS) ? krc_has_journals(storage->location, error) : 1;
    KRC_TRY(has_journals);
    if (has_journals) {
        KRC_TRY(krc_store_open_in_memory(store, storage->location, error));
        return krc_settings_read(storage, *store, error);
    }
    if (store_file != NULL && *store_file != '\0')
        snprintf(path, sizeof path, "%s", store_file);
    else
        snprintf(path, sizeof path, "%s/" KRC_STORE_NAME, storage->location);
    int rc = krc_store_open_until(store, path, KRC_STORE_READ_ONLY, &config->interrupt, error);
    return rc == KRC_E_NOT_FOUND ? 0 : rc < 0 ? rc : 1;
}

int krc_archive_layout_read(struct krc_archive_layout *layout, struct krc_storage *storage,
                            const krc_config *config, krc_error *error)
{
    struct krc_store *store = NULL;
    *layout = (struct krc_archive_layout){0};
    int rc = krc_archive_open_settings(&store, storage, config->store_file, config, error);
    if (rc > 0)
        rc = krc_archive_layout_of(layout, store, storage->location, error);
    krc_store_close(store);
    return rc;
}
