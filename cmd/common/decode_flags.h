/*
 * The flags that decode keys and values.
 */
#ifndef KRC_CMD_DECODE_FLAGS_H
#define KRC_CMD_DECODE_FLAGS_H

#include "cmd/common/flags.h"

/* These flags store their values in a struct cmd_source. */
extern const struct cmd_flag cmd_decode_flags[];

#endif
