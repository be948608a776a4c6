/*
 * Collects the findings of a command and of the library in one list, prints them, and derives the
 * exit status from the list's verdict.
 */
#ifndef KRC_CMD_VERDICT_H
#define KRC_CMD_VERDICT_H

#include "base/findings/findings.h"
#include "cmd/common/account.h"
#include "cmd/common/library.h"

krc_findings *cmd_findings(void);

/*
 * Returns the list for findings that a table has already shown.  They count for the verdict, but
 * only a JSON log prints them again.
 */
krc_findings *cmd_findings_of_table(void);

/* Adds a finding that comes from the command rather than from the library. */
#define CMD_FIND(kind, spot, ...) krc_tell(cmd_findings(), KRC_FOUND_##kind, spot, __VA_ARGS__)

/* Reports an error in one line, unless a closed output caused it.  Returns CMD_FAILED. */
int cmd_fail(const krc_error *error);

/* Makes all later refusals advise the permissions of this request, the command's most demanding one. */
void cmd_advise_for(enum krc_api_name api);

/* Adds a consumer's event to the command's findings. */
void cmd_report_event(const struct krc_event *event);

/* Adds findings for lost offsets that only the partitions' accounts show, and prints the
 * accounts. */
int cmd_end_accounts(const struct cmd_account *accounts, size_t count,
                     krc_error *error) KRC_MUST_USE;

/* Applies the current values of these flags and of the property "strict" from now on. */
void cmd_obey(const struct cmd_messages *flags, const krc_config *config);

/* How findings are printed.  Events and errors are exempt: they are always lines on stderr. */
enum cmd_finding_style {
    CMD_PLAIN,
    CMD_MARKED, /* warnings begin with "warning: " */
    CMD_REPORT, /* on stdout, after "fault: ", "missing: " or "note: " */
    CMD_REPORT_ON_STDERR,
    CMD_JSON, /* all findings are JSON lines on stdout */
};
void cmd_set_finding_style(enum cmd_finding_style style);

/* Prints a line of a report that is plain text rather than a finding. */
void cmd_report_line(const char *text);

/* Whether findings go to a terminal, which gets only the first few of each kind. */
bool cmd_sums_up(void);

/* Delays the printing of findings, so that they appear after a table.  Events and errors are still
 * printed at once. */
void cmd_hold_findings(void);
void cmd_release_findings(void);

bool cmd_has_failed(void);
bool cmd_is_strict(void);

/* Sets the summary for the last line on a terminal, such as "checked 3 partitions". */
void cmd_set_summary(const char *format, ...) KRC_PRINTF(1, 2);

/* Ends a command that has returned `status`: prints the remaining findings, checks stdout, and
 * returns the exit status. */
int cmd_end(int status);

#endif
