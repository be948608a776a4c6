/*
 * Runs a shell command, and reads its standard output.
 */
#ifndef KRC_KAFKA_SECURITY_TOKEN_COMMAND_H
#define KRC_KAFKA_SECURITY_TOKEN_COMMAND_H

#include "base/buffer.h"
#include "base/interrupt.h"

/* Runs the command, appends up to `most` bytes of its output to `out`, and waits for it to end.
 * `what` names the command in messages.  After 30 s, or at an interrupt, the command and its
 * children are killed.  KRC_E_REFUSED: the command failed.  KRC_E_TIMEOUT: it was killed.
 * KRC_E_TOO_LARGE.  KRC_E_IO: it cannot be started. */
int krc_command_output(const char *what, const char *command, const struct krc_interrupt *interrupt,
                       size_t most, struct krc_buffer *out, krc_error *error) KRC_MUST_USE;

#endif
