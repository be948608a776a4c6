/*
 * The flags that select records, for krc read and krc replay.  They store their values in a
 * krc_config *.
 */
#ifndef KRC_CMD_FILTER_FLAGS_H
#define KRC_CMD_FILTER_FLAGS_H

#include <krc.h>

#include "cmd/common/account.h"
#include "cmd/common/flags.h"
#include "cmd/common/offset_spec.h"

extern const struct cmd_flag cmd_filter_flags[];

#define CMD_FILTER_TITLE "Filters (a record must match each kind of filter that you give)"

/* Call it with the status of parsing the flags.  It completes record.filter, and returns the new status. */
int cmd_end_filter_flags(krc_config *config, int status);

/* Prints a hint if a filter seems to be meant for decoded data, or to apply before --tail. */
void cmd_explain_filters(const krc_config *config, const struct cmd_offset_spec *from);

/* Prints a hint if a filter has rejected all records, and looks like the syntax of another tool. */
void cmd_explain_no_match(const krc_config *config, const struct cmd_account *accounts,
                          size_t count);

#endif
