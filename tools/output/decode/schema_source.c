/*
 * Gets a schema's description from the offset store, an archive or the registry.
 *
 * Responses are texts with a NUL; in the store, an empty one means that there is no such schema.
 */
#include "output/decode/schema_source.h"

#include <stdio.h>

#include "base/bytes.h"
#include "util/cleanup.h"
#include "util/json_string.h"
#include "output/decode/references.h"
#include "store_tables/schemas.h"

/* ---- The store ----------------------------------------------------------------------------- */

static const char *text_in(const struct krc_buffer *buffer)
{
    return (const char *)buffer->data;
}

static void lock_store(const struct krc_schema_source *c, bool locked)
{
    const struct krc_field_decoder_owner *owner = c->registry.owner;
    if (owner->lock_store != NULL)
        owner->lock_store(owner->arg, locked);
}

/* An archive's records were written with its own schemas, whatever a registry has now. */
static int load_archived(struct krc_schema_source *c, const char *path, struct krc_buffer *answer,
                         krc_error *error)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < c->archives.count; i++)
        rc = krc_saved_schema_load(c->archives.list[i], path, answer, error);
    return rc;
}

static int cache(struct krc_schema_source *c, const char *path, const char *answer,
                 krc_error *error)
{
    lock_store(c, true);
    int rc = c->store == NULL
                 ? KRC_OK
                 : krc_store_put_schema(c->store, path, c->registry.urls, answer, error);
    lock_store(c, false);
    return rc;
}

static int load_stored(struct krc_schema_source *c, const char *path, struct krc_buffer *answer,
                       krc_error *error)
{
    struct krc_storage *output = c->copy_to != NULL ? c->copy_to : c->output;
    lock_store(c, true);
    int rc = c->store == NULL ? 0 : krc_store_load_schema(c->store, path, answer, error);
    lock_store(c, false);
    if (rc == 0 && output != NULL && (rc = krc_saved_schema_load(output, path, answer, error)) == 1)
        KRC_TRY(cache(c, path, text_in(answer), error));
    return rc;
}

static bool is_confirmed(const struct krc_schema_source *c, const char *path)
{
    return krc_partition_map_find(&c->confirmed, path, 0) != NULL;
}

static int load(struct krc_schema_source *c, const char *path, struct krc_buffer *answer,
                krc_error *error)
{
    int rc = load_stored(c, path, answer, error);
    c->has_used_old |= rc == 1 && answer->data[0] != '\0' && !is_confirmed(c, path);
    return rc != 0 ? rc : load_archived(c, path, answer, error);
}

static int save(struct krc_schema_source *c, const char *path, const char *answer, krc_error *error)
{
    if (*answer != '\0' && c->output != NULL)
        KRC_TRY(krc_saved_schema_put(c->output, path, answer, error));
    KRC_TRY(cache(c, path, answer, error));
    return *answer != '\0' && krc_schema_source_stores(c)
               ? krc_partition_map_add(&c->confirmed, path, 0, 0, error)
               : KRC_OK;
}

/* ---- The registry -------------------------------------------------------------------------- */

enum { PATH_SIZE = 10000 };

static int describe(struct krc_buffer *answer, const char *schema, const char *references,
                    krc_error *error)
{
    answer->len = 0;
    KRC_TRY(krc_buffer_append(answer, "{\"schema\":", strlen("{\"schema\":"), error));
    int is_text = krc_json_quote(answer, krc_bytes_of(schema), error);
    KRC_TRY(is_text);
    if (!is_text)
        return krc_fail(error, KRC_E_CORRUPT, "it is not UTF-8");
    KRC_TRY(krc_buffer_append(answer, ",\"references\":", strlen(",\"references\":"), error));
    KRC_TRY(krc_buffer_append(answer, references, strlen(references), error));
    KRC_TRY(krc_buffer_append(answer, "}", sizeof "}", error));
    return 1;
}

/* Apicurio has one resource for a schema and one for its references.  Its version 3 also serves
 * the API of version 2. */
static int ask_apicurio(struct krc_registry *registry, const char *path, int64_t doubt_ms,
                        struct krc_buffer *answer, krc_error *error)
{
    struct krc_buffer schema = {0}, references = {0};
    char full[PATH_SIZE];
    int version = strstr(registry->urls, "/apis/registry/v3") != NULL ? 3 : 2;
    snprintf(full, sizeof full, "/apis/registry/v%d%s%s", version, path,
             version == 3 && krc_has_prefix(path, "/groups/") ? "/content" : "");
    struct krc_registry_query query = {full, KRC_SCHEMA_TEXT, doubt_ms, false};
    int rc = krc_registry_get(registry, &query, &schema, error);
    if (rc == KRC_REGISTRY_HAS_IT) {
        snprintf(full, sizeof full, "/apis/registry/v%d%s/references", version, path);
        query = (struct krc_registry_query){full, KRC_JSON_LIST, 0, true};
        if ((rc = krc_registry_get(registry, &query, &references, error)) >= 0)
            rc = describe(answer, text_in(&schema),
                          rc == KRC_REGISTRY_HAS_IT ? text_in(&references) : "[]", error);
    }
    krc_buffer_free(&schema);
    krc_buffer_free(&references);
    return rc;
}

/* The path of an id without its subject; false: it has none. */
static bool drop_subject(const char *path, char plain[PATH_SIZE])
{
    const char *query = strstr(path, "?subject=");
    if (query != NULL)
        snprintf(plain, PATH_SIZE, "%.*s", (int)(query - path), path);
    return query != NULL;
}

/* If the subject lacks an id, Confluent's registry looks in the whole context; others have to be
 * asked again.  A 404 for a GUID is from an older registry only if that knows the path of ids. */
static int ask(struct krc_registry *registry, const char *path, int64_t doubt_ms,
               struct krc_buffer *answer, krc_error *error)
{
    char plain[PATH_SIZE];
    if (krc_has_prefix(path, "/ids/") || krc_has_prefix(path, "/groups/"))
        return ask_apicurio(registry, path, doubt_ms, answer, error);
    struct krc_registry_query query = {path, KRC_SCHEMA_OBJECT, doubt_ms,
                                       krc_has_prefix(path, "/schemas/guids/")};
    int rc = krc_registry_get(registry, &query, answer, error);
    if (rc == KRC_REGISTRY_LACKS_IT && drop_subject(path, plain))
        return krc_registry_get(registry, &(struct krc_registry_query){.path = plain}, answer,
                                error);
    if (rc != KRC_REGISTRY_LACKS_API)
        return rc;
    query = (struct krc_registry_query){.path = "/schemas/ids/0"};
    KRC_TRY(krc_registry_get(registry, &query, answer, error));
    return 0;
}

/* 1: found; 0: there is no such schema.  The store decides that only without a registry, and only
 * then does an id that was stored without a subject count for any. */
static int get_text(struct krc_schema_source *c, const char *path, int64_t doubt_ms,
                    struct krc_buffer *answer, krc_error *error)
{
    char plain[PATH_SIZE];
    int found = load(c, path, answer, error);
    if (found == 0 && krc_schema_source_is_offline(c) && drop_subject(path, plain))
        found = load(c, plain, answer, error);
    KRC_TRY(found);
    if (found && (answer->data[0] != '\0' || krc_schema_source_is_offline(c)))
        return answer->data[0] != '\0';
    if (krc_schema_source_is_offline(c))
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "the %s does not have %s: set schema.registry.url (--registry)",
                        c->archives.count > 0 ? "archive" : "store", path);
    const struct krc_lookup_request request = {c->registry.owner->config, ask, path, doubt_ms};
    KRC_TRY(found = c->asks_ahead ? krc_lookups_get(&c->lookups, &request, answer, error)
                                  : ask(&c->registry, path, doubt_ms, answer, error));
    KRC_TRY(save(c, path, found ? text_in(answer) : "", error));
    return found;
}

/* The registry's answers were checked, so the store is at fault if this fails. */
static int parse_answer(const char *path, const char *text, struct krc_json **answer,
                        krc_error *error)
{
    int rc = krc_json_parse(answer, krc_bytes_of(text), error);
    if (rc < 0 ? rc != KRC_E_CORRUPT : krc_json_text_of(*answer, "schema") != NULL)
        return rc;
    return krc_fail(error, KRC_E_STORE,
                    "the store's copy of %s is damaged: delete it from the table \"schemas\"",
                    path);
}

int krc_schema_source_get(struct krc_schema_source *c, const char *path, int64_t doubt_ms,
                          struct krc_json **description, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer text = {0};
    *description = NULL;
    int found = get_text(c, path, doubt_ms, &text, error);
    KRC_TRY(found);
    if (found == 1)
        KRC_TRY(parse_answer(path, text_in(&text), description, error));
    if (c->copy_to != NULL)
        KRC_TRY(krc_saved_schema_put(c->copy_to, path, found ? text_in(&text) : "", error));
    return found;
}

/* The latest version of a subject may change in the same registry, so a stored one stays valid. */
static int get_current_text(struct krc_schema_source *c, const char *path, bool replaces,
                            struct krc_buffer *answer, krc_error *error)
{
    bool is_valid = is_confirmed(c, path) || (krc_is_path_of_latest(path) && !replaces);
    int found = is_valid ? load_stored(c, path, answer, error) : 0;
    if (found == 0)
        found = load_archived(c, path, answer, error);
    if (found == 0 && !krc_schema_source_is_offline(c))
        found = ask(&c->registry, path, 0, answer, error);
    return found == 1 ? answer->data[0] != '\0' : found;
}

int krc_schema_source_get_current(struct krc_schema_source *c, const char *path, bool replaces,
                                  struct krc_json **description, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer text = {0};
    *description = NULL;
    int found = get_current_text(c, path, replaces, &text, error);
    if (found != 1)
        return found;
    KRC_TRY(parse_answer(path, text_in(&text), description, error));
    if (replaces && c->copy_to != NULL)
        KRC_TRY(krc_saved_schema_put(c->copy_to, path, text_in(&text), error));
    if (replaces)
        KRC_TRY(save(c, path, text_in(&text), error));
    return 1;
}

/* ---- Opening and closing ------------------------------------------------------------------- */

int krc_schema_source_use_store(struct krc_schema_source *c, struct krc_store *store,
                                krc_error *error)
{
    KRC_TRY(krc_schema_archives_open(&c->archives, c->registry.owner->config, error));
    if (store == NULL && krc_schema_source_is_offline(c) && c->archives.count == 0)
        return krc_fail(error, KRC_E_INVALID,
                        "decoding needs a schema: set schema.registry.url (--registry), or use "
                        "avro:FILE or protobuf:FILE");
    c->store = store;
    return store != NULL ? krc_store_create_schemas(store, error) : KRC_OK;
}

void krc_schema_source_close(struct krc_schema_source *c)
{
    krc_lookups_free(&c->lookups);
    krc_schema_archives_close(&c->archives);
    krc_storage_close(c->output);
    krc_registry_free(&c->registry);
    krc_partition_map_free(&c->confirmed);
}
