/*
 * Decides which parts of a layout become columns: those that replay.columns names, or else all, and none
 * that record.drop names.  The stored layout has all parts, so that it does not depend on either.
 */
#ifndef KRC_OUTPUT_SCHEMA_USE_H
#define KRC_OUTPUT_SCHEMA_USE_H

#include "output/decode/field_path.h"
#include "output/schema/layout.h"

/* Sets the `use` of the layout's types. */
void krc_layout_mark_use(struct krc_layout *layout);

/* Where the field of a path into a key or a value is in a layout. */
struct krc_path_type {
    /* The records from the key or value down to the field, and then the field.  If `count` is 0, the
     * path leads through something else, or nowhere, so the field has to be searched for. */
    struct krc_type *chain[2 * KRC_TYPE_DEPTH_MAX + 4];
    int count;
    /* For a field that has to be searched for: what its column holds. */
    enum krc_type_kind searched_kind;
};

struct krc_path_type krc_path_type_of(struct krc_layout *layout, const struct krc_path *path);

/* Returns whether `other` is an extra column for the values of `member`.  Both are members of `record`. */
bool krc_is_variant_of(const struct krc_type *record, const struct krc_type *other,
                       const struct krc_type *member);

#endif
