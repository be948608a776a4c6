/*
 * The flags that decode keys and values.
 */
#ifndef KRC_CMD_DECODE_FLAGS_H
#define KRC_CMD_DECODE_FLAGS_H

#include "cmd/common/flags.h"

extern const struct cmd_flag cmd_decode_flags[]; /* of a struct cmd_source */

#endif
