/*
 * The table of types.  Confluent's serializers put a frame before the data:
 *
 *   magic            int8     0
 *   schema id        int32
 *   message indexes  varints  only for Protobuf: their count, then each; a count of 0 means [0]
 */
#include "decode/decoder.h"

#include <stdatomic.h>
#include <stdio.h>

#include "base/crc.h"
#include "base/json_value.h"
#include "base/utf8.h"
#include "decode/avro.h"
#include "decode/catalog.h"
#include "decode/logical.h"
#include "decode/pack.h"

enum { NOTES_MOST = 3, SETTING_SIZE = 100, KEPT_BYTES = 4 << 20 };

/* How keys, or values, are decoded. */
struct rule {
    const char *name;                   /* "key", "value" */
    const struct type_row *row;         /* NULL: they stay bytes */
    char setting[SETTING_SIZE];         /* the type, as a replay stores it */
    const struct krc_avro_type *schema; /* of a file */
    _Atomic(long long) failures;
};

struct krc_decoder {
    struct krc_decoder_owner owner;
    struct rule key, value;
    struct krc_catalog *catalog; /* NULL: no rule needs it */
    struct krc_arena schemas;    /* of files */
};

/* One key or value. */
struct task {
    struct krc_printer p;
    const struct rule *rule;
    struct krc_catalog *catalog;
    int64_t timestamp_ms;
    int32_t schema_id;
};

/* ---- Types --------------------------------------------------------------------------------- */

static bool take_frame(struct task *t)
{
    struct krc_cursor *in = &t->p.in;
    if (krc_left(in) < 5 || in->p[0] != 0 || in->p[1] >= 0x80)
        return false;
    t->schema_id = (int32_t)krc_printer_take_fixed(&t->p, 5, false);
    return true;
}

static bool require_frame(struct task *t)
{
    if (!take_frame(t))
        krc_printer_refuse(&t->p, "the data does not begin with a zero byte and a schema id");
    return krc_printer_ok(&t->p);
}

static void print_string(struct task *t)
{
    krc_print_string(&t->p, krc_printer_take_rest(&t->p));
}

static void print_uuid(struct task *t)
{
    krc_print_uuid(&t->p, krc_printer_take_rest(&t->p));
}

static void print_pack(struct task *t)
{
    krc_print_pack(&t->p, t->rule->setting);
}

static void print_json(struct task *t)
{
    (void)take_frame(t);
    krc_print_json(&t->p, krc_printer_take_rest(&t->p));
}

static void print_avro(struct task *t)
{
    const struct krc_avro_type *schema = t->rule->schema;
    if (require_frame(t) && schema == NULL)
        t->p.rc = krc_catalog_find(t->catalog, t->schema_id, t->timestamp_ms, &schema, t->p.error);
    if (krc_printer_ok(&t->p))
        krc_print_avro(&t->p, schema);
}

static void print_bare_avro(struct task *t)
{
    krc_print_avro(&t->p, t->rule->schema);
}

static int64_t take_index(struct krc_printer *p)
{
    int64_t number = krc_printer_take_varlong(p);
    if (number < 0 || number > INT32_MAX)
        krc_printer_refuse(p, "the message indexes are not valid");
    return number;
}

static void print_protobuf(struct task *t)
{
    struct krc_printer *p = &t->p;
    if (!require_frame(t))
        return;
    int64_t count = take_index(p);
    krc_print(p, "{\"schemaId\":");
    krc_print_integer(p, t->schema_id);
    krc_print(p, ",\"messageIndexes\":[");
    krc_print_integer(p, count == 0 ? 0 : take_index(p));
    for (; count > 1 && krc_printer_ok(p); count--) {
        krc_print(p, ",");
        krc_print_integer(p, take_index(p));
    }
    krc_print(p, "],\"messageBase64\":");
    krc_print_base64(p, krc_printer_take_rest(p));
    krc_print(p, "}");
}

struct type_row {
    const char *name;
    void (*print)(struct task *t);
    enum { NO_SCHEMA, IN_FILE, IN_REGISTRY } schema; /* a file's path follows the name */
};

static const struct type_row types[] = {
    {"string", print_string, NO_SCHEMA},     {"s", print_string, NO_SCHEMA},
    {"uuid", print_uuid, NO_SCHEMA},         {"json", print_json, NO_SCHEMA},
    {"protobuf", print_protobuf, NO_SCHEMA}, {"avro", print_avro, IN_REGISTRY},
    {"avro:", print_avro, IN_FILE},          {"bare-avro:", print_bare_avro, IN_FILE},
};

static const struct type_row *find_type(const char *text)
{
    static const struct type_row pack = {"", print_pack, NO_SCHEMA};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (strncmp(text, types[i].name, strlen(types[i].name) + (types[i].schema != IN_FILE)) == 0)
            return &types[i];
    return krc_pack_is_valid(text) && strlen(text) < SETTING_SIZE ? &pack : NULL;
}

/* ---- Open and close ------------------------------------------------------------------------ */

/* The checksum leaves out the blanks between tokens. */
static int parse_file(struct krc_decoder *d, struct rule *rule, const char *text, krc_error *error)
{
    struct krc_avro_parser parser = {.arena = &d->schemas};
    struct krc_buffer compact = {0};
    text += krc_utf8_mark(text, strlen(text));
    int rc = krc_avro_parse(&parser, text, &rule->schema, error);
    if (rc >= 0 && (rc = krc_json_copy(&compact, krc_bytes_of(text), error)) >= 0)
        snprintf(rule->setting, sizeof rule->setting, "%s(CRC-32C %08x)", rule->row->name,
                 (unsigned)krc_crc32c(0, compact.data, compact.len));
    krc_avro_parser_free(&parser);
    krc_buffer_free(&compact);
    return rc;
}

static int read_file(struct krc_decoder *d, struct rule *rule, const char *path, krc_error *error)
{
    struct krc_buffer text = {0};
    krc_error why;
    int rc = krc_read_text(path, &text, error);
    if (rc >= 0 && (rc = parse_file(d, rule, (const char *)text.data, &why)) < 0)
        rc = krc_fail(error, rc == KRC_E_CORRUPT ? KRC_E_INVALID : rc,
                      "cannot use the Avro schema %s: %s", path, why.message);
    krc_buffer_free(&text);
    return rc < 0 ? rc : KRC_OK;
}

static int set_rule(struct krc_decoder *d, struct rule *rule, const char *text, krc_error *error)
{
    snprintf(rule->setting, sizeof rule->setting, "%s", text);
    if (strcmp(text, "bytes") == 0)
        return KRC_OK;
    rule->row = find_type(text);
    if (rule->row == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "cannot decode %ss as \"%s\": use avro, avro:FILE, bare-avro:FILE, json, "
                        "protobuf, string, uuid, bytes, or letters for numbers such as i or q",
                        rule->name, text);
    if (rule->row->schema == NO_SCHEMA)
        return KRC_OK;
    if (rule->row->schema == IN_FILE)
        return read_file(d, rule, text + strlen(rule->row->name), error);
    return d->catalog != NULL ? KRC_OK : krc_catalog_new(&d->catalog, &d->owner, error);
}

int krc_decoder_open(struct krc_decoder **decoder, const struct krc_decoder_owner *owner,
                     krc_error *error)
{
    const char *key = krc_config_text(owner->config, "decode.key");
    const char *value = krc_config_text(owner->config, "decode.value");
    *decoder = NULL;
    if (strcmp(key, "bytes") == 0 && strcmp(value, "bytes") == 0)
        return KRC_OK;
    struct krc_decoder *d = *decoder = malloc(sizeof *d);
    if (d == NULL)
        return krc_fail_nomem(error, sizeof *d);
    *d = (struct krc_decoder){.owner = *owner, .key.name = "key", .value.name = "value"};
    KRC_TRY(set_rule(d, &d->key, key, error));
    return set_rule(d, &d->value, value, error);
}

void krc_decoder_close(struct krc_decoder *d)
{
    if (d == NULL)
        return;
    krc_catalog_free(d->catalog);
    krc_arena_free(&d->schemas);
    free(d);
}

int krc_decoder_use_store(struct krc_decoder *d, struct krc_store *store, krc_error *error)
{
    krc_error ignored;
    if (d == NULL || d->catalog == NULL)
        return KRC_OK;
    return krc_catalog_use_store(d->catalog, store, error != NULL ? error : &ignored);
}

void krc_decoder_describe(const struct krc_decoder *d, char *text, size_t size)
{
    if (d == NULL)
        snprintf(text, size, "none");
    else
        snprintf(text, size, "key=%s,value=%s", d->key.setting, d->value.setting);
}

/* ---- Records ------------------------------------------------------------------------------- */

void krc_decoder_report(const struct krc_decoder *d)
{
    char text[128];
    long long keys = d == NULL ? 0 : d->key.failures, values = d == NULL ? 0 : d->value.failures;
    if (keys + values == 0)
        return;
    snprintf(text, sizeof text, "%lld key%s and %lld value%s could not be decoded, and stay bytes",
             keys, keys == 1 ? "" : "s", values, values == 1 ? "" : "s");
    d->owner.note(d->owner.arg, "", text);
}

/* Strings and UUIDs have no quotes outside of JSON. */
static struct krc_bytes plain_text(const struct rule *rule, struct krc_bytes in,
                                   const struct krc_buffer *json)
{
    size_t quote = rule->row->print == print_uuid;
    return rule->row->print == print_string
               ? in
               : (struct krc_bytes){json->data + quote, json->len - 2 * quote};
}

static int decode_field(struct krc_decoder *d, struct rule *rule,
                        const struct krc_topic_partition *place, const struct krc_record *record,
                        struct krc_decoded_field *field, krc_error *error)
{
    struct krc_bytes in = rule == &d->key ? record->key : record->value;
    krc_buffer_trim(&field->text, KEPT_BYTES);
    *field = (struct krc_decoded_field){KRC_NOT_DECODED, field->text, in, -1};
    if (rule->row == NULL || in.data == NULL)
        return KRC_OK;
    struct task t = {krc_printer(in, &field->text, error), rule, d->catalog, record->timestamp_ms,
                     -1};
    rule->row->print(&t);
    int rc = krc_printer_end(&t.p);
    field->schema_id = t.schema_id;
    field->outcome = rc == KRC_OK ? KRC_DECODED : KRC_UNDECODABLE;
    if (rc == KRC_OK) {
        field->plain = plain_text(rule, in, &field->text);
        return KRC_OK;
    }
    field->text.len = 0;
    KRC_TRY(krc_buffer_append(&field->text, error->message, strlen(error->message), error));
    if (rc == KRC_E_CORRUPT && ++rule->failures > NOTES_MOST)
        return KRC_OK;
    krc_error_in(error, "%s-%d: cannot decode the %s at offset %lld", place->topic,
                 (int)place->partition, rule->name, (long long)record->offset);
    if (rc != KRC_E_CORRUPT)
        return rc;
    d->owner.note(d->owner.arg, "", error->message);
    return KRC_OK;
}

int krc_decode_record(struct krc_decoder *d, const struct krc_topic_partition *place,
                      const struct krc_record *record, struct krc_decoded *decoded,
                      krc_error *error)
{
    KRC_TRY(decode_field(d, &d->key, place, record, &decoded->key, error));
    return decode_field(d, &d->value, place, record, &decoded->value, error);
}
