/*
 * Writes JSON strings.  Most of this code makes the escaping of strings fast.
 */
#include "util/json_string.h"

#include <inttypes.h>
#include <string.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/utf8.h"
#include "util/lanes.h"
#include "util/utf8_check.h"

/* ---- To a buffer ---------------------------------------------------------------------------- */

/*
 * The functions that copy a text stop before a byte that is not ASCII, unless `is_utf8` says that the
 * text has been validated.  So ASCII takes one pass, and binary data is given up early.
 */

/* Sets the top bit of each of eight bytes that is a control character, '"' or '\'.  The subtraction
 * borrows from higher bytes, so only the lowest set bit is reliable. */
static inline uint64_t specials(uint64_t v, bool is_utf8)
{
    const uint64_t ones = 0x0101010101010101u, highs = 0x8080808080808080u;
    uint64_t quote = v ^ ones * '"', slash = v ^ ones * '\\';
    uint64_t control = (v - ones * 0x20) & ~v;
    quote = (quote - ones) & ~quote;
    slash = (slash - ones) & ~slash;
    return ((is_utf8 ? 0 : v) | control | quote | slash) & highs;
}

/* How many of the eight bytes at `p` precede the first special one. */
static inline size_t plain_bytes(const uint8_t *p, bool is_utf8)
{
    uint64_t v;
    memcpy(&v, p, sizeof v);
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    v = __builtin_bswap64(v);
#endif
    uint64_t found = specials(v, is_utf8);
    return found == 0 ? 8 : (size_t)__builtin_ctzll(found) / 8;
}

/* Writes a control character as a short escape such as \n, or as \u00XX. */
static uint8_t *put_control(uint8_t *out, uint8_t c)
{
    static const char hex[] = "0123456789abcdef", letters[] = "btn?fr";
    if (c >= '\b' && c <= '\r' && c != '\v') {
        *out++ = '\\';
        *out++ = (uint8_t)letters[c - '\b'];
        return out;
    }
    memcpy(out, "\\u00", 4);
    out += 4;
    *out++ = (uint8_t)hex[c >> 4];
    *out++ = (uint8_t)hex[c & 15];
    return out;
}

enum { ESCAPED_MAX = 6, WORD = 8, SLACK = 2 * KRC_LANES };

static inline uint8_t *put_byte(uint8_t *out, uint8_t c)
{
    if (c < 0x20)
        return put_control(out, c);
    *out = '\\';
    out += c == '"' || c == '\\';
    *out++ = c;
    return out;
}

/* A bit for each special byte of the 16 at `p`.  A signed comparison also finds those above 0x7f. */
static inline unsigned block_specials(const uint8_t *p, bool is_utf8)
{
    krc_byte_lanes v = krc_lanes_at(p);
    return krc_bits_of((krc_byte_lanes)((is_utf8 ? v <= 0x1f : (krc_signed_lanes)v < 0x20) |
                                        (v == '"') | (v == '\\')));
}

/*
 * Copies blocks up to a special byte other than a quote or a backslash, which are frequent in JSON
 * within JSON.  Each piece is copied as a whole block, whose excess bytes are overwritten later.
 */
__attribute__((always_inline)) static inline uint8_t *put_blocks(uint8_t *out, const uint8_t **from,
                                                                 const uint8_t *end, bool is_utf8)
{
    const uint8_t *p = *from;
    for (; end - p >= SLACK; p += KRC_LANES) {
        int at = 0;
        for (unsigned found = block_specials(p, is_utf8); found != 0; found &= found - 1) {
            int next = __builtin_ctz(found);
            memcpy(out, p + at, KRC_LANES);
            out += next - at;
            if (p[next] != '"' && p[next] != '\\') {
                *from = p + next;
                return out;
            }
            *out++ = '\\';
            at = next;
        }
        memcpy(out, p + at, KRC_LANES);
        out += KRC_LANES - at;
    }
    *from = p;
    return out;
}

/* Writes a text, escaped, into room for the worst case, and advances `*from`.  Copies whole words
 * before it checks them. */
__attribute__((always_inline)) static inline uint8_t *put_text(uint8_t *out, const uint8_t **from,
                                                               const uint8_t *end, bool is_utf8)
{
    const uint8_t *p = *from;
    for (;; out = put_control(out, *p++)) {
        out = put_blocks(out, &p, end, is_utf8);
        if (end - p < SLACK || *p >= 0x20)
            break;
    }
    while (end - p >= WORD && (is_utf8 || *p < 0x80)) {
        memcpy(out, p, WORD);
        size_t n = plain_bytes(p, is_utf8);
        out += n;
        p += n;
        if (n < WORD && *p < 0x80)
            out = put_byte(out, *p++);
    }
    while (p < end && (is_utf8 || *p < 0x80))
        out = put_byte(out, *p++);
    *from = p;
    return out;
}

/* A long text is escaped in pieces, so that worst-case space is reserved for only one piece at a
 * time. */
__attribute__((always_inline)) static inline int append_text(struct krc_buffer *buffer,
                                                             const uint8_t **p, const uint8_t *end,
                                                             bool is_utf8, krc_error *error)
{
    enum { PIECE = 64 << 10 };
    for (const uint8_t *stop = *p; *p == stop && stop < end;) {
        stop = end - stop > PIECE ? stop + PIECE : end;
        size_t room = (size_t)(stop - *p) * ESCAPED_MAX + SLACK;
        KRC_TRY(krc_buffer_reserve(buffer, buffer->len + room, error));
        buffer->len =
            (size_t)(put_text(buffer->data + buffer->len, p, stop, is_utf8) - buffer->data);
    }
    return KRC_OK;
}

int krc_json_quote(struct krc_buffer *buffer, struct krc_bytes text, krc_error *error)
{
    size_t before = buffer->len;
    const uint8_t *p = text.data, *end = p + text.len;
    KRC_TRY(krc_buffer_append(buffer, "\"", 1, error));
    KRC_TRY(append_text(buffer, &p, end, false, error));
    if (p < end && !krc_is_utf8_text((struct krc_bytes){p, (size_t)(end - p)})) {
        buffer->len = before;
        return 0;
    }
    KRC_TRY(append_text(buffer, &p, end, true, error));
    KRC_TRY(krc_buffer_append(buffer, "\"", 1, error));
    return 1;
}

int krc_json_base64(struct krc_buffer *buffer, struct krc_bytes in, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(buffer, buffer->len + krc_base64_size(in.len) + 2, error));
    uint8_t *out = buffer->data + buffer->len;
    *out++ = '"';
    out = krc_base64_encode(out, in);
    *out++ = '"';
    buffer->len = (size_t)(out - buffer->data);
    return KRC_OK;
}

/* ---- To a stream ---------------------------------------------------------------------------- */

/* Writes a character as \uXXXX; above U+FFFF as a surrogate pair. */
static void write_escaped(uint32_t character, FILE *out)
{
    if (character < 0x10000)
        fprintf(out, "\\u%04" PRIx32, character);
    else
        fprintf(out, "\\u%04" PRIx32 "\\u%04" PRIx32, 0xd800 + ((character - 0x10000) >> 10),
                0xdc00 + (character & 0x3ff));
}

/* Writes the next character and returns its length. */
static size_t write_character(const char *text, size_t left, FILE *out)
{
    const uint8_t *p = (const uint8_t *)text;
    size_t visible = krc_printable_character(text, left);
    size_t len = visible > 0 ? visible : *p < 0x80 ? 1 : krc_utf8_sequence(p, left);
    if (*text == '"' || *text == '\\')
        fprintf(out, "\\%c", *text);
    else if (visible > 0)
        fwrite(text, 1, len, out);
    else
        write_escaped(len > 0 ? krc_utf8_decode(p, len) : 0xfffd, out);
    return len > 0 ? len : 1;
}

void krc_write_json_characters(struct krc_bytes text, FILE *out)
{
    size_t at = 0;
    while (at < text.len && text.data[at] >= ' ' && text.data[at] <= '~' && text.data[at] != '"' &&
           text.data[at] != '\\')
        at++;
    if (at > 0)
        fwrite(text.data, 1, at, out);
    while (at < text.len)
        at += write_character((const char *)text.data + at, text.len - at, out);
}

void krc_write_json_string(const char *text, FILE *out)
{
    putc('"', out);
    krc_write_json_characters(krc_bytes_of(text), out);
    putc('"', out);
}

void krc_base64_print(FILE *out, struct krc_bytes bytes)
{
    enum { PIECE = 3 << 8 };
    uint8_t text[PIECE / 3 * 4];
    putc('"', out);
    for (size_t i = 0; i < bytes.len; i += PIECE) {
        size_t n = bytes.len - i < PIECE ? bytes.len - i : PIECE;
        krc_base64_encode(text, (struct krc_bytes){bytes.data + i, n});
        fwrite(text, 1, krc_base64_size(n), out);
    }
    putc('"', out);
}

void krc_write_json_text(const char *name, const char *text, FILE *out)
{
    bool is_plain = text == NULL || krc_is_utf8(text);
    putc('"', out);
    fputs(name, out);
    fputs(is_plain ? "\":" : "Base64\":", out);
    if (text == NULL)
        fputs("null", out);
    else if (is_plain)
        krc_write_json_string(text, out);
    else
        krc_base64_print(out, krc_bytes_of(text));
}
