/*
 * Follows the paths of columns and of dropped fields through a layout.
 */
#include "output/schema/use.h"

#include "output/decode/dropping.h"
#include "output/schema/match.h"

bool krc_is_variant_of(const struct krc_type *record, const struct krc_type *other,
                       const struct krc_type *member)
{
    const struct krc_type *at = record->first;
    for (uint32_t position = 1; at != NULL && position < other->variant_of; position++)
        at = at->next;
    return other->variant_of != 0 && at == member;
}

/* The layout of an envelope is that of its payload, but a path may name the payload first. */
static bool is_payload(const struct krc_layout *layout, enum krc_record_field which)
{
    const struct krc_layout_side *side = &layout->sides[which];
    const struct krc_type *member;
    bool opens_envelopes;
    (void)krc_field_decoder_has_columns(layout->decoder, which, &opens_envelopes);
    KRC_EACH_TYPE (member, &side->type)
        if (member->name != NULL && strcmp(krc_field_name_of(member), "payload") == 0)
            return false;
    return opens_envelopes && side->has_units;
}

/* ---- The field of a column ------------------------------------------------------------------- */

/* A field's current name goes before another field's former one. */
static struct krc_type *member_named(const struct krc_type *record, struct krc_bytes name)
{
    struct krc_type *member, *by_alias = NULL;
    KRC_EACH_TYPE (member, record) {
        if (member->variant_of != 0)
            continue;
        const char *own = krc_field_name_of(member);
        if (krc_bytes_are(name, own) ||
            (member->is_branch && krc_bytes_are(name, krc_short_name(own))))
            return member;
        for (const struct krc_type_alias *a = member->aliases; a != NULL; a = a->next)
            by_alias = by_alias == NULL && krc_bytes_are(name, a->name) ? member : by_alias;
    }
    return by_alias;
}

/* If a field has had another type before, its members are in a variant. */
static struct krc_type *with_members(const struct krc_type *record, struct krc_type *member)
{
    struct krc_type *other;
    if (member->kind != KRC_TYPE_RECORD && member->kind != KRC_TYPE_JSON)
        KRC_EACH_TYPE (other, record)
            if (other->kind == KRC_TYPE_RECORD && krc_is_variant_of(record, other, member))
                return other;
    return member;
}

/* Only these types have the same values for a search as for columns. */
static enum krc_type_kind searched_kind_of(const struct krc_type *type)
{
    bool is_plain = type->unit == NULL && !type->has_mixed_units &&
                    ((type->kind >= KRC_TYPE_BOOLEAN && type->kind <= KRC_TYPE_INT64) ||
                     type->kind == KRC_TYPE_FLOAT || type->kind == KRC_TYPE_DOUBLE);
    return is_plain ? type->kind : KRC_TYPE_STRING;
}

struct krc_path_type krc_path_type_of(struct krc_layout *layout, const struct krc_path *path)
{
    enum krc_record_field which = (enum krc_record_field)path->root;
    struct krc_type *type = &layout->sides[which].type;
    struct krc_path_type found = {{type}, 1, KRC_TYPE_STRING};
    bool is_direct = krc_field_decoder_decodes(layout->decoder, which, NULL);
    if (type->kind == KRC_TYPE_NOTHING)
        return (struct krc_path_type){.searched_kind = KRC_TYPE_NOTHING};
    int i =
        path->count > 0 && krc_bytes_are(path->steps->name, "payload") && is_payload(layout, which);
    for (; type != NULL && i < path->count; i++) {
        const struct krc_path_step *step = &path->steps[i];
        const struct krc_type *outer = type;
        if (outer->kind == KRC_TYPE_RECORD && step->index == KRC_STEP_MEMBER) {
            if ((type = member_named(outer, step->name)) != NULL &&
                (i + 1 < path->count || path->has_star))
                type = with_members(outer, type);
            found.chain[found.count++] = type;
        } else {
            bool has_item =
                outer->kind == (step->index == KRC_STEP_MEMBER ? KRC_TYPE_MAP : KRC_TYPE_LIST);
            type = has_item ? outer->first : NULL;
            is_direct = false;
        }
    }
    if (type != NULL && is_direct && (!path->has_star || type->kind == KRC_TYPE_RECORD))
        return found;
    return (struct krc_path_type){.searched_kind =
                                      type != NULL ? searched_kind_of(type) : KRC_TYPE_STRING};
}

/* ---- Marks ----------------------------------------------------------------------------------- */

static void mark_all(struct krc_type *type, enum krc_column_use use)
{
    struct krc_type *member;
    type->use = use;
    KRC_EACH_TYPE (member, type)
        mark_all(member, use);
}

static void mark_with_variants(const struct krc_type *record, struct krc_type *member,
                               enum krc_column_use use)
{
    struct krc_type *other;
    KRC_EACH_TYPE (other, record)
        if (other == member || (other->variant_of != 0 && krc_is_variant_of(record, other, member)))
            mark_all(other, use);
}

static void mark_listed(struct krc_layout *layout, const struct krc_path *path)
{
    const struct krc_path_type found = krc_path_type_of(layout, path);
    for (int i = 0; i + 1 < found.count; i++)
        if (found.chain[i]->use == KRC_UNUSED)
            found.chain[i]->use = KRC_PARTLY_USED;
    if (found.count > 1 && !path->has_star)
        mark_with_variants(found.chain[found.count - 2], found.chain[found.count - 1],
                           KRC_ALL_USED);
    else if (found.count > 0)
        mark_all(found.chain[found.count - 1], KRC_ALL_USED);
}

/* The entries of a map share their columns, so those stay. */
static void mark_dropped(struct krc_type *type, struct krc_drop_cursor *cursor, uint64_t set)
{
    struct krc_type *member, *other;
    if (set == 0 || type->kind == KRC_TYPE_MAP)
        return;
    if (type->kind == KRC_TYPE_LIST) {
        mark_dropped(type->first, cursor, set);
        return;
    }
    KRC_EACH_TYPE (member, type) {
        if (member->variant_of != 0)
            continue;
        uint64_t entered = krc_drop_enter_type(cursor, set, member);
        if (krc_drop_ending(cursor, entered) != 0)
            mark_with_variants(type, member, KRC_UNUSED);
        else if (entered != 0 || member->is_branch)
            KRC_EACH_TYPE (other, type)
                if (other == member || krc_is_variant_of(type, other, member))
                    mark_dropped(other, cursor, member->is_branch ? set : entered);
        krc_drop_leave(cursor, entered);
    }
}

/* Parquet has no empty structs. */
static void mark_empty(struct krc_type *type)
{
    struct krc_type *member;
    bool has_columns = type->first == NULL;
    KRC_EACH_TYPE (member, type) {
        mark_empty(member);
        has_columns |= member->use != KRC_UNUSED;
    }
    if (!has_columns)
        type->use = KRC_UNUSED;
}

void krc_layout_mark_use(struct krc_layout *layout)
{
    KRC_KEY_AND_VALUE (which) {
        struct krc_type *root = &layout->sides[which].type;
        struct krc_drop_cursor cursor = {.paths = krc_field_decoder_drops(layout->decoder, which)};
        if (layout->listed != NULL) {
            mark_all(root, KRC_UNUSED);
            KRC_EACH_PATH (i, layout->listed->of_root[which])
                mark_listed(layout, &layout->listed->list[i]);
        }
        if (cursor.paths == NULL)
            continue;
        uint64_t entered = is_payload(layout, which)
                               ? krc_drop_enter(&cursor, cursor.paths->all, krc_bytes_of("payload"))
                               : 0;
        mark_dropped(root, &cursor, cursor.paths->all & ~krc_drop_ending(&cursor, entered));
        mark_empty(root);
    }
}
