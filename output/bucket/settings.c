/*
 * The object _krc/settings: {"version":1,"settings":[{"name":...,"value":...},...]}
 */
#include "output/bucket/bucket.h"
#include "output/s3/objects.h"
#include "store/snapshot.h"

struct settings_object {
    struct krc_bucket *bucket;
    struct krc_strbuf text;
};

/* The settings are a replay's first object.  So in this order, one that starts at the same time is
 * not taken for a stranger. */
static int get(void *arg, krc_error *error)
{
    struct settings_object *s = arg;
    struct krc_s3_listing l = {&s->bucket->s3, KRC_S3_OBJECTS, "", .enough = 1};
    int rc = s->bucket->has_objects ? KRC_OK : krc_s3_list(&l, error);
    s->bucket->has_objects |= l.count > 0;
    krc_s3_listing_free(&l);
    KRC_TRY(rc);
    return s->bucket->has_objects ? krc_s3_get(l.s3, KRC_SETTINGS_OBJECT, NULL, &s->text, error)
                                  : 0;
}

static int restore(struct krc_bucket *b, struct krc_bytes text, krc_error *error)
{
    struct krc_json *json;
    int rc = krc_json_parse(&json, text, error);
    if (rc != KRC_E_NOMEM && (rc = krc_check_bucket_version(json, error)) >= 0)
        rc = krc_snapshot_restore(b->store, NULL, json, error);
    krc_json_free(json);
    if (rc < 0)
        krc_error_in(error, "cannot use s3://%s/%s" KRC_SETTINGS_OBJECT, b->s3.bucket,
                     b->s3.prefix);
    return rc < 0 ? rc : 1;
}

int krc_bucket_load_settings(struct krc_bucket *b, krc_error *error)
{
    struct settings_object s = {.bucket = b};
    int rc = krc_s3_run(&b->s3, get, &s, error);
    if (rc == 1)
        rc = restore(b, krc_built_bytes(&s.text), error);
    krc_strbuf_free(&s.text);
    return rc;
}

static int write_settings(struct krc_bucket *b, enum krc_s3_condition condition, krc_error *error)
{
    struct krc_strbuf text = {0};
    krc_build(&text, "{\"version\":%d", KRC_BUCKET_VERSION);
    int rc = krc_snapshot_take(b->store, NULL, &text, error);
    krc_build(&text, "}\n");
    if (rc >= 0 && (rc = krc_strbuf_check(&text, error)) >= 0)
        rc = krc_s3_put_and_wait(&b->s3, KRC_SETTINGS_OBJECT, krc_built_bytes(&text), condition,
                                 error);
    krc_strbuf_free(&text);
    return rc;
}

/* A first run has nothing else to read, so only the next would find that it lacks the right. */
static int read_back(void *s3, krc_error *error)
{
    struct krc_strbuf text = {0};
    int rc = krc_s3_get(s3, KRC_SETTINGS_OBJECT, NULL, &text, error);
    krc_strbuf_free(&text);
    return rc;
}

int krc_bucket_create_settings(struct krc_bucket *b, krc_error *error)
{
    int rc = write_settings(b, KRC_S3_IF_ABSENT, error);
    b->is_untouched = rc == 1;
    b->has_objects = rc == 0;
    if (rc == 1)
        KRC_TRY(krc_s3_run(&b->s3, read_back, &b->s3, error));
    return rc;
}

int krc_bucket_change_setting(struct krc_bucket *b, const char *name, const char *value,
                              krc_error *error)
{
    KRC_TRY(krc_store_begin(b->store, error));
    KRC_TRY(krc_store_end(b->store, krc_store_set_setting(b->store, name, value, error), error));
    return write_settings(b, KRC_S3_ALWAYS, error);
}

/* If the server takes them, they are the same as before. */
int krc_bucket_check_server(struct krc_bucket *b, krc_error *error)
{
    int rc = write_settings(b, KRC_S3_IF_ABSENT, error);
    if (rc <= 0)
        return rc;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot replay to %s: the server ignores If-None-Match, so records could be "
                    "lost or written twice; use a server with conditional writes",
                    b->s3.owner.url);
}
