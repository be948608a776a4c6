/*
 * The flags that select records, for krc read and krc replay.  Their target is a krc_config *.
 */
#ifndef KRC_CMD_FILTER_FLAGS_H
#define KRC_CMD_FILTER_FLAGS_H

#include <krc.h>

#include "cmd/common/flags.h"

extern const struct cmd_flag cmd_filter_flags[];

#define CMD_FILTER_TITLE "Which records (different flags must all hold)"

/* Says so if a filter seems to be meant for decoded data, although it compares bytes. */
void cmd_explain_filters(const krc_config *config);

#endif
