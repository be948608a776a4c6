/*
 * Big-endian numbers, and a cursor for reading borrowed bytes that checks every length.
 *
 * A cursor remembers its first failure: after that every read returns 0, and `failed` stays set.
 * So a decoder can read all fields and check once.
 */
#ifndef KRC_BASE_BYTES_H
#define KRC_BASE_BYTES_H

#include <krc.h>
#include <string.h>

/* The bytes of a string, not copied. */
static inline struct krc_bytes krc_bytes_of(const char *text)
{
    return (struct krc_bytes){(const uint8_t *)text, strlen(text)};
}

/* Compares bytewise, like strcmp. */
static inline int krc_bytes_compare(struct krc_bytes a, struct krc_bytes b)
{
    size_t shorter = a.len < b.len ? a.len : b.len;
    int order = shorter > 0 ? memcmp(a.data, b.data, shorter) : 0;
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static inline bool krc_bytes_are(struct krc_bytes bytes, const char *text)
{
    return krc_bytes_compare(bytes, krc_bytes_of(text)) == 0;
}

static inline bool krc_has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline int64_t krc_least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t krc_greatest(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline uint16_t krc_be16(const uint8_t *p)
{
    return (uint16_t)(p[0] << 8 | p[1]);
}

static inline uint32_t krc_be32(const uint8_t *p)
{
    uint32_t v;
    memcpy(&v, p, sizeof v);
    return __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? __builtin_bswap32(v) : v;
}

static inline uint64_t krc_be64(const uint8_t *p)
{
    uint64_t v;
    memcpy(&v, p, sizeof v);
    return __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? __builtin_bswap64(v) : v;
}

/*
 * Returns whether `p` begins with `start`; `p` must have at least start.len bytes.  A short prefix
 * is compared as two words that may overlap, which saves a call to memcmp.
 */
static inline bool krc_begins_with(const uint8_t *p, struct krc_bytes start)
{
    const uint8_t *q = start.data;
    size_t len = start.len;
    if (len >= 8 && len <= 16)
        return memcmp(p, q, 8) == 0 && memcmp(p + len - 8, q + len - 8, 8) == 0;
    if (len >= 4 && len < 8)
        return memcmp(p, q, 4) == 0 && memcmp(p + len - 4, q + len - 4, 4) == 0;
    return memcmp(p, q, len) == 0;
}

static inline void krc_put_be32(uint8_t *p, uint32_t v)
{
    p[0] = (uint8_t)(v >> 24);
    p[1] = (uint8_t)(v >> 16);
    p[2] = (uint8_t)(v >> 8);
    p[3] = (uint8_t)v;
}

static inline void krc_put_be64(uint8_t *p, uint64_t v)
{
    krc_put_be32(p, (uint32_t)(v >> 32));
    krc_put_be32(p + 4, (uint32_t)v);
}

struct krc_cursor {
    const uint8_t *p;
    const uint8_t *end;
    bool failed;
};

/* Returns a cursor at the start of the bytes.  `data` may be NULL if `len` is 0. */
static inline struct krc_cursor krc_cursor(const void *data, size_t len)
{
    return (struct krc_cursor){.p = data, .end = len > 0 ? (const uint8_t *)data + len : data};
}

static inline size_t krc_left(const struct krc_cursor *c)
{
    return (size_t)(c->end - c->p);
}

/* Consumes and returns the next n bytes.  If fewer are left, sets `failed` and returns NULL. */
static inline const uint8_t *krc_take(struct krc_cursor *c, size_t n)
{
    if (c->failed || krc_left(c) < n) {
        c->failed = true;
        return NULL;
    }
    const uint8_t *p = c->p;
    c->p += n;
    return p;
}

static inline int8_t krc_get_i8(struct krc_cursor *c)
{
    const uint8_t *p = krc_take(c, 1);
    return p ? (int8_t)*p : 0;
}

static inline int16_t krc_get_i16(struct krc_cursor *c)
{
    const uint8_t *p = krc_take(c, 2);
    return p ? (int16_t)krc_be16(p) : 0;
}

static inline int32_t krc_get_i32(struct krc_cursor *c)
{
    const uint8_t *p = krc_take(c, 4);
    return p ? (int32_t)krc_be32(p) : 0;
}

/* Reads a varint: 7 bits per byte, least significant first, in at most `most` bytes (5 or 10). */
static inline uint64_t krc_get_unsigned_varint(struct krc_cursor *c, int most)
{
    uint64_t v = 0;
    for (int i = 0; i < most; i++) {
        const uint8_t *p = krc_take(c, 1);
        if (p == NULL)
            return 0;
        v |= (uint64_t)(*p & 0x7f) << (7 * i);
        if (*p < 0x80)
            return v;
    }
    c->failed = true;
    return 0;
}

/* Zig-zag varints: int32 in at most 5 bytes, int64 in at most 10. */
static inline int32_t krc_get_varint(struct krc_cursor *c)
{
    uint32_t v = (uint32_t)krc_get_unsigned_varint(c, 5);
    return (int32_t)(v >> 1) ^ -(int32_t)(v & 1);
}

static inline int64_t krc_get_varlong(struct krc_cursor *c)
{
    uint64_t v = krc_get_unsigned_varint(c, 10);
    return (int64_t)(v >> 1) ^ -(int64_t)(v & 1);
}

#endif
