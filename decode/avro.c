/*
 * Prints while it reads, so no length or count leads to an allocation.
 *
 *   int, long, enum   zig-zag varint              float, double   little-endian
 *   bytes, string     length, bytes               union           index, value
 *   array, map        blocks: count, items; or -count, size in bytes, items; 0 ends them
 */
#include "decode/avro.h"

#include "decode/logical.h"

enum { DEPTH_MOST = 500 };

static struct krc_bytes take_bytes(struct krc_printer *p)
{
    return krc_printer_take(p, krc_printer_take_varlong(p));
}

static void print_boolean(struct krc_printer *p)
{
    uint8_t byte = (uint8_t)krc_get_i8(&p->in);
    if (byte > 1)
        krc_printer_refuse(p, "a boolean is neither 0 nor 1");
    krc_print(p, byte ? "true" : "false");
}

static void print_integer(struct krc_printer *p, const struct krc_avro_type *type)
{
    int64_t number = krc_printer_take_varlong(p);
    if (type->kind == KRC_AVRO_INT && number != (int32_t)number)
        krc_printer_refuse(p, "an int has more than 32 bits");
    else if (type->logical == KRC_AVRO_PLAIN)
        krc_print_integer(p, number);
    else if (type->logical == KRC_AVRO_DATE)
        krc_print_date(p, number);
    else if (type->logical == KRC_AVRO_TIME)
        krc_print_time(p, number, type->scale);
    else
        krc_print_timestamp(p, number, type->scale, type->logical == KRC_AVRO_TIMESTAMP);
}

static void print_duration(struct krc_printer *p)
{
    static const char *const names[] = {"{\"months\":", ",\"days\":", ",\"milliseconds\":"};
    for (int i = 0; i < 3; i++) {
        krc_print(p, names[i]);
        krc_print_digits(p, krc_printer_take_fixed(p, 4, true), 1);
    }
    krc_print(p, "}");
}

/* Its `len` bytes contain other bytes, and the scale. */
static void print_big_decimal(struct krc_printer *p, int64_t len)
{
    const uint8_t *start = p->in.p;
    struct krc_bytes unscaled = take_bytes(p);
    krc_print_decimal(p, unscaled, krc_printer_take_varlong(p));
    if (p->in.p - start != len)
        krc_printer_refuse(p, "a big-decimal has a wrong length");
}

static void print_bytes(struct krc_printer *p, const struct krc_avro_type *type)
{
    int64_t len = type->kind == KRC_AVRO_FIXED ? type->count : krc_printer_take_varlong(p);
    if (type->logical == KRC_AVRO_DECIMAL)
        krc_print_decimal(p, krc_printer_take(p, len), type->scale);
    else if (type->logical == KRC_AVRO_BIG_DECIMAL)
        print_big_decimal(p, len);
    else if (type->logical == KRC_AVRO_UUID)
        krc_print_uuid(p, krc_printer_take(p, len));
    else if (type->logical == KRC_AVRO_DURATION)
        print_duration(p);
    else
        krc_print_base64(p, krc_printer_take(p, len));
}

static void print_value(struct krc_printer *p, const struct krc_avro_type *type, int depth);

static void print_name(struct krc_printer *p, struct krc_bytes name)
{
    krc_print_string(p, name);
    krc_print(p, ":");
}

static uint64_t take_block_count(struct krc_printer *p)
{
    int64_t count = krc_printer_take_varlong(p);
    if (count >= 0)
        return (uint64_t)count;
    (void)krc_printer_take_varlong(p);
    return -(uint64_t)count;
}

static void print_blocks(struct krc_printer *p, const struct krc_avro_type *type, int depth)
{
    bool is_map = type->kind == KRC_AVRO_MAP;
    uint64_t left = take_block_count(p);
    krc_print(p, is_map ? "{" : "[");
    while (left > 0 && krc_printer_ok(p)) {
        if (is_map)
            print_name(p, take_bytes(p));
        print_value(p, type->items, depth);
        if (--left > 0 || (left = take_block_count(p)) > 0)
            krc_print(p, ",");
    }
    krc_print(p, is_map ? "}" : "]");
}

static void print_record(struct krc_printer *p, const struct krc_avro_type *type, int depth)
{
    krc_print(p, "{");
    for (int i = 0; i < type->count && krc_printer_ok(p); i++) {
        if (i > 0)
            krc_print(p, ",");
        print_name(p, krc_bytes_of(type->members[i].name));
        print_value(p, type->members[i].type, depth);
    }
    krc_print(p, "}");
}

/* Whether a union has several types beside null, so that a value needs the name of its type. */
static bool is_ambiguous(const struct krc_avro_type *type)
{
    return type->count > 2 || (type->count == 2 && type->members[0].type->kind != KRC_AVRO_NULL &&
                               type->members[1].type->kind != KRC_AVRO_NULL);
}

/* An enum or a union. */
static void print_choice(struct krc_printer *p, const struct krc_avro_type *type, int depth)
{
    int64_t i = krc_printer_take_varlong(p);
    if (i < 0 || i >= type->count) {
        krc_printer_refuse(p, "the index of an enum or union is out of range");
        return;
    }
    const struct krc_avro_member *member = &type->members[i];
    if (type->kind == KRC_AVRO_ENUM) {
        krc_print_string(p, krc_bytes_of(member->name));
    } else if (member->type->kind == KRC_AVRO_NULL || !is_ambiguous(type)) {
        print_value(p, member->type, depth);
    } else {
        krc_print(p, "{");
        print_name(p, krc_bytes_of(member->type->name));
        print_value(p, member->type, depth);
        krc_print(p, "}");
    }
}

static void print_value(struct krc_printer *p, const struct krc_avro_type *type, int depth)
{
    enum krc_avro_kind kind = type->kind;
    if (++depth >= DEPTH_MOST)
        krc_printer_refuse(p, "values are nested 500 deep");
    else if (kind == KRC_AVRO_NULL)
        krc_print(p, "null");
    else if (kind == KRC_AVRO_BOOLEAN)
        print_boolean(p);
    else if (kind == KRC_AVRO_INT || kind == KRC_AVRO_LONG)
        print_integer(p, type);
    else if (kind == KRC_AVRO_FLOAT)
        krc_print_real(p, krc_printer_take_fixed(p, 4, true), 4);
    else if (kind == KRC_AVRO_DOUBLE)
        krc_print_real(p, krc_printer_take_fixed(p, 8, true), 8);
    else if (kind == KRC_AVRO_STRING)
        krc_print_string(p, take_bytes(p));
    else if (kind == KRC_AVRO_BYTES || kind == KRC_AVRO_FIXED)
        print_bytes(p, type);
    else if (kind == KRC_AVRO_ARRAY || kind == KRC_AVRO_MAP)
        print_blocks(p, type, depth);
    else if (kind == KRC_AVRO_RECORD)
        print_record(p, type, depth);
    else
        print_choice(p, type, depth);
}

void krc_print_avro(struct krc_printer *p, const struct krc_avro_type *type)
{
    print_value(p, type, 0);
}
