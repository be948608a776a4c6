/*
 * The registry's answers to /schemas/ids/ID and /subjects/SUBJECT/versions/VERSION:
 *
 *   {"schema":"TEXT","schemaType":"AVRO","references":[{"subject":"SUBJECT","version":1}]}
 */
#include "decode/catalog.h"

#include <pthread.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/index.h"
#include "base/random.h"
#include "decode/document.h"
#include "decode/registry.h"
#include "store/schemas.h"

enum {
    SCHEMAS_BYTES = 64 << 20,
    UNKNOWN_BYTES = 1 << 20, /* for the times of unknown ids */
    REFERENCES_MOST = 1000,
    REFERENCE_DEPTH = 32,
    SPREAD_MS = 3000, /* a new schema may take this long to reach all servers of a registry */
};

struct known {
    const struct krc_avro_type *type;
    const char *why; /* there is no type */
};

struct krc_catalog {
    pthread_mutex_t mutex;
    struct krc_registry registry;
    struct krc_store *store;  /* NULL: none */
    struct krc_index by_id;   /* struct known, in `schemas` */
    struct krc_index unknown; /* when the registry said so, in `times` */
    struct krc_arena schemas, times;
    krc_error failure; /* so that not each thread waits for the registry in turn */
};

int krc_catalog_new(struct krc_catalog **catalog, const struct krc_decoder_owner *owner,
                    krc_error *error)
{
    struct krc_catalog *c = *catalog = calloc(1, sizeof *c);
    if (c == NULL)
        return krc_fail_nomem(error, sizeof *c);
    pthread_mutex_init(&c->mutex, NULL);
    c->schemas.limit = SCHEMAS_BYTES;
    return krc_registry_init(&c->registry, owner, error);
}

void krc_catalog_free(struct krc_catalog *c)
{
    if (c == NULL)
        return;
    pthread_mutex_destroy(&c->mutex);
    krc_registry_free(&c->registry);
    krc_index_free(&c->by_id);
    krc_index_free(&c->unknown);
    krc_arena_free(&c->schemas);
    krc_arena_free(&c->times);
    free(c);
}

/* ---- Answers: texts with a NUL; an empty one means that there is no such schema -------------- */

static const char *text_in(const struct krc_buffer *buffer)
{
    return (const char *)buffer->data;
}

static bool is_offline(const struct krc_catalog *c)
{
    return *c->registry.urls == '\0';
}

static void lock_store(const struct krc_catalog *c, bool locked)
{
    const struct krc_decoder_owner *owner = c->registry.owner;
    if (owner->lock_store != NULL)
        owner->lock_store(owner->arg, locked);
}

static int load(struct krc_catalog *c, const char *path, struct krc_buffer *answer,
                krc_error *error)
{
    lock_store(c, true);
    int rc = c->store == NULL ? 0 : krc_store_load_schema(c->store, path, answer, error);
    lock_store(c, false);
    return rc;
}

static int save(struct krc_catalog *c, const char *path, const char *answer, krc_error *error)
{
    lock_store(c, true);
    int rc = c->store == NULL
                 ? KRC_OK
                 : krc_store_put_schema(c->store, path, c->registry.urls, answer, error);
    lock_store(c, false);
    return rc;
}

/* 1: found; 0: there is no such schema.  The store decides that only without a registry. */
static int get_text(struct krc_catalog *c, const char *path, int64_t doubt_ms,
                    struct krc_buffer *answer, krc_error *error)
{
    int found = load(c, path, answer, error);
    KRC_TRY(found);
    if (found && (answer->data[0] != '\0' || is_offline(c)))
        return answer->data[0] != '\0';
    if (is_offline(c))
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "the store does not have %s: set schema.registry.url (--registry)", path);
    KRC_TRY(found = krc_registry_get(&c->registry, path, doubt_ms, answer, error));
    KRC_TRY(save(c, path, found ? text_in(answer) : "", error));
    return found;
}

/* The registry's answers were checked, so the store is at fault if this fails. */
static int parse_answer(const char *path, const char *text, krc_doc **answer, krc_error *error)
{
    int rc = krc_doc_parse(answer, text, error);
    if (rc < 0 ? rc != KRC_E_CORRUPT : krc_doc_text_of(*answer, "schema") != NULL)
        return rc;
    return krc_fail(error, KRC_E_STORE,
                    "the store's copy of %s is damaged: delete it from the table \"schemas\"",
                    path);
}

/* ---- A registry at another address --------------------------------------------------------- */

static int is_same_schema(const char *path, const char *then, const char *now, krc_error *error)
{
    krc_doc *a = NULL, *b = NULL;
    int rc = parse_answer(path, then, &a, error);
    if (rc >= 0)
        rc = parse_answer(path, now, &b, error);
    if (rc >= 0)
        rc = strcmp(krc_doc_text_of(a, "schema"), krc_doc_text_of(b, "schema")) == 0;
    krc_doc_free(a);
    krc_doc_free(b);
    return rc;
}

/* The store may come from somebody else, and requests carry the user's credentials. */
static bool is_path_of_schema(const char *path)
{
    int len = 0;
    (void)sscanf(path, "/schemas/ids/%*[-0-9]%n", &len);
    (void)sscanf(path, "/subjects/%*[-A-Za-z0-9._%]/versions/%*[0-9]?deleted=true%n", &len);
    return len > 0 && path[len] == '\0';
}

static int compare(struct krc_catalog *c, const char *path, krc_error *error)
{
    struct krc_buffer then = {0}, now = {0};
    if (!is_path_of_schema(path))
        return krc_fail(
            error, KRC_E_STORE,
            "the store's table \"schemas\" has an invalid path; delete that row: %.200s", path);
    int rc = load(c, path, &then, error);
    if (rc == 1)
        rc = krc_registry_get(&c->registry, path, 0, &now, error);
    if (rc == 1)
        rc = is_same_schema(path, text_in(&then), text_in(&now), error);
    krc_buffer_free(&then);
    krc_buffer_free(&now);
    if (rc != 0)
        return rc;
    return krc_fail(error, KRC_E_MISMATCH,
                    "the store has schemas of another registry: %s differs at %s; change "
                    "schema.registry.url, or use another store or target",
                    path, c->registry.urls);
}

/* A registry may move.  It is the same one if it has all schemas of the store. */
static int check_registry(struct krc_catalog *c, krc_error *error)
{
    struct krc_buffer path = {0};
    int rc = krc_buffer_append(&path, "", 1, error);
    while (rc >= 0 &&
           (rc = krc_store_next_other_schema(c->store, c->registry.urls, &path, error)) == 1)
        rc = compare(c, text_in(&path), error);
    if (rc >= 0 && path.data[0] != '\0')
        rc = krc_store_move_schemas(c->store, c->registry.urls, error);
    krc_buffer_free(&path);
    return rc;
}

int krc_catalog_use_store(struct krc_catalog *c, struct krc_store *store, krc_error *error)
{
    if (store == NULL && is_offline(c))
        return krc_fail(
            error, KRC_E_INVALID,
            "avro needs a schema: set schema.registry.url (--registry), or use avro:FILE");
    if (store == NULL)
        return KRC_OK;
    c->store = store;
    KRC_TRY(krc_store_create_schemas(store, error));
    return is_offline(c) ? KRC_OK : check_registry(c, error);
}

/* ---- A schema and its references ----------------------------------------------------------- */

struct assembly {
    struct krc_catalog *catalog;
    struct krc_avro_parser parser;
    struct krc_partition_map seen; /* paths of references */
    int references, depth;
    int64_t doubt_ms;
    const struct krc_avro_type *type; /* the last one that was parsed */
};

/* Appends the path and a NUL.  Records may still use a deleted version. */
static int append_path(struct assembly *a, const krc_doc *reference, struct krc_buffer *paths,
                       krc_error *error)
{
    const char *subject = krc_doc_text_of(reference, "subject");
    int version = krc_doc_natural(krc_doc_member(reference, "version"));
    char piece[40];
    if (subject == NULL || strlen(subject) > 1000 || version < 0)
        return krc_fail(error, KRC_E_CORRUPT, "a reference is not valid");
    if (++a->references > REFERENCES_MOST || a->depth > REFERENCE_DEPTH)
        return krc_fail(error, KRC_E_CORRUPT, "too many references");
    KRC_TRY(krc_buffer_append(paths, "/subjects/", strlen("/subjects/"), error));
    for (const char *c = subject; *c != '\0'; c++) {
        bool is_plain = strchr(KRC_PROPERTY_LETTERS, *c) != NULL || (*c >= 'A' && *c <= 'Z');
        snprintf(piece, sizeof piece, is_plain ? "%c" : "%%%02X", (unsigned char)*c);
        KRC_TRY(krc_buffer_append(paths, piece, strlen(piece), error));
    }
    snprintf(piece, sizeof piece, "/versions/%d?deleted=true", version);
    return krc_buffer_append(paths, piece, strlen(piece) + 1, error);
}

/* Replaces an answer by its schema and the paths of its references, each with a NUL.  Trees are too
 * large to keep one for each level of references. */
static int split_answer(struct assembly *a, const char *path, struct krc_buffer *text,
                        krc_error *error)
{
    krc_doc *answer = NULL;
    int rc = parse_answer(path, text_in(text), &answer, error);
    const char *schema = krc_doc_text_of(answer, "schema");
    const char *format = krc_doc_text_of(answer, "schemaType");
    const krc_doc *references = krc_doc_member(answer, "references");
    krc_buffer_free(text);
    if (rc >= 0 && format != NULL && strcmp(format, "AVRO") != 0)
        rc = krc_fail(error, KRC_E_CORRUPT, "its type is %s, not AVRO", format);
    if (rc >= 0)
        rc = krc_buffer_append(text, schema, strlen(schema) + 1, error);
    for (int i = 0; rc >= 0 && i < krc_doc_count(references); i++)
        rc = append_path(a, krc_doc_item(references, i), text, error);
    krc_doc_free(answer);
    return rc;
}

static int assemble(struct assembly *a, const char *path, krc_error *error);

static int parse_with_references(struct assembly *a, const struct krc_buffer *text,
                                 krc_error *error)
{
    const char *schema = text_in(text);
    for (const char *path = schema; (path += strlen(path) + 1) < schema + text->len;) {
        int rc = krc_partition_map_add(&a->seen, path, 0, 0, error);
        if (rc == KRC_OK && (rc = assemble(a, path, error)) == 0)
            return krc_fail(error, KRC_E_NOT_FOUND, "the registry does not have the reference %s",
                            path);
        KRC_TRY(rc);
    }
    KRC_TRY(krc_avro_parse(&a->parser, schema, &a->type, error));
    return 1;
}

/* 1: parsed; 0: there is no such schema. */
static int assemble(struct assembly *a, const char *path, krc_error *error)
{
    struct krc_buffer text = {0};
    int rc = get_text(a->catalog, path, a->doubt_ms, &text, error);
    a->depth++;
    if (rc == 1 && (rc = split_answer(a, path, &text, error)) >= 0)
        rc = parse_with_references(a, &text, error);
    a->depth--;
    krc_buffer_free(&text);
    return rc;
}

/* ---- Memory -------------------------------------------------------------------------------- */

/* Bytes of other formats may look like any number of ids. */
static int remember_unknown(struct krc_catalog *c, int32_t id, krc_error *error)
{
    if (c->times.total >= UNKNOWN_BYTES) {
        krc_index_free(&c->unknown);
        krc_arena_reset(&c->times);
    }
    if (c->unknown.count == 0)
        KRC_TRY(krc_random_seed(&c->unknown.salt, error));
    int64_t *asked_ms = krc_arena_take(&c->times, sizeof *asked_ms);
    if (asked_ms == NULL)
        return krc_fail_nomem(error, sizeof *asked_ms);
    *asked_ms = krc_now_ms();
    return krc_index_put(&c->unknown, (uint64_t)id, asked_ms, error);
}

/* Without a type, `error` has the reason. */
static int remember(struct krc_catalog *c, int32_t id, const struct krc_avro_type *type,
                    krc_error *error)
{
    struct known *schema = krc_arena_take(&c->schemas, sizeof *schema);
    const char *why = type != NULL ? "" : krc_arena_text(&c->schemas, krc_bytes_of(error->message));
    if (schema == NULL || why == NULL)
        return krc_fail_nomem(error, sizeof *schema);
    *schema = (struct known){type, why};
    return krc_index_put(&c->by_id, (uint64_t)id, schema, error);
}

/* An unknown id may be registered later, so it is asked for again if a record is newer than the
 * answer. */
static int learn(struct krc_catalog *c, int32_t id, int64_t timestamp_ms, krc_error *error)
{
    const int64_t *asked_ms = krc_index_find(&c->unknown, (uint64_t)id), now_ms = krc_now_ms();
    bool is_future = timestamp_ms > now_ms + SPREAD_MS;
    if (asked_ms != NULL && (timestamp_ms <= *asked_ms || is_future))
        return KRC_OK;
    struct assembly a = {.catalog = c, .parser.arena = &c->schemas};
    char path[32];
    if (timestamp_ms > now_ms - SPREAD_MS && !is_future)
        a.doubt_ms = timestamp_ms + SPREAD_MS - now_ms;
    snprintf(path, sizeof path, "/schemas/ids/%d", (int)id);
    int rc = assemble(&a, path, error);
    krc_avro_parser_free(&a.parser);
    krc_partition_map_free(&a.seen);
    if (rc == 1 || rc == KRC_E_CORRUPT)
        rc = remember(c, id, rc == 1 ? a.type : NULL, error);
    else if (rc == 0)
        rc = remember_unknown(c, id, error);
    return c->schemas.is_over
               ? krc_fail(error, KRC_E_TOO_LARGE, "the schemas need over %d bytes", SCHEMAS_BYTES)
               : rc;
}

static int find(struct krc_catalog *c, int32_t id, int64_t timestamp_ms,
                const struct krc_avro_type **type, krc_error *error)
{
    if (c->failure.code == KRC_OK && krc_index_find(&c->by_id, (uint64_t)id) == NULL &&
        learn(c, id, timestamp_ms, error) < 0)
        c->failure = *error;
    if (c->failure.code < 0) {
        *error = c->failure;
        return error->code;
    }
    const struct known *schema = krc_index_find(&c->by_id, (uint64_t)id);
    if (schema == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "the registry has no schema %d", (int)id);
    if (schema->type == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "cannot use schema %d: %s", (int)id, schema->why);
    *type = schema->type;
    return KRC_OK;
}

int krc_catalog_find(struct krc_catalog *c, int32_t id, int64_t timestamp_ms,
                     const struct krc_avro_type **type, krc_error *error)
{
    pthread_mutex_lock(&c->mutex);
    int rc = find(c, id, timestamp_ms, type, error);
    pthread_mutex_unlock(&c->mutex);
    return rc;
}
