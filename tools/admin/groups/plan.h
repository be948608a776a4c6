/*
 * A plan is a list of changes to offsets.  All plans are applied in the same steps: the plan's kind
 * may check the group once more (`prepare`), the changes are committed together, and the kind is
 * notified (`applied`).
 */
#ifndef KRC_ADMIN_GROUPS_PLAN_H
#define KRC_ADMIN_GROUPS_PLAN_H

#include "admin/settings/deleted_start.h"
#include "admin/groups/offsets_api.h"

/* A planned change of one offset.  Applying it commits `new_offset`, or deletes the committed
 * offset if `new_offset` is -1. */
struct krc_planned {
    /* This must be the first member, because lookups treat the struct as a krc_change. */
    struct krc_change change;
    const char *metadata;
    int32_t leader_epoch;
    /* The id of the topic that the offset and the epoch belong to; all zero: unknown. */
    struct krc_uuid offset_id;
    /* The topic id of the log that the change was planned for; all zero: unknown. */
    struct krc_uuid topic_id;
    /* For a reset to a time: whether records from that time on were deleted, and how to report it. */
    enum krc_start_doubt doubt;
    enum krc_kind doubt_kind;
};

/* The callbacks that distinguish one kind of plan, such as a reset or a migration.  Each may be
 * NULL. */
struct krc_plan_kind {
    const char *reason; /* what a store records as the reason for the resets */
    /* Called before the commit.  It may update the statuses of changes, and fills `how->before` and
     * `how->replaces`. */
    int (*prepare)(krc_admin *admin, krc_plan *plan, struct krc_committed_place *how,
                   krc_error *error);
    /* Called after the commit, even if some changes could not be committed. */
    int (*applied)(krc_plan *plan, krc_error *error);
    void (*free)(void *state);
    void (*sum_up)(const krc_plan *plan, krc_findings *findings);
    const char *side; /* the side that errors name (base/side.h), or NULL */
};

struct krc_plan {
    const struct krc_plan_kind *kind;
    uint64_t admin_id;
    void *state; /* private to `kind` */
    krc_committed_list *old_offsets;
    krc_group_list *groups;
    /* Earlier values of `old_offsets` and `groups`, which the caller may still use. */
    struct krc_replaced_lists *replaced;
    /* Owns the plan's strings. */
    struct krc_arena arena;
    size_t sorted;     /* this many leading changes are sorted */
    void *tree;        /* the unsorted changes (tsearch) */
    bool lacks_groups; /* the brokers may have hidden some groups */
    size_t count;
    struct krc_planned list[];
};

static inline bool krc_migration_is_unproven(const struct krc_migration *found)
{
    return found->passed < 0 || found->is_partial;
}

/* Creates a plan with room for `capacity` changes. */
int krc_plan_new(krc_plan **plan, const struct krc_plan_kind *kind, const krc_admin *admin,
                 size_t capacity, krc_error *error) KRC_MUST_USE;

/* Ends a public function that makes a plan: calls krc_return, and frees the plan on an error. */
int krc_plan_return(int rc, krc_plan **plan, const krc_error *why, krc_error *error);

/* Replaces `*text`, which may be NULL, with a copy that the plan owns. */
int krc_plan_keep_text(krc_plan *plan, const char **text, krc_error *error) KRC_MUST_USE;

/* Like krc_plan_keep_text, but reuses `kept` (which may be NULL) if the texts are equal. */
int krc_plan_share_text(krc_plan *plan, const char **text, const char *kept,
                        krc_error *error) KRC_MUST_USE;

/* Appends the change that commits a row, whose partition the plan does not have yet. */
int krc_plan_add(krc_plan *plan, const struct krc_committed *row, struct krc_planned **added,
                 krc_error *error) KRC_MUST_USE;

/* Returns the planned change for a group's partition, or NULL. */
struct krc_planned *krc_planned_find(const krc_plan *plan, const char *group, const char *topic,
                                     int32_t partition);

/*
 * Reads the plan's groups and their offsets anew, and sets `old_offset` of each change.  Groups and
 * stores need not exist.  In a cluster, a failure becomes the error of the groups: applying the
 * plan may still work, and else will say why not.
 */
int krc_plan_read_groups(krc_admin *admin, krc_plan *plan, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_plan_read_groups, for a new plan and lists that were already read.  The plan takes
 * ownership of the lists.
 */
void krc_plan_set_groups(krc_plan *plan, krc_committed_list *old_offsets, krc_group_list *groups);

/* Returns whether the group's offsets could be read.  Only then does an `old_offset` of -1 mean
 * that no offset is committed. */
bool krc_plan_has_read(const krc_plan *plan, const char *group);

/* Returns why a group cannot be changed, judged by its last read state, or NULL if it can. */
const char *krc_plan_obstacle(const krc_plan *plan, const char *group);

/* Like krc_admin_read, but reads at least the plan's groups, even if the cluster cannot list all
 * its groups. */
int krc_plan_read_current(krc_admin *admin, const krc_plan *plan, krc_committed_list **offsets,
                          krc_group_list **groups, krc_error *error) KRC_MUST_USE;

#endif
