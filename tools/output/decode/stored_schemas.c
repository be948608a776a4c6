/*
 * Compares stored schemas with a registry's current ones.  Registries reformat texts and renumber versions,
 * so texts that differ are parsed, and only what affects decoding counts.
 */
#include "output/decode/stored_schemas.h"

#include <stdio.h>

#include "base/clock.h"
#include "output/decode/fingerprint.h"
#include "output/decode/json_schema.h"
#include "output/decode/protobuf.h"
#include "output/decode/references.h"
#include "store_tables/schemas.h"
#include "util/cleanup.h"

enum { PARSED_BYTES_MAX = 64 << 20, SKIP_CHECKS_MS = 60 * 1000 };

/* ---- The texts of a schema ----------------------------------------------------------------- */

struct schema_texts {
    struct krc_schema_source *source;
    enum { TEXTS_STORED, TEXTS_CURRENT, TEXTS_REPLACING } origin;
    struct krc_schema_id frame;
    struct krc_buffer all; /* names and texts, each with a NUL; a schema follows its references */
    struct krc_partition_map seen;
    int references;
    char format[16]; /* the schema's "schemaType"; empty if the registry does not say */
};

static void free_texts(struct schema_texts *t)
{
    krc_buffer_free(&t->all);
    krc_partition_map_free(&t->seen);
}

static int collect_texts(struct schema_texts *t, const char *name, const char *path, int depth,
                         krc_error *error);

static int collect_reference(struct schema_texts *t, const char *parent,
                             const struct krc_json *reference, int depth, krc_error *error)
{
    struct krc_buffer path = {0};
    const char *name = krc_json_text_of(reference, "name");
    name = name != NULL ? name : "";
    if (++t->references > KRC_REFERENCES_MAX || depth > KRC_REFERENCE_DEPTH)
        return krc_fail(error, KRC_E_CORRUPT, "too many references");
    int rc = krc_append_reference(&path, &t->frame, parent, reference, error);
    if (rc >= 0)
        rc = krc_partition_map_add(&t->seen, *name != '\0' ? name : (char *)path.data, 0, 0, error);
    if (rc == 0)
        rc = collect_texts(t, name, (const char *)path.data, depth + 1, error);
    krc_buffer_free(&path);
    return rc;
}

static int append_text(struct schema_texts *t, const char *name, const struct krc_json *description,
                       krc_error *error)
{
    const char *text = krc_json_text_of(description, "schema");
    const char *format = krc_json_text_of(description, "schemaType");
    if (t->all.len > PARSED_BYTES_MAX)
        return krc_fail(error, KRC_E_CORRUPT, "the references are too large");
    snprintf(t->format, sizeof t->format, "%s", format != NULL ? format : "");
    KRC_TRY(krc_buffer_append(&t->all, name, strlen(name) + 1, error));
    KRC_TRY(krc_buffer_append(&t->all, text, strlen(text) + 1, error));
    return 1;
}

/* Returns 1, or 0 if the schema or one of its references does not exist. */
static int collect_texts(struct schema_texts *t, const char *name, const char *path, int depth,
                         krc_error *error)
{
    struct krc_json *description;
    int rc = t->origin == TEXTS_STORED
                 ? krc_schema_source_get(t->source, path, 0, &description, error)
                 : krc_schema_source_get_current(t->source, path, t->origin == TEXTS_REPLACING,
                                                 &description, error);
    const struct krc_json *reference = krc_json_items(krc_json_member(description, "references"));
    for (; rc == 1 && reference != NULL; reference = reference->next)
        rc =
            collect_reference(t, krc_json_text_of(description, "subject"), reference, depth, error);
    if (rc == 1)
        rc = append_text(t, name, description, error);
    krc_json_free(description);
    return rc;
}

/* `path` is that of an id. */
static int collect_schema(struct schema_texts *t, const char *path, krc_error *error)
{
    t->frame.kind = krc_has_prefix(path, "/ids/") ? KRC_ID_GLOBAL : KRC_ID_CONFLUENT;
    return collect_texts(t, "the schema", path, 1, error);
}

/* ---- Checksums of parsed schemas ----------------------------------------------------------- */

/* Steps through the texts.  `*name` begins as NULL. */
static bool next_text(const struct schema_texts *t, const char **name, const char **text)
{
    *name = *name == NULL ? (const char *)t->all.data : *text + strlen(*text) + 1;
    if (*name == (const char *)t->all.data + t->all.len)
        return false;
    *text = *name + strlen(*name) + 1;
    return true;
}

static int sum_avro(const struct schema_texts *t, uint64_t *sum, krc_error *error)
{
    KRC_AUTO(krc_arena_free) struct krc_arena arena = {.limit = PARSED_BYTES_MAX};
    KRC_AUTO(krc_avro_parser_free)
    struct krc_avro_parser parser = {&arena, .has_connect_types = true};
    const struct krc_avro_type *type = NULL;
    for (const char *name = NULL, *text = NULL; next_text(t, &name, &text);)
        KRC_TRY(krc_avro_parse(&parser, text, &type, error));
    return krc_avro_checksum(type, sum, error);
}

static int sum_protobuf(const struct schema_texts *t, uint64_t *sum, krc_error *error)
{
    KRC_AUTO(krc_protobuf_free_all) struct krc_proto_pools pools = {0};
    const struct krc_proto_pool *pool = NULL;
    KRC_TRY(krc_protobuf_load(error));
    for (const char *name = NULL, *text = NULL; next_text(t, &name, &text);)
        KRC_TRY(krc_protobuf_add(&pools, &pool, name, text, error));
    *sum = krc_protobuf_checksum(pool);
    return KRC_OK;
}

static int sum_json(const struct schema_texts *t, uint64_t *sum, krc_error *error)
{
    struct krc_arena arena = {.limit = PARSED_BYTES_MAX};
    struct krc_json_documents *documents = NULL;
    const struct krc_json_shape *shape;
    int rc = KRC_OK;
    for (const char *name = NULL, *text = NULL; rc >= 0 && next_text(t, &name, &text);)
        rc = krc_json_documents_add(&documents, name, text, error);
    if (rc >= 0 && (rc = krc_json_schema_shape(documents, &arena, &shape, error)) >= 0)
        *sum = krc_json_shape_checksum(0, shape);
    krc_json_documents_free(documents);
    krc_arena_free(&arena);
    return rc;
}

/* Returns the format in which the texts parse, counted from 1; or 0 if they do not parse. */
static int sum_texts(const struct schema_texts *t, uint64_t *sum, krc_error *error)
{
    static const struct {
        const char *name;
        int (*sum)(const struct schema_texts *t, uint64_t *sum, krc_error *error);
    } formats[] = {{"AVRO", sum_avro}, {"JSON", sum_json}, {"PROTOBUF", sum_protobuf}};
    const char *format =
        t->format[0] == '\0' && krc_schema_id_is_confluent(&t->frame) ? "AVRO" : t->format;
    for (int i = 0; i < 3; i++) {
        if (*format != '\0' && strcmp(format, formats[i].name) != 0)
            continue;
        int rc = formats[i].sum(t, sum, error);
        if (rc >= 0 || rc == KRC_E_NOMEM)
            return rc < 0 ? rc : i + 1;
    }
    return 0;
}

static int are_same_schemas(const struct schema_texts *a, const struct schema_texts *b,
                            krc_error *error)
{
    uint64_t a_sum = 0, b_sum = 0;
    if (a->all.len == b->all.len && memcmp(a->all.data, b->all.data, a->all.len) == 0)
        return 1;
    int a_format = sum_texts(a, &a_sum, error);
    KRC_TRY(a_format);
    int b_format = sum_texts(b, &b_sum, error);
    KRC_TRY(b_format);
    return a_format != 0 && a_format == b_format && a_sum == b_sum;
}

/* ---- Comparisons --------------------------------------------------------------------------- */

enum comparison { SCHEMA_SAME, SCHEMA_DIFFERENT, SCHEMA_GONE, SCHEMA_UNREACHABLE };

/* Returns one of those; `error` explains the last one.  A stored schema that is incomplete is left to the
 * decoder, which reports it. */
static int compare_schema(struct krc_schema_source *source, const char *path, krc_error *error)
{
    struct schema_texts stored = {source, .origin = TEXTS_STORED},
                        current = {source, .origin = TEXTS_CURRENT};
    int rc = collect_schema(&stored, path, error);
    if (rc != 1)
        rc = rc == 0 || rc == KRC_E_CORRUPT || rc == KRC_E_NOT_FOUND ? SCHEMA_SAME : rc;
    else if ((rc = collect_schema(&current, path, error)) == 1)
        rc = (rc = are_same_schemas(&stored, &current, error)) < 0 ? rc
             : rc                                                  ? SCHEMA_SAME
                                                                   : SCHEMA_DIFFERENT;
    else if (rc != KRC_E_NOMEM && rc != KRC_E_INTERRUPTED)
        rc = rc == 0 || rc == KRC_E_CORRUPT ? SCHEMA_GONE : SCHEMA_UNREACHABLE;
    free_texts(&stored);
    free_texts(&current);
    return rc;
}

static int replace_schema(struct krc_schema_source *source, const char *path, krc_error *error)
{
    const struct krc_field_decoder_owner *owner = source->registry.owner;
    struct schema_texts replacing = {source, .origin = TEXTS_REPLACING};
    krc_error note;
    int rc = collect_schema(&replacing, path, error);
    free_texts(&replacing);
    KRC_TRY(rc);
    (void)krc_fail(&note, KRC_E_MISMATCH, "the stored schema %s was replaced with the current one",
                   path);
    owner->note(owner->arg, KRC_KIND_REMARK, "", note.message);
    return KRC_OK;
}

int krc_check_stored_schema(struct krc_schema_source *source, const char *path,
                            int64_t *skips_until_ms, krc_error *error)
{
    struct krc_registry *registry = &source->registry;
    krc_error why;
    if (krc_monotonic_ms() < *skips_until_ms ||
        (krc_schema_source_is_offline(source) && source->archives.count == 0))
        return KRC_OK;
    registry->is_impatient = registry->is_silent = true;
    int rc = compare_schema(source, path, &why);
    registry->is_impatient = registry->is_silent = false;
    if (rc == SCHEMA_UNREACHABLE)
        *skips_until_ms = krc_monotonic_ms() + SKIP_CHECKS_MS;
    if (rc != SCHEMA_DIFFERENT)
        return rc < 0 ? krc_return(rc, &why, error) : KRC_OK;
    if (registry->owner->config->accepts_new_schema)
        return replace_schema(source, path, error);
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s now gives another schema for %s than an earlier run has stored, so records "
                    "would be decoded wrongly; if the remaining records were written with the new "
                    "schema, add --new-schema (replay.new.schema) once",
                    source->archives.count > 0 ? "the source" : "the registry", path);
}

/* ---- A registry at another address --------------------------------------------------------- */

/* The store may come from somebody else, and requests carry the user's credentials. */
static bool is_path_of_id(const char *path)
{
    int len = 0;
    (void)sscanf(path, "/schemas/ids/%*[-0-9]%n", &len);
    (void)sscanf(path, "/schemas/ids/%*[0-9]?subject=%*[-A-Za-z0-9._%]%n", &len);
    (void)sscanf(path, "/schemas/guids/%*[-0-9a-f]%n", &len);
    (void)sscanf(path, "/ids/%*[a-z]Ids/%*[0-9]%n", &len);
    return len > 0 && path[len] == '\0';
}

/* References are compared with the schemas that use them. */
static int check_moved_schema(struct krc_schema_source *source, const char *path, krc_error *error)
{
    if (krc_has_prefix(path, "/subjects/") || krc_has_prefix(path, "/groups/"))
        return KRC_OK;
    if (!is_path_of_id(path))
        return krc_fail(
            error, KRC_E_STORE,
            "the store's table \"schemas\" has an invalid path; delete that row: %.200s", path);
    krc_error why;
    int rc = compare_schema(source, path, &why);
    if (rc < 0 || rc == SCHEMA_UNREACHABLE)
        return krc_return(why.code, &why, error);
    if (rc == SCHEMA_SAME || source->registry.owner->config->accepts_new_schema)
        return rc == SCHEMA_DIFFERENT ? replace_schema(source, path, error) : KRC_OK;
    return krc_fail(error, KRC_E_MISMATCH,
                    "the store has schemas of another registry: %s differs at %s; change "
                    "schema.registry.url, or, if the remaining records were written with that "
                    "registry, add --new-schema (replay.new.schema) once",
                    path, source->registry.urls);
}

int krc_check_moved_registry(struct krc_schema_source *source, krc_error *error)
{
    const char *urls = source->registry.urls;
    KRC_AUTO(krc_buffer_free) struct krc_buffer path = {0};
    if (source->store == NULL || krc_schema_source_is_offline(source))
        return KRC_OK;
    KRC_TRY(krc_buffer_append(&path, "", 1, error));
    int rc;
    while ((rc = krc_store_next_other_schema(source->store, urls, &path, error)) == 1)
        KRC_TRY(check_moved_schema(source, (const char *)path.data, error));
    KRC_TRY(rc);
    return path.data[0] != '\0' ? krc_store_move_schemas(source->store, urls, error) : KRC_OK;
}
