/*
 * The visitor that hides dropped fields from another one.
 */
#include "output/decode/dropping.h"

/* Returns whether the member is kept. */
static bool enter_member(struct krc_drop_filter *f, struct krc_bytes name)
{
    struct krc_drop_level *level = &f->levels[f->depth];
    krc_drop_leave(&f->cursor, level->entered);
    level->entered = level->is_union
                         ? krc_drop_enter_branch(&f->cursor, level->set, (const char *)name.data)
                         : krc_drop_enter(&f->cursor, level->set, name);
    f->next = level->is_union ? level->set : level->entered;
    return krc_drop_ending(&f->cursor, level->entered) == 0;
}

static int filter_value(struct krc_visitor *visitor, const struct krc_value *value,
                        krc_error *error)
{
    struct krc_drop_filter *f = (struct krc_drop_filter *)visitor;
    bool begins = value->type <= KRC_VALUE_RECORD;
    bool ends = !begins && value->type <= KRC_VALUE_END_RECORD;
    f->inner->hints = visitor->hints;
    f->inner->is_at_default = visitor->is_at_default;
    visitor->hints = (struct krc_value_hints){};
    if (f->skips_next || f->skipped > 0) {
        f->skips_next = false;
        f->skipped += begins - ends;
        return KRC_OK;
    }
    if (value->type == KRC_VALUE_FIELD && !enter_member(f, value->bytes)) {
        f->skips_next = true;
        return KRC_OK;
    }
    if (begins)
        f->levels[++f->depth] =
            (struct krc_drop_level){f->next, .is_union = f->inner->hints.is_in_union};
    if (ends) {
        krc_drop_leave(&f->cursor, f->levels[f->depth--].entered);
        f->next = f->levels[f->depth].set; /* for the next item of a list */
    }
    int rc = f->inner->visit(f->inner, value, error);
    visitor->unwanted_lengths = f->inner->unwanted_lengths;
    return rc;
}

static bool is_inner_typed(const struct krc_visitor *visitor)
{
    const struct krc_visitor *inner = ((const struct krc_drop_filter *)visitor)->inner;
    return inner->is_typed(inner);
}

static int begin_inner(struct krc_visitor *visitor, const struct krc_writer_schema *schema,
                       krc_error *error)
{
    struct krc_visitor *inner = ((struct krc_drop_filter *)visitor)->inner;
    return inner->begin(inner, schema, error);
}

struct krc_visitor *krc_drop_filter_begin(struct krc_drop_filter *f,
                                          const struct krc_drop_paths *paths,
                                          struct krc_visitor *inner)
{
    bool is_typed = inner->is_typed != NULL;
    f->visitor = (struct krc_visitor){filter_value, is_typed ? is_inner_typed : NULL,
                                      is_typed ? begin_inner : NULL, .dialect = inner->dialect,
                                      .reads_hints = inner->reads_hints};
    f->inner = inner;
    f->cursor = (struct krc_drop_cursor){.paths = paths};
    f->next = paths->all;
    f->skips_next = false;
    f->depth = f->skipped = 0;
    f->levels[0] = (struct krc_drop_level){};
    return &f->visitor;
}
