/*
 * Checks JSON while copying it.
 */
#include "base/json_value.h"

#include <string.h>

#include "base/utf8.h"

enum { DEPTH_MOST = 500 };

/* The text from `at` on is still to be read; what was read is at `out`, which has room for all. */
struct copy {
    const uint8_t *at, *end;
    uint8_t *out;
    int depth;
};

/* The next byte; 0 at the end. */
static uint8_t peek(const struct copy *c)
{
    return c->at < c->end ? *c->at : 0;
}

static void skip_blanks(struct copy *c)
{
    while (c->at < c->end && memchr(" \t\r\n", *c->at, 4) != NULL)
        c->at++;
}

static bool take(struct copy *c, const char *bytes, size_t len)
{
    if ((size_t)(c->end - c->at) < len || memcmp(c->at, bytes, len) != 0)
        return false;
    memcpy(c->out, c->at, len);
    c->out += len;
    c->at += len;
    return true;
}

/* Copies digits; false: there are none. */
static bool take_digits(struct copy *c)
{
    const uint8_t *first = c->at;
    while (peek(c) >= '0' && peek(c) <= '9')
        *c->out++ = *c->at++;
    return c->at > first;
}

static bool take_number(struct copy *c)
{
    (void)take(c, "-", 1);
    if (!take(c, "0", 1) && !take_digits(c))
        return false;
    if (take(c, ".", 1) && !take_digits(c))
        return false;
    if (!take(c, "e", 1) && !take(c, "E", 1))
        return true;
    if (!take(c, "+", 1))
        (void)take(c, "-", 1);
    return take_digits(c);
}

static bool take_escape(struct copy *c)
{
    static const char hex[] = "0123456789abcdefABCDEF";
    (void)take(c, "\\", 1);
    if (peek(c) != 'u')
        return peek(c) != 0 && strchr("\"\\/bfnrt", peek(c)) != NULL &&
               take(c, (const char *)c->at, 1);
    for (int i = 1; i <= 4; i++)
        if (c->end - c->at <= i || c->at[i] == 0 || strchr(hex, c->at[i]) == NULL)
            return false;
    return take(c, (const char *)c->at, 5);
}

static bool take_string(struct copy *c)
{
    if (!take(c, "\"", 1))
        return false;
    while (c->at < c->end && *c->at != '"') {
        if (*c->at < ' ')
            return false;
        size_t len = *c->at < 0x80 ? 1 : krc_utf8_sequence(c->at, (size_t)(c->end - c->at));
        if (len == 0 || !(*c->at == '\\' ? take_escape(c) : take(c, (const char *)c->at, len)))
            return false;
    }
    return take(c, "\"", 1);
}

static bool take_value(struct copy *c);

/* The entries of an object or array, up to its bracket. */
static bool take_entries(struct copy *c, bool is_object)
{
    const char *close = is_object ? "}" : "]";
    skip_blanks(c);
    if (take(c, close, 1))
        return true;
    do {
        skip_blanks(c);
        if (is_object) {
            if (!take_string(c))
                return false;
            skip_blanks(c);
            if (!take(c, ":", 1))
                return false;
        }
        if (!take_value(c))
            return false;
    } while (take(c, ",", 1));
    return take(c, close, 1);
}

static bool take_value(struct copy *c)
{
    bool is_valid;
    skip_blanks(c);
    if (take(c, "{", 1) || take(c, "[", 1))
        is_valid = ++c->depth <= DEPTH_MOST && take_entries(c, c->out[-1] == '{') && c->depth-- > 0;
    else if (peek(c) == '"')
        is_valid = take_string(c);
    else
        is_valid =
            take(c, "true", 4) || take(c, "false", 5) || take(c, "null", 4) || take_number(c);
    skip_blanks(c);
    return is_valid;
}

int krc_json_copy(struct krc_buffer *out, struct krc_bytes text, krc_error *error)
{
    if (text.len == 0)
        return 0;
    KRC_TRY(krc_buffer_reserve(out, out->len + text.len, error));
    struct copy copy = {.at = text.data, .end = text.data + text.len, .out = out->data + out->len};
    if (!take_value(&copy) || copy.at != copy.end)
        return 0;
    out->len = (size_t)(copy.out - out->data);
    return 1;
}
