/*
 * Parses conditions, and compares fields with their texts.
 */
#include "output/conditions.h"

#include "output/decode/json_tokens.h"

int krc_condition_parse(struct krc_condition *c, struct krc_bytes text, struct krc_paths *paths,
                        krc_error *error)
{
    const char *all = (const char *)text.data, *rest = all;
    KRC_TRY(c->path = krc_paths_take(paths, &rest, "--where", error));
    c->is_negated = *rest == '!';
    rest += c->is_negated;
    if (*rest != '=' || rest[1] == '=' || (rest > all && strchr("<>", rest[-1]) != NULL))
        return krc_fail(error, KRC_E_INVALID,
                        "invalid --where for %.200s: use PATH=TEXT or PATH!=TEXT, and repeat the "
                        "flag for several conditions",
                        paths->list[c->path].text);
    c->text = (struct krc_bytes){(const uint8_t *)rest + 1, text.len - (size_t)(rest + 1 - all)};
    return KRC_OK;
}

bool krc_condition_expects_null(const struct krc_condition *c)
{
    return !c->is_negated && krc_bytes_are(c->text, "null");
}

static bool take_whole_number(struct krc_bytes text, struct krc_json_number *number)
{
    struct krc_cursor in = krc_cursor(text.data, text.len);
    *number = krc_json_take_number(&in);
    return !in.failed && krc_left(&in) == 0;
}

int krc_condition_holds(const struct krc_condition *c, struct krc_field_finder *finder,
                        krc_error *error)
{
    struct krc_json_number found, wanted;
    struct krc_bytes text;
    int is_string = krc_finder_text(finder, c->path, &text, error);
    KRC_TRY(is_string);
    text = text.data != NULL ? text : krc_bytes_of("null");
    bool is_equal = krc_bytes_compare(text, c->text) == 0 ||
                    (!is_string && take_whole_number(text, &found) &&
                     take_whole_number(c->text, &wanted) && krc_json_same_number(found, wanted));
    return is_equal != c->is_negated;
}
