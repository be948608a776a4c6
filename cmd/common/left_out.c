/*
 * Collects the topics that a command leaves out, and reports them in one note.
 */
#include "cmd/common/left_out.h"

#include <stdio.h>
#include <string.h>

#include "cmd/common/report.h"

void cmd_leave_out(struct cmd_left_out *left_out, const char *topic)
{
    size_t len = strlen(left_out->names);
    if (strcmp(left_out->last, topic) == 0)
        return;
    snprintf(left_out->last, sizeof left_out->last, "%s", topic);
    if (len + strlen(topic) + 3 > sizeof left_out->names)
        left_out->more++;
    else
        snprintf(left_out->names + len, sizeof left_out->names - len, len == 0 ? "%s" : ", %s",
                 topic);
}

void cmd_report_left_out(const struct cmd_left_out *left_out, cmd_say_fn *say, const char *why)
{
    if (left_out->more > 0)
        say("left out %s and %d more: %s", left_out->names, left_out->more, why);
    else if (left_out->names[0] != '\0')
        say("left out %s: %s", left_out->names, why);
}
