/*
 * Decides which parts of two versions of a type are the same.  Merging types and filling columns
 * both use this module, so a value goes into the column that was made for it.
 */
#ifndef KRC_OUTPUT_SCHEMA_MATCH_H
#define KRC_OUTPUT_SCHEMA_MATCH_H

#include "output/decode/type.h"

static inline const char *krc_field_name_of(const struct krc_type *field)
{
    return field->renamed_from != NULL ? field->renamed_from : field->name;
}

size_t krc_count_types(const struct krc_type *first);

/*
 * Whether two records are the same, by their names and aliases.  As in Avro, namespaces may differ.
 */
bool krc_is_same_record(const struct krc_type *a, const struct krc_type *b);

/* Whether these are records of different names, which cannot both be a topic's type. */
bool krc_is_other_record(const struct krc_type *a, const struct krc_type *b);

/* Returns the kind that can hold the values of both types, or KRC_TYPE_NOTHING if there is no such
 * kind. */
enum krc_type_kind krc_common_kind(const struct krc_type *a, const struct krc_type *b);

/* Returns whether both types have the same unit, ignoring the precision of fractional seconds. */
bool krc_has_same_unit(const struct krc_type *a, const struct krc_type *b);

/* Returns the number of digits before the point of a decimal or an integer. */
static inline int32_t krc_whole_digits(const struct krc_type *type)
{
    return type->kind == KRC_TYPE_DECIMAL ? type->precision - type->scale : KRC_UINT64_DIGITS;
}

/* A type as the only branch of a union. */
struct krc_type krc_as_branch(const struct krc_type *type);
bool krc_has_branches(const struct krc_type *type);

/* Whether a type that is not a union takes the values of this branch itself. */
bool krc_holds_branch(const struct krc_type *type, const struct krc_type *branch);

struct krc_field_match {
    /* The matching member, or NULL if no member matches. */
    struct krc_type *member;
    size_t index;
};

/* Finds the record's member for each of a list of fields; no member is found twice, and variants are
 * left out.  The caller frees the result.  NULL: no memory. */
struct krc_field_match *krc_match_fields(const struct krc_type *record,
                                         const struct krc_type *fields);

#endif
