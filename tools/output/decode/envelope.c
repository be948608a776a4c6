/*
 * Reads Kafka Connect's JSON envelopes, which have a schema and a payload.
 *
 * The schema is most of a record, and seldom changes.  So a record is first compared with the texts of
 * recent ones, which needs neither parsing nor a lock.
 */
#include "output/decode/envelope.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/crc.h"
#include "base/index.h"
#include "base/vec.h"
#include "output/decode/fingerprint.h"
#include "output/decode/json_tokens.h"

enum { RECENT_ENVELOPES = 8, KEPT_PER_TOPIC = 256, KEPT_BYTES = 64 << 20, PARTS_BYTES = 64 << 20 };

/* Never changes. */
struct envelope_schema {
    struct krc_bytes text;
    struct krc_json_shape shape;
    const struct envelope_schema *same_checksum;
};

struct krc_envelopes {
    _Atomic(const struct envelope_schema *) recent[RECENT_ENVELOPES];
    pthread_mutex_t mutex;
    size_t turn;
    struct krc_index by_checksum;
    struct krc_index counts; /* of the schemas that a topic has added, by its fingerprint */
    struct krc_arena arena;
    struct krc_index parts; /* by the fingerprint of a field's path and type */
    struct krc_arena parts_arena;
};

struct krc_envelopes *krc_envelopes_new(void)
{
    struct krc_envelopes *all = calloc(1, sizeof *all);
    if (all != NULL) {
        pthread_mutex_init(&all->mutex, NULL);
        all->parts_arena.limit = PARTS_BYTES;
    }
    return all;
}

void krc_envelopes_free(struct krc_envelopes *all)
{
    if (all == NULL)
        return;
    pthread_mutex_destroy(&all->mutex);
    krc_index_free(&all->by_checksum);
    krc_index_free(&all->counts);
    krc_arena_free(&all->arena);
    krc_index_free(&all->parts);
    krc_arena_free(&all->parts_arena);
    free(all);
}

/* ---- Schemas --------------------------------------------------------------------------------- */

static bool has_text(const struct krc_json *node, const char *name, const char *wanted)
{
    const char *text = krc_json_text_of(node, name);
    return text != NULL && strcmp(text, wanted) == 0;
}

static bool is_of_type(const struct krc_json *node, const char *type)
{
    return has_text(node, "type", type);
}

/* A map whose keys are not strings is an array of pairs, and stays JSON. */
static void shape_connect(struct krc_shape_builder *b, const struct krc_json *node, int depth,
                          struct krc_json_shape *shape)
{
    const struct krc_json *fields = krc_json_member(node, "fields"),
                          *field = krc_json_items(fields);
    bool is_map = is_of_type(node, "map") && is_of_type(krc_json_member(node, "keys"), "string");
    krc_shape_set_connect_type(shape, krc_json_text_of(node, "type"),
                               krc_json_text_of(node, "name"), krc_json_member(node, "parameters"));
    if (has_text(node, "name", "io.debezium.data.Enum"))
        krc_shape_set_symbols(b, shape,
                              krc_json_member(krc_json_member(node, "parameters"), "allowed"));
    if (shape->kind != KRC_TYPE_JSON)
        return;
    if (is_of_type(node, "struct") && field != NULL) {
        krc_shape_nest(b, shape, KRC_TYPE_RECORD, fields->count, depth);
        for (size_t i = 0; i < shape->count; i++, field = field->next) {
            krc_shape_set_name(b, &shape->members[i], krc_json_text_of(field, "field"));
            shape_connect(b, field, depth + 1, &shape->members[i]);
        }
        krc_shape_sort_fields(b, shape);
    } else if ((is_map || is_of_type(node, "array")) &&
               krc_shape_nest(b, shape, is_map ? KRC_TYPE_MAP : KRC_TYPE_LIST, 1, depth) != NULL) {
        shape_connect(b, krc_json_member(node, is_map ? "values" : "items"), depth + 1,
                      shape->members);
    }
}

/* `*made` stays NULL if the text is not a schema. */
static int parse_envelope(struct krc_arena *arena, struct krc_bytes text,
                          struct envelope_schema **made, krc_error *error)
{
    struct krc_shape_builder builder = {.arena = arena};
    struct krc_json_shape shape = krc_any_json;
    struct krc_json *root;
    int rc = krc_json_parse(&root, text, error);
    shape_connect(&builder, root, 0, &shape);
    krc_json_free(root);
    if (shape.kind == KRC_TYPE_JSON && !builder.has_failed)
        return rc == KRC_E_CORRUPT ? KRC_OK : rc;
    struct envelope_schema *schema = krc_arena_take(arena, sizeof *schema + text.len);
    if (schema == NULL || builder.has_failed)
        return krc_fail_nomem(error, text.len);
    shape.is_of_envelope = shape.is_of_connect = true;
    text.data = memcpy(schema + 1, text.data, text.len);
    *schema = (struct envelope_schema){text, .shape = shape};
    *made = schema;
    return KRC_OK;
}

/* With the mutex.  1: done; 0: the schema is new, and there is no room for it. */
static int find_or_keep(struct krc_envelopes *all, const char *topic, struct krc_bytes text,
                        uint32_t checksum, const struct envelope_schema **known, krc_error *error)
{
    const struct envelope_schema *first = krc_index_find(&all->by_checksum, checksum);
    for (*known = first; *known != NULL; *known = (*known)->same_checksum)
        if ((*known)->text.len == text.len && memcmp((*known)->text.data, text.data, text.len) == 0)
            return 1;
    uint64_t key = krc_fingerprint(KRC_FINGERPRINT_EMPTY, topic, strlen(topic));
    const int64_t *found = krc_index_number(&all->counts, key);
    int64_t count = found != NULL ? *found : 0;
    struct envelope_schema *made = NULL;
    if (count == KEPT_PER_TOPIC || all->arena.total > KEPT_BYTES)
        return 0;
    KRC_TRY(parse_envelope(&all->arena, text, &made, error));
    if (made == NULL)
        return 1;
    made->same_checksum = first;
    KRC_TRY(krc_index_put_number(&all->counts, key, count + 1, error));
    KRC_TRY(krc_index_put(&all->by_checksum, checksum, made, error));
    *known = made;
    return 1;
}

static int take_envelope_schema(struct krc_envelopes *all, const char *topic, struct krc_cursor *in,
                                const struct envelope_schema **known, struct krc_arena **passing,
                                krc_error *error)
{
    for (size_t i = 0; i < RECENT_ENVELOPES && (*known = all->recent[i]) != NULL; i++)
        if (krc_json_take_text(in, (*known)->text))
            return KRC_OK;
    struct krc_bytes text = krc_json_take_value(in);
    uint32_t checksum = krc_crc32c(0, text.data, text.len);
    struct envelope_schema *made = NULL;
    *known = NULL;
    if (in->failed)
        return KRC_OK;
    pthread_mutex_lock(&all->mutex);
    int rc = find_or_keep(all, topic, text, checksum, known, error);
    if (*known != NULL)
        all->recent[all->turn++ % RECENT_ENVELOPES] = *known;
    pthread_mutex_unlock(&all->mutex);
    if (rc != 0)
        return rc < 0 ? rc : KRC_OK;
    if ((*passing = calloc(1, sizeof **passing)) == NULL)
        return krc_fail_nomem(error, sizeof **passing);
    rc = parse_envelope(*passing, text, &made, error);
    *known = made;
    return rc;
}

void krc_passing_schema_free(struct krc_arena *passing)
{
    krc_arena_free(passing);
    free(passing);
}

/* ---- The fields of a passing schema ---------------------------------------------------------- */

struct splitting {
    struct krc_envelopes *all;
    struct krc_schema_parts *parts;
    const struct krc_json_shape *path[KRC_TYPE_DEPTH_MAX + 1];
};

/* A shape that has only the path.  It is described, but never decodes. */
static int keep_part(struct splitting *s, int depth, uint64_t key, struct krc_json_shape **part,
                     krc_error *error)
{
    struct krc_shape_builder builder = {.arena = &s->all->parts_arena};
    struct krc_json_shape *chain = *part = krc_shapes_new(&builder, (size_t)depth + 1);
    for (int i = 0; chain != NULL && i <= depth; i++) {
        chain[i] = *s->path[i];
        krc_shape_set_name(&builder, &chain[i], (const char *)s->path[i]->name.data);
        chain[i].count = i < depth;
        chain[i].members = i < depth ? &chain[i + 1] : NULL;
        chain[i].by_name = NULL;
        chain[i].symbols = NULL;
    }
    if (builder.arena->is_over)
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "the schemas have too many distinct fields for %d bytes; without "
                        "--portable, the JSON stays text",
                        PARTS_BYTES);
    return builder.has_failed ? krc_fail_nomem(error, sizeof *chain)
                              : krc_index_put(&s->all->parts, key, chain, error);
}

static int split_shape(struct splitting *s, const struct krc_json_shape *shape, int depth,
                       uint64_t key, krc_error *error)
{
    const int16_t type[] = {(int16_t)shape->kind, (int16_t)shape->scale, (int16_t)shape->precision,
                            shape->has_own_scale};
    s->path[depth] = shape;
    key =
        krc_fingerprint(krc_fingerprint(key, shape->name.data, shape->name.len), type, sizeof type);
    if (shape->unit != NULL)
        key = krc_fingerprint(key, shape->unit, strlen(shape->unit));
    for (size_t i = 0; i < shape->count; i++)
        KRC_TRY(split_shape(s, &shape->members[i], depth + 1, key, error));
    if (shape->count > 0)
        return KRC_OK;
    struct krc_json_shape *part = krc_index_find(&s->all->parts, key);
    if (part == NULL)
        KRC_TRY(keep_part(s, depth, key, &part, error));
    KRC_TRY(KRC_GROW(s->parts->list, s->parts->count, error));
    s->parts->list[s->parts->count++] = part;
    return KRC_OK;
}

int krc_envelope_split(struct krc_envelopes *all, const struct krc_json_shape *passing,
                       struct krc_schema_parts *parts, krc_error *error)
{
    *parts = (struct krc_schema_parts){0};
    pthread_mutex_lock(&all->mutex);
    int rc = split_shape(&(struct splitting){all, .parts = parts}, passing, 0,
                         KRC_FINGERPRINT_EMPTY, error);
    pthread_mutex_unlock(&all->mutex);
    if (rc < 0)
        free(parts->list);
    return rc;
}

/* ---- Records --------------------------------------------------------------------------------- */

static bool take_member_name(struct krc_cursor *in, uint8_t before, const char *quoted)
{
    struct krc_cursor after = *in;
    bool is_next = krc_json_take(&after, before) &&
                   krc_json_take_text(&after, krc_bytes_of(quoted)) && krc_json_take(&after, ':');
    if (is_next)
        *in = after;
    return is_next;
}

/* A tool that sorts members puts the payload first. */
int krc_envelope_open(struct krc_envelopes *all, const char *topic, struct krc_cursor *whole,
                      const struct krc_json_shape **shape, struct krc_arena **passing,
                      krc_error *error)
{
    const struct envelope_schema *schema;
    struct krc_cursor in = *whole;
    struct krc_bytes payload = {0};
    *shape = &krc_any_json;
    while (in.p < in.end && strchr(" \t\r\n", in.end[-1]) != NULL)
        in.end--;
    if (in.p == in.end || *--in.end != '}')
        return KRC_OK;
    if (take_member_name(&in, '{', "\"payload\""))
        payload = krc_json_take_value(&in);
    if (!take_member_name(&in, payload.data != NULL ? ',' : '{', "\"schema\"") ||
        krc_json_peek(&in) != '{')
        return KRC_OK;
    KRC_TRY(take_envelope_schema(all, topic, &in, &schema, passing, error));
    if (schema == NULL || in.failed ||
        !(payload.data != NULL ? krc_json_peek(&in) == 0
                               : take_member_name(&in, ',', "\"payload\"")))
        return KRC_OK;
    *whole = payload.data != NULL ? krc_cursor(payload.data, payload.len) : in;
    *shape = &schema->shape;
    return KRC_OK;
}
