/*
 * The object _krc/settings: {"version":1,"settings":[{"name":...,"value":...},...]}
 */
#include "output/bucket/bucket.h"
#include "archive/s3/objects.h"
#include "store/snapshot.h"

/* The settings are a replay's first object.  So in this order, one that starts at the same time is
 * not taken for a stranger. */
int krc_bucket_load_settings(struct krc_bucket *b, krc_error *error)
{
    struct krc_listing l = {KRC_LIST_FILES, "", .enough = 1};
    int rc = b->has_objects ? KRC_OK : krc_storage_list(b->storage, &l, error);
    b->has_objects |= l.count > 0;
    krc_listing_free(&l);
    KRC_TRY(rc);
    return b->has_objects ? krc_survey_settings(b->storage, b->store, error) : 0;
}

static int write_settings(struct krc_bucket *b, enum krc_put_condition condition, krc_error *error)
{
    struct krc_strbuf text = {0};
    krc_build(&text, "{\"version\":%d", KRC_BUCKET_VERSION);
    int rc = krc_snapshot_take(b->store, NULL, &text, error);
    krc_build(&text, "}\n");
    if (rc >= 0 && (rc = krc_strbuf_check(&text, error)) >= 0)
        rc = b->storage->ops->put(b->storage, KRC_SETTINGS_OBJECT, krc_built_bytes(&text),
                                  condition, error);
    krc_strbuf_free(&text);
    return rc;
}

/* They are read back, or else only the next run would find that it lacks that right. */
int krc_bucket_create_settings(struct krc_bucket *b, krc_error *error)
{
    int rc = write_settings(b, KRC_IF_ABSENT, error);
    b->is_untouched = rc == 1;
    b->has_objects = rc == 0;
    if (rc == 1)
        KRC_TRY(krc_survey_settings(b->storage, b->store, error));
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
    if (rc <= 0)
        return rc;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot replay to %s: the server ignores If-None-Match, so records could be "
                    "lost or written twice; use a server with conditional writes",
                    b->storage->location);
}
