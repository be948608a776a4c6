/*
 * Parses conditions, groups the alternatives, and applies them to a record's fields.
 */
#include "output/conditions.h"

#include "base/vec.h"
#include "output/text_pattern.h"

#define WHERE_FLAG "--where"

/* ---- Applying -------------------------------------------------------------------------------- */

static int matches_pattern(const struct krc_condition *c, const struct krc_field_value *field,
                           struct krc_buffer *scratch, krc_error *error)
{
    struct krc_bytes text;
    KRC_TRY(krc_field_text(field, scratch, &text, error));
    return text.data != NULL ? krc_text_pattern_match(c->pattern, text, error) : 0;
}

/* Returns 1 if one condition of the group accepts the field, where != counts as =. */
static inline int group_accepts(const void *group, const struct krc_field_value *field,
                                struct krc_buffer *scratch, krc_error *error)
{
    const struct krc_condition *c = group;
    if (c->op == KRC_IN_ORDER)
        return (krc_field_order(field, &c->operand) & c->orders) != 0;
    if (c->op == KRC_MATCHING)
        return matches_pattern(c, field, scratch, error);
    int equals = 0;
    for (const struct krc_condition *end = c + c->group_size; equals == 0 && c < end; c++)
        equals = krc_field_equals(field, &c->operand, scratch, error);
    return equals;
}

static int explain_match_limit(const struct krc_field_finder *finder, krc_error *error)
{
    const krc_error why = *error;
    return krc_fail(error, KRC_E_TOO_LARGE,
                    "%s-%d: cannot tell whether the record at offset %lld matches the pattern of "
                    "--where (%.200s): simplify the pattern, for example its nested repetitions",
                    finder->place->topic, (int)finder->place->partition,
                    (long long)finder->record->offset, why.message);
}

int krc_conditions_hold(const struct krc_conditions *all, struct krc_field_finder *finder,
                        krc_error *error)
{
    for (size_t i = 0; i < all->count; i += all->list[i].group_size) {
        const struct krc_condition *group = &all->list[i];
        int state = krc_finder_read(finder, group->path, error);
        KRC_TRY(state);
        if (state == KRC_FIELD_IS_UNREADABLE)
            continue;
        int accepts = group_accepts(group, krc_finder_field(finder, group->path),
                                    &finder->found.scratch, error);
        if (accepts < 0)
            return accepts == KRC_E_TOO_LARGE ? explain_match_limit(finder, error) : accepts;
        if (accepts == (group->op == KRC_NOT_EQUAL))
            return 0;
    }
    return 1;
}

/* An item that reaches the match limit is kept, so that krc_conditions_hold reports it. */
static int accepts_item(const void *group, const struct krc_field_value *item,
                        struct krc_buffer *scratch, krc_error *error)
{
    int accepts = group_accepts(group, item, scratch, error);
    return accepts == KRC_E_TOO_LARGE ? 1 : accepts;
}

/* ---- Parsing --------------------------------------------------------------------------------- */

/* The first and the last quote of "op":"d" are not a pair, so they belong to the pattern. */
static struct krc_bytes pattern_of(const struct krc_operand *o)
{
    const struct krc_bytes typed = o->spellings[0];
    for (size_t i = 0; o->is_quoted && i < o->text.len; i += 1 + (o->text.data[i] == '\\'))
        if (o->text.data[i] == *typed.data)
            return typed;
    return o->text;
}

/* Returns false if the text does not begin with an operator. */
static bool take_operator(struct krc_condition *c, const char **text)
{
    static const struct {
        const char *sign;
        enum krc_operator op;
        unsigned orders;
    } operators[] = {
        {"=", .op = KRC_EQUAL},
        {"!=", .op = KRC_NOT_EQUAL},
        {"<=", KRC_IN_ORDER, KRC_BELOW | KRC_SAME},
        {"<", KRC_IN_ORDER, KRC_BELOW},
        {">=", KRC_IN_ORDER, KRC_ABOVE | KRC_SAME},
        {">", KRC_IN_ORDER, KRC_ABOVE},
        {"~", .op = KRC_MATCHING},
    };
    if (krc_has_prefix(*text, "==") || krc_has_prefix(*text, "!==") || krc_has_prefix(*text, "<>"))
        return false;
    for (size_t i = 0; i < sizeof operators / sizeof *operators; i++)
        if (krc_has_prefix(*text, operators[i].sign)) {
            *text += strlen(operators[i].sign);
            c->op = operators[i].op;
            c->orders = operators[i].orders;
            return true;
        }
    return false;
}

int krc_conditions_add(struct krc_conditions *all, struct krc_bytes text, struct krc_paths *paths,
                       krc_error *error)
{
    const char *rest = (const char *)text.data, *end = rest + text.len;
    KRC_TRY(KRC_GROW(all->list, all->count, error));
    struct krc_condition *c = &all->list[all->count++];
    *c = (struct krc_condition){.text = rest};
    KRC_TRY(c->path = krc_paths_take(paths, &rest, KRC_SIGNS_OF_CONDITIONS, WHERE_FLAG, error));
    if (!take_operator(c, &rest))
        return krc_fail(error, KRC_E_INVALID,
                        "invalid --where for %.200s: follow the path with one of = != < <= > >= ~ "
                        "and a text, and quote the condition for the shell",
                        paths->list[c->path].text);
    KRC_TRY(krc_operand_read(&c->operand,
                             (struct krc_bytes){(const uint8_t *)rest, (size_t)(end - rest)},
                             &all->arena, error));
    int rc = c->op == KRC_MATCHING
                 ? krc_text_pattern_new(&c->pattern, pattern_of(&c->operand), error)
                 : KRC_OK;
    if (rc == KRC_E_INVALID)
        krc_error_in(error, "invalid pattern in --where for %.200s", paths->list[c->path].text);
    return rc;
}

static int compare_conditions(const void *left, const void *right)
{
    const struct krc_condition *a = left, *b = right;
    int order = a->path != b->path ? a->path - b->path : (int)a->op - (int)b->op;
    return order != 0 ? order : strcmp(a->text, b->text);
}

int krc_conditions_finish(struct krc_conditions *all, struct krc_paths *paths, krc_error *error)
{
    if (all->count > 1)
        qsort(all->list, all->count, sizeof *all->list, compare_conditions);
    for (size_t first = 0, end; first < all->count; first = end) {
        struct krc_condition *group = &all->list[first];
        for (end = first + 1; end < all->count && group->op <= KRC_NOT_EQUAL &&
                              all->list[end].path == group->path && all->list[end].op == group->op;)
            end++;
        group->group_size = end - first;
        if (paths->list[group->path].item_depth == 0)
            continue;
        int path = krc_paths_set_test(
            paths, group->path, (struct krc_item_test){accepts_item, group}, WHERE_FLAG, error);
        KRC_TRY(path);
        for (size_t i = first; i < end; i++)
            all->list[i].path = path;
    }
    return KRC_OK;
}

void krc_conditions_free(struct krc_conditions *all)
{
    for (size_t i = 0; i < all->count; i++)
        krc_text_pattern_free(all->list[i].pattern);
    free(all->list);
    krc_arena_free(&all->arena);
}

uint64_t krc_conditions_expected_paths(const struct krc_conditions *all)
{
    uint64_t paths = 0;
    for (size_t i = 0; i < all->count; i++)
        if (all->list[i].op != KRC_EQUAL || !all->list[i].operand.is_null)
            paths |= KRC_PATH_BIT(all->list[i].path);
    return paths;
}
