/*
 * Judges the properties of -X that mean something to the library or to other clients, but not to the
 * command.
 */
#ifndef KRC_CMD_COMMON_FOREIGN_H
#define KRC_CMD_COMMON_FOREIGN_H

#include <krc.h>

/* What a command does with -X enable.auto.commit=true. */
enum cmd_auto_commit {
    CMD_AUTO_COMMIT_REFUSED,
    CMD_AUTO_COMMIT_POSSIBLE, /* the command judges it after all flags */
    CMD_AUTO_COMMIT_GIVEN,
};

/*
 * Returns CMD_USAGE after reporting that the command refuses the property.  Otherwise it returns
 * CMD_DONE, and sets `*needless` to NULL if the property has to be set, or else to the reason why not.
 * That reason is "" if there is nothing to report.  `*against_commits` becomes `name` if the
 * property turns off commits in other clients.
 */
int cmd_judge_property(enum cmd_auto_commit *auto_commit, const char **against_commits,
                       const char *name, const char *value, const char **needless);

/* Reports that -X enable.auto.commit=true does not apply, and returns CMD_USAGE. */
int cmd_refuse_auto_commit(void);

#endif
