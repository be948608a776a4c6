/*
 * Creates the object _krc/settings, and changes it.
 */
#include <stdio.h>

#include "output/journal/journals.h"

#include "archive/carried.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

/* 1 or 0.  Files that the operating system creates do not count. */
static int has_any_object(struct krc_storage *storage, krc_error *error)
{
    char name[KRC_FILE_NAME_MAX] = "";
    do {
        KRC_AUTO(krc_listing_free)
        struct krc_listing l = {KRC_LIST_FILES, "", *name != '\0' ? name : NULL, .enough = 1};
        KRC_TRY(krc_storage_list(storage, &l, error));
        if (l.count == 0)
            return 0;
        snprintf(name, sizeof name, "%s", l.entries[0].name);
    } while (krc_is_system_name(name) && strlen(name) < sizeof name - 1);
    return 1;
}

/* The settings are a replay's first object.  Looking for other objects before them ensures
 * that the files of a replay that starts at the same time are not taken for foreign ones. */
int krc_journals_load_settings(struct krc_journals *all, krc_error *error)
{
    int rc = all->has_objects ? 1 : has_any_object(all->site.storage, error);
    KRC_TRY(rc);
    all->has_objects = rc;
    return all->version =
               all->has_objects ? krc_settings_read(all->site.storage, all->store, error) : 0;
}

static int write_settings(struct krc_journals *all, enum krc_put_condition condition,
                          krc_error *error)
{
    struct krc_strbuf *text = &all->site.settings;
    krc_strbuf_free(text);
    KRC_TRY(krc_snapshot_take(all->store, NULL, text, error));
    all->site.version = strcmp(all->site.naming->extension, KRC_COMPRESSED_SEGMENT) == 0
                            ? KRC_COMPRESSED_VERSION
                            : KRC_BUCKET_VERSION;
    if (all->site.version == KRC_COMPRESSED_VERSION)
        all->site.storage->held_max = KRC_CARRIED_MAX;
    return krc_sealed_put_as(all->site.version, all->site.storage, KRC_SETTINGS_OBJECT, text, "",
                             condition, error);
}

int krc_journals_upgrade(struct krc_journals *all, char note[KRC_UPGRADE_NOTE_MAX],
                         krc_error *error)
{
    if (all->version >= KRC_BUCKET_VERSION)
        return KRC_OK;
    KRC_TRY(write_settings(all, KRC_REPLACE, error));
    snprintf(note, KRC_UPGRADE_NOTE_MAX,
             "upgraded the offset store in %.300s from version %d to %d: all files are kept, but "
             "the krc "
             "that wrote them can no longer continue it",
             all->site.storage->location, all->version, KRC_BUCKET_VERSION);
    return KRC_OK;
}

/* Reads the settings back, so that a missing right to read shows now, and not in the next run. */
int krc_journals_create_settings(struct krc_journals *all, krc_error *error)
{
    int rc = write_settings(all, KRC_IF_ABSENT, error);
    all->is_untouched = rc == 1;
    all->has_objects = rc == 0;
    if (rc == 1)
        KRC_TRY(all->version = krc_settings_read(all->site.storage, all->store, error));
    return rc;
}

int krc_journals_change_setting(struct krc_journals *all, const char *name, const char *value,
                                krc_error *error)
{
    KRC_TRY(krc_store_begin(all->store, error));
    KRC_TRY(
        krc_store_end(all->store, krc_store_set_setting(all->store, name, value, error), error));
    return write_settings(all, KRC_REPLACE, error);
}

/* Probes by creating the same settings again, which is harmless if the server wrongly accepts it. */
int krc_journals_check_server(struct krc_journals *all, krc_error *error)
{
    int rc = write_settings(all, KRC_IF_ABSENT, error);
    if (rc == 1) /* a lifecycle rule may have removed them */
        rc = write_settings(all, KRC_IF_ABSENT, error);
    if (rc <= 0)
        return rc;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot replay to %s: the server ignores If-None-Match, so records could be "
                    "lost or written twice; use a server with conditional writes",
                    all->site.storage->location);
}
