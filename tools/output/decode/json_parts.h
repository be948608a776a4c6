/*
 * Collects the subschemas that describe one value, which are called its *parts*.  A *sure* part
 * always applies: it is reached through $ref, allOf, or a oneOf or anyOf with only one choice
 * besides null.  The other parts apply only under a choice or a condition.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_PARTS_H
#define KRC_OUTPUT_DECODE_JSON_PARTS_H

#include "output/decode/json_references.h"

/* Bits for the types that a value can have, besides null. */
enum {
    KRC_MAY_BE_BOOLEAN = 1,
    KRC_MAY_BE_INTEGER = 2,
    KRC_MAY_BE_FRACTION = 4,
    KRC_MAY_BE_STRING = 8,
    KRC_MAY_BE_ARRAY = 16,
    KRC_MAY_BE_OBJECT = 32,
    KRC_MAY_BE_ANYTHING = 63,
};

/* Starts zeroed, except for the first three members. */
struct krc_json_parts {
    const struct krc_json_parts *outer;
    int depth;
    bool only_sure; /* collect only the parts that always apply */
    struct krc_subschema *list;
    size_t count, sure; /* the first `sure` of the `count` parts always apply */
    unsigned types;
    const char *lost; /* a reference that leads nowhere; NULL: none */
    bool is_cut;      /* parts were left out, because a limit was reached */
};

/* Collects all subschemas (parts) that apply to a value that one subschema declares.  Failures are
 * stored in `r`. */
void krc_parts_gather(struct krc_schema_reading *r, struct krc_json_parts *parts,
                      struct krc_subschema declared);

/*
 * Collects the parts of the value that the outer parts declare under a keyword, or under a `name`
 * (NULL: none) in it.
 */
void krc_parts_gather_member(struct krc_schema_reading *r, struct krc_json_parts *parts,
                             const char *keyword, const char *name);

/* Returns a keyword's value in the first part that has it, among the first `count` parts. */
const struct krc_json *krc_parts_keyword(const struct krc_json_parts *parts, size_t count,
                                         const char *keyword);

/* Returns the only type besides null that the unconditional subschemas name, or NULL if there is no
 * such single type. */
const char *krc_parts_sure_type(const struct krc_json_parts *parts);

/* Returns whether all of this value's unconditional subschemas that declare members also apply to
 * an enclosing value. */
bool krc_parts_extend_outer(const struct krc_json_parts *parts);

/* Returns whether the schema is recursive here: an enclosing value has exactly the same subschemas
 * that declare members. */
bool krc_parts_recur(const struct krc_json_parts *parts);

/* The distinct properties of the first `count` parts, in their order.  The caller frees the list. */
struct krc_json_properties {
    const char **names;
    /* The first `sure` of the `count` names come from parts that always apply. */
    size_t count, sure;
};
struct krc_json_properties krc_parts_properties(struct krc_schema_reading *r,
                                                const struct krc_json_parts *parts, size_t count);

#endif
