/* Judges the properties of -X that the command does not use; see foreign.h. */
#include "cmd/common/foreign.h"

#include <krc-bindings.h>
#include <string.h>

#include "cmd/common/library.h"
#include "cmd/common/report.h"

#define ONLY_WHEN_ASKED "krc commits only when asked"

int cmd_refuse_auto_commit(void)
{
    return cmd_usage("enable.auto.commit does not apply to krc: " ONLY_WHEN_ASKED);
}

int cmd_judge_property(enum cmd_auto_commit *auto_commit, const char **against_commits,
                       const char *name, const char *value, const char **needless)
{
    bool is_true =
        strcasecmp(value, "true") == 0 || strcasecmp(value, "t") == 0 || strcmp(value, "1") == 0;
    bool is_auto_commit = strcmp(name, "enable.auto.commit") == 0;
    *needless = is_auto_commit ? ONLY_WHEN_ASKED : krc_config_needless(name, value);
    if (strcmp(name, "config.file") == 0)
        return cmd_usage("the property config.file is for programs: load the file with -F");
    if (krc_is_for_producers(name) && *value != '\0')
        return cmd_usage("%s does not apply to krc: %s", name, *needless);
    if (is_auto_commit && is_true && *auto_commit != CMD_AUTO_COMMIT_REFUSED) {
        *auto_commit = CMD_AUTO_COMMIT_GIVEN;
        *needless = "";
    } else if (is_auto_commit && strcasecmp(value, "false") != 0) {
        return cmd_refuse_auto_commit();
    }
    if (!is_true && (is_auto_commit || strcmp(name, "enable.auto.offset.store") == 0)) {
        *against_commits = name;
        if (*needless != NULL)
            *needless = ""; /* it has an effect: --join is refused */
    }
    return CMD_DONE;
}
