/*
 * Prints the keys and values of internal topics.
 */
#include "internal_topics/records.h"

#include <string.h>

#include "base/bytes.h"
#include "util/json_string.h"
#include "internal_topics/schema.h"

const struct krc_schemas *krc_schemas_of(const char *topic)
{
    for (size_t i = 0; i < sizeof krc_topic_schemas / sizeof *krc_topic_schemas; i++)
        if (strcmp(krc_topic_schemas[i].topic, topic) == 0)
            return &krc_topic_schemas[i];
    return NULL;
}

static const struct krc_schema *find_type(const struct krc_schemas *schemas, int64_t type)
{
    bool known = type >= 0 && type < (int64_t)schemas->count && schemas->list[type].value != NULL;
    return known ? &schemas->list[type] : NULL;
}

/* Returns the message for a record's value.  `bytes` starts after the version. */
static struct krc_internal_message value_of(const struct krc_schema *schema, int16_t version,
                                            struct krc_cursor bytes)
{
    return (struct krc_internal_message){.fields = schema->value,
                                         .bytes = {bytes.p, krc_left(&bytes)},
                                         .version = version,
                                         .flexible = version >= schema->flexible_since};
}

static bool is_readable(const struct krc_schema *schema, const struct krc_internal_message *message)
{
    return message->version >= 0 && message->version <= schema->newest &&
           krc_message_is_valid(message);
}

/* ---- What cannot be decoded ---------------------------------------------------------------- */

static void print_undecoded(FILE *out, const char *name, struct krc_bytes bytes, const char *why)
{
    if (bytes.data == NULL)
        return;
    fprintf(out, " %s {\"note\":\"%s\",\"base64\":", name, why);
    krc_base64_print(out, bytes);
    putc('}', out);
}

static void print_undecoded_record(FILE *out, const struct krc_record *record, const char *why)
{
    print_undecoded(out, "key:", record->key, why);
    print_undecoded(out, "payload:", record->value, why);
}

/* Explains why a value is not printed as a message. */
static void print_undecoded_value(FILE *out, const char *name, struct krc_bytes value,
                                  const struct krc_schema *schema, int16_t version)
{
    char why[120];
    if (version > schema->newest)
        snprintf(why, sizeof why, "version %d of this type is not known, only up to %d", version,
                 schema->newest);
    else
        snprintf(why, sizeof why, "not valid for its type and version");
    print_undecoded(out, name, value, why);
}

/* ---- Coordinators' records ----------------------------------------------------------------- */

/*
 * A value:
 *      int16  version
 *      fields
 */
static void print_value(FILE *out, const struct krc_schema *schema, struct krc_bytes value)
{
    struct krc_cursor in = krc_cursor(value.data, value.len);
    int16_t version = krc_get_i16(&in);
    struct krc_internal_message message = value_of(schema, version, in);
    if (value.data == NULL) {
        fputs(" payload: <DELETE>", out);
    } else if (in.failed || !is_readable(schema, &message)) {
        print_undecoded_value(out, "payload:", value, schema, version);
    } else {
        fprintf(out, " payload: {\"version\":\"%d\",\"data\":", version);
        krc_message_print(out, &message);
        putc('}', out);
    }
}

/*
 * A key:
 *      int16  type
 *      fields
 */
static void print_keyed(FILE *out, const struct krc_schemas *schemas,
                        const struct krc_record *record)
{
    struct krc_cursor in = krc_cursor(record->key.data, record->key.len);
    int16_t type = krc_get_i16(&in);
    const struct krc_schema *schema = in.failed ? NULL : find_type(schemas, type);
    if (schema == NULL) {
        print_undecoded_record(out, record, "unknown record type");
        return;
    }
    struct krc_internal_message key = {.fields = schema->key, .bytes = {in.p, krc_left(&in)}};
    if (!krc_message_is_valid(&key)) {
        print_undecoded_record(out, record, "the key is not valid for its type");
        return;
    }
    fprintf(out, " key: {\"type\":\"%d\",\"data\":", type);
    krc_message_print(out, &key);
    putc('}', out);
    print_value(out, schema, record->value);
}

/* ---- The controllers' records -------------------------------------------------------------- */

/*
 * A value; the key is null:
 *      unsigned varint  version of this layout, 1
 *      unsigned varint  type
 *      unsigned varint  version
 *      fields
 */
static void print_unkeyed(FILE *out, const struct krc_schemas *schemas,
                          const struct krc_record *record)
{
    struct krc_cursor in = krc_cursor(record->value.data, record->value.len);
    uint64_t layout = krc_get_unsigned_varint(&in, 5);
    uint64_t type = krc_get_unsigned_varint(&in, 5), version = krc_get_unsigned_varint(&in, 5);
    const struct krc_schema *schema =
        in.failed || layout != 1 ? NULL : find_type(schemas, (int64_t)type);
    if (schema == NULL) {
        print_undecoded_record(out, record, "unknown record type");
        return;
    }
    struct krc_internal_message message =
        value_of(schema, version < INT16_MAX ? (int16_t)version : INT16_MAX, in);
    print_undecoded(out, "key:", record->key, "records of this topic have no key");
    if (!is_readable(schema, &message)) {
        print_undecoded_value(out, "payload:", record->value, schema, message.version);
        return;
    }
    fprintf(out, " payload: {\"type\":\"%s\",\"version\":%d,\"data\":", schema->name,
            message.version);
    krc_message_print(out, &message);
    putc('}', out);
}

void krc_record_print(FILE *out, const struct krc_schemas *schemas, const struct krc_record *record)
{
    (schemas->keyed ? print_keyed : print_unkeyed)(out, schemas, record);
}

/* ---- Control records ----------------------------------------------------------------------- */

/* In a control record, the version is also the message's first field. */
bool krc_control_print(FILE *out, int16_t type, struct krc_bytes value)
{
    const struct krc_schema *schema = find_type(&krc_control_schemas, type);
    struct krc_cursor in = krc_cursor(value.data, value.len), start = in;
    int16_t version = krc_get_i16(&in);
    if (schema == NULL)
        return false;
    struct krc_internal_message message = value_of(schema, version, start);
    if (!is_readable(schema, &message)) {
        print_undecoded_value(out, schema->name, value, schema, version);
    } else {
        fprintf(out, " %s ", schema->name);
        krc_message_print(out, &message);
    }
    return true;
}
