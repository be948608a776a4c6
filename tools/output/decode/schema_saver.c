/*
 * Copies the schemas that records name from a registry into an archive.
 *
 * Nobody says which topics have schemas, and other binary data may look like any number of ids.  So where
 * the registry has known none of many, it is asked only once a minute.
 *
 * A schema in use is written again every hour, so that a lifecycle rule does not take it long before its
 * records.
 *
 * Scripts name a registry that never had to work, so with save.schemas=auto a replay depends on it only
 * once the archive has one of its responses.
 */
#include "output/decode/schema_saver.h"

#include <pthread.h>
#include <stdio.h>

#include "archive/saved_schemas.h"
#include "base/clock.h"
#include "base/partition_map.h"
#include "base/vec.h"
#include "output/decode/catalog.h"
#include "txnfilter/item.h"

enum { MISSES_MAX = 100, ASK_AGAIN_MS = 60 * 1000, SAVE_AGAIN_MS = 60 * 60 * 1000 };
enum { SAVE_SCHEMAS_AUTO = 2 };

/* Ids, each with the index of its field; all are forgotten together. */
struct recent_ids {
    struct krc_partition_map ids;
    int64_t until_ms;
};

/* The keys, or the values, of a topic. */
struct saved_field {
    bool has_schemas;
    int64_t misses, ask_ms;
};

struct krc_schema_saver {
    struct krc_field_decoder_owner owner;
    const char *to;
    pthread_mutex_t mutex; /* for the rest */
    struct krc_catalog *catalog;
    struct krc_storage *storage; /* opened when needed, and closed after a failure */
    int64_t
        resume_ms; /* when to ask again a registry that has never worked; 0: it has not failed */
    struct recent_ids saved, unknown;
    struct krc_partition_map by_name;
    struct saved_field *fields;
    size_t field_count;
};

int krc_schema_saver_open(struct krc_schema_saver **saver,
                          const struct krc_field_decoder_owner *owner, const char *to,
                          krc_error *error)
{
    struct krc_schema_saver *s = *saver = calloc(1, sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    s->owner = *owner;
    s->owner.lock_store = NULL;
    s->to = to;
    pthread_mutex_init(&s->mutex, NULL);
    KRC_TRY(krc_catalog_new(&s->catalog, &s->owner, error));
    return krc_catalog_use_store(s->catalog, NULL, error);
}

void krc_schema_saver_close(struct krc_schema_saver *s)
{
    if (s == NULL)
        return;
    krc_catalog_free(s->catalog);
    krc_storage_close(s->storage);
    krc_partition_map_free(&s->saved.ids);
    krc_partition_map_free(&s->unknown.ids);
    krc_partition_map_free(&s->by_name);
    pthread_mutex_destroy(&s->mutex);
    free(s->fields);
    free(s);
}

static bool is_recent_id(struct recent_ids *recent, int64_t kept_ms, const char *id, int field)
{
    if (krc_monotonic_ms() >= recent->until_ms) {
        krc_partition_map_free(&recent->ids);
        *recent = (struct recent_ids){.until_ms = krc_monotonic_ms() + kept_ms};
    }
    return krc_partition_map_find(&recent->ids, id, field) != NULL;
}

/* Returns its index. */
static int find_saved_field(struct krc_schema_saver *s, const struct krc_schema_query *q,
                            krc_error *error)
{
    const size_t *index = krc_partition_map_find(&s->by_name, q->topic, q->is_key);
    if (index != NULL)
        return (int)*index;
    KRC_TRY(KRC_GROW(s->fields, s->field_count, error));
    KRC_TRY(krc_partition_map_add(&s->by_name, q->topic, q->is_key, s->field_count, error));
    s->fields[s->field_count] = (struct saved_field){0};
    return (int)s->field_count++;
}

static void count_miss(const struct krc_schema_saver *s, struct saved_field *field,
                       const struct krc_schema_query *q)
{
    krc_error note;
    const char *name = q->is_key ? "keys" : "values";
    if (++field->misses >= MISSES_MAX)
        field->ask_ms = krc_monotonic_ms() + ASK_AGAIN_MS;
    if (field->misses == 1)
        (void)krc_fail(&note, KRC_E_NOT_FOUND,
                       "some %s of topic %s seem to name a schema that the registry lacks; if they "
                       "do, check schema.registry.url and decode.frame",
                       name, q->topic);
    else if (field->misses == MISSES_MAX && !field->has_schemas)
        (void)krc_fail(&note, KRC_E_NOT_FOUND,
                       "the %s of topic %s seem to have no schemas: from now on, krc looks up at "
                       "most one schema id a minute for them",
                       name, q->topic);
    else
        return;
    s->owner.note(s->owner.arg, KRC_KIND_REMARK, "", note.message);
}

static bool may_do_without(const struct krc_schema_saver *s, int failure)
{
    struct krc_listing saved = {KRC_LIST_FILES, KRC_SAVED_SCHEMAS, .enough = 1};
    krc_error ignored;
    const krc_config *config = s->owner.config;
    if (config->saves_schemas != SAVE_SCHEMAS_AUTO || config->is_strict || s->storage == NULL ||
        failure == KRC_E_NOMEM || failure == KRC_E_INTERRUPTED)
        return false;
    bool has_none = krc_storage_list(s->storage, &saved, &ignored) >= 0 && saved.count == 0;
    krc_listing_free(&saved);
    return has_none;
}

/* Only a follower can ask again without waiting for the answer. */
static void do_without(struct krc_schema_saver *s, const struct krc_schema_query *q, krc_error *why)
{
    krc_error_in(why, "the records are saved without their schemas");
    if (s->resume_ms == 0)
        s->owner.note(s->owner.arg, KRC_KIND_NO_SCHEMAS, "", why->message);
    s->resume_ms = q->asking == KRC_ASK_AHEAD ? krc_monotonic_ms() + ASK_AGAIN_MS : INT64_MAX;
}

enum { SCHEMA_UNKNOWN, SCHEMA_EXISTS, SCHEMA_SKIPPED };

/* Returns one of those.  A schema that is not valid stops no backup. */
static int copy_schema(struct krc_schema_saver *s, const struct krc_schema_query *q,
                       krc_error *error)
{
    int rc =
        s->storage != NULL ? KRC_OK : krc_storage_open(&s->storage, s->to, s->owner.config, error);
    if (rc >= 0)
        rc = krc_catalog_copy(s->catalog, q, s->storage, error);
    if (rc >= 0 || rc == KRC_E_BUSY)
        return rc;
    if (rc != KRC_E_CORRUPT && may_do_without(s, rc)) {
        do_without(s, q, error);
        return SCHEMA_SKIPPED;
    }
    krc_storage_close(s->storage);
    s->storage = NULL;
    krc_error_in(error, "cannot save a schema of topic %s", q->topic);
    if (rc != KRC_E_CORRUPT)
        return rc;
    s->owner.note(s->owner.arg, KRC_KIND_NO_SCHEMAS, "", error->message);
    return SCHEMA_EXISTS;
}

static int save_unless_recent(struct krc_schema_saver *s, struct krc_schema_query *q,
                              krc_error *error)
{
    char id[KRC_UUID_TEXT_SIZE];
    int index = find_saved_field(s, q, error);
    KRC_TRY(index);
    struct saved_field *field = &s->fields[index];
    int64_t now_ms = krc_monotonic_ms();
    if (now_ms < s->resume_ms || (!field->has_schemas && now_ms < field->ask_ms))
        return KRC_OK;
    if (q->frame->kind == KRC_ID_GUID)
        krc_uuid_text(id, q->frame->bytes);
    else
        snprintf(id, sizeof id, "%d:%lld", (int)q->frame->kind, (long long)q->frame->id);
    if (is_recent_id(&s->saved, SAVE_AGAIN_MS, id, index) ||
        is_recent_id(&s->unknown, ASK_AGAIN_MS, id, index))
        return KRC_OK;
    if (!field->has_schemas && field->misses > 0)
        q->timestamp_ms = -1; /* do not wait for it to spread */
    int exists = copy_schema(s, q, error);
    KRC_TRY(exists);
    if (exists == SCHEMA_SKIPPED)
        return KRC_OK;
    field->has_schemas |= exists;
    if (!exists)
        count_miss(s, field, q);
    return krc_partition_map_add(exists ? &s->saved.ids : &s->unknown.ids, id, index, 0, error);
}

/* Replaces `last`, if the record names a schema of a registry, and another one than that. */
static bool names_other_schema(const struct krc_schema_saver *s, const struct krc_record *record,
                               bool is_key, struct krc_schema_id *last)
{
    struct krc_bytes in = is_key ? record->key : record->value;
    krc_error ignored;
    if (in.data == NULL)
        return false;
    struct krc_decoding d = {krc_cursor(in.data, in.len), .error = &ignored};
    struct krc_schema_id frame = {.id = -1};
    enum krc_framing framing = (enum krc_framing)s->owner.config->decode_frame;
    krc_schema_id_take(&frame, &d, framing, is_key, record->headers);
    if (frame.kind == KRC_ID_NONE && frame.may_be_apicurio) /* its headers say what they are */
        krc_schema_id_take(&frame, &d, KRC_FRAMING_GLOBAL_8, is_key, record->headers);
    if (frame.kind == KRC_ID_NONE || frame.kind >= KRC_ID_FINGERPRINT ||
        (frame.kind == last->kind && frame.id == last->id &&
         (frame.kind != KRC_ID_GUID || memcmp(frame.bytes, last->bytes, 16) == 0)))
        return false;
    *last = frame;
    return true;
}

int krc_save_schemas(struct krc_schema_saver *s, const char *topic, const struct krc_item *item,
                     bool is_ahead, krc_error *error)
{
    struct krc_schema_id last[2] = {{0}};
    struct krc_record record;
    if (s == NULL || item->type != KRC_ITEM_RECORDS)
        return KRC_OK;
    for (struct krc_item rest = *item; krc_item_next_record(&rest, &record);)
        for (int is_key = 0; is_key < 2; is_key++) {
            if (!names_other_schema(s, &record, is_key, &last[is_key]))
                continue;
            struct krc_schema_query query = {&last[is_key], topic, is_key, record.timestamp_ms,
                                             .asking = is_ahead ? KRC_ASK_AHEAD : KRC_ASK_ONCE};
            pthread_mutex_lock(&s->mutex);
            int rc = save_unless_recent(s, &query, error);
            pthread_mutex_unlock(&s->mutex);
            KRC_TRY(rc);
        }
    return KRC_OK;
}
