/*
 * Checks the containers of JSON, and the strings that are more than plain ASCII.
 */
#include "output/decode/json_syntax.h"

#include "base/utf8.h"
#include "output/decode/json_tokens.h"
#include "util/utf8_check.h"

/* Returns the length of the escape, or 0 if it is not valid. */
static size_t length_of_escape(const uint8_t *p, const uint8_t *last)
{
    static const bool is_letter[256] = {['"'] = true, ['\\'] = true, ['/'] = true, ['b'] = true,
                                        ['f'] = true, ['n'] = true,  ['r'] = true, ['t'] = true};
    if (last - p >= 2 && is_letter[p[1]])
        return 2;
    return krc_utf16_unescape((const char *)p, (size_t)(last - p), &(uint32_t){0});
}

const uint8_t *krc_json_pass_rest_of_string(const uint8_t *p, const uint8_t *last)
{
    while (*p != '"') {
        size_t len = *p == '\\' ? length_of_escape(p, last)
                                : (size_t)(krc_json_end_of_plain_text(p, last) - p);
        if (len == 0 || (*p != '\\' && !krc_is_utf8_text((struct krc_bytes){p, len})))
            return NULL;
        p = krc_json_pass_ascii(p + len, last);
    }
    return p + 1;
}

const uint8_t *krc_json_pass_container(const uint8_t *p, const uint8_t *last, int depth)
{
    const uint8_t opening = *p;
    if (depth >= KRC_VALUE_DEPTH_MAX)
        return NULL;
    p = krc_json_pass_blanks(p + 1);
    if (*p == '}' || *p == ']')
        return krc_json_pass_closing(p, last, opening, depth);
    for (;; p = krc_json_pass_blanks(p + 1)) {
        if (opening == '{') {
            if (*p != '"' || (p = krc_json_pass_string(p, last)) == NULL ||
                (*p != ':' && *(p = krc_json_pass_blanks(p)) != ':'))
                return NULL;
            p = krc_json_pass_blanks(p + 1);
        }
        if ((p = krc_json_pass_value(p, last, depth + 1)) == NULL)
            return NULL;
        if (*p != ',' && *(p = krc_json_pass_blanks(p)) != ',')
            return krc_json_pass_closing(p, last, opening, depth);
    }
}
