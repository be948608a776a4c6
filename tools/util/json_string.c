/*
 * Writes JSON strings.  Most of this code makes the escaping of strings fast.
 */
#include "util/json_string.h"

#include <inttypes.h>
#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "base/base64.h"
#include "base/bytes.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/utf8.h"

/* ---- To a buffer ---------------------------------------------------------------------------- */

/* Sets the top bit of each of eight bytes that is a control character, '"', '\', or not ASCII.
 * The subtraction borrows from higher bytes, so only the lowest set bit is reliable. */
static uint64_t specials(uint64_t v)
{
    const uint64_t ones = 0x0101010101010101u, highs = 0x8080808080808080u;
    uint64_t quote = v ^ ones * '"', slash = v ^ ones * '\\';
    uint64_t control = (v - ones * 0x20) & ~v;
    quote = (quote - ones) & ~quote;
    slash = (slash - ones) & ~slash;
    return (v | control | quote | slash) & highs;
}

/* How many of the eight bytes at `p` precede the first special one. */
static size_t plain_bytes(const uint8_t *p)
{
    uint64_t v;
    memcpy(&v, p, sizeof v);
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    v = __builtin_bswap64(v);
#endif
    uint64_t found = specials(v);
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

enum { ESCAPED_MAX = 6, WORD = 8 };

/* Writes one character from `*p`, escaped; NULL: not valid UTF-8. */
static inline uint8_t *put_character(uint8_t *out, const uint8_t **p, const uint8_t *end)
{
    uint8_t c = **p;
    if (c < 0x80) {
        ++*p;
        if (c < 0x20)
            return put_control(out, c);
        *out = '\\';
        out += c == '"' || c == '\\';
        *out++ = c;
        return out;
    }
    size_t n = krc_utf8_sequence(*p, (size_t)(end - *p));
    if (n == 0)
        return NULL;
    memcpy(out, *p, n);
    *p += n;
    return out + n;
}

#ifdef __SSE2__

enum { BLOCK = 16, SLACK = 2 * BLOCK };

/* A bit for each special byte of the 16 at `p`; the signed comparison also finds bytes above
 * 0x7f. */
static unsigned block_specials(const uint8_t *p)
{
    __m128i v = _mm_loadu_si128((const __m128i *)(const void *)p);
    __m128i found = _mm_cmplt_epi8(v, _mm_set1_epi8(0x20));
    found = _mm_or_si128(found, _mm_cmpeq_epi8(v, _mm_set1_epi8('"')));
    found = _mm_or_si128(found, _mm_cmpeq_epi8(v, _mm_set1_epi8('\\')));
    return (unsigned)_mm_movemask_epi8(found);
}

/*
 * Copies blocks whose only special bytes are quotes and backslashes, as in JSON within JSON.  Each
 * piece is copied as a whole block, whose excess bytes are overwritten later.
 */
static uint8_t *put_blocks(uint8_t *out, const uint8_t **from, const uint8_t *end)
{
    const uint8_t *p = *from;
    for (; end - p >= 2 * BLOCK; p += BLOCK) {
        uint8_t *start = out;
        int at = 0;
        for (unsigned found = block_specials(p); found != 0; found &= found - 1) {
            int next = __builtin_ctz(found);
            if (p[next] != '"' && p[next] != '\\') {
                *from = p;
                return start;
            }
            memcpy(out, p + at, BLOCK);
            out += next - at;
            *out++ = '\\';
            at = next;
        }
        memcpy(out, p + at, BLOCK);
        out += BLOCK - at;
    }
    *from = p;
    return out;
}

#else

enum { SLACK = WORD };

static uint8_t *put_blocks(uint8_t *out, const uint8_t **from, const uint8_t *end)
{
    (void)from;
    (void)end;
    return out;
}

#endif

/* Writes a text, escaped, into room for the worst case; NULL: not valid UTF-8. Copies whole
 * words before it checks them. */
static uint8_t *put_characters(uint8_t *out, const uint8_t *p, const uint8_t *end)
{
    out = put_blocks(out, &p, end);
    while (end - p >= WORD) {
        memcpy(out, p, WORD);
        size_t n = plain_bytes(p);
        out += n;
        p += n;
        if (n < WORD && (out = put_character(out, &p, end)) == NULL)
            return NULL;
    }
    while (p < end)
        if ((out = put_character(out, &p, end)) == NULL)
            return NULL;
    return out;
}

/* A long text is escaped in pieces, so that worst-case space is reserved for only one piece at a
 * time. */
int krc_json_quote(struct krc_buffer *buffer, struct krc_bytes text, krc_error *error)
{
    enum { PIECE = 64 << 10 };
    size_t before = buffer->len;
    const uint8_t *p = text.data, *end = p + text.len;
    KRC_TRY(krc_buffer_append(buffer, "\"", 1, error));
    while (p < end) {
        const uint8_t *stop = end - p > PIECE ? p + PIECE : end;
        while (stop < end && stop > p && (*stop & 0xc0) == 0x80)
            stop--; /* do not split a UTF-8 character */
        if (stop == p)
            break; /* continuation bytes only: not UTF-8 */
        size_t room = (size_t)(stop - p) * ESCAPED_MAX + SLACK;
        KRC_TRY(krc_buffer_reserve(buffer, buffer->len + room, error));
        uint8_t *out = put_characters(buffer->data + buffer->len, p, stop);
        if (out == NULL)
            break;
        buffer->len = (size_t)(out - buffer->data);
        p = stop;
    }
    if (p < end) {
        buffer->len = before;
        return 0;
    }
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
