/*
 * Makes a type hold the values of another version, too.
 */
#ifndef KRC_OUTPUT_SCHEMA_MERGE_H
#define KRC_OUTPUT_SCHEMA_MERGE_H

#include "output/decode/type.h"

/* How two types are merged.  All modes add fields.  Only the first three may be used on a type that
 * output files may already have. */
enum krc_merge_mode {
    /* Widens numbers, so that engines can join earlier files with later ones. */
    KRC_MERGE_EXTEND,
    /* Like EXTEND, but only to a type that has all values of the earlier files. */
    KRC_MERGE_EXACT,
    /* Widens nothing.  A column that was stored without its unit gets that of the first version. */
    KRC_MERGE_UNITS,
    /* Like KRC_MERGE_UNITS, for a version whose values are in the column already.  If the version is a
     * decoded time of Connect, an integer column has its numbers, and so gets its unit. */
    KRC_MERGE_WRITTEN_UNITS,
    /* Adopts the names and types of the other version, and may turn a single type into a union. */
    KRC_MERGE_RESHAPE,
    /*
     * Like RESHAPE, for a version that records use, whose fields have the first claim to their
     * names.
     */
    KRC_MERGE_RECLAIM,
    /* Adopts the types of the other version, except an integer that a later version has promoted to
     * a floating-point number. */
    KRC_MERGE_PREVAIL,
    /* Widens to any common type. */
    KRC_MERGE_UNITE,
    /* Widens types and makes unions, but only if no value is lost and the meaning stays the
     * same. */
    KRC_MERGE_LOSSLESS,
};

/*
 * Merges `other` into `type`.  Afterwards, `type` does not refer to `other`.  Returns whether any
 * part had no common type.
 */
bool krc_type_merge(struct krc_types *types, struct krc_type *type, const struct krc_type *other,
                    enum krc_merge_mode mode);

#endif
