/*
 * The flags that select records, for krc read and krc replay.  Their target is a krc_config *.
 */
#ifndef KRC_CMD_FILTER_FLAGS_H
#define KRC_CMD_FILTER_FLAGS_H

#include "cmd/common/flags.h"

extern const struct cmd_flag cmd_filter_flags[];

#define CMD_FILTER_TITLE "Which records (different flags must all hold)"

#endif
