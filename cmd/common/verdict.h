/*
 * The findings of a command, and its end.  The library and the command add to one list.  This file
 * prints it, and takes the exit status from its verdict.
 */
#ifndef KRC_CMD_VERDICT_H
#define KRC_CMD_VERDICT_H

#include "base/findings/findings.h"
#include "cmd/common/account.h"

krc_findings *cmd_findings(void);

/* For findings whose partitions a table has shown: those count, but only a JSON log repeats them. */
krc_findings *cmd_findings_of_table(void);

/* Adds a finding of the command's own. */
#define CMD_FIND(kind, spot, ...) krc_tell(cmd_findings(), KRC_FOUND_##kind, spot, __VA_ARGS__)

/* Reports an error in one line: CMD_FAILED.  Silent where a closed output caused it. */
int cmd_fail(const krc_error *error);

/* Adds an event of a consumer. */
void cmd_report_event(const struct krc_event *event);

/* Adds the losses that only these accounts show, and prints them. */
int cmd_end_accounts(const struct cmd_account *accounts, size_t count,
                     krc_error *error) KRC_MUST_USE;

/* From now on, these flags and the property "strict" apply, as they are at this call. */
void cmd_obey(const struct cmd_messages *flags, const krc_config *config);

/* How findings look that are neither events nor errors; those are always lines on stderr. */
enum cmd_finding_style {
    CMD_PLAIN,
    CMD_MARKED, /* warnings begin with "warning: " */
    CMD_REPORT, /* on stdout, after "fault: ", "missing: " or "note: " */
    CMD_REPORT_ON_STDERR,
    CMD_JSON, /* all findings are JSON lines on stdout */
};
void cmd_set_finding_style(enum cmd_finding_style style);

/* Prints a line of a report that is no finding. */
void cmd_report_line(const char *text);

/* Whether findings go to a terminal, which gets only the first few of each kind. */
bool cmd_sums_up(void);

/* Keeps findings back, so that they follow a table.  Events and errors do not wait. */
void cmd_hold_findings(void);
void cmd_release_findings(void);

bool cmd_has_failed(void);
bool cmd_is_strict(void);

/* Lets a terminal's last line say what was done, such as "checked 3 partitions". */
void cmd_set_summary(const char *format, ...) KRC_PRINTF(1, 2);

/* Ends a command that has returned `status`: prints the rest, checks stdout, and returns the exit
 * status. */
int cmd_end(int status);

#endif
