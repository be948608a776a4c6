/*
 * The conditions of --where, such as value.op=d or value.items[].price>10.  docs/reference/fields.md has
 * the rules.
 */
#ifndef KRC_OUTPUT_CONDITIONS_H
#define KRC_OUTPUT_CONDITIONS_H

#include "output/decode/field_finder.h"
#include "output/operand.h"

enum krc_operator { KRC_EQUAL, KRC_NOT_EQUAL, KRC_IN_ORDER, KRC_MATCHING };

/* One --where. */
struct krc_condition {
    const char *text; /* as it was typed */
    int path;
    enum krc_operator op;
    unsigned orders; /* for KRC_IN_ORDER, the values of enum krc_order that hold */
    struct krc_operand operand;
    struct krc_text_pattern *pattern; /* for KRC_MATCHING */
    /* All = of one path form a group, of which one must hold, and so do all !=.  Any other condition is
     * a group by itself.  The first condition of a group has its size. */
    size_t group_size;
};

/* Starts zeroed. */
struct krc_conditions {
    struct krc_condition *list;
    size_t count;
    struct krc_arena arena;
};

/* Parses a condition, and adds its path.  A NUL follows `text`, which must outlive the conditions. */
int krc_conditions_add(struct krc_conditions *conditions, struct krc_bytes text,
                       struct krc_paths *paths, krc_error *error) KRC_MUST_USE;

/* Forms the groups.  Call it once, after the last condition was added. */
int krc_conditions_finish(struct krc_conditions *conditions, struct krc_paths *paths,
                          krc_error *error) KRC_MUST_USE;
void krc_conditions_free(struct krc_conditions *conditions);

/* Returns the paths that some record should have.  A condition =null is meant for the others. */
uint64_t krc_conditions_expected_paths(const struct krc_conditions *conditions);

/* Returns 1 if all conditions hold for the finder's record, and otherwise 0.  It skips those whose data
 * is unreadable, which sets the finder's `unreadable`.  Any thread may call it. */
int krc_conditions_hold(const struct krc_conditions *conditions, struct krc_field_finder *finder,
                        krc_error *error) KRC_MUST_USE;

#endif
