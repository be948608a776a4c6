/*
 * Quickly parses a JSON line that has exactly the layout that krc writes:
 *
 *     {"topic":"t","partition":0,"offset":4,"timestamp":17,"timestampType":"CreateTime",
 *      "leaderEpoch":0,"key":null,"valueBase64":"/w==","headers":[{"key":"h","value":"1"}]}
 *
 * No text grows when it is decoded, so the output is always behind the input.
 */
#include "archive/reading/own_line.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "base/base64.h"
#include "base/bytes.h"
#include "base/utf8.h"
#include "batches/builder.h"

struct line_scan {
    const uint8_t *at, *end;
    uint8_t *out;
    bool is_base64;
};

static inline bool scan_word(struct line_scan *s, const char *word)
{
    size_t len = strlen(word);
    if ((size_t)(s->end - s->at) < len || memcmp(s->at, word, len) != 0)
        return false;
    s->at += len;
    return true;
}

static bool scan_natural(struct line_scan *s, int64_t max, int64_t *number)
{
    enum { DIGITS_MAX = 18 };
    const uint8_t *first = s->at, *p = first, *end = p + krc_least(s->end - p, DIGITS_MAX);
    int64_t n = 0;
    for (; p < end && *p >= '0' && *p <= '9'; p++)
        n = n * 10 + (*p - '0');
    s->at = p;
    *number = n;
    return p > first && n <= max && (*first != '0' || p == first + 1);
}

/* ---- Strings --------------------------------------------------------------------------------- */

#ifdef __SSE2__
enum { SCAN_BLOCK = 32 };

/* One bit for each of the 16 bytes at `p`. */
#define BYTES_THAT(compare) ((uint32_t)_mm_movemask_epi8(compare))
static uint32_t bytes_equal(const uint8_t *p, char c)
{
    return BYTES_THAT(_mm_cmpeq_epi8(_mm_loadu_si128((const void *)p), _mm_set1_epi8(c)));
}

static uint32_t control_bytes(const uint8_t *p)
{
    __m128i bytes = _mm_loadu_si128((const void *)p);
    return BYTES_THAT(_mm_cmpeq_epi8(_mm_min_epu8(bytes, _mm_set1_epi8(' ' - 1)), bytes));
}

/* Copies blocks, in which \" becomes a quote, up to anything else that is special.  Values that are
 * JSON have such an escape every few bytes. */
static void scan_blocks(struct line_scan *s)
{
    const uint8_t *p = s->at, *end = s->end;
    uint8_t *out = s->out;
    for (int len = SCAN_BLOCK; len == SCAN_BLOCK && end - p >= (ptrdiff_t)2 * SCAN_BLOCK;
         p += len) {
        uint32_t quotes = bytes_equal(p, '"') | bytes_equal(p + 16, '"') << 16;
        uint32_t slashes = bytes_equal(p, '\\') | bytes_equal(p + 16, '\\') << 16;
        uint32_t dropped = slashes & quotes >> 1;
        uint32_t others = (slashes ^ dropped) | (quotes ^ dropped << 1) | control_bytes(p) |
                          control_bytes(p + 16) << 16;
        if (others != 0) {
            len = __builtin_ctz(others);
            dropped &= (1u << len) - 1;
        }
        memcpy(out, p, SCAN_BLOCK);
        for (; dropped != 0; dropped &= dropped - 1) {
            int at = __builtin_ctz(dropped);
            memcpy(out-- + at, p + at + 1, SCAN_BLOCK);
        }
        out += len;
    }
    s->at = p;
    s->out = out;
}
#endif

static void scan_plain(struct line_scan *s)
{
#ifdef __SSE2__
    scan_blocks(s);
#endif
    const uint8_t *p = s->at, *end = s->end;
    uint8_t *out = s->out;
    while (p < end && *p >= ' ' && *p != '"' && *p != '\\')
        *out++ = *p++;
    s->at = p;
    s->out = out;
}

static bool scan_escape(struct line_scan *s)
{
    static const uint8_t meanings[256] = {['"'] = '"',  ['\\'] = '\\', ['b'] = '\b', ['f'] = '\f',
                                          ['n'] = '\n', ['r'] = '\r',  ['t'] = '\t'};
    uint32_t character;
    size_t len = 2, left = (size_t)(s->end - s->at);
    if (left < 2 || *s->at != '\\')
        return false;
    if (meanings[s->at[1]] != 0)
        *s->out++ = meanings[s->at[1]];
    else if ((len = krc_utf16_unescape((const char *)s->at, left, &character)) > 0)
        s->out += krc_utf8_encode((char *)s->out, character);
    s->at += len;
    return len > 0;
}

static bool scan_string(struct line_scan *s, struct krc_bytes *text)
{
    text->data = s->out;
    if (!scan_word(s, "\""))
        return false;
    do
        scan_plain(s);
    while (scan_escape(s));
    text->len = (size_t)(s->out - text->data);
    return scan_word(s, "\"");
}

/* A letter's value with this bit; 0 for other bytes. */
enum { IS_LETTER = 64 };
#define LETTERS_2(c, v) [c] = IS_LETTER | (v), [(c) + 1] = IS_LETTER | ((v) + 1)
#define LETTERS_8(c, v)                                                        \
    LETTERS_2(c, v), LETTERS_2((c) + 2, (v) + 2), LETTERS_2((c) + 4, (v) + 4), \
        LETTERS_2((c) + 6, (v) + 6)
#define LETTERS_10(c, v) LETTERS_8(c, v), LETTERS_2((c) + 8, (v) + 8)
#define LETTERS_26(c, v) \
    LETTERS_8(c, v), LETTERS_8((c) + 8, (v) + 8), LETTERS_10((c) + 16, (v) + 16)

/* In place.  base/base64.c, which every consumer links, is small and slow; it gets only the end. */
static bool decode_letters(uint8_t *text, size_t *len)
{
    static const uint8_t values[256] = {
        LETTERS_26('A', 0), LETTERS_26('a', 26),
        LETTERS_10('0', 52), ['+'] = IS_LETTER | 62, ['/'] = IS_LETTER | 63};
    const uint8_t *p = text, *end = text + *len;
    uint8_t *out = text;
    unsigned all = IS_LETTER;
    for (; end - p > 4; p += 4) {
        unsigned a = values[p[0]], b = values[p[1]], c = values[p[2]], d = values[p[3]];
        all &= a & b & c & d;
        *out++ = (uint8_t)(a << 2 | (b >> 4 & 3));
        *out++ = (uint8_t)(b << 4 | (c >> 2 & 15));
        *out++ = (uint8_t)(c << 6 | (d & 63));
    }
    bool is_valid = krc_base64_decode(out, len, (struct krc_bytes){p, (size_t)(end - p)});
    *len += (size_t)(out - text);
    return is_valid && all != 0;
}

/* After `"key` or `"value`. */
static bool scan_bytes(struct line_scan *s, struct krc_bytes *bytes)
{
    bool is_coded = scan_word(s, "Base64") || s->is_base64;
    uint8_t *text = s->out;
    *bytes = (struct krc_bytes){0};
    if (!scan_word(s, "\":"))
        return false;
    return scan_word(s, "null") ||
           (scan_string(s, bytes) && (!is_coded || decode_letters(text, &bytes->len)));
}

/* ---- Members --------------------------------------------------------------------------------- */

static bool scan_pair(struct line_scan *s, struct krc_bytes *key, struct krc_bytes *value)
{
    return scan_word(s, "\"key") && scan_bytes(s, key) && scan_word(s, ",\"value") &&
           scan_bytes(s, value);
}

static bool scan_place(struct line_scan *s, struct krc_line_fields *f)
{
    struct krc_bytes topic;
    int64_t partition;
    if (!scan_word(s, "{\"topic\":") || !scan_string(s, &topic) ||
        !scan_word(s, ",\"partition\":") || !scan_natural(s, INT32_MAX - 1, &partition))
        return false;
    *s->out++ = '\0';
    f->topic = (const char *)topic.data;
    f->partition = (int32_t)partition;
    return strlen(f->topic) == topic.len && scan_word(s, ",\"offset\":") &&
           scan_natural(s, INT64_MAX, &f->record.offset);
}

static bool scan_origin(struct line_scan *s, struct krc_line_fields *f)
{
    int64_t epoch = -1;
    if (!scan_word(s, ",\"timestamp\":") || !scan_natural(s, INT64_MAX, &f->record.timestamp_ms))
        return false;
    if (scan_word(s, ",\"timestampType\":\"CreateTime\""))
        f->timestamp_type = KRC_CREATE_TIME;
    else if (scan_word(s, ",\"timestampType\":\"LogAppendTime\""))
        f->timestamp_type = KRC_LOG_APPEND_TIME;
    else
        return false;
    if (!scan_word(s, ",\"leaderEpoch\":") ||
        !(scan_word(s, "null") || scan_natural(s, INT32_MAX, &epoch)))
        return false;
    f->record.leader_epoch = (int32_t)epoch;
    return true;
}

bool krc_peek_at_own_line(struct krc_bytes line, int64_t *offset, int64_t *timestamp_ms)
{
    struct line_scan s = {line.data, .end = line.data + line.len};
    int64_t partition;
    return scan_word(&s, "{\"topic\":\"") &&
           (s.at = memchr(s.at, '"', (size_t)(s.end - s.at))) != NULL &&
           scan_word(&s, "\",\"partition\":") && scan_natural(&s, INT32_MAX, &partition) &&
           scan_word(&s, ",\"offset\":") && scan_natural(&s, INT64_MAX, offset) &&
           scan_word(&s, ",\"timestamp\":") && scan_natural(&s, INT64_MAX, timestamp_ms) &&
           scan_word(&s, ",");
}

int krc_parse_own_line(struct krc_line_fields *f, struct krc_bytes line, bool is_base64,
                       uint8_t *texts, struct krc_buffer *headers, krc_error *error)
{
    struct line_scan s = {line.data, line.data + line.len, .is_base64 = is_base64};
    struct krc_record *r = &f->record;
    struct krc_header header;
    s.out = texts;
    if (!scan_place(&s, f) || !scan_origin(&s, f) || !scan_word(&s, ",") ||
        !scan_pair(&s, &r->key, &r->value) || !scan_word(&s, ",\"headers\":["))
        return 0;
    for (r->header_count = 0; !scan_word(&s, "]}"); r->header_count++) {
        if (!scan_word(&s, r->header_count == 0 ? "{" : ",{") ||
            !scan_pair(&s, &header.key, &header.value) || !scan_word(&s, "}") ||
            header.key.data == NULL)
            return 0;
        KRC_TRY(krc_header_append(headers, &header, error));
    }
    r->headers = (struct krc_bytes){headers->data, headers->len};
    return s.at == s.end;
}
