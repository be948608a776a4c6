/*
 * Creates the object _krc/settings, and changes it.
 */
#include <stdio.h>

#include "output/bucket/bucket.h"

#include "archive/carried.h"
#include "store/snapshot.h"

/* 1 or 0.  Those of the system do not count. */
static int has_any_object(struct krc_storage *storage, krc_error *error)
{
    char name[KRC_FILE_NAME_MAX] = "";
    do {
        struct krc_listing l = {KRC_LIST_FILES, "", *name != '\0' ? name : NULL, .enough = 1};
        int rc = krc_storage_list(storage, &l, error);
        bool is_found = l.count > 0;
        snprintf(name, sizeof name, "%s", is_found ? l.entries[0].name : "");
        krc_listing_free(&l);
        if (rc < 0 || !is_found)
            return rc < 0 ? rc : 0;
    } while (krc_is_system_name(name) && strlen(name) < sizeof name - 1);
    return 1;
}

/* The settings are a replay's first object.  So in this order, one that starts at the same time is
 * not taken for a stranger. */
int krc_bucket_load_settings(struct krc_bucket *b, krc_error *error)
{
    int rc = b->has_objects ? 1 : has_any_object(b->site.storage, error);
    KRC_TRY(rc);
    b->has_objects = rc;
    return b->version = b->has_objects ? krc_settings_read(b->site.storage, b->store, error) : 0;
}

static int write_settings(struct krc_bucket *b, enum krc_put_condition condition, krc_error *error)
{
    struct krc_strbuf *text = &b->site.settings;
    krc_strbuf_free(text);
    KRC_TRY(krc_snapshot_take(b->store, NULL, text, error));
    b->site.version = strcmp(b->site.naming->extension, KRC_COMPRESSED_SEGMENT) == 0
                          ? KRC_COMPRESSED_VERSION
                          : KRC_BUCKET_VERSION;
    if (b->site.version == KRC_COMPRESSED_VERSION)
        b->site.storage->held_max = KRC_CARRIED_MAX;
    return krc_sealed_put_as(b->site.version, b->site.storage, KRC_SETTINGS_OBJECT, text, "",
                             condition, error);
}

int krc_bucket_upgrade(struct krc_bucket *b, char note[KRC_UPGRADE_NOTE_MAX], krc_error *error)
{
    if (b->version >= KRC_BUCKET_VERSION)
        return KRC_OK;
    KRC_TRY(write_settings(b, KRC_REPLACE, error));
    snprintf(note, KRC_UPGRADE_NOTE_MAX,
             "upgraded the offset store in %.300s from version %d to %d: all files are kept, but "
             "the krc "
             "that wrote them can no longer continue it",
             b->site.storage->location, b->version, KRC_BUCKET_VERSION);
    return KRC_OK;
}

/* They are read back, or else only the next run would find that it lacks that right. */
int krc_bucket_create_settings(struct krc_bucket *b, krc_error *error)
{
    int rc = write_settings(b, KRC_IF_ABSENT, error);
    b->is_untouched = rc == 1;
    b->has_objects = rc == 0;
    if (rc == 1)
        KRC_TRY(b->version = krc_settings_read(b->site.storage, b->store, error));
    return rc;
}

int krc_bucket_change_setting(struct krc_bucket *b, const char *name, const char *value,
                              krc_error *error)
{
    KRC_TRY(krc_store_begin(b->store, error));
    KRC_TRY(krc_store_end(b->store, krc_store_set_setting(b->store, name, value, error), error));
    return write_settings(b, KRC_REPLACE, error);
}

/* If the server takes them, they are the same as before. */
int krc_bucket_check_server(struct krc_bucket *b, krc_error *error)
{
    int rc = write_settings(b, KRC_IF_ABSENT, error);
    if (rc == 1) /* a lifecycle rule may have removed them */
        rc = write_settings(b, KRC_IF_ABSENT, error);
    if (rc <= 0)
        return rc;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot replay to %s: the server ignores If-None-Match, so records could be "
                    "lost or written twice; use a server with conditional writes",
                    b->site.storage->location);
}
