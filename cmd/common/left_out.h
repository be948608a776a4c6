/* Collects the topics that a command leaves out, to report them in a single note. */
#ifndef KRC_CMD_LEFT_OUT_H
#define KRC_CMD_LEFT_OUT_H

#include "cmd/common/report.h"

struct cmd_left_out {
    /* The topics' names, separated by commas. */
    char names[300];
    char last[256];
    int more; /* how many more topics did not fit into `names` */
};

/* Adds a topic to the list.  Consecutive calls for the same topic add it only once. */
void cmd_leave_out(struct cmd_left_out *left_out, const char *topic);

/* Prints "left out a, b: WHY", unless no topic was left out. */
void cmd_report_left_out(const struct cmd_left_out *left_out, cmd_say_fn *say, const char *why);

#endif
