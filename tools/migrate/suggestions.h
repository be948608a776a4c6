/*
 * Words the commands that warnings suggest for the target, so that a user can paste them.
 */
#ifndef KRC_MIGRATE_SUGGESTIONS_H
#define KRC_MIGRATE_SUGGESTIONS_H

#include "admin/groups/plan.h"

/* The flags that name the target, each after a blank.  The plan owns them. */
struct krc_target_flags {
    const char *of_offsets; /* for a command that only changes offsets */
    const char *with_logs;  /* for a command that also reads the logs */
};

int krc_describe_target(const krc_admin *target, krc_plan *plan, struct krc_target_flags *flags,
                        krc_error *error) KRC_MUST_USE;

/* Some partitions of one group and topic.  It is empty while `group` is NULL. */
struct krc_suggested {
    const char *group, *topic;
    char partitions[120]; /* such as "0,3,4" */
};

/* Returns false, and adds nothing, if the partition needs a command of its own. */
bool krc_suggested_add(struct krc_suggested *s, const char *group, const char *topic,
                       int32_t partition);

enum { KRC_COMMAND_SIZE = 3072 };

/* These return `text`. */
const char *krc_suggest_delete(const struct krc_suggested *s, const struct krc_target_flags *flags,
                               char text[KRC_COMMAND_SIZE]);
const char *krc_suggest_log_end(const struct krc_suggested *s, const struct krc_target_flags *flags,
                                char text[KRC_COMMAND_SIZE]);

#endif
