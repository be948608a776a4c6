/*
 * Escapes the values of directories.
 *
 * All engines decode %XX, so this escapes more of ASCII than Hive does, and names are safe in a shell.
 * Other characters stay as they are, because Spark decodes each escaped byte as a character of its own.
 *
 * A bucket's missing file is written again from the records that get its directory.  So a change of
 * these rules needs a new enum krc_sorting.
 */
#include "output/hive_value.h"

#include <strings.h>

#include "base/utf8.h"

static bool is_plain(uint8_t c, bool escapes_case)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.' ||
           (c >= 'A' && c <= 'Z' && !escapes_case);
}

/* Controls and line breaks confuse scripts, and the XML of a bucket's listing cannot hold U+FFFE. */
static bool is_plain_character(uint32_t c)
{
    return c >= 0xa0 && c != 0x2028 && c != 0x2029 && (c & 0xfffe) != 0xfffe;
}

static bool ends_with(struct krc_bytes text, const char *end)
{
    size_t len = strlen(end);
    return text.len >= len && memcmp(text.data + text.len - len, end, len) == 0;
}

/* Whether the name would mean something else, unless its last byte is escaped.  DuckDB reads "null" as a
 * null, Windows drops a last dot, Spark skips a directory that is being copied, and krc stages files as
 * .tmp. */
static bool is_reserved(struct krc_bytes text)
{
    switch (text.data[text.len - 1]) {
    case 'l':
    case 'L':
        return text.len == 4 && strncasecmp((const char *)text.data, "null", 4) == 0;
    case '_':
        return krc_bytes_are(text, KRC_NO_HIVE_VALUE) || ends_with(text, "._COPYING_");
    case 'p':
        return ends_with(text, ".tmp");
    default:
        return text.data[text.len - 1] == '.';
    }
}

static char *put_hex(char *to, uint8_t byte, const char *digits)
{
    *to++ = digits[byte >> 4];
    *to++ = digits[byte & 15];
    return to;
}

static char *put_escaped(char *to, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        *to++ = '%';
        to = put_hex(to, bytes[i], "0123456789ABCDEF");
    }
    return to;
}

/* Engines refuse a whole table for one value that is not UTF-8, so such a byte becomes a text like "%ff". */
size_t krc_put_hive_value(char *to, size_t max, struct krc_bytes text, bool escapes_case)
{
    const uint8_t *at = text.data, *end = at + text.len;
    const uint8_t *plain_end = end - is_reserved(text);
    char *out = to;
    for (size_t len; at < end && out <= to + max; at += len) {
        len = *at < 0x80 ? 1 : krc_utf8_sequence(at, (size_t)(end - at));
        if (len == 1 && at < plain_end && is_plain(*at, escapes_case)) {
            *out++ = (char)*at;
        } else if (len == 0) {
            out = put_hex(put_escaped(out, (const uint8_t *)"%", 1), *at++, "0123456789abcdef");
        } else if (len > 1 && !escapes_case && is_plain_character(krc_utf8_decode(at, len))) {
            out = (char *)memcpy(out, at, len) + len;
        } else {
            out = put_escaped(out, at, len);
        }
    }
    return out <= to + max ? (size_t)(out - to) : 0;
}
