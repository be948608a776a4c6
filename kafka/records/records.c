/*
 * Reads records of magic 2, and calls the other formats' functions.
 */
#include "kafka/records/records.h"

#include <inttypes.h>

#include "base/bytes.h"
#include "kafka/records/legacy.h"

/*
 * A record of magic 2; all numbers but the attributes are zig-zag varints:
 *
 *     length            of all that follows
 *     attributes        int8, unused
 *     timestamp delta   to the batch's base timestamp, 64 bits
 *     offset delta      to the batch's base offset
 *     key length        -1: null
 *     key
 *     value length      -1: null
 *     value
 *     header count
 *     headers           key length, key, value length (-1: null), value; each
 *
 * Records are parsed and checked in one pass.  The parsed records (views) of the first KRC_VIEWS
 * are kept for krc_records_next, which parses the others again.  Numbers and pointers are passed by
 * value: through pointers the compiler keeps them in memory, and a record takes twice the time.
 */

/* A zig-zag encoded number: v is 2v, and -v is 2v - 1.  `next` points to the byte after it; NULL:
 * invalid. */
struct number {
    const uint8_t *next;
    uint64_t raw;
};

static inline int64_t value_of(struct number n)
{
    return (int64_t)(n.raw >> 1) ^ -(int64_t)(n.raw & 1);
}

/* Returns whether a number is valid and not negative. */
static inline bool is_count(struct number n)
{
    return n.next != NULL && (n.raw & 1) == 0;
}

/* Handles numbers of three or more bytes, and invalid ones. */
static struct number long_varint(const uint8_t *p, const uint8_t *end, int bits)
{
    struct krc_cursor c = {.p = p, .end = end};
    uint64_t raw = krc_get_unsigned_varint(&c, bits == 32 ? 5 : 10);
    bool fits = !c.failed && (bits == 64 || raw <= UINT32_MAX);
    return (struct number){fits ? c.p : NULL, raw};
}

/* Fast path: nearly all numbers have one byte, and lengths often two. */
static inline struct number varint(const uint8_t *p, const uint8_t *end, int bits)
{
    if (end - p < 2 || (p[0] & p[1] & 0x80) != 0)
        return long_varint(p, end, bits);
    if (p[0] < 0x80)
        return (struct number){p + 1, p[0]};
    return (struct number){p + 2, (uint64_t)(p[0] & 0x7f) | (uint64_t)p[1] << 7};
}

/* A length, -1 for null, and that many bytes.  `next` points to the byte after them; NULL:
 * invalid. */
struct bytes {
    const uint8_t *next;
    struct krc_bytes view;
};

static inline struct bytes nullable_bytes(const uint8_t *p, const uint8_t *end)
{
    struct number len = varint(p, end, 32);
    if (len.raw == 1)
        return (struct bytes){.next = len.next};
    if (!is_count(len) || len.raw >> 1 > (uint64_t)(end - len.next))
        return (struct bytes){0};
    return (struct bytes){len.next + (len.raw >> 1), {len.next, len.raw >> 1}};
}

__attribute__((noinline)) static const uint8_t *skip_any_headers(const uint8_t *p,
                                                                 const uint8_t *end, uint64_t count)
{
    for (uint64_t i = 0; i < count && p != NULL; i++) {
        struct bytes key = nullable_bytes(p, end);
        p = key.view.data == NULL ? NULL : nullable_bytes(key.next, end).next;
    }
    return p;
}

/* Skips a record's headers.  On the fast path, both lengths have one byte, and neither is
 * negative. */
__attribute__((noinline)) static const uint8_t *skip_headers(const uint8_t *p, const uint8_t *end,
                                                             uint64_t count)
{
    size_t at = 0, len = (size_t)(end - p);
    for (uint64_t left = count; at < len;) {
        size_t key = p[at], value_at = at + 1 + (key >> 1);
        if (value_at >= len || ((key | p[value_at]) & 0x81) != 0)
            break;
        at = value_at + 1 + (p[value_at] >> 1);
        if (--left == 0 && at == len)
            return end;
    }
    return skip_any_headers(p, end, count);
}

/* The fields of the batch header that its records are relative to. */
struct base {
    int64_t offset, timestamp, append_time;
    int32_t leader_epoch;
    bool is_append_time;
};

static struct base base_of(const struct krc_batch_header *header)
{
    return (struct base){header->base_offset, header->base_timestamp, header->max_timestamp,
                         header->leader_epoch, header->timestamp_type == KRC_LOG_APPEND_TIME};
}

/* Returns a record's timestamp.  The arithmetic is unsigned, as for the offset below, because a
 * corrupt delta may overflow. */
static inline int64_t timestamp_of(const struct base *base, struct number delta)
{
    if (base->is_append_time)
        return base->append_time;
    return (int64_t)((uint64_t)base->timestamp + (uint64_t)value_of(delta));
}

/* Parses one record.  Returns where the next record begins; NULL if this one is invalid, and
 * `*wrong` says why.  Forced inline: otherwise results are returned through memory, which is
 * slower. */
__attribute__((always_inline)) static inline const uint8_t *
read_record(const struct base *base, const uint8_t *p, const uint8_t *end,
            struct krc_record *record, const char **wrong)
{
    *wrong = "an invalid length";
    struct number n = varint(p, end, 32);
    if (!is_count(n) || n.raw == 0 || n.raw >> 1 > (uint64_t)(end - n.next))
        return NULL;
    end = n.next + (n.raw >> 1);
    *wrong = "an invalid timestamp";
    n = varint(n.next + 1, end, 64); /* skip the attributes */
    if (n.next == NULL)
        return NULL;
    record->timestamp_ms = timestamp_of(base, n);
    *wrong = "an invalid offset";
    n = varint(n.next, end, 32);
    if (n.next == NULL)
        return NULL;
    record->offset = (int64_t)((uint64_t)base->offset + (uint64_t)value_of(n));
    record->leader_epoch = base->leader_epoch;
    *wrong = "an invalid key length";
    struct bytes bytes = nullable_bytes(n.next, end);
    if (bytes.next == NULL)
        return NULL;
    record->key = bytes.view;
    *wrong = "an invalid value length";
    bytes = nullable_bytes(bytes.next, end);
    if (bytes.next == NULL)
        return NULL;
    record->value = bytes.view;
    if (end - bytes.next == 1 && *bytes.next == 0) { /* fast path: no headers */
        record->header_count = 0;
        record->headers = (struct krc_bytes){end, 0};
        return end;
    }
    *wrong = "an invalid header count";
    n = varint(bytes.next, end, 32);
    if (!is_count(n))
        return NULL;
    record->header_count = (int32_t)(n.raw >> 1);
    record->headers = (struct krc_bytes){n.next, (size_t)(end - n.next)};
    *wrong = "headers that do not match its length";
    return skip_headers(n.next, end, n.raw >> 1) == end ? end : NULL;
}

bool krc_header_next(struct krc_bytes *rest, struct krc_header *header)
{
    if (rest->len == 0)
        return false;
    const uint8_t *end = rest->data + rest->len;
    struct bytes key = nullable_bytes(rest->data, end), value = nullable_bytes(key.next, end);
    *header = (struct krc_header){key.view, value.view};
    *rest = (struct krc_bytes){value.next, (size_t)(end - value.next)};
    return true;
}

static int fail_record(const struct krc_batch_header *header, int32_t index, int64_t after,
                       const char *what, krc_error *error)
{
    return krc_batch_fail(header, error, KRC_E_CORRUPT,
                          "record %" PRId32 " of %" PRId32 ", after offset %" PRId64 ", has %s",
                          index + 1, header->count, after, what);
}

/* ---- Small records --------------------------------------------------------------------------- */

/*
 * Parsing speed matters most for small records.  Their varints have one or two bytes, and only the
 * length of a null is negative.  So all varints of a record are checked at once, with one mask.
 * This fast path never rejects a record; it leaves whatever it cannot accept to read_record.
 */
enum {
    SMALL_MASK = 0x3ffe, /* the bits that a non-negative varint of up to two bytes may have */
    SMALL_PREFIX = 9,    /* the maximum number of bytes before a small record's key */
};

/* Reads a varint of one or two bytes.  Two bytes must be readable.  A longer number sets a bit
 * outside of SMALL_MASK. */
static inline struct number small_varint(const uint8_t *p)
{
    struct number n = {p + 1, p[0]};
    if (n.raw >= 0x80)
        n.raw += ((uint64_t)*n.next++ << 7) - 0x80;
    return n;
}

static inline struct krc_bytes small_view(struct number len)
{
    return (struct krc_bytes){len.raw == 1 ? NULL : len.next, len.raw >> 1};
}

static inline uint64_t unless_null(struct number len)
{
    return len.raw == 1 ? 0 : len.raw;
}

/* Parses a small record.  Returns where the next record begins, or NULL if this record is not small
 * or not valid. */
__attribute__((always_inline)) static inline const uint8_t *
read_small(const struct base *base, const uint8_t *p, const uint8_t *end, struct krc_record *record)
{
    if (end - p < SMALL_PREFIX)
        return NULL;
    struct number len = small_varint(p), time = small_varint(len.next + 1);
    struct number offset = small_varint(time.next), key = small_varint(offset.next);
    if (((len.raw | time.raw | offset.raw | unless_null(key)) & ~(uint64_t)SMALL_MASK) != 0 ||
        (ptrdiff_t)(len.raw >> 1) > end - len.next)
        return NULL;
    end = len.next + (len.raw >> 1);
    record->offset = (int64_t)((uint64_t)base->offset + (offset.raw >> 1));
    record->timestamp_ms = (int64_t)((uint64_t)base->timestamp + (time.raw >> 1));
    record->leader_epoch = base->leader_epoch;
    record->key = small_view(key);
    if ((ptrdiff_t)(key.raw >> 1) + 2 > end - key.next)
        return NULL;
    struct number value = small_varint(key.next + (key.raw >> 1));
    if ((unless_null(value) & ~(uint64_t)SMALL_MASK) != 0 ||
        (ptrdiff_t)(value.raw >> 1) >= end - value.next)
        return NULL;
    record->value = small_view(value);
    p = value.next + (value.raw >> 1);
    uint8_t count = *p++;
    record->header_count = count >> 1;
    record->headers = (struct krc_bytes){p, (size_t)(end - p)};
    if (__builtin_expect(count != 0, 0))
        p = (count & 0x81) == 0 ? skip_headers(p, end, count >> 1) : NULL;
    return p == end ? end : NULL;
}

/* Parses the small records at the start of a batch, and returns their number.  It is not inlined,
 * because the loop needs all registers.  It is aligned, because its speed depends on its address. */
__attribute__((noinline, aligned(64))) static int32_t
view_small(struct krc_records *records, struct krc_record *views, int32_t most)
{
    const struct base base = base_of(&records->header);
    const uint8_t *p = records->start, *end = records->end;
    int64_t at = base.offset - 1, latest = -1;
    struct krc_record *record = views, *stop = base.is_append_time ? views : views + most;
    for (; record < stop && (p = read_small(&base, p, end, record)) != NULL; record++) {
        if (record->offset <= at || record->offset > records->header.last_offset)
            break;
        at = record->offset;
        latest = record->timestamp_ms > latest ? record->timestamp_ms : latest;
    }
    records->max_timestamp = latest;
    return (int32_t)(record - views);
}

/* ---- Batches --------------------------------------------------------------------------------- */

static const uint8_t *end_of_view(const struct krc_record *view)
{
    return view->headers.data + view->headers.len;
}

/* Begins the walk over a batch whose records were all found valid. */
static inline void keep_views(struct krc_records *records, const struct krc_record *views,
                              int32_t kept, int64_t last_offset, int64_t max_timestamp)
{
    records->views = views;
    records->viewed = kept;
    records->start = records->p = end_of_view(&views[kept - 1]);
    records->count = records->left = records->header.count;
    records->first_offset = views[0].offset;
    records->last_offset = last_offset;
    records->max_timestamp = max_timestamp;
}

static int read_all(struct krc_records *records, struct krc_record *views, int32_t kept,
                    krc_error *error)
{
    const struct krc_batch_header *header = &records->header;
    const struct base base = base_of(header);
    int32_t i = kept > 1 ? view_small(records, views, kept - 1) : 0;
    const uint8_t *p = i > 0 ? end_of_view(&views[i - 1]) : records->start, *end = records->end;
    int64_t at = i > 0 ? views[i - 1].offset : base.offset - 1, latest = records->max_timestamp;
    struct krc_record other, *record = &views[i];
    for (; i < header->count; i++) {
        const char *wrong;
        p = read_record(&base, p, end, record, &wrong);
        if (p == NULL)
            return fail_record(header, i, at, wrong, error);
        if (record->offset <= at || record->offset > header->last_offset)
            return fail_record(header, i, at, "an offset out of order", error);
        at = record->offset;
        latest = record->timestamp_ms > latest ? record->timestamp_ms : latest;
        record = i + 1 < kept ? record + 1 : &other;
    }
    if (p != end)
        return krc_batch_fail(header, error, KRC_E_CORRUPT,
                              "%zu extra bytes after its %" PRId32 " records", (size_t)(end - p),
                              header->count);
    keep_views(records, views, kept, at, latest);
    return KRC_OK;
}

/* Services often write each record in a batch of its own.  Only read_all rejects a batch. */
__attribute__((noinline)) static int read_one(struct krc_records *records, struct krc_record *view,
                                              krc_error *error)
{
    const struct base base = base_of(&records->header);
    if (base.is_append_time ||
        read_small(&base, records->start, records->end, view) != records->end ||
        view->offset != records->header.base_offset)
        return read_all(records, view, 1, error);
    keep_views(records, view, 1, view->offset, krc_greatest(view->timestamp_ms, -1));
    return KRC_OK;
}

/* Makes room for the parsed records in the scratch buffer, after the decompressed data, which may
 * move as a result. */
static int make_room(struct krc_records *records, int32_t kept, struct krc_buffer *scratch,
                     struct krc_record **views, krc_error *error)
{
    bool unpacked = records->header.codec != KRC_NONE;
    size_t align = _Alignof(struct krc_record);
    size_t used = unpacked ? (scratch->len + align - 1) / align * align : 0;
    size_t needed = used + (size_t)kept * sizeof **views;
    if (needed > scratch->capacity)
        KRC_TRY(krc_buffer_reserve_within(scratch, needed, needed, error));
    if (unpacked) {
        records->start = scratch->data;
        records->end = scratch->data + scratch->len;
    }
    *views = (void *)(scratch->data + used);
    return KRC_OK;
}

static int open_v2(struct krc_records *records, const uint8_t *bytes, const struct krc_unpack *to,
                   krc_error *error)
{
    const struct krc_batch_header *header = &records->header;
    struct krc_bytes in = {bytes + KRC_BATCH_HEADER_V2,
                           (size_t)(header->size - KRC_BATCH_HEADER_V2)};
    int32_t kept = header->count < KRC_VIEWS ? header->count : KRC_VIEWS;
    struct krc_record *views;
    if (header->count == 0)
        return KRC_OK;
    records->start = in.data;
    records->end = in.data + in.len;
    if (header->codec != KRC_NONE)
        KRC_TRY(krc_records_unpack(records, in, to, error));
    KRC_TRY(make_room(records, kept, to->scratch, &views, error));
    return read_all(records, views, kept, error);
}

void krc_records_rewind(struct krc_records *records)
{
    records->p = records->start;
    records->left = records->count;
}

/* Initializes the fields one by one, because GCC clears a struct of this size with an instruction
 * that is slow to start. */
static inline void begin_records(struct krc_records *records, const struct krc_batch_header *header)
{
    records->first_offset = records->last_offset = records->offset_shift = 0;
    records->max_timestamp = -1;
    records->count = records->viewed = records->left = 0;
    records->timestamp_type = header->timestamp_type;
    records->trailing = 0;
    records->header = *header;
    records->views = NULL;
    records->start = records->p = records->end = NULL;
}

/* Not inline, so that krc_records_open saves no registers for a single record. */
__attribute__((noinline)) static int open_any(struct krc_records *records, const uint8_t *bytes,
                                              struct krc_codecs *codecs, size_t limit,
                                              struct krc_buffer *scratch, krc_error *error)
{
    struct krc_unpack to = {codecs, limit, scratch};
    if (records->header.magic == 2)
        return open_v2(records, bytes, &to, error);
    if (records->header.magic == KRC_MAGIC_07)
        KRC_TRY(krc_legacy_07_open(records, bytes, &to, error));
    else
        KRC_TRY(krc_legacy_open(records, bytes, &to, error));
    krc_records_rewind(records);
    return KRC_OK;
}

int krc_records_open(struct krc_records *records, const uint8_t *bytes,
                     const struct krc_batch_header *header, struct krc_codecs *codecs, size_t limit,
                     struct krc_buffer *scratch, krc_error *error)
{
    begin_records(records, header);
    if (header->count == 1 && header->magic == 2 && header->codec == KRC_NONE &&
        scratch->capacity >= sizeof *records->views) {
        records->start = bytes + KRC_BATCH_HEADER_V2;
        records->end = bytes + header->size;
        return read_one(records, (void *)scratch->data, error);
    }
    return open_any(records, bytes, codecs, limit, scratch, error);
}

static void next_v2(struct krc_records *records, struct krc_record *record)
{
    const struct base base = base_of(&records->header);
    const char *wrong; /* not used: the record was checked before */
    records->p = read_record(&base, records->p, records->end, record, &wrong);
}

bool krc_records_next(struct krc_records *records, struct krc_record *record)
{
    if (records->left == 0)
        return false;
    int32_t index = records->count - records->left--;
    if (index < records->viewed)
        *record = records->views[index];
    else if (records->header.magic == 2)
        next_v2(records, record);
    else if (records->header.magic == KRC_MAGIC_07)
        krc_legacy_07_next(records, record);
    else
        krc_legacy_next(records, record);
    return true;
}

int32_t krc_records_count_some(const struct krc_records *records, int64_t from, int64_t to)
{
    if (to <= records->first_offset || from > records->last_offset)
        return 0;
    struct krc_records walk = *records;
    struct krc_record record;
    int32_t n = 0;
    krc_records_rewind(&walk);
    while (krc_records_next(&walk, &record))
        n += record.offset >= from && record.offset < to;
    return n;
}
