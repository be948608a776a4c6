/*
 * Determines how files with different columns can be queried together.
 *
 * docs/reference/tables.md says what DuckDB does with each change.
 */
#include "output/schema/change.h"

#include "output/schema/match.h"

static bool loses_whole_digits(const struct krc_type *a, const struct krc_type *b)
{
    return a->kind == KRC_TYPE_DECIMAL && a->precision - a->scale > b->precision - b->scale;
}

static enum krc_layout_change greater_change(enum krc_layout_change a, enum krc_layout_change b)
{
    return a > b ? a : b;
}

static enum krc_layout_change change_of_scalar(const struct krc_type *a, const struct krc_type *b)
{
    if ((a->kind == b->kind || (a->kind == KRC_TYPE_UINT32 && b->kind == KRC_TYPE_INT64)) &&
        a->scale == b->scale && a->precision == b->precision)
        return KRC_SAME_COLUMNS;
    bool overflows = krc_is_temporal(a) && a->kind != KRC_TYPE_TIME && b->scale == 9;
    return a->kind == KRC_TYPE_NOTHING ||
                   (krc_common_kind(a, b) == b->kind && !loses_whole_digits(a, b) && !overflows)
               ? KRC_JOINED_BY_NAME
               : KRC_JOINED_BY_CAST;
}

/* Returns the first of these members that has columns, or NULL. */
static const struct krc_type *first_used(const struct krc_type *member)
{
    while (member != NULL && member->use == KRC_UNUSED)
        member = member->next;
    return member;
}

/* Extending a record keeps the order of its fields. */
static enum krc_layout_change change_of(const struct krc_type *a, const struct krc_type *b,
                                        bool is_portable)
{
    enum krc_layout_change change = KRC_SAME_COLUMNS;
    bool has_names = a->kind == KRC_TYPE_RECORD;
    if (a->use == KRC_UNUSED && b->use == KRC_UNUSED)
        return change;
    if (a->kind != b->kind || a->first == NULL) {
        struct krc_type before = krc_portable_type(a), after = krc_portable_type(b);
        return is_portable ? change_of_scalar(&before, &after) : change_of_scalar(a, b);
    }
    for (a = first_used(a->first), b = first_used(b->first); a != NULL && b != NULL;
         a = first_used(a->next), b = first_used(b->next))
        change = greater_change(change, has_names && strcmp(a->name, b->name) != 0
                                            ? KRC_JOINED_BY_NAME
                                            : change_of(a, b, is_portable));
    for (; b != NULL; b = first_used(b->next))
        change =
            greater_change(change, b->first != NULL ? KRC_JOINED_WITH_NESTING : KRC_JOINED_BY_NAME);
    return a == NULL ? change : greater_change(change, KRC_JOINED_BY_NAME);
}

enum krc_layout_change krc_layout_compare(const struct krc_layout *before,
                                          const struct krc_layout *after)
{
    enum krc_layout_change change = KRC_SAME_COLUMNS;
    KRC_KEY_AND_VALUE (which)
        change = greater_change(change, change_of(&before->sides[which].type,
                                                  &after->sides[which].type, after->is_portable));
    return change;
}

/* ---- Rounding -------------------------------------------------------------------------------- */

static bool may_round(const struct krc_type *a, const struct krc_type *b)
{
    if (b->use == KRC_UNUSED)
        return false;
    if (a->kind != b->kind || a->first == NULL)
        return b->kind == KRC_TYPE_DOUBLE ? a->kind == KRC_TYPE_INT64 || a->kind == KRC_TYPE_UINT64
                                          : a->kind == b->kind && loses_whole_digits(a, b);
    for (a = a->first, b = b->first; a != NULL && b != NULL; a = a->next, b = b->next)
        if (may_round(a, b))
            return true;
    return false;
}

static void build_rounded_fields(struct krc_strbuf *sql, const struct krc_type *a,
                                 const struct krc_type *b)
{
    for (const char *lead = "STRUCT("; a != NULL && b != NULL; a = a->next, b = b->next) {
        if (!may_round(a, b))
            continue;
        krc_build(sql, "%s\"", lead);
        for (const char *c = b->name; *c != '\0'; c++)
            krc_build_bytes(sql, (char[]){*c, *c}, *c == '"' || *c == '\'' ? 2 : 1);
        krc_build(sql, "\" ");
        krc_build_rounded_type(sql, a, b);
        lead = ", ";
    }
    krc_build(sql, ")");
}

void krc_build_rounded_type(struct krc_strbuf *sql, const struct krc_type *a,
                            const struct krc_type *b)
{
    if (!may_round(a, b))
        return;
    if (a->first == NULL) {
        krc_build(sql, "VARCHAR");
    } else if (a->kind == KRC_TYPE_RECORD) {
        build_rounded_fields(sql, a->first, b->first);
    } else {
        krc_build(sql, "%s", a->kind == KRC_TYPE_MAP ? "MAP(VARCHAR, " : "");
        krc_build_rounded_type(sql, a->first, b->first);
        krc_build(sql, "%s", a->kind == KRC_TYPE_MAP ? ")" : "[]");
    }
}
