/*
 * Finds, parses and caches the schemas that records name by id.
 *
 * Confluent's ids count for each context of a registry, and the subject selects the context.  So a
 * schema is known by its path, which has the topic.
 */
#include "output/decode/catalog.h"

#include <pthread.h>

#include "base/clock.h"
#include "base/index.h"
#include "base/vec.h"
#include "output/decode/decoding.h"
#include "output/decode/encryption.h"
#include "output/decode/fingerprint.h"
#include "output/decode/json_schema.h"
#include "output/decode/protobuf.h"
#include "output/decode/references.h"
#include "output/decode/schema_cache.h"
#include "output/decode/stored_schemas.h"
#include "util/cleanup.h"

enum {
    SCHEMAS_BYTES = 64 << 20,
    UNKNOWN_MAX = 10000,
    SPREAD_MS = 3000, /* a new schema may take this long to reach all servers of a registry */
};

struct krc_catalog {
    struct krc_schema_cache cache;
    pthread_mutex_t mutex; /* guards the fields below, also during requests */
    struct krc_schema_source source;
    bool sends_subject[2]; /* for values, for keys */
    bool has_noted_subject;
    struct krc_partition_map warned;  /* ids, each with a checksum of its warning */
    struct krc_partition_map unknown; /* indexes of `asked_ms` */
    int64_t *asked_ms;
    size_t unknown_count;
    struct krc_index types; /* by the fingerprint of id, text and references: topics share them */
    struct krc_arena schemas;
    struct krc_proto_pools pools;
    int64_t skips_checks_ms; /* for krc_check_stored_schema */
    krc_error failure;       /* so that not each thread waits for the registry in turn */
};

/* Confluent's deserializer knows the subject beforehand only if it is the topic's. */
static int read_strategy(const krc_config *config, const char *property, bool *sends_subject,
                         krc_error *error)
{
    const char *text = krc_config_text(config, property), *dot = strrchr(text, '.');
    const char *name = dot != NULL ? dot + 1 : text;
    *sends_subject = *name == '\0' || strcmp(name, "TopicNameStrategy") == 0 ||
                     strcmp(name, "AssociatedNameStrategy") == 0;
    if (*sends_subject || strstr(name, "RecordNameStrategy") != NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "%s \"%s\" is not supported: use TopicNameStrategy, or RecordNameStrategy for "
                    "any other subjects",
                    property, text);
}

int krc_catalog_new(struct krc_catalog **catalog, const struct krc_field_decoder_owner *owner,
                    krc_error *error)
{
    const krc_config *config = owner->config;
    struct krc_catalog *c = *catalog = calloc(1, sizeof *c);
    if (c == NULL)
        return krc_fail_nomem(error, sizeof *c);
    pthread_mutex_init(&c->mutex, NULL);
    krc_schema_cache_init(&c->cache);
    c->schemas.limit = SCHEMAS_BYTES;
    KRC_TRY(read_strategy(config, "value.subject.name.strategy", &c->sends_subject[0], error));
    KRC_TRY(read_strategy(config, "key.subject.name.strategy", &c->sends_subject[1], error));
    KRC_TRY(krc_registry_init(&c->source.registry, owner, error));
    if (config->decode_frame < KRC_FRAMING_GLOBAL_8 &&
        strstr(c->source.registry.urls, "/apis/registry/v") != NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "schema.registry.url is Apicurio's API, whose ids have several forms: set "
                        "decode.frame to apicurio-global-8 (the default of version 2) or "
                        "apicurio-content-4 (version 3)");
    return KRC_OK;
}

static void forget_unknown(struct krc_catalog *c)
{
    krc_partition_map_free(&c->unknown);
    free(c->asked_ms);
    c->unknown = (struct krc_partition_map){0};
    c->asked_ms = NULL;
    c->unknown_count = 0;
}

void krc_catalog_free(struct krc_catalog *c)
{
    if (c == NULL)
        return;
    pthread_mutex_destroy(&c->mutex);
    krc_schema_source_close(&c->source);
    krc_schema_cache_free(&c->cache);
    forget_unknown(c);
    krc_partition_map_free(&c->warned);
    krc_index_free(&c->types);
    krc_arena_free(&c->schemas);
    krc_protobuf_free_all(&c->pools);
    free(c);
}

int krc_catalog_use_store(struct krc_catalog *c, struct krc_store *store, krc_error *error)
{
    KRC_TRY(krc_schema_source_use_store(&c->source, store, error));
    return krc_check_moved_registry(&c->source, error);
}

int krc_catalog_use_output(struct krc_catalog *c, const char *location, krc_error *error)
{
    return krc_storage_open(&c->source.output, location, c->source.registry.owner->config, error);
}

static void note(const struct krc_catalog *c, const krc_error *text)
{
    const struct krc_field_decoder_owner *owner = c->source.registry.owner;
    owner->note(owner->arg, KRC_KIND_REMARK, "", text->message);
}

/* ---- A schema and its references ----------------------------------------------------------- */

struct assembly {
    struct krc_catalog *catalog;
    const struct krc_schema_query *query;
    struct krc_avro_parser parser;
    const struct krc_proto_pool *pool;
    struct krc_json_documents *documents;
    struct krc_partition_map seen; /* names of references, with checksums of their paths */
    int references, depth;
    int64_t doubt_ms;
    enum krc_encryption encryption; /* by the rules of the record's own schema */
    bool only_gathers;              /* the texts, into the store */
    const void *type;               /* the last one that was parsed */
};

/* Appends the name and the path, each with a NUL. */
static int append_reference(struct assembly *a, const char *parent,
                            const struct krc_json *reference, struct krc_buffer *out,
                            krc_error *error)
{
    const char *name = krc_json_text_of(reference, "name");
    if (++a->references > KRC_REFERENCES_MAX || a->depth > KRC_REFERENCE_DEPTH)
        return krc_fail(error, KRC_E_CORRUPT, "too many references");
    name = name != NULL ? name : "";
    KRC_TRY(krc_buffer_append(out, name, strlen(name) + 1, error));
    return krc_append_reference(out, a->query->frame, parent, reference, error);
}

static int check_format(const struct assembly *a, const struct krc_json *description,
                        krc_error *error)
{
    const char *format = krc_json_text_of(description, "schemaType");
    const char *wanted = (const char *[]){"AVRO", "PROTOBUF", "JSON"}[a->query->format];
    if (format == NULL) /* Apicurio does not say */
        format = krc_schema_id_is_confluent(a->query->frame) ? "AVRO" : wanted;
    if (strcmp(format, wanted) != 0 && a->catalog->source.copy_to == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "its type is %s, not %s", format, wanted);
    return KRC_OK;
}

/* Writes the schema and its references.  Trees are too large to keep one for each level. */
static int flatten(struct assembly *a, const struct krc_json *description, struct krc_buffer *text,
                   krc_error *error)
{
    const char *schema = krc_json_text_of(description, "schema");
    const char *subject = krc_json_text_of(description, "subject");
    KRC_TRY(check_format(a, description, error));
    KRC_TRY(krc_buffer_append(text, schema, strlen(schema) + 1, error));
    for (const struct krc_json *reference =
             krc_json_items(krc_json_member(description, "references"));
         reference != NULL; reference = reference->next)
        KRC_TRY(append_reference(a, subject, reference, text, error));
    return 1;
}

/* If no context has the id under the topic's subject, the registry takes the default one, which is
 * wrong for a topic that was mirrored under another name. */
static void note_other_subject(struct assembly *a, const char *path, const char *subject)
{
    struct krc_catalog *c = a->catalog;
    size_t len = strlen(a->query->topic);
    krc_error text;
    if (c->has_noted_subject || subject == NULL || krc_context_length(subject) > 0 ||
        strstr(path, "?subject=") == NULL ||
        (strncmp(subject, a->query->topic, len) == 0 && subject[len] == '-'))
        return;
    c->has_noted_subject = true;
    (void)krc_fail(&text, KRC_E_NOT_FOUND,
                   "schema %lld is not registered for the topic \"%s\", so the schema with that id "
                   "in the subject \"%s\" is used; if the records are from another context, add "
                   "/contexts/.NAME to schema.registry.url",
                   (long long)a->query->frame->id, a->query->topic, subject);
    note(c, &text);
}

static int assemble(struct assembly *a, const char *name, const char *path, krc_error *error);

/* As in Confluent's Java client, the first reference with a name counts for all schemas. */
static int resolve(struct assembly *a, const char *name, const char *path, krc_error *error)
{
    size_t checksum = (size_t)krc_fingerprint(KRC_FINGERPRINT_EMPTY, path, strlen(path));
    const size_t *first = krc_partition_map_find(&a->seen, *name != '\0' ? name : path, 0);
    krc_error text;
    if (first != NULL && *first != checksum && !a->only_gathers) {
        (void)krc_fail(&text, KRC_E_MISMATCH,
                       "a schema of the topic \"%s\" refers to two versions of \"%s\"; the first "
                       "is used, as in Confluent's Java client, and not %s",
                       a->query->topic, name, path);
        note(a->catalog, &text);
    }
    if (first != NULL)
        return KRC_OK;
    KRC_TRY(krc_partition_map_add(&a->seen, *name != '\0' ? name : path, 0, checksum, error));
    int rc = assemble(a, name, path, error);
    /* Archives from before 0.8.0 lack the latest versions, and the command must still read them. */
    if ((rc == 0 || rc == KRC_E_NOT_FOUND) && krc_is_path_of_latest(path) &&
        a->query->asking != KRC_ASK_AGAIN)
        return krc_fail(error, KRC_E_CORRUPT, "a reference is not valid");
    return rc != 0 ? rc
                   : krc_fail(error,
                              a->catalog->source.copy_to != NULL ? KRC_E_CORRUPT : KRC_E_NOT_FOUND,
                              "the registry does not have the reference %s", path);
}

static int parse_one(struct assembly *a, const char *name, const char *schema, krc_error *error)
{
    struct krc_catalog *c = a->catalog;
    const struct krc_avro_type *avro = NULL;
    const struct krc_json_shape *shape = NULL;
    switch (a->query->format) {
    case KRC_SCHEMA_AVRO:
        KRC_TRY(krc_avro_parse(&a->parser, schema, &avro, error));
        a->type = avro;
        break;
    case KRC_SCHEMA_PROTOBUF:
        if (c->pools.bytes > SCHEMAS_BYTES)
            return krc_fail(error, KRC_E_TOO_LARGE, "the schemas need over %d bytes",
                            SCHEMAS_BYTES);
        KRC_TRY(krc_protobuf_add(&c->pools, &a->pool, name, schema, error));
        a->type = a->pool;
        break;
    case KRC_SCHEMA_JSON:
        KRC_TRY(krc_json_documents_add(&a->documents, name, schema, error));
        if (a->depth == 1)
            KRC_TRY(krc_json_schema_shape(a->documents, &c->schemas, &shape, error));
        a->type = shape;
    }
    return 1;
}

static int parse_with_references(struct assembly *a, const char *own_name,
                                 const struct krc_buffer *text, krc_error *error)
{
    const char *schema = (const char *)text->data;
    for (const char *at = schema; (at += strlen(at) + 1) < schema + text->len;) {
        const char *name = at;
        at += strlen(at) + 1;
        KRC_TRY(resolve(a, name, at, error));
    }
    return a->only_gathers ? 1 : parse_one(a, own_name, schema, error);
}

static int parse_or_share(struct assembly *a, const char *name, const struct krc_buffer *text,
                          krc_error *error)
{
    uint64_t key = krc_fingerprint(KRC_FINGERPRINT_EMPTY + 3 * (uint64_t)a->query->frame->id +
                                       a->query->format,
                                   text->data, text->len);
    if ((a->type = krc_index_find(&a->catalog->types, key)) != NULL)
        return 1;
    KRC_TRY(parse_with_references(a, name, text, error));
    KRC_TRY(krc_index_put(&a->catalog->types, key, (void *)(uintptr_t)a->type, error));
    return 1;
}

/* 1: parsed; 0: there is no such schema.  Only a schema of another format is the record's fault. */
static int assemble(struct assembly *a, const char *name, const char *path, krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_json *description;
    int rc = krc_schema_source_get(&a->catalog->source, path, a->doubt_ms, &description, error);
    bool is_of_other_format = rc == 1 && check_format(a, description, NULL) < 0;
    if (++a->depth == 1 && !a->only_gathers)
        a->encryption = krc_encryption_of(description);
    if (rc == 1) {
        note_other_subject(a, path, krc_json_text_of(description, "subject"));
        rc = flatten(a, description, &text, error);
    }
    krc_json_free(description);
    if (rc == 1 && a->encryption == KRC_ENCRYPTS_PAYLOAD)
        rc = krc_fail(error, KRC_E_CORRUPT,
                      "its rule ENCRYPT_PAYLOAD encrypts the records, and krc does not decrypt");
    if (rc == 1)
        rc = (a->depth == 1 && !a->only_gathers ? parse_or_share
                                                : parse_with_references)(a, name, &text, error);
    a->depth--;
    krc_buffer_free(&text);
    return is_of_other_format ? rc : krc_blame_schema(rc, error);
}

/* Parsing uses memory for good, so it must not begin while a text may still fail to arrive, or be replaced. */
static int gather_texts(struct assembly a, const char *path, krc_error *error)
{
    struct krc_catalog *c = a.catalog;
    a.only_gathers = true;
    c->source.has_used_old = false;
    int rc = assemble(&a, "the schema", path, error);
    krc_partition_map_free(&a.seen);
    if (c->source.has_used_old && (rc == 1 || rc == KRC_E_CORRUPT))
        KRC_TRY(krc_check_stored_schema(&c->source, path, &c->skips_checks_ms, error));
    return rc;
}

static struct assembly new_assembly(struct krc_catalog *c, const struct krc_schema_query *query)
{
    return (struct assembly){c, query, .parser.arena = &c->schemas,
                             .parser.has_connect_types =
                                 c->source.registry.owner->config->connect_types};
}

static void free_assembly(struct assembly *a)
{
    krc_avro_parser_free(&a->parser);
    krc_json_documents_free(a->documents);
    krc_partition_map_free(&a->seen);
}

int krc_catalog_ask(struct krc_catalog *c, const char *path, bool is_list,
                    struct krc_json **response, krc_error *error)
{
    struct krc_registry *registry = &c->source.registry;
    struct krc_registry_query query = {path, is_list ? KRC_JSON_LIST : KRC_SCHEMA_OBJECT, 0, true};
    struct krc_buffer text = {0};
    pthread_mutex_lock(&c->mutex);
    registry->is_impatient = true;
    int rc = *registry->urls != '\0' ? krc_registry_get(registry, &query, &text, error) : 0;
    registry->is_impatient = false;
    pthread_mutex_unlock(&c->mutex);
    *response = NULL;
    if (rc == KRC_REGISTRY_HAS_IT)
        rc = krc_json_parse(response, krc_bytes_of((const char *)text.data), error);
    krc_buffer_free(&text);
    return rc < 0 ? rc : *response != NULL;
}

/* Half of the memory is left to the schemas that records name. */
int krc_catalog_parse(struct krc_catalog *c, const struct krc_schema_query *query,
                      const struct krc_json *description, const void **type, krc_error *error)
{
    struct assembly a = new_assembly(c, query);
    struct krc_buffer text = {0};
    a.depth = 1;
    pthread_mutex_lock(&c->mutex);
    c->source.registry.is_impatient = true;
    int rc =
        c->schemas.total + c->pools.bytes > SCHEMAS_BYTES / 2
            ? krc_fail(error, KRC_E_TOO_LARGE, "the schemas need over %d bytes", SCHEMAS_BYTES / 2)
            : flatten(&a, description, &text, error);
    if (rc == 1)
        rc = parse_or_share(&a, "the schema", &text, error);
    c->source.registry.is_impatient = false;
    pthread_mutex_unlock(&c->mutex);
    *type = a.type;
    free_assembly(&a);
    krc_buffer_free(&text);
    return rc;
}

/* ---- Memory -------------------------------------------------------------------------------- */

/* Bytes of other formats may look like any number of ids. */
static int remember_unknown(struct krc_catalog *c, const char *path, krc_error *error)
{
    if (c->unknown_count == UNKNOWN_MAX)
        forget_unknown(c);
    KRC_TRY(KRC_GROW(c->asked_ms, c->unknown_count, error));
    int is_old = krc_partition_map_add(&c->unknown, path, 0, c->unknown_count, error);
    KRC_TRY(is_old);
    c->unknown_count += !is_old;
    c->asked_ms[*krc_partition_map_find(&c->unknown, path, 0)] =
        c->source.asks_ahead && c->source.lookups.answered_ms > 0 ? c->source.lookups.answered_ms
                                                                  : krc_now_ms();
    return KRC_OK;
}

/* How long a record's schema may still need to reach all servers. */
static int64_t spreading_ms(int64_t timestamp_ms)
{
    int64_t now_ms = krc_now_ms();
    return timestamp_ms > now_ms - SPREAD_MS && timestamp_ms <= now_ms + SPREAD_MS
               ? timestamp_ms + SPREAD_MS - now_ms
               : 0;
}

/* An unknown id may be registered later, so it is asked for again if a record is newer than the
 * answer. */
static bool is_still_unknown(const struct krc_catalog *c, const char *path, int64_t timestamp_ms)
{
    const size_t *asked = krc_partition_map_find(&c->unknown, path, 0);
    bool is_future = timestamp_ms > krc_now_ms() + SPREAD_MS;
    return asked != NULL && (timestamp_ms <= c->asked_ms[*asked] || is_future);
}

/* Topics may share a schema, which still gets only one warning.  Without memory, it is repeated. */
static void warn_of_schema(const struct assembly *a, const char *fault, const char *detail)
{
    const struct krc_field_decoder_owner *owner = a->catalog->source.registry.owner;
    char id[KRC_UUID_TEXT_SIZE];
    krc_error text;
    (void)krc_fail(&text, KRC_E_CORRUPT, "schema %s %s: %s",
                   krc_schema_id_text(a->query->frame, id), fault, detail);
    int32_t checksum =
        (int32_t)(krc_fingerprint(KRC_FINGERPRINT_EMPTY, detail, strlen(detail)) & INT32_MAX);
    if (krc_partition_map_add(&a->catalog->warned, id, checksum, 0, NULL) != 1)
        owner->note(owner->arg, KRC_KIND_SCHEMA_WARNING, a->query->topic, text.message);
}

/* `rc` is the result of the assembly.  JSON is still decoded if its schema is unusable. */
static void warn_if_due(const struct assembly *a, int rc, const krc_error *error)
{
    if (rc == KRC_E_CORRUPT && krc_error_kind(error) == KRC_KIND_UNUSABLE_SCHEMA &&
        (a->query->format != KRC_SCHEMA_JSON || a->encryption == KRC_ENCRYPTS_PAYLOAD))
        warn_of_schema(a, "is unusable, so even its sound records cannot be decoded",
                       error->message);
    else if (rc == 1 && a->encryption == KRC_ENCRYPTS_FIELDS)
        warn_of_schema(a, "has a rule ENCRYPT",
                       "krc does not decrypt, so the encrypted fields arrive as ciphertext");
}

static int learn(struct krc_catalog *c, const struct krc_schema_query *query, const char *path,
                 krc_error *error)
{
    struct assembly a = new_assembly(c, query);
    a.doubt_ms = spreading_ms(query->timestamp_ms);
    c->source.asks_ahead = query->asking == KRC_ASK_AHEAD;
    bool may_fail_often = c->source.asks_ahead || c->failure.code < 0;
    bool stores = krc_schema_source_stores(&c->source);
    int rc = may_fail_often || stores ? gather_texts(a, path, error) : 1;
    if (rc == 1 || (rc == KRC_E_CORRUPT && stores)) /* a stored text may have been replaced */
        rc = assemble(&a, "the schema", path, error);
    warn_if_due(&a, rc, error);
    free_assembly(&a);
    if (rc == KRC_E_NOT_FOUND && query->format == KRC_SCHEMA_JSON &&
        *c->source.registry.urls == '\0')
        rc = KRC_E_CORRUPT; /* JSON can do without a registry */
    if (rc == 1 || rc == KRC_E_CORRUPT)
        rc = krc_schema_cache_add(&c->cache, &c->schemas, query, path, rc == 1 ? a.type : NULL,
                                  error);
    else if (rc == 0)
        rc = remember_unknown(c, path, error);
    c->source.asks_ahead = false;
    return c->schemas.is_over
               ? krc_fail(error, KRC_E_TOO_LARGE, "the schemas need over %d bytes", SCHEMAS_BYTES)
               : rc;
}

static int write_path(const struct krc_catalog *c, const struct krc_schema_query *query,
                      char id[KRC_UUID_TEXT_SIZE], struct krc_buffer *path, krc_error *error)
{
    static const char prefixes[][20] = {[KRC_ID_CONFLUENT] = "/schemas/ids/",
                                        [KRC_ID_GUID] = "/schemas/guids/",
                                        [KRC_ID_GLOBAL] = "/ids/globalIds/",
                                        [KRC_ID_CONTENT] = "/ids/contentIds/"};
    KRC_TRY(krc_append_to_path(path, prefixes[query->frame->kind],
                               krc_schema_id_text(query->frame, id), error));
    if (query->frame->kind == KRC_ID_CONFLUENT && c->sends_subject[query->is_key]) {
        KRC_TRY(krc_append_to_path(path, "?subject=", query->topic, error));
        KRC_TRY(krc_append_to_path(path, query->is_key ? "-key" : "-value", "", error));
    }
    return krc_buffer_append(path, "", 1, error);
}

/* The caller has the mutex.  Another thread may have learnt the schema meanwhile. */
static int learn_if_due(struct krc_catalog *c, const struct krc_schema_query *query,
                        const char *path, krc_error *error)
{
    if (krc_schema_cache_find(&c->cache, query, path) != NULL)
        return KRC_OK;
    if (query->asking == KRC_ASK_AGAIN)
        c->source.registry.is_stopped = false;
    else if (c->failure.code < 0 || is_still_unknown(c, path, query->timestamp_ms))
        return krc_return(c->failure.code, &c->failure, error);
    int rc = learn(c, query, path, error);
    if (rc >= 0)
        c->failure.code = KRC_OK;
    else if (query->asking != KRC_ASK_AHEAD || !krc_lookup_is_retriable(rc))
        c->failure = *error;
    return rc;
}

static int find(struct krc_catalog *c, const struct krc_schema_query *query, const char *id,
                const char *path, const void **type, krc_error *error)
{
    if (query->asking != KRC_ASK_NOBODY) {
        pthread_mutex_lock(&c->mutex);
        int rc = learn_if_due(c, query, path, error);
        pthread_mutex_unlock(&c->mutex);
        KRC_TRY(rc);
    }
    const struct krc_known_schema *schema = krc_schema_cache_find(&c->cache, query, path);
    if (schema == NULL && query->asking == KRC_ASK_NOBODY)
        return krc_fail(error, KRC_E_BUSY, "schema %s is not loaded yet", id);
    if (schema == NULL && query->asking == KRC_ASK_AGAIN)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "the registry has no schema %s; check that schema.registry.url names the "
                        "producer's registry",
                        id);
    if (schema == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "the registry has no schema %s", id);
    if ((*type = schema->type) == NULL)
        return krc_error_set_kind(
            schema->kind,
            krc_fail(error, KRC_E_CORRUPT, "cannot use schema %s: %s", id, schema->why), error);
    return KRC_OK;
}

int krc_catalog_find(struct krc_catalog *c, const struct krc_schema_query *query, const void **type,
                     krc_error *error)
{
    if ((*type = krc_schema_cache_peek(&c->cache, query)) != NULL)
        return KRC_OK;
    KRC_AUTO(krc_buffer_free) struct krc_buffer path = {0};
    char id[KRC_UUID_TEXT_SIZE];
    KRC_TRY(write_path(c, query, id, &path, error));
    return find(c, query, id, (const char *)path.data, type, error);
}

int krc_catalog_copy(struct krc_catalog *c, const struct krc_schema_query *query,
                     struct krc_storage *to, krc_error *error)
{
    const struct assembly a = {c, query, .doubt_ms = spreading_ms(query->timestamp_ms)};
    struct krc_buffer path = {0};
    char id[KRC_UUID_TEXT_SIZE];
    int rc = write_path(c, query, id, &path, error);
    pthread_mutex_lock(&c->mutex);
    c->source.copy_to = to;
    c->source.asks_ahead = query->asking == KRC_ASK_AHEAD;
    if (rc >= 0)
        rc = gather_texts(a, (const char *)path.data, error);
    c->source.copy_to = NULL;
    pthread_mutex_unlock(&c->mutex);
    krc_buffer_free(&path);
    return rc;
}
