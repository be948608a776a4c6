/*
 * Writes Thrift's compact protocol:
 *
 *   field    (id - last id) << 4 | type, value     integer   zig-zag varint
 *   list     count << 4 | type, items; a count of 15 or more follows as a varint
 *   struct   fields, 0                             binary    varint length, bytes
 *
 * A bool is 1 or 2, in the place of a field's type.
 */
#include "output/parquet/thrift.h"

#include "base/check.h"
#include "output/parquet/encodings.h"
#include "util/varint.h"

int krc_thrift_check(const struct krc_thrift *t, krc_error *error)
{
    return t->has_failed ? krc_fail(error, KRC_E_NOMEM, "out of memory for Parquet's metadata")
                         : KRC_OK;
}

static void put(struct krc_thrift *t, const void *bytes, size_t len)
{
    if (krc_buffer_append(&t->bytes, bytes, len, NULL) < 0)
        t->has_failed = true;
}

static void put_byte(struct krc_thrift *t, int byte)
{
    put(t, &(uint8_t){(uint8_t)byte}, 1);
}

static void put_varint(struct krc_thrift *t, size_t number)
{
    uint8_t bytes[10];
    put(t, bytes, (size_t)(krc_write_varint(bytes, number) - bytes));
}

static void put_field(struct krc_thrift *t, int id, int type)
{
    int step = id - (uint8_t)t->last_ids;
    if (id == KRC_THRIFT_ITEM)
        return;
    KRC_ASSERT(step >= 1 && step <= 15);
    t->last_ids += (uint64_t)step;
    put_byte(t, step << 4 | type);
}

static void put_integer(struct krc_thrift *t, int id, int type, int64_t number)
{
    uint8_t bytes[10];
    put_field(t, id, type);
    put(t, bytes, (size_t)(krc_write_zigzag(bytes, number) - bytes));
}

void krc_thrift_binary(struct krc_thrift *t, int id, const void *bytes, size_t len)
{
    put_field(t, id, KRC_THRIFT_BINARY);
    put_varint(t, len);
    put(t, bytes, len);
}

void krc_thrift_bool(struct krc_thrift *t, int id, bool value)
{
    if (id == KRC_THRIFT_ITEM)
        put_byte(t, value ? 1 : 2);
    else
        put_field(t, id, value ? 1 : 2);
}

void krc_thrift_i8(struct krc_thrift *t, int id, uint8_t number)
{
    put_field(t, id, KRC_THRIFT_I8);
    put_byte(t, number);
}

void krc_thrift_i32(struct krc_thrift *t, int id, int64_t number)
{
    put_integer(t, id, KRC_THRIFT_I32, (int32_t)number);
}

void krc_thrift_i64(struct krc_thrift *t, int id, int64_t number)
{
    put_integer(t, id, KRC_THRIFT_I64, number);
}

void krc_thrift_text(struct krc_thrift *t, int id, const char *text)
{
    krc_thrift_binary(t, id, text, strlen(text));
}

void krc_thrift_plain(struct krc_thrift *t, int id, int64_t number, size_t size)
{
    uint8_t bytes[8];
    krc_pq_little_endian(bytes, (uint64_t)number, sizeof bytes);
    krc_thrift_binary(t, id, bytes, size);
}

void krc_thrift_list(struct krc_thrift *t, int id, enum krc_thrift_type type, size_t count)
{
    put_field(t, id, KRC_THRIFT_LIST);
    put_byte(t, (count < 15 ? (int)count : 15) << 4 | (int)type);
    if (count >= 15)
        put_varint(t, count);
}

void krc_thrift_begin(struct krc_thrift *t, int id)
{
    put_field(t, id, KRC_THRIFT_STRUCT);
    t->last_ids <<= 8;
}

void krc_thrift_end(struct krc_thrift *t)
{
    put_byte(t, 0);
    t->last_ids >>= 8;
}

void krc_thrift_choice(struct krc_thrift *t, int id, int choice)
{
    krc_thrift_begin(t, id);
    krc_thrift_begin(t, choice);
    krc_thrift_end(t);
    krc_thrift_end(t);
}
