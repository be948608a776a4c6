/*
 * Finds out how the source of a comparison cleans up a topic.
 *
 * The source's settings say which records its consumers may count on.  So a copy with a shorter
 * retention, or a compacted copy of a topic that is not compacted, has lost records.
 */
#ifndef KRC_MIGRATE_COMPARE_POLICY_H
#define KRC_MIGRATE_COMPARE_POLICY_H

#include "admin/settings/retention.h"
#include "migrate/compare/reading.h"

struct krc_cleanup_policy {
    const char *topic; /* NULL: nothing is loaded yet */
    enum {
        KRC_SETTINGS_UNKNOWN,
        KRC_SETTINGS_OF_SOURCE,
        KRC_SETTINGS_INFERRED, /* for a directory: only `deletes` and `compacts` are set */
    } origin;
    struct krc_topic_retention retention;
};

/* Loads the policy of the row's topic, unless `policy` has it already.  It starts zeroed. */
int krc_cleanup_policy_load(struct krc_cleanup_policy *policy, struct krc_comparing *c,
                            const struct krc_comparison *row) KRC_MUST_USE;

/* Warns if the row's topic is only compacted, and its copy in a cluster has a retention. */
int krc_warn_if_copy_expires(struct krc_comparing *c,
                             const struct krc_comparison *row) KRC_MUST_USE;

#endif
