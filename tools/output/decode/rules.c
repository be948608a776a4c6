/*
 * Lists the types that decode.key and decode.value accept, and sets up their decoders.
 */
#include "output/decode/rules.h"

#include <stdio.h>

#include "base/crc.h"
#include "base/utf8.h"
#include "output/decode/avro.h"
#include "output/decode/fingerprint.h"
#include "output/decode/json_document.h"
#include "output/decode/json_omissions.h"
#include "output/decode/json_schema.h"
#include "output/decode/json_search.h"
#include "output/decode/json_values.h"
#include "output/decode/pack.h"
#include "output/decode/protobuf.h"
#include "output/decode/schema_file.h"
#include "output/decode/schema_text.h"
#include "output/decode/value_search.h"
#include "util/cleanup.h"

void krc_field_decoder_note_once(struct krc_field_decoder *d, enum krc_field_decoder_note which,
                                 const char *text)
{
    if ((atomic_fetch_or(&d->notes, 1U << which) >> which & 1) == 0)
        d->owner.note(d->owner.arg, KRC_KIND_REMARK, "", text);
}

/* ---- Types --------------------------------------------------------------------------------- */

static void take_frame(struct krc_decode_task *t)
{
    struct krc_field_decoder *decoder = t->decoder;
    krc_schema_id_take(&t->frame, &t->d, (enum krc_framing)decoder->owner.config->decode_frame,
                       t->rule == &decoder->key, t->record->headers);
    if (t->frame.may_be_apicurio)
        krc_field_decoder_note_once(
            decoder, KRC_NOTE_APICURIO,
            "a record has an Apicurio header, or the schema id 0, which may be the first half of "
            "an 8-byte Apicurio id; if Apicurio wrote it, set decode.frame");
    if (t->frame.is_compressed)
        krc_schema_id_inflate(&t->d, &t->inflated);
}

static bool require_frame(struct krc_decode_task *t)
{
    take_frame(t);
    if (t->frame.kind == KRC_ID_NONE)
        krc_decoding_refuse(&t->d, "the data does not begin with a zero byte and a schema id");
    return krc_decoding_ok(&t->d);
}

/* Tells the visitor the schema.  False: the decoding has failed. */
static bool begin_value(struct krc_decode_task *t, const void *schema)
{
    struct krc_visitor *v = t->d.visitor;
    if (v->begin != NULL && krc_decoding_ok(&t->d))
        t->d.rc = v->begin(
            v, &(struct krc_writer_schema){schema, t->rule->row->describe, t->passing != NULL},
            t->d.error);
    return krc_decoding_ok(&t->d);
}

static void decode_string(struct krc_decode_task *t)
{
    if (begin_value(t, t->rule->setting))
        KRC_VISIT(&t->d, STRING, .bytes = krc_decoding_take_rest(&t->d));
}

static void decode_uuid(struct krc_decode_task *t)
{
    if (begin_value(t, t->rule->setting))
        krc_visit_uuid(&t->d, krc_decoding_take_rest(&t->d));
}

static void decode_pack(struct krc_decode_task *t)
{
    if (begin_value(t, t->rule->setting))
        krc_decode_pack(&t->d, t->rule->setting);
}

static void decode_json(struct krc_decode_task *t)
{
    take_frame(t);
    if (!begin_value(t, t->rule->setting))
        return;
    if (t->d.visitor->dialect == KRC_DIALECT_PYTHON)
        krc_visit_document(&t->d);
    else
        KRC_VISIT(&t->d, JSON, .bytes = krc_decoding_take_rest(&t->d));
}

static bool has_other_fingerprint(const struct krc_decode_task *t)
{
    uint64_t fingerprint = 0;
    for (int i = 8; t->frame.kind == KRC_ID_FINGERPRINT && i-- > 0;)
        fingerprint = fingerprint << 8 | t->frame.bytes[i];
    return t->frame.kind == KRC_ID_FINGERPRINT && fingerprint != t->rule->fingerprint;
}

static const void *ask_catalog(struct krc_decode_task *t)
{
    const void *schema = NULL;
    const struct krc_schema_query query = {&t->frame,
                                           t->topic,
                                           t->rule == &t->decoder->key,
                                           t->record->timestamp_ms,
                                           t->rule->row->format,
                                           t->asking};
    t->d.rc = krc_catalog_find(t->decoder->catalog, &query, &schema, t->d.error);
    return schema;
}

static struct krc_writer_ids *writer_ids_of(const struct krc_decode_task *t)
{
    return t->rule == &t->decoder->key ? &t->decoder->key.writer_ids
                                       : &t->decoder->value.writer_ids;
}

static void take_verdict_on_id(struct krc_decode_task *t, int rc)
{
    t->d.rc = rc;
    t->has_other_writer = rc == KRC_E_CORRUPT;
}

/* Takes the frame.  The result counts only if the decoding has not failed. */
static const void *find_avro(struct krc_decode_task *t)
{
    const void *schema = t->rule->schema;
    if (!require_frame(t))
        return NULL;
    if (t->frame.is_json)
        krc_decoding_refuse(&t->d,
                            "Apicurio's header says that the data is JSON; decode it as json");
    else if (schema == NULL && t->frame.kind >= KRC_ID_FINGERPRINT)
        krc_decoding_refuse(&t->d, "the frame is AWS Glue's or Avro's own; decode it as avro:FILE");
    else if (has_other_fingerprint(t))
        t->d.rc = krc_blame_schema(
            krc_fail(t->d.error, KRC_E_CORRUPT,
                     "the data has the fingerprint of another schema than the file's"),
            t->d.error);
    else if (schema == NULL)
        schema = ask_catalog(t);
    else
        take_verdict_on_id(t,
                           krc_writer_ids_check(writer_ids_of(t), t->topic, &t->frame, t->d.error));
    return schema;
}

/* With avro:FILE, the first value that can be decoded decides which id the file stands for. */
static void accept_writer(struct krc_decode_task *t)
{
    if (t->rule->schema != NULL && krc_decoding_ok(&t->d) && krc_left(&t->d.in) == 0)
        take_verdict_on_id(
            t, krc_writer_ids_accept(writer_ids_of(t), t->topic, &t->frame, t->d.error));
}

static void decode_avro(struct krc_decode_task *t)
{
    const struct krc_avro_type *schema = find_avro(t);
    if (begin_value(t, schema) && krc_schema_id_is_confluent(&t->frame))
        krc_decode_confluent_avro(&t->d, schema);
    else if (krc_decoding_ok(&t->d))
        krc_decode_avro(&t->d, schema, 0);
    accept_writer(t);
}

bool krc_rule_has_avro_file(const struct krc_decode_rule *rule)
{
    return rule->row != NULL && rule->row->decode == decode_avro &&
           rule->row->schema == KRC_SCHEMA_IN_FILE;
}

static void decode_bare_avro(struct krc_decode_task *t)
{
    if (begin_value(t, t->rule->schema))
        krc_decode_avro(&t->d, t->rule->schema, 0);
}

/* Takes the frame.  Returns the file's or the registry's schema, or NULL if only an envelope can have
 * one.  JSON without a schema is still a value. */
static const struct krc_json_shape *find_declared_shape(struct krc_decode_task *t)
{
    const struct krc_json_shape *shape = t->rule->schema;
    take_frame(t);
    if (t->rule->row->schema != KRC_SCHEMA_IN_REGISTRY || !krc_decoding_ok(&t->d) ||
        t->frame.kind == KRC_ID_NONE || t->frame.kind >= KRC_ID_FINGERPRINT)
        return shape;
    shape = ask_catalog(t);
    if (t->d.rc != KRC_E_CORRUPT)
        return shape;
    krc_error_in(t->d.error, "JSON without a schema gets no columns");
    krc_field_decoder_note_once(t->decoder, KRC_NOTE_NO_JSON_SCHEMA, t->d.error->message);
    t->d.rc = KRC_OK;
    return &krc_any_json;
}

static const void *find_json_shape(struct krc_decode_task *t)
{
    const struct krc_json_shape *shape = find_declared_shape(t);
    if (shape == NULL && krc_decoding_ok(&t->d))
        t->d.rc = krc_envelope_open(t->decoder->envelopes, t->topic, &t->d.in, &shape, &t->passing,
                                    t->d.error);
    return shape;
}

static void note_omissions(const struct krc_decode_task *t, struct krc_json_omissions *omissions)
{
    const struct krc_field_decoder_owner *owner = &t->decoder->owner;
    char text[KRC_OMISSIONS_LINE_MAX + 200];
    if (omissions->is_told || atomic_exchange(&omissions->is_told, true))
        return;
    for (const char *at = omissions->text, *end; (end = strchr(at, '\n')) != NULL; at = end + 1) {
        snprintf(text, sizeof text,
                 "these fields of the JSON Schema of %ss get no columns: %.*s; their data is in "
                 "the JSON text of the field around them, or else in %s_bytes",
                 t->rule->name, (int)(end - at), at, t->rule->name);
        owner->note(owner->arg, KRC_KIND_REMARK, t->topic, text);
    }
}

/* Text gets all of a record, also its envelope and what its schema lacks. */
static void decode_typed_json(struct krc_decode_task *t)
{
    const struct krc_cursor whole = t->d.in;
    struct krc_visitor *v = t->d.visitor;
    if (v->begin == NULL) {
        decode_json(t);
        return;
    }
    const struct krc_json_shape *shape = find_json_shape(t);
    if (!begin_value(t, shape))
        return;
    if (shape->omissions != NULL)
        note_omissions(t, shape->omissions);
    if (v->is_typed(v)) {
        enum krc_json_rest rest = krc_decode_json(&t->d, shape);
        t->is_partial = rest != KRC_JSON_NO_REST;
        t->drops_fields =
            rest == KRC_JSON_REST_LEFT_OUT && (t->rule->schema != NULL || shape->omissions != NULL);
        return;
    }
    t->d.in = whole;
    take_frame(t);
    KRC_VISIT(&t->d, JSON, .bytes = krc_decoding_take_rest(&t->d));
}

static bool require_confluent_frame(struct krc_decode_task *t)
{
    if (require_frame(t) && !krc_schema_id_is_confluent(&t->frame))
        krc_decoding_refuse(&t->d, "the frame is not Confluent's");
    return krc_decoding_ok(&t->d);
}

static const void *find_message(struct krc_decode_task *t)
{
    const struct krc_proto_pool *pool = t->rule->pool;
    if (require_confluent_frame(t) && pool == NULL)
        pool = ask_catalog(t);
    if (!krc_decoding_ok(&t->d))
        return NULL;
    const void *message = krc_take_message(&t->d, t->frame.header, pool);
    bool is_for_consumer = t->asking == KRC_ASK_NOBODY || t->asking == KRC_ASK_AGAIN;
    if (t->d.rc < 0 && is_for_consumer && krc_error_kind(t->d.error) == KRC_KIND_UNUSABLE_SCHEMA)
        krc_error_in(t->d.error, "the serializer counts maps differently, so use protobuf:registry "
                                 "if it is Confluent's for Java, and else protobuf:FILE");
    return message;
}

static void decode_message(struct krc_decode_task *t)
{
    const void *message = t->rule->schema != NULL ? t->rule->schema : find_message(t);
    t->is_partial = begin_value(t, message) && krc_decode_protobuf(&t->d, message);
    t->drops_fields = t->is_partial && (t->rule->pool != NULL || t->d.visitor->is_typed == NULL);
    if (t->is_partial && t->d.visitor->note_undeclared != NULL)
        t->d.visitor->note_undeclared(t->d.visitor, (struct krc_bytes){});
}

static void decode_protobuf(struct krc_decode_task *t)
{
    struct krc_decoding *d = &t->d;
    if (!require_confluent_frame(t) || !begin_value(t, t->rule->setting))
        return;
    struct krc_cursor message = d->in;
    bool has_header = t->frame.header.data != NULL, has_guid = t->frame.kind == KRC_ID_GUID;
    if (has_header)
        d->in = krc_cursor(t->frame.header.data, t->frame.header.len);
    int64_t count = krc_take_message_index(d);
    KRC_VISIT(d, RECORD);
    KRC_VISIT(d, FIELD, .bytes = krc_bytes_of(has_guid ? "schemaGuid" : "schemaId"));
    if (has_guid)
        KRC_VISIT(d, UUID, .bytes = {t->frame.bytes, 16});
    else
        KRC_VISIT(d, INTEGER, .integer = t->frame.id);
    KRC_VISIT(d, FIELD, .bytes = krc_bytes_of("messageIndexes"));
    KRC_VISIT(d, LIST);
    do
        KRC_VISIT(d, INTEGER, .integer = count == 0 ? 0 : krc_take_message_index(d));
    while (krc_decoding_ok(d) && --count > 0);
    KRC_VISIT(d, END_LIST);
    if (has_header && krc_decoding_ok(d))
        d->in = message;
    KRC_VISIT(d, FIELD, .bytes = krc_bytes_of("messageBase64"));
    KRC_VISIT(d, BYTES, .bytes = krc_decoding_take_rest(d));
    KRC_VISIT(d, END_RECORD);
}

bool krc_rule_has_fields(const struct krc_decode_rule *rule)
{
    return rule->row != NULL && rule->row->decode != decode_string;
}

/* Not inline, because the filter is large. */
[[gnu::noinline]] void krc_rule_decode_kept(struct krc_decode_task *t)
{
    struct krc_visitor *visitor = t->d.visitor;
    struct krc_drop_filter filter;
    if (!visitor->counts_fields)
        t->d.visitor = krc_drop_filter_begin(&filter, t->rule->drops, visitor);
    t->rule->row->decode(t);
    t->d.visitor = visitor;
}

static void search_values(struct krc_decode_task *t, struct krc_field_search *search)
{
    struct krc_value_search values;
    krc_value_search_begin(&values, search);
    t->d.visitor = &values.visitor;
    if (search->hides_dropped && t->rule->drops != NULL)
        krc_rule_decode_kept(t);
    else
        t->rule->row->decode(t);
    t->d.visitor = NULL;
    search->part->is_partial = t->is_partial;
}

static bool reads_json(const struct krc_decode_type *row)
{
    return row->decode == decode_json || row->decode == decode_typed_json;
}

/* Where an envelope's payload becomes the columns, a path names them first. */
static enum krc_envelope_root root_of_paths(const struct krc_decode_type *row)
{
    return row->schema == KRC_SCHEMA_IN_REGISTRY ? KRC_ROOT_IS_PAYLOAD : KRC_ROOT_IS_ENVELOPE;
}

void krc_rule_search(struct krc_decode_task *t, struct krc_field_search *search)
{
    const struct krc_decode_type *row = t->rule->row;
    if (!reads_json(row)) {
        search_values(t, search);
        return;
    }
    const struct krc_json_shape *shape = find_declared_shape(t);
    if (krc_decoding_ok(&t->d))
        t->d.rc = krc_search_json(search, krc_decoding_take_rest(&t->d), shape, root_of_paths(row),
                                  t->d.error);
}

bool krc_rule_has_named_fields(const struct krc_decode_rule *rule)
{
    return rule->row != NULL && (rule->row->schema != KRC_NO_SCHEMA || reads_json(rule->row));
}

/* Data that was compressed is written without compression. */
static void copy_frame(struct krc_decode_task *t, struct krc_dropping *x, const uint8_t *start,
                       const uint8_t *end)
{
    enum { GLUE_FRAME = 18 };
    if (!krc_decoding_ok(&t->d))
        return;
    t->d.rc = krc_buffer_append(
        x->out, start, t->frame.is_compressed ? GLUE_FRAME : (size_t)(end - start), t->d.error);
    if (t->d.rc >= 0 && t->frame.is_compressed)
        x->out->data[x->out->len - GLUE_FRAME + 1] = 0;
}

void krc_rule_drop(struct krc_decode_task *t, struct krc_dropping *x)
{
    const struct krc_decode_type *row = t->rule->row;
    const uint8_t *start = t->d.in.p;
    const void *schema = t->rule->schema;
    if (reads_json(row))
        take_frame(t);
    else if (row->decode == decode_avro)
        schema = find_avro(t);
    else if (schema == NULL)
        schema = find_message(t);
    copy_frame(t, x, start, t->d.in.p);
    if (!krc_decoding_ok(&t->d))
        return;
    if (!reads_json(row))
        x->schema = (struct krc_writer_schema){schema, .describe = row->describe};
    if (reads_json(row))
        krc_drop_from_json(&t->d, x, root_of_paths(row));
    else if (row->format == KRC_SCHEMA_PROTOBUF)
        krc_drop_from_protobuf(&t->d, x, schema);
    else
        krc_drop_from_avro(&t->d, x, schema);
    if (row->decode == decode_avro)
        accept_writer(t);
}

/* Of a type without a schema, by its name. */
static void describe_named(const void *name, struct krc_types *all, struct krc_type *type)
{
    (void)all;
    type->kind = KRC_TYPE_JSON;
    if (strcmp(name, "uuid") == 0)
        type->kind = KRC_TYPE_UUID;
    else if (strcmp(name, "string") == 0)
        type->kind = KRC_TYPE_STRING;
}

static const struct krc_decode_type types[] = {
    {"string", decode_string, KRC_NO_SCHEMA, .describe = describe_named},
    {"s", decode_string, KRC_NO_SCHEMA, .describe = krc_describe_pack},
    {"uuid", decode_uuid, KRC_NO_SCHEMA, .describe = describe_named},
    {"json", decode_json, KRC_NO_SCHEMA, .describe = describe_named},
    {"json:", decode_typed_json, KRC_SCHEMA_IN_FILE, krc_describe_json, NULL, KRC_SCHEMA_JSON},
    {"protobuf", decode_protobuf, KRC_NO_SCHEMA, .describe = describe_named},
    {"protobuf:registry", decode_message, KRC_SCHEMA_IN_REGISTRY, krc_describe_protobuf,
     find_message, KRC_SCHEMA_PROTOBUF},
    {"protobuf:", decode_message, KRC_SCHEMA_IN_FILE, krc_describe_protobuf, find_message,
     KRC_SCHEMA_PROTOBUF},
    {"bare-protobuf:", decode_message, KRC_SCHEMA_IN_FILE, krc_describe_protobuf, NULL,
     KRC_SCHEMA_PROTOBUF},
    {"avro", decode_avro, KRC_SCHEMA_IN_REGISTRY, krc_describe_avro, find_avro, KRC_SCHEMA_AVRO},
    {"avro:", decode_avro, KRC_SCHEMA_IN_FILE, krc_describe_avro, NULL, KRC_SCHEMA_AVRO},
    {"bare-avro:", decode_bare_avro, KRC_SCHEMA_IN_FILE, krc_describe_avro, NULL, KRC_SCHEMA_AVRO},
};

static const struct krc_decode_type *find_type(const char *text, bool types_json)
{
    static const struct krc_decode_type pack = {"", decode_pack, KRC_NO_SCHEMA,
                                                .describe = krc_describe_pack};
    static const struct krc_decode_type typed_json_row = {
        "json",          decode_typed_json, KRC_SCHEMA_IN_REGISTRY, krc_describe_json,
        find_json_shape, KRC_SCHEMA_JSON};
    if (types_json && strcmp(text, typed_json_row.name) == 0)
        return &typed_json_row;
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (strncmp(text, types[i].name,
                    strlen(types[i].name) + (types[i].schema != KRC_SCHEMA_IN_FILE)) == 0)
            return &types[i];
    return krc_pack_is_valid(text) && strlen(text) < KRC_SETTING_SIZE ? &pack : NULL;
}

/* ---- Schemas in files ---------------------------------------------------------------------- */

static void set_checksum(char setting[KRC_SETTING_SIZE], const struct krc_decode_rule *rule,
                         uint32_t checksum)
{
    snprintf(setting, KRC_SETTING_SIZE, "%s(CRC-32C %08x)", rule->row->name, (unsigned)checksum);
}

/* The checksum leaves out the blanks between tokens, unless the text is more than plain JSON. */
static int parse_avro_file(struct krc_field_decoder *d, struct krc_decode_rule *rule,
                           const char *text, krc_error *error)
{
    KRC_AUTO(krc_avro_parser_free)
    struct krc_avro_parser parser = {.arena = &d->schemas,
                                     .has_connect_types = d->owner.config->connect_types};
    KRC_AUTO(krc_buffer_free) struct krc_buffer compact = {0};
    text += krc_utf8_mark(text, strlen(text));
    const struct krc_avro_type *type = NULL;
    int rc = krc_avro_parse(&parser, text, &type, error);
    rule->schema = type;
    KRC_TRY(rc);
    KRC_TRY(krc_avro_fingerprint(rule->schema, &rule->fingerprint, error));
    KRC_TRY(rc = krc_json_copy(&compact, krc_bytes_of(text), error));
    set_checksum(rule->setting, rule,
                 rc == 1 ? krc_crc32c(0, compact.data, compact.len)
                         : krc_crc32c(0, text, strlen(text)));
    return rc;
}

static int parse_json_file(struct krc_field_decoder *d, struct krc_decode_rule *rule,
                           const char *path, const char *text, krc_error *error)
{
    KRC_TRY(krc_json_schema_read(path, text, &d->schemas, &rule->json_file, error));
    rule->schema = rule->json_file.shapes[KRC_JSON_DETAILS - 1];
    set_checksum(rule->setting, rule, krc_json_shape_checksum(0, rule->schema));
    return KRC_OK;
}

void krc_rule_continue(struct krc_decode_rule *rule, const char *begun)
{
    char setting[KRC_SETTING_SIZE];
    for (size_t i = 0; i < KRC_JSON_DETAILS && rule->json_file.shapes[i] != NULL; i++) {
        set_checksum(setting, rule, krc_json_shape_checksum(0, rule->json_file.shapes[i]));
        if (strncmp(begun, setting, strlen(setting)) == 0) {
            rule->schema = rule->json_file.shapes[i];
            memcpy(rule->setting, setting, sizeof setting);
            return;
        }
    }
}

/* `message`: the name of that of all records; NULL: they name theirs. */
static int parse_proto_file(struct krc_decode_rule *rule, const char *path, const char *text,
                            const char *message, krc_error *error)
{
    struct krc_proto_file file = {0};
    krc_protobuf_free(rule->pool);
    int rc = krc_protobuf_read(&file, path, text, message, error);
    rule->pool = file.pool;
    rule->schema = file.message;
    set_checksum(rule->setting, rule, file.checksum);
    return rc;
}

/* `text` stands in for the file's own, unless it is NULL. */
static int parse_schema_file(struct krc_field_decoder *d, struct krc_decode_rule *rule,
                             const char *path, const char *text, const char *message,
                             krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer own = {0};
    bool is_json = rule->row->format == KRC_SCHEMA_JSON;
    krc_error why;
    if (rule->row->format == KRC_SCHEMA_PROTOBUF)
        return parse_proto_file(rule, path, text, message, error);
    if (text == NULL) {
        KRC_TRY(krc_read_schema_text(path, &own, error));
        text = (const char *)own.data;
    }
    int rc =
        is_json ? parse_json_file(d, rule, path, text, &why) : parse_avro_file(d, rule, text, &why);
    if (rc < 0)
        return krc_fail(error, rc == KRC_E_CORRUPT ? KRC_E_INVALID : rc, "cannot use the %s %s: %s",
                        is_json ? "JSON Schema" : "Avro schema", path, why.message);
    return KRC_OK;
}

/* `argument`: the path, and then the message of bare Protobuf, or the ids of avro:FILE. */
static int read_schema_file(struct krc_field_decoder *d, struct krc_decode_rule *rule,
                            const char *argument, krc_error *error)
{
    bool has_message = rule->row->format == KRC_SCHEMA_PROTOBUF && rule->row->find == NULL;
    const char *end = strrchr(argument, has_message ? ':' : '\0');
    struct krc_buffer inner = {0};
    char path[4096];
    if (end == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "bare-protobuf needs a message: use bare-protobuf:%s:PACKAGE.MESSAGE",
                        argument);
    snprintf(path, sizeof path, "%.*s", (int)(end - argument), argument);
    if (krc_rule_has_avro_file(rule))
        KRC_TRY(krc_writer_ids_parse(&rule->writer_ids, path, error));
    const char *message = has_message ? end + 1 : NULL;
    int rc = parse_schema_file(d, rule, path, NULL, message, error);
    if (rc == KRC_E_INVALID &&
        (rc = krc_schema_file_unwrap(path, rule->row->format, &inner, error)) == 1)
        rc = parse_schema_file(d, rule, path, (const char *)inner.data, message, error);
    krc_buffer_free(&inner);
    return rc;
}

int krc_rule_set(struct krc_field_decoder *d, struct krc_decode_rule *rule, const char *text,
                 krc_error *error)
{
    snprintf(rule->setting, sizeof rule->setting, "%s", text);
    if (strcmp(text, "bytes") == 0)
        return KRC_OK;
    rule->row = find_type(text, d->owner.config->portable_columns || d->owner.has_column_list);
    if (rule->row == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "cannot decode %ss as \"%s\": use avro, avro:FILE, bare-avro:FILE, json, "
                        "json:FILE, "
                        "protobuf:registry, protobuf:FILE, bare-protobuf:FILE:MESSAGE, protobuf, "
                        "string, uuid, bytes, or letters for numbers such as i or q",
                        rule->name, text);
    rule->is_text = rule->row->decode == decode_string || rule->row->decode == decode_uuid;
    rule->has_objects = rule->row->decode == decode_string || rule->row->decode == decode_json ||
                        rule->row->schema != KRC_NO_SCHEMA;
    if (rule->row->schema == KRC_NO_SCHEMA)
        return KRC_OK;
    bool is_protobuf = rule->row->format == KRC_SCHEMA_PROTOBUF;
    bool is_json = rule->row->format == KRC_SCHEMA_JSON;
    const char *argument = text + strlen(rule->row->name);
    if (is_protobuf)
        KRC_TRY(krc_protobuf_load(error));
    if (rule->row->schema == KRC_SCHEMA_IN_FILE)
        return read_schema_file(d, rule, argument, error);
    if (is_json && d->envelopes == NULL && (d->envelopes = krc_envelopes_new()) == NULL)
        return krc_fail_nomem(error, sizeof *d);
    return d->catalog != NULL ? KRC_OK : krc_catalog_new(&d->catalog, &d->owner, error);
}
