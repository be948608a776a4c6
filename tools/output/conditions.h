/*
 * The conditions of --where, such as value.op=d or key.id!=7.  docs/reference/fields.md has the rules.
 */
#ifndef KRC_OUTPUT_CONDITIONS_H
#define KRC_OUTPUT_CONDITIONS_H

#include "output/decode/field_finder.h"

struct krc_condition {
    int path;
    bool is_negated;
    struct krc_bytes text;
};

/* Parses a condition, and adds its path.  A NUL follows `text`, which must outlive the condition. */
int krc_condition_parse(struct krc_condition *condition, struct krc_bytes text,
                        struct krc_paths *paths, krc_error *error) KRC_MUST_USE;

/* Returns whether the condition is meant for records without the field. */
bool krc_condition_expects_null(const struct krc_condition *condition);

/* Returns 1 or 0.  The finder has found the condition's path, and it is not unreadable. */
int krc_condition_holds(const struct krc_condition *condition, struct krc_field_finder *finder,
                        krc_error *error) KRC_MUST_USE;

#endif
