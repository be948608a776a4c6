/*
 * Reads messages by their tables, and prints them as JSON.
 *
 * Each message is read twice: first only to check it, so that an invalid one is not printed in part,
 * and nothing has to be kept in memory.
 */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "util/json_string.h"
#include "base/uuid.h"
#include "kafka/protocol/wire.h"
#include "internal_topics/records.h"
#include "internal_topics/schema.h"

struct reader {
    struct krc_wire wire;
    FILE *out;     /* NULL to validate the message without printing it */
    bool consumer; /* the group's protocol type is "consumer" */
};

/* ---- Scalars ------------------------------------------------------------------------------- */

static void print_escaped(FILE *out, uint8_t c)
{
    static const char letters[] = "btn?fr";
    if (c >= '\b' && c <= '\r' && c != '\v')
        fprintf(out, "\\%c", letters[c - '\b']);
    else if (c < ' ')
        fprintf(out, "\\u%04X", c);
    else
        fprintf(out, "\\%c", c);
}

static void print_string(FILE *out, struct krc_bytes text)
{
    size_t begin = 0;
    putc('"', out);
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (c >= ' ' && c != '"' && c != '\\')
            continue;
        krc_text_print(out, (struct krc_bytes){text.data + begin, i - begin});
        print_escaped(out, c);
        begin = i + 1;
    }
    krc_text_print(out, (struct krc_bytes){text.data + begin, text.len - begin});
    putc('"', out);
}

/* Writes the fewest digits that round-trip to this number, using a precision of at least two.
 * Returns the decimal exponent.  The decimal point depends on the locale, and is left out. */
static int shortest_digits(double number, char digits[20])
{
    char text[40], *end = digits;
    for (int precision = 1; precision <= 16; precision++) {
        snprintf(text, sizeof text, "%.*e", precision, number);
        if (strtod(text, NULL) == number)
            break;
    }
    const char *p = text;
    for (; *p != 'e'; p++)
        if (*p >= '0' && *p <= '9')
            *end++ = *p;
    while (end > digits + 1 && end[-1] == '0')
        end--;
    *end = '\0';
    return atoi(p + 1);
}

/* Like Double.toString: 0.001, 1.0, 1234567.0, 1.0E7. */
static void print_double(FILE *out, double number)
{
    char digits[20];
    if (!isfinite(number)) {
        fputs(isnan(number) ? "\"NaN\"" : number < 0 ? "\"-Infinity\"" : "\"Infinity\"", out);
        return;
    }
    int exponent = shortest_digits(fabs(number), digits);
    bool scientific = exponent < -3 || exponent > 6;
    int count = (int)strlen(digits), whole = scientific ? 1 : exponent + 1;
    if (signbit(number))
        putc('-', out);
    if (whole <= 0)
        fprintf(out, "0.%.*s%s", -whole, "00", digits);
    else if (count <= whole)
        fprintf(out, "%s%.*s.0", digits, whole - count, "000000");
    else
        fprintf(out, "%.*s.%s", whole, digits, digits + whole);
    if (scientific)
        fprintf(out, "E%d", exponent);
}

/* ---- Values -------------------------------------------------------------------------------- */

static void read_struct(struct reader *r, const struct krc_field *fields);

static void read_integer(struct reader *r, enum krc_field_type type)
{
    int8_t byte = 0;
    int16_t small = 0;
    int32_t medium = 0;
    int64_t number = 0;
    if (type == KRC_FIELD_INT8) {
        krc_wire_i8(&r->wire, &byte);
        number = byte;
    } else if (type == KRC_FIELD_INT16 || type == KRC_FIELD_UINT16) {
        krc_wire_i16(&r->wire, &small);
        number = type == KRC_FIELD_UINT16 ? (uint16_t)small : small;
    } else if (type == KRC_FIELD_INT32) {
        krc_wire_i32(&r->wire, &medium);
        number = medium;
    } else {
        krc_wire_i64(&r->wire, &number);
    }
    if (r->out != NULL)
        fprintf(r->out, "%" PRId64, number);
}

static void read_bool(struct reader *r)
{
    bool flag = false;
    krc_wire_bool(&r->wire, &flag);
    if (r->out != NULL)
        fputs(flag ? "true" : "false", r->out);
}

static void read_double(struct reader *r)
{
    int64_t bits = 0;
    double number;
    krc_wire_i64(&r->wire, &bits);
    memcpy(&number, &bits, sizeof number);
    if (r->out != NULL)
        print_double(r->out, number);
}

static void read_uuid(struct reader *r)
{
    struct krc_uuid id = {0};
    char text[KRC_UUID_LETTERS + 1];
    krc_wire_uuid(&r->wire, &id);
    krc_uuid_format(&id, text);
    if (r->out != NULL)
        fprintf(r->out, "\"%s\"", text);
}

static void read_string(struct reader *r, const struct krc_field *field)
{
    struct krc_bytes text;
    (field->nullable ? krc_wire_nullable_string : krc_wire_string)(&r->wire, &text);
    if (field->type == KRC_FIELD_PROTOCOL_TYPE)
        r->consumer = krc_bytes_compare(text, krc_bytes_of("consumer")) == 0;
    if (r->out != NULL && text.data == NULL)
        fputs("null", r->out);
    else if (r->out != NULL)
        print_string(r->out, text);
}

/* Prints a subscription or assignment of a classic group.  Clients write these bytes, so they may
 * be invalid.  In that case it returns false, and they are printed like any other bytes. */
static bool print_consumer_message(FILE *out, const struct krc_field *field, struct krc_bytes bytes)
{
    enum { NEWEST = 3 };
    struct krc_cursor in = krc_cursor(bytes.data, bytes.len);
    struct krc_internal_message message = {.fields = field->fields, .version = krc_get_i16(&in)};
    message.bytes = (struct krc_bytes){in.p, krc_left(&in)};
    if (in.failed || message.version < 0 || message.version > NEWEST ||
        !krc_message_is_valid(&message))
        return false;
    krc_message_print(out, &message);
    return true;
}

static void read_bytes(struct reader *r, const struct krc_field *field)
{
    struct krc_bytes bytes;
    (field->nullable ? krc_wire_nullable_bytes : krc_wire_bytes)(&r->wire, &bytes);
    if (r->out == NULL)
        return;
    if (bytes.data == NULL)
        fputs("null", r->out);
    else if (field->type != KRC_FIELD_CONSUMER || !r->consumer ||
             !print_consumer_message(r->out, field, bytes))
        krc_base64_print(r->out, bytes);
}

/* Reads a struct.  A nullable struct is preceded by a byte, which is 1 if the struct is present.
 * For null, the byte is 0 in a tagged field, and -1 in other fields. */
static void read_nullable_struct(struct reader *r, const struct krc_field *field)
{
    int8_t present = 1;
    if (field->nullable)
        krc_wire_i8(&r->wire, &present);
    if (present > 0)
        read_struct(r, field->fields);
    else if (r->out != NULL)
        fputs("null", r->out);
}

static void read_one(struct reader *r, const struct krc_field *field)
{
    switch (field->type) {
    case KRC_FIELD_BOOL:
        read_bool(r);
        break;
    case KRC_FIELD_INT8:
    case KRC_FIELD_INT16:
    case KRC_FIELD_UINT16:
    case KRC_FIELD_INT32:
    case KRC_FIELD_INT64:
        read_integer(r, field->type);
        break;
    case KRC_FIELD_FLOAT64:
        read_double(r);
        break;
    case KRC_FIELD_UUID:
        read_uuid(r);
        break;
    case KRC_FIELD_STRING:
    case KRC_FIELD_PROTOCOL_TYPE:
        read_string(r, field);
        break;
    case KRC_FIELD_BYTES:
    case KRC_FIELD_CONSUMER:
        read_bytes(r, field);
        break;
    case KRC_FIELD_STRUCT:
        read_nullable_struct(r, field);
        break;
    }
}

static void read_array(struct reader *r, const struct krc_field *field)
{
    struct krc_field element = *field;
    int32_t count;
    element.nullable = false;
    (field->nullable ? krc_wire_nullable_count : krc_wire_count)(&r->wire, &count, 1);
    if (r->out != NULL)
        fputs(count < 0 ? "null" : "[", r->out);
    for (int32_t i = 0; i < count && r->wire.rc == KRC_OK; i++) {
        if (r->out != NULL && i > 0)
            putc(',', r->out);
        read_one(r, &element);
    }
    if (r->out != NULL && count >= 0)
        putc(']', r->out);
}

static void read_field(struct reader *r, const struct krc_field *field)
{
    if (field->array)
        read_array(r, field);
    else
        read_one(r, field);
}

/* ---- Structs ------------------------------------------------------------------------------- */

static bool exists(const struct krc_field *field, int16_t version)
{
    return version >= field->since && (field->until == 0 || version <= field->until);
}

static const struct krc_field *find_tag(const struct krc_field *fields, int16_t version,
                                        uint32_t tag)
{
    for (; fields->name != NULL; fields++)
        if (fields->tagged && fields->tag == tag && exists(fields, version))
            return fields;
    return NULL;
}

/* A struct that is being read.  Its tagged fields are read through `reader`, too. */
struct object {
    struct reader *reader;
    const struct krc_field *fields;
    /* The tagged field to print, or NULL to print all unknown tagged fields. */
    const struct krc_field *wanted;
    char before; /* the character to print before the next JSON member */
};

static void print_name(struct object *object, FILE *out, const char *name)
{
    fprintf(out, "%c\"%s\":", object->before, name);
    object->before = ',';
}

static bool check_tag(struct krc_wire *wire, uint32_t tag, void *arg)
{
    struct object *object = arg;
    const struct krc_field *field = find_tag(object->fields, wire->version, tag);
    if (field != NULL)
        read_field(object->reader, field);
    return field != NULL;
}

static void check_struct(struct reader *r, const struct krc_field *fields)
{
    struct object object = {.reader = r, .fields = fields};
    for (const struct krc_field *f = fields; f->name != NULL; f++)
        if (!f->tagged && exists(f, r->wire.version))
            read_field(r, f);
    krc_wire_known_tags(&r->wire, NULL, 0, check_tag, &object);
}

static bool print_tag(struct krc_wire *wire, uint32_t tag, void *arg)
{
    struct object *object = arg;
    struct reader *r = object->reader;
    const struct krc_field *field = find_tag(object->fields, wire->version, tag);
    char name[24];
    if (field != object->wanted)
        return false;
    if (field != NULL) {
        print_name(object, r->out, field->name);
        read_field(r, field);
        return true;
    }
    snprintf(name, sizeof name, "unknownTag%" PRIu32, tag);
    print_name(object, r->out, name);
    krc_base64_print(r->out, (struct krc_bytes){wire->in.p, krc_left(&wire->in)});
    return false;
}

static void print_tags(struct object *object, struct reader tags, const struct krc_field *wanted)
{
    object->reader = &tags;
    object->wanted = wanted;
    krc_wire_known_tags(&tags.wire, NULL, 0, print_tag, object);
}

/* Prints a struct in the order of its table, although tagged fields are encoded after all other
 * fields. */
static void print_struct(struct reader *r, const struct krc_field *fields)
{
    struct object object = {.fields = fields, .before = '{'};
    struct reader tags = *r;
    tags.out = NULL;
    for (const struct krc_field *f = fields; f->name != NULL; f++)
        if (!f->tagged && exists(f, r->wire.version))
            read_field(&tags, f);
    tags.out = r->out;
    for (const struct krc_field *f = fields; f->name != NULL; f++) {
        if (f->tagged) {
            print_tags(&object, tags, f);
        } else if (exists(f, r->wire.version)) {
            print_name(&object, r->out, f->name);
            read_field(r, f);
        }
    }
    print_tags(&object, tags, NULL);
    krc_wire_tags(&r->wire);
    fputs(object.before == '{' ? "{}" : "}", r->out);
}

static void read_struct(struct reader *r, const struct krc_field *fields)
{
    if (r->out != NULL)
        print_struct(r, fields);
    else
        check_struct(r, fields);
}

/* ---- Messages ------------------------------------------------------------------------------ */

static struct reader reader_of(const struct krc_internal_message *message, FILE *out)
{
    return (struct reader){.wire = {.flexible = message->flexible,
                                    .version = message->version,
                                    .in = krc_cursor(message->bytes.data, message->bytes.len)},
                           .out = out};
}

bool krc_message_is_valid(const struct krc_internal_message *message)
{
    struct reader r = reader_of(message, NULL);
    read_struct(&r, message->fields);
    return r.wire.rc == KRC_OK && krc_left(&r.wire.in) == 0;
}

void krc_message_print(FILE *out, const struct krc_internal_message *message)
{
    struct reader r = reader_of(message, out);
    read_struct(&r, message->fields);
}
